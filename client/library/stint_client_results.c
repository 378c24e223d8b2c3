//  stint_client_results: receives the results of a batch and returns them to the caller
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_batch.h"

#include <assert.h>

#define BROKEN "the broker sent an invalid outcome"
#define TAKEN "another client has collected results of it"

//  After this many consecutive messages before which outcomes are missing, the client
//  concludes that the broker has deleted the missing outcomes.
#define GAPS_MAX 3

//  Handles missing outcomes: requests them again on a new connection.

static void
s_miss (stint_batch_t *self)
{
    if (++self->gaps == GAPS_MAX)
        stint_batch_fail (self, STINT_ERR_INVALID, TAKEN);
    stint_dealer_lose (&self->client->dealer);
}

//  Processes a message with outcomes. The cursor of the message shows which outcomes it
//  has. Outcomes that were already received over an earlier connection are skipped.

bool
stint_batch_outcome (stint_batch_t *self, stint_packet_t *packet)
{
    stint_message_t *message = &packet->message;
    uint64_t count = message->list_count;
    uint64_t after = message->cursor;
    if (!stint_wire_has (message, 'k') || count == 0 || after < count) {
        stint_dealer_unreadable (&self->client->dealer);
        return false;
    }
    if (after <= self->received)
        return false;
    uint64_t before = after - count;
    if (before > self->received && self->goes_on)
        self->received = before;
    if (before > self->received) {
        s_miss (self);
        return false;
    }
    for (; before < self->received; before++) {
        stint_item_t item;
        if (!stint_wire_next (message, &item)) {
            stint_batch_fail (self, STINT_ERR_PROTOCOL, BROKEN);
            return false;
        }
    }
    self->received = after;
    if (message->again > self->again)
        self->again = message->again;
    self->settle_at = 0;
    self->remind_at = 0;
    self->gaps = self->silent = 0;
    packet->next = NULL;
    if (self->first)
        self->last->next = packet;
    else
        self->first = packet;
    self->last = packet;
    return true;
}

//  The client acknowledges only outcomes that it has received.

void
stint_batch_looked (stint_batch_t *self, const stint_message_t *message)
{
    stint_reader_t reader = stint_reader_of (message->fields);
    if (message->request == self->look && !self->first
        && stint_read_find (&reader, "batches") && stint_read_array (&reader) > 0
        && stint_read_find (&reader, "collected")
        && stint_read_number (&reader) > self->received)
        stint_batch_fail (self, STINT_ERR_INVALID, TAKEN);
}

//  ---------------------------------------------------------------------------------
//  Functions for the caller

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
                      "some of its results were deleted: they were dropped, or "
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
        stint_batch_fail (self, STINT_ERR_PROTOCOL, BROKEN);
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
s_take_there (stint_batch_t *self, stint_result_t *result)
{
    s_finish (self);
    while (self->first && self->failed == STINT_OK) {
        stint_batch_glance (self, false);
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
        status = self->first ? s_take_there (self, result) : stint_batch_state (self);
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
    stint_status_t status = s_take_there (self, result);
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
