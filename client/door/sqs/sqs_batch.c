//  sqs_batch: the entries of a call for up to ten messages
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_batch.h"

#define ID_MAX 80  //  Most bytes of the id of an entry

bool
sqs_batch_read (sqs_batch_t *self, sqs_call_t *call, bool many)
{
    sqs_fault_t *fault = &call->fault;
    if (!many) {
        self->entries [self->count++].request = call->request;
        return true;
    }
    const json_t *list = sqs_request_value (call->request, "Entries", JSON_ARRAY, fault);
    size_t count = json_array_size (list);
    if (count == 0)
        return sqs_fail (fault, SQS_BATCH_EMPTY, "A batch needs at least one entry.");
    if (count > SQS_BATCH_MAX)
        return sqs_fail (fault, SQS_BATCH_MANY,
                         "The batch has %zu entries; %d are allowed.", count,
                         SQS_BATCH_MAX);
    for (; self->count < count; self->count++) {
        sqs_entry_t *entry = &self->entries [self->count];
        entry->request = json_array_get (list, self->count);
        entry->id = sqs_request_text (entry->request, "Id", fault);
        if (!entry->id || !sqs_text_is_word (entry->id, SQS_LETTERS, ID_MAX))
            return sqs_fail (fault, SQS_BATCH_ID,
                             "Entry %zu needs an Id of 1 to %d of A-Z a-z 0-9 - _.",
                             self->count + 1, ID_MAX);
        for (size_t at = 0; at < self->count; at++)
            if (strcmp (self->entries [at].id, entry->id) == 0)
                return sqs_fail (fault, SQS_BATCH_SAME, "Two entries have the Id \"%s\".",
                                 entry->id);
    }
    return true;
}

//  Returns the error of an entry if it is that of the whole call, or null.

static const sqs_fault_t *
s_common_fault (const sqs_batch_t *self)
{
    const sqs_fault_t *common = NULL;
    for (size_t at = 0; at < self->count; at++) {
        const sqs_entry_t *entry = &self->entries [at];
        sqs_error_t error = entry->fault.error;
        if (!error)
            return NULL;
        if (!entry->id || error == SQS_UNAVAILABLE || error == SQS_DENIED)
            common = &entry->fault;
    }
    return common;
}

static void
s_write_failure (const sqs_entry_t *entry, sqs_answer_t *answer)
{
    const sqs_error_row_t *row = sqs_fault_row (&entry->fault);
    sqs_answer_open (answer, NULL);
    sqs_answer_text (answer, "Id", entry->id);
    sqs_answer_literal (answer, "SenderFault", row->status < 500 ? "true" : "false");
    sqs_answer_text (answer, "Code", row->code);
    sqs_answer_text (answer, "Message", entry->fault.text);
    sqs_answer_close (answer);
}

void
sqs_batch_answer (const sqs_batch_t *self, sqs_call_t *call, const char *element,
                  sqs_entry_fn *write)
{
    sqs_answer_t *answer = &call->answer;
    const sqs_fault_t *common = s_common_fault (self);
    if (common)
        call->fault = *common;
    else if (!self->entries [0].id && write)
        write (call, 0);
    if (common || !self->entries [0].id)
        return;
    sqs_answer_list (answer, "Successful", element);
    for (size_t at = 0; at < self->count; at++) {
        if (self->entries [at].fault.error)
            continue;
        sqs_answer_open (answer, NULL);
        sqs_answer_text (answer, "Id", self->entries [at].id);
        if (write)
            write (call, at);
        sqs_answer_close (answer);
    }
    sqs_answer_close (answer);
    sqs_answer_list (answer, "Failed", "BatchResultErrorEntry");
    for (size_t at = 0; at < self->count; at++)
        if (self->entries [at].fault.error)
            s_write_failure (&self->entries [at], answer);
    sqs_answer_close (answer);
}
