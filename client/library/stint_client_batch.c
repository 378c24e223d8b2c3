//  stint_client_batch: pushes many tasks as a set, and streams their results back
//  SPDX-License-Identifier: MPL-2.0
//
//  The client collects tasks in an open push, a message PUSH that was not sent yet. The
//  client sends the open push when it is full, when the caller waits for it, or, while few
//  pushes are unanswered, whenever a call checks the connection. An idle client therefore
//  sends each task at once, and a busy client sends many tasks in one message.
//
//  The broker sends the outcomes of tasks with consecutive numbers, called cursors. The
//  client keeps each message with outcomes until the caller has taken all results in the
//  message. The client acknowledges results in groups (COLLECT with `k`): after an eighth
//  of WINDOW results, after 1 MiB, or when no new result arrives. The client does not
//  allocate memory for each task.

#include "client/library/stint_client_batch.h"

#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/proto/stint_error.h"
#include "common/text/stint_text.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

//  An open push (a PUSH that was not sent yet) is full when it has this many tasks or
//  bytes.
#define RIPE_TASKS 1024
#define RIPE_BYTES ((size_t) 512 << 10)

//  While fewer than EAGER pushes are unanswered, the open push is sent even if it is not
//  full.
#define EAGER 2

//  The connection is checked after this many calls, or after one tick of the coarse
//  clock.
#define GLANCE_CALLS 256

//  After this many reminders without an outcome, the client checks whether another client
//  has collected the results.
#define LOOK_REMINDERS 3

//  ---------------------------------------------------------------------------------
//  Opening and closing

//  Sends BATCH with the name of the batch. The answer of the broker has the number of the
//  batch, its number of tasks, and its cursor.

static stint_status_t
s_ask (stint_client_t *client, const char *group, const char *name)
{
    int64_t deadline = stint_client_begin (client, client->timeout_ms);
    if (client->batch)
        return stint_client_fail (
            client, STINT_ERR_INVALID,
            "a batch is already open: a client can have one open batch");
    if (!stint_wire_name_valid (stint_bytes_of (group)))
        return stint_client_bad_name (client, group);
    if (!stint_wire_name_valid (stint_bytes_of (name)))
        return stint_client_bad_name (client, name);

    //  Unanswered pushes to this batch would be counted twice: in the answer and when
    //  accepted
    stint_status_t status = stint_client_settle (client, deadline);
    if (status != STINT_OK)
        return status;
    stint_dealer_release (&client->dealer, &client->answer);
    client->request = stint_client_number (client);
    stint_wire_begin (&client->out, STP_BATCH, 3);
    stint_wire_number (&client->out, 'r', client->request);
    stint_wire_text (&client->out, 'g', group);
    stint_wire_text (&client->out, 'n', name);
    status = stint_client_ask (client, STP_ACCEPTED, deadline);
    if (status == STINT_OK && client->answer->message.batch == 0)
        return stint_client_fail (client, STINT_ERR_PROTOCOL,
                                  "the broker returned no batch number");
    return status;
}

stint_batch_t *
stint_batch_open (stint_client_t *client, const char *group, const char *name)
{
    assert (client && group);
    char own [STINT_GROUP_MAX + 1];
    snprintf (own, sizeof own, "batch-%016llx",
              (unsigned long long) stint_dealer_random ());
    if (!name)
        name = own;
    if (s_ask (client, group, name) != STINT_OK)
        return NULL;

    stint_batch_t *self = stint_make (1, sizeof *self);
    const stint_message_t *message = &client->answer->message;
    self->client = client;
    snprintf (self->group, sizeof self->group, "%s", group);
    snprintf (self->name, sizeof self->name, "%s", name);
    self->number = message->batch;
    bool few = message->most > 0 && message->most < RIPE_TASKS;
    self->ripe = few ? (uint32_t) message->most : RIPE_TASKS;
    self->pushed = message->count;
    self->received = self->returned = self->finished = message->cursor;
    self->acknowledged = message->cursor;
    self->again = message->again;
    self->was_sealed = message->state == 1;
    stint_pushes_follow (&client->pushes, self->number);
    client->batch = self;
    return self;
}

static void
s_seal (stint_batch_t *self)
{
    stint_client_t *client = self->client;
    stint_pushes_add (&client->pushes, self->open, stint_client_number (client),
                      stint_bytes_of (self->group), self->number,
                      stint_writer_bytes (&self->elements), self->waiting,
                      stint_clock_ms ());
    self->open = NULL;
    self->elements.size = 0;
    self->waiting = 0;
    self->waiting_bytes = 0;
}

//  Sends COLLECT, which acknowledges results and sets how many more results the broker may
//  send. If COLLECT has the same request number as before, the broker continues after the
//  last outcome that it has sent. If the request number is new, as is necessary on a new
//  connection, the broker repeats all unacknowledged outcomes.

void
stint_batch_ask (stint_batch_t *self, uint32_t window)
{
    stint_client_t *client = self->client;
    uint64_t greeting = client->dealer.greeting;
    stint_writer_t out = {NULL, 0, 0};
    if (self->greeting != greeting)
        self->collect = stint_client_number (client);
    stint_wire_begin (&out, STP_COLLECT, self->keeps_failed ? 5 : 4);
    stint_wire_number (&out, 'r', self->collect);
    stint_wire_number (&out, 'b', self->number);
    stint_wire_number (&out, 'c', window);
    stint_wire_number (&out, 'k', self->finished);
    if (self->keeps_failed)
        stint_wire_text (&out, 'o', "keep");
    if (stint_dealer_send_bytes (&client->dealer, stint_writer_bytes (&out))) {
        self->greeting = greeting;
        self->acknowledged = self->finished;
        self->finished_bytes = 0;
        self->remind_at = 0;
    }
    stint_writer_clear (&out);
}

void
stint_batch_close (stint_batch_t **self_p)
{
    assert (self_p);
    stint_batch_t *self = *self_p;
    if (!self)
        return;
    stint_client_t *client = self->client;
    stint_client_begin (client, 0);
    self->finished = self->returned;
    if (self->waiting > 0 && stint_pushes_room (&client->pushes))
        s_seal (self);
    if (client->dealer.up && !self->leaves)
        stint_batch_ask (self, 1);  //  Window of 1: stops the flow of results
    client->batch = NULL;
    stint_pushes_forget_ids (&client->pushes);
    stint_client_turn (client, 0);
    while (self->first) {
        stint_packet_t *packet = self->first;
        self->first = packet->next;
        stint_dealer_release (&client->dealer, &packet);
    }
    stint_dealer_release (&client->dealer, &self->open);
    stint_writer_clear (&self->elements);
    free (self);
    *self_p = NULL;
}

const char *
stint_batch_name (const stint_batch_t *self)
{
    return self->name;
}

static uint64_t
s_pushed (const stint_batch_t *self)
{
    return self->pushed + self->client->pushes.batch_accepted;
}

//  Returns the highest cursor that an outcome can have, given the tasks that the broker has
//  accepted so far.

uint64_t
stint_batch_places (const stint_batch_t *self)
{
    return s_pushed (self) + self->again;
}

void
stint_batch_progress (stint_batch_t *self, stint_progress_t *progress)
{
    *progress = (stint_progress_t){.pushed = s_pushed (self),
                                   .done = self->ended [STINT_DONE],
                                   .dead = self->ended [STINT_DEAD],
                                   .cancelled = self->ended [STINT_CANCELLED],
                                   .collected = self->acknowledged};
}

//  ---------------------------------------------------------------------------------
//  Functions that stint_client_turn calls

static bool
s_ripe (const stint_batch_t *self)
{
    return self->waiting >= self->ripe || self->waiting_bytes >= RIPE_BYTES;
}

//  Returns true if the results that the caller has finished should be acknowledged now.

static bool
s_settles (const stint_batch_t *self, int64_t now)
{
    uint64_t finished = self->finished - self->acknowledged;
    return finished >= WINDOW / 8
           || (finished > 0
               && (self->finished_bytes > SETTLE_BYTES
                   || (self->settle_at != 0 && now >= self->settle_at)));
}

//  Returns when to repeat COLLECT, or INT64_MAX if no outcome is expected. A late COLLECT
//  from an earlier connection can redirect the outcomes to that connection, without
//  notice. The client therefore repeats COLLECT once per heartbeat interval.

static int64_t
s_remind_at (stint_batch_t *self, int64_t now)
{
    if (self->received >= stint_batch_places (self))
        return INT64_MAX;
    if (self->remind_at == 0)
        self->remind_at = now + self->client->dealer.peer.heartbeat_ms;
    return self->remind_at;
}

//  Asks the broker how many outcomes were collected. If another client has collected the
//  last ones, no further outcome will show that they are missing.

static void
s_look_for_others (stint_batch_t *self)
{
    stint_writer_t out = {NULL, 0, 0};
    self->look = stint_client_number (self->client);
    stint_wire_begin (&out, STP_QUERY, 3);
    stint_wire_number (&out, 'r', self->look);
    stint_wire_text (&out, 'o', "batches");
    stint_wire_number (&out, 'b', self->number);
    stint_dealer_send_bytes (&self->client->dealer, stint_writer_bytes (&out));
    stint_writer_clear (&out);
}

int64_t
stint_batch_send (stint_batch_t *self, int64_t now)
{
    const stint_dealer_t *dealer = &self->client->dealer;
    stint_pushes_t *pushes = &self->client->pushes;
    bool eager = self->urgent || stint_pushes_unanswered (pushes) < EAGER;
    if (self->waiting > 0 && stint_pushes_room (pushes)
        && (s_ripe (self) || (eager && dealer->up)))
        s_seal (self);
    if (!dealer->up || self->failed != STINT_OK || self->leaves)
        return INT64_MAX;
    bool reminds = now >= s_remind_at (self, now);
    if (self->greeting != dealer->greeting || s_settles (self, now) || reminds)
        stint_batch_ask (self, WINDOW);
    if (reminds && !self->goes_on && ++self->silent % LOOK_REMINDERS == 0)
        s_look_for_others (self);
    if (!dealer->up)
        return INT64_MAX;
    int64_t due = s_remind_at (self, now);
    bool later = self->settle_at != 0 && self->finished != self->acknowledged;
    return later && self->settle_at < due ? self->settle_at : due;
}

void
stint_batch_fail (stint_batch_t *self, stint_status_t status, const char *text)
{
    self->failed = status;
    snprintf (self->text, sizeof self->text, "batch %s: %s", self->name, text);
}

bool
stint_batch_refused (stint_batch_t *self, const stint_message_t *message)
{
    if (message->request != self->collect)
        return false;
    char text [240];
    stint_text_copy_line (text, sizeof text, message->text);
    stint_batch_fail (self, stint_error_status (message->error), text);
    return true;
}

//  ---------------------------------------------------------------------------------
//  Functions for the caller

//  Returns STINT_OK while the batch can continue. When the batch cannot continue, returns
//  the reason, and sets the client's error text.

stint_status_t
stint_batch_state (stint_batch_t *self)
{
    const stint_pushes_t *pushes = &self->client->pushes;
    if (self->failed == STINT_OK && pushes->batch_status != STINT_OK)
        stint_batch_fail (self, pushes->batch_status, pushes->text);
    if (self->failed != STINT_OK)
        return stint_client_fail (self->client, self->failed, "%s", self->text);
    return STINT_OK;
}

//  Sets the error text after a timeout while tasks were being pushed.

static stint_status_t
s_late (stint_batch_t *self)
{
    stint_client_t *client = self->client;
    if (client->pushes.full)
        return stint_client_fail (client, STINT_ERR_FULL, "%s", client->pushes.text);
    return stint_client_late (client, client->dealer.up);
}

//  Reads a clock that ticks every few milliseconds and is cheap enough to read for each
//  task.

//  Sends and receives messages without waiting, if the connection was not checked recently
//  or if `now_please` is true.

void
stint_batch_glance (stint_batch_t *self, bool now_please)
{
    int64_t tick = stint_clock_coarse_ms ();
    if (!now_please && ++self->calls < GLANCE_CALLS && tick == self->glanced_at)
        return;
    self->calls = 0;
    stint_client_own (self->client);
    if (tick != self->glanced_at)
        stint_dealer_enter (&self->client->dealer, stint_clock_ms ());
    self->glanced_at = tick;
    stint_client_turn (self->client, 0);
}

static bool
s_has_room (void *argument)
{
    stint_batch_t *self = argument;
    return !s_ripe (self) || self->failed != STINT_OK
           || self->client->pushes.batch_status != STINT_OK;
}

static void
s_add (stint_batch_t *self, stint_item_t item)
{
    stint_bytes_t nothing = {NULL, 0};
    if (!self->open) {
        self->open = stint_dealer_packet (&self->client->dealer);
        stint_packet_add (self->open, nothing, nothing);
    }
    size_t before = self->elements.size;
    if (stint_dealer_add (&self->client->dealer, self->open, item.body)) {
        item.frame = self->open->count - 1;
        self->waiting_bytes += item.body.size;
    }
    stint_wire_put (&self->elements, STP_PUSH, &item);
    self->waiting_bytes += self->elements.size - before;
    self->waiting++;
}

static bool
s_answered (void *argument)
{
    const stint_batch_t *self = argument;
    return self->failed != STINT_OK || self->client->pushes.batch_status != STINT_OK
           || stint_pushes_unanswered (&self->client->pushes) == 0;
}

//  Replaces references to earlier tasks, such as -1, by task numbers. The numbers of
//  earlier tasks that were already sent are known only after the broker has answered, so
//  the client first waits until no push is unanswered.

static stint_status_t
s_reach (stint_batch_t *self, stint_item_t *item)
{
    stint_client_t *client = self->client;
    int64_t deadline = stint_client_begin (client, client->timeout_ms);
    stint_status_t status = stint_client_until (client, s_answered, self, deadline);
    if (status == STINT_ERR_PENDING)
        return s_late (self);
    if (status == STINT_OK)
        status = stint_batch_state (self);
    //  The wait has just handled the connection. If the connection were handled again
    //  immediately, each task would be sent in a message of its own, and the next task
    //  would wait for the answer
    self->calls = 0;
    self->glanced_at = stint_clock_coarse_ms ();
    if (status == STINT_OK && !stint_client_reach (client, self->waiting, item))
        return stint_client_fail (client, STINT_ERR_INVALID,
                                  "a task of batch %s depends on a task that was not "
                                  "pushed to it before, or more than %d tasks earlier",
                                  self->name, STINT_REACH_MAX);
    return status;
}

stint_status_t
stint_batch_push (stint_batch_t *self, stint_bytes_t payload)
{
    assert (self);
    stint_client_t *client = self->client;
    stint_status_t status = stint_batch_state (self);
    if (status != STINT_OK)
        return status;
    if (payload.size > STINT_PAYLOAD_MAX)
        return stint_client_fail (client, STINT_ERR_INVALID,
                                  "the payload has %zu bytes, and the limit is %zu",
                                  payload.size, STINT_PAYLOAD_MAX);
    if (client->asked.unique)
        return stint_client_fail (client, STINT_ERR_INVALID,
                                  "tasks of a batch cannot have a unique key: push them "
                                  "one by one with stint_client_push");
    if (s_ripe (self)) {
        int64_t deadline = stint_client_begin (client, client->timeout_ms);
        status = stint_client_until (client, s_has_room, self, deadline);
        if (status == STINT_ERR_PENDING)
            return s_late (self);
        if (status == STINT_OK)
            status = stint_batch_state (self);
        if (status != STINT_OK)
            return status;
    }
    stint_item_t item = stint_client_item (client, payload);
    if (client->asked.reach > self->waiting && (status = s_reach (self, &item)) != STINT_OK)
        return status;
    s_add (self, item);
    stint_batch_glance (self, s_ripe (self));
    return STINT_OK;
}

static bool
s_flushed (void *argument)
{
    const stint_batch_t *self = argument;
    return self->failed != STINT_OK || self->client->pushes.batch_status != STINT_OK
           || (self->waiting == 0 && stint_pushes_unanswered (&self->client->pushes) == 0);
}

stint_status_t
stint_batch_flush (stint_batch_t *self)
{
    assert (self);
    stint_client_t *client = self->client;
    int64_t deadline = stint_client_begin (client, client->timeout_ms);
    self->urgent = true;
    stint_status_t status = stint_client_until (client, s_flushed, self, deadline);
    self->urgent = false;
    if (status == STINT_ERR_PENDING)
        return s_late (self);
    return status == STINT_OK ? stint_batch_state (self) : status;
}
