//  sqs_legacy: the records of queues that earlier releases kept in locks
//  SPDX-License-Identifier: MPL-2.0
//
//  Such a record is the value of the lock with the name of the group. It counts until the
//  group has a description, which the next change of the queue writes. It stays until the
//  queue is deleted, because doors of an earlier release may still read it.

#ifndef CLIENT_SQS_LEGACY_H
#define CLIENT_SQS_LEGACY_H

#include "client/door/sqs/sqs_call.h"

//  Starts the query for the lock of the call's queue.
void sqs_legacy_ask (sqs_call_t *call, sqs_heard_fn *heard);

//  Returns a new record from the answer to that query, or null if the lock has none.
json_t *sqs_legacy_record (const sqs_call_t *call, const sqs_heard_t *heard);

//  Deletes the value of the lock if it is a record and the lock is free. The call waits for
//  that, and does not fail with it.
void sqs_legacy_delete (sqs_call_t *call);

#endif
