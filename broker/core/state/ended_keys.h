//  ended_keys: finds ended tasks by their unique key
//  SPDX-License-Identifier: MPL-2.0
//
//  The end of a task releases its unique key (unique.h), so many ended tasks may have had
//  the same one. This index has no records: it follows from the terms of the tasks.

#ifndef BROKER_ENDED_KEYS_H
#define BROKER_ENDED_KEYS_H

#include "common/containers/stint_list.h"
#include "common/containers/stint_table.h"
#include "common/stint.h"

typedef struct {
    uint32_t key;       //  Slot of the task's key; 0: the task is on no list
    stint_node_t node;  //  Link in the list of that key
} ended_task_t;

STINT_LIST_DEFINE (ended_tasks, ended_task_t, node);

typedef struct {
    uint64_t hash;        //  Hash of group and text; 0 when the slot is free
    ended_tasks_t tasks;  //  Tasks that had the key, in no certain order
    uint32_t link;        //  Next free slot
} ended_key_t;

STINT_GROWING_TABLE_DEFINE (ended_key_pool, ended_key_t, hash, stint_index_mix, link);

typedef struct {
    ended_key_pool_t keys;  //  All keys
    ended_task_t *tasks;    //  Links of the tasks, by their slots
    uint64_t salt;          //  Salt of the hashes
} ended_keys_t;

//  Reserves address space for up to `tasks` tasks, which takes no memory yet.
void ended_keys_init (ended_keys_t *self, uint32_t tasks, uint64_t salt);
void ended_keys_clear (ended_keys_t *self);

//  Add a task to the list of a key, and remove it. A repeated call has no effect.
void ended_keys_put (ended_keys_t *self, uint32_t group, stint_bytes_t text, uint32_t task);
void ended_keys_take (ended_keys_t *self, uint32_t task);

//  Returns the slot of the last task on the list of a key, or 0.
uint32_t ended_keys_last (const ended_keys_t *self, uint32_t group, stint_bytes_t text);

#endif
