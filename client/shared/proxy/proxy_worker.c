//  proxy_worker: serves the takes, keeps and ends of one group from the broker's messages
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/proxy/proxy_worker.h"

#include <sys/epoll.h>
#include <unistd.h>

#include "client/shared/print/answer.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/proto/stint_error.h"
#include "common/text/stint_text.h"

//  ---------------------------------------------------------------------------------
//  Sending
//
//  A message that cannot be sent is not kept: the dealer then has a new greeting soon,
//  after which the worker sends its whole state again.

#define PAGE 1000                           //  Tasks in one answer about the tasks to adopt
#define ROOM_BYTES (2 * STINT_PAYLOAD_MAX)  //  Bytes of tasks that may be on their way
#define DRIFT_BYTES (ROOM_BYTES / 4)  //  Change of the held bytes that the broker is told

//  A RESULT is closed at this size, which leaves room for one more element.
#define HEADER_FULL (STINT_HEADER_MAX - 2 * (size_t) STINT_INLINE_MAX)

static void
s_send (proxy_worker_t *self)
{
    stint_dealer_send_bytes (&self->dealer, stint_writer_bytes (&self->out));
}

//  Begins a request, and returns its number.

static uint64_t
s_begin (proxy_worker_t *self, stp_command_t command)
{
    stint_wire_begin (&self->out, command);
    stint_wire_number (&self->out, 'r', ++self->requests);
    return self->requests;
}

static void
s_ask_for_tasks (proxy_worker_t *self)
{
    self->query = s_begin (self, STP_QUERY);
    stint_wire_text (&self->out, 'o', "tasks");
    stint_wire_number (&self->out, 'w', self->identity);
    stint_wire_number (&self->out, 'a', self->after);
    stint_wire_number (&self->out, 'c', PAGE);
    s_send (self);
}

static uint32_t
s_capacity (const proxy_worker_t *self)
{
    uint64_t capacity = proxy_held_count (self->held);
    const proxy_wait_t *take;
    TAILQ_FOREACH (take, &self->takes, link)
    {
        capacity += take->done ? take->count : 0;
    }
    return capacity < PROXY_HELD_MAX ? (uint32_t) capacity : PROXY_HELD_MAX;
}

//  Begins a READY with `count` attempts, which follow `at` others out of `all`. The broker
//  counts the held tasks for the limit of bytes, although they take no memory here.

static void
s_begin_ready (proxy_worker_t *self, uint32_t at, uint32_t count, uint32_t all)
{
    self->bytes = proxy_held_bytes (self->held);
    self->ready = s_begin (self, STP_READY);
    stint_wire_number (&self->out, 'w', self->identity);
    stint_wire_text (&self->out, 'n', self->name);
    stint_wire_field (&self->out, 'h');
    stint_write_array (&self->out, 1);
    stint_write_text (&self->out, self->group);
    //  The broker takes a worker with the capacity 0 for a pool
    self->capacity = s_capacity (self) > 0 ? s_capacity (self) : 1;
    stint_wire_number (&self->out, 'c', self->capacity);
    stint_wire_number (&self->out, 'l', self->bytes + ROOM_BYTES);
    stint_wire_number (&self->out, 'k', at);
    stint_wire_number (&self->out, 'x', at + count < all);
    stint_wire_field (&self->out, 't');
    stint_write_array (&self->out, count);
}

//  Registers the worker with all its attempts, in as many messages as they need.

static void
s_say_ready (proxy_worker_t *self)
{
    uint32_t held = proxy_held_count (self->held), all = held + self->end_count, at = 0;
    const proxy_wait_t *end = TAILQ_FIRST (&self->ends);
    do {
        uint32_t count = all - at < STINT_LIST_MAX ? all - at : STINT_LIST_MAX;
        s_begin_ready (self, at, count, all);
        for (; count > 0 && at < held; count--, at++) {
            proxy_hold_t *hold = proxy_held_at (self->held, at);
            stint_wire_put (&self->out, STP_READY,
                            &(stint_item_t){.id = hold->id, .fence = hold->fence});
            hold->noted = hold->note != NULL;
            self->noted |= hold->noted;
        }
        for (; count > 0 && end; count--, at++, end = TAILQ_NEXT (end, link))
            stint_wire_put (&self->out, STP_READY, &end->item);
        s_send (self);
    } while (at < all);
}

static void
s_say_credit (proxy_worker_t *self)
{
    uint32_t capacity = s_capacity (self);
    if (capacity == self->capacity)
        return;
    self->capacity = capacity;
    stint_wire_begin (&self->out, STP_CREDIT);
    stint_wire_number (&self->out, 'c', capacity);
    s_send (self);
}

static void
s_say_returns (proxy_worker_t *self)
{
    stint_wire_begin (&self->out, STP_RETURN);
    stint_wire_field (&self->out, 't');
    stint_write_array (&self->out, self->return_count);
    stint_write_raw (&self->out, stint_writer_bytes (&self->returns));
    s_send (self);
}

//  Sends one RESULT with the ends from `end` on. Returns the first end that did not fit.

static proxy_wait_t *
s_say_result (proxy_worker_t *self, proxy_wait_t *end)
{
    const stint_bytes_t nothing = {NULL, 0};
    stint_packet_t *packet = stint_dealer_packet (&self->dealer);
    stint_packet_add (packet, nothing, nothing);
    uint64_t request = s_begin (self, STP_RESULT);
    stint_wire_number (&self->out, 'x', 1);
    size_t list = stint_wire_list (&self->out);
    uint32_t count = 0;
    for (; end && count < STINT_LIST_MAX && self->out.size < HEADER_FULL
           && packet->count == 1;
         end = TAILQ_NEXT (end, link), count++) {
        stint_item_t item = end->item;
        item.frame = stint_dealer_add (&self->dealer, packet, item.body);
        stint_wire_put (&self->out, STP_RESULT, &item);
        end->request = request;
    }
    stint_write_array_close (&self->out, list, count);
    stint_dealer_send_head (&self->dealer, stint_writer_bytes (&self->out), packet);
    stint_dealer_release (&self->dealer, &packet);
    return end;
}

static void
s_say_progress (proxy_worker_t *self)
{
    stint_wire_begin (&self->out, STP_PROGRESS);
    size_t list = stint_wire_list (&self->out);
    uint32_t count = 0;
    for (uint32_t at = 0; at < proxy_held_count (self->held) && count < STINT_LIST_MAX;
         at++) {
        proxy_hold_t *hold = proxy_held_at (self->held, at);
        if (!hold->noted)
            continue;
        stint_wire_put (&self->out, STP_PROGRESS,
                        &(stint_item_t){.id = hold->id,
                                        .fence = hold->fence,
                                        .number = hold->done,
                                        .body = stint_bytes_of (hold->note)});
        hold->noted = false;
        count++;
    }
    stint_write_array_close (&self->out, list, count);
    self->noted = count == STINT_LIST_MAX;
    if (count > 0)
        s_send (self);
}

//  Sends the messages of a registered worker. A lower capacity goes first, so that the
//  broker does not fill the room that the results make.

static void
s_say_news (proxy_worker_t *self, int64_t now)
{
    uint64_t bytes = proxy_held_bytes (self->held);
    if (bytes > self->bytes + DRIFT_BYTES || bytes + DRIFT_BYTES < self->bytes) {
        s_begin_ready (self, 0, 0, 0);
        s_send (self);
    }
    s_say_credit (self);
    if (self->return_count > 0)
        s_say_returns (self);
    proxy_wait_t *end = TAILQ_FIRST (&self->ends);
    while (end)
        end = end->request ? TAILQ_NEXT (end, link) : s_say_result (self, end);
    if (self->noted && now >= self->noted_at + PROXY_NOTE_MS) {
        self->noted_at = now;
        s_say_progress (self);
    }
    if (self->pinging && !self->ping) {
        self->ping = s_begin (self, STP_RESULT);
        stint_wire_number (&self->out, 'x', 1);
        stint_wire_field (&self->out, 't');
        stint_write_array (&self->out, 0);
        s_send (self);
    }
}

//  Forgets what the broker was told before the dealer's last greeting.

static void
s_start_over (proxy_worker_t *self)
{
    proxy_wait_t *end;
    self->greeting = self->dealer.greeting;
    self->query = self->ready = self->ping = 0;
    TAILQ_FOREACH (end, &self->ends, link)
    {
        end->request = 0;
    }
}

//  Sends the messages that are due.

static void
s_say (proxy_worker_t *self, int64_t now)
{
    if (self->greeting != self->dealer.greeting)
        s_start_over (self);
    bool up = self->dealer.up;
    if (up && !self->adopted && !self->query)
        s_ask_for_tasks (self);
    if (up && self->adopted && !self->ready
        && (self->end_count > 0 || s_capacity (self) > 0))
        s_say_ready (self);
    if (up && self->ready)
        s_say_news (self, now);
    self->returns.size = self->return_count = 0;
}

//  ---------------------------------------------------------------------------------
//  Timing

#define IDLE_MS 5000      //  A worker without work disconnects after this time
#define ADOPTED_MS 30000  //  Least time for which an adopted task is held
#define RETRY_MS 500      //  Longest back-off, well below the patience of a new broker
#define SPARE_MS 100      //  Longest time that a task waits for a take
#define TURN_MAX 64       //  Most messages in one turn

//  ---------------------------------------------------------------------------------
//  Waits

//  Answers a wait whose deadline has passed.

static void
s_tell_late (proxy_worker_t *self, proxy_wait_t *wait, bool unknown)
{
    stint_status_t status;
    const char *cause = stint_dealer_cause (&self->dealer, &status);
    proxy_wait_answer (wait, &(proxy_answer_t){unknown ? STINT_ERR_TIMEOUT : status, cause,
                                               stint_dealer_hint (&self->dealer), NULL, 0});
}

static void
s_fail_list (proxy_waits_t *list, const proxy_answer_t *answer)
{
    for (proxy_wait_t *wait = TAILQ_FIRST (list), *next; wait; wait = next) {
        if (answer)
            proxy_wait_answer (wait, answer);
        next = TAILQ_NEXT (wait, link);
        proxy_wait_remove (wait, list);
    }
}

static void
s_fail_all (proxy_worker_t *self, const proxy_answer_t *answer)
{
    self->over = true;
    s_fail_list (&self->asks, answer);
    s_fail_list (&self->takes, answer);
    s_fail_list (&self->ends, answer);
    s_fail_list (&self->checks, answer);
}

//  Answers all waits with a failure, and drops the held attempts.

static void
s_fail (proxy_worker_t *self, stint_status_t status, const char *error, const char *hint)
{
    s_fail_all (self, &(proxy_answer_t){status, error, hint, NULL, 0});
}

//  ---------------------------------------------------------------------------------
//  Ends

static void
s_add_end (proxy_worker_t *self, proxy_wait_t *end, proxy_hold_t *hold)
{
    TAILQ_INSERT_TAIL (&self->ends, end, link);
    self->end_count++;
    proxy_held_remove (self->held, hold);
}

//  Ends a held attempt for which no peer waits.

static void
s_end_alone (proxy_worker_t *self, proxy_hold_t *hold, stint_verdict_t verdict,
             int64_t delay_ms, const char *reason)
{
    proxy_wait_t *end = stint_make (1, sizeof *end);
    end->worker = self;
    end->kind = PROXY_END;
    end->item =
        (stint_item_t){.id = hold->id,
                       .fence = hold->fence,
                       .verdict = verdict,
                       .delay = (uint64_t) delay_ms,
                       .body = {(const uint8_t *) stint_copy (reason), strlen (reason)}};
    s_add_end (self, end, hold);
}

//  Lets the attempts fail whose deadlines have passed, a list at a time.

static void
s_expire (proxy_worker_t *self, int64_t now)
{
    while (proxy_held_count (self->held) > 0 && self->end_count < STINT_LIST_MAX) {
        proxy_hold_t *hold = proxy_held_at (self->held, 0);
        if (now < hold->until)
            return;
        s_end_alone (self, hold, STINT_RETRY, self->at_once,
                     hold->until == hold->limit_at
                         ? "the attempt has reached its time limit"
                         : "the lease has run out: the receiver has neither ended nor kept "
                           "the task");
    }
}

void
proxy_worker_leave (proxy_worker_t *self)
{
    int64_t now = stint_clock_ms ();
    proxy_wait_t *end;
    s_fail_list (&self->asks, NULL);
    s_fail_list (&self->takes, NULL);
    s_fail_list (&self->checks, NULL);
    TAILQ_FOREACH (end, &self->ends, link)
    {
        end->done = NULL;
    }
    while (proxy_held_count (self->held) > 0) {
        proxy_hold_t *hold = proxy_held_at (self->held, 0);
        s_end_alone (self, hold, STINT_LATER, hold->until > now ? hold->until - now : 1,
                     "the server that held the task for its receiver has stopped");
    }
}

void
proxy_worker_return (proxy_worker_t *self, uint64_t id, uint64_t fence)
{
    if (self->return_count == STINT_LIST_MAX)
        s_say (self, stint_clock_ms ());
    stint_wire_put (&self->returns, STP_RETURN, &(stint_item_t){.id = id, .fence = fence});
    self->return_count++;
}

//  The answer to a query does not wait for the disk. The end of an attempt that has
//  succeeded is therefore sent again: the broker accepts it when the first one is durable.

static void
s_on_check (const stint_answer_t *answer, void *argument)
{
    proxy_wait_t *end = argument;
    proxy_worker_t *self = end->worker;
    stint_bytes_t task = answer->message ? answer->message->fields : stint_bytes_of ("");
    end->call = NULL;
    if (answer->status == STINT_OK && answer_is (task, FIELD_STATE, "done")
        && answer_is (task, FIELD_GROUP, self->group)
        && answer_number (task, FIELD_FENCE) == end->item.fence) {
        TAILQ_REMOVE (&self->checks, end, link);
        s_add_end (self, end, NULL);
        self->due = 0;
        return;
    }
    if (answer->status == STINT_OK || answer->status == STINT_ERR_NOT_FOUND)
        proxy_wait_tell (end, STINT_ERR_NOT_FOUND, NULL);
    else
        proxy_wait_tell (end, answer->status, answer->error);
    proxy_wait_remove (end, &self->checks);
}

//  Asks whether the attempt of an end has succeeded: its peer has then missed the answer.

static void
s_check (proxy_worker_t *self, proxy_wait_t *end)
{
    TAILQ_INSERT_TAIL (&self->checks, end, link);
    stint_client_write_query (
        self->client, &(stint_query_t){.what = "task", .task = end->item.id}, 0, NULL);
    end->call = stint_calls_ask (self->client, end->deadline, s_on_check, end);
}

static bool
s_is_ending (const proxy_worker_t *self, uint64_t id)
{
    const proxy_wait_t *end;
    TAILQ_FOREACH (end, &self->ends, link)
    {
        if (end->item.id == id)
            return true;
    }
    return false;
}

//  Handles a keep or an end, unless it has to wait for the broker.

static void
s_serve (proxy_worker_t *self, proxy_wait_t *ask, int64_t now)
{
    proxy_hold_t *hold = proxy_held_find (self->held, ask->item.id, ask->item.fence);
    bool repeats = !hold && ask->kind == PROXY_END && ask->item.verdict == 0;
    if ((!hold && !self->adopted) || (repeats && s_is_ending (self, ask->item.id))) {
        self->due = stint_clock_earlier (self->due, ask->deadline);
        if (now < ask->deadline)
            return;
        s_tell_late (self, ask, self->adopted);
    }
    else if (ask->kind == PROXY_END && (hold || repeats)) {
        TAILQ_REMOVE (&self->asks, ask, link);
        if (hold)
            s_add_end (self, ask, hold);
        else
            s_check (self, ask);
        return;
    }
    else if (hold) {
        hold->hold_ms = ask->hold_ms == PROXY_AS_BEFORE ? hold->hold_ms : ask->hold_ms;
        proxy_held_renew (self->held, hold, now);
        proxy_wait_tell (ask, STINT_OK, "");
    }
    else
        proxy_wait_tell (ask, STINT_ERR_NOT_FOUND, NULL);
    proxy_wait_remove (ask, &self->asks);
}

//  ---------------------------------------------------------------------------------
//  Spare tasks, which have arrived from the broker and which no peer has yet
//
//  The tasks for one take may come in several messages, and the take is answered with those
//  that are there. The others wait a moment for the next take, because a return would make
//  the broker send them again.

//  Takes a message with tasks.

static void
s_add_spare (proxy_worker_t *self, stint_packet_t **packet_p)
{
    if (self->spare)
        self->last_spare->next = *packet_p;
    else {
        self->spare = *packet_p;
        self->spare_until = stint_clock_ms () + SPARE_MS;
    }
    self->last_spare = *packet_p;
    *packet_p = NULL;
}

static void
s_release_first_spare (proxy_worker_t *self)
{
    stint_packet_t *packet = self->spare;
    self->spare = packet->next;
    stint_dealer_release (&self->dealer, &packet);
}

//  Returns all spare tasks to the broker.

static void
s_return_spare (proxy_worker_t *self)
{
    stint_item_t item;
    while (self->spare) {
        if (stint_wire_next (&self->spare->message, &item))
            proxy_worker_return (self, item.id, item.fence);
        else
            s_release_first_spare (self);
    }
}

static proxy_task_t
s_hold (proxy_worker_t *self, const stint_item_t *item, int64_t hold_ms, int64_t now)
{
    int64_t limit_ms = item->delay < INT64_MAX / 2 ? (int64_t) item->delay : 0;
    proxy_held_add (self->held,
                    (proxy_hold_t){.id = item->id,
                                   .fence = item->fence,
                                   .hold_ms = hold_ms,
                                   .limit_at = limit_ms ? now + limit_ms : INT64_MAX,
                                   .bytes = item->body.size + item->terms.size},
                    now);
    stint_shm_link_measure (&self->dealer.route.shm, item->body.size);
    return (proxy_task_t){item->id, item->fence, item->number,
                          limit_ms, item->body,  item->terms};
}

//  Answers a take with spare tasks, if there are any.

static void
s_give_spare (proxy_worker_t *self, proxy_wait_t *take, int64_t now)
{
    proxy_task_t *tasks = stint_resize (NULL, take->count * sizeof *tasks);
    uint32_t count = 0;
    size_t bytes = 0;
    stint_item_t item;
    stint_packet_t *packet = self->spare;
    while (packet && count < take->count && bytes < STINT_PAYLOAD_MAX
           && proxy_held_count (self->held) < PROXY_HELD_MAX) {
        if (stint_wire_next (&packet->message, &item)) {
            tasks [count++] = s_hold (self, &item, take->hold_ms, now);
            bytes += item.body.size;
        }
        else
            packet = packet->next;
    }
    if (count > 0)
        proxy_wait_answer (take, &(proxy_answer_t){STINT_OK, "", "", tasks, count});
    free (tasks);
    while (self->spare && (self->spare != packet || packet->message.list_count == 0)) {
        packet = self->spare == packet ? packet->next : packet;
        s_release_first_spare (self);
    }
}

//  ---------------------------------------------------------------------------------
//  Receiving

//  Handles REVOKE and STALE.

static void
s_on_loss (proxy_worker_t *self, stint_message_t *message)
{
    stint_item_t item;
    proxy_wait_t *end;
    s_return_spare (self);  //  The attempts may be among them
    while (stint_wire_next (message, &item)) {
        proxy_held_remove (self->held, proxy_held_find (self->held, item.id, item.fence));
        TAILQ_FOREACH (end, &self->ends, link)
        {
            end->stale |= end->item.id == item.id && end->item.fence == item.fence;
        }
    }
}

static void
s_on_accepted (proxy_worker_t *self, uint64_t request)
{
    if (request == self->ping) {
        self->ping = 0;
        self->pings++;
    }
    for (proxy_wait_t *end = TAILQ_FIRST (&self->ends), *next; end; end = next) {
        next = TAILQ_NEXT (end, link);
        if (end->request != request)
            continue;
        proxy_wait_tell (end, end->stale ? STINT_ERR_NOT_FOUND : STINT_OK,
                         end->stale ? NULL : "");
        proxy_wait_remove (end, &self->ends);
    }
}

//  Adopts one page of the tasks that the broker has given to the worker's identity.

static void
s_adopt (proxy_worker_t *self, stint_bytes_t answer)
{
    int64_t now = stint_clock_ms ();
    stint_bytes_t tasks = answer_elements (answer, FIELD_TASKS), task;
    while (answer_next (&tasks, &task) && proxy_held_count (self->held) < PROXY_HELD_MAX)
        proxy_held_add (self->held,
                        (proxy_hold_t){.id = answer_number (task, FIELD_TASK),
                                       .fence = answer_number (task, FIELD_FENCE),
                                       .hold_ms = self->hold_ms,
                                       .limit_at = INT64_MAX,
                                       .bytes = answer_number (task, FIELD_PAYLOAD)},
                        now);
    self->query = 0;
    self->adopted = !answer_continues (answer, &self->after);
}

static void
s_on_error (proxy_worker_t *self, const stint_message_t *message)
{
    char text [256];
    stint_text_copy_line (text, sizeof text, message->text);
    if (stint_text_is (message->error, "stopping"))
        stint_dealer_lose (&self->dealer);
    else if (self->query && message->request == self->query
             && stint_text_is (message->error, "unknown"))
        self->adopted = true;
    else
        s_fail (self,
                message->command == STP_FULL ? STINT_ERR_FULL
                                             : stint_error_status (message->error),
                text, "");
}

//  Processes the messages that have arrived.

static void
s_receive (proxy_worker_t *self)
{
    stint_packet_t *packet;
    for (int count = 0;
         count < TURN_MAX && !self->over && (packet = stint_dealer_receive (&self->dealer));
         count++) {
        stint_message_t *message = &packet->message;
        if (message->command == STP_TASK)
            s_add_spare (self, &packet);
        else if (message->command == STP_REVOKE || message->command == STP_STALE)
            s_on_loss (self, message);
        else if (message->command == STP_ACCEPTED && message->request)
            s_on_accepted (self, message->request);
        else if (message->command == STP_STATE && self->query
                 && message->request == self->query)
            s_adopt (self, message->fields);
        else if (message->command == STP_ERROR || message->command == STP_FULL)
            s_on_error (self, message);
        else if (message->command == STP_DRAIN)
            self->draining = true;
        stint_dealer_release (&self->dealer, &packet);
    }
}

//  ---------------------------------------------------------------------------------
//  The turn

static void
s_look_at_take (proxy_worker_t *self, proxy_wait_t *take, int64_t now)
{
    if (take->done && self->spare && !self->draining)
        s_give_spare (self, take, now);
    if (self->draining)
        proxy_wait_tell (take, STINT_ERR_CLOSED,
                         "the broker has told the worker of this group to drain");
    else if (proxy_held_count (self->held) == PROXY_HELD_MAX)
        proxy_wait_tell (take, STINT_ERR_FULL,
                         "this server holds as many tasks of the group as it can");
    else if (now >= take->until && self->pings >= take->pings)
        proxy_wait_tell (take, STINT_OK, "");
    else if (now >= take->deadline)
        s_tell_late (self, take, false);
    if (!take->done) {
        proxy_wait_remove (take, &self->takes);
        return;
    }
    self->pinging |= now >= take->until;
    self->due =
        stint_clock_earlier (self->due, now < take->until ? take->until : take->deadline);
}

static void
s_look_at_waits (proxy_worker_t *self, int64_t now)
{
    proxy_wait_t *wait, *next;
    for (wait = TAILQ_FIRST (&self->asks); wait; wait = next) {
        next = TAILQ_NEXT (wait, link);
        s_serve (self, wait, now);
    }
    //  A task that a take gets now expires in a later turn, so its function can keep it
    s_expire (self, now);
    self->pinging = false;
    for (wait = TAILQ_FIRST (&self->takes); wait; wait = next) {
        next = TAILQ_NEXT (wait, link);
        s_look_at_take (self, wait, now);
    }
    TAILQ_FOREACH (wait, &self->ends, link)
    {
        if (wait->done && now >= wait->deadline)
            s_tell_late (self, wait, true);
        else if (wait->done)
            self->due = stint_clock_earlier (self->due, wait->deadline);
    }
}

bool
proxy_worker_is_idle (const proxy_worker_t *self)
{
    return proxy_held_count (self->held) == 0 && TAILQ_EMPTY (&self->asks)
           && TAILQ_EMPTY (&self->takes) && TAILQ_EMPTY (&self->ends)
           && TAILQ_EMPTY (&self->checks);
}

void
proxy_worker_turn (proxy_worker_t *self)
{
    stint_dealer_t *dealer = &self->dealer;
    int64_t now = stint_clock_ms ();
    self->due = INT64_MAX;
    stint_dealer_excuse (dealer, now);
    stint_dealer_hurry (dealer, now + RETRY_MS);
    s_receive (self);
    if (dealer->refused || dealer->invalid)
        s_fail (self, dealer->refused ? dealer->status : STINT_ERR_INVALID, dealer->cause,
                dealer->hint);
    if (self->leaving) {
        self->over = true;
        s_fail_list (&self->takes, &(proxy_answer_t){STINT_OK, "", "", NULL, 0});
        s_fail (self, STINT_ERR_NOT_FOUND, "the group is being removed", "");
    }
    if (self->over)
        return;
    s_look_at_waits (self, now);
    if (proxy_held_count (self->held) > 0 && self->end_count < STINT_LIST_MAX)
        self->due = stint_clock_earlier (self->due, proxy_held_at (self->held, 0)->until);
    if (now >= self->spare_until || self->greeting != dealer->greeting)
        s_return_spare (self);
    if (self->spare)
        self->due = stint_clock_earlier (self->due, self->spare_until);
    s_say (self, now);
    if (!proxy_worker_is_idle (self))
        self->used_at = now;
    self->over = proxy_worker_is_idle (self)
                 && (self->draining || !self->ready || now >= self->used_at + IDLE_MS);
    if (self->noted && self->ready)
        self->due = stint_clock_earlier (self->due, self->noted_at + PROXY_NOTE_MS);
    self->due = stint_clock_earlier (self->due, stint_dealer_watch (dealer, &self->watch));
    if (self->greeting != dealer->greeting || dealer->invalid)
        self->due = 0;
}

proxy_worker_t *
proxy_worker_new (const proxy_worker_t *pattern, const char *broker, const char *key_file)
{
    int epoll = epoll_create1 (EPOLL_CLOEXEC);
    if (epoll < 0)
        return NULL;
    proxy_worker_t *self = stint_make (1, sizeof *self);
    *self = *pattern;
    self->watch.epoll = epoll;
    self->held = proxy_held_new ();
    self->hold_ms = ADOPTED_MS;
    self->used_at = stint_clock_ms ();
    TAILQ_INIT (&self->asks);
    TAILQ_INIT (&self->takes);
    TAILQ_INIT (&self->ends);
    TAILQ_INIT (&self->checks);
    stint_dealer_start (&self->dealer, broker);
    self->dealer.route.lazy = true;
    //  The first socket reads the file, and is refused if the file cannot be used
    self->dealer.key_file = key_file ? stint_copy (key_file) : NULL;
    return self;
}

void
proxy_worker_destroy (proxy_worker_t **self_p)
{
    proxy_worker_t *self = *self_p;
    s_fail_all (self, NULL);
    self->dealer.route.lazy = false;
    s_return_spare (self);
    stint_dealer_stop (&self->dealer);
    close (self->watch.epoll);
    proxy_held_destroy (&self->held);
    stint_writer_clear (&self->out);
    stint_writer_clear (&self->returns);
    free (self);
    *self_p = NULL;
}
