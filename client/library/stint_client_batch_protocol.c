//  stint_client_batch_protocol: the messages of an open batch, and their flow control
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
//
//  No function of this file waits.

#include "client/library/stint_client_batch.h"

#include <stdio.h>

#include "common/os/stint_clock.h"
#include "common/proto/stint_error.h"
#include "common/proto/stint_fields.h"
#include "common/text/stint_text.h"

//  While fewer than EAGER pushes are unanswered, the open push is sent even if it is not
//  full.
#define EAGER 2

//  After this many reminders without an outcome, the client checks whether another client
//  has collected the results.
#define LOOK_REMINDERS 3

#define TAKEN "another client has collected results of it"

//  After this many consecutive messages before which outcomes are missing, the client
//  concludes that the broker has deleted the missing outcomes.
#define GAPS_MAX 3

uint64_t
stint_batch_places (const stint_batch_t *self)
{
    return self->pushed + self->client->pushes.batch_accepted + self->again;
}

void
stint_batch_fail (stint_batch_t *self, stint_status_t status, const char *text)
{
    self->failed = status;
    self->cause = STINT_ERROR_NONE;
    snprintf (self->text, sizeof self->text, "batch %s: %s", self->name, text);
}

//  ---------------------------------------------------------------------------------
//  Sending

void
stint_batch_submit (stint_batch_t *self)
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

void
stint_batch_ask (stint_batch_t *self, uint32_t window)
{
    stint_client_t *client = self->client;
    uint64_t greeting = client->dealer.greeting;
    stint_writer_t out = {NULL, 0, 0};
    if (self->greeting != greeting)
        self->collect = stint_client_number (client);
    stint_wire_begin (&out, STP_COLLECT);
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

//  Returns true if the results that the caller has finished should be acknowledged now.

static bool
s_should_acknowledge (const stint_batch_t *self, int64_t now)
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
    stint_wire_begin (&out, STP_QUERY);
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
        && (stint_batch_push_is_full (self) || (eager && dealer->up)))
        stint_batch_submit (self);
    if (!dealer->up || self->failed != STINT_OK || self->leaves)
        return INT64_MAX;
    bool reminds = now >= s_remind_at (self, now);
    if (self->greeting != dealer->greeting || s_should_acknowledge (self, now) || reminds)
        stint_batch_ask (self, WINDOW);
    if (reminds && !self->goes_on && ++self->silent % LOOK_REMINDERS == 0)
        s_look_for_others (self);
    if (!dealer->up)
        return INT64_MAX;
    int64_t due = s_remind_at (self, now);
    bool later = self->settle_at != 0 && self->finished != self->acknowledged;
    return later && self->settle_at < due ? self->settle_at : due;
}

//  ---------------------------------------------------------------------------------
//  Receiving

//  Handles missing outcomes: requests them again on a new connection.

static void
s_on_gap (stint_batch_t *self)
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
        s_on_gap (self);
        return false;
    }
    for (; before < self->received; before++) {
        stint_item_t item;
        if (!stint_wire_next (message, &item)) {
            stint_batch_fail (self, STINT_ERR_PROTOCOL, INVALID_OUTCOME);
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
        && stint_read_find (&reader, FIELD_BATCHES) && stint_read_array (&reader) > 0
        && stint_read_find (&reader, FIELD_COLLECTED)
        && stint_read_number (&reader) > self->received)
        stint_batch_fail (self, STINT_ERR_INVALID, TAKEN);
}

bool
stint_batch_refused (stint_batch_t *self, const stint_message_t *message)
{
    if (message->request != self->collect)
        return false;
    char text [240];
    stint_text_copy_line (text, sizeof text, message->text);
    stint_batch_fail (self, stint_error_status (message->error), text);
    self->cause = stint_client_cause_of (message);
    return true;
}
