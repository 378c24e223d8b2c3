//  core_audit_room: checks the lists that order entries for eviction
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"

//  The journal counts for each block the unfinished tasks whose payloads it has.

static const char *
s_audit_unfinished (const core_t *core)
{
    uint64_t open = journal_open (core->journal);
    uint64_t blocks = journal_totals (core->journal).blocks, wrong = 0, live = 0;
    uint32_t *counts = stint_make (blocks + 1, sizeof *counts);
    for (uint32_t slot = 1; slot <= core->tasks.tasks.used; slot++) {
        const task_t *task = row_task (core, slot);
        if (!task->id || task_ended (task->state) || !task->payload.block)
            continue;
        counts [open - task->payload.block]++;
        live += task->payload.size + JOURNAL_OVERHEAD;
    }
    for (uint64_t age = 0; age <= blocks; age++)
        wrong += counts [age] != journal_unfinished (core->journal, open - age);
    free (counts);
    AUDIT (wrong == 0 && live == core->store.unfinished);
    return NULL;
}

static const char *
s_audit_batches (const core_t *core)
{
    const batches_t *batches = &core->batches;
    const batch_t *pool = batches->batches.pool;
    uint32_t full = 0, named = 0;
    for (uint32_t slot = batches->full.head; slot; slot = pool [slot].age.node.next) {
        AUDIT (pool [slot].held > 0);
        full++;
    }
    AUDIT (full == batches->full.count);
    AUDIT (full + batches->empty.count == batches->batches.count);
    for (uint32_t slot = 1; slot <= batches->batches.used; slot++)
        named += pool [slot].key > 0;
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++)
        named -= core->groups.groups.pool [slot].batches.count;
    AUDIT (named == 0);
    return NULL;
}

const char *
core_audit_ages (const core_t *core)
{
    const producers_t *producers = &core->producers;
    PASS (s_audit_unfinished (core));
    PASS (s_audit_batches (core));
    AUDIT (core->groups.ages.count == core->groups.groups.count);
    AUDIT (core->groups.sweeps.count == core->groups.groups.count);
    AUDIT (producers->idle.count + producers->left.count == producers->producers.count);
    for (uint32_t slot = producers->left.head; slot;
         slot = producers->producers.pool [slot].idle_node.next)
        AUDIT (producers->producers.pool [slot].left);
    return NULL;
}
