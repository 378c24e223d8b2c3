//  ends: the lists of the ended tasks of a group
//  SPDX-License-Identifier: MPL-2.0
//
//  Expiry and eviction both take tasks from the heads of lists that are in the order of the
//  tasks' ends. A task that must stay would block its list, so it is spared: it moves to a
//  list without an order, which is checked round robin. Dead tasks have lists of their own,
//  because they stay longer and are evicted last. None of this is durable.

#ifndef STATE_ENDS_H
#define STATE_ENDS_H

#include "broker/core/state/task.h"

//  The lists, in the order in which they lose tasks to an eviction.

typedef enum {
    ENDS_RESULTS,      //  Done and cancelled tasks, by their end
    ENDS_SPARED,       //  Spared done and cancelled tasks
    ENDS_OLD_DEAD,     //  Dead tasks past keep_results, by their end
    ENDS_DEAD,         //  Other dead tasks, by their end
    ENDS_SPARED_DEAD,  //  Spared dead tasks
    ENDS_LISTS
} ends_list_t;

typedef struct {
    task_list_t lists [ENDS_LISTS];  //  By ends_list_t
    uint32_t single_dead;            //  Dead tasks without a batch
    uint32_t old_dead;               //  Dead tasks past keep_results, also spared ones
    uint64_t detail_bytes;           //  Live bytes of the tasks' details (policy/details.h)
    uint32_t detailed [ENDS_OLD_DEAD];  //  First task of a list that may have any; or 0
} ends_t;

//  Returns the list that has an ended task.
static inline ends_list_t
ends_list_of (const task_t *task)
{
    if (task->state != STINT_DEAD)
        return task->apart ? ENDS_SPARED : ENDS_RESULTS;
    return task->apart ? ENDS_SPARED_DEAD : task->old ? ENDS_OLD_DEAD : ENDS_DEAD;
}

//  Adds a task that has ended, as the last one.
static inline void
ends_add (ends_t *self, task_t *tasks, uint32_t slot)
{
    const task_t *task = &tasks [slot];
    task_list_append (&self->lists [ends_list_of (task)], tasks, slot);
    if (task->state == STINT_DEAD) {
        self->single_dead += !task->batch;
        self->old_dead += task->old;
    }
    else if (!self->detailed [ends_list_of (task)])
        self->detailed [ends_list_of (task)] = slot;
}

//  Removes a task, which is then neither spared nor old.
static inline void
ends_remove (ends_t *self, task_t *tasks, uint32_t slot)
{
    task_t *task = &tasks [slot];
    if (task->state != STINT_DEAD && self->detailed [ends_list_of (task)] == slot)
        self->detailed [ends_list_of (task)] = task->node.next;
    task_list_remove (&self->lists [ends_list_of (task)], tasks, slot);
    if (task->state == STINT_DEAD) {
        self->single_dead -= !task->batch;
        self->old_dead -= task->old;
    }
    task->apart = task->old = false;
}

//  Makes a task the last of the spared ones, also if it is one of them already.
static inline void
ends_spare (ends_t *self, task_t *tasks, uint32_t slot)
{
    bool old = tasks [slot].old;
    ends_remove (self, tasks, slot);
    tasks [slot].apart = true;
    tasks [slot].old = old;
    ends_add (self, tasks, slot);
}

//  Marks a dead task as past keep_results. It becomes the last task of its list.
static inline void
ends_age (ends_t *self, task_t *tasks, uint32_t slot)
{
    bool spared = tasks [slot].apart;
    ends_remove (self, tasks, slot);
    tasks [slot].apart = spared;
    tasks [slot].old = true;
    ends_add (self, tasks, slot);
}

#endif
