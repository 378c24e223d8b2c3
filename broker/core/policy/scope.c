//  scope: limits a session to the tasks, batches and schedules that its key may see
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/scope.h"

#include "broker/core/journal/word.h"

#define NOWHERE UINT64_MAX  //  A number that no task or batch has

bool
scope_group (const core_t *core, const right_t *right, uint32_t group)
{
    stint_bytes_t name = stint_bytes_of (row_group (core, group)->name);
    return !right || (right_sees (right, name) && right_has_others (right, name));
}

//  Returns true when a key with this right may see a task or batch of a group that belongs
//  to the key `owner`.

static bool
s_covers (const core_t *core, const right_t *right, uint32_t group, stint_bytes_t owner)
{
    return scope_group (core, right, group) || right_owns (right, owner);
}

bool
scope_batch (const core_t *core, const right_t *right, uint32_t batch)
{
    const batch_t *row = row_batch (core, batch);
    return s_covers (core, right, row->group, stint_bytes_of (row->owner));
}

bool
scope_task (const core_t *core, const right_t *right, uint32_t task)
{
    const task_t *row = row_task (core, task);
    return s_covers (core, right, row->group,
                     kinds_terms (&core->groups.kinds, row->kind)->by)
           || (row->batch && scope_batch (core, right, row->batch));
}

//  A schedule belongs to the key that set it, which is also the owner of its tasks.

bool
scope_schedule (const core_t *core, const right_t *right, uint32_t schedule)
{
    const timetable_row_t *row = &core->timetable.rows.pool [schedule];
    if (!right)
        return true;
    return s_covers (core, right, row->group, timetable_owner (row));
}

//  Returns true when a message of this session may name a task. A deleted task may still
//  have an entry in the log of its batch; in this case the rights for the batch decide.

static bool
s_may_name_task (const core_t *core, const right_t *right, uint64_t id)
{
    uint32_t task = tasks_find (&core->tasks, id);
    const task_past_row_t *runs = task ? NULL : task_past_find (&core->runs, id);
    if (task)
        return scope_task (core, right, task);
    return !runs || scope_batch (core, right, batches_find (&core->batches, runs->batch));
}

bool
scope_is_program (const stint_message_t *message)
{
    return message->command == STP_STEP && !word_is (message->operation, "give")
           && !word_is (message->operation, "send");
}

void
scope_hide (const core_t *core, const right_t *right, stint_message_t *message)
{
    uint32_t batch = message->batch ? batches_find (&core->batches, message->batch) : 0;
    if (!right->own || message->command == STP_LOCK || scope_is_program (message))
        return;
    if (message->id && !s_may_name_task (core, right, message->id))
        message->id = NOWHERE;
    if (batch && !scope_batch (core, right, batch))
        message->batch = NOWHERE;
}

const char *
scope_fault (const core_t *core, const right_t *right, const stint_message_t *message)
{
    if (!right->own)
        return NULL;
    if (message->command == STP_BATCH) {
        uint32_t group = groups_find (&core->groups, message->group);
        uint32_t batch =
            group ? batches_find_name (&core->batches, group, message->name) : 0;
        if (batch && !scope_batch (core, right, batch))
            return "another key has a batch of this name in the group: use another name";
    }
    if (message->command == STP_SCHEDULE) {
        uint32_t schedule = timetable_find (&core->timetable, message->name);
        if (schedule && !scope_schedule (core, right, schedule))
            return "another key has a schedule of this name: use another name";
    }
    return NULL;
}
