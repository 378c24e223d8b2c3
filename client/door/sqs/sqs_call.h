//  sqs_call: one call of SQS on its way, as steps between which it waits for the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  A step starts any number of requests, and names the next step in `next`. That step runs
//  when all requests are answered. A call ends when it waits for nothing, and has an error
//  or no next step. Every request has a deadline, so every call ends, also if its client
//  has gone. A call can start further calls for other queues, and wait for them like for
//  requests.

#ifndef CLIENT_SQS_CALL_H
#define CLIENT_SQS_CALL_H

#include "client/door/sqs/sqs_service.h"
#include "client/door/sqs/sqs_signature.h"

#define SQS_BASE_SIZE 400  //  Size of the scheme, host and path of the door, with a null

typedef void (sqs_step_fn) (sqs_call_t *call);

//  The answer to a request, of the broker or of the proxy; valid until the function
//  returns.

typedef struct {
    size_t index;                    //  Number that the step has given to the request
    stint_status_t status;           //  How the request has ended
    const char *error;               //  One sentence about a failure
    const char *hint;                //  A remedy, or ""
    const stint_message_t *message;  //  The broker's answer, or null
    stint_bytes_t fields;            //  Its map `f`, or no bytes
    const proxy_task_t *tasks;       //  The tasks of a take
    uint32_t count;                  //  Number of these tasks
} sqs_heard_t;

typedef void (sqs_heard_fn) (sqs_call_t *call, const sqs_heard_t *heard);

//  A queue with all that the broker knows of it: see sqs_lookup.h.

typedef struct {
    json_t *record;       //  Record of the queue; owned
    bool cached;          //  The queue is what the door remembered, and may be outdated
    bool grouped;         //  The group exists
    bool deleting;        //  DeleteQueue has begun, but not ended
    uint64_t attempts;    //  The setting max_attempts of the group
    sqs_counts_t counts;  //  Tasks of the group
    unsigned flags;       //  What the step has asked for
    unsigned open;        //  Unanswered queries
    sqs_known_t asked;    //  Time and `changes` of the queries
} sqs_found_t;

struct sqs_call {
    LIST_ENTRY (sqs_call) link;     //  Calls of the service
    LIST_ENTRY (sqs_call) pause;    //  Paused calls, if `until` is set
    LIST_HEAD (, sqs_part) parts;   //  Unanswered requests
    sqs_service_t *service;         //  The service
    sqs_account_t *account;         //  Key of the client
    sqs_call_t *parent;             //  Call that waits for this one, or null
    void *owner;                    //  Argument for `done`
    sqs_step_fn *done;              //  Runs at the end, before the call is freed; or null
    sqs_step_fn *first;             //  The step with which the call has begun
    sqs_step_fn *next;              //  Runs when nothing is open, unless there is an error
    sqs_step_fn *last;              //  Runs once after the other steps, also after an error
    size_t open;                    //  Requests, calls and pauses that the call waits for
    int64_t until;                  //  End of a pause; 0: none
    void *state;                    //  Memory of the steps, which the call frees
    void (*clear) (void *state);    //  Frees what this memory points to; or null
    json_t *request;                //  Parameters; owned
    int fd;                         //  Socket of the client; -1: none
    char base [SQS_BASE_SIZE];      //  Address by which the client reaches the door
    char region [SQS_REGION_SIZE];  //  Region that the client names
    const char *trace;              //  Header X-Amzn-Trace-Id, or null; borrowed
    sqs_queue_t queue;              //  The queue of the call
    sqs_found_t found;              //  More about it
    sqs_answer_t answer;            //  The answer so far
    sqs_fault_t fault;              //  The first error
};

//  Returns the time in milliseconds since 1970.
int64_t sqs_wall_ms (void);

//  Creates a call, which does nothing until sqs_call_run runs its first step. The call may
//  have ended when that function returns.
sqs_call_t *sqs_call_new (sqs_service_t *service, sqs_account_t *account);
void sqs_call_run (sqs_call_t *self, sqs_step_fn *first);

//  Creates a call with the same key for another queue. `self` waits for its end.
sqs_call_t *sqs_call_branch (sqs_call_t *self, const char *queue, sqs_step_fn *done,
                             void *owner);

//  Gives the call zeroed memory as its `state`, and returns it.
void *sqs_call_state (sqs_call_t *self, size_t size, void (*clear) (void *state));

//  Begins a request with a command, for which it returns the client. The step adds the
//  fields, and then calls sqs_call_ask. Without `heard`, a failure is an error of the call.
stint_client_t *sqs_call_request (sqs_call_t *self, stp_command_t command);
void sqs_call_ask (sqs_call_t *self, sqs_heard_fn *heard, size_t index);

//  Starts a QUERY.
void sqs_call_query (sqs_call_t *self, const stint_query_t *query, sqs_heard_fn *heard,
                     size_t index);

//  Begins a push to the group of the queue, to which the step can add fields before it
//  calls sqs_call_push. The push ends with STINT_ERR_STALE if the queue has changed or is
//  deleted.
stint_client_t *sqs_call_begin_push (sqs_call_t *self);
void sqs_call_push (sqs_call_t *self, const stint_item_t *tasks, uint32_t count,
                    sqs_heard_fn *heard, size_t index);

//  Start proxy_take for the group of the queue, proxy_keep (FIFO) or proxy_resume,
//  proxy_end with a text, or proxy_delete.
void sqs_call_take (sqs_call_t *self, proxy_take_t take, sqs_heard_fn *heard);
void sqs_call_keep (sqs_call_t *self, proxy_attempt_t attempt, int64_t hold_ms,
                    sqs_heard_fn *heard, size_t index);
void sqs_call_end (sqs_call_t *self, proxy_attempt_t attempt, int verdict, const char *text,
                   sqs_heard_fn *heard, size_t index);
void sqs_call_delete (sqs_call_t *self, const proxy_attempt_t *attempts, uint32_t count,
                      sqs_heard_fn *heard, size_t index);

//  Returns the proxy of the call for a function that does not answer.
proxy_t *sqs_call_proxy (sqs_call_t *self);

//  Lets the call wait for some milliseconds.
void sqs_call_pause (sqs_call_t *self, int64_t span_ms);

//  Returns true after STINT_OK. Otherwise sets the error that clients of SQS expect.
bool sqs_heard_well (const sqs_heard_t *heard, sqs_fault_t *fault);

//  Continues the calls whose pauses are over. Returns the time of the next end of a pause.
int64_t sqs_calls_wake (sqs_service_t *service);

//  Ends all calls with an error, after the service was stopped.
void sqs_calls_abort (sqs_service_t *service);

//  Reads the name of the call's queue from a parameter with a name or an URL. Returns false
//  with an error of the call.
bool sqs_call_read_queue_name (sqs_call_t *call, const char *parameter);

//  Adds the URL of a queue to the answer.
void sqs_call_add_queue_url (sqs_call_t *call, const char *member, const char *queue);

#endif
