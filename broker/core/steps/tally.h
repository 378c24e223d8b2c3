//  tally: counts the tasks of each group whose steps wait, by the name of the step
//  SPDX-License-Identifier: MPL-2.0
//
//  Answers about a group must not look at each of a million waiting tasks. So each of them
//  is on the tally of one step, ordered by the beginning of its wait. Tallies are not
//  durable: a new broker makes them from the steps.

#ifndef BROKER_TALLY_H
#define BROKER_TALLY_H

#include "common/containers/stint_heap.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_pool.h"

#define TALLIES_OF_GROUP 64  //  Most tallies of a group with a title

//  The kind of event for which a step waits.

typedef enum {
    TALLY_TIME,      //  A time
    TALLY_MESSAGE,   //  A message, up to a time
    TALLY_CHILDREN,  //  The end of a batch
    TALLY_ENDLESS    //  A message, without a limit
} tally_kind_t;

//  The place of one task. The slot is that of the task.

typedef struct {
    int64_t since;   //  When its wait began
    uint32_t tally;  //  Slot of its tally; 0: the task does not wait
    uint32_t place;  //  Index in the heap of the tally
} tally_task_t;

STINT_HEAP_DEFINE (tally_tasks, tally_task_t, since, place);

typedef struct {
    stint_heap_t tasks;  //  Tasks that wait, the earliest first
    uint32_t title;      //  As in step_t; 0: steps that have found no tally of their own
    tally_kind_t kind;   //  What the tasks wait for
    stint_node_t node;   //  Link in the list of the group
} tally_t;

STINT_LIST_DEFINE (tally_list, tally_t, node);
STINT_POOL_DEFINE (tally_pool, tally_t);

typedef struct {
    tally_pool_t tallies;  //  All tallies
    tally_task_t *tasks;   //  Places of the tasks, by their slots
    tally_list_t *groups;  //  Tallies of each group, by its slot
    uint32_t group_count;  //  Capacity of `groups`
} tallies_t;

//  Reserves address space for `groups` groups, and adds a column to the slots of the tasks.
void tallies_init (tallies_t *self, stint_slots_t *tasks, uint32_t groups);
void tallies_clear (tallies_t *self);

//  Counts a task that is on no tally.
void tallies_put (tallies_t *self, uint32_t group, uint32_t task, tally_kind_t kind,
                  uint32_t title, int64_t since);

//  Takes a task off its tally, if it is on one. A tally without tasks is deleted.
void tallies_take (tallies_t *self, uint32_t group, uint32_t task);

//  Returns the tally of a task, or null if its steps do not wait.
static inline const tally_t *
tallies_of (const tallies_t *self, uint32_t task)
{
    uint32_t slot = self->tallies.count > 0 ? self->tasks [task].tally : 0;
    return slot ? &self->tallies.pool [slot] : NULL;
}

//  Returns the first tally of a group if `before` is null, otherwise the next one; or null.
const tally_t *tallies_next (const tallies_t *self, uint32_t group, const tally_t *before);

//  Returns when the first task of a tally began to wait.
int64_t tallies_since (const tallies_t *self, const tally_t *tally);

#endif
