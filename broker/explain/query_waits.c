//  query_waits: finds out for what the steps of a task, or of a group's tasks, wait
//  SPDX-License-Identifier: MPL-2.0

#include "query_inside.h"

#include "fields_status.h"
#include "scope.h"
#include "wait_tally.h"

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

//  Returns the number of a task, or 0 if it has ended or the asker may not see it.

static uint64_t
s_shown (const core_t *core, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    return slot && !task_ended (task->state) && scope_task (core, core->asker, slot)
               ? task->id
               : 0;
}

query_waits_t
query_waits (const core_t *core, uint32_t group, int64_t now)
{
    const tallies_t *tallies = &core->tallies;
    const tally_t *first = NULL;
    uint64_t denied = row_group (core, group)->denied;
    query_waits_t found = {.denied = 0};
    if (denied)
        found.denied = s_shown (core, tasks_find (&core->tasks, denied));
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
    bool any = found->count > 0 || found->denied;
    if (out && any) {
        QUERY_WRITE (FIELDS_OF_WAITS)
    }
    return any ? QUERY_COUNT (FIELDS_OF_WAITS) : 0;
}
