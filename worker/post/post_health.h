//  post_health: tells an outage of a web application from the failure of one task; pure
//  SPDX-License-Identifier: MPL-2.0
//
//  A proxy answers in place of an application that is down, with statuses that a single
//  task can also cause. The worker compares its tasks to tell the two apart:
//
//  - If different tasks fail, and the application answers no later request, there is an
//    outage. The tasks are deferred, which uses up no attempt. After some more failures,
//    the worker sends one task a second.
//  - The first failure is held until the next request shows whether it has failed alone.
//    A 403 or 404 is deferred for some seconds instead, because it would be final.
//  - If a task fails again after the application has answered another one, the failure
//    counts. A task that crashes the application thus uses up its attempts, although other
//    tasks fail with it.
//
//  A task that is alone has no other to be compared with, so a failure is also followed by
//  a probe, a request without a task. Proxies and applications answer probes as they like.
//  A probe therefore shows an outage only if it gets a proxy's status that differs from the
//  baseline, which is the status of a probe that follows an answer of the application.
//  Without a baseline, the probe must fail in the same way as the task. In such an outage:
//
//  - Each task waits for a probe, and is then sent whatever the status of the probe is. Its
//    failure is deferred. A probe that succeeds again counts as an answer.
//  - After a time limit, tasks are not sent while probes time out too, because they would
//    pile up in a frozen application. Now and then a task is sent nevertheless.
//
//  An application that reports an overload pauses the worker, with exponential backoff.

#ifndef WORKER_POST_HEALTH_H
#define WORKER_POST_HEALTH_H

#include "worker/post/post_answer.h"

#define POST_HEALTH_TASKS 1024  //  Most failed tasks that are remembered

#define POST_HEALTH_TIMEOUT (-1)  //  Status of a probe that has timed out

//  A task whose request the application has not answered.

typedef struct {
    uint64_t task;     //  Task id; 0 when the row is free
    uint64_t sent;     //  Number of requests that had begun at its last failure
    int64_t first_at;  //  Its first failure since the application last answered
    int64_t until;     //  When it is forgotten
    int64_t last_at;   //  Its last failure
    int status;        //  Status of that failure; 0: no response
    bool counted;      //  That failure has counted
    bool at_fault;     //  It has failed before and after the application answered another
} post_failure_t;

//  All members but `slots` are zero at first.

typedef struct {
    uint32_t slots;           //  Most concurrent requests
    uint64_t sent;            //  Number of requests that have begun
    uint64_t answered;        //  Number of the newest request that the application answered
    uint64_t deferred;        //  Failures that were deferred since then
    int64_t backoff_ms;       //  Last pause of an overload; 0: there is no overload
    uint64_t overload_sent;   //  Number of requests that had begun at that pause
    uint64_t overload_task;   //  Task whose answer has caused that pause
    uint64_t probe;           //  Number of the running probe; 0: none runs
    bool suspects;            //  A failure has not been followed by a probe yet
    uint64_t failed_sent;     //  Number of requests that had begun at the last failure
    int failed_status;        //  Status of that failure; 0: no response
    uint64_t baseline_probe;  //  Number of the last probe for the baseline
    bool has_baseline;        //  Such a probe has ended in time
    int baseline;             //  Its status
    uint64_t down_probe;      //  Number of the first probe that shows this outage; 0: none
    uint64_t silent_sent;     //  Number of requests that had begun at a time limit; 0: the
                              //  application has responded since then
    uint32_t timeouts;        //  Probes that have timed out since the last task
    post_failure_t failures [POST_HEALTH_TASKS];  //  In no order
} post_health_t;

//  The place of a request among the others.

typedef struct {
    uint64_t number;    //  Number of the request, from 1
    uint64_t answered;  //  Newest request that was answered when this one began
    bool down;          //  A probe had shown an outage when this one began
} post_ticket_t;

//  A request that has ended.

typedef struct {
    post_ticket_t ticket;  //  Value of post_health_send
    uint64_t task;         //  Task id
    post_sign_t sign;      //  What the request shows about the application
    int status;            //  Status of the answer; 0: no response
    int64_t delay_ms;      //  Value of Retry-After; 0: none
} post_event_t;

typedef enum {
    POST_COUNT,  //  The verdict of the answer applies
    POST_HOLD,   //  Report the outcome when post_health_release has decided about it
    POST_DEFER   //  Defer the task without using up an attempt
} post_action_t;

typedef struct {
    post_action_t action;  //  Effect on the task
    int64_t delay_ms;      //  POST_DEFER: delay of the task, before jitter
    int64_t pause_ms;      //  Time for which the worker takes no tasks; 0: none
} post_decision_t;

//  Records that a request begins.
post_ticket_t post_health_send (post_health_t *self);

//  Records the end of a request, and decides about its task. Call post_health_release next
//  if another task is held; at most one is held after that.
post_decision_t post_health_judge (post_health_t *self, const post_event_t *event,
                                   int64_t now);

//  Decides about a held task. Returns POST_HOLD while no other request has shown the cause
//  of its failure, unless the caller `insists`.
post_decision_t post_health_release (post_health_t *self, uint64_t task, bool insists,
                                     int64_t now);

//  Returns true if a task must wait for a probe before it is sent.
bool post_health_doubts (const post_health_t *self);

//  Returns true if the caller must send a probe now. `awaited` is true if a task waits for
//  one. At most one probe runs at a time.
bool post_health_begin_probe (post_health_t *self, bool awaited);

//  Records the end of the probe. `status` is 0 without a response, or POST_HEALTH_TIMEOUT.
//  Returns false if the tasks that wait for it must not be sent.
bool post_health_end_probe (post_health_t *self, int status);

//  Returns true if a recent request of the task has ended without the application's answer.
bool post_health_knows (post_health_t *self, uint64_t task, int64_t now);

#endif
