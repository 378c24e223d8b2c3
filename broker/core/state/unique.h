//  unique: the unique keys of tasks, which only one unfinished task of a group may have
//  SPDX-License-Identifier: MPL-2.0
//
//  A task holds its unique key (--unique) from its push to its end. With TERMS_FOLLOW, a
//  second task holds the key while it waits for the end of the first. An ended task can
//  still be found by its key, and many ended tasks may have had the same one. This table
//  has no records: it follows from the terms of the tasks. A key that stays reserved after
//  the end of its task is in another table (reserved_key.h).

#ifndef BROKER_UNIQUE_H
#define BROKER_UNIQUE_H

#include "broker/core/state/key_table.h"
#include "broker/core/state/task.h"

//  The unique key of one task. The slot is that of the task.

typedef struct {
    uint32_t key;       //  Slot of the key; 0: none
    stint_node_t node;  //  Link in one of the lists of that key
} unique_task_t;

STINT_LIST_DEFINE (unique_tasks, unique_task_t, node);

typedef struct {
    key_head_t head;         //  Group and text
    unique_tasks_t holders;  //  Unfinished tasks with the key, by number; at most 2
    unique_tasks_t others;   //  Ended tasks, in the order of their ends; a new task until
                             //  it has a state
} unique_t;

KEY_TABLE_DEFINE (unique_keys, unique_t);

typedef struct {
    unique_keys_t keys;    //  All keys
    unique_task_t *tasks;  //  Keys of the tasks, by their slots
    uint32_t held;         //  Keys that have holders
} uniques_t;

//  Reserves address space for the keys of all tasks of a pool, and adds a column to it.
void uniques_init (uniques_t *self, task_pool_t *tasks, uint64_t salt);
void uniques_clear (uniques_t *self);

//  Returns the key with a text in a group; all zeros if no task has it.
const unique_t *uniques_find (const uniques_t *self, uint32_t group, stint_bytes_t text);

//  uniques_add gives a key to a task that has none, and copies the text. uniques_remove
//  takes the key from a task that does not hold it.
void uniques_add (uniques_t *self, uint32_t group, stint_bytes_t text, uint32_t task);
void uniques_remove (uniques_t *self, uint32_t task);

//  Makes a task a holder of its key when the task is created or retried, and moves it to
//  the others when it ends.
void uniques_hold (uniques_t *self, const task_t *tasks, uint32_t task, bool holds);

#endif
