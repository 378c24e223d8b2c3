//  kind: tasks of a group with the same terms, and orders, whose tasks run one at a time
//  SPDX-License-Identifier: MPL-2.0
//
//  A kind is a number that stands for the terms of a task. Tasks without terms have kind 0.
//  All other terms are stored once for all tasks that share them, so that each task needs
//  only four bytes for its terms. Many keys with a few tasks each are common. Therefore a
//  kind is small: it refers to a key and to a wish, which has all terms except the key and
//  is stored once for all keys.

#ifndef BROKER_KIND_H
#define BROKER_KIND_H

#include "broker/core/state/account.h"
#include "broker/core/state/need_table.h"
#include "common/containers/stint_table.h"

//  The tasks of one group with the same --order, which run one after the other. While one
//  of them is ready, delayed or running, the others are blocked. Only a take with the
//  option `orders` (leases/state.h) can start several of them together. If the lease of the
//  first one ends early, that task waits again while the later ones still run.

typedef struct {
    uint64_t hash;                   //  Hash of group and text; 0 when the slot is free
    char text [TERMS_TEXT_MAX + 1];  //  Text of the order
    uint32_t uses;                   //  Wishes with this order
    uint32_t current;                //  Task that is ready or delayed; 0: none
    bool rotates;  //  The last task was taken with `orders`: the next one goes to the end
                   //  of its lane, so that no order starves the others
    task_members_t running;  //  The running tasks, by number
    task_list_t blocked;     //  The other tasks, by number
    uint64_t gate;           //  Block with the end of the previous task
    uint32_t link;           //  Next free slot
} order_t;

//  The terms of tasks of one group, without their key.

typedef struct {
    uint64_t hash;     //  Hash of group and terms; 0 when the slot is free
    terms_t terms;     //  Terms without the key; texts borrowed from the members below
    uint32_t uses;     //  Kinds with this wish
    uint32_t order;    //  Slot of the order; 0: none
    uint32_t need;     //  Slot of the need; 0: none, or it is dormant
    uint32_t account;  //  Slot of the account that pushed the tasks; 0: none
    char unique [TERMS_TEXT_MAX + 1];  //  Text of terms.unique
    uint8_t *texts;                    //  Other texts of the terms; null: none
    uint32_t dormant;                  //  Slot of the dormant need of ended tasks; 0: none
    uint32_t link;                     //  Next free slot
} wish_t;

typedef struct {
    uint64_t who;    //  Key and wish as one number; 0 when the slot is free
    uint32_t tasks;  //  Tasks of this kind
    uint32_t wish;   //  Slot of the wish; 0: none
    uint32_t key;    //  Slot of the key; 0: none
    uint32_t lane;   //  Slot of the lane for tasks of this kind
    uint32_t order;  //  Order of the wish
    uint32_t need;   //  Need of the wish
} kind_t;

_Static_assert(sizeof (kind_t) == 32, "no kind is in two lines of memory");

STINT_GROWING_TABLE_DEFINE (order_pool, order_t, hash, stint_index_mix, link);
STINT_GROWING_TABLE_DEFINE (wish_pool, wish_t, hash, stint_index_mix, link);
STINT_GROWING_DEFINE (kind_index, kind_t, who, stint_index_mix);
STINT_POOL_DEFINE (kind_pool, kind_t, lane);

typedef struct {
    kind_pool_t kinds;    //  All kinds
    kind_index_t index;   //  Kinds by key and wish, without those that a key remembers
    wish_pool_t wishes;   //  All wishes
    order_pool_t orders;  //  All orders
    accounts_t accounts;  //  Accounts of API keys
    uint64_t salt;        //  Salt of the hashes
} kinds_t;

//  Reserves address space for up to `capacity` kinds. Memory is used only as kinds are
//  created.
void kinds_init (kinds_t *self, uint32_t capacity, uint64_t salt);
void kinds_clear (kinds_t *self);

//  Returns the kind (a number) for the terms of a task, and adds the task to this kind.
//  `set` has the queues (lanes) of the group. The need of an `ended` task is dormant.
uint32_t kinds_open (kinds_t *self, lanes_t *lanes, needs_t *needs, lane_set_t *set,
                     uint32_t group, const terms_t *terms, bool ended);

//  Removes a task from its kind. A kind is deleted with its last task.
void kinds_close (kinds_t *self, lanes_t *lanes, needs_t *needs, lane_set_t *set,
                  uint32_t kind);

//  Returns the terms that a kind stands for, without the key.
static inline const terms_t *
kinds_terms (const kinds_t *self, uint32_t kind)
{
    return &self->wishes.pool [self->kinds.pool [kind].wish].terms;
}

//  Adds a task to the blocked tasks of an order.
void order_block (order_t *self, task_t *tasks, uint32_t task);

//  Adds a task to the running tasks of its order.
void order_run (order_t *self, task_t *tasks, uint32_t task);

#endif
