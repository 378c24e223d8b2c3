//  apply_body: locations of the payloads and results of tasks in the journal
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/apply_body.h"

#include "broker/core/journal/word.h"

#define META_MASK 0xfff  //  Bits of task_t.meta, which hold STINT_META_SIZE_MAX

void
body_let_go (core_t *core, uint32_t group, journal_place_t *place)
{
    if (!place->block)
        return;
    journal_drop (core->journal, *place);
    row_group (core, group)->bytes -= place->size;
    *place = (journal_place_t){0};
}

void
body_keep (core_t *core, uint32_t group, journal_place_t *place, journal_place_t kept)
{
    body_let_go (core, group, place);
    journal_hold (core->journal, kept);
    *place = kept;
    row_group (core, group)->bytes += kept.size;
}

//  Returns the location of the payload and of the metadata behind it.

static journal_place_t
s_both (const record_body_t *record)
{
    return record_place (
        &record->head,
        (stint_bytes_t){record->payload.data, record->payload.size + record->meta.size});
}

//  Payloads that the journal has in records of their own, before the record of their task.
//  The list is sorted by task number, because task numbers grow within a push. Payloads for
//  the number of a new task or higher numbers were left by a crash.

const char *
body_note (core_t *core, const record_body_t *record)
{
    bodies_t *bodies = &core->bodies;
    if (bodies->taken)
        bodies->count = 0;
    bodies->taken = false;
    while (bodies->count > 0 && bodies->list [bodies->count - 1].id >= record->id)
        bodies->count--;
    if (bodies->count == STINT_LIST_MAX)
        return "it has more payloads than one push may have";
    if (!bodies->list)
        bodies->list = stint_reserve (STINT_LIST_MAX, sizeof (body_t));
    body_t *body = &bodies->list [bodies->count++];
    body->id = record->id;
    body->place = s_both (record);
    body->meta = (uint32_t) record->meta.size;
    body->sum = stint_sum (record->payload);
    word_copy (body->function, sizeof body->function,
               stint_title_function (record->payload));
    return NULL;
}

static const body_t *
s_find (const bodies_t *bodies, uint64_t id)
{
    uint32_t low = 0, high = bodies->count;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (bodies->list [middle].id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return low < bodies->count && bodies->list [low].id == id ? &bodies->list [low] : NULL;
}

uint32_t
body_take (core_t *core, task_t *task)
{
    const body_t *body = s_find (&core->bodies, task->id);
    core->bodies.taken = true;
    if (!body) {
        core->bodies.missing = true;
        body_let_go (core, task->group, &task->payload);
        task->meta = 0;
        return 0;
    }
    body_keep (core, task->group, &task->payload, body->place);
    task->meta = body->meta & META_MASK;
    functions_join (&core->functions, row_task_slot (core, task), task,
                    stint_bytes_of (body->function));
    return body->sum;
}

void
body_keep_meta (core_t *core, task_t *task)
{
    //  Hold the metadata first: a block without live bytes would leave the memory
    journal_place_t whole = task->payload;
    task->payload.offset += whole.size - task->meta;
    task->payload.size = task->meta;
    journal_hold (core->journal, task->payload);
    journal_drop (core->journal, whole);
    row_group (core, task->group)->bytes -= whole.size - task->meta;
}

//  The record of a task that is done has a payload of its own only for the metadata or for
//  its task record. While a task has not ended, its payload counts towards the limits of
//  its key.

void
body_restore (core_t *core, task_t *task, const record_kept_task_t *record)
{
    bool pending = !task_ended (task->state);
    bool done = task->state == STINT_DONE;
    const body_t *body = record->payload.apart ? s_find (&core->bodies, task->id) : NULL;
    core->bodies.taken |= record->payload.apart;
    if (done && record->record.size == 0 && (!body || body->meta == 0))
        return;
    if (pending) {
        groups_count_pending (&core->groups, task, false);
        body_count_unfinished (core, task, false);
    }
    if (record->payload.apart)
        body_take (core, task);
    else {
        body_keep_payload (core, task, &record->head, record->payload.bytes);
        task->meta = 0;
    }
    if (pending) {
        groups_count_pending (&core->groups, task, true);
        body_count_unfinished (core, task, true);
    }
}

const char *
body_missing (const core_t *core)
{
    const task_t *pool = core->tasks.tasks.pool;
    for (uint32_t slot = 1; core->bodies.missing && slot <= core->tasks.tasks.used;
         slot++) {
        if (pool [slot].id && !task_ended (pool [slot].state) && !pool [slot].payload.block)
            return "the journal has a task without its payload";
    }
    return NULL;
}

void
apply_drop_record (core_t *core, journal_place_t *kept)
{
    if (kept->block)
        journal_drop (core->journal, *kept);
    *kept = (journal_place_t){0};
}

void
apply_keep_record (core_t *core, const record_t *record, journal_place_t *kept)
{
    apply_drop_record (core, kept);
    *kept = (journal_place_t){record->block, 0, 0};
    journal_hold (core->journal, *kept);
}
