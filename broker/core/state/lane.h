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
#include "broker/core/state/rate.h"
#include "broker/core/state/task.h"
#include "common/containers/stint_table.h"

#define LANE_PACED_MAX (1 << 18)  //  Most keys with a token bucket

//  The shared state of the tasks of one key in one group. A key with a token bucket is kept
//  even when it has no tasks. The members that each task touches are in the first 64 bytes.

typedef struct {
    uint64_t hash;           //  Hash of group and text; 0 when the slot is free
    uint64_t bytes;          //  Bytes of the payloads of unfinished tasks
    uint32_t pending;        //  Unfinished tasks
    uint32_t running;        //  Tasks at workers
    uint32_t group;          //  Slot of the key's group
    uint32_t uses;           //  Kinds of tasks with this key, and 1 for a bucket
    uint32_t kind;           //  A kind with this key that is not in the index
    uint32_t lane;           //  First lane of the key, linked by next_of_key
    rate_t bucket;           //  Token bucket of the key's rate limit
    uint64_t asked_bytes;    //  Bytes of payloads in the current push: see key_limits.h
    uint32_t asked;          //  Tasks in the current push
    uint32_t link;           //  Next free slot
    journal_place_t kept;    //  Location of the last record of the bucket
    stint_node_t kept_node;  //  Link in the list of keys with a bucket, by `kept`
    char text [TERMS_TEXT_MAX + 1];  //  Text of the key
} lane_key_t;

typedef struct {
    task_list_t ready;        //  Tasks for their first attempt, by number; among them the
                              //  tasks of orders that rotate (kind.h), by their arrival
    task_again_t again;       //  Retried or delayed tasks, by number; these go first
    uint64_t passed;          //  Highest number behind which a task has rotated
    uint32_t latest;          //  Last task that was added out of order; the search for the
                              //  next such task begins behind it; 0: at the head
    uint32_t group;           //  Slot of the lane's group
    uint32_t key;             //  Slot of the key; 0: none
    uint32_t priority;        //  Priority, from 0 to TERMS_PRIORITIES - 1
    uint32_t need;            //  Slot of the need; 0: none
    uint32_t next_of_key;     //  Next lane of the key, or without a key of the priority
    uint64_t turn;            //  Number of the lane's last turn, by lanes_t.turns
    uint32_t uses;            //  Kinds with this lane, and 1 for a group's own lane
    stint_node_t turn_node;   //  Link in the list of runnable lanes of a priority
    stint_node_t group_node;  //  Link in the list of all lanes of a group
    uint32_t link;            //  Next free slot
} lane_t;

STINT_LIST_DEFINE (lane_turns, lane_t, turn_node);
STINT_LIST_DEFINE (lane_list, lane_t, group_node);
STINT_POOL_DEFINE (lane_pool, lane_t, link);
STINT_GROWING_TABLE_DEFINE (lane_key_pool, lane_key_t, hash, stint_index_mix, link);
STINT_LIST_DEFINE (lane_key_kept, lane_key_t, kept_node);
STINT_HEAP_DEFINE (lane_key_dry, lane_key_t, bucket.wake, bucket.place);

//  The lanes of a group.

typedef struct {
    lane_list_t all;                  //  All lanes of the group
    uint32_t own [TERMS_PRIORITIES];  //  Lanes without a key by priority, linked by
                                      //  next_of_key
} lane_set_t;

typedef struct {
    lane_pool_t lanes;     //  All lanes
    lane_key_pool_t keys;  //  All keys
    lane_key_kept_t kept;  //  Keys with a bucket, by location of the bucket's record
    uint32_t paced_max;    //  Most keys with a bucket
    uint64_t turns;        //  Turns of lanes so far
    uint64_t salt;         //  Salt of the hashes
} lanes_t;

//  Reserves address space for the lanes and keys of tasks, and for keys with a token
//  bucket. Memory is used only as they are created.
void lanes_init (lanes_t *self, uint32_t lanes, uint32_t keys, uint64_t salt);
void lanes_clear (lanes_t *self);

//  lanes_open_key returns the key with a text in a group, and creates the key if necessary;
//  0 for an empty text. The key is deleted when lanes_close_key was called as often as
//  lanes_open_key. lanes_find_key returns 0 when the key does not exist.
uint32_t lanes_open_key (lanes_t *self, uint32_t group, stint_bytes_t text);
uint32_t lanes_find_key (const lanes_t *self, uint32_t group, stint_bytes_t text);
void lanes_close_key (lanes_t *self, uint32_t key);

//  Writes the token bucket of a key into a record. Texts are borrowed until the key
//  changes.
void lanes_describe_bucket (const lanes_t *self, uint32_t key, record_t *record);

//  lanes_open returns the lane (queue) for a group, a priority (from 0), a key and a need,
//  and creates the lane if necessary. The lane is deleted when lanes_close was called as
//  often as lanes_open, and must be empty then.
uint32_t lanes_open (lanes_t *self, lane_set_t *set, uint32_t group, uint32_t priority,
                     uint32_t key, uint32_t need);
void lanes_close (lanes_t *self, lane_set_t *set, uint32_t lane);

//  Adds a ready task to its lane (queue of one key and priority). Retried or delayed tasks
//  go first, and with `early` also a task that has only waited for another task. The tasks
//  that go first and the other tasks are each sorted by number.
void lane_enqueue (lane_t *self, task_t *tasks, uint32_t task, bool early);

//  Adds a ready task to the end of its lane, whatever its number.
void lane_rotate (lane_t *self, task_t *tasks, uint32_t task);

//  Continues the search for the place of a task without earlier attempts in its lane. Each
//  task that the search passes reduces `steps` by one. Returns true when the search has
//  ended, so that lane_enqueue finds the place at once.
bool lane_approach (lane_t *self, const task_t *tasks, uint64_t id, uint32_t *steps);

//  Removes a ready task from its lane (queue of one key and priority).
void lane_dequeue (lane_t *self, task_t *tasks, uint32_t task);

//  Returns the first task of a lane (queue of one key and priority), or 0 when the lane is
//  empty.
static inline uint32_t
lane_first (const lane_t *self)
{
    return self->again.count > 0 ? self->again.slots [0] : self->ready.head;
}

#endif
