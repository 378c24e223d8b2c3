//  core_audit_prefers: checks the table of preferred words against tasks and workers
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/pause.h"
#include "broker/core/state/group_prefers.h"
#include "tests/sim/core_audit.h"

uint32_t
core_audit_prefers_aside (const core_t *core, uint32_t need)
{
    const prefer_task_pool_t *rows = &core->groups.prefers.tasks;
    uint32_t count = 0;
    for (uint32_t slot = 1; slot <= rows->used; slot++) {
        uint32_t kind = core->tasks.tasks.pool [rows->pool [slot].task].kind;
        count +=
            rows->pool [slot].aside && core->groups.kinds.kinds.pool [kind].need == need;
    }
    return count;
}

//  Checks that each ready task with preferred words is in the table, unless it has failed,
//  or has left its queue for another reason.

static const char *
s_audit_tasks (const core_t *core)
{
    const prefer_task_pool_t *rows = &core->groups.prefers.tasks;
    const task_t *tasks = core->tasks.tasks.pool;
    uint32_t count = 0;
    for (uint32_t slot = 1; slot <= core->tasks.tasks.used; slot++) {
        const task_t *task = &tasks [slot];
        if (!task->id || task->state != STINT_READY || task->apart
            || pause_has_aside (core, slot) || !groups_may_prefer (&core->groups, task))
            continue;
        AUDIT (rows->pool [task->holder].task == slot);
        count++;
    }
    AUDIT (count == rows->count);
    return NULL;
}

static const char *
s_audit_word (const core_t *core, uint32_t slot)
{
    const prefers_t *prefers = &core->groups.prefers;
    const prefer_word_t *word = &prefers->words.pool [slot];
    uint32_t offers = 0, waiting = 0, levels = 0;
    for (uint32_t offer = 1; offer <= prefers->offers.used; offer++) {
        uint32_t own = prefers->offers.pool [offer].subscription;
        if (!own || prefers->offers.pool [offer].word != slot)
            continue;
        const session_t *session = &core->sessions.sessions.pool [own / STINT_GROUPS_MAX];
        AUDIT (session->counted > 0 && session->offers);
        AUDIT (core->sessions.subscriptions [own].group == word->group);
        offers++;
        waiting += session->waiting && !core->sessions.subscriptions [own].held_back;
    }
    for (uint32_t level = 0; level < TERMS_PRIORITIES; level++)
        levels |= (uint32_t) (word->tasks [level].count > 0) << level;
    AUDIT (offers == word->offers && waiting == word->free.count);
    AUDIT (levels == word->levels && (levels || offers));
    AUDIT (prefer_matches_linked (prefers->words.pool, slot) == (levels && waiting));
    return NULL;
}

const char *
core_audit_prefers (const core_t *core)
{
    const prefers_t *prefers = &core->groups.prefers;
    uint32_t aside = 0;
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++)
        aside += core->groups.groups.pool [slot].prefers.aside;
    AUDIT (aside == prefers->waits.count);
    for (uint32_t slot = 1; slot <= prefers->words.used; slot++) {
        if (prefers->words.pool [slot].hash)
            PASS (s_audit_word (core, slot));
    }
    return s_audit_tasks (core);
}
