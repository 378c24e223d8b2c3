//  stint_client_batch: pushes many tasks as a set, and streams their results back
//  SPDX-License-Identifier: MPL-2.0
//
//  These are the calls of the application. While they wait, the turns of the client send
//  the tasks and receive the outcomes: see stint_client_batch_protocol.c.

#include "client/library/stint_client_batch.h"

#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

//  The connection is checked after this many calls, or after one tick of the coarse
//  clock.
#define GLANCE_CALLS 256

//  ---------------------------------------------------------------------------------
//  Opening and closing

//  Sends BATCH with the name of the batch. The answer of the broker has the number of the
//  batch, its number of tasks, and its cursor.

static stint_status_t
s_request_open (stint_client_t *client, const char *group, const char *name)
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
    stint_wire_begin (&client->out, STP_BATCH);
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
    if (s_request_open (client, group, name) != STINT_OK)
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
        stint_batch_submit (self);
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

void
stint_batch_progress (stint_batch_t *self, stint_progress_t *progress)
{
    uint64_t accepted = self->client->pushes.batch_accepted;
    *progress = (stint_progress_t){.pushed = self->pushed + accepted,
                                   .done = self->ended [STINT_DONE],
                                   .dead = self->ended [STINT_DEAD],
                                   .cancelled = self->ended [STINT_CANCELLED],
                                   .collected = self->acknowledged};
}

//  ---------------------------------------------------------------------------------
//  Pushing

//  Returns STINT_OK while the batch can continue. When the batch cannot continue, returns
//  the reason, and sets the client's error text.

stint_status_t
stint_batch_state (stint_batch_t *self)
{
    const stint_pushes_t *pushes = &self->client->pushes;
    if (self->failed == STINT_OK && pushes->batch_status != STINT_OK) {
        stint_batch_fail (self, pushes->batch_status, pushes->text);
        self->cause = pushes->cause;
    }
    if (self->failed == STINT_OK)
        return STINT_OK;
    self->client->cause = self->cause;
    return stint_client_fail (self->client, self->failed, "%s", self->text);
}

bool
stint_batch_accept_abort (stint_batch_t *self)
{
    stint_pushes_t *pushes = &self->client->pushes;
    if (!pushes->aborted)
        return false;
    pushes->aborted = pushes->full = false;
    pushes->batch_status = self->failed = STINT_OK;
    stint_dealer_release (&self->client->dealer, &self->open);
    self->elements.size = self->waiting_bytes = 0;
    self->waiting = 0;
    return true;
}

//  Sets the error text after a timeout while tasks were being pushed.

static stint_status_t
s_late (stint_batch_t *self)
{
    stint_client_t *client = self->client;
    if (client->pushes.full)
        return stint_client_fail_full (client);
    return stint_client_late (client, client->dealer.up);
}

//  Sends and receives messages without waiting, if the connection was not checked recently
//  or if `now_please` is true.

static void
s_poll (stint_batch_t *self, bool now_please)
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
    return !stint_batch_push_is_full (self) || self->failed != STINT_OK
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
        return stint_client_too_large (client, payload.size);
    if (client->asked.unique)
        return stint_client_fail (client, STINT_ERR_INVALID,
                                  "tasks of a batch cannot have a unique key: push them "
                                  "one by one with stint_client_push");
    if (stint_batch_push_is_full (self)) {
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
    client->pushes.linked |= client->asked.reach > 0;
    s_add (self, item);
    s_poll (self, stint_batch_push_is_full (self));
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

//  ---------------------------------------------------------------------------------
//  Results

//  Marks the returned result as finished, and releases messages without remaining
//  results.

static void
s_finish (stint_batch_t *self)
{
    if (self->finished != self->returned)
        self->finished_bytes += self->returned_bytes;
    self->finished = self->returned;
    while (self->first && self->first->message.list_count == 0) {
        stint_packet_t *packet = self->first;
        self->first = packet->next;
        stint_dealer_release (&self->client->dealer, &packet);
    }
}

static bool
s_over (const stint_batch_t *self)
{
    return self->waiting == 0 && stint_pushes_unanswered (&self->client->pushes) == 0
           && self->returned >= stint_batch_places (self);
}

static bool
s_has_outcome (void *argument)
{
    const stint_batch_t *self = argument;
    return self->first || self->failed != STINT_OK
           || self->client->pushes.batch_status != STINT_OK || s_over (self);
}

//  Skips an outcome that the broker has sent as empty, because its task was retried or
//  deleted.

static stint_status_t
s_pass_empty (stint_batch_t *self)
{
    self->returned++;
    self->returned_bytes = 0;
    if (++self->empty <= self->again)
        return STINT_ERR_PENDING;
    stint_batch_fail (self, STINT_ERR_INVALID,
                      "some of its results were deleted: they were dropped or evicted, or "
                      "keep_results of the group has passed");
    return stint_batch_state (self);
}

//  Takes the next outcome from the oldest message. STINT_ERR_PENDING: the outcome was
//  empty, because its task was retried or deleted.

static stint_status_t
s_take (stint_batch_t *self, stint_result_t *result)
{
    stint_item_t item;
    stint_message_t *message = &self->first->message;
    self->returned = message->cursor - message->list_count;
    bool taken = stint_wire_next (message, &item);
    if (taken && item.id == 0 && item.verdict == 0)
        return s_pass_empty (self);
    if (!taken || item.verdict < STINT_DONE || item.verdict > STINT_CANCELLED) {
        stint_batch_fail (self, STINT_ERR_PROTOCOL, INVALID_OUTCOME);
        return stint_batch_state (self);
    }
    stint_shm_link_measure (&self->client->dealer.route.shm, item.body.size);
    *result = (stint_result_t){item.id, item.number, item.attempts,
                               (stint_state_t) item.verdict, item.body};
    self->returned++;
    self->returned_bytes = item.body.size;
    self->ended [item.verdict]++;
    return STINT_OK;
}

//  Takes the next outcome that was received. STINT_ERR_PENDING: no outcome was received.

static stint_status_t
s_take_received (stint_batch_t *self, stint_result_t *result)
{
    s_finish (self);
    while (self->first && self->failed == STINT_OK) {
        s_poll (self, false);
        stint_status_t status = s_take (self, result);
        if (status != STINT_ERR_PENDING)
            return status;
        s_finish (self);
    }
    stint_status_t status = stint_batch_state (self);
    return status == STINT_OK ? STINT_ERR_PENDING : status;
}

//  Waits for the next outcome. STINT_ERR_NOT_FOUND: all outcomes were returned.

static stint_status_t
s_wait_for (stint_batch_t *self, int64_t deadline, stint_result_t *result)
{
    stint_status_t status = STINT_ERR_PENDING;
    while (status == STINT_ERR_PENDING) {
        status = stint_client_until (self->client, s_has_outcome, self, deadline);
        if (status != STINT_OK)
            return status;
        status = self->first ? s_take_received (self, result) : stint_batch_state (self);
        if (status == STINT_OK && !self->first)
            return STINT_ERR_NOT_FOUND;
    }
    return status;
}

stint_status_t
stint_batch_next (stint_batch_t *self, int timeout_ms, stint_result_t *result)
{
    assert (self && result);
    stint_client_t *client = self->client;
    stint_status_t status = s_take_received (self, result);
    if (status != STINT_ERR_PENDING)
        return status;

    int64_t deadline = stint_client_begin (client, timeout_ms);
    if (self->settle_at == 0)
        self->settle_at = client->begun_at + SETTLE_MS;
    self->urgent = timeout_ms != 0;
    status = s_wait_for (self, deadline, result);
    self->urgent = false;
    if (status == STINT_ERR_PENDING && timeout_ms != 0 && !client->dealer.up)
        return stint_client_late (client, false);
    if (status == STINT_ERR_PENDING)
        return stint_client_fail (client, status, "no task of batch %s has ended",
                                  self->name);
    if (status != STINT_ERR_NOT_FOUND || !s_over (self))
        return status;
    if (self->finished != self->acknowledged)
        stint_batch_ask (self, WINDOW);
    return stint_client_fail (client, STINT_ERR_NOT_FOUND,
                              "every task of batch %s has ended", self->name);
}
