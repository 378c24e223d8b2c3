//  sqs_settle: DeleteMessage and ChangeMessageVisibility, and their batches
//  SPDX-License-Identifier: MPL-2.0
//
//  In a standard queue, every handle of a message keeps working: a late one deletes the
//  message by cancelling its task, hides it again, or changes the time-out of a later
//  receive. In a FIFO queue, a late handle can only delete its message, and only until the
//  next receive.

#include "client/door/sqs/sqs_action.h"
#include "client/door/sqs/sqs_batch.h"
#include "client/door/sqs/sqs_receipt.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/task_view.h"

typedef struct {
    sqs_batch_t batch;                       //  The entries
    sqs_receipt_t receipts [SQS_BATCH_MAX];  //  Their handles
    int64_t hidden_s [SQS_BATCH_MAX];        //  Their new visibility time-outs
    const char *element;                     //  Name of a successful entry in XML
} settle_t;

static sqs_fault_t *
s_fault (sqs_call_t *call, size_t index)
{
    return &((settle_t *) call->state)->batch.entries [index].fault;
}

static proxy_attempt_t
s_attempt (const sqs_call_t *call, size_t index)
{
    const sqs_receipt_t *receipt = &((settle_t *) call->state)->receipts [index];
    return (proxy_attempt_t){call->queue.group, receipt->id, receipt->fence};
}

//  Returns true if the answer to a query describes an unfinished task of the queue. If it
//  does not, the message is deleted, or the entry has an error.

static bool
s_is_left (sqs_call_t *call, const sqs_heard_t *heard)
{
    stint_bytes_t task = heard->fields;
    return heard->status != STINT_ERR_NOT_FOUND
           && sqs_heard_well (heard, s_fault (call, heard->index))
           && answer_is (task, FIELD_GROUP, call->queue.group) && !task_view_ended (task);
}

//  Handles the proxy's answer. If the lease has ended, `late` gets the task.

static void
s_conclude (sqs_call_t *call, const sqs_heard_t *heard, sqs_heard_fn *late)
{
    stint_query_t query = {.what = "task", .task = s_attempt (call, heard->index).id};
    if (heard->status == STINT_ERR_NOT_FOUND)
        sqs_call_query (call, &query, late, heard->index);
    else
        sqs_heard_well (heard, s_fault (call, heard->index));
}

//  ---------------------------------------------------------------------------------
//  DeleteMessage

static void
s_fail_expired (sqs_call_t *call, size_t index)
{
    sqs_fail (s_fault (call, index), SQS_BAD_VALUE,
              "The receipt handle has expired: its visibility time-out has ended. Use a "
              "longer VisibilityTimeout.");
}

static void
s_on_delete (sqs_call_t *call, const sqs_heard_t *heard)
{
    if (heard->status == STINT_ERR_NOT_FOUND)
        s_fail_expired (call, heard->index);
    else
        sqs_heard_well (heard, s_fault (call, heard->index));
}

static void
s_delete_one (sqs_call_t *call, size_t index)
{
    proxy_attempt_t attempt = s_attempt (call, index);
    sqs_call_delete (call, &attempt, 1, s_on_delete, index);
}

//  Deletes a message of a FIFO queue after its time-out, unless it was received again. The
//  answer to a query is not durable, so a message that has ended is deleted again.

static void
s_on_late_end (sqs_call_t *call, const sqs_heard_t *heard)
{
    if (s_is_left (call, heard)
        && answer_number (heard->fields, FIELD_FENCE)
               != s_attempt (call, heard->index).fence)
        s_fail_expired (call, heard->index);
    else if (!s_fault (call, heard->index)->error)
        s_delete_one (call, heard->index);
}

static void
s_on_end (sqs_call_t *call, const sqs_heard_t *heard)
{
    s_conclude (call, heard, s_on_late_end);
}

//  The broker only counts the deleted messages. If one is missing, each is deleted again.

static void
s_on_delete_all (sqs_call_t *call, const sqs_heard_t *heard)
{
    const settle_t *self = call->state;
    for (size_t at = 0; at < self->batch.count; at++) {
        if (s_fault (call, at)->error)
            continue;
        if (heard->status == STINT_ERR_NOT_FOUND)
            s_delete_one (call, at);
        else
            sqs_heard_well (heard, s_fault (call, at));
    }
}

static void
s_delete_all (sqs_call_t *call)
{
    const settle_t *self = call->state;
    proxy_attempt_t attempts [SQS_BATCH_MAX];
    uint32_t count = 0;
    for (size_t at = 0; at < self->batch.count; at++) {
        if (s_fault (call, at)->error)
            continue;
        if (call->queue.fifo)
            sqs_call_end (call, s_attempt (call, at), 0, "", s_on_end, at);
        else
            attempts [count++] = s_attempt (call, at);
    }
    if (count > 0)
        sqs_call_delete (call, attempts, count, s_on_delete_all, 0);
}

//  ---------------------------------------------------------------------------------
//  ChangeMessageVisibility

static sqs_entry_fn s_hide;

static void
s_on_late_hide (sqs_call_t *call, const sqs_heard_t *heard)
{
    settle_t *self = call->state;
    sqs_fault_t *fault = s_fault (call, heard->index);
    sqs_receipt_t *receipt = &self->receipts [heard->index];
    uint64_t fence = answer_number (heard->fields, FIELD_FENCE);
    if (!s_is_left (call, heard))
        sqs_fail (fault, SQS_BAD_VALUE, "The message of this ReceiptHandle was deleted.");
    else if (!call->queue.fifo && receipt->fence > 0 && receipt->fence < fence) {
        receipt->fence = fence;
        s_hide (call, heard->index);
    }
    else if (self->hidden_s [heard->index] > 0
             || !answer_is (heard->fields, FIELD_STATE, "ready"))
        sqs_fail (fault, SQS_NOT_IN_FLIGHT,
                  "The message is not in flight with this handle: its visibility time-out "
                  "has ended.");
}

static void
s_on_hide (sqs_call_t *call, const sqs_heard_t *heard)
{
    s_conclude (call, heard, s_on_late_hide);
}

static void
s_hide (sqs_call_t *call, size_t index)
{
    settle_t *self = call->state;
    sqs_fault_t *fault = s_fault (call, index);
    int64_t hidden_s =
        sqs_request_number (self->batch.entries [index].request, "VisibilityTimeout", 0,
                            SQS_HIDDEN_MAX_S, -1, fault);
    uint64_t end_s = (uint64_t) (sqs_wall_ms () / 1000 + hidden_s);
    self->hidden_s [index] = hidden_s;
    if (hidden_s < 0)
        sqs_fail (fault, SQS_MISSING,
                  "The request must contain the parameter VisibilityTimeout.");
    else if (hidden_s == 0)
        sqs_call_end (call, s_attempt (call, index), STINT_RETRY,
                      "the receiver has made the message visible again", s_on_hide, index);
    else if (end_s > self->receipts [index].received_s + SQS_HIDDEN_MAX_S)
        sqs_fail (fault, SQS_BAD_VALUE,
                  "VisibilityTimeout is too long: a message stays hidden for at most %d "
                  "seconds from its receive.",
                  SQS_HIDDEN_MAX_S);
    else
        sqs_call_keep (call, s_attempt (call, index), hidden_s * 1000, s_on_hide, index);
}

static void
s_hide_all (sqs_call_t *call)
{
    const settle_t *self = call->state;
    for (size_t at = 0; at < self->batch.count; at++)
        if (!s_fault (call, at)->error)
            s_hide (call, at);
}

//  ---------------------------------------------------------------------------------
//  The calls

static void
s_answer (sqs_call_t *call)
{
    const settle_t *self = call->state;
    sqs_batch_answer (&self->batch, call, self->element, NULL);
}

//  Reads the handles, and runs `settle`. `element` is null for a single message.

static void
s_settle (sqs_call_t *call, const char *element, sqs_step_fn *settle)
{
    settle_t *self = sqs_call_state (call, sizeof *self, NULL);
    self->element = element;
    if (!sqs_batch_read (&self->batch, call, element != NULL))
        return;
    for (size_t at = 0; at < self->batch.count; at++) {
        sqs_entry_t *entry = &self->batch.entries [at];
        const char *handle =
            sqs_request_need (entry->request, "ReceiptHandle", &entry->fault);
        if (handle)
            sqs_receipt_read (&self->receipts [at], call->queue.name, handle,
                              &entry->fault);
    }
    settle (call);
    call->next = s_answer;
}

void
sqs_settle_delete (sqs_call_t *call)
{
    s_settle (call, NULL, s_delete_all);
}

void
sqs_settle_delete_batch (sqs_call_t *call)
{
    s_settle (call, "DeleteMessageBatchResultEntry", s_delete_all);
}

void
sqs_settle_hide (sqs_call_t *call)
{
    s_settle (call, NULL, s_hide_all);
}

void
sqs_settle_hide_batch (sqs_call_t *call)
{
    s_settle (call, "ChangeMessageVisibilityBatchResultEntry", s_hide_all);
}
