//  sqs_transfer: messages that the door has taken, and their move to another queue
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_transfer.h"

#include <inttypes.h>

#include "client/door/sqs/sqs_lookup.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

//  How long after the end of a copy a second move of the original is recognised.
#define UNIQUE_MS 3600000

void
sqs_takings_clear (sqs_takings_t *self)
{
    while (self->count > 0) {
        sqs_taken_t *taken = &self->taken [--self->count];
        sqs_message_clear (&taken->message);
        free (taken->bytes);
    }
}

static void
s_copy (sqs_taken_t *self, const sqs_call_t *call, const proxy_task_t *task)
{
    stint_writer_t copy = {NULL, 0, 0};
    stint_writer_reserve (&copy, task->meta.size + task->payload.size + 1);
    stint_write_raw (&copy, task->meta);
    stint_write_raw (&copy, task->payload);
    self->attempt = (proxy_attempt_t){call->queue.group, task->id, task->fence};
    self->receives = task->attempt;
    self->bytes = copy.data;
    self->moved = false;
    self->fault.error = SQS_FINE;
    sqs_message_unpack (&self->message,
                        (stint_bytes_t){copy.data + task->meta.size, task->payload.size},
                        (stint_bytes_t){copy.data, task->meta.size});
    stint_bytes_t id = self->message.notes [SQS_NOTE_ID];
    if (id.size > 0)
        stint_text_copy_line (self->id, sizeof self->id, id);
    else
        sqs_receipt_uuid (call->queue.created, task->id, self->id);
}

void
sqs_takings_fill (sqs_takings_t *self, const sqs_call_t *call, const sqs_heard_t *heard)
{
    sqs_takings_clear (self);
    assert (heard->count <= SQS_BATCH_MAX);
    for (; self->count < heard->count; self->count++)
        s_copy (&self->taken [self->count], call, &heard->tasks [self->count]);
}

//  ---------------------------------------------------------------------------------
//  The steps of a move, whose call has the other queue

static void
s_on_end (sqs_call_t *call, const sqs_heard_t *heard)
{
    if (heard->status != STINT_ERR_NOT_FOUND)
        sqs_heard_well (heard, &call->fault);
}

static void
s_on_push (sqs_call_t *call, const sqs_heard_t *heard)
{
    sqs_taken_t *taken = call->owner;
    if (!sqs_heard_well (heard, &call->fault))
        return;
    char *text = stint_format ("%smoved to the queue %s as task %" PRIu64,
                               taken->dead ? "received too often: " : "", call->queue.name,
                               heard->message->id);
    taken->moved = true;
    sqs_call_end (call, taken->attempt, taken->dead ? STINT_REFUSE : 0, text, s_on_end, 0);
    free (text);
}

static void
s_push (sqs_call_t *call)
{
    char unique [40], number [24];
    const sqs_taken_t *taken = call->owner;
    const stint_bytes_t none = {NULL, 0};
    sqs_message_t copy = taken->message;
    json_incref (copy.attributes);
    //  The receive that moves a dead letter does not count
    uint64_t receives =
        sqs_message_number (&copy, SQS_NOTE_RECEIVES, 0) + taken->receives - 1;
    snprintf (number, sizeof number, "%" PRIu64,
              taken->dead ? receives : (uint64_t) sqs_wall_ms ());
    copy.notes [SQS_NOTE_ID] = taken->dead ? stint_bytes_of (taken->id) : none;
    copy.notes [SQS_NOTE_SOURCE] =
        taken->dead ? stint_bytes_of (call->parent->queue.name) : none;
    copy.notes [SQS_NOTE_RECEIVES] = none;
    copy.notes [taken->dead ? SQS_NOTE_RECEIVES : SQS_NOTE_SENT] = stint_bytes_of (number);
    snprintf (unique, sizeof unique, "sqs-moved-%" PRIu64, taken->attempt.id);
    stint_item_t task = sqs_message_pack (&copy, &call->queue, unique, UNIQUE_MS);
    sqs_call_push (call, &task, 1, s_on_push, 0);
    sqs_message_clear (&copy);
}

static void
s_done (sqs_call_t *call)
{
    ((sqs_taken_t *) call->owner)->fault = call->fault;
}

void
sqs_transfer (sqs_call_t *call, sqs_taken_t *taken, const char *queue, bool dead)
{
    sqs_call_t *branch = sqs_call_branch (call, queue, s_done, taken);
    taken->dead = dead;
    sqs_lookup (branch, 0);
    sqs_call_run (branch, s_push);
}
