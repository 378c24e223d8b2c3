//  proxy: a client and workers of the broker, on behalf of peers that speak HTTP
//  SPDX-License-Identifier: MPL-2.0
//
//  A peer that speaks HTTP has no connection that lasts and sends no heartbeats. The proxy
//  therefore takes tasks as a worker, and holds each one for its peer until a deadline that
//  the peer can move. An attempt whose deadline passes has failed.
//
//  A proxy has one key, so the broker checks the rights of its peers. It runs in the
//  caller's loop and never waits. All functions of the caller run from proxy_turn, and may
//  call the proxy. Times are those of stint_clock_ms.
//
//  Each group has a worker of its own, whose identity follows from the machine, the address
//  of the server, the key and the group. A server that is killed and starts again before
//  the broker counts the worker as lost therefore finds its tasks again.

#ifndef CLIENT_PROXY_H
#define CLIENT_PROXY_H

#include "client/library/stint_client_calls.h"
#include "worker/library/stint_worker.h"

#define PROXY_GROUPS_MAX 256   //  Most groups with held tasks or open takes at once
#define PROXY_HELD_MAX 65536u  //  Most tasks of one group that a proxy holds
#define PROXY_TAKE_MAX 1000u   //  Most tasks of one take

typedef struct proxy proxy_t;
typedef struct proxy_wait proxy_wait_t;  //  A take or an end that waits for the broker

typedef struct {
    const char *broker;    //  Endpoint of the broker, or a list
    const char *key_file;  //  Key for the broker; null: none
    const char *role;      //  Part of the names of the workers, such as "http"
    const char *address;   //  Address at which the server listens
    bool at_once;  //  A task whose deadline has passed is ready at once, without back-off
} proxy_settings_t;

//  One attempt of a task. `group` is borrowed.

typedef struct {
    const char *group;  //  Group of the task, a valid name
    uint64_t id;        //  Number of the task
    uint64_t fence;     //  Fence of the attempt
} proxy_attempt_t;

//  A task that was taken.

typedef struct {
    uint64_t id;            //  Number of the task
    uint64_t fence;         //  Fence of the attempt
    uint32_t attempt;       //  Number of the attempt, from 1
    int64_t time_limit_ms;  //  The attempt fails after this time, even if kept; 0: never
    stint_bytes_t payload;  //  The payload
    stint_bytes_t meta;     //  Metadata, a packed map; empty: none
} proxy_task_t;

//  The answer to a take, a keep or an end; valid until the caller's function returns.

typedef struct {
    stint_status_t status;      //  See the functions below. Always possible:
                                //  STINT_ERR_DENIED, _UNREACHABLE, _TIMEOUT, and _FULL for
                                //  one of the limits above
    const char *error;          //  One sentence about a failure; "" after STINT_OK
    const char *hint;           //  A remedy, or ""
    const proxy_task_t *tasks;  //  The tasks of a take
    uint32_t count;             //  Number of these tasks
} proxy_answer_t;

typedef void (proxy_fn) (const proxy_answer_t *answer, void *argument);

//  Creates a proxy, which connects later. Copies the settings. Returns null, with one
//  sentence in `problem`, if the key file cannot be used.
proxy_t *proxy_new (const proxy_settings_t *settings, char *problem, size_t size);

//  Gives all held tasks back, so that they are ready again at their deadlines; waits up to
//  a second for the broker. Functions of open calls do not run. Sets the pointer to null.
void proxy_destroy (proxy_t **self_p);

//  Returns the client of the proxy, for the functions of stint_client_calls.h.
stint_client_t *proxy_client (const proxy_t *self);

//  Returns a descriptor that is readable when proxy_turn has work. It never changes.
int proxy_fd (const proxy_t *self);

//  Returns true if the proxy has had no task and no take for a while.
bool proxy_is_idle (const proxy_t *self);

//  Sends and receives, and runs the functions of ended calls. Call it after any call was
//  started, and before each wait. Returns the latest time of the next turn.
int64_t proxy_turn (proxy_t *self);

//  Takes up to `count` tasks of a group and holds them for `hold_ms`. Answers as soon as
//  there is one task; takes are served in their order. At `until`, but not before the
//  broker could have sent a task, the answer is STINT_OK without tasks. STINT_ERR_CLOSED:
//  the worker was told to drain, and still holds tasks.
proxy_wait_t *proxy_take (proxy_t *self, const char *group, uint32_t count, int64_t hold_ms,
                          int64_t until, proxy_fn *done, void *argument);

#define PROXY_AS_BEFORE (-1)  //  For proxy_keep: as long as in the last take or keep

//  Holds a task for `hold_ms` from now on. STINT_ERR_NOT_FOUND: the proxy does not hold the
//  attempt, because it has ended, its deadline has passed, or the task was cancelled.
proxy_wait_t *proxy_keep (proxy_t *self, proxy_attempt_t attempt, int64_t hold_ms,
                          int64_t deadline, proxy_fn *done, void *argument);

//  Reports the progress of a held attempt, in thousandths; ignores other attempts.
void proxy_progress (proxy_t *self, proxy_attempt_t attempt, uint32_t done,
                     const char *text);

//  Ends an attempt, with verdict 0 and its result, or with a stint_verdict_t, the reason,
//  and a delay instead of the back-off. Copies the body. STINT_OK: the end is durable; it
//  is also the answer to a repeated verdict 0. STINT_ERR_NOT_FOUND: as for
//  proxy_keep. After STINT_ERR_TIMEOUT the proxy goes on sending the end.
proxy_wait_t *proxy_end (proxy_t *self, proxy_attempt_t attempt, int verdict,
                         int64_t delay_ms, stint_bytes_t body, int64_t deadline,
                         proxy_fn *done, void *argument);

//  Gives a held task back at once; the attempt does not count. Ignores other attempts.
void proxy_return (proxy_t *self, proxy_attempt_t attempt);

//  Disconnects the worker of a group in the next turn, so that the group can be removed.
//  Its tasks return to the broker, its takes get no task, and its keeps and ends are not
//  found.
void proxy_leave (proxy_t *self, const char *group);

//  Gives up waiting, so that `done` does not run, and sets the pointer to null. A take then
//  gets no task; an end is still sent. Does nothing if the pointer is null.
void proxy_forget (proxy_wait_t **self_p);

#endif
