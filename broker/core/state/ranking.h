//  ranking: the groups in the order in which they lose ended tasks; see policy/victim.h
//  SPDX-License-Identifier: MPL-2.0

#ifndef STATE_RANKING_H
#define STATE_RANKING_H

#include "common/containers/stint_heap.h"

#include <stdbool.h>

//  The resource that a limit of the broker counts.

typedef enum {
    RANKING_TASKS,
    RANKING_BYTES,
    RANKING_DETAILS,
    RANKINGS
} ranking_by_t;

//  Each group has two ranks: one for its dead tasks, and one for its other ended tasks.

typedef struct {
    uint64_t key;    //  The rank with the least key loses a task first
    uint32_t place;  //  Index in the heap
} rank_t;

STINT_HEAP_DEFINE (rank_heap, rank_t, key, place);

typedef struct {
    rank_t *ranks;      //  By twice the slot of the group, plus one for its dead tasks
    rank_heap_t heap;   //  Ranks that may have a task to evict
    int64_t ranked_at;  //  When all groups were last measured
    uint32_t left;      //  Evictions until they are measured again
} ranking_t;

static inline void
ranking_clear (ranking_t *self)
{
    free (self->ranks);
    free (self->heap.slots);
}

#endif
