//  sqs_send: SendMessage and SendMessageBatch
//  SPDX-License-Identifier: MPL-2.0
//
//  The messages for a standard queue are one push. Each message for a FIFO queue is a push
//  with a token (PROTOCOL.md) made of its deduplication id, and waits for the earlier
//  entries of its message group.
//
//  If the queue has changed since the door read it, the call begins again. Messages that
//  were pushed to a FIFO queue by then are recognized as duplicates.

#include <inttypes.h>

#include "client/door/sqs/sqs_action.h"
#include "client/door/sqs/sqs_batch.h"
#include "client/door/sqs/sqs_message.h"
#include "client/door/sqs/sqs_receipt.h"
#include "common/containers/stint_memory.h"

typedef enum {
    INVALID,  //  The entry is not a message
    WAITING,  //  The message was not pushed yet
    PUSHED,   //  The broker has not answered yet
    ENDED     //  The message has a task, or an error
} stage_t;

typedef struct {
    sqs_message_t message;  //  The message
    stage_t stage;          //  How far it has come
    uint64_t id;            //  Number of its task
    bool traced;            //  The sender has given the system attribute for traces
} sent_t;

typedef struct {
    sqs_batch_t batch;            //  The entries
    sent_t sent [SQS_BATCH_MAX];  //  Their messages
    char now [24];                //  Time of the call, in milliseconds since 1970
} send_t;

static void
s_clear (void *state)
{
    send_t *self = state;
    for (size_t at = 0; at < self->batch.count; at++)
        sqs_message_clear (&self->sent [at].message);
}

static void
s_write (sqs_call_t *call, size_t index)
{
    char text [SQS_UUID_SIZE];
    sqs_answer_t *answer = &call->answer;
    const sent_t *sent = &((send_t *) call->state)->sent [index];
    const sqs_message_t *message = &sent->message;
    sqs_answer_text (answer, "MessageId",
                     sqs_receipt_uuid (call->queue.created, sent->id, text));
    sqs_answer_text (answer, "MD5OfMessageBody", sqs_text_md5 (message->body, text));
    sqs_answer_text (answer, "MD5OfMessageAttributes",
                     sqs_attribute_md5 (message->attributes, text));
    sqs_answer_text (answer, "MD5OfMessageSystemAttributes",
                     sent->traced ? sqs_message_system_md5 (message, text) : NULL);
    if (call->queue.fifo)
        sqs_answer_text (answer, "SequenceNumber", sqs_receipt_sequence (sent->id, text));
}

static void
s_answer (sqs_call_t *call)
{
    const send_t *self = call->state;
    sqs_batch_answer (&self->batch, call, "SendMessageBatchResultEntry", s_write);
}

//  ---------------------------------------------------------------------------------
//  Standard queues

static void
s_on_all (sqs_call_t *call, const sqs_heard_t *heard)
{
    send_t *self = call->state;
    if (sqs_lookup_outdated (call, heard) || !sqs_heard_well (heard, &call->fault))
        return;
    uint64_t id = heard->message->id;
    for (size_t at = 0; at < self->batch.count; at++)
        if (self->sent [at].stage == WAITING)
            self->sent [at].id = id++;
}

static void
s_push_all (sqs_call_t *call)
{
    send_t *self = call->state;
    stint_item_t tasks [SQS_BATCH_MAX];
    uint32_t count = 0;
    for (size_t at = 0; at < self->batch.count; at++)
        if (self->sent [at].stage == WAITING)
            tasks [count++] = sqs_message_pack (&self->sent [at].message, &call->queue);
    if (count == 0)
        return;
    sqs_call_begin_push (call);
    sqs_call_push (call, tasks, count, s_on_all, 0);
}

//  ---------------------------------------------------------------------------------
//  FIFO queues

static sqs_heard_fn s_on_one;

//  Pushes a message. Its token also has the times of the queue's creation and purge, which
//  end all deduplication ids.

static void
s_push_one (sqs_call_t *call, size_t index)
{
    char token [SQS_SHA256_SIZE];
    const sqs_queue_t *queue = &call->queue;
    sent_t *sent = &((send_t *) call->state)->sent [index];
    stint_bytes_t group = sent->message.notes [SQS_NOTE_GROUP];
    stint_bytes_t id = sent->message.notes [SQS_NOTE_DEDUPLICATION];
    char *text =
        stint_format ("sqs %" PRIu64 " %" PRIu64 " %.*s %.*s", queue->created,
                      queue->purged, queue->by_group ? (int) group.size : 0,
                      (const char *) group.data, (int) id.size, (const char *) id.data);
    sqs_text_sha256 (stint_bytes_of (text), token);
    token [STINT_TOKEN_MAX] = 0;
    free (text);
    sent->stage = PUSHED;
    stint_item_t task = sqs_message_pack (&sent->message, queue);
    stint_calls_token (sqs_call_begin_push (call), token, SQS_REPEAT_MS, false, 0);
    sqs_call_push (call, &task, 1, s_on_one, index);
}

//  Returns the index of the last valid entry before this one with the same message group,
//  or -1.

static int
s_before (const send_t *self, size_t index)
{
    stint_bytes_t group = self->sent [index].message.notes [SQS_NOTE_GROUP];
    while (index-- > 0) {
        stint_bytes_t other = self->sent [index].message.notes [SQS_NOTE_GROUP];
        if (self->sent [index].stage != INVALID && other.size == group.size
            && memcmp (other.data, group.data, group.size) == 0)
            return (int) index;
    }
    return -1;
}

//  Pushes the messages that wait for no other one. A message fails with the one before it,
//  so that it does not overtake the repetition of that one.

static void
s_push_next (sqs_call_t *call)
{
    send_t *self = call->state;
    sqs_entry_t *entries = self->batch.entries;
    for (size_t at = 0; at < self->batch.count; at++) {
        if (self->sent [at].stage != WAITING)
            continue;
        int before = s_before (self, at);
        if (before >= 0 && entries [before].fault.error) {
            entries [at].fault = entries [before].fault;
            self->sent [at].stage = ENDED;
        }
        else if (before < 0 || self->sent [before].stage == ENDED)
            s_push_one (call, at);
    }
}

static void
s_on_one (sqs_call_t *call, const sqs_heard_t *heard)
{
    send_t *self = call->state;
    sent_t *sent = &self->sent [heard->index];
    if (sqs_lookup_outdated (call, heard))
        return;
    bool well = heard->status == STINT_ERR_TAKEN
                || sqs_heard_well (heard, &self->batch.entries [heard->index].fault);
    sent->id = well ? heard->message->id : 0;
    sent->stage = ENDED;
    s_push_next (call);
}

//  ---------------------------------------------------------------------------------
//  The calls

//  Reads an entry. SQS refuses a whole batch if an entry lacks an id that its queue needs.

static void
s_read (sqs_call_t *call, size_t index)
{
    send_t *self = call->state;
    sqs_entry_t *entry = &self->batch.entries [index];
    sent_t *sent = &self->sent [index];
    stint_bytes_t *notes = sent->message.notes;
    if (sqs_message_read (&sent->message, entry->request, &call->queue, &entry->fault))
        sent->stage = WAITING;
    else if (entry->id && call->queue.fifo
             && (notes [SQS_NOTE_GROUP].size == 0
                 || notes [SQS_NOTE_DEDUPLICATION].size == 0))
        sqs_fail (&call->fault, SQS_BAD_VALUE, "Entry \"%s\": %s", entry->id,
                  entry->fault.text);
    notes [SQS_NOTE_SENT] = stint_bytes_of (self->now);
    notes [SQS_NOTE_SENDER] = stint_bytes_of (call->account->name);
    sent->traced = notes [SQS_NOTE_TRACE].size > 0;
    if (!sent->traced && call->trace && sqs_message_is_trace (call->trace))
        notes [SQS_NOTE_TRACE] = stint_bytes_of (call->trace);
}

static void
s_send (sqs_call_t *call, bool many)
{
    size_t size = 0;
    bool invalid = false;
    send_t *self = sqs_call_state (call, sizeof *self, s_clear);
    if (!sqs_batch_read (&self->batch, call, many))
        return;
    snprintf (self->now, sizeof self->now, "%" PRId64, sqs_wall_ms ());
    for (size_t at = 0; at < self->batch.count; at++) {
        s_read (call, at);
        size += self->sent [at].message.size;
        invalid |= self->sent [at].stage == INVALID;
    }
    if (invalid && call->found.cached) {  //  The present attributes may allow the message
        sqs_lookup_again (call);
        return;
    }
    if (call->fault.error)
        return;
    call->next = s_answer;
    if (many && size > SQS_MESSAGE_MAX)
        sqs_fail (&call->fault, SQS_BATCH_LONG,
                  "The messages of the batch have %zu bytes together; %d are allowed.",
                  size, SQS_MESSAGE_MAX);
    else if (call->queue.fifo)
        s_push_next (call);
    else
        s_push_all (call);
}

void
sqs_send_one (sqs_call_t *call)
{
    s_send (call, false);
}

void
sqs_send_batch (sqs_call_t *call)
{
    s_send (call, true);
}
