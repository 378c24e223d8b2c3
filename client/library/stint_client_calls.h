//  stint_client_calls: starts calls that do not block, and runs them in an event loop
//  SPDX-License-Identifier: MPL-2.0
//
//  A call is sent, and sent again on each new connection, until its answer arrives or its
//  deadline passes. Its function then runs once, always from stint_client_process
//  (stint_client_loop.h), and may start further calls.

#ifndef STINT_CLIENT_CALLS_H
#define STINT_CLIENT_CALLS_H

#include "client/library/stint_client_loop.h"
#include "client/library/stint_client_pending.h"

//  Starts the request that the caller has written with stint_client_request and the
//  functions for its fields. `deadline` is a time of stint_clock_ms. `done` may be null.
//  The returned call is valid until `done` runs or the call is forgotten.
stint_call_t *stint_calls_ask (stint_client_t *client, int64_t deadline,
                               stint_answer_fn *done, void *argument);

//  Works like stint_calls_ask, and adds a copy of `body` to the request as its field 't'.
stint_call_t *stint_calls_ask_with (stint_client_t *client, stint_bytes_t body,
                                    int64_t deadline, stint_answer_fn *done,
                                    void *argument);

//  Works like stint_calls_ask_with, for an element that has more than a body.
stint_call_t *stint_calls_ask_about (stint_client_t *client, const stint_item_t *items,
                                     uint32_t count, int64_t deadline,
                                     stint_answer_fn *done, void *argument);

//  Starts a push of 1 to STINT_LIST_MAX tasks, which the broker accepts or refuses
//  together. Copies the tasks; stint_client_item makes one with the client's current terms
//  and metadata. `batch` may be 0. After STINT_OK, message->id is the number of the first
//  task, and message->state is 1 if a task with the unique key existed already. Tasks that
//  do not fit into one message are refused with STINT_ERR_INVALID.
stint_call_t *stint_calls_push (stint_client_t *client, const char *group, uint64_t batch,
                                const stint_item_t *tasks, uint32_t count, int64_t deadline,
                                stint_answer_fn *done, void *argument);

//  The two halves of stint_calls_push, between which the caller can add fields.
void stint_calls_begin_push (stint_client_t *client, const char *group, uint64_t batch);
stint_call_t *stint_calls_end_push (stint_client_t *client, const stint_item_t *tasks,
                                    uint32_t count, int64_t deadline, stint_answer_fn *done,
                                    void *argument);

//  Adds a token to the push that was begun; see "Tokens of pushes" in PROTOCOL.md. If an
//  earlier push has it, the call ends with STINT_ERR_TAKEN, and message->id is the first
//  task of that push.
void stint_calls_token (stint_client_t *client, const char *name, uint64_t span_ms,
                        bool from_end, uint64_t sum);

#endif
