//  sqs_transfer: messages that the door has taken, and their move to another queue
//  SPDX-License-Identifier: MPL-2.0
//
//  A move is one push, with which the broker also cancels the task of the original. So a
//  crash neither loses the message nor doubles it.

#ifndef CLIENT_SQS_TRANSFER_H
#define CLIENT_SQS_TRANSFER_H

#include "client/door/sqs/sqs_call.h"
#include "client/door/sqs/sqs_limits.h"
#include "client/door/sqs/sqs_message.h"
#include "client/door/sqs/sqs_receipt.h"

#define SQS_TRANSFER_MS                                                                    \
    (3 * (int64_t) SQS_ANSWER_MS)  //  How long to hold a task for a move

typedef struct {
    proxy_attempt_t attempt;  //  The attempt; its group belongs to the call
    uint32_t receives;        //  Number of the attempt
    uint8_t *bytes;           //  Copies of the payload and the metadata
    stint_bytes_t payload;    //  The payload in these bytes
    sqs_message_t message;    //  The message in these bytes
    char id [SQS_UUID_SIZE];  //  MessageId
    bool dead;                //  It is moved as a dead letter, not by a move task
    bool moved;               //  The other queue has a copy
    sqs_fault_t fault;        //  Why the move has failed
} sqs_taken_t;

//  The messages of one take.

typedef struct {
    sqs_taken_t taken [SQS_BATCH_MAX];  //  The messages
    size_t count;                       //  Their number
} sqs_takings_t;

//  Replaces the messages by copies of the tasks that a call has taken from its queue.
void sqs_takings_fill (sqs_takings_t *self, const sqs_call_t *call,
                       const sqs_heard_t *heard);

//  Frees the messages.
void sqs_takings_clear (sqs_takings_t *self);

//  Moves a message from the queue of a call to another one; the call waits for that. A dead
//  letter keeps its id, its sender, its time and its count, if its metadata has room for
//  its source. Any other message becomes a new one.
void sqs_transfer (sqs_call_t *call, sqs_taken_t *taken, const char *queue, bool dead);

#endif
