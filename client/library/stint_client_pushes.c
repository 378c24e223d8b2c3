//  stint_client_pushes: the unanswered pushes of a producer
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_pushes.h"

#include "client/library/stint_client_error.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_error.h"
#include "common/text/stint_text.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

//  After this time without pushes, the client begins a new producer (a sequence of numbered
//  pushes), long before the broker forgets the old producer.
#define PRODUCER_MS (STINT_PRODUCER_MS / 2)

//  Limits for the time that the client waits after the broker has answered FULL.
#define FULL_MIN_MS 1
#define FULL_MAX_MS 60000

//  Time that the client waits before it repeats pushes after the error `sequence`, or
//  sends a smaller part.
#define SEQUENCE_MS 10

static void
s_new_producer (stint_pushes_t *self)
{
    self->producer = stint_dealer_random ();
    self->sequence = 1;
}

void
stint_pushes_start (stint_pushes_t *self, int64_t now)
{
    memset (self, 0, sizeof *self);
    self->answered_at = now;
    s_new_producer (self);
}

static stint_push_t *
s_push (stint_pushes_t *self, uint64_t place)
{
    return &self->ring [place % STINT_PUSHES_MAX];
}

//  Removes the oldest push.

static void
s_pop (stint_pushes_t *self, stint_dealer_t *dealer)
{
    stint_push_t *push = s_push (self, self->head++);
    if (self->cursor < self->head)
        self->cursor = self->head;
    if (push->batch == 0) {
        stint_dealer_release (dealer, &self->single);
        self->single = push->packet;
        self->single_id = push->id;
        self->single_found = push->found;
    }
    else
        stint_dealer_release (dealer, &push->packet);
    push->packet = NULL;
    stint_dealer_release (dealer, &push->whole);
}

static void
s_drop_all (stint_pushes_t *self, stint_dealer_t *dealer)
{
    while (self->head < self->tail)
        s_pop (self, dealer);
    self->again_at = 0;
    self->full = false;
}

void
stint_pushes_stop (stint_pushes_t *self, stint_dealer_t *dealer)
{
    s_drop_all (self, dealer);
    stint_dealer_release (dealer, &self->single);
    stint_pushes_forget_ids (self);
    stint_writer_clear (&self->state);
}

void
stint_pushes_follow (stint_pushes_t *self, uint64_t batch)
{
    self->batch = batch;
    self->batch_accepted = 0;
    self->batch_status = STINT_OK;
    self->alone = self->linked = self->aborted = false;
    self->part_max = 0;
    self->before = 0;
    self->row_count = 0;
}

uint64_t
stint_pushes_before (const stint_pushes_t *self, uint64_t distance)
{
    uint64_t known = self->row_count < STINT_REACH_MAX ? self->row_count : STINT_REACH_MAX;
    for (uint64_t back = 1; back <= known; back++) {
        const stint_row_t *row = &self->rows [(self->row_count - back) % STINT_REACH_MAX];
        if (distance <= row->count)
            return row->id + row->count - distance;
        distance -= row->count;
    }
    return 0;
}

uint64_t
stint_pushes_id (const stint_pushes_t *self, uint64_t index)
{
    size_t low = 0;
    size_t high = index < self->batch_accepted ? self->run_count : 0;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (self->runs [middle].index <= index)
            low = middle + 1;
        else
            high = middle;
    }
    return low > 0 ? self->runs [low - 1].id + (index - self->runs [low - 1].index) : 0;
}

void
stint_pushes_forget_ids (stint_pushes_t *self)
{
    free (self->runs);
    self->runs = NULL;
    self->run_count = 0;
    self->keeps_ids = false;
}

size_t
stint_pushes_unanswered (const stint_pushes_t *self)
{
    return (size_t) (self->tail - self->head);
}

static bool
s_holds_single (const stint_pushes_t *self)
{
    return self->head < self->tail && self->ring [self->head % STINT_PUSHES_MAX].batch == 0;
}

bool
stint_pushes_room (const stint_pushes_t *self)
{
    return stint_pushes_unanswered (self) < STINT_PUSHES_MAX && !s_holds_single (self);
}

//  Writes the header of a PUSH: r g p s [b k] [o] t, with the list of tasks last. `before`
//  is null, or the value of k.

static void
s_write_header (const stint_pushes_t *self, const stint_push_t *push, stint_bytes_t group,
                const uint64_t *before, stint_bytes_t elements)
{
    stint_writer_t out = {NULL, 0, 0};
    stint_wire_begin (&out, STP_PUSH);
    stint_wire_number (&out, 'r', push->request);
    stint_wire_string (&out, 'g', group);
    stint_wire_number (&out, 'p', self->producer);
    stint_wire_number (&out, 's', push->sequence);
    if (push->batch)
        stint_wire_number (&out, 'b', push->batch);
    if (before)
        stint_wire_number (&out, 'k', *before);
    if (push->batch == 0 && push->count > 1)
        stint_wire_text (&out, 'o', "unique");
    stint_wire_field (&out, 't');
    stint_write_array (&out, push->count);
    stint_packet_head (push->packet, stint_writer_bytes (&out), elements);
    stint_writer_clear (&out);
}

void
stint_pushes_add (stint_pushes_t *self, stint_packet_t *packet, uint64_t request,
                  stint_bytes_t group, uint64_t batch, stint_bytes_t elements,
                  uint32_t count, int64_t now)
{
    assert (stint_pushes_unanswered (self) < STINT_PUSHES_MAX);
    assert (batch != 0 || stint_pushes_unanswered (self) == 0);
    if (stint_pushes_unanswered (self) == 0 && now - self->answered_at > PRODUCER_MS)
        s_new_producer (self);
    if (stint_pushes_unanswered (self) == 0)
        self->answered_at = now;

    stint_push_t *push = s_push (self, self->tail++);
    memset (push, 0, sizeof *push);
    push->packet = packet;
    push->request = request;
    push->sequence = self->sequence;
    push->batch = batch;
    push->count = count;
    self->sequence += count;
    if (batch == 0) {
        self->single_status = STINT_ERR_PENDING;
        self->single_sent = false;
    }
    bool alone = self->alone && batch == self->batch;
    s_write_header (self, push, group, alone ? &self->before : NULL, elements);
    if (batch != 0 && batch == self->batch)
        self->before += count;
}

//  Returns true if a push, or its present part, can be replaced by a smaller part.

static bool
s_is_divisible (const stint_pushes_t *self, const stint_push_t *push)
{
    return push->batch != 0 && push->batch == self->batch && !self->linked
           && push->count > 1 && push->refusals == push->sends;
}

//  Makes the next tasks of a push its present part. The part has a request number of its
//  own, so that late answers about other parts are ignored.

static void
s_cut (stint_pushes_t *self, stint_dealer_t *dealer, stint_push_t *push)
{
    const stint_bytes_t nothing = {NULL, 0};
    uint32_t left = push->count + push->rest;
    if (push->whole)
        stint_dealer_release (dealer, &push->packet);
    else
        push->whole = push->packet;
    push->packet = stint_dealer_packet (dealer);
    push->count = self->part_max > 0 && self->part_max < left ? self->part_max : left;
    push->rest = left - push->count;
    push->request = stint_dealer_random ();
    push->sends = push->refusals = push->expected = 0;
    stint_packet_add (push->packet, nothing, nothing);

    stint_packet_decode (push->whole);
    stint_message_t *message = &push->whole->message;
    stint_writer_t elements = {NULL, 0, 0};
    stint_item_t item;
    for (uint32_t at = 0; at < push->done + push->count && stint_wire_next (message, &item);
         at++) {
        if (at < push->done)
            continue;
        bool apart = stint_dealer_add (dealer, push->packet, item.body);
        item.frame = apart ? push->packet->count - 1 : 0;
        stint_wire_put (&elements, STP_PUSH, &item);
    }
    uint64_t before = message->cursor + push->done;
    s_write_header (self, push, message->group,
                    stint_wire_has (message, 'k') ? &before : NULL,
                    stint_writer_bytes (&elements));
    stint_writer_clear (&elements);
}

//  While there is little room, only the oldest push is sent.

int64_t
stint_pushes_send (stint_pushes_t *self, stint_dealer_t *dealer, int64_t now)
{
    if (dealer->up && self->session != dealer->session) {
        self->session = dealer->session;
        self->cursor = self->head;
        self->again_at = 0;
        for (uint64_t place = self->head; place < self->tail; place++)
            s_push (self, place)->expected = 0;
    }
    if (now < self->again_at)
        return self->again_at;
    self->again_at = 0;
    while (self->cursor < self->tail) {
        stint_push_t *push = s_push (self, self->cursor);
        if (self->cursor > self->head
            && (self->part_max > 0 || s_push (self, self->head)->rest > 0))
            break;
        if (self->part_max > 0 && push->count > self->part_max
            && s_is_divisible (self, push))
            s_cut (self, dealer, push);
        if (!push->accepted) {
            if (!stint_dealer_send (dealer, push->packet))
                break;
            push->sends++;
            push->expected++;
            if (push->batch == 0)
                self->single_sent = true;
        }
        self->cursor++;
    }
    return INT64_MAX;
}

//  ---------------------------------------------------------------------------------
//  Answers

//  Remembers the number of the next accepted task of the batch, unless it continues a run.

static void
s_keep_id (stint_pushes_t *self, uint64_t id)
{
    uint64_t index = self->batch_accepted;
    if (self->run_count > 0 && stint_pushes_id (self, index - 1) + 1 == id)
        return;
    self->runs = stint_grow (self->runs, self->run_count, sizeof *self->runs);
    self->runs [self->run_count++] = (stint_run_t){index, id};
}

//  Continues with the next part of the oldest push.

static void
s_next_part (stint_pushes_t *self, stint_dealer_t *dealer, stint_push_t *push)
{
    push->done += push->count;
    push->sequence += push->count;
    push->count = 0;
    push->accepted = false;
    s_cut (self, dealer, push);
    self->cursor = self->head;
}

static void
s_on_accepted (stint_pushes_t *self, stint_dealer_t *dealer, stint_push_t *push,
               const stint_message_t *message)
{
    if (message->count != push->count)
        return;  //  An answer to another push; the right answer may still come
    push->accepted = true;
    push->id = message->id;
    push->found = message->state == 1;
    self->full = false;
    while (self->head < self->tail && s_push (self, self->head)->accepted) {
        stint_push_t *first = s_push (self, self->head);
        if (first->batch == 0)
            self->single_status = STINT_OK;
        else if (first->batch == self->batch) {
            if (self->keeps_ids)
                s_keep_id (self, first->id);
            self->batch_accepted += first->count;
            self->rows [self->row_count++ % STINT_REACH_MAX] =
                (stint_row_t){first->id, first->count};
        }
        self->part_max = self->part_max < STINT_LIST_MAX ? 2 * self->part_max : 0;
        if (first->rest > 0)
            s_next_part (self, dealer, first);
        else
            s_pop (self, dealer);
    }
}

//  Gives up this push and all later pushes. Reuses the sequence number of this push if
//  certainly no broker has accepted it.

static void
s_refuse (stint_pushes_t *self, stint_dealer_t *dealer, const stint_push_t *push,
          stint_status_t status)
{
    bool once = push->sends == 1 && stint_pushes_unanswered (self) == 1;
    uint64_t sequence = push->sequence;
    if (push->batch == 0)
        self->single_status = status;
    else if (push->batch == self->batch)
        self->batch_status = status;
    s_drop_all (self, dealer);
    if (once
        && (status == STINT_ERR_FULL || status == STINT_ERR_INVALID
            || status == STINT_ERR_TAKEN))
        self->sequence = sequence;
    else
        s_new_producer (self);
}

static void
s_note_refusal (stint_pushes_t *self, const stint_message_t *message)
{
    stint_text_copy_line (self->text, sizeof self->text, message->text);
    self->cause = stint_client_cause_of (message);
}

static void
s_on_full (stint_pushes_t *self, stint_dealer_t *dealer, stint_push_t *push, uint64_t place,
           const stint_message_t *message, int64_t now)
{
    s_note_refusal (self, message);
    if (push->batch == 0) {
        s_refuse (self, dealer, push, STINT_ERR_FULL);
        return;
    }
    uint64_t wait = message->delay;
    wait = wait < FULL_MIN_MS ? FULL_MIN_MS : wait > FULL_MAX_MS ? FULL_MAX_MS : wait;
    self->full = true;
    if (s_is_divisible (self, push)) {
        self->part_max = push->count / 2;
        wait = wait < SEQUENCE_MS ? wait : SEQUENCE_MS;
    }
    self->again_at = now + (int64_t) wait;
    if (self->cursor > place)
        self->cursor = place;
}

static void
s_on_error (stint_pushes_t *self, stint_dealer_t *dealer, stint_push_t *push,
            const stint_message_t *message)
{
    push->id = message->id;
    s_note_refusal (self, message);
    stint_status_t status = stint_error_status (message->error);

    //  The broker no longer knows this producer, so it may have accepted the push earlier
    if (status == STINT_ERR_NOT_FOUND && push->sequence > 1 && push->sends > 1)
        status = STINT_ERR_TIMEOUT;
    self->aborted = push->batch == self->batch && stint_text_is (message->error, "aborted");
    s_refuse (self, dealer, push, status);
}

//  Handles the answer to a list whose unique keys are not all free.

static void
s_on_state (stint_pushes_t *self, stint_dealer_t *dealer, const stint_push_t *push,
            const stint_message_t *message)
{
    self->cause = STINT_ERROR_KEY_TAKEN;
    self->state.size = 0;
    stint_write_raw (&self->state, message->fields);
    s_refuse (self, dealer, push, STINT_ERR_TAKEN);
}

//  Handles the error `sequence`: the broker lacks a push before this one, so all unanswered
//  pushes are repeated. If the broker lacks a push that it has already accepted, it has
//  lost tasks.

static void
s_on_sequence (stint_pushes_t *self, stint_dealer_t *dealer, const stint_push_t *push,
               const stint_message_t *message, int64_t now)
{
    bool oldest = push == s_push (self, self->head);
    if (oldest && stint_wire_has (message, 's') && message->sequence != push->sequence) {
        s_note_refusal (self, message);
        s_refuse (self, dealer, push, STINT_ERR_PROTOCOL);
        return;
    }
    self->cursor = self->head;
    if (self->again_at == 0)
        self->again_at = now + SEQUENCE_MS;
}

//  Returns true if a push exceeds a limit by itself, so that its parts may fit.

static bool
s_is_too_large (const stint_message_t *message)
{
    if (message->command != STP_ERROR)
        return false;
    stint_error_cause_t cause = stint_client_cause_of (message);
    return cause == STINT_ERROR_PUSH_TOO_LARGE || cause == STINT_ERROR_MANY_NEEDS;
}

bool
stint_pushes_answer (stint_pushes_t *self, stint_dealer_t *dealer,
                     const stint_message_t *message, int64_t now)
{
    uint64_t place = self->head;
    while (place < self->tail && s_push (self, place)->request != message->request)
        place++;
    if (place == self->tail)
        return false;
    stint_push_t *push = s_push (self, place);
    self->answered_at = now;
    //  If the first push of a new producer was refused with FULL, the broker does not
    //  know the producer. Later pushes of this producer are then out of order, not
    //  invalid. The abort of a batch counts only when all earlier pushes are answered, so
    //  that the number of accepted tasks is exact
    bool sequence = message->command == STP_ERROR
                    && (stint_text_is (message->error, "sequence")
                        || (place > self->head
                            && (stint_text_is (message->error, "unknown")
                                || stint_text_is (message->error, "aborted"))));
    bool stale = push->expected > 1;
    if (push->expected > 0)
        push->expected--;
    bool large = s_is_too_large (message);
    push->refusals += sequence || large || message->command == STP_FULL;
    bool full = message->command == STP_FULL || (large && s_is_divisible (self, push));

    if (message->command == STP_ACCEPTED)
        s_on_accepted (self, dealer, push, message);
    else if (push->accepted || (stale && (sequence || full || large)))
        return true;  //  An answer to an earlier transmission of this push
    else if (message->command == STP_STATE)
        s_on_state (self, dealer, push, message);
    else if (full)
        s_on_full (self, dealer, push, place, message, now);
    else if (sequence)
        s_on_sequence (self, dealer, push, message, now);
    else
        s_on_error (self, dealer, push, message);
    return true;
}

//  ---------------------------------------------------------------------------------
//  Single pushes whose call has ended without an answer

static bool
s_same (stint_bytes_t one, stint_bytes_t other)
{
    return one.size == other.size
           && (one.size == 0 || memcmp (one.data, other.data, one.size) == 0);
}

bool
stint_pushes_is_single (const stint_pushes_t *self, stint_bytes_t group,
                        const stint_item_t *tasks, uint32_t count)
{
    stint_packet_t *packet = self->single;
    if (s_holds_single (self))
        packet = self->ring [self->head % STINT_PUSHES_MAX].packet;
    if (self->single_status != STINT_OK && self->single_status != STINT_ERR_PENDING)
        return false;
    if (!packet || stint_packet_decode (packet) != STINT_WIRE_OK)
        return false;
    stint_item_t item;
    stint_message_t *message = &packet->message;
    bool same = message->list_count == count && s_same (message->group, group);
    for (const stint_item_t *task = tasks; same && task < tasks + count; task++)
        same = stint_wire_next (message, &item) && s_same (item.body, task->body)
               && s_same (item.terms, task->terms) && item.delay == task->delay;
    return same;
}

void
stint_pushes_told (stint_pushes_t *self, stint_dealer_t *dealer)
{
    if (s_holds_single (self) && !self->single_sent) {
        uint64_t sequence = s_push (self, self->head)->sequence;
        s_drop_all (self, dealer);
        self->sequence = sequence;
    }
    if (!s_holds_single (self))
        stint_dealer_release (dealer, &self->single);
}
