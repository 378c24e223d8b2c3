//  map_fetch: fetches the results of a map, and prints them in order
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/command_call.h"
#include "client/cli/map/map_inside.h"
#include "common/os/stint_clock.h"

#define OLD_MAX 4096  //  Earlier results read before new ones are fetched

//  Returns the number of results that the batch has returned.

static uint64_t
s_brought (const stint_progress_t *progress)
{
    return progress->done + progress->dead + progress->cancelled;
}

//  Handles a batch whose tasks have all ended, but whose results are partly missing because
//  another client has collected them. Reads the missing results from the broker. Returns
//  false, so that the map ends, if reading them a second time has brought no new result.

static bool
s_read_again (map_t *self)
{
    if (reorder_count (self->reorder) == 0 || (self->read && self->again))
        return false;
    if (self->read)
        map_resume_again (self->resume, self->out, UINT64_MAX);
    self->again |= self->read;
    return true;
}

//  Handles a batch without further results: all tasks have ended, or the broker does not
//  know the batch any more. Returns false if no result is expected.

static bool
s_fetch_none (map_t *self)
{
    stint_progress_t progress = {.pushed = 0};
    stint_batch_progress (self->batch, &progress);
    if (self->resume)
        return s_read_again (self);
    if (s_brought (&progress) < self->pushed) {
        map_report_hide (self->report);
        self->lost = true;
        self->code = command_code (self->call, STINT_ERR_NOT_FOUND);
    }
    return false;
}

//  Returns true if a task was cancelled by --halt. A task that --halt has cancelled does
//  not count as failed.

static bool
s_is_given_up (const map_t *self, stint_state_t state, stint_bytes_t text)
{
    return self->halted_at && state == STINT_CANCELLED && text.size == 0;
}

//  Records the result of a task. A result with a file of its own is stored at once, as it
//  need not wait for the results of earlier tasks.

static void
s_end (map_t *self, const stint_result_t *result)
{
    bool stores = map_output_stores (&self->output, result->state);
    stint_result_t whole = *result;
    if (stores)
        self->code = map_output_read (&self->output, result->state, &whole.result);
    bool known = reorder_end (self->reorder, result->number, &whole, stores);
    if (known && stores && self->code == COMMAND_OK)
        self->code = map_output_store (&self->output, result->number, whole.result);
    if (stores)
        map_output_release (&self->output, result->state, whole.result);
    if (!known)
        return;
    self->ended++;
    self->again = false;
    self->moved_at = stint_clock_ms ();
    if (result->state != STINT_DONE)
        self->failure = result->id;
    if (s_is_given_up (self, result->state, result->result))
        self->given_up++;
    else
        self->failed += result->state != STINT_DONE;
}

bool
map_fetch_old (map_t *self)
{
    stint_result_t result;
    stint_status_t status = STINT_OK;
    for (int count = 0;
         self->resume && status == STINT_OK && self->code == COMMAND_OK && count < OLD_MAX;
         count++) {
        if (reorder_heavy (self->reorder) && self->old >= reorder_next (self->reorder))
            return false;
        status = map_resume_next (self->resume, self->pushed, &result);
        if (status != STINT_OK)
            continue;
        self->old = result.number;
        s_end (self, &result);
    }
    self->read = status == STINT_ERR_NOT_FOUND;
    if (status == STINT_OK || status == STINT_ERR_PENDING || self->read)
        return self->resume && status == STINT_OK;
    map_endure (self, status);
    return false;
}

bool
map_fetch (map_t *self, int wait_ms)
{
    while (self->code == COMMAND_OK) {
        stint_result_t result;
        stint_status_t status = stint_batch_next (self->batch, wait_ms, &result);
        if (status == STINT_ERR_PENDING || status == STINT_ERR_NOT_FOUND) {
            if (wait_ms > 0)
                self->away = 0;  //  Only a call with time to wait notices a lost broker
            return status == STINT_ERR_PENDING || s_fetch_none (self);
        }
        if (status != STINT_OK) {
            map_endure (self, status);
            return true;
        }
        self->away = 0;
        wait_ms = 0;
        s_end (self, &result);
    }
    return true;
}

//  Prints a task, with the bytes of its result, unless they were stored when the task
//  ended.

static int
s_put (map_t *self, reorder_task_t task)
{
    map_output_t *output = &self->output;
    if (!output->files || map_output_stores (output, task.state))
        return map_output_put (output, &task);
    int code = map_output_read (output, task.state, &task.result);
    task.result_size = task.result.size;
    if (code == COMMAND_OK)
        code = map_output_put (output, &task);
    map_output_release (output, task.state, task.result);
    return code;
}

void
map_let_out (map_t *self)
{
    const reorder_task_t *task = reorder_take (self->reorder);
    if (!task)
        return;
    if (self->call->terminal)
        map_report_hide (self->report);

    for (; task && self->code == COMMAND_OK; task = reorder_take (self->reorder)) {
        if (task->state != STINT_DONE && !s_is_given_up (self, task->state, task->result))
            map_report_failure (self->report, task);
        self->printed |= task->state == STINT_DONE && task->result.size > 0;
        self->code = s_put (self, *task);
        self->out = self->ordered ? task->id : 0;
    }
    //  Flush, so that a program that reads the output gets each result at once
    if (self->code == COMMAND_OK)
        self->code = command_finish (COMMAND_OK);
}
