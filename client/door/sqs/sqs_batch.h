//  sqs_batch: the entries of a call for up to ten messages
//  SPDX-License-Identifier: MPL-2.0
//
//  A call for a single message is a batch with one entry, which has no id.

#ifndef CLIENT_SQS_BATCH_H
#define CLIENT_SQS_BATCH_H

#include "client/door/sqs/sqs_call.h"
#include "client/door/sqs/sqs_limits.h"

typedef struct {
    const json_t *request;  //  Parameters of the entry
    const char *id;         //  Its Id; null: the call is not a batch
    sqs_fault_t fault;      //  Why the entry has failed
} sqs_entry_t;

typedef struct {
    sqs_entry_t entries [SQS_BATCH_MAX];  //  The entries
    size_t count;                         //  Their number
} sqs_batch_t;

//  Adds what the answer says about an entry that has succeeded.
typedef void (sqs_entry_fn) (sqs_call_t *call, size_t index);

//  Reads the parameter Entries if `many` is set, and otherwise makes the request the only
//  entry. Returns false with an error of the call.
bool sqs_batch_read (sqs_batch_t *self, sqs_call_t *call, bool many);

//  Answers the call. `element` is the name of a successful entry in XML; `write` may be
//  null. If no entry has succeeded because the broker is away or refuses the key, the whole
//  call fails, since clients repeat calls but not entries.
void sqs_batch_answer (const sqs_batch_t *self, sqs_call_t *call, const char *element,
                       sqs_entry_fn *write);

#endif
