//  stint_client_pending: the calls that do not block, from their start to their answer
//  SPDX-License-Identifier: MPL-2.0
//
//  This table sends and repeats the requests of stint_client_calls.h, matches answers to
//  them, and ends them at their deadlines.
//
//  Each unanswered push has a producer of its own (PROTOCOL.md, section 4), so the refusal
//  of one push does not affect the others. Pushes are sent in the order of their starts.

#ifndef STINT_CLIENT_PENDING_H
#define STINT_CLIENT_PENDING_H

#include <sys/queue.h>

#include "client/library/stint_client_self.h"

#define STINT_CALLS_BUCKETS 1024       //  Lists of open calls, by request number
#define STINT_CALLS_PRODUCERS_MAX 128  //  Most unanswered pushes; later calls wait

#define STINT_CALLS_COMMAND_AT 4  //  Offset of the command in a message

//  A push begins with its producer and its sequence number, as 64-bit numbers of msgpack at
//  these offsets. They are filled in when the push is first sent.
#define STINT_CALLS_PRODUCER_AT 9
#define STINT_CALLS_SEQUENCE_AT 20

typedef struct stint_call stint_call_t;

//  The end of a call. Everything is valid until the function of the call returns.

typedef struct {
    stint_status_t status;  //  STINT_OK; the broker's refusal; STINT_ERR_UNREACHABLE: the
                            //  call had no effect; STINT_ERR_TIMEOUT: its outcome is
                            //  unknown; STINT_ERR_PENDING: the broker is well, and a
                            //  COLLECT or LOCK still waits
    stint_message_t *message;  //  The broker's answer, also FULL or ERROR; null: none came
    const char *error;         //  One sentence about a failure; "" after STINT_OK
    const char *hint;          //  A remedy, or ""
} stint_answer_t;

typedef void (stint_answer_fn) (const stint_answer_t *answer, void *argument);

typedef struct {
    uint64_t number;    //  Number of the producer; 0: none
    uint64_t sequence;  //  Sequence number of its next task
    int64_t used_at;    //  When the broker answered its last push
} stint_producer_t;

typedef TAILQ_HEAD (stint_call_list, stint_call) stint_call_list_t;

struct stint_calls {
    stint_call_list_t open;   //  Calls without an answer, oldest first
    stint_call_list_t ended;  //  Calls whose functions have to run
    stint_call_t *cursor;     //  First open call that may be unsent
    uint64_t greeting;        //  Dealer's `greeting` for `cursor`
    int64_t deadline;         //  No open call has an earlier deadline
    int64_t warm_until;       //  When an idle connection is left alone
    stint_watch_t watch;      //  Descriptors of the connection

    LIST_HEAD (, stint_call) buckets [STINT_CALLS_BUCKETS];  //  Open calls, hashed

    stint_producer_t idle [STINT_CALLS_PRODUCERS_MAX];  //  Producers without an open push
    uint32_t idle_count;                                //  Number of these producers
    uint32_t busy_count;                                //  Producers with an open push
};

//  Returns the calls of a client, and creates their table at the first use.
stint_calls_t *stint_calls_of (stint_client_t *client);

//  Opens a call whose request is in client->out. Takes the packet, which has the payloads
//  behind an empty frame. `count` is the number of tasks of a push, or 0.
stint_call_t *stint_calls_add (stint_client_t *client, stint_packet_t *packet,
                               uint32_t count, int64_t deadline, stint_answer_fn *done,
                               void *argument);

//  End the calls whose deadlines have passed; or all open calls, with the client's current
//  error text.
void stint_calls_expire (stint_calls_t *self, int64_t now);
void stint_calls_end_all (stint_calls_t *self, stint_status_t status);

//  Runs the functions of the calls that have ended so far.
void stint_calls_deliver (stint_client_t *client);

//  Gives up a call, whose function then does not run, and sets the pointer to null. The
//  request may still have its effect. Does nothing if the pointer is null.
void stint_calls_forget (stint_call_t **self_p);

//  stint_calls_stop ends all calls with STINT_ERR_CLOSED; stint_calls_drop ends them
//  without running their functions. Both close the descriptor of stint_client_fd.
void stint_calls_stop (stint_client_t *client);
void stint_calls_drop (stint_client_t *client);

//  For stint_client_turn, if client->calls is not null: sends the calls that are due, and
//  takes the packet if it answers a call.
void stint_calls_send (stint_client_t *client);
bool stint_calls_hear (stint_client_t *client, stint_packet_t *packet);

//  Ends the oldest LEASE that was sent, and returns false if there is none. A broker that
//  does not know a command refuses it without the number of its request.
bool stint_calls_refuse_lease (stint_client_t *client);

#endif
