//  group: named queues of tasks, with their settings and counts
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_GROUP_H
#define BROKER_GROUP_H

#include "broker/core/state/demand.h"
#include "broker/core/state/ends.h"
#include "broker/core/state/gone.h"
#include "broker/core/state/group_note.h"
#include "broker/core/state/histogram.h"
#include "broker/core/state/kind.h"
#include "broker/core/state/prefer_table.h"
#include "broker/core/state/state_limits.h"
#include "broker/core/state/streak.h"
#include "broker/core/state/usual.h"
#include "common/proto/stint_metrics.h"

#define GROUP_METRIC(name, ...) uint64_t name;

typedef struct {
    uint64_t key;                     //  Hash of the name; 0 when only the number is known
    char name [STINT_GROUP_MAX + 1];  //  Name; empty when only the number is known
    journal_place_t kept;             //  Location of the last full record
    stint_node_t kept_node;           //  Link in the list of all groups, by `kept`
    stint_node_t run_node;            //  Link in the list of groups that can start tasks
    record_settings_t settings;       //  Settings of the group; 0: the broker's default
    journal_place_t description;      //  Location of the description; block 0: none
    journal_place_t
        dead_name;          //  Location of the name of `dead_letters`, in the same record
    uint64_t version;       //  Version of the description, a fence; 0: none
    uint64_t dead_letters;  //  groups_key of the group that the description names; 0: none
    lane_set_t lanes;       //  Lanes of ready tasks
    uint32_t aside;         //  Ready tasks in no lane: see pause.h
    uint32_t paused_ready;  //  Ready tasks of paused batches, in lanes or not
    uint32_t levels;        //  Bit for each priority with runnable lanes without a need
    lane_turns_t turns [TERMS_PRIORITIES];  //  Runnable lanes without a need, by priority
    need_met_t met;                         //  Needs with runnable lanes and free workers
    prefer_group_t prefers;                 //  Tasks that prefer workers
    ends_t ends;                            //  Ended tasks
    gone_cut_t cuts [2];            //  Latest evictions: of other tasks, and of dead ones
    uint32_t sweep_place;           //  Index in the heap of groups by `sweep_at`
    int64_t sweep_at;               //  No ended task is due for deletion before this time
    stint_list_t batches;           //  Batches of the group
    stint_node_t age_node;          //  Link in the list of all groups, by last use
    uint32_t counts [TASK_STATES];  //  Tasks by state
    uint64_t bytes;                 //  Bytes of all payloads and results
    uint64_t unfinished_bytes;      //  Those of the payloads of unfinished tasks
    stint_list_t waiting;           //  Subscriptions of workers with free slots
    stint_list_t takes;             //  Waiting takes, oldest first: see leases/state.h
    uint64_t asked;                 //  Tasks that these takes ask for
    uint32_t offering;              //  How many of these takes have offers
    bool untried;                   //  One of those may meet a need with runnable lanes
    int64_t taken_at;         //  When a take last began, or ended without tasks; 0: never
    task_list_t leased;       //  Tasks with timed leases, in the order of their starts
    stint_list_t held_back;   //  Subscriptions of workers whose breaker is open
    stint_node_t holds_node;  //  Link in the list of groups with held-back workers
    uint32_t failing;      //  Sum of failure rates of workers not held back: see breaker.h
    uint32_t failers;      //  Number of workers in `failing` with a rate above 0
    uint32_t subscribers;  //  Sessions that serve the group, drained ones included
    uint32_t workers;      //  Workers that take tasks
    uint64_t slots;        //  Slots of the workers in `workers`
    uint64_t prefetch;     //  Those of them that only hold tasks, and run none
    uint64_t shares;       //  The group's share of these slots, in SUBSCRIPTION_SHARES
    demand_t demand;       //  Estimates how many slots the group needs
    int64_t manned_at;     //  When the first of the present workers or takes came
    int64_t served_at;     //  Without workers: when the last one was heard
    char served_by [STINT_GROUP_MAX + 1];  //  Name of the last one; empty: none
    METRICS_OF_GROUP (GROUP_METRIC)
    streak_t streak;              //  Attempts of which nearly all have failed
    group_full_t full;            //  The last task that was refused for lack of room
    histogram_t waited;           //  How long tasks could start until they did, in ms
    histogram_t ran;              //  How long attempts ran, in ms
    usual_t usual;                //  How long the last successful attempts ran
    uint32_t longest;             //  Slot of the task that has run longest: see query.c
    uint64_t longest_fence;       //  Fence of its attempt
    uint64_t named;               //  First task of the last push that depends on the group
    uint64_t denied;              //  Last task whose program may not record steps; 0: none
    uint64_t unread_task;         //  Last task that has ended with unread messages; 0: none
    journal_place_t unread_kept;  //  Location of the record with `unread`
    uint32_t skipped;             //  Slot of the step that an attempt has skipped last
    group_note_t note;            //  User that paused or drained the group, and the reason
    rate_t bucket;                //  Token bucket of the group's rate limit
    bool rated;                   //  The group or its keys have a rate limit
    task_list_t suspects;         //  Ready tasks that must run alone
    uint64_t trial;               //  Suspect that was last let in for takes
    stint_node_t suspect_node;    //  Link in the list of groups with suspects
    task_list_t retries;          //  Delayed tasks that wait for the retry budget
    stint_node_t retry_node;      //  Link in the list of groups with waiting retries
    int64_t budget_at;            //  When the last retry was paid from the budget
    uint32_t budget;              //  Retry budget: see budget.h
    uint32_t reserved;            //  Session last reserved for suspects
    bool recording;               //  It was created with task records
    bool used;                    //  The slot is in use
} group_t;

STINT_LIST_DEFINE (group_kept, group_t, kept_node);
STINT_LIST_DEFINE (group_runs, group_t, run_node);
STINT_LIST_DEFINE (group_suspects, group_t, suspect_node);
STINT_LIST_DEFINE (group_retries, group_t, retry_node);
STINT_LIST_DEFINE (group_holds, group_t, holds_node);
STINT_LIST_DEFINE (group_ages, group_t, age_node);
STINT_INDEX_DEFINE (group_index, group_t, key, stint_index_mix);
STINT_POOL_DEFINE (group_pool, group_t);
STINT_HEAP_DEFINE (group_dry, group_t, bucket.wake, bucket.place);
STINT_HEAP_DEFINE (group_sweeps, group_t, sweep_at, sweep_place);

typedef struct {
    group_pool_t groups;         //  All groups; the slot is the number in the journal
    group_index_t index;         //  Groups by name
    group_kept_t kept;           //  Groups by location of their record, oldest first
    group_runs_t runnable;       //  Groups with runnable tasks and free workers
    group_retries_t retrying;    //  Groups with retries that wait: see budget.h
    group_suspects_t suspected;  //  Groups with suspects: see quarantine.h
    group_holds_t holding;       //  Groups that hold workers back: see breaker.h
    group_ages_t ages;           //  All groups, the least recently used first
    group_sweeps_t sweeps;       //  All groups, by `sweep_at`: see retention.h
    lanes_t lanes;               //  Lanes of all groups
    kinds_t kinds;               //  Kinds of tasks of all groups
    needs_t needs;               //  Needs of tasks of all groups
    prefers_t prefers;           //  Preferred workers of tasks of all groups
    group_dry_t dry;             //  Groups without a token, by the time of the next one
    lane_bucket_dry_t dry_keys;  //  Empty buckets of keys, by the time of the next token
    uint32_t ended;              //  Ended tasks of all groups
    uint32_t hand;               //  Bucket at which the next search for full ones begins
    record_settings_t defaults;  //  Default settings
    state_presets_t presets;     //  Which of them are not configured
    bool keeps_dead;             //  The preset of keep_dead holds in this store; durable
    uint64_t salt;               //  Salt of the hashes of names
} groups_t;

//  Reserves address space for `capacity` groups, the tasks of a pool and `sessions`
//  workers. Adds columns to that pool.
void groups_init (groups_t *self, uint32_t capacity, task_pool_t *tasks, uint32_t sessions,
                  const record_settings_t *defaults, uint64_t salt);
void groups_clear (groups_t *self);

//  Returns the slot of the group with a name, or 0.
uint32_t groups_find (const groups_t *self, stint_bytes_t name);

//  Returns the hash of the name of a group, which need not exist; 0 for an empty name.
uint64_t groups_key (const groups_t *self, stint_bytes_t name);

//  Returns the slot that the next new group gets, or 0 when the table is full.
uint32_t groups_next (const groups_t *self);

//  Creates a group without a name in a slot, if the slot is free. A recovery may find tasks
//  of a group before the record of the group.
void groups_ensure (groups_t *self, uint32_t slot);

//  Sets the name of the group in a slot.
void groups_name (groups_t *self, uint32_t slot, stint_bytes_t name);

//  Returns the record of a new group, which borrows the name. Its `group` is groups_next.
record_group_t groups_describe_new (const groups_t *self, stint_bytes_t name);

//  Writes the full state of a group into a record, which borrows the texts of the group.
void groups_describe (const groups_t *self, uint32_t slot, record_group_t *record);

//  Deletes a group without tasks.
void groups_remove (groups_t *self, uint32_t slot);

//  Sets the time at which the ended tasks of a group are checked next; 0: in the next
//  sweep.
void groups_sweep_at (groups_t *self, uint32_t slot, int64_t at);

//  Returns how many tasks the group has, ended ones included.
uint32_t group_held (const group_t *self);

//  Returns how many ended tasks the group has.
static inline uint32_t
group_ended (const group_t *self)
{
    return self->counts [STINT_DONE] + self->counts [STINT_DEAD]
           + self->counts [STINT_CANCELLED];
}

//  Returns how many ready tasks of the group wait for a worker.
static inline uint32_t
group_in_line (const group_t *self)
{
    return self->counts [STINT_READY] - self->aside;
}

//  Returns the settings of a group, with defaults for settings that the group does not set.
record_settings_t groups_settings (const groups_t *self, uint32_t slot);

//  Returns one setting of a group, or its default, without copying all settings.
#define GROUPS_SETTING(self, slot, name)                                                   \
    ((self)->groups.pool [slot].settings.name ? (self)->groups.pool [slot].settings.name   \
                                              : (self)->defaults.name)

//  Return true if a user has set keep_results or keep_dead, for a group or for all.
static inline bool
groups_have_keep_results (const groups_t *self, uint32_t slot)
{
    return self->groups.pool [slot].settings.keep_results || !self->presets.keep_results;
}

static inline bool
groups_have_keep_dead (const groups_t *self, uint32_t slot)
{
    return self->groups.pool [slot].settings.keep_dead
           || (self->defaults.keep_dead && !self->presets.keep_dead);
}

//  Returns true if keep_results holds for the dead tasks of a group too. Before keep_dead
//  existed it always did, so the preset of keep_dead overrides neither a user's
//  keep_results nor the behavior of an older store.
static inline bool
groups_keep_alike (const groups_t *self, uint32_t slot)
{
    return !groups_have_keep_dead (self, slot)
           && (!self->keeps_dead || !self->defaults.keep_dead
               || groups_have_keep_results (self, slot));
}

//  Returns how long a group keeps its dead tasks, or its other ended tasks.
static inline int64_t
groups_retention (const groups_t *self, uint32_t slot, bool dead)
{
    return (int64_t) (dead && !groups_keep_alike (self, slot)
                          ? GROUPS_SETTING (self, slot, keep_dead)
                          : GROUPS_SETTING (self, slot, keep_results));
}

//  Returns true if the tasks of a group get records. The default holds only for a group
//  that was created with records, so that an upgrade keeps no payloads that nobody has
//  asked for.
static inline bool
groups_keep_records (const groups_t *self, uint32_t slot)
{
    const group_t *group = &self->groups.pool [slot];
    return (group->recording || group->settings.records)
           && GROUPS_SETTING (self, slot, records) == STINT_YES;
}

//  Returns how many more tasks of the group may start now: max_running less its running
//  tasks, or 0 while the group is paused or its rate limit allows no start.
uint64_t groups_room (const groups_t *self, uint32_t slot);

#endif
