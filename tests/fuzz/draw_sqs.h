//  draw_sqs: what the fuzz targets for SQS do with the values that they have parsed
//  SPDX-License-Identifier: MPL-2.0

#ifndef DRAW_SQS_H
#define DRAW_SQS_H

#include "client/door/sqs/sqs_message.h"

//  Checks that a refusal has an error, which both protocols can carry.
void draw_sqs_fault (const sqs_fault_t *fault);

//  Checks that a message gives a task that the broker accepts, and that the task gives the
//  same message. Its attributes must make a valid answer.
void draw_sqs_message (sqs_message_t *message);

//  Checks that the record of a queue is read as it is written, and makes a valid answer.
void draw_sqs_record (const json_t *record, const char *name);

//  Uses parameters as those of SendMessage, SendMessageBatch and CreateQueue, and frees
//  them. Null parameters must have a fault.
void draw_sqs_request (json_t *request, const sqs_fault_t *fault);

#endif
