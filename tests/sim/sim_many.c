//  sim_many: checks that CANCEL, RETRY and DROP change exactly the selected tasks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/retrying.h"
#include "broker/core/steps/policy.h"
#include "tests/sim/sim_children.h"
#include "tests/sim/sim_clean_up.h"
#include "tests/sim/sim_depend.h"
#include "tests/sim/sim_scope.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

#define MANY_MAX                                                                           \
    256  //  Most tasks that one request changes, besides those that follow them

//  Cancelled tasks with dependencies before a RETRY, which may bring them back although it
//  does not select them.

static struct {
    task_t tasks [MANY_MAX];
    uint32_t count;
} s_cancelled;

static bool s_waited;  //  The message retries one task, whose steps wait

static bool
s_is_many (stp_command_t command)
{
    return command == STP_CANCEL || command == STP_RETRY || command == STP_DROP;
}

//  Returns true if a CANCEL, RETRY or DROP message can change a task in the given state.

static bool
s_possible (stp_command_t command, uint8_t state)
{
    if (command == STP_CANCEL)
        return !task_ended (state);
    return task_ended (state) && (command == STP_DROP || state != STINT_DONE);
}

static bool
s_is_in_range (const core_t *core, const sim_message_t *message, const task_t *task)
{
    const char *group = core->groups.groups.pool [task->group].name;
    uint64_t batch = core->batches.batches.pool [task->batch].id;
    return strcmp (group, sim_groups [message->group]) == 0
           && (!message->batch || (task->batch && batch == message->batch));
}

static bool
s_selects (const core_t *core, const sim_message_t *message, const task_t *task)
{
    if (!s_possible (message->command, task->state))
        return false;
    if (!message->more)
        return task->id == message->id;
    bool in_state = message->setting == STINT_RETRYING
                        ? retrying_waits (core, (uint32_t) (task - core->tasks.tasks.pool))
                        : !message->setting || task->state == message->setting;
    return in_state && s_is_in_range (core, message, task) && task->id > message->cursor
           && (!message->count || task->id <= message->count);
}

void
sim_many_before (sim_t *self, const sim_message_t *message)
{
    const core_t *core = self->broker.core;
    self->before.chosen_count = 0;
    s_cancelled.count = 0;
    if (!s_is_many (message->command))
        return;
    s_waited = message->command == STP_RETRY && !message->more
               && wait_holds (core, tasks_find (&core->tasks, message->id));
    for (uint32_t slot = 1; slot <= core->tasks.tasks.used; slot++) {
        const task_t *task = &core->tasks.tasks.pool [slot];
        if (task->id && s_selects (core, message, task)
            && !sim_scope_hides (self, self->before.right, task))
            self->before.chosen [self->before.chosen_count++] = *task;
        else if (message->command == STP_RETRY && task->id && task->waits
                 && task->state == STINT_CANCELLED)
            s_cancelled.tasks [s_cancelled.count++] = *task;
    }
}

//  Checks the refusal to retry a single task, which is allowed only if another task has
//  its unique key.

static void
s_judge_refused (sim_t *self, const sim_message_t *message)
{
    const effects_t *effects = &self->broker.effects;
    for (size_t index = self->before.replies; index < effects->count; index++) {
        const reply_t *reply = &effects->replies [index];
        if (reply->command == STP_ERROR && reply->request == message->request
            && strcmp (reply->code, "taken") == 0)
            sim_unique_left_out (self, message->id);
    }
}

//  Returns the core's reply to an accepted message, or null if the core refused the
//  message.

static const reply_t *
s_answer (const sim_t *self, const sim_message_t *message)
{
    const effects_t *effects = &self->broker.effects;
    for (size_t index = self->before.replies; index < effects->count; index++) {
        const reply_t *reply = &effects->replies [index];
        if (reply->command == STP_ACCEPTED && reply->request == message->request)
            return reply;
    }
    return NULL;
}

//  Checks that a task was cancelled. After a restart of the broker, its attempt need not
//  continue.

static void
s_judge_cancelled (sim_t *self, const task_t *before, const task_t *task)
{
    sim_truth_t *truth = sim_truth_of (self, before->id);
    sim_promise (self, task && task->state == STINT_CANCELLED, "S17",
                 "task %lu was to be cancelled and is not", before->id);
    sim_seen (self, RARE_CANCEL_MANY);
    if (truth)
        truth->adopter = 0;
}

//  Checks that a task was retried. The broker must remember the fence of the last
//  attempt, so that results of older attempts are refused.

static void
s_judge_retried (sim_t *self, const sim_message_t *message, const task_t *before,
                 const task_t *task)
{
    sim_truth_t *truth = sim_truth_of (self, before->id);
    sim_promise (self, task && (task->state == STINT_READY || task->state == STINT_BLOCKED),
                 "S17", "task %lu was to be retried and is not", before->id);
    sim_audit (self,
               task->failures == 0 && task->lost == 0 && task->attempts == before->attempts
                   && task->fence == before->fence
                   && task->payload.size == before->payload.size,
               "S7", "task %lu was retried and is another one", before->id);
    sim_seen (self, before->state == STINT_DEAD ? RARE_RETRIED : RARE_RETRIED_CANCELLED);
    if (message->more)
        sim_seen (self, RARE_RETRIED_MANY);
    if (task->waits && task->state == STINT_BLOCKED)
        sim_seen (self, RARE_AFTER_AGAIN);
    sim_children_changed (self, before, STP_RETRY);
    sim_clean_up_retried (self, message, before->id);
    if (truth) {
        truth->retried = true;
        truth->adopter = 0;  //  The attempt has ended, even if a worker still runs the task
        sim_unique_retried (self, truth);
    }
}

static void
s_judge_dropped (sim_t *self, const task_t *before, const task_t *task)
{
    sim_truth_t *truth = sim_truth_of (self, before->id);
    sim_promise (self, !task, "S17", "task %lu was to be dropped and is there", before->id);
    sim_seen (self, RARE_DROP_ASKED);
    sim_children_changed (self, before, STP_DROP);
    if (truth)
        truth->dropped = true;
}

//  Returns true if the core has decided to cancel a task because of its dependencies.

static bool
s_is_doomed (const depends_t *depends, uint64_t id)
{
    const waiter_t *waiters = depends->waiters.pool;
    uint32_t slot = depends->doomed.head;
    while (slot && waiters [slot].id != id)
        slot = waiters [slot].node.next;
    return slot != 0;
}

//  Returns true if the current RETRY may have brought a task back.

static bool
s_is_affected (const sim_t *self, uint64_t id)
{
    bool found = false;
    for (uint32_t index = 0; index < self->before.chosen_count; index++)
        found |= self->before.chosen [index].id == id;
    for (uint32_t index = 0; index < s_cancelled.count; index++)
        found |= s_cancelled.tasks [index].id == id;
    return found;
}

//  Checks a task that remains cancelled after a RETRY: the task because of which it was
//  cancelled must not have been retried, unless this task is about to follow (PROTOCOL.md,
//  "Selecting tasks"), another one has its unique key (PROTOCOL.md, "Selecting tasks"), its
//  group may have had no room for its need (ordering.md, "Limits on different needs"), or
//  the retried task is about to be cancelled again (PROTOCOL.md, "Dependencies").

static void
s_judge_left_behind (sim_t *self, const task_t *task)
{
    const core_t *core = self->broker.core;
    uint32_t waiter = depends_find (&core->depends, task->id);
    uint64_t broken = waiter ? core->depends.waiters.pool [waiter].broken : 0;
    const task_t *source = broken && !(broken & 1) ? sim_task (self, broken >> 1) : NULL;
    bool follows = waiter && waiter_list_linked (core->depends.waiters.pool, waiter);
    bool unique = kinds_unique (&core->groups.kinds, task).size > 0;
    bool limited =
        core->limits.needs && kinds_terms (&core->groups.kinds, task->kind)->needs.size > 0;
    bool over =
        !source || task_ended (source->state) || s_is_doomed (&core->depends, source->id);
    if (over || follows || limited)
        return;
    sim_predict (self, unique, "S21",
                 "task %lu remains cancelled, and task %lu before it was retried", task->id,
                 broken >> 1);
    if (s_is_affected (self, source->id))  //  Since an earlier retry, the key may be free
        sim_unique_left_out (self, task->id);
}

//  Checks the tasks that a RETRY has brought back because they were cancelled because of a
//  retried one. Returns how many of them the answer counts (PROTOCOL.md,
//  "Selecting tasks").

static uint64_t
s_judge_followers (sim_t *self, const sim_message_t *message)
{
    uint64_t count = 0;
    for (uint32_t index = 0; index < s_cancelled.count; index++) {
        const task_t *before = &s_cancelled.tasks [index];
        const task_t *task = sim_task (self, before->id);
        if (task && task->state == STINT_CANCELLED) {
            s_judge_left_behind (self, task);
            continue;
        }
        const sim_truth_t *truth = sim_truth_of (self, before->id);
        sim_promise (self, !truth || sim_depend_waits (truth), "S21",
                     "task %lu was brought back by others and depends on none", before->id);
        sim_promise (self, task, "S17", "task %lu was to be retried and is gone",
                     before->id);
        s_judge_retried (self, message, before, task);
        sim_seen (self, RARE_AFTER_FOLLOWS);
        count += (!message->more || s_is_in_range (self->broker.core, message, task))
                 && !sim_scope_hides (self, self->before.right, task)
                 && !s_is_doomed (&self->broker.core->depends, task->id);
    }
    return count;
}

//  Checks a selected task that was not retried: another task has its unique key
//  (PROTOCOL.md, "Selecting tasks"), its dependencies rule it out (PROTOCOL.md,
//  "Dependencies"), or another task cleans up after it (step-rules.md, "Clean-up").

static void
s_judge_left_out (sim_t *self, uint64_t id)
{
    const sim_truth_t *truth = sim_truth_of (self, id);
    if (truth && sim_depend_bars (self, truth))
        sim_seen (self, RARE_AFTER_BARRED);
    else if (!sim_clean_up_bars (self, id))
        sim_unique_left_out (self, id);
}

uint64_t
sim_many_draw_broken (const sim_t *self, uint64_t *chance)
{
    const core_t *core = self->broker.core;
    uint32_t used = core ? core->depends.waiters.used : 0;
    for (int tries = 0; used > 0 && tries < 16; tries++) {
        const waiter_t *waiter =
            &core->depends.waiters.pool [1 + sim_random (chance, used)];
        if (waiter->id && waiter->broken && !(waiter->broken & 1))
            return waiter->broken >> 1;
    }
    return 0;
}

//  Checks that the answer to a selection has its bound, and stays within it.

static void
s_judge_bound (sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    if (!reply || !message->more)
        return;
    uint64_t highest = self->broker.core->next_id - 1;
    uint64_t bound = message->count && message->count < highest ? message->count : highest;
    sim_promise (self, reply->bound == bound && reply->id <= bound, "S17",
                 "a selection up to task %lu has the bound %lu", bound, reply->bound);
    if (message->setting == STINT_RETRYING && reply->count > 0)
        sim_seen (self, RARE_CANCEL_RETRYING);
}

//  Checks a waiting task that a RETRY has started again. Returns how many the answer
//  counts.

static uint64_t
s_judge_restarted (sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    if (!s_waited || !reply || reply->count == 0)
        return 0;
    sim_promise (self, sim_task (self, message->id)->until <= self->broker.now, "S17",
                 "task %lu was retried, and still waits", message->id);
    sim_steps_t *known = sim_steps_find (self, message->id);
    if (known)
        known->parted = 0;
    return 1;
}

//  Checks that RETRY `start` has ended the delay of a task, and has put it before new
//  tasks.

static void
s_judge_hastened (sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    const task_t *task = sim_task (self, message->id);
    sim_truth_t *truth = sim_truth_of (self, message->id);
    if (!reply || !truth || task->state == STINT_RUNNING)
        return;
    sim_promise (self, task->state == STINT_READY || task->state == STINT_DELAYED, "S17",
                 "task %lu is started, and is %s", task->id,
                 stint_state_name ((stint_state_t) task->state));
    sim_predict (self,
                 (task->state == STINT_READY || task->until <= self->broker.now)
                     && (task->until > 0 || task->attempts > 0),
                 "S9", "task %lu is started, and is not at the front", task->id);
    truth->hastened = true;
    sim_seen (self, RARE_HASTENED);
}

void
sim_many_after (sim_t *self, const sim_message_t *message)
{
    if (!s_is_many (message->command))
        return;
    const reply_t *reply = s_answer (self, message);
    if (message->hastens) {
        s_judge_hastened (self, message, reply);
        return;
    }
    if (!reply && message->command == STP_RETRY)
        s_judge_refused (self, message);
    const depends_t *depends = &self->broker.core->depends;
    uint64_t last = reply ? reply->id : 0;
    uint64_t count = 0;
    for (uint32_t index = 0; index < self->before.chosen_count; index++) {
        const task_t *before = &self->before.chosen [index];
        const task_t *task = sim_task (self, before->id);
        if (before->id > last) {
            //  The cancelled task may have been its last dependency, which releases it, and
            //  a retry brings back dependents (PROTOCOL.md, "Dependencies")
            bool freed = message->command == STP_CANCEL && before->state == STINT_BLOCKED;
            if (message->command == STP_RETRY && before->waits && task
                && task->state != before->state) {
                s_judge_retried (self, message, before, task);
                count += !s_is_doomed (depends, before->id);
                continue;
            }
            sim_promise (self, task && (task->state == before->state || freed), "S17",
                         "task %lu was not asked for, and changes", before->id);
            continue;
        }
        if (message->command == STP_RETRY && task && task->state == before->state) {
            s_judge_left_out (self, before->id);
            continue;
        }
        count += message->command != STP_RETRY || !s_is_doomed (depends, before->id);
        if (message->command == STP_RETRY)
            s_judge_retried (self, message, before, task);
        else if (message->command == STP_DROP)
            s_judge_dropped (self, before, task);
        else if (message->more)
            s_judge_cancelled (self, before, task);
    }
    s_judge_bound (self, message, reply);
    //  A blocked task may become ready because of the task that was cancelled before it
    //  (PROTOCOL.md, "Selecting tasks")
    bool freed = message->command == STP_CANCEL && message->more
                 && (message->setting == STINT_READY || message->setting == STINT_DELAYED);
    uint64_t changed = count + s_judge_followers (self, message)
                       + s_judge_restarted (self, message, reply);
    sim_predict (self,
                 !reply || reply->count == changed || (freed && reply->count > changed),
                 "S17", "%lu tasks were changed, of %lu", reply->count, changed);
    sim_audit (self, count <= MANY_MAX, "S12", "%lu tasks were changed at once", count);
}
