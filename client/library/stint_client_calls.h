//  stint_client_calls: any number of requests and pushes that wait for their answers
//  SPDX-License-Identifier: MPL-2.0
//
//  A call is sent, and sent again on each new connection, until its answer arrives or its
//  deadline passes. Its function then runs once, always from stint_client_process
//  (stint_client_loop.h), and may start further calls.
//
//  Each unanswered push has a producer of its own (PROTOCOL.md, section 4), so the refusal
//  of one push does not affect the others. Pushes are sent in the order of their starts.

#ifndef STINT_CLIENT_CALLS_H
#define STINT_CLIENT_CALLS_H

#include "client/library/stint_client_loop.h"
#include "client/library/stint_client_self.h"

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

//  Starts the request that the caller has written with stint_client_request and the
//  functions for its fields. `deadline` is a time of stint_clock_ms. `done` may be null.
//  The returned call is valid until `done` runs or the call is forgotten.
stint_call_t *stint_calls_ask (stint_client_t *client, int64_t deadline,
                               stint_answer_fn *done, void *argument);

//  Starts a push of 1 to STINT_LIST_MAX tasks, which the broker accepts or refuses
//  together. Copies the tasks; stint_client_item makes one with the client's current terms
//  and metadata. `batch` may be 0. After STINT_OK, message->id is the number of the first
//  task, and message->state is 1 if a task with the unique key existed already. Tasks that
//  do not fit into one message are refused with STINT_ERR_INVALID.
stint_call_t *stint_calls_push (stint_client_t *client, const char *group, uint64_t batch,
                                const stint_item_t *tasks, uint32_t count, int64_t deadline,
                                stint_answer_fn *done, void *argument);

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

#endif
