//  stint_client_loop: a client in the program's own loop, with calls that do not block
//  SPDX-License-Identifier: MPL-2.0
//
//  Each stint_client_start function returns at once, and any number of started calls can
//  be open. The function `done` of a call runs exactly once, from stint_client_process, at
//  the latest after the timeout that the client had at the start of the call. Until then
//  the client repeats the call on each new connection; a repeated push creates no second
//  task.
//
//      stint_client_start_push (client, "upper", stint_bytes_of ("hello"), pushed, NULL);
//      struct pollfd item = {stint_client_fd (client), POLLIN};
//      while (running)
//          poll (&item, 1, stint_client_process (client));
//
//  `done` may start further calls, but must not call stint_client_process or
//  stint_client_destroy. A program can also use calls that block, on the same client.

#ifndef STINT_CLIENT_LOOP_H
#define STINT_CLIENT_LOOP_H

#include "stint_client.h"

//  Receives the end of a call. `status` is that of the call's counterpart that blocks, or
//  STINT_ERR_CLOSED from stint_client_destroy; stint_client_error explains a failure.
//  `result` is never null, and is valid until the function returns.
typedef void (stint_client_fn) (stint_status_t status, const stint_result_t *result,
                                void *argument);

//  Returns a descriptor that is readable when stint_client_process has work, for poll,
//  epoll or a library of events. The descriptor stays the same, except in a child after
//  fork (), which has no open calls. Returns -1 if the process has no free descriptor.
STINT_EXPORT int stint_client_fd (stint_client_t *self);

//  Sends and receives without waiting for answers, and runs the functions of ended calls.
//  Returns the milliseconds after which to call it again even if the descriptor is not
//  readable; -1: no limit. Call stint_client_process before each wait.
STINT_EXPORT int stint_client_process (stint_client_t *self);

//  Starts a push with the current terms and metadata, like stint_client_push. Copies the
//  payload. result->id is the number of the task. After STINT_ERR_TIMEOUT the task may
//  exist, and another push would be another task, unless both have the same unique key.
STINT_EXPORT void stint_client_start_push (stint_client_t *self, const char *group,
                                           stint_bytes_t payload, stint_client_fn *done,
                                           void *argument);

//  Starts to wait for the end of a task, like stint_client_wait. result->id is `id`, also
//  after a failure.
STINT_EXPORT void stint_client_start_wait (stint_client_t *self, uint64_t id,
                                           stint_client_fn *done, void *argument);

//  Starts to cancel a task, like stint_client_cancel. result->id is `id`.
STINT_EXPORT void stint_client_start_cancel (stint_client_t *self, uint64_t id,
                                             stint_client_fn *done, void *argument);

//  Starts a query, like stint_client_query. result->result is the answer.
STINT_EXPORT void stint_client_start_query (stint_client_t *self,
                                            const stint_query_t *query,
                                            stint_client_fn *done, void *argument);

#endif
