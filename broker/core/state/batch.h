//  batch: a named set of tasks whose outcomes one client collects
//  SPDX-License-Identifier: MPL-2.0

#ifndef STATE_BATCH_H
#define STATE_BATCH_H

#include "broker/core/state/gone.h"
#include "broker/core/state/group_note.h"
#include "broker/core/state/task.h"
#include "common/containers/stint_table.h"

//  ---------------------------------------------------------------------------------
//  State flags of a batch, and the state of its pause

#define BATCH_LABELS_MAX 128                    //  Most bytes of the labels
#define BATCH_FLIGHT_MAX ((uint64_t) 16 << 20)  //  Bytes of results ahead of the cursor

//  State flags of a batch. A pause ends; a seal ends only when a parent is retried.

#define BATCH_SEALED 1u    //  The batch accepts no more tasks
#define BATCH_ABORTING 2u  //  Too many tasks are dead; the others are being cancelled
#define BATCH_ABORTED 4u   //  The tasks were cancelled. Tasks that are retried later run
#define BATCH_KEEPS 8u     //  Results are kept after they were collected
#define BATCH_PAUSED 16u   //  No task of the batch begins
#define BATCH_FLAGS 31u    //  All flags

//  The time of the last use, in a restored store, of a batch that no client has opened
//  since.
#define BATCH_RESTORED 0

//  When a batch was last used. room.h deletes the batches that were not used for the
//  longest time.

typedef struct {
    int64_t ended_at;      //  When the last task ended
    int64_t lost_at;       //  When a lost collector was last heard; 0: none
    stint_node_t node;     //  Link in the list of batches with, or without, tasks
    stint_node_t sibling;  //  Link in the list of batches of one group
} batch_age_t;

typedef struct {
    group_note_t note;     //  User that paused the batch; all zeros: not paused
    task_members_t aside;  //  Ready tasks removed from their lanes: see pause.h
    stint_node_t node;     //  Link in the list of batches that resume
} batch_pause_t;

//  Which ended tasks of a batch are kept after a client has collected their results: stored
//  as `stays` in a RECORD_COLLECTED.
#define BATCH_ALL_STAY 1
#define BATCH_FAILED_STAY 2  //  Dead and cancelled tasks

//  Returns true when a task in this state is kept after its result was collected.
static inline bool
batch_stays (uint64_t which, uint8_t state)
{
    return which == BATCH_ALL_STAY || (which == BATCH_FAILED_STAY && state != STINT_DONE);
}

//  ---------------------------------------------------------------------------------
//  Batches

typedef struct {
    uint64_t id;     //  Number of the batch; 0 when the slot is free
    uint64_t alias;  //  Number since a restore; 0: none. See batch_alias
    uint64_t key;    //  Hash of name and group; 0 when only the number is known
    char name [STINT_GROUP_MAX + 1];   //  Name, chosen by the client
    char owner [STINT_GROUP_MAX + 1];  //  API key that opened the batch; empty: none
    uint32_t group;                    //  Slot of the group
    int64_t opened;                    //  When the batch was opened
    int64_t at;                        //  When the batch was opened or last collected
    journal_place_t kept;              //  Location of the last full record
    stint_node_t kept_node;            //  Link in the list of all batches, by `kept`
    task_members_t outcomes;           //  Ended tasks that were not collected, by their end
    task_members_t passed;             //  Ended tasks that were collected and are kept
    uint32_t latest;                   //  Task last added to `outcomes`; 0: it was removed
    uint32_t held;         //  Tasks that the broker still has, ended ones included
    uint32_t old_dead;     //  Those of them that are dead and past keep_results
    uint64_t first, last;  //  All its tasks have numbers in this range
    uint32_t ready;        //  Tasks that are ready
    uint32_t running;      //  Tasks that workers have
    uint64_t pushed;       //  Tasks pushed into the batch
    uint64_t done;         //  Tasks that succeeded
    uint64_t dead;         //  Tasks that are dead
    uint64_t cancelled;    //  Tasks that were cancelled
    uint64_t again;        //  Ended tasks that were retried
    uint64_t most;         //  Dead tasks at which the batch aborts; 0: never
    uint32_t flags;        //  State flags: see above
    batch_age_t age;       //  Decides when the batch is deleted to make room
    gone_counts_t gone;    //  Its tasks that were deleted since the broker started
    batch_pause_t pause;   //  State of a pause, and the tasks set aside
    char labels [BATCH_LABELS_MAX + 1];  //  Labels, chosen by the client
    uint64_t collected;                  //  Cursor: outcomes up to this place are collected
    uint32_t collector;                  //  Session that collects; 0: none
    uint64_t request;                    //  Number of the collector's request
    uint64_t window;                     //  Most outcomes delivered ahead of the cursor
    uint64_t flight;                     //  Bytes of results delivered and not collected
    uint64_t delivered;                  //  Place of the last delivered outcome
    uint32_t next;            //  Task of the next outcome; 0 when no other has ended
    bool logged;              //  A client asked when and where the tasks run
    uint64_t parent;          //  Task whose step has created the batch: see steps/policy.h
    stint_node_t abort_node;  //  Link in the list of batches to be aborted
    stint_node_t news_node;   //  Link in the list of batches with new outcomes
    stint_node_t collect_node;  //  Link in the list of batches with a collector
} batch_t;

STINT_LIST_DEFINE (batch_kept, batch_t, kept_node);
STINT_LIST_DEFINE (batch_aborts, batch_t, abort_node);
STINT_LIST_DEFINE (batch_news, batch_t, news_node);
STINT_LIST_DEFINE (batch_collecting, batch_t, collect_node);
STINT_LIST_DEFINE (batch_ages, batch_t, age.node);
STINT_LIST_DEFINE (batch_siblings, batch_t, age.sibling);
STINT_LIST_DEFINE (batch_resumes, batch_t, pause.node);
STINT_INDEX_DEFINE (batch_names, batch_t, key, stint_index_mix);
STINT_TABLE_DEFINE (batch_pool, batch_t, id, stint_index_next);

typedef struct {
    batch_pool_t batches;           //  All batches, by slot
    stint_index_t aliases;          //  Batches by alias
    batch_names_t names;            //  Batches by name and group
    batch_kept_t kept;              //  Batches by location of their record, oldest first
    batch_news_t news;              //  Batches with outcomes to deliver
    batch_collecting_t collecting;  //  Batches that have a collector
    batch_aborts_t aborts;          //  Batches whose tasks are to be cancelled
    batch_resumes_t resumes;        //  Batches whose tasks go back in line
    batch_ages_t empty, full;       //  Batches without and with tasks, oldest first
    uint32_t paused;                //  Number of paused batches
    uint64_t next_id;               //  Number of the next batch
    uint64_t salt;                  //  Salt of the hashes of names
} batches_t;

void batches_init (batches_t *self, uint32_t capacity, uint64_t salt);
void batches_clear (batches_t *self);
//  Return the slot of a batch by its number or name; 0 when the batch does not exist.
uint32_t batches_find (const batches_t *self, uint64_t id);
uint32_t batches_find_name (const batches_t *self, uint32_t group, stint_bytes_t name);

//  Returns the slot of the batch with a number, and creates the batch if necessary.
uint32_t batches_ensure (batches_t *self, uint64_t id);
//  Sets the name and group of a batch, and the parent that its name implies.
void batches_name (batches_t *self, uint32_t slot, uint32_t group, stint_bytes_t name);

//  Returns TASK if a name has the form TASK.STEP.BATCH and BATCH is `id`, or else 0. Only a
//  step gets such a batch. Its name is the durable link to the parent, because the step may
//  be deleted while the programs of its children still run.
uint64_t batch_parent_in_name (stint_bytes_t name, uint64_t id);

//  batches_hold adds tasks with numbers in a row; batches_remove deletes an empty batch.
void batches_hold (batches_t *self, uint32_t slot, uint64_t first, uint32_t count);
void batches_remove (batches_t *self, uint32_t slot);

//  Works like tasks_skip, but also skips numbers outside a batch, unless that has slot 0.
uint64_t batch_skip (const batch_t *self, const tasks_t *tasks, uint64_t id, uint64_t end);

//  Returns true when the batch is sealed and all of its tasks have ended.
bool batch_complete (const batch_t *self);

//  Returns true when all ended tasks have succeeded.
bool batch_well (const batch_t *self);

//  Returns true while the batch must keep all results: for keep_ms after it is complete.
bool batch_keeps (const batch_t *self, int64_t now, uint64_t keep_ms);

//  Returns true when so many tasks are dead that the batch cancels its other tasks.
static inline bool
batch_aborted (const batch_t *self)
{
    return (self->flags & (BATCH_ABORTING | BATCH_ABORTED))
           || (self->most > 0 && self->dead >= self->most);
}

//  Return how many tasks have ended, and how many ends there were, also before retries.
uint64_t batch_ended (const batch_t *self);
uint64_t batch_places (const batch_t *self);

//  Adds an ended task to the results of the batch, at the place in the task's `holder`.
void batches_end (batches_t *self, task_t *tasks, uint32_t task);

//  Removes a deleted task from the batch and its results.
void batches_forget (batches_t *self, task_t *tasks, uint32_t task);

//  Removes a retried task from the results of the batch. Its place there stays empty.
void batches_reopen (batches_t *self, task_t *tasks, uint32_t task);

//  Subtracts the end of a retried task from the counts, when the task itself is unknown.
void batches_uncount (batches_t *self, uint32_t slot, uint64_t state);

//  Moves the cursor up to which a client has collected the results of the batch.
void batches_advance (batches_t *self, uint32_t slot, uint64_t cursor);

//  Makes a session the collector of the batch's results; session 0: no collector. Results
//  after the cursor are sent again to the new collector.
void batches_collect (batches_t *self, uint32_t slot, uint32_t session, uint64_t request,
                      uint64_t window);

//  Updates whether the batch is in the list of batches with results to send.
void batches_update (batches_t *self, uint32_t slot);

//  Moves collected tasks that must be kept, up to a cursor, from `outcomes` to `passed`.
void batches_pass (batches_t *self, task_t *tasks, uint32_t slot, uint64_t cursor);

//  Returns what the full record of a batch has in common with that of its opening.
static inline record_batch_t
batch_opening (const record_kept_batch_t *full)
{
    return (record_batch_t){full->head,     .batch = full->batch, .group = full->group,
                            .at = full->at, .name = full->name,   .owner = full->owner};
}

//  Writes the full state of a batch into a record.
void batches_describe (const batches_t *self, uint32_t slot, record_kept_batch_t *record);

//  Puts the batch on the list of batches to be aborted if too many of its tasks are dead.
void batches_limit (batches_t *self, uint32_t slot);

//  Advances to the next result to send. Sets `task` to the task with this result, or to 0
//  when the task was retried since. Returns false when no result can be sent.
bool batches_deliver (batches_t *self, const task_t *tasks, uint32_t slot, uint32_t *task);

//  ---------------------------------------------------------------------------------
//  The number by which clients name a batch since a restore
//
//  A client that collected a batch before a restore may have received outcomes that the
//  backup does not have. If it acknowledged them now, the broker would delete others in
//  their places, which no client has received. The broker therefore gives the batch another
//  number, its alias, to the first client that opens the batch after the restore. COLLECT
//  takes only this one. All other commands take both numbers.

//  Sets the alias of a batch; 0 removes it.
void batch_alias_set (batches_t *self, uint32_t slot, uint64_t alias);

//  Returns the slot of a batch by a number that a client may have for it; 0: no such batch.
uint32_t batch_alias_find (const batches_t *self, uint64_t number);

//  Returns the number that a client gets when it opens the batch.
static inline uint64_t
batch_alias (const batch_t *self)
{
    return self->alias ? self->alias : self->id;
}

#endif
