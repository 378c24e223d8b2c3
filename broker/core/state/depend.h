//  depend: dependencies between tasks, and of tasks on batches
//  SPDX-License-Identifier: MPL-2.0
//
//  A waiter is a task with dependencies. A waiter is kept until its task has succeeded or
//  is deleted, also after the dependencies have ended: then the broker still knows whose
//  results the task may read, and what the task depends on when it is retried. A source is
//  a task or batch that other tasks depend on, identified by its key (after.h); during a
//  recovery, the record of a source may follow later. An edge is one dependency of a waiter
//  (a task) on a source (a task or batch).
//
//  The end of a source only updates a counter in each of its waiters, about 10 ns each.
//  Tasks whose dependencies have all ended are put on a list. The core makes the tasks in
//  this list ready some at a time, so that a million of them do not delay its heartbeats.
//
//  A task that was cancelled because of a source stays linked to it. When the source is
//  retried, the core brings these tasks back, also some at a time.

#ifndef BROKER_DEPEND_H
#define BROKER_DEPEND_H

#include "broker/core/journal/after.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_table.h"
#include "common/text/stint_words.h"

typedef struct {
    uint32_t waiter;    //  Slot of the waiter; 0 when the slot is free
    uint32_t source;    //  Slot of the source
    uint32_t next;      //  The waiter's next edge
    bool met;           //  The source has ended
    stint_node_t node;  //  Link in one of the lists of the source
} edge_t;

typedef struct {
    uint64_t key;            //  Key of the task or batch; 0 when the slot is free
    stint_list_t waiting;    //  Edges whose source has not ended
    stint_list_t cancelled;  //  Edges of tasks that were cancelled because of the source
    stint_list_t skipped;    //  The same, if the source's last retry has skipped them
    uint32_t edges;          //  Number of edges
} source_t;

typedef struct {
    uint64_t id;        //  Number of the task; 0 when the slot is free
    uint64_t broken;    //  Key of the first source without success; 0: none. Of an ended
                        //  task: of the source because of which it was cancelled
    uint64_t gate;      //  Block with the end of its last source
    int64_t released;   //  When its dependencies stopped blocking the task; 0: not since
                        //  the start of the broker
    uint32_t first;     //  First edge of the waiter
    uint32_t last;      //  Last edge of the waiter
    uint32_t waiting;   //  Edges whose source has not ended
    uint32_t when;      //  Condition, an after_when_t
    stint_node_t node;  //  Link in the list of doomed, freed, held or revived waiters
    bool rests;         //  The task has ended without success
    bool held;          //  It is in the list of held waiters
    bool skipped;       //  Its edge to `broken` is in the source's list `skipped`
} waiter_t;

STINT_LIST_DEFINE (edge_list, edge_t, node);
STINT_LIST_DEFINE (waiter_list, waiter_t, node);
STINT_POOL_DEFINE (edge_pool, edge_t);
STINT_GROWING_TABLE_DEFINE (source_pool, source_t, key, stint_index_mix);
STINT_GROWING_TABLE_DEFINE (waiter_pool, waiter_t, id, stint_index_next);

typedef struct {
    edge_pool_t edges;
    source_pool_t sources;
    waiter_pool_t waiters;
    stint_list_t doomed;  //  Waiters that can never run and are to be cancelled
    stint_list_t freed;   //  Waiters without unfinished sources, to be released
    stint_list_t held;    //  Freed waiters that wait for cancelled programs: see clean_up.h
    stint_list_t revived;  //  Waiters whose tasks were cancelled, and are to be retried
} depends_t;

//  Reserves address space for up to `capacity` waiters and as many edges. Memory is used
//  only as they are created.
void depends_init (depends_t *self, uint32_t capacity, uint64_t salt);
void depends_clear (depends_t *self);

//  depends_find returns the slot of the waiter for a task, and depends_source the slot of
//  the source with a key; 0 when it does not exist.
uint32_t depends_find (const depends_t *self, uint64_t id);
uint32_t depends_source (const depends_t *self, uint64_t key);

//  Creates a waiter for a task, from a valid array of dependencies; the table must have
//  room. Returns its slot.
uint32_t depends_open (depends_t *self, uint64_t id, const after_t *after);

//  Deletes a waiter.
void depends_close (depends_t *self, uint32_t waiter);

//  Suspends the dependencies of a task that has ended without success, until the task is
//  retried.
void depends_rest (depends_t *self, uint32_t waiter);

//  Writes the reason with which a task is cancelled because of a source.
void depends_say (stint_words_t *out, uint64_t key);

//  Links a cancelled task to the source that the reason of its end names. Does nothing when
//  the task was cancelled for another reason.
void depends_blame (depends_t *self, uint32_t waiter, stint_bytes_t reason);

//  Puts the tasks that were cancelled because of a source on the list of tasks to retry.
void depends_revive (depends_t *self, uint64_t key);

//  depends_skip hides a cancelled task from depends_revive, until depends_retried is called
//  for the source because of which it was cancelled.
void depends_skip (depends_t *self, uint64_t id);
void depends_retried (depends_t *self, uint64_t key);

//  Removes a task that begins from the list of tasks whose dependencies have ended.
void depends_start (depends_t *self, uint32_t waiter);

//  Returns true when the dependencies of a task allow it to run.
bool depends_met (const depends_t *self, uint32_t waiter);

//  Returns true while a task must not become ready because of its dependencies. After the
//  last dependency has ended, this remains true until the core has released the task.
bool depends_blocks (const depends_t *self, uint32_t waiter);

//  Marks a task or batch that others depend on as ended, with or without success. `gate` is
//  the journal block with the record of this end.
void depends_meet (depends_t *self, uint64_t key, bool well, uint64_t gate);

//  Removes the first task from one of the lists `freed` and `revived`. Returns this task,
//  or 0 when the list is empty.
uint64_t depends_take (depends_t *self, stint_list_t *list);

//  depends_hold moves the first waiter from `freed` to `held`, depends_free_held all back.
void depends_hold (depends_t *self);
void depends_free_held (depends_t *self);

//  Writes the dependencies of a task in the format of the journal.
void depends_pack (const depends_t *self, uint32_t waiter, stint_writer_t *out);

#endif
