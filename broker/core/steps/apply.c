//  steps/apply: the records of steps, and what follows for them from the records of tasks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/apply.h"
#include "broker/core/apply/retrying.h"
#include "broker/core/state/group_lanes.h"

#include "broker/core/apply/apply_place.h"

const char *
apply_step_check (const record_step_t *record)
{
    uint64_t kind = record->kind & ~(uint64_t) STEP_PROGRESS;

    if (!stint_wire_name_valid (record->name) || record->awaited.size > STINT_GROUP_MAX)
        return "it has a step with an invalid name";
    if (kind == STEP_ASKED || kind >= STEP_KINDS || record->number == 0
        || record->number > UINT32_MAX - 1)
        return "it has a step in an impossible state";
    return NULL;
}

//  Adds bytes of a task's steps to its group and account; a negated number subtracts them.

static void
s_count (core_t *core, const step_task_t *entry, uint64_t bytes)
{
    if (entry->group)
        row_group (core, entry->group)->bytes += bytes;
    if (entry->account)
        core->groups.kinds.accounts.rows.pool [entry->account].bytes += bytes;
}

void
apply_steps_join (core_t *core, uint32_t slot)
{
    task_t *task = row_task (core, slot);
    step_task_t *entry = steps_of (&core->steps, task->id);
    const kinds_t *kinds = &core->groups.kinds;
    uint32_t account = kinds->kinds.pool [task->kind].account;
    if (!entry->id)
        return;
    s_count (core, entry, -entry->bytes);
    task->steps = true;
    entry->group = task->group;
    entry->account = task_ended (task->state) ? 0 : account;
    s_count (core, entry, entry->bytes);
}

static void
s_remove (core_t *core, uint32_t slot)
{
    const step_t *step = steps_row (&core->steps, slot);
    const step_task_t *entry = &core->steps.tasks.pool [step->owner];
    if (step->place.block)
        journal_drop (core->journal, step->place);
    s_count (core, entry, -(uint64_t) step->place.size);
    steps_remove (&core->steps, slot);
}

//  Takes a message away from the ones that wait at the task.

static void
s_take (core_t *core, uint32_t slot)
{
    if (slot && steps_row (&core->steps, slot)->use)
        steps_take_message (&core->steps, slot);
    else if (slot)
        s_remove (core, slot);
}

const char *
apply_step (core_t *core, const record_step_t *record)
{
    steps_t *steps = &core->steps;
    uint32_t slot = steps_ensure_record (steps, record);
    if (!slot)
        return "it has more steps than limits/tasks allows";
    const step_t *step = steps_row (steps, slot);
    const step_task_t *entry = &steps->tasks.pool [step->owner];
    uint64_t before = entry->bytes;
    const uint8_t *end = record->value.data + record->value.size;
    journal_place_t place =
        record_place (&record->head, (stint_bytes_t){record->name.data,
                                                     (size_t) (end - record->name.data)});
    if (step->place.block)
        journal_drop (core->journal, step->place);
    journal_hold (core->journal, place);
    steps_record (steps, slot, record, place);
    s_count (core, entry, entry->bytes - before);
    if (record->taken)
        s_take (core, steps_message_at (steps, record->id, record->taken));
    uint32_t task = tasks_find (&core->tasks, record->id);
    if (task)
        apply_steps_join (core, task);
    if (task && record->kind & STEP_PROGRESS) {
        retrying_remove (core, task);
        row_task (core, task)->failures = 0;
    }
    return NULL;
}

//  Deletes what a list has from a number on, and steps without a record; but messages,
//  notes and the mark of a clean-up only with all else.

static void
s_remove_from (core_t *core, uint32_t slot, uint64_t number)
{
    const step_t *pool = core->steps.steps.pool;
    while (slot) {
        uint32_t next = pool [slot].node.next;
        bool later = pool [slot].number >= number && pool [slot].kind != STEP_MESSAGE
                     && pool [slot].kind != STEP_CLEANED && pool [slot].kind != STEP_NOTE;
        if (number == 0 || later || pool [slot].kind == STEP_ASKED)
            s_remove (core, slot);
        slot = next;
    }
}

const char *
apply_steps_gone (core_t *core, const record_steps_gone_t *record)
{
    const steps_t *steps = &core->steps;
    uint32_t slot = steps_find (steps, record->id, record->name);
    if (record->name.size == 0) {
        uint32_t open = steps_of (steps, record->id)->open.head;
        s_remove_from (core, steps_of (steps, record->id)->steps.head, record->from);
        s_remove_from (core, open, record->from);
    }
    else if (slot)
        s_remove (core, slot);
    return NULL;
}

const char *
apply_waiting (core_t *core, const record_waiting_t *record)
{
    task_t *pool = core->tasks.tasks.pool;
    uint32_t slot = tasks_find (&core->tasks, record->id);
    task_t *task = &pool [slot];
    if (!slot || task->fence != record->fence)
        return NULL;
    if (task->state == STINT_RUNNING) {
        retrying_remove (core, slot);
        task->until = record->until;
        return place_wait (core, slot, STINT_DELAYED)
                   ? NULL
                   : "it suspends a task in an invalid state";
    }

    //  The release of a blocked task has no record, so it may still be blocked here
    if (task->state == STINT_BLOCKED) {
        task->until = record->until;
        return NULL;
    }

    //  The end of a delay has no record. So one broker may have the task ready or waiting
    //  for the retry budget, while it is still delayed at another.
    if (task->state == STINT_READY) {
        place_unlink (core, slot);
        task->state = STINT_DELAYED;
        row_group (core, task->group)->counts [STINT_DELAYED]++;
    }
    else if (task->state != STINT_DELAYED)
        return NULL;
    else if (task->apart)
        groups_leave_retries (&core->groups, pool, slot);
    else
        task_delays_remove (&core->tasks.delays, pool, slot);
    task->until = record->until;
    task_delays_push (&core->tasks.delays, pool, slot);
    return NULL;
}

void
apply_no_steps (core_t *core, uint64_t task)
{
    apply_steps_gone (core, &RECORD (STEPS_GONE, .id = task));
}

void
apply_lost_steps (core_t *core)
{
    const step_task_pool_t *tasks = &core->steps.tasks;
    for (uint32_t slot = 1; slot <= tasks->used; slot++) {
        uint64_t id = tasks->pool [slot].id;
        if (id && !tasks_find (&core->tasks, id))
            apply_no_steps (core, id);
    }
}
