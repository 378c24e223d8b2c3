//  stint_client_batch: the state of an open batch, and its messages
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_CLIENT_BATCH_H
#define STINT_CLIENT_BATCH_H

#include "client/library/stint_client_self.h"

//  Largest number of outcomes that the broker may send before the client acknowledges some
//  of them.
#define WINDOW 8192

//  The client acknowledges results when together they reach SETTLE_BYTES, or when no new
//  result has arrived for SETTLE_MS. The broker sends at most 16 MiB of unacknowledged
//  results.
#define SETTLE_BYTES ((size_t) 1 << 20)
#define SETTLE_MS 50

//  An open push (a PUSH that was not sent yet) is full when it has this many tasks or
//  bytes.
#define RIPE_TASKS 1024
#define RIPE_BYTES ((size_t) 512 << 10)

#define INVALID_OUTCOME "the broker sent an invalid outcome"

struct stint_batch {
    stint_client_t *client;            //  Borrowed
    char group [STINT_GROUP_MAX + 1];  //  Group of the batch
    char name [STINT_GROUP_MAX + 1];   //  Name of the batch
    uint64_t number;                   //  Number of the batch at the broker

    stint_writer_t elements;  //  Packed tasks of the push that is being filled
    stint_packet_t *open;     //  Frames of the open push: header, large payloads
    uint32_t waiting;         //  Number of tasks in the open push
    uint32_t ripe;            //  Limit of tasks in a push; a push with this many is sent
    size_t waiting_bytes;     //  Size of the tasks in the open push
    bool urgent;              //  The caller waits for the open push: send it now
    bool leaves;              //  Leave the results at the broker
    bool keeps_failed;        //  Keep failed tasks at the broker after they were collected
    bool goes_on;             //  Results that other clients collect remain available
    uint64_t pushed;          //  Tasks in the batch before this client opened it
    bool was_sealed;          //  The batch was sealed then
    uint64_t again;           //  Ends that a retry has made void; each occupies a place
    uint64_t empty;           //  Places that were empty when they arrived

    stint_packet_t *first;  //  Received messages with outcomes, oldest first
    stint_packet_t *last;   //  The newest message with outcomes
    uint64_t received;      //  Cursor after the last received outcome
    uint64_t returned;      //  Cursor after the last outcome returned to the caller
    uint64_t finished;      //  Cursor after the last outcome that the caller has finished
    uint64_t acknowledged;  //  Cursor that was last sent to the broker
    size_t returned_bytes;  //  Size of the last returned result
    size_t finished_bytes;  //  Size of finished results that are not acknowledged yet
    int64_t settle_at;      //  When to acknowledge finished results; 0 while results arrive
    int64_t remind_at;      //  When to repeat COLLECT; 0 after outcomes have arrived
    uint32_t gaps;          //  Consecutive messages with missing outcomes
    uint32_t silent;        //  Reminders sent since outcomes have arrived
    uint64_t look;          //  Request number of the last look for other clients
    uint64_t collect;       //  Request number of the last COLLECT
    uint64_t greeting;      //  Value of the dealer's `greeting` when COLLECT was sent

    uint64_t ended [STINT_CANCELLED + 1];  //  Results returned to the caller, by state
    stint_status_t failed;                 //  STINT_OK, or why the batch cannot continue
    stint_error_cause_t cause;             //  Cause of `failed`, if that is a refusal
    char text [384];                       //  Explanation of `failed`
    uint32_t calls;                        //  Calls since the connection was last checked
    int64_t glanced_at;  //  When the connection was last checked, by the coarse clock
};

//  Returns true if the open push has reached its limit of tasks or bytes. Inline, because
//  it runs twice for each task.

static inline bool
stint_batch_push_is_full (const stint_batch_t *self)
{
    return self->waiting >= self->ripe || self->waiting_bytes >= RIPE_BYTES;
}

//  Returns true if stint_batch_push would wait for a broker that lacks room. The room may
//  come only from taking results.

static inline bool
stint_batch_lacks_room (const stint_batch_t *self)
{
    const stint_pushes_t *pushes = &self->client->pushes;
    return stint_batch_push_is_full (self) && (pushes->full || pushes->part_max > 0);
}

//  If the broker has refused a push because the batch is aborted, discards the tasks that
//  were not accepted, so that the results of the others can be read, and returns true.
bool stint_batch_accept_abort (stint_batch_t *self);

//  Moves the open push to the client's unanswered pushes, which must have room for it.
void stint_batch_submit (stint_batch_t *self);

//  Sends COLLECT, which acknowledges outcomes and sets how many more the broker may send.
//  If COLLECT has the same request number as before, the broker continues after the last
//  outcome that it has sent. If the request number is new, as on a new connection, the
//  broker sends all unacknowledged outcomes again.
void stint_batch_ask (stint_batch_t *self, uint32_t window);

//  Returns the highest cursor that an outcome can have, given the tasks that the broker has
//  accepted so far.
uint64_t stint_batch_places (const stint_batch_t *self);

//  Records why the batch cannot continue.
void stint_batch_fail (stint_batch_t *self, stint_status_t status, const char *text);

//  Returns STINT_OK while the batch can continue. When the batch cannot continue, returns
//  the reason, and sets the client's error text.
stint_status_t stint_batch_state (stint_batch_t *self);

//  ---------------------------------------------------------------------------------
//  Functions of the open batch that the client calls

//  Sends the messages that are due for the batch. Returns the time when the next message is
//  due, or INT64_MAX.
int64_t stint_batch_send (stint_batch_t *self, int64_t now);

//  Processes OUTCOME, a message with outcomes of the batch. Returns true if the batch keeps
//  the packet.
bool stint_batch_outcome (stint_batch_t *self, stint_packet_t *packet);

//  Processes a STATE. If it shows that another client has collected results which this one
//  has not received, the batch cannot continue.
void stint_batch_looked (stint_batch_t *self, const stint_message_t *message);

//  Processes an ERROR. Returns false if the message does not answer a request of the batch.
bool stint_batch_refused (stint_batch_t *self, const stint_message_t *message);

#endif
