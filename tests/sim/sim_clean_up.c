//  sim_clean_up: checks tasks that run after the failure of others
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_clean_up.h"

#include "tests/sim/sim_children.h"
#include "tests/sim/sim_part.h"
#include "tests/sim/sim_truth.h"

#include "broker/core/policy/revoke.h"

#include <stdlib.h>

#define PROGRAMS 32  //  Most cancelled programs that are known

//  A cancelled attempt whose end the core has not heard of.

typedef struct {
    uint64_t fence;                    //  The attempt
    uint64_t tasks [STEPS_DEPTH + 2];  //  Its task and those above it; 0 ends the list
    uint64_t number;                   //  Connection that will report the end; 0: none
    uint32_t session;                  //  Session of this connection
    int64_t until;                     //  Without one, the broker waits until this time
    bool unknown;                      //  The broker has restarted since
} s_program_t;

static s_program_t s_programs [PROGRAMS];
static uint32_t s_count;
static uint32_t s_overdue;    //  Attempts that the core gives up in this turn
static uint64_t s_undecided;  //  A task that the broker must keep; 0: none

static void
s_begin (sim_t *self)
{
    (void) self;
    s_count = s_overdue = 0;
    s_undecided = 0;
}

//  ---------------------------------------------------------------------------------
//  Cancelled programs

static bool
s_runs (const sim_t *self, const s_program_t *program)
{
    const session_t *session =
        &self->broker.core->sessions.sessions.pool [program->session];
    //  Without a report, the broker waits only for a fixed time (PROTOCOL.md, "Cancelled
    //  attempts")
    bool reports = program->number && session->used && !session->gone
                   && self->broker.sessions [program->session].number == program->number;
    return !program->unknown && (reports || self->broker.now < program->until);
}

static void
s_expect (const sim_t *self, s_program_t *program, uint32_t session)
{
    uint64_t worker = self->broker.core->sessions.sessions.pool [session].worker;
    program->session = session;
    program->number =
        sim_clean_up_confirms (worker) ? self->broker.sessions [session].number : 0;
    program->until = self->broker.now + REVOKE_MS;
    program->unknown = false;
}

static void
s_count_overdue (sim_t *self)
{
    const core_t *core = self->broker.core;
    bool sweeps = self->broker.now >= core->swept_at + CORE_SWEEP_MS;
    s_overdue = 0;
    for (uint32_t slot = 1; sweeps && slot <= core->revoked.attempts.used; slot++) {
        const revoked_attempt_t *attempt = &core->revoked.attempts.pool [slot];
        s_overdue +=
            attempt->fence && !attempt->session && attempt->until <= self->broker.now;
    }
}

//  The broker waits for a limited number of attempts (PROTOCOL.md, "Cancelled attempts").
//  A run of the core cancels tasks before it gives up overdue attempts, so these count.

static bool
s_was_full (const sim_t *self, uint64_t fence)
{
    const revoked_attempts_t *attempts = &self->broker.core->revoked.attempts;
    uint32_t overdue = revoked_attempts_find (attempts, fence) ? 0 : s_overdue;
    return attempts->count + overdue >= attempts->capacity;
}

//  Returns the task that has pushed a child, also if it has abandoned the child; or null.

static const task_t *
s_above (const sim_t *self, const task_t *child)
{
    const batch_t *batch = &self->broker.core->batches.batches.pool [child->batch];
    uint64_t id = strtoull (batch->name, NULL, 10);
    return id ? sim_task (self, id) : NULL;
}

//  Checks that an attempt counts for all tasks above it. Any of them may fail later.

static void
s_audit_above (sim_t *self, const s_program_t *program)
{
    const core_t *core = self->broker.core;
    if (!revoked_attempts_find (&core->revoked.attempts, program->fence))
        return;
    for (const uint64_t *id = program->tasks; *id; id++)
        sim_audit (self, revoke_runs (core, after_key (*id, false)), "S21",
                   "a clean-up of task %lu would not wait for the program of task %lu", *id,
                   program->tasks [0]);
}

void
sim_clean_up_revoked (sim_t *self, const reply_t *reply)
{
    const task_t *task = sim_task (self, reply->id);
    if (!task || s_count == PROGRAMS || s_was_full (self, reply->fence))
        return;
    s_program_t *program = &s_programs [s_count++];
    *program = (s_program_t){.fence = reply->fence};
    for (int level = 0; task && level <= STEPS_DEPTH; task = s_above (self, task))
        program->tasks [level++] = task->id;
    s_audit_above (self, program);
    s_expect (self, program, reply->session);
    if (self->plan.programs && self->plan.faults [SIM_CRASH] && !self->calm
        && sim_random (&self->chance, 4) == 0)
        self->broker.crash_in = 1 + (uint32_t) sim_random (&self->chance, 30);
}

bool
sim_clean_up_runs (const sim_t *self, uint64_t task)
{
    for (uint32_t index = 0; index < s_count; index++) {
        if (s_programs [index].tasks [0] == task && s_runs (self, &s_programs [index]))
            return true;
    }
    return false;
}

static bool
s_names (const sim_message_t *message, const s_program_t *program)
{
    for (uint32_t index = 0; index < message->item_count; index++) {
        if (message->items [index].fence == program->fence)
            return true;
    }
    return false;
}

//  Returns true if the broker must take a program that a worker names for an old one.

static bool
s_is_over (const sim_t *self, const task_t *task, const s_program_t *program,
           uint32_t session)
{
    if (task->fence == program->fence && task->state == STINT_CANCELLED)
        return true;
    return sim_clean_up_confirms (
               self->broker.core->sessions.sessions.pool [session].worker)
           && (task->fence > program->fence
               || (task->fence == program->fence && task->state == STINT_READY));
}

//  A restarted broker finds no task above a deleted one (PROTOCOL.md, "Cancelled
//  attempts").

static void
s_forget_deleted (const sim_t *self, s_program_t *program)
{
    uint64_t *id = program->tasks;
    while (*id && sim_task (self, *id))
        id++;
    *id = 0;
}

//  A worker that reconnects names the program again. After a restart, this counts only
//  while the broker waits for its workers (PROTOCOL.md, "Restart of the broker") and has
//  room for the attempt, and with a key only while it may serve the group (PROTOCOL.md,
//  "Changed rights").

static void
s_hear_ready (sim_t *self, const sim_message_t *message, uint32_t session,
              s_program_t *program)
{
    const task_t *task = sim_task (self, program->tasks [0]);
    const reply_t *reply = sim_answer (self, message);
    const core_t *core = self->broker.core;
    bool fits = revoked_attempts_find (&core->revoked.attempts, program->fence)
                || !s_was_full (self, program->fence);
    bool counts = program->unknown ? core->awaiting && fits : s_runs (self, program);
    if (program->session == session && message->sequence == 0)
        program->number = 0;
    if (!counts || !s_names (message, program) || !reply || reply->command != STP_ACCEPTED
        || self->before.right || !task || !s_is_over (self, task, program, session))
        return;
    if (program->unknown)
        s_forget_deleted (self, program);
    s_expect (self, program, session);
}

//  Checks that the broker no longer waits for a worker that has reported the end of its
//  program (PROTOCOL.md, "Cancelled attempts").

static void
s_judge_report (sim_t *self, const s_program_t *program, uint32_t session)
{
    const revoked_attempts_t *attempts = &self->broker.core->revoked.attempts;
    uint32_t slot = revoked_attempts_find (attempts, program->fence);
    sim_promise (self, !slot || attempts->pool [slot].session != session, "S21",
                 "the end of a program of task %lu was reported in vain",
                 program->tasks [0]);
}

static void
s_after (sim_t *self, const sim_message_t *message, uint32_t session)
{
    bool ends = message->command == STP_RETURN || message->command == STP_RESULT;
    if (message->command == STP_DROP || message->command == STP_RETRY
        || message->command == STP_STEP)
        s_undecided = 0;
    for (uint32_t index = 0; index < s_count; index++) {
        if (message->command == STP_READY)
            s_hear_ready (self, message, session, &s_programs [index]);
        else if (ends && s_names (message, &s_programs [index])) {
            s_judge_report (self, &s_programs [index], session);
            s_programs [index--] = s_programs [--s_count];
        }
    }
}

//  Checks that only a request deletes a task that has ended during an at-most-once step.

static void
s_judge_undecided (sim_t *self)
{
    const steps_t *steps = &self->broker.core->steps;
    sim_promise (self, !s_undecided || sim_task (self, s_undecided), "S1",
                 "task %lu is gone, and nobody has decided about its step", s_undecided);
    s_undecided = 0;
    for (uint32_t slot = 1; !s_undecided && slot <= steps->steps.used; slot++) {
        const step_t *step = steps_row (steps, slot);
        const task_t *task = step->key && step->kind == STEP_BEGUN
                                 ? sim_task (self, steps->tasks.pool [step->owner].id)
                                 : NULL;
        if (task && task_ended (task->state))
            s_undecided = task->id;
    }
}

static void
s_ran (sim_t *self, bool done)
{
    (void) done;
    s_overdue = 0;
    s_judge_undecided (self);
    for (uint32_t index = 0; index < s_count; index++) {
        const s_program_t *program = &s_programs [index];
        if (program->unknown ? !self->broker.core->awaiting : !s_runs (self, program))
            s_programs [index--] = s_programs [--s_count];
    }
}

static void
s_recovered (sim_t *self)
{
    (void) self;
    s_undecided = 0;
    for (uint32_t index = 0; index < s_count; index++)
        s_programs [index].unknown = true;
}

//  ---------------------------------------------------------------------------------
//  The beginning of a clean-up

static bool
s_depends (const sim_truth_t *truth, uint64_t task)
{
    return truth->after.tasks [0] == task || truth->after.tasks [1] == task
           || truth->previous == task;
}

//  Returns true if a task has failed, and has never ended before.

static bool
s_has_failed (const sim_t *self, const sim_truth_t *truth)
{
    const task_t *task = truth ? sim_task (self, truth->id) : NULL;
    return task && !truth->retried && task_ended (task->state) && task->state != STINT_DONE;
}

static void
s_judge_program (sim_t *self, const sim_truth_t *truth, const s_program_t *program)
{
    for (const uint64_t *id = program->tasks; *id; id++) {
        const sim_truth_t *other = sim_truth_of (self, *id);
        //  A retry ends the protection of the earlier failure (step-rules.md, "Clean-up")
        if (!other || other->retried)
            return;
        bool waits =
            s_depends (truth, *id) || (other->set && truth->after.batch == other->set);
        sim_promise (
            self, !waits || !s_has_failed (self, other), "S21",
            "task %lu begins after task %lu, and the program of task %lu may still run",
            truth->id, *id, program->tasks [0]);
    }
}

//  Notes that the steps of a failed task may be undone now.

static void
s_note_undone (sim_t *self, uint64_t task)
{
    sim_steps_t *known = task ? sim_steps_find (self, task) : NULL;
    if (!known || !s_has_failed (self, sim_truth_of (self, task)))
        return;
    for (uint8_t name = 0; name < (uint8_t) SIM_STEPS; name++)
        known->undone |=
            known->steps [name].value.fence > 0 && known->steps [name].value.size > 0;
}

void
sim_clean_up_given (sim_t *self, const sim_truth_t *truth)
{
    for (uint32_t index = 0; index < s_count; index++) {
        if (s_runs (self, &s_programs [index]))
            s_judge_program (self, truth, &s_programs [index]);
    }
}

static void
s_leaves (sim_t *self, const sim_said_t *said)
{
    const sim_truth_t *truth =
        said->reply.command == STP_TASK ? sim_truth_of (self, said->reply.id) : NULL;
    if (!truth || truth->after.when != AFTER_FAILURE)
        return;
    s_note_undone (self, truth->after.tasks [0]);
    s_note_undone (self, truth->after.tasks [1]);
    s_note_undone (self, truth->previous);
}

//  ---------------------------------------------------------------------------------
//  Retries

void
sim_clean_up_retried (sim_t *self, const sim_message_t *message, uint64_t task)
{
    const task_t *above = sim_task (self, task);
    while (above && (above = sim_children_parent (self, above))) {
        const sim_steps_t *steps = sim_steps_find (self, above->id);
        sim_promise (self, !steps || !steps->undone || !task_ended (above->state), "S21",
                     "task %lu is retried after the clean-up of task %lu above it", task,
                     above->id);
    }
    sim_steps_t *known = sim_steps_find (self, task);
    if (!known)
        return;
    sim_promise (self, !known->undone || message->sequence > 0, "S21",
                 "task %lu goes on after steps that its clean-up may have undone", task);
    known->undone = false;
}

bool
sim_clean_up_bars (sim_t *self, uint64_t task)
{
    for (uint32_t index = 0; sim_task (self, task)->steps && index < self->truth_count;
         index++) {
        const sim_truth_t *truth = &self->truths [index];
        if (truth->after.when == AFTER_FAILURE && s_depends (truth, task)) {
            sim_seen (self, RARE_CLEAN_UP_BARS);
            return true;
        }
    }
    const task_t *parent = sim_children_parent (self, sim_task (self, task));
    return parent && sim_clean_up_bars (self, parent->id);
}

const sim_part_t sim_clean_up_part = {.begin = s_begin,
                                      .after = s_after,
                                      .runs = s_count_overdue,
                                      .ran = s_ran,
                                      .leaves = s_leaves,
                                      .recovered = s_recovered};
