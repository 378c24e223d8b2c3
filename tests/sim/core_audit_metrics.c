//  core_audit_metrics: checks that counters and reasons agree with the tasks
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"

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
s_audit_reason (const core_t *core, uint32_t slot)
{
    const reasons_t *reasons = &core->reasons;
    const reason_t *reason = &reasons->reasons.pool [slot];
    bool other = strcmp (reason->text, REASON_OTHER) == 0;
    uint32_t count = 0;
    for (uint32_t task = reason->tasks.head; task; task = reasons->tasks [task].node.next) {
        AUDIT (reasons->tasks [task].reason == slot);
        AUDIT (core->tasks.tasks.pool [task].group == reason->group);
        count++;
    }
    AUDIT (count > 0 && count == reason->tasks.count);
    AUDIT (reasons_find (reasons, reason->group, stint_bytes_of (reason->text)) == slot);
    AUDIT (reason_singles_linked (reasons->reasons.pool, slot) == (count == 1 && !other));
    return NULL;
}

//  Checks that exactly the dead tasks have a reason.

const char *
core_audit_reasons (const core_t *core)
{
    const reasons_t *reasons = &core->reasons;
    const task_t *tasks = core->tasks.tasks.pool;
    uint32_t rows = 0, others = 0, dead = 0;
    for (uint32_t slot = 1; slot <= core->tasks.tasks.used; slot++) {
        bool is_dead = tasks [slot].id && tasks [slot].state == STINT_DEAD;
        AUDIT (is_dead == (reasons->tasks [slot].reason > 0));
        dead += is_dead;
    }
    for (uint32_t slot = 1; slot <= reasons->reasons.used; slot++) {
        if (!reasons->reasons.pool [slot].key)
            continue;
        PASS (s_audit_reason (core, slot));
        dead -= reasons->reasons.pool [slot].tasks.count;
        others += strcmp (reasons->reasons.pool [slot].text, REASON_OTHER) == 0;
        rows++;
    }
    AUDIT (dead == 0 && rows == reasons->reasons.count
           && rows == reasons->reasons.keys.count);
    AUDIT (others == reasons->others);
    for (uint32_t slot = 1; slot <= core->limits.groups; slot++)
        rows -= reasons->groups [slot].count;
    AUDIT (rows == others);
    return NULL;
}
