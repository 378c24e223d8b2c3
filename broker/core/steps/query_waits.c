//  query_waits: finds out for what the steps of a task, or of a group's tasks, wait
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/query_inside.h"

#include "broker/core/policy/scope.h"
#include "broker/core/query/fields_status.h"
#include "broker/core/steps/policy_wait_tally.h"

const step_t *
query_wait (const core_t *core, uint32_t task, int64_t now)
{
    return tallies_of (&core->tallies, task) ? wait_main (core, now, task) : NULL;
}

const char *
query_wait_word (tally_kind_t kind)
{
    return kind == TALLY_TIME ? "time" : kind == TALLY_CHILDREN ? "children" : "message";
}

//  Only the broker that has started an attempt knows all steps that the attempt has used.

uint32_t
query_renamed (const core_t *core, const step_t *step, int64_t now)
{
    if (!step->skipped)
        return 0;
    const step_task_t *entry = &core->steps.tasks.pool [step->owner];
    uint32_t slot = tasks_find (&core->tasks, entry->id);
    const task_t *task = row_task (core, slot);
    bool backs_off = task->state == STINT_DELAYED && task->until > now
                     && !tallies_of (&core->tallies, slot);
    bool known = entry->fence == task->fence && task->fence >= core_fence (core->epoch, 0);
    return known && (backs_off || task->state == STINT_DEAD) ? slot : 0;
}

//  Returns the number of a task, or 0 if the asker may not see it.

static uint64_t
s_shown (const core_t *core, uint32_t slot)
{
    return slot && scope_task (core, core->asker, slot) ? row_task (core, slot)->id : 0;
}

//  Checks whether the last trouble with steps that the core has noted for a group lasts.

static query_waits_t
s_troubles (const core_t *core, uint32_t group, int64_t now)
{
    const group_t *row = row_group (core, group);
    uint32_t denied = row->denied ? tasks_find (&core->tasks, row->denied) : 0;
    uint32_t renamed = query_renamed (core, steps_row (&core->steps, row->skipped), now);
    return (query_waits_t){
        .denied = task_ended (row_task (core, denied)->state) ? 0 : s_shown (core, denied),
        .renamed = row_task (core, renamed)->group == group ? s_shown (core, renamed) : 0};
}

query_waits_t
query_waits (const core_t *core, uint32_t group, int64_t now)
{
    const tallies_t *tallies = &core->tallies;
    const tally_t *first = NULL;
    query_waits_t found = s_troubles (core, group, now);
    for (const tally_t *tally = NULL; (tally = tallies_next (tallies, group, tally));) {
        found.count += tally->tasks.count;
        if (tally->kind != TALLY_ENDLESS)
            continue;
        found.endless += tally->tasks.count;
        if (!first || tallies_since (tallies, tally) < tallies_since (tallies, first))
            first = tally;
    }
    if (!first)
        return found;
    uint64_t most = GROUPS_SETTING (&core->groups, group, put_off_max);
    found.longest = query_span (tallies_since (tallies, first), now);
    found.over = most > 0 && found.longest > most ? found.longest - most : 0;
    found.task = s_shown (core, first->tasks.slots [0]);
    return found;
}

uint32_t
query_write_waits (const query_waits_t *found, stint_writer_t *out)
{
    bool any = found->count > 0 || found->denied || found->renamed;
    if (out && any) {
        QUERY_WRITE (FIELDS_OF_WAITS)
    }
    return any ? QUERY_COUNT (FIELDS_OF_WAITS) : 0;
}
