//  sqs_limits: the limits of requests and messages
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_SQS_LIMITS_H
#define CLIENT_SQS_LIMITS_H

//  Limits of Amazon SQS.

#define SQS_MESSAGE_MAX 1048576  //  Bytes of a message with its attributes, or of a batch
#define SQS_BATCH_MAX 10         //  Entries of a batch, and messages of a receive
#define SQS_ATTRIBUTES_MAX 10    //  Attributes of a message
#define SQS_DELAY_MAX_S 900      //  Delay of a message
#define SQS_WAIT_MAX_S 20        //  Duration of a long poll
#define SQS_HIDDEN_MAX_S 43200   //  Visibility time-out
#define SQS_ID_MAX 128           //  Bytes of MessageGroupId and MessageDeduplicationId
#define SQS_REPEAT_MS 300000     //  Time in which a FIFO queue drops duplicates

//  Limits of the door. JSON may need six bytes for each byte of a message.

#define SQS_REQUEST_MAX ((size_t) 8 << 20)  //  Bytes of the body of a request
#define SQS_VALUES_MAX 2000                 //  Values in a request
#define SQS_ANSWER_MS 10000                 //  Longest wait for an answer of the broker

#endif
