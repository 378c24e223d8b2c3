//  clean_up: tasks that run after the failure of others, to undo what these have done
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/clean_up.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/revoke.h"
#include "broker/core/steps/policy.h"

//  Workers that reconnect name such programs, and an abort may still cancel children.

bool
clean_up_unsure (const core_t *core)
{
    return core->awaiting || core->batches.aborts.head;
}

bool
clean_up_waits (const core_t *core, const waiter_t *waiter)
{
    const edge_t *edges = core->depends.edges.pool;
    uint32_t edge = waiter->broken ? waiter->first : 0;
    while (edge
           && !revoke_runs (core, core->depends.sources.pool [edges [edge].source].key))
        edge = edges [edge].next;
    return edge || (waiter->broken && clean_up_unsure (core));
}

//  ---------------------------------------------------------------------------------
//  Marks

uint32_t
clean_up_above (const core_t *core, const task_t *task)
{
    uint32_t undone = 0;
    for (uint32_t slot; (slot = children_parent (core, task->batch)) != 0;) {
        task = row_task (core, slot);
        undone = clean_up_find (core, task) ? slot : undone;
    }
    return undone;
}

static void
s_mark (core_t *core, int64_t now, const task_t *task, uint64_t clean_up)
{
    stint_words_t name = {.size = 0};
    stint_words_add (&name, STEP_CLEANED_NAME);
    stint_words_number (&name, clean_up);
    record_step_t record = RECORD (STEP, .id = task->id, .kind = STEP_CLEANED, .at = now);
    record.clean_up = clean_up;
    record.number = steps_next (&core->steps, task->id);
    record.name = stint_bytes_of (name.text);
    if (steps_last (&core->steps, task->id) && !clean_up_find (core, task)
        && !steps_find_record (&core->steps, &record)
        && steps_ensure_record (&core->steps, &record)) {
        apply_now (core, &record.head);
        //  The clean-up begins only when the mark is durable
        core->depends.waiters.pool [depends_find (&core->depends, clean_up)].gate =
            record.head.block;
    }
}

void
clean_up_mark (core_t *core, int64_t now, const task_t *task)
{
    const depends_t *depends = &core->depends;
    const edge_t *edges = depends->edges.pool;
    const waiter_t *waiters = depends->waiters.pool;
    uint32_t source =
        task->steps ? depends_source (depends, after_key (task->id, false)) : 0;
    uint32_t edge = depends->sources.pool [source].waiting.head;
    while (edge && waiters [edges [edge].waiter].when != AFTER_FAILURE)
        edge = edges [edge].node.next;
    if (edge)
        s_mark (core, now, task, waiters [edges [edge].waiter].id);
}

void
clean_up_mark_failed (core_t *core, int64_t now, uint64_t id)
{
    const depends_t *depends = &core->depends;
    const edge_t *edges = depends->edges.pool;
    const waiter_t *waiter = &depends->waiters.pool [depends_find (depends, id)];
    uint32_t edge = waiter->when == AFTER_FAILURE && waiter->broken ? waiter->first : 0;
    for (; edge; edge = edges [edge].next) {
        uint64_t key = depends->sources.pool [edges [edge].source].key;
        const task_t *task =
            row_task (core, key & 1 ? 0 : tasks_find (&core->tasks, key >> 1));
        if (task->steps && task_ended (task->state))
            s_mark (core, now, task, id);
    }
}
