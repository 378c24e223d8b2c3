//  gone: why recent tasks were deleted; see policy/gone.h
//  SPDX-License-Identifier: MPL-2.0
//
//  A ring has four bits for each of the latest task ids. It is not durable.

#ifndef STATE_GONE_H
#define STATE_GONE_H

#include "common/containers/stint_reserve.h"

#include <stdbool.h>
#include <stdint.h>

//  ROW (NAME, setting): the limits at which ended tasks are evicted.

#define GONE_LIMITS(ROW)                                                                   \
    ROW (MAX_DEAD, "max_dead")                                                             \
    ROW (MAX_TASKS, "max_tasks")                                                           \
    ROW (MAX_BYTES, "max_bytes")                                                           \
    ROW (TASKS, "limits/tasks")                                                            \
    ROW (MEMORY, "limits/memory_budget")                                                   \
    ROW (STORE, "store/size_max")                                                          \
    ROW (BATCHES, "limits/batches")                                                        \
    ROW (GROUPS, "limits/groups")

#define GONE_NAME(NAME, setting) GONE_FOR_##NAME,

typedef enum {
    GONE_UNKNOWN,
    GONE_COLLECTED,     //  With the results of its batch
    GONE_DROPPED,       //  By a DROP
    GONE_EXPIRED,       //  After keep_results
    GONE_EXPIRED_DEAD,  //  After keep_dead
    GONE_LIMITS (GONE_NAME) GONE_CAUSES
} gone_t;

_Static_assert(GONE_CAUSES <= 16, "a cause has four bits");

static inline bool
gone_is_eviction (gone_t cause)
{
    return cause > GONE_EXPIRED_DEAD;
}

//  The latest eviction of a group's tasks: of its dead ones, or of its others.

typedef struct {
    int64_t at;        //  Time of the eviction; 0: there was none
    int64_t ended_at;  //  Latest end of an evicted task
    gone_t cause;      //  The limit
    bool is_outdated;  //  The settings of the group have changed since
} gone_cut_t;

//  The deleted tasks of a batch.

typedef struct {
    uint32_t fetched;  //  Tasks that were deleted by their collection
    uint32_t expired;  //  Tasks whose retention was over
    uint32_t evicted;  //  Tasks that made room
    uint32_t dropped;  //  Tasks that a client has deleted
    gone_t limit;      //  Cause of the latest eviction
} gone_counts_t;

typedef struct {
    uint8_t *causes;  //  Two causes in each byte, by task id
    uint64_t ids;     //  Task ids that the ring covers, a power of two
} gone_ring_t;

//  Reserves address space for at least `ids` task ids.
static inline void
gone_ring_init (gone_ring_t *self, uint64_t ids)
{
    for (self->ids = 1024; self->ids < ids;)
        self->ids *= 2;
    self->causes = stint_reserve (self->ids / 2, 1);
}

static inline void
gone_ring_clear (gone_ring_t *self)
{
    stint_release (self->causes, self->ids / 2, 1);
}

//  Notes the cause for a task, unless its id is too far below `next_id`.
static inline void
gone_ring_put (gone_ring_t *self, uint64_t next_id, uint64_t id, gone_t cause)
{
    if (next_id - id > self->ids)
        return;
    uint8_t *both = &self->causes [(id & (self->ids - 1)) / 2];
    *both = (uint8_t) (id & 1 ? (*both & 15) | cause << 4 : (*both & 240) | cause);
}

//  Returns the cause for the id of a task that does not exist.
static inline gone_t
gone_ring_get (const gone_ring_t *self, uint64_t next_id, uint64_t id)
{
    if (id == 0 || id >= next_id || next_id - id > self->ids)
        return GONE_UNKNOWN;
    return (gone_t) (self->causes [(id & (self->ids - 1)) / 2] >> (id & 1) * 4 & 15);
}

#endif
