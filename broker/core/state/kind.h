//  kind: tasks of a group with the same terms, and orders, whose tasks run one at a time
//  SPDX-License-Identifier: MPL-2.0
//
//  A kind is a number that stands for the terms of a task, except for its key, its order
//  and its unique key. Tasks without terms have kind 0. The terms are stored once for all
//  tasks that share them. The three keys often differ for each task, so they have small
//  rows of their own, to which columns of the pool of tasks refer; the kind only says
//  which of them its tasks have.

#ifndef BROKER_KIND_H
#define BROKER_KIND_H

#include "broker/core/state/account.h"
#include "broker/core/state/need_table.h"
#include "broker/core/state/unique.h"
#include "common/containers/stint_table.h"

//  The tasks of one group with the same --order, which run one after the other. While one
//  of them is ready, delayed or running, the others are blocked. Only a take with the
//  option `orders` (leases/state.h) can start several of them together. If the lease of the
//  first one ends early, that task waits again while the later ones still run.

typedef struct {
    key_head_t head;         //  Group and text of the order
    uint32_t uses;           //  Tasks with this order
    uint32_t current;        //  Task that is ready or delayed; 0: none
    task_members_t running;  //  The running tasks, by number
    task_list_t blocked;     //  The other tasks, by number
    bool rotates;   //  The last task was taken with `orders`: the next one goes to the end
                    //  of its lane, so that no order starves the others
    uint64_t gate;  //  Block with the end of the previous task
} order_t;

typedef struct {
    uint64_t hash;      //  Hash of group and terms; 0 when the slot is free
    uint32_t tasks;     //  Tasks of this kind
    uint32_t lane;      //  Slot of the lane of these tasks; 0: each has a key, and its lane
    uint32_t need;      //  Slot of the need; 0: none, or it is dormant
    uint32_t dormant;   //  Slot of the dormant need of ended tasks; 0: none
    uint32_t account;   //  Slot of the account that pushed the tasks; 0: none
    bool keyed;         //  The tasks have a key
    bool ordered;       //  The tasks have an order
    bool unique;        //  The tasks have a unique key
    terms_t terms;      //  Terms without these three; texts borrowed from tables or `texts`
    uint8_t *texts;     //  Texts of the terms that no table has; null: none
    size_t text_bytes;  //  Memory that `texts` takes
} kind_t;

KEY_TABLE_DEFINE (order_pool, order_t);
STINT_GROWING_TABLE_DEFINE (kind_pool, kind_t, hash, stint_index_mix);

typedef struct {
    kind_pool_t kinds;    //  All kinds
    uint32_t *lane_of;    //  Lanes of the tasks that have a key, by the slot of the task
    uint32_t *order_of;   //  Orders of the tasks that have one, likewise
    task_t *tasks;        //  The pool of tasks
    uint64_t text_bytes;  //  Memory of the texts of all kinds
    uint32_t reserving;   //  Unfinished tasks whose end will reserve their unique key
    order_pool_t orders;  //  All orders
    uniques_t uniques;    //  All unique keys
    accounts_t accounts;  //  Accounts of API keys
    uint64_t salt;        //  Salt of the hashes
} kinds_t;

//  Reserves address space for the terms of all tasks of a pool, and adds columns to it.
//  Memory is used only as kinds and keys are created.
void kinds_init (kinds_t *self, task_pool_t *tasks, uint64_t salt);
void kinds_clear (kinds_t *self);

//  The tables that the terms of a task refer to.

typedef struct {
    lanes_t *lanes;   //  Lanes and keys of all groups
    needs_t *needs;   //  Needs of all groups
    lane_set_t *set;  //  Lanes of the task's group
} kind_tables_t;

//  Gives terms to a task that is in no lane and no order. They replace its present terms,
//  from which they may borrow texts; a unique key can only be kept or dropped. The need of
//  an `ended` task is dormant. Copies.
void kinds_set (kinds_t *self, const kind_tables_t *tables, task_t *task,
                const terms_t *terms, bool ended);

//  Gives a new task the terms of another one of its group, which has no unique key.
void kinds_copy (kinds_t *self, lanes_t *lanes, task_t *task, const task_t *like);

//  Deletes the terms of a task that is in no lane and no order.
void kinds_drop (kinds_t *self, const kind_tables_t *tables, task_t *task);

//  Returns the terms that a kind stands for, without key, order and unique key.
static inline const terms_t *
kinds_terms (const kinds_t *self, uint32_t kind)
{
    return &self->kinds.pool [kind].terms;
}

//  Returns the unique key of a task, which is empty if it has none. Borrows the text from
//  the task.
static inline stint_bytes_t
kinds_unique (const kinds_t *self, const task_t *task)
{
    if (!self->kinds.pool [task->kind].unique)
        return (stint_bytes_t){NULL, 0};
    uint32_t key = self->uniques.tasks [task - self->tasks].key;
    return key_table_text (&self->uniques.keys.table, key);
}

//  Adds a task to the blocked tasks of an order.
void order_block (order_t *self, task_t *tasks, uint32_t task);

//  Adds a task to the running tasks of its order.
void order_run (order_t *self, task_t *tasks, uint32_t task);

#endif
