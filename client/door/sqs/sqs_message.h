//  sqs_message: a message of SQS as a task of stint
//  SPDX-License-Identifier: MPL-2.0
//
//  The payload of the task is the body of the message, so that any worker can serve a
//  queue. Everything else is metadata with names that begin with "sqs.". Attributes that do
//  not fit there are the first line of the payload, and the entry "sqs.attributes" says
//  "first-line". Any client can push such metadata, so it is checked like a request. Only
//  the sender and the source of a dead letter can be trusted, because the broker writes
//  them (stint_meta.h).

#ifndef CLIENT_SQS_MESSAGE_H
#define CLIENT_SQS_MESSAGE_H

#include "client/door/sqs/sqs_attribute.h"
#include "client/door/sqs/sqs_queue.h"
#include "common/proto/stint_wire.h"

//  The texts that a message may have besides its body and attributes.

typedef enum {
    SQS_NOTE_SENT,           //  Time of the send, in milliseconds since 1970
    SQS_NOTE_SENDER,         //  Name of the key of the sender
    SQS_NOTE_GROUP,          //  MessageGroupId
    SQS_NOTE_DEDUPLICATION,  //  MessageDeduplicationId
    SQS_NOTE_TRACE,          //  AWSTraceHeader
    SQS_NOTE_CLAIM,    //  Queue from which a dead letter came, if the pusher is honest
    SQS_NOTES_STORED,  //  The notes above are entries of the metadata
    SQS_NOTE_SOURCE = SQS_NOTES_STORED,  //  Queue from which a dead letter came; verified
    SQS_NOTE_RECEIVES,                   //  Receives of a dead letter in earlier queues
    SQS_NOTES
} sqs_note_t;

//  A message. Its bytes are borrowed; a zeroed message is empty.

typedef struct {
    stint_bytes_t body;               //  Body; that of a task may have any bytes
    json_t *attributes;               //  Checked attributes, or null; owned
    stint_bytes_t notes [SQS_NOTES];  //  Valid texts; no bytes: missing
    stint_bytes_t meta;               //  All metadata of the task that it was read from
    uint64_t first;                   //  Task that a dead letter was at first; 0: none
    uint64_t created;                 //  `created` of the queue of that task
    char receives [12];               //  Holds SQS_NOTE_RECEIVES
    int64_t delay_s;                  //  Delay before the first receive
    size_t size;                      //  Bytes that count for the limits of SQS
    char sum [SQS_SHA256_SIZE];       //  Holds a deduplication id made from the body
    stint_writer_t payload;           //  Holds the payload, if it is more than the body
    stint_writer_t terms;             //  Holds the terms of the task
} sqs_message_t;

//  Reads and checks the parameters of SendMessage, or of an entry of SendMessageBatch.
//  Borrows them. Returns false with an error in `fault`.
bool sqs_message_read (sqs_message_t *self, const json_t *request, const sqs_queue_t *queue,
                       sqs_fault_t *fault);

//  Returns true if a text can be the AWSTraceHeader of a message.
bool sqs_message_is_trace (const char *text);

//  Computes MD5OfMessageSystemAttributes. Returns it, or null if there are none.
const char *sqs_message_system_md5 (const sqs_message_t *self, char digits [SQS_MD5_SIZE]);

//  Returns the task for a message in a queue, valid until the message is packed again or
//  cleared.
stint_item_t sqs_message_pack (sqs_message_t *self, const sqs_queue_t *queue);

//  Returns true if the metadata that a message was read from has room for `source` as the
//  source of a dead letter.
bool sqs_message_fits_source (const sqs_message_t *self, const sqs_queue_t *source);

//  Like sqs_message_pack, for the move of a dead letter with this payload from `source`.
//  The broker gives the task the metadata of the original.
stint_item_t sqs_message_pack_copy (sqs_message_t *self, stint_bytes_t payload,
                                    const sqs_queue_t *source, const sqs_queue_t *queue);

//  Reads the message of any task. Borrows the payload and the packed metadata.
void sqs_message_unpack (sqs_message_t *self, stint_bytes_t payload, stint_bytes_t meta);

//  Returns the number in a note, or `otherwise`.
uint64_t sqs_message_number (const sqs_message_t *self, sqs_note_t note,
                             uint64_t otherwise);

//  Frees what a message owns, and makes it empty.
void sqs_message_clear (sqs_message_t *self);

#endif
