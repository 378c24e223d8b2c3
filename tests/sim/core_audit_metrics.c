//  core_audit_metrics: checks that counters and reasons agree with the tasks
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"

#include "broker/core/apply/retrying.h"

#include <string.h>

//  Checks that each task that a group has ever had is counted once: as unfinished, or by
//  its end. RETRY begins a task again, so it ends once more.

static const char *
s_audit_group (const group_t *group)
{
    uint64_t unfinished = (uint64_t) group->counts [STINT_DELAYED]
                          + group->counts [STINT_READY] + group->counts [STINT_RUNNING]
                          + group->counts [STINT_BLOCKED];
    uint64_t ended = group->finished + group->failed + group->cancellations;
    AUDIT (group->pushed + group->reactivated == ended + unfinished);
    return NULL;
}

const char *
core_audit_counts (const core_t *core)
{
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++)
        PASS (s_audit_group (&core->groups.groups.pool [slot]));
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  Reasons

static const char *
s_audit_reason (const core_t *core, const reasons_t *reasons, uint32_t slot)
{
    const reason_t *reason = &reasons->reasons.pool [slot];
    bool other = strcmp (reason->text, REASON_OTHER) == 0;
    uint32_t count = 0, waiting = 0;
    for (uint32_t task = reason->tasks.head; task; task = reasons->tasks [task].node.next) {
        AUDIT (reasons->tasks [task].reason == slot);
        AUDIT (core->tasks.tasks.pool [task].group == reason->group);
        waiting += reasons->tasks [task].waits;
        count++;
    }
    AUDIT (count > 0 && count == reason->tasks.count && waiting == reason->waiting);
    AUDIT (reasons_find (reasons, reason->group, stint_bytes_of (reason->text)) == slot);
    AUDIT (reason_singles_linked (reasons->reasons.pool, slot) == (count == 1 && !other));
    return NULL;
}

//  Checks a table of reasons that must have a number of tasks, of which some wait.

static const char *
s_audit_table (const core_t *core, const reasons_t *reasons, uint32_t tasks,
               uint32_t waiting)
{
    uint32_t rows = 0, others = 0, listed = 0;
    for (uint32_t slot = 1; slot <= reasons->reasons.used; slot++) {
        if (!reasons->reasons.pool [slot].key)
            continue;
        PASS (s_audit_reason (core, reasons, slot));
        tasks -= reasons->reasons.pool [slot].tasks.count;
        others += strcmp (reasons->reasons.pool [slot].text, REASON_OTHER) == 0;
        rows++;
    }
    AUDIT (tasks == 0 && rows == reasons->reasons.count
           && rows == reasons->reasons.keys.count);
    AUDIT (others == reasons->others);
    for (uint32_t slot = 1; slot <= core->limits.groups; slot++) {
        rows -= reasons->groups [slot].count;
        listed += reasons->groups [slot].all.count;
        waiting -= reasons->groups [slot].waiting;
    }
    AUDIT (rows == others && listed == reasons->reasons.count && waiting == 0);
    return NULL;
}

//  Checks that a task that counts as failed is unfinished, and that its past agrees.

static const char *
s_audit_failed (const core_t *core, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    const reason_task_t *own = &core->retrying.tasks [slot];
    bool open = task->id && !task_ended (task->state) && task->failures > 0;
    bool waits = task->state == STINT_DELAYED || task->state == STINT_READY;
    AUDIT (open || !own->reason);
    AUDIT (own->waits == (own->reason && waits));
    const task_past_row_t *past = open ? task_past_find (&core->past, task->id) : NULL;
    if (past && past->count > 0)
        AUDIT (past->list [past->count - 1].end == TASK_PAST_FAILED || !own->reason);
    return NULL;
}

//  Checks that exactly the dead tasks have a reason, and those that will be tried again.

const char *
core_audit_reasons (const core_t *core)
{
    const task_t *tasks = core->tasks.tasks.pool;
    uint32_t dead = 0, old = 0, failed = 0, retrying = 0;
    for (uint32_t slot = 1; slot <= core->tasks.tasks.used; slot++) {
        bool is_dead = tasks [slot].id && tasks [slot].state == STINT_DEAD;
        AUDIT (is_dead == (core->reasons.tasks [slot].reason > 0));
        PASS (s_audit_failed (core, slot));
        AUDIT (core->reasons.tasks [slot].waits == (is_dead && tasks [slot].old));
        dead += is_dead;
        old += is_dead && tasks [slot].old;
        failed += retrying_has_failed (core, slot);
        retrying += retrying_waits (core, slot);
    }
    PASS (s_audit_table (core, &core->reasons, dead, old));
    return s_audit_table (core, &core->retrying, failed, retrying);
}
