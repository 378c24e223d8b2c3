//  sqs_lock: the lock that has the name of a queue's group
//  SPDX-License-Identifier: MPL-2.0
//
//  A move task holds the lock, and keeps its reports in the member "moves" of the value.
//
//  Earlier releases kept the record of the queue in the same value. That record counts
//  until the group has a description, which the next change of the queue writes. It stays
//  until the queue is deleted, because doors of such a release may still read it.
//
//  Any key with a right to the group can write the value, so it is checked like a request.

#ifndef CLIENT_SQS_LOCK_H
#define CLIENT_SQS_LOCK_H

#include "client/door/sqs/sqs_call.h"

#define SQS_LOCK_MOVES "moves"  //  Member of the value with the reports of move tasks

//  The place of a call at the lock.

typedef struct {
    uint64_t owner;  //  Random number of the place; 0: the call has not asked for the lock
    uint64_t token;  //  Token of the lock; 0: the call does not hold it
} sqs_lock_t;

//  Starts the query for the lock of the call's queue.
void sqs_lock_ask (sqs_call_t *call, sqs_heard_fn *heard);

//  Returns the value in the answer to that query as a new object, which is empty if there
//  is no value. Returns null if the value is that of another program.
json_t *sqs_lock_value (const sqs_heard_t *heard);

//  Returns a new record from the answer to that query, or null if the lock has none.
json_t *sqs_lock_record (const sqs_call_t *call, const sqs_heard_t *heard);

//  Asks for the lock, or confirms that the call holds it. Without `wait`, a lock that
//  another client holds is an error. `heard` gets the answer, whose id is the token.
void sqs_lock_take (sqs_call_t *call, sqs_lock_t *self, bool wait, sqs_heard_fn *heard);

//  Writes a value of at most STINT_LOCK_VALUE_MAX bytes, or deletes it if it is null.
void sqs_lock_put (sqs_call_t *call, const sqs_lock_t *self, const json_t *value);

//  Gives up the place, if the call has one.
void sqs_lock_release (sqs_call_t *call, const sqs_lock_t *self);

//  Deletes the value if doors have written it, and the lock is free. The call waits for
//  that, but does not fail with it.
void sqs_lock_clear (sqs_call_t *call);

#endif
