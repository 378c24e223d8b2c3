//  stint_client: pushes tasks to a broker and fetches their results
//  SPDX-License-Identifier: MPL-2.0
//
//  Use a client only in the thread that created it. The client has no thread of its own
//  and handles its connection during calls. Every call ends by its deadline
//  (stint_client_set_timeout): with STINT_OK, with an error, or with STINT_ERR_TIMEOUT if
//  the outcome is unknown. Pushes are numbered: a repeated push creates no second task.
//  After fork (), the child can use its copy of a client, unless a batch is open.

#ifndef STINT_CLIENT_H
#define STINT_CLIENT_H

#include "stint_terms.h"

typedef struct stint_client stint_client_t;
typedef struct stint_batch stint_batch_t;

//  The outcome of a task.

typedef struct {
    uint64_t id;           //  Number of the task
    uint32_t number;       //  Place of the task in its batch, from 1; 0 without a batch
    uint32_t attempts;     //  Attempts of the task, except those that did not count
    stint_state_t state;   //  STINT_DONE, STINT_DEAD or STINT_CANCELLED
    stint_bytes_t result;  //  The result; for a dead task the text of its last error
} stint_result_t;

//  The progress of a batch, as far as this client knows it.

typedef struct {
    uint64_t pushed;     //  Tasks that were accepted
    uint64_t running;    //  Always 0: only stint_client_query knows the running tasks
    uint64_t done;       //  Results of successful tasks, returned since stint_batch_open
    uint64_t dead;       //  Results of dead tasks, returned since stint_batch_open
    uint64_t cancelled;  //  Results of cancelled tasks, returned since stint_batch_open
    uint64_t collected;  //  Acknowledged results; the broker may delete them
} stint_progress_t;

//  Creates a client of the broker at "ipc://..." or "tcp://...", or of a list of brokers
//  (see stint_client_broker). Copies the text. Connects later. Aborts if out of memory.
//  A null endpoint selects the broker and the key that the command line would use:
//  $STINT_BROKER, the broker in $STINT_KEY_FILE, or the local socket.
STINT_EXPORT stint_client_t *stint_client_new (const char *endpoint);

//  Closes the connection and sets the caller's pointer to null. The outcome of unanswered
//  pushes remains unknown.
STINT_EXPORT void stint_client_destroy (stint_client_t **self_p);

//  Sets the longest duration of a call. The default is 5000 ms; -1 means no limit.
STINT_EXPORT void stint_client_set_timeout (stint_client_t *self, int timeout_ms);

//  Returns a sentence that explains the last failed call and suggests a remedy, or "" if
//  no call has failed. Valid until the next call.
STINT_EXPORT const char *stint_client_error (const stint_client_t *self);

//  Returns why the broker has refused the request of the last call, or STINT_ERROR_NONE.
//  Older brokers tell only some causes.
STINT_EXPORT stint_error_cause_t stint_client_cause (const stint_client_t *self);

//  Checks that the broker answers. Sets *took_us to the round-trip time in microseconds.
STINT_EXPORT stint_status_t stint_client_ping (stint_client_t *self, int64_t *took_us);

//  Pushes a task, waits until it is durable, and sets *id to its number. Copies the
//  payload. STINT_ERR_FULL: the group or the broker has reached a limit.
//  STINT_ERR_INVALID: the group name is invalid, or the payload is over 64 MiB.
//  STINT_ERR_TAKEN: another task has the unique key, and *id is its number.
//  STINT_ERR_TIMEOUT: to continue the push, repeat the call with the same group and
//  payload. Before the client pushes another task, it repeats an unanswered push.
STINT_EXPORT stint_status_t stint_client_push (stint_client_t *self, const char *group,
                                               stint_bytes_t payload, uint64_t *id);

//  Waits for the end of a task. The result is valid until the next call of the client. The
//  broker keeps the result for the time in the group setting keep_results.
//  STINT_ERR_NOT_FOUND: the task does not exist, or was deleted. STINT_ERR_PENDING: the
//  task has not ended within the timeout.
STINT_EXPORT stint_status_t stint_client_wait (stint_client_t *self, uint64_t id,
                                               stint_result_t *result);

//  Cancels a task. After STINT_OK the task can no longer succeed. STINT_ERR_NOT_FOUND: the
//  task does not exist, or has ended.
STINT_EXPORT stint_status_t stint_client_cancel (stint_client_t *self, uint64_t id);

//  A setting of a group. PROTOCOL.md lists the names under "Group settings".
typedef struct {
    const char *name;  //  "max_tasks", "max_bytes", "max_attempts", "backoff" ...
    int64_t value;     //  A count, a size in bytes, or a time in milliseconds
} stint_setting_t;

//  Changes the given settings of a group, and creates the group if necessary.
STINT_EXPORT stint_status_t stint_client_group_set (stint_client_t *self, const char *group,
                                                    const stint_setting_t *settings,
                                                    size_t count);

//  Removes a group. STINT_ERR_INVALID: the group is not empty.
STINT_EXPORT stint_status_t stint_client_group_remove (stint_client_t *self,
                                                       const char *group);

//  A question for stint_client_query. Set members that the question does not need to zero.
typedef struct {
    const char *what;     //  "status", "groups", "tasks", "explain": see PROTOCOL.md, 8
    const char *group;    //  Only this group
    const char *name;     //  For "schedules" and "batches": only the one with this name
    uint64_t batch;       //  For "batches": only this batch; for "tasks": only its tasks
    uint64_t task;        //  For "task": the number of the task
    uint64_t after;       //  For "tasks": only tasks with a higher number than this
    uint32_t limit;       //  For "tasks": at most this many tasks, 1 to 1000
    stint_state_t state;  //  For "tasks": only tasks in this state; 0 for all states
} stint_query_t;

//  Queries the broker. Sets *state to the answer, a msgpack map that section 8 of
//  PROTOCOL.md describes. The answer is valid until the next call of the client.
STINT_EXPORT stint_status_t stint_client_query (stint_client_t *self,
                                                const stint_query_t *query,
                                                stint_bytes_t *state);

//  ---------------------------------------------------------------------------------
//  Batches: push many tasks as a set, and receive each result when its task ends. A client
//  can have one open batch at a time.

//  Opens the batch with this name, or a new batch with a generated name if `name` is null.
//  Returns null on failure; stint_client_error then has the reason. Close the batch before
//  you destroy the client.
STINT_EXPORT stint_batch_t *stint_batch_open (stint_client_t *client, const char *group,
                                              const char *name);

//  Closes the batch in this client; the tasks continue. Sets the pointer to null.
STINT_EXPORT void stint_batch_close (stint_batch_t **self_p);

//  Returns the name of the batch. Valid until the batch is closed.
STINT_EXPORT const char *stint_batch_name (const stint_batch_t *self);

//  Adds a task. Copies the payload. May return before the task is sent, because many tasks
//  share a message. Tasks are sent at the latest by stint_batch_flush or stint_batch_next.
//  Waits while too many pushes are unanswered or the group is full. To push more tasks than
//  the group can hold, fetch results in between. A failed call adds no task.
STINT_EXPORT stint_status_t stint_batch_push (stint_batch_t *self, stint_bytes_t payload);

//  Waits until all pushed tasks are durable. If stint_batch_flush fails, repeat it to send
//  the remaining tasks.
STINT_EXPORT stint_status_t stint_batch_flush (stint_batch_t *self);

//  Sets *result to the next result, in the order in which tasks end. The result is valid
//  until the next call on the batch. The next stint_batch_next or stint_batch_close
//  acknowledges the result, so that the broker may delete it. STINT_ERR_PENDING: no result
//  within timeout_ms. STINT_ERR_NOT_FOUND: all results were returned. STINT_ERR_INVALID:
//  another client has collected results of the batch.
//  STINT_ERR_UNREACHABLE: the broker does not answer; repeat the call later.
STINT_EXPORT stint_status_t stint_batch_next (stint_batch_t *self, int timeout_ms,
                                              stint_result_t *result);

//  Sets *progress to the progress of the batch, without asking the broker.
STINT_EXPORT void stint_batch_progress (stint_batch_t *self, stint_progress_t *progress);

#endif
