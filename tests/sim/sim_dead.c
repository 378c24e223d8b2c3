//  sim_dead: checks that only surplus dead tasks are deleted
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_room.h"
#include "tests/sim/sim_truth.h"

#include "broker/core/policy/undecided.h"

#define GROUPS 8

//  Number of dead tasks that each group had deleted before the current run of the core,
//  and number of surplus dead tasks that it had at the last search for expired tasks.

static uint64_t s_before [GROUPS];
static uint64_t s_old [GROUPS];  //  Expired dead tasks of each group
static int64_t s_swept_at;
static uint32_t s_needed [GROUPS];  //  Dead tasks of each group that had to be kept

bool
sim_dead_many (const sim_t *self, uint32_t slot)
{
    const groups_t *groups = &self->broker.core->groups;
    const group_t *group = &groups->groups.pool [slot];
    uint64_t most = groups_settings (groups, slot).max_dead;
    return most > 0 && group->ends.single_dead + group->counts [STINT_RUNNING] > most;
}

static bool
s_is_single_dead (const core_t *core, const task_t *task, const group_t *group)
{
    return task->id && task->state == STINT_DEAD && !task->batch
           && row_group (core, task->group) == group;
}

static uint64_t
s_count_old (const sim_t *self, const group_t *group)
{
    const core_t *core = self->broker.core;
    uint64_t count = 0;
    for (uint32_t slot = 1; group->ends.single_dead > 0 && slot <= core->tasks.tasks.used;
         slot++) {
        const task_t *task = row_task (core, slot);
        count += s_is_single_dead (core, task, group)
                 && core_kept_until (core, task) <= self->broker.now;
    }
    return count;
}

//  Counts the dead tasks that are kept beyond `max_dead`: dependencies (PROTOCOL.md,
//  "Dependencies"), and tasks that ended in an at-most-once step (retries.md, "Dead
//  tasks").

static uint32_t
s_count_needed (const core_t *core, const group_t *group)
{
    uint32_t count = 0;
    for (uint32_t slot = 1; group->ends.single_dead > 0 && slot <= core->tasks.tasks.used;
         slot++) {
        const task_t *task = row_task (core, slot);
        count += s_is_single_dead (core, task, group)
                 && (undecided_is (core, task)
                     || depends_source (&core->depends, after_key (task->id, false)));
    }
    return count;
}

void
sim_dead_before (sim_t *self)
{
    const groups_t *groups = &self->broker.core->groups;
    sim_room_before (self, NULL);
    sim_audit (self, groups->groups.capacity < GROUPS, "model", "too many groups");
    for (uint32_t slot = 1; slot <= groups->groups.capacity; slot++) {
        s_before [slot] = groups->groups.pool [slot].forgotten;
        s_old [slot] = s_count_old (self, &groups->groups.pool [slot]);
        s_needed [slot] = s_count_needed (self->broker.core, &groups->groups.pool [slot]);
    }
    s_swept_at = self->broker.core->swept_at;
}

//  Returns the number of dead tasks that a group has deleted in the last run of the core.
//  Checks that the group has deleted none that it could still keep (max_dead); expired ones
//  go in any case (concepts.md, "Retention").

static uint64_t
s_forgotten (sim_t *self, uint32_t slot)
{
    const groups_t *groups = &self->broker.core->groups;
    const group_t *group = &groups->groups.pool [slot];
    uint64_t most = groups_settings (groups, slot).max_dead;
    uint64_t forgotten = group->forgotten - s_before [slot];
    sim_promise (self,
                 forgotten == 0
                     || (most > 0 && group->ends.single_dead + s_old [slot] >= most),
                 "S1", "group %s forgot %lu dead tasks, and has %u of %lu", group->name,
                 forgotten, group->ends.single_dead, most);
    return forgotten;
}

//  Checks that a group has at most `max_dead` dead tasks after a search for expired
//  tasks, besides those that were needed before or after the run.

static void
s_judge_sweep (sim_t *self, uint32_t slot)
{
    const core_t *core = self->broker.core;
    const group_t *group = &core->groups.groups.pool [slot];
    uint64_t most = groups_settings (&core->groups, slot).max_dead;
    if (core->swept_at <= s_swept_at || !most)
        return;
    sim_predict (self,
                 group->ends.single_dead
                     <= most + s_needed [slot] + s_count_needed (core, group),
                 "S12", "group %s keeps %u dead tasks, of %lu", group->name,
                 group->ends.single_dead, most);
}

//  Marks the dead tasks that groups have deleted in this run, which must be tasks without
//  a batch, so that later checks do not expect them.

void
sim_dead_after (sim_t *self, bool done)
{
    uint64_t forgotten = 0;
    sim_room_after (self);
    for (uint32_t slot = 1; slot <= self->broker.core->groups.groups.used; slot++)
        forgotten += s_forgotten (self, slot);
    for (uint32_t slot = 1; done && slot <= self->broker.core->groups.groups.used; slot++)
        s_judge_sweep (self, slot);
    if (forgotten > 0)
        sim_seen (self, RARE_FORGOTTEN);
    for (uint32_t index = 0; index < self->truth_count && forgotten > 0; index++) {
        sim_truth_t *truth = &self->truths [index];
        bool over = truth->ended && truth->until <= self->broker.now;
        if (truth->alone && !over && !truth->dropped && !sim_task (self, truth->id)) {
            truth->dropped = true;
            forgotten--;
        }
    }
}
