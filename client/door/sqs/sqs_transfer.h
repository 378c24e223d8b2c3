//  sqs_transfer: messages that the door has taken, and their move to another queue
//  SPDX-License-Identifier: MPL-2.0
//
//  A move pushes a copy of the message, and then ends the task of the original. If the door
//  or the broker is killed between the two, the original returns and is moved again. The
//  copy has a unique key made of the number of the original, so the second push adds
//  nothing.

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
//  letter keeps its id, its time and its count, and its task is dead afterwards. Any other
//  message becomes a new one, and its task is done.
void sqs_transfer (sqs_call_t *call, sqs_taken_t *taken, const char *queue, bool dead);

#endif
