//  proxy_say: what a worker of the proxy says to the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  A message that cannot be sent is not kept: the dealer then has a new greeting soon,
//  after which the worker sends its whole state again.

#include "client/shared/proxy/proxy_worker.h"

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

void
proxy_say (proxy_worker_t *self, int64_t now)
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
