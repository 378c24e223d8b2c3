//  reduce_run: pushes the steps of a mapreduce as tasks, and handles their answers
//  SPDX-License-Identifier: MPL-2.0
//
//  All steps that can run are at the broker, so that a worker gets the next one as soon as
//  it has ended another.

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/known_batch.h"
#include "client/cli/reduce/reduce.h"
#include "client/cli/reduce/reduce_claim.h"
#include "client/cli/reduce/reduce_failure.h"
#include "client/library/stint_client_sets.h"
#include "client/library/stint_client_tasks.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/text/stint_text.h"

#define LOST 80       //  Exit code of stint-data reduce: parts of its input are lost
#define LATER_MAX 8   //  Failures of this kind until the run fails
#define LATER_MS 500  //  Wait after the first such failure; doubles with each
#define OPEN_BYTES ((size_t) 256 << 10)  //  Payloads at the broker: each names all pieces
#define OPEN_LEAST 4                     //  Tasks at the broker, even if they are larger
#define FETCH_MS 100                     //  Longest wait for results
#define TAKEN_MS 5000   //  Time for another command to push after it has cancelled
#define LOOK_MS 1000    //  Interval for checking the group
#define STALL_MS 2500   //  After this time without progress, look for the reason
#define RELIEVED_MAX 3  //  Lost workers after which tasks are pushed anew at once
#define FULL_MS 60000   //  Longest wait while the group is full of other clients' tasks

//  Ends the run because the same command runs elsewhere, and has taken over the batch.

static int
s_fail_taken (reduce_t *self)
{
    self->differs = true;
    return command_fail (COMMAND_FULL, "when it has ended, this command prints the result",
                         "another command continues batch %s/%s", self->group,
                         stint_batch_name (self->batch));
}

//  Returns true if another command has pushed tasks to the batch of this run.

static bool
s_is_taken (reduce_t *self)
{
    stint_bytes_t batch;
    return self->options->batch
           && known_batch_ask (self->call->client, stint_batch_number (self->batch), &batch)
           && answer_number (batch, FIELD_PUSHED) > self->before + self->pushed_count;
}

//  Ends the run because a task was cancelled. A command that takes over the batch cancels
//  the tasks first, and then pushes its own.

static int
s_fail_cancelled (reduce_t *self)
{
    int64_t until = stint_clock_ms () + TAKEN_MS;
    map_report_hide (self->report);
    while (self->options->batch && !command_interrupted () && stint_clock_ms () < until) {
        if (s_is_taken (self))
            return s_fail_taken (self);
        poll (NULL, 0, FETCH_MS);
    }
    return command_fail (COMMAND_FAILED, NULL, "a task of this run was cancelled");
}

//  Handles a failed call of the library. Returns true, after a short wait, if the broker
//  may come back. Otherwise prints an error message and sets `code`.

static bool
s_endure (reduce_t *self, stint_status_t status)
{
    map_report_hide (self->report);
    if (command_patient (self->call, status, &self->away))
        return true;
    self->code =
        status == STINT_ERR_TAKEN ? s_fail_taken (self) : command_code (self->call, status);
    return false;
}

//  ---------------------------------------------------------------------------------
//  Tasks

//  Records that the broker has the current payload.

static void
s_pushed (reduce_t *self)
{
    self->pushed = stint_grow (self->pushed, self->pushed_count, sizeof *self->pushed);
    self->pushed [self->pushed_count++] =
        (reduce_pushed_t){self->step, true, self->task.size};
    self->open++;
    self->open_bytes += self->task.size;
    free ((void *) (uintptr_t) self->task.data);
    self->task = (stint_bytes_t){NULL, 0};
}

//  Pushes the current payload. After a failure that may pass, the task starts later. A map
//  step prefers the machines that have its piece, unless the user has named others.

static stint_status_t
s_push_task (reduce_t *self)
{
    stint_terms_t terms = self->options->terms;
    terms.delay = self->trials [self->step.kind][self->step.index].delay_ms;
    if (self->step.kind == REDUCE_MAP && !terms.prefers)
        terms.prefers = self->plan.pieces [self->step.index].prefers;
    stint_client_set_terms (self->call->client, &terms);
    return stint_batch_push (self->batch, self->task);
}

//  Handles a full group: waits until other tasks have ended, but not forever if none of
//  them is of this run.

static void
s_on_full (reduce_t *self)
{
    if (!self->full_said)
        command_notice (self->call, "waiting for room in group \"%s\": %s", self->group,
                        stint_client_error (self->call->client));
    self->full_said = true;
    if (self->open == 0 && stint_clock_ms () - self->moved_at > FULL_MS)
        self->code = command_pushed (self->call, self->group, STINT_ERR_FULL);
}

//  Returns true if the broker may have more tasks. After a worker was lost, a reduce step
//  may find that its input is gone, which takes some seconds. No other one must then take
//  its slot, but the map steps that make the input again.

static bool
s_has_room (const reduce_t *self)
{
    bool reduces = reduce_work_count (self->work, REDUCE_MAP) == self->plan.count;
    if (self->doubtful && reduces && self->open > 0 && self->open >= self->state.slots)
        return false;
    //  With --local, the worker has this limit
    if (self->options->jobs > 0 && !self->local
        && self->open >= (size_t) self->options->jobs)
        return false;
    uint64_t least =
        2 * self->state.slots > OPEN_LEAST ? 2 * self->state.slots : OPEN_LEAST;
    return self->open < self->window
           && (self->open_bytes < OPEN_BYTES || self->open < least);
}

//  Pushes steps while there is room.

static void
s_push (reduce_t *self)
{
    while (s_has_room (self)) {
        if (!self->task.data) {
            if (!reduce_work_next (self->work, &self->step))
                return;
            if (self->step.kind == REDUCE_REDUCE) {
                reduce_choose (self);
                self->terms.filed = reduce_is_large (self, self->step.index);
            }
            self->task = reduce_task_write (&self->terms, &self->plan, self->work,
                                            self->step, self->before + self->pushed_count);
        }
        stint_status_t status = s_push_task (self);
        if (status == STINT_OK) {
            s_pushed (self);
            continue;
        }
        if (status == STINT_ERR_FULL)
            s_on_full (self);
        else
            s_endure (self, status);
        return;
    }
}

//  ---------------------------------------------------------------------------------
//  Answers

//  Ends the run so that it is repeated with a task for each piece. Returns false if it
//  already has results, which that would double, or which a batch keeps.

static bool
s_part (reduce_t *self)
{
    if (reduce_work_count (self->work, REDUCE_REDUCE) > 0
        || (self->options->batch && reduce_work_count (self->work, REDUCE_MAP) > 0))
        return false;
    map_report_hide (self->report);
    command_notice (self->call,
                    "a worker has an older stint: each small file has its own task");
    self->form = REDUCE_APART;
    self->differs = self->options->batch != NULL;
    self->code = COMMAND_FAILED;
    return true;
}

//  Leaves the versions of files out of further tasks, which an older worker refuses.
//  Returns false if they have none.

static bool
s_leave_versions (reduce_t *self, reduce_step_t step)
{
    if (self->terms.plain || !strchr (self->plan.pieces [step.index].text, '@'))
        return false;
    map_report_hide (self->report);
    command_notice (self->call, "a worker has an older stint: changes to the input during "
                                "this run are not detected");
    self->terms.plain = true;
    reduce_work_again (self->work, step);
    return true;
}

//  Handles the failure of a step: repeats it, if that may help.

static void
s_on_failure (reduce_t *self, reduce_step_t step, int code, stint_bytes_t error)
{
    if (reduce_is_older (self, step, code, error)
        && (s_leave_versions (self, step) || s_part (self)))
        return;
    reduce_trial_t *trial = &self->trials [step.kind][step.index];
    uint32_t most = self->options->terms.max_attempts > 0
                        ? (uint32_t) self->options->terms.max_attempts
                        : 1;
    bool final = (code >= 64 && code <= 66) || (code >= 76 && code <= 78) || code == 100
                 || code == 126 || code == 127;
    if (code == REDUCE_LATER && most < LATER_MAX)
        most = LATER_MAX;
    trial->delay_ms = code == REDUCE_LATER ? (uint32_t) LATER_MS << trial->tries : 0;
    if (++trial->tries >= most || final) {
        reduce_fail_step (self, step, code, error);
        return;
    }
    if (code == REDUCE_LATER && !self->later_said)
        reduce_say_later (self, step, error);
    reduce_work_again (self->work, step);
}

//  Takes back the tasks that no worker has started. They would look for the lost files,
//  too, and each would wait for the machine that is gone.

static void
s_recall (reduce_t *self)
{
    uint64_t count = 0;
    stint_selection_t selection = {.group = self->group,
                                   .batch = stint_batch_number (self->batch),
                                   .state = STINT_READY};
    stint_client_change_all (self->call->client, STINT_CHANGE_CANCEL, &selection, &count);
    self->recalled += count;
}

//  Handles a reduce step that could not read its whole input: repeats the map steps whose
//  output is lost, and then the reduce step.

static void
s_on_lost (reduce_t *self, reduce_step_t step)
{
    static const char word [] = "lost ";
    stint_bytes_t rest = self->answer.output;
    uint32_t losses = 0;
    uint32_t pieces = 0;
    while (rest.size > 0) {
        stint_bytes_t line = text_take_line (&rest);
        size_t skip = sizeof word - 1;
        if (line.size > skip && memcmp (line.data, word, skip) == 0) {
            uint32_t times = reduce_work_lost (self->work, stint_text_skip (line, skip));
            losses = times > losses ? times : losses;
            pieces += times > 0;
        }
    }
    if (pieces > 0 && !self->lost_said) {
        map_report_hide (self->report);
        command_notice (self->call,
                        "a machine with parts is gone: %" PRIu32 " of %zu pieces run again",
                        pieces, self->plan.count);
    }
    self->lost_said |= pieces > 0;
    if (pieces > 0)
        s_recall (self);
    if (losses > REDUCE_LOSSES_MAX
        || ++self->trials [REDUCE_REDUCE][step.index].losses > REDUCE_LOSSES_MAX)
        reduce_fail_step (self, step, LOST, self->answer.error);
    else
        reduce_work_again (self->work, step);
}

bool
reduce_take (reduce_t *self)
{
    reduce_answer_t *answer = &self->answer;
    uint32_t most = answer->step.kind == REDUCE_MAP ? (uint32_t) self->plan.count
                                                    : self->terms.partitions;
    if (answer->step.index >= most)
        return false;
    if (answer->step.kind == REDUCE_REDUCE) {
        if (reduce_work_done (self->work, answer->step))
            return true;
        uint32_t partition = answer->step.index;
        bool filed = answer->filed;
        if (filed && !reduce_fetch (self))
            return false;
        reduce_work_reduced (self->work, partition);
        self->doubtful = false;
        const char *fault = reduce_output_take (
            self->output, partition, filed ? (stint_bytes_t){NULL, 0} : answer->output);
        if (fault)
            self->code = command_fail (COMMAND_DISK, NULL, "%s", fault);
        else
            self->code = command_finish (COMMAND_OK);
        return true;
    }
    stint_bytes_t place = reduce_answer_place (answer);
    bool fits = reduce_take_notes (self);
    bool valid = fits && reduce_work_mapped (self->work, answer->step.index, place);
    const uint8_t *slash = memrchr (place.data, '/', place.size);
    if ((valid || !fits) && slash)
        reduce_guard_add_folder (
            self, (stint_bytes_t){place.data, (size_t) (slash - place.data)});
    free ((void *) (uintptr_t) place.data);
    return valid;
}

//  Handles the result of a successful task: the command in it may have failed.

static void
s_on_answer (reduce_t *self, reduce_step_t step, stint_bytes_t result)
{
    reduce_answer_t *answer = &self->answer;
    reduce_answer_read (answer, result);
    if (!answer->whole) {
        map_report_hide (self->report);
        self->code = command_fail_workers (self->group);
    }
    else if (answer->code == LOST && step.kind == REDUCE_REDUCE)
        s_on_lost (self, step);
    else if (answer->code != 0)
        s_on_failure (self, step, answer->code, answer->error);
    else if (!answer->tagged || answer->step.kind != step.kind
             || answer->step.index != step.index)
        s_on_failure (self, step, COMMAND_INPUT, answer->output);
    else {
        bool filed = answer->filed;
        if (!reduce_take (self) && self->code == COMMAND_OK)
            s_on_failure (self, step, filed ? REDUCE_LATER : COMMAND_INPUT,
                          filed ? answer->error : answer->output);
    }
}

//  Handles a task that has failed for good. If its output was too large for a result, the
//  step runs again, and stores it in a file.

static void
s_on_dead (reduce_t *self, reduce_step_t step, stint_bytes_t why)
{
    static const char large [] = "the result is longer than";  //  In worker/exec/verdict.c
    reduce_trial_t *trial = &self->trials [step.kind][step.index];
    if (step.kind != REDUCE_REDUCE || trial->filed
        || !memmem (why.data, why.size, large, sizeof large - 1)) {
        s_on_failure (self, step, -1, why);
        return;
    }
    trial->filed = true;
    reduce_work_again (self->work, step);
}

static void
s_on_result (reduce_t *self, const stint_result_t *result)
{
    self->away = 0;
    if (result->number <= self->before) {
        //  An earlier run has pushed this task, and it has ended during reduce_resume
        if (result->state != STINT_DONE)
            return;
        reduce_answer_read (&self->answer, result->result);
        if (self->answer.tagged && self->answer.code == 0
            && self->answer.sum == self->terms.sum && reduce_claim_has (self))
            reduce_take (self);
        return;
    }
    size_t at = (size_t) (result->number - self->before - 1);
    if (at >= self->pushed_count || !self->pushed [at].open)
        return;
    self->pushed [at].open = false;
    self->open--;
    self->open_bytes -= self->pushed [at].size;
    self->moved_at = stint_clock_ms ();
    if (result->state == STINT_DONE)
        s_on_answer (self, self->pushed [at].step, result->result);
    else if (result->state == STINT_DEAD)
        s_on_dead (self, self->pushed [at].step, result->result);
    else if (self->recalled > 0) {
        self->recalled--;
        reduce_work_again (self->work, self->pushed [at].step);
    }
    else
        self->code = s_fail_cancelled (self);
}

//  Handles all results that have arrived. Waits for the first one.

static void
s_fetch (reduce_t *self)
{
    int wait_ms = FETCH_MS;
    while (self->code == COMMAND_OK && !reduce_work_finished (self->work)) {
        stint_result_t result;
        stint_status_t status = stint_batch_next (self->batch, wait_ms, &result);
        if (status == STINT_ERR_PENDING) {
            self->away = 0;
            return;
        }
        if (status == STINT_ERR_NOT_FOUND && self->open > 0) {
            map_report_hide (self->report);
            self->code = s_fail_taken (self);
        }
        if (status == STINT_ERR_NOT_FOUND)
            return;
        if (status != STINT_OK) {
            s_endure (self, status);
            return;
        }
        s_on_result (self, &result);
        wait_ms = 0;
    }
}

//  ---------------------------------------------------------------------------------
//  Progress

static progress_counts_t
s_count (const reduce_t *self, reduce_kind_t kind)
{
    uint64_t total = kind == REDUCE_MAP ? self->plan.count : self->terms.partitions;
    uint64_t running = self->state.running < self->open ? self->state.running : self->open;
    return (progress_counts_t){.ended = reduce_work_count (self->work, kind),
                               .running = running,
                               .pushed = total,
                               .total = total,
                               .exact = true};
}

//  Shows the progress of the current kind of steps. The last line of a kind that has ended
//  remains visible.

static void
s_show (reduce_t *self, int64_t now)
{
    reduce_kind_t kind = reduce_work_count (self->work, REDUCE_MAP) < self->plan.count
                             ? REDUCE_MAP
                             : REDUCE_REDUCE;
    if (self->report && kind != self->shown) {
        progress_counts_t last = s_count (self, self->shown);
        if (kind == REDUCE_REDUCE)
            map_report_end (self->report, &last, now);
        else
            map_report_hide (self->report);
        map_report_destroy (&self->report);
    }
    if (!self->report)
        self->report =
            map_report_new (kind == REDUCE_MAP ? "map" : "reduce", !self->call->quiet, now);
    self->shown = kind;
    progress_counts_t counts = s_count (self, kind);
    map_report_draw (self->report, &counts, now);
}

//  Pushes tasks anew after a worker was lost. The broker suspects the tasks that the worker
//  was running to be the cause, and gives each of them, after up to 10 s, to a worker that
//  runs nothing else. This is right only if workers are lost again and again.

static void
s_on_fewer_workers (reduce_t *self)
{
    self->doubtful = true;
    if (self->open > 0 && self->relieved++ < RELIEVED_MAX)
        s_recall (self);
}

//  Handles the results of tasks of this run that another client has fetched.

static void
s_read_missed (reduce_t *self)
{
    stint_reading_t reading = {.batch = stint_batch_number (self->batch)};
    stint_result_t result;
    while (self->code == COMMAND_OK
           && stint_client_read_next (self->call->client, &reading, &result) == STINT_OK
           && result.id != 0) {
        if (result.number > self->before)
            s_on_result (self, &result);
    }
}

//  Finds out whether the same command runs elsewhere. The one that was started later goes
//  on; the other one may have fetched results before it noticed.

static void
s_look_at_batch (reduce_t *self)
{
    stint_bytes_t batch;
    uint64_t number = stint_batch_number (self->batch);
    if (s_is_taken (self)) {
        map_report_hide (self->report);
        self->code = s_fail_taken (self);
    }
    else if (self->options->batch && known_batch_ask (self->call->client, number, &batch)
             && known_batch_ended (batch) > self->before + self->pushed_count - self->open)
        s_read_missed (self);
}

//  Shows the progress. Checks the group once a second, and finds out why there is no
//  progress.

static void
s_look (reduce_t *self)
{
    int64_t now = stint_clock_ms ();
    s_show (self, now);
    if (self->away != 0 || now - self->looked_at < LOOK_MS)
        return;
    self->looked_at = now;
    uint64_t workers = self->state.workers;
    map_group_ask (self->call->client, self->group, &self->state);
    if (self->state.workers < workers)
        s_on_fewer_workers (self);
    bool stalled = now - self->moved_at >= STALL_MS;
    if (stalled)
        s_look_at_batch (self);
    if (stalled && self->code == COMMAND_OK && !self->idle_said
        && self->state.running == 0) {
        map_report_hide (self->report);
        self->idle_said =
            map_group_say_idle (self->call, self->group, &self->state, "'stint execute'");
    }
}

void
reduce_run (reduce_t *self)
{
    self->moved_at = stint_clock_ms ();
    s_show (self, self->moved_at);
    while (self->code == COMMAND_OK && !command_interrupted ()
           && !reduce_work_finished (self->work)) {
        self->code = command_check_local (self->call);
        if (self->code == COMMAND_OK)
            s_push (self);
        if (self->code == COMMAND_OK)
            s_fetch (self);
        if (self->code == COMMAND_OK)
            s_look (self);
    }
    if (self->code == COMMAND_OK && command_interrupted ())
        self->code = COMMAND_INTERRUPTED;
    progress_counts_t last = s_count (self, REDUCE_REDUCE);
    if (self->code == COMMAND_OK)
        map_report_end (self->report, &last, stint_clock_ms ());
    else
        map_report_hide (self->report);
}
