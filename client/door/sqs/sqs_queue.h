//  sqs_queue: the attributes and tags of a queue
//  SPDX-License-Identifier: MPL-2.0
//
//  A queue is a group. The description of the group is the record of the queue:
//
//      {"sqs": 1, "created": MS, "modified": MS, "attributes": {NAME: TEXT}, "tags": {...}}
//
//  A record can have further members:
//
//      "name"       the name of the queue, if the group has another one
//      "purged"     the time of the last purge of a FIFO queue
//      "deleting"   DeleteQueue has begun
//      "deleted"    DeleteQueue has ended, but could not remove the group: the number of
//                   tasks that had been pushed. After a push without SQS, the group is a
//                   queue again.
//
//  A group without a record is a queue with the default attributes.

#ifndef CLIENT_SQS_QUEUE_H
#define CLIENT_SQS_QUEUE_H

#include "client/door/sqs/sqs_answer.h"
#include "client/door/sqs/sqs_request.h"
#include "common/proto/stint_stp.h"

#define SQS_ACCOUNT "000000000000"        //  The account in addresses and ARNs of queues
#define SQS_NAME_MAX 80                   //  Most characters of the name of a queue
#define SQS_NAME_SIZE (SQS_NAME_MAX + 1)  //  Size of the name of a queue, with its null
#define SQS_GROUP_SIZE (STINT_GROUP_MAX + 1)  //  Size of the name of a group, with its null
#define SQS_ARN_SIZE 160                      //  Size of an ARN, with its null

//  A message returns until it is deleted or its retention is over, so the group of a queue
//  allows as many attempts as the broker does.
#define SQS_ATTEMPTS 65000

//  The attributes of a queue that calls for messages use.

typedef struct {
    char name [SQS_NAME_SIZE];    //  Name of the queue
    char group [SQS_GROUP_SIZE];  //  Name of its group
    uint64_t version;             //  Version of the group's description; 0: it has none
    bool exists;                  //  The group exists, and the queue is not deleted
    bool fifo;                    //  The name ends in ".fifo"
    bool by_content;              //  ContentBasedDeduplication
    bool by_group;                //  DeduplicationScope is messageGroup
    uint64_t created;             //  Time of CreateQueue in ms since 1970, or 0
    uint64_t purged;              //  Time of the last PurgeQueue of a FIFO queue, or 0
    int64_t delay_s;              //  DelaySeconds
    int64_t size_max;             //  MaximumMessageSize
    int64_t retention_s;          //  MessageRetentionPeriod
    int64_t wait_s;               //  ReceiveMessageWaitTimeSeconds
    int64_t hidden_s;             //  VisibilityTimeout
    int64_t receives_max;         //  maxReceiveCount of RedrivePolicy; 0: no policy
    char dead_letters [SQS_NAME_SIZE];  //  Queue that gets the dead letters, or ""
} sqs_queue_t;

//  The numbers of the tasks of a group.

typedef struct {
    uint64_t visible;  //  Tasks that are ready, or wait for other tasks
    uint64_t hidden;   //  Running tasks
    uint64_t delayed;  //  Delayed tasks
    uint64_t pushed;   //  Tasks that were ever pushed
} sqs_counts_t;

//  Returns true for a name that SQS allows, and for the name of any group.
bool sqs_queue_is_name (const char *name);

//  Writes the name of the group of a queue, and returns it. The two names are equal if the
//  broker allows that. Otherwise the group has the beginning of the queue's name, so that
//  patterns such as "shop-*" match, then a dot, which CreateQueue does not allow, and 16
//  digits of the name's SHA-256. An underscore precedes a leading hyphen.
const char *sqs_queue_group (const char *name, char group [SQS_GROUP_SIZE]);

//  Returns true if a name is that of a FIFO queue.
bool sqs_queue_is_fifo (const char *name);

//  Reads the name of a queue from the end of an URL, a path or an ARN; a bare name is
//  accepted too. Returns false if that is not the name of a queue.
bool sqs_queue_name (const char *address, char name [SQS_NAME_SIZE]);

//  Writes the ARN of a queue, and returns it.
const char *sqs_queue_arn (const char *region, const char *name, char arn [SQS_ARN_SIZE]);

//  Returns a new record without attributes and tags.
json_t *sqs_queue_record (const char *name, int64_t created);

//  Returns a new, checked record from stored bytes; null if they are not one.
json_t *sqs_queue_parse (const char *name, stint_bytes_t value);

//  Sets the members that depend on the record, and on the name.
void sqs_queue_read (sqs_queue_t *self, const json_t *record);

//  Check attributes or tags from a request, which may be null, and put them into the record
//  of a queue. An empty text removes a policy or a key. Return false with an error in
//  `fault`; the record may then have some of the changes.
bool sqs_queue_set (json_t *record, const char *name, json_t *given, sqs_fault_t *fault);
bool sqs_queue_tag (json_t *record, json_t *given, sqs_fault_t *fault);

//  Returns the name of an attribute that has different values in two records, or null.
const char *sqs_queue_differs (const json_t *one, const json_t *other, const char *name);

//  Adds the attributes that a list of names asks for to an answer. Returns false, with an
//  error in `fault`, for an unknown name.
bool sqs_queue_write (const json_t *record, const char *name, const sqs_counts_t *counts,
                      const char *region, const json_t *names, sqs_answer_t *answer,
                      sqs_fault_t *fault);

#endif
