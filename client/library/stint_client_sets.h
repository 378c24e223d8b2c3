//  stint_client_sets: manages batches, and reads the results of batches and dependencies
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_CLIENT_SETS_H
#define STINT_CLIENT_SETS_H

#include "stint_client.h"

//  Changes to the settings of a batch. A member that is false or null leaves its setting
//  unchanged.

typedef struct {
    bool seal;    //  Accept no more tasks; the batch is complete when all tasks have ended
    bool anew;    //  If all tasks of the batch were deleted, start a new batch
    bool keep;    //  Keep collected results, and checksums of the payloads
    bool limits;  //  Set max_failures, even to 0
    uint32_t max_failures;  //  When more tasks than this are dead, cancel the others
    const char *labels;     //  A text for people, at most 128 bytes
} stint_set_t;

//  Changes the settings of a batch, and creates the batch if necessary. Returns when the
//  change is durable. Unless `number` is null, sets *number to the number of the batch.
//  After an error the call can safely be repeated. STINT_ERR_INVALID: a name or a value is
//  invalid.
STINT_EXPORT stint_status_t stint_client_set_batch (stint_client_t *self, const char *group,
                                                    const char *name,
                                                    const stint_set_t *set,
                                                    uint64_t *number);

//  Pauses a batch, and creates it if necessary. Running tasks of the batch continue, but no
//  other task of the batch starts until the batch is resumed. While the batch is paused,
//  tasks of other batches overtake its waiting tasks. After the pause, the waiting tasks
//  return to their places in the queue. The broker records who paused the batch (`by`, at
//  most 64 bytes) and why (`reason`, at most 256 bytes). `by` and `reason` may be null.
//  Returns when the change is durable. STINT_ERR_INVALID: a name is invalid, or a text is
//  too long or not UTF-8.
STINT_EXPORT stint_status_t stint_client_pause_batch (stint_client_t *self,
                                                      const char *group, const char *name,
                                                      const char *by, const char *reason);

//  Resumes a paused batch.
STINT_EXPORT stint_status_t stint_client_resume_batch (stint_client_t *self,
                                                       const char *group, const char *name);

//  Sends the remaining pushes and seals the batch: the broker then accepts no more tasks
//  for it. When all tasks of the batch have ended, the tasks that wait for the batch start.
//  Can return the errors of stint_batch_flush and stint_client_set_batch.
STINT_EXPORT stint_status_t stint_batch_seal (stint_batch_t *self);

//  Continues a batch that was set to keep its results (`keep` in stint_set_t). If another
//  client pushes to the batch from now on, pushes of this client fail with STINT_ERR_TAKEN.
//  stint_client_read_next has also the results that another client collects;
//  stint_batch_next skips them, and if they are the last ones, waits for them until its
//  timeout. Call stint_batch_go_on immediately after stint_batch_open.
STINT_EXPORT void stint_batch_go_on (stint_batch_t *self);

//  Leaves the results at the broker for other clients; stint_batch_next returns no results.
//  Call stint_batch_leave_results immediately after stint_batch_open.
STINT_EXPORT void stint_batch_leave_results (stint_batch_t *self);

//  Keeps dead and cancelled tasks of the batch at the broker after their results were
//  collected, so that the tasks can be examined and retried. The broker keeps such tasks
//  for the time in the group setting keep_results; older brokers delete them. Call
//  stint_batch_keep_failed immediately after stint_batch_open.
STINT_EXPORT void stint_batch_keep_failed (stint_batch_t *self);

//  Returns the number of the task that was accepted last, or 0 if no task was accepted yet.
STINT_EXPORT uint64_t stint_batch_latest (const stint_batch_t *self);

//  Makes the client remember the numbers of the tasks that it pushes to the batch, for
//  stint_batch_id, until the batch is closed. This takes 16 bytes for each run of
//  consecutive numbers. Call stint_batch_keep_ids immediately after stint_batch_open.
STINT_EXPORT void stint_batch_keep_ids (stint_batch_t *self);

//  Returns the number of a task. `index` counts the successful calls of stint_batch_push
//  since stint_batch_open, from 0. Returns 0 if the broker has not accepted the task yet,
//  or without stint_batch_keep_ids. After stint_batch_flush all numbers are known.
STINT_EXPORT uint64_t stint_batch_id (const stint_batch_t *self, uint64_t index);

//  Returns the number of the batch, for after_batches in stint_terms_t.
STINT_EXPORT uint64_t stint_batch_number (const stint_batch_t *self);

//  Pushes a task that starts when the whole batch has ended, even if this client has
//  exited by then. `when` is "success" or null, "failure" or "any", as in stint_terms_t.
//  The terms of stint_client_set_terms do not apply to the pushed task. stint_batch_then
//  can be called at any time before the batch is closed. A repeated call with the same
//  payload creates no second task. Can return the errors of stint_client_push.
STINT_EXPORT stint_status_t stint_batch_then (stint_batch_t *self, const char *when,
                                              const char *group, stint_bytes_t payload,
                                              uint64_t *id);

//  ---------------------------------------------------------------------------------
//  Reading the results of a batch, or of all tasks and batches that a task depends on. The
//  broker keeps the results of a task at least until the last task that depends on it has
//  ended.
//
//      stint_reading_t reading = {.task = stint_attempt_id (attempt)};
//      while ((status = stint_client_read_next (client, &reading, &result)) == STINT_OK
//             && result.id > 0)
//          add_up (result.result);

#define STINT_SOURCES_MAX 256  //  Limit of tasks and batches that a task can depend on

typedef struct {
    uint64_t batch;  //  Read the results of this batch
    uint64_t task;   //  If `batch` is 0: read the results of the dependencies of this task
    uint64_t above;  //  For a batch: only results of tasks with a higher number than this

    //  Private to the client; zero before the first call
    uint64_t sources [STINT_SOURCES_MAX];  //  Numbers of tasks, then of batches
    uint32_t tasks;                        //  How many of the sources are tasks
    uint32_t count;                        //  Number of sources
    uint32_t at;                           //  Index of the current source
    uint64_t after;                        //  Last task read from the current source
    uint64_t request;                      //  Number of the last request
    bool begun;                            //  The sources are known
} stint_reading_t;

//  Sets *result to the next result of an ended task, successful or not. The results of
//  single tasks come first, then the results of one batch after the other. Single tasks,
//  and the tasks of each batch, are in the order of their numbers. The result is valid
//  until the next call of the client. After all results were returned, result->id is 0.
//  stint_client_read_next does not wait for tasks to end, does not acknowledge results, and
//  can be repeated after an error. STINT_ERR_NOT_FOUND: the task or batch does not exist,
//  or its results were deleted.
STINT_EXPORT stint_status_t stint_client_read_next (stint_client_t *self,
                                                    stint_reading_t *reading,
                                                    stint_result_t *result);

#endif
