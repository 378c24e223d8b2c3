//  prefer_table: the words that ready tasks prefer, and the workers that offer them
//  SPDX-License-Identifier: MPL-2.0
//
//  A ready task with --prefers is in the queue of its key and priority, like any other
//  task. It is also in the list of each word that it prefers, where the workers that offer
//  the word find it at once, however many tasks are before it. So no task is moved or
//  looked at while it waits for a preferred worker. Only when another worker reaches the
//  task at the front of the queue does the task leave the queue, and it returns to the
//  front when its time to wait is over: see group_prefers.h.
//
//  None of this is durable: it is restored when the tasks become ready in a replay.

#ifndef BROKER_PREFER_TABLE_H
#define BROKER_PREFER_TABLE_H

#include "broker/core/journal/terms.h"
#include "common/containers/stint_heap.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_table.h"

#define PREFER_WORDS_MAX (1u << 18)  //  Most words of all groups; others have no effect
#define PREFER_LINKS 4               //  Words for each task, on average over all tasks
#define PREFER_OFFERS 32             //  The same for the offers of each session

//  A word that tasks of a group prefer, or that workers of the group offer.

typedef struct {
    uint64_t hash;                          //  Hash of group and word; 0 when free
    uint32_t group;                         //  Slot of the group
    uint32_t levels;                        //  Bit for each priority with tasks
    stint_list_t tasks [TERMS_PRIORITIES];  //  Tasks that prefer the word, by priority
    uint32_t offers;    //  Connected workers of the group that offer the word
    stint_list_t free;  //  The free workers among them
    stint_node_t node;  //  Link in the list of the group's matches, or of resting words
    stint_node_t left_node;  //  Link in the list of words that all workers have left
    uint32_t left;           //  Tasks of `left_level` that are not yet told about that
    uint32_t found;          //  Link of a task that the search for the word may not reach
    uint8_t left_level;      //  Priority whose tasks are being told
    bool rests;              //  The free workers could not run the tasks: look again later
} prefer_word_t;

//  The link between a task and a word that it prefers.

typedef struct {
    uint32_t task;      //  Slot of the task
    uint32_t word;      //  Slot of the word
    stint_node_t node;  //  Link in the list of the word
    uint32_t next;      //  Next link of the same task
} prefer_link_t;

//  A ready task that prefers some words. Its slot is in the task's `holder`.

typedef struct {
    int64_t until;   //  When the task stops to wait for a preferred worker
    uint32_t task;   //  Slot of the task
    uint32_t first;  //  First link to a word
    uint32_t place;  //  Index in the heap of tasks that have left their queue
    bool aside;      //  The task has left its queue
} prefer_task_t;

//  A word that a worker offers to one of its groups.

typedef struct {
    uint32_t subscription;  //  Subscription of the worker to the group
    uint32_t word;          //  Slot of the word
    stint_node_t node;      //  Link in the list of free workers of the word
    uint32_t next;          //  Next offer of the same worker
} prefer_offer_t;

STINT_LIST_DEFINE (prefer_links, prefer_link_t, node);
STINT_LIST_DEFINE (prefer_free, prefer_offer_t, node);
STINT_LIST_DEFINE (prefer_matches, prefer_word_t, node);
STINT_LIST_DEFINE (prefer_left, prefer_word_t, left_node);
STINT_HEAP_DEFINE (prefer_waits, prefer_task_t, until, place);
STINT_GROWING_TABLE_DEFINE (prefer_word_pool, prefer_word_t, hash, stint_index_mix);
STINT_POOL_DEFINE (prefer_link_pool, prefer_link_t);
STINT_POOL_DEFINE (prefer_task_pool, prefer_task_t);
STINT_POOL_DEFINE (prefer_offer_pool, prefer_offer_t);

//  The preferred words of one group.

typedef struct {
    prefer_matches_t matches;  //  Words with ready tasks and free workers
    uint32_t aside;            //  Tasks that have left their queue
} prefer_group_t;

typedef struct {
    prefer_word_pool_t words;    //  All words
    uint32_t words_max;          //  Most words; at most PREFER_WORDS_MAX
    prefer_link_pool_t links;    //  All links between tasks and words
    prefer_task_pool_t tasks;    //  Ready tasks that prefer words
    prefer_offer_pool_t offers;  //  All offers
    prefer_waits_t waits;        //  Tasks that have left their queue, by `until`
    prefer_matches_t resting;    //  Words whose free workers could not run the tasks
    int64_t rested_at;           //  When the first of them began to rest
    prefer_left_t left;          //  Words that the last worker has left
    int64_t now;                 //  Current time; 0 during a recovery
    uint64_t salt;               //  Salt of the hashes
} prefers_t;

//  Reserves address space for `tasks` ready tasks and the offers of `sessions` workers.
void prefers_init (prefers_t *self, uint32_t tasks, uint32_t sessions, uint64_t salt);
void prefers_clear (prefers_t *self);

//  Returns the slot of a word, and creates the word if necessary; 0 when there are too many
//  words. prefers_close deletes a word that no task prefers and no worker offers.
uint32_t prefers_open (prefers_t *self, uint32_t group, stint_bytes_t text);
void prefers_close (prefers_t *self, uint32_t word);

//  Sets the time after a recovery. The tasks begin to wait for their workers anew.
void prefers_start (prefers_t *self, int64_t now);

#endif
