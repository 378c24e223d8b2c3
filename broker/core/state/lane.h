//  lane: queues of the ready tasks of a group, one for each priority, key and need
//  SPDX-License-Identifier: MPL-2.0
//
//  A lane is the queue of the ready tasks of a group with the same key and priority.
//  Retried and delayed tasks go first, then the others in the order of their numbers. Lanes
//  of the same priority take turns, and lanes of a higher priority go first: see
//  schedule.h.

#ifndef BROKER_LANE_H
#define BROKER_LANE_H

#include "broker/core/journal/record.h"
#include "broker/core/journal/terms.h"
#include "broker/core/state/key_table.h"
#include "broker/core/state/rate.h"
#include "broker/core/state/task.h"
#include "common/containers/stint_table.h"

#define LANE_PACED_MAX (1 << 18)  //  Most keys with a token bucket
#define LANE_TURN_BITS 48         //  Bits of the number of a turn

//  The shared state of the tasks of one key in one group. A key exists while it has a lane
//  or a token bucket.

typedef struct {
    key_head_t head;   //  Group and text; its flag: the key has a token bucket
    uint32_t lane;     //  First lane of the key, linked by next_of_key
    uint32_t pending;  //  Unfinished tasks
    uint32_t running;  //  Tasks at workers
    uint64_t bytes;    //  Bytes of the payloads of unfinished tasks
} lane_key_t;

//  The token bucket of a key, while it is not full.

typedef struct {
    uint64_t key;            //  Slot of the key; 0 when this slot is free
    rate_t bucket;           //  Level of the key's rate limit
    journal_place_t kept;    //  Location of the last record of the bucket
    stint_node_t kept_node;  //  Link in the list of all buckets, by `kept`
} lane_bucket_t;

typedef struct {
    task_list_t ready;       //  Tasks for their first attempt, by number; among them the
                             //  tasks of orders that rotate (kind.h), by their arrival
    uint32_t again;          //  First retried or delayed task; these go first, by number
    uint32_t key;            //  Slot of the key; 0: none
    uint32_t next_of_key;    //  Next lane of the key, or without a key of the priority
    uint32_t uses;           //  Tasks with this lane and a key, kinds with it and without a
                             //  key, and 1 for a group's own lane
    uint32_t group : 20;     //  Slot of the lane's group
    uint32_t priority : 4;   //  Priority, from 0 to TERMS_PRIORITIES - 1
    bool extended : 1;       //  The lane has a lane_extra_t
    stint_node_t turn_node;  //  Link in the list of runnable lanes of a priority
    stint_node_t group_node;         //  Link in the list of all lanes of a group
    uint64_t turn : LANE_TURN_BITS;  //  Number of the lane's last turn, by lanes_t.turns
    uint64_t need : 16;              //  Slot of the need; 0: none
} lane_t;

_Static_assert(sizeof (lane_key_t) + sizeof (lane_t) <= 88,
               "a task with a key of its own takes at most 100 bytes more, and the text");

//  What only a lane with several tasks may need. It lasts until the lane is empty.

typedef struct {
    uint64_t lane;       //  Slot of the lane; 0 when this slot is free
    task_again_t again;  //  All retried or delayed tasks, by number
    uint64_t passed;     //  Highest number behind which a task has rotated
    uint32_t latest;     //  Last task that was added out of order; the search for the next
                         //  such task begins behind it; 0: at the head
} lane_extra_t;

STINT_LIST_DEFINE (lane_turns, lane_t, turn_node);
STINT_LIST_DEFINE (lane_list, lane_t, group_node);
STINT_POOL_DEFINE (lane_pool, lane_t);
KEY_TABLE_DEFINE (lane_keys, lane_key_t);
STINT_GROWING_TABLE_DEFINE (lane_extras, lane_extra_t, lane, stint_index_mix);
STINT_GROWING_TABLE_DEFINE (lane_buckets, lane_bucket_t, key, stint_index_mix);
STINT_LIST_DEFINE (lane_bucket_kept, lane_bucket_t, kept_node);
STINT_HEAP_DEFINE (lane_bucket_dry, lane_bucket_t, bucket.wake, bucket.place);

//  The lanes of a group.

typedef struct {
    lane_list_t all;                  //  All lanes of the group
    uint32_t own [TERMS_PRIORITIES];  //  Lanes without a key by priority, linked by
                                      //  next_of_key
} lane_set_t;

typedef struct {
    lane_pool_t lanes;        //  All lanes
    lane_extras_t extras;     //  Their extensions
    lane_keys_t keys;         //  All keys
    lane_buckets_t buckets;   //  Their token buckets
    lane_bucket_kept_t kept;  //  The buckets by location of their record
    uint64_t turns;           //  Turns of lanes so far
} lanes_t;

//  Reserves address space for the lanes and keys of tasks, and for keys with a token
//  bucket. Memory is used only as they are created.
void lanes_init (lanes_t *self, uint32_t lanes, uint32_t keys, uint64_t salt);
void lanes_clear (lanes_t *self);

//  Returns the slot of the token bucket of a key, or 0 if that is full.
static inline uint32_t
lanes_find_bucket (const lanes_t *self, uint32_t key)
{
    return self->keys.pool [key].head.flag ? lane_buckets_find (&self->buckets, key) : 0;
}

//  Returns the token bucket of a key; all zeros if it is full.
static inline const rate_t *
lanes_bucket (const lanes_t *self, uint32_t key)
{
    return &self->buckets.pool [lanes_find_bucket (self, key)].bucket;
}

//  lanes_add_bucket creates the token bucket of a key that has none, and returns its slot.
//  lanes_remove_bucket deletes a bucket that is in no heap, and its key if that has no
//  lane.
uint32_t lanes_add_bucket (lanes_t *self, uint32_t key);
void lanes_remove_bucket (lanes_t *self, uint32_t bucket);

//  Writes a token bucket into a record. Texts are borrowed until its key is deleted.
void lanes_describe_bucket (const lanes_t *self, uint32_t bucket, record_rate_t *record);

//  lanes_open returns the lane (queue) for a group, a priority (from 0), a key and a need,
//  and creates the lane if necessary. The lane is deleted when lanes_close was called as
//  often as lanes_open, and must be empty then. So is a key with its last lane, unless it
//  has a token bucket.
uint32_t lanes_open (lanes_t *self, lane_set_t *set, uint32_t group, uint32_t priority,
                     uint32_t key, uint32_t need);
void lanes_close (lanes_t *self, lane_set_t *set, uint32_t lane);

//  Adds a ready task to its lane (queue of one key and priority). Retried or delayed tasks
//  go first, and with `early` also a task that has only waited for another task. The tasks
//  that go first and the other tasks are each sorted by number.
void lanes_enqueue (lanes_t *self, uint32_t lane, task_t *tasks, uint32_t task, bool early);

//  Adds a ready task to the end of its lane, whatever its number.
void lanes_rotate (lanes_t *self, uint32_t lane, task_t *tasks, uint32_t task);

//  Continues the search for the place of a task without earlier attempts in its lane. Each
//  task that the search passes reduces `steps` by one. Returns true when the search has
//  ended, so that lanes_enqueue finds the place at once.
bool lanes_approach (lanes_t *self, uint32_t lane, task_t *tasks, uint64_t id,
                     uint32_t *steps);

//  Removes a ready task from its lane (queue of one key and priority).
void lanes_dequeue (lanes_t *self, uint32_t lane, task_t *tasks, uint32_t task);

//  The retried or delayed tasks of a lane, in no certain order.
typedef struct {
    const uint32_t *slots;  //  Slots of the tasks; valid until the lane changes
    uint32_t count;         //  Number of tasks
} lane_again_t;
lane_again_t lanes_again (const lanes_t *self, const lane_t *lane);

//  Returns the number of tasks in a lane.
static inline uint32_t
lanes_length (const lanes_t *self, const lane_t *lane)
{
    return lane->ready.count + lanes_again (self, lane).count;
}

//  Notes that a lane has its turn now.
static inline void
lanes_count_turn (lanes_t *self, uint32_t lane)
{
    self->lanes.pool [lane].turn = ++self->turns & ((UINT64_C (1) << LANE_TURN_BITS) - 1);
}

//  Returns the first task of a lane (queue of one key and priority), or 0 when the lane is
//  empty.
static inline uint32_t
lane_first (const lane_t *self)
{
    return self->again ? self->again : self->ready.head;
}

#endif
