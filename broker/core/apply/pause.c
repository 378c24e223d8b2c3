//  pause: keeps tasks of a paused batch from beginning, and keeps their places in line
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/pause.h"

#include "broker/core/apply/apply_place.h"

#define ASIDE_MAX 64          //  Most tasks set aside at once
#define STEPS_MAX (1u << 13)  //  Most steps of one run: tasks put back, or passed

//  Adds a batch to the list of resumed batches whose tasks return to their queues, or
//  removes it.

static void
s_update (core_t *core, uint32_t slot)
{
    batch_t *pool = core->batches.batches.pool;
    bool resumes = !(pool [slot].flags & BATCH_PAUSED) && pool [slot].pause.aside.count > 0;
    batch_resumes_set (&core->batches.resumes, pool, slot, resumes);
}

void
pause_set (core_t *core, uint32_t slot, const record_kept_batch_t *record)
{
    batch_t *batch = row_batch (core, slot);
    uint32_t was = (batch->flags & BATCH_PAUSED) != 0;
    batch->flags = (uint32_t) record->flags;
    uint32_t is = (batch->flags & BATCH_PAUSED) != 0;
    core->batches.paused += is - was;
    row_group (core, batch->group)->paused_ready += (is - was) * batch->ready;
    group_note_set (&batch->pause.note, record->paused_at, record->by, record->reason);
    s_update (core, slot);
}

//  Removes a ready task of a paused batch from its queue. A ready task that is in no list
//  is in the heap of retried tasks, which start first. Tasks that are suspected of having
//  crashed a worker are in a list.

void
pause_set_aside (core_t *core, uint32_t slot)
{
    task_t *tasks = core->tasks.tasks.pool;
    bool early = !task_list_linked (tasks, slot);
    groups_dequeue (&core->groups, tasks, slot);
    tasks [slot].holder = early;
    task_members_append (&row_batch (core, tasks [slot].batch)->pause.aside, tasks, slot);
    row_group (core, tasks [slot].group)->aside++;
}

void
pause_take_away (core_t *core, uint32_t slot)
{
    task_t *tasks = core->tasks.tasks.pool;
    uint32_t batch = tasks [slot].batch;
    tasks [slot].holder = 0;
    task_members_remove (&row_batch (core, batch)->pause.aside, tasks, slot);
    row_group (core, tasks [slot].group)->aside--;
    s_update (core, batch);
}

bool
pause_clear (core_t *core, uint32_t lane)
{
    const lane_t *row = &core->groups.lanes.lanes.pool [lane];
    int count = 0;
    while (count < ASIDE_MAX && lane_first (row) && pause_holds (core, lane_first (row))) {
        pause_set_aside (core, lane_first (row));
        count++;
    }
    return count > 0;
}

//  Returns a task to its queue, if its place there can be found within the remaining search
//  steps.

static bool
s_let_in (core_t *core, uint32_t slot, uint32_t *steps)
{
    task_t *tasks = core->tasks.tasks.pool;
    uint32_t lane = groups_lane (&core->groups, &tasks [slot]);
    bool early = tasks [slot].holder;
    if (!early && !tasks [slot].blame
        && !lanes_approach (&core->groups.lanes, lane, tasks, tasks [slot].id, steps))
        return false;
    place_call (core, tasks [slot].group);
    pause_take_away (core, slot);
    groups_enqueue (&core->groups, tasks, slot, early);
    return true;
}

//  Completes one batch before the next, because the places of their tasks in a queue may be
//  far apart.

bool
pause_run (core_t *core)
{
    const batch_resumes_t *resumes = &core->batches.resumes;
    for (uint32_t steps = STEPS_MAX; resumes->head && steps > 0; steps--) {
        if (!s_let_in (core, row_batch (core, resumes->head)->pause.aside.head, &steps))
            break;
    }
    return resumes->head != 0;
}
