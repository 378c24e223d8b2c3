//  stint_client_pushes: the unanswered pushes of a producer
//  SPDX-License-Identifier: MPL-2.0
//
//  As section 4 of PROTOCOL.md requires, tasks are numbered, at most 8 pushes are
//  unanswered, and each push is kept until it is answered. In a new session, the client
//  sends all unanswered pushes again in order (go-back-N, as in Kafka's idempotent
//  producer). After FULL the client waits for the time that the broker has set, then
//  repeats the refused push and all later pushes.
//
//  A client reuses a sequence number only if certainly no broker has accepted it: when its
//  push was sent once and refused. Otherwise the client starts a new producer, whose
//  sequence numbers begin at 1.
//
//  A push of a batch that does not fit is sent in parts, whose size halves with each
//  refusal and doubles with each acceptance. A part changes only when the broker has
//  refused all its transmissions, because one that is still on its way may be accepted.
//
//  A push belongs to a batch or is single (from stint_client_push_list). While a single
//  push is unanswered, the client sends no other push.

#ifndef STINT_CLIENT_PUSHES_H
#define STINT_CLIENT_PUSHES_H

#include "client/library/stint_client_connection.h"

#define STINT_PUSHES_MAX 8
#define STINT_REACH_MAX                                                                    \
    256  //  At least this many of the last accepted tasks of a batch are remembered

typedef struct {
    stint_packet_t *packet;  //  The message
    uint64_t request;        //  Request number of the push
    uint64_t sequence;       //  Sequence number of the first task
    uint64_t batch;          //  Batch of the tasks; 0: a single push
    uint64_t id;             //  Number of the first task, when accepted
    uint32_t count;          //  Number of tasks
    uint32_t sends;          //  How often the push was sent
    uint32_t refusals;       //  Transmissions that have certainly had no effect
    uint32_t expected;       //  Expected answers in this session
    bool accepted;           //  The push was accepted, but an earlier push is unanswered
    bool found;              //  The push created no task, because the task already existed
    stint_packet_t *whole;   //  The original, if the members above describe a part; or null
    uint32_t done;           //  Tasks of `whole` before this part
    uint32_t rest;           //  Tasks of `whole` behind this part
} stint_push_t;

//  Accepted tasks of a batch with consecutive numbers.

typedef struct {
    uint64_t id;     //  Number of the first accepted task
    uint32_t count;  //  Number of tasks
} stint_row_t;

//  The beginning of a run of consecutive numbers, which lasts until the next run begins.

typedef struct {
    uint64_t index;  //  Accepted tasks of the batch before the run
    uint64_t id;     //  Number of the first task of the run
} stint_run_t;

typedef struct {
    uint64_t producer;                     //  Number of the producer
    uint64_t sequence;                     //  Sequence number of the next task
    stint_push_t ring [STINT_PUSHES_MAX];  //  Pushes from head to tail: a ring buffer
    uint64_t head;                         //  The oldest unanswered push
    uint64_t tail;                         //  Place for the next push
    uint64_t cursor;                       //  The next push to send, from head to tail
    uint64_t session;     //  Dealer's `session` when the pushes before `cursor` were sent
    int64_t again_at;     //  Send nothing before this time; 0: no wait
    int64_t answered_at;  //  When the last answer arrived
    bool full;            //  The last answer was FULL
    char text [256];      //  Text of the last refusal
    stint_error_cause_t cause;  //  Its cause

    stint_packet_t *single;        //  The last single push, until its result was returned
    stint_status_t single_status;  //  The push's status; STINT_ERR_PENDING: unanswered
    uint64_t single_id;  //  Task of the push; if refused, the task that has its unique key
    bool single_found;   //  The task already existed
    bool single_sent;    //  The single push was sent at least once
    stint_writer_t state;  //  Fields of the last STATE that has answered a list

    uint64_t batch;     //  The batch whose pushes are tracked
    bool alone;         //  Refuse the pushes if another client pushes to the batch
    bool linked;        //  Tasks refer to others of their push, so it cannot be divided
    uint32_t part_max;  //  Most tasks in a part; 0: there is room for whole pushes
    uint64_t before;    //  If `alone`: tasks in the batch before the next push
    uint64_t batch_accepted;             //  Accepted tasks of the batch
    stint_status_t batch_status;         //  STINT_OK, or why the batch was refused for good
    bool aborted;                        //  It was refused because it is aborted
    stint_row_t rows [STINT_REACH_MAX];  //  The last accepted tasks of the batch
    uint64_t row_count;                  //  Number of rows ever added
    bool keeps_ids;     //  Remember the numbers of all accepted tasks of the batch
    stint_run_t *runs;  //  These numbers; null: none
    size_t run_count;   //  Number of runs
} stint_pushes_t;

//  Initializes the pushes, with a new producer.
void stint_pushes_start (stint_pushes_t *self, int64_t now);

//  Releases all pushes.
void stint_pushes_stop (stint_pushes_t *self, stint_dealer_t *dealer);

//  Tracks the accepted tasks of another batch from now on.
void stint_pushes_follow (stint_pushes_t *self, uint64_t batch);

//  Returns the number of the task that is `distance` tasks before the next task of the
//  batch, or 0 if the number is not known.
uint64_t stint_pushes_before (const stint_pushes_t *self, uint64_t distance);

//  Returns the number of the accepted task of the batch with this index, or 0 if the number
//  is not known.
uint64_t stint_pushes_id (const stint_pushes_t *self, uint64_t index);

//  Frees the numbers for stint_pushes_id, and keeps no more.
void stint_pushes_forget_ids (stint_pushes_t *self);

//  Returns the number of unanswered pushes.
size_t stint_pushes_unanswered (const stint_pushes_t *self);

//  Returns true if a push of a batch can be added: fewer than 8 pushes are unanswered, and
//  no single push is.
bool stint_pushes_room (const stint_pushes_t *self);

//  Adds a push of `count` tasks, which `elements` contains in packed form, one after
//  another. The push belongs to the batch with the number `batch`, or to no batch if
//  `batch` is 0. Takes the packet, whose frame 0 becomes the header and whose other frames
//  are payloads. stint_pushes_send sends it.
void stint_pushes_add (stint_pushes_t *self, stint_packet_t *packet, uint64_t request,
                       stint_bytes_t group, uint64_t batch, stint_bytes_t elements,
                       uint32_t count, int64_t now);

//  Sends the pushes that are due. Returns when the next push is due, or INT64_MAX.
int64_t stint_pushes_send (stint_pushes_t *self, stint_dealer_t *dealer, int64_t now);

//  Processes an answer ACCEPTED, STATE, FULL or ERROR. Returns false if the message does
//  not answer a push.
bool stint_pushes_answer (stint_pushes_t *self, stint_dealer_t *dealer,
                          const stint_message_t *message, int64_t now);

//  Returns true if the caller is repeating the last single push: the group and the tasks
//  are the same, the broker has not refused the push, and the caller does not know its
//  result yet.
bool stint_pushes_is_single (const stint_pushes_t *self, stint_bytes_t group,
                             const stint_item_t *tasks, uint32_t count);

//  Frees the single push after the caller got its result. If the push was never sent, its
//  sequence number is reused.
void stint_pushes_told (stint_pushes_t *self, stint_dealer_t *dealer);

#endif
