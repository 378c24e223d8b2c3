//  task_use: what the programs of running attempts use, as their workers report it
//  SPDX-License-Identifier: MPL-2.0
//
//  A report is deleted when its attempt ends. While the table is full, reports about
//  further attempts are ignored. Not durable.

#ifndef BROKER_TASK_USE_H
#define BROKER_TASK_USE_H

#include "common/containers/stint_table.h"

typedef struct {
    uint64_t id;            //  The task; 0 when the slot is free
    uint64_t processor;     //  Processor time lately, in percent of one core
    uint64_t memory_bytes;  //  Resident memory
} task_use_t;

STINT_TABLE_DEFINE (task_uses, task_use_t, id, stint_index_next);

//  Returns the slot of the report about a task, or 0.
static inline uint32_t
task_uses_slot (const task_uses_t *self, uint64_t id)
{
    return self->count > 0 ? task_uses_find (self, id) : 0;
}

//  Stores a report in place of the last one about its task.
static inline void
task_uses_put (task_uses_t *self, const task_use_t *use)
{
    uint32_t slot = task_uses_slot (self, use->id);
    if (!slot && self->count < self->capacity)
        slot = task_uses_add (self, use->id);
    if (slot)
        self->pool [slot] = *use;
}

//  Deletes the report about a task whose attempt has ended, if any.
static inline void
task_uses_forget (task_uses_t *self, uint64_t id)
{
    uint32_t slot = task_uses_slot (self, id);
    if (slot)
        task_uses_remove (self, slot);
}

#endif
