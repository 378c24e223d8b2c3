//  sqs_lookup: reads the queue of a call from the broker, and writes its record
//  SPDX-License-Identifier: MPL-2.0
//
//  The door remembers a queue for a second, so calls for messages need no query. A change
//  through this door makes it forget all queues. All functions start requests of the call.

#ifndef CLIENT_SQS_LOOKUP_H
#define CLIENT_SQS_LOOKUP_H

#include "client/door/sqs/sqs_call.h"

#define SQS_KNOWN_MS 1000  //  How long the door uses what it knows of a queue

enum {
    SQS_LOOKUP_FRESH = 1,  //  Ask the broker, and set call->found too
    SQS_LOOKUP_MAYBE = 2,  //  A missing queue is no error
    SQS_LOOKUP_OLD = 4,    //  What the door knows may have any age
    SQS_LOOKUP_GROUP = 8   //  The name is that of a group; replace it by that of its queue
};

//  Sets call->queue from its name. `flags` is a set of the constants above.
void sqs_lookup (sqs_call_t *call, unsigned flags);

//  Starts a call again, whose queue has turned out to be outdated: when nothing is open,
//  drops its state, reads the queue from the broker, and runs the first step. The call must
//  not have had an effect or written to its answer.
void sqs_lookup_again (sqs_call_t *call);

//  Takes the lock of the queue, which is released at the end of the call.
void sqs_lookup_lock (sqs_call_t *call);

//  Writes a record, or deletes it if `record` is null. The call must hold the lock.
void sqs_lookup_store (sqs_call_t *call, const json_t *record);

//  Returns false, with an error of the call, if a record cannot be written.
bool sqs_lookup_fits (sqs_call_t *call, const json_t *record);

#endif
