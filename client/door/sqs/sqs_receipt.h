//  sqs_receipt: receipt handles, ids and sequence numbers of messages
//  SPDX-License-Identifier: MPL-2.0
//
//  All of them follow from the number of the task, so the door keeps no table. A receipt
//  handle is "TASK-FENCE-TIME-SUM". Its checksum covers the name of the queue and detects
//  mistakes; it is no secret, because the broker checks the rights.

#ifndef CLIENT_SQS_RECEIPT_H
#define CLIENT_SQS_RECEIPT_H

#include "client/door/sqs/sqs_fault.h"

#define SQS_RECEIPT_SIZE 80  //  Size of a receipt handle, with its null
#define SQS_UUID_SIZE 37     //  Size of an id or a sequence number, with its null

typedef struct {
    uint64_t id;          //  Number of the task
    uint64_t fence;       //  Fence of the attempt
    uint64_t received_s;  //  Time of the receive, in seconds since 1970
} sqs_receipt_t;

//  Writes the handle of a message of a queue, and returns it.
const char *sqs_receipt_write (const sqs_receipt_t *self, const char *queue,
                               char handle [SQS_RECEIPT_SIZE]);

//  Reads a handle. Returns false, with an error in `fault`, unless it was written for this
//  queue.
bool sqs_receipt_read (sqs_receipt_t *self, const char *queue, const char *handle,
                       sqs_fault_t *fault);

//  Writes an UUID that begins with 48 bits of `salt` and ends with `number` in decimal
//  digits, and returns it.
const char *sqs_receipt_uuid (uint64_t salt, uint64_t number, char uuid [SQS_UUID_SIZE]);

//  Writes the sequence number of a task, with 20 digits as in SQS, and returns it.
const char *sqs_receipt_sequence (uint64_t id, char digits [SQS_UUID_SIZE]);

#endif
