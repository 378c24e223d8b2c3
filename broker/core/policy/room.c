//  room: deletes the oldest entries that are no longer needed when a table is full
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/room.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/evictable.h"
#include "broker/core/policy/gone.h"
#include "broker/core/policy/memory_budget.h"
#include "broker/core/policy/needed.h"
#include "broker/core/policy/session_end.h"
#include "broker/core/policy/victim.h"
#include "broker/core/state/group_rates.h"
#include "broker/core/steps/policy.h"

#define BATCH_LOOKS 256   //  Most batches of a list checked for one that can be deleted
#define GROUP_LOOKS 1024  //  Most groups checked for one that can be deleted
#define STORE_SHARE 16  //  Part of the store that is tight, and that ended tasks keep: 1/16
#define RUN_TASKS 512   //  Most tasks evicted at once, if no request waits for that
#define MEMORY_RETRY_MS 100  //  Time after a search that found no task to evict

//  ---------------------------------------------------------------------------------
//  Tasks

static bool
s_evict_for_broker (core_t *core, int64_t now, ranking_by_t by, gone_t cause)
{
    uint32_t task = victim_choose (core, now, by, evictable_find);
    if (task)
        gone_delete (core, now, task, cause);
    return task != 0;
}

static bool
s_evict_for_group (core_t *core, int64_t now, uint32_t slot, gone_t cause)
{
    uint32_t task = evictable_find (core, now, slot, false);
    if (!task)
        task = evictable_find (core, now, slot, true);
    if (task)
        gone_delete (core, now, task, cause);
    return task != 0;
}

static void
s_evict_producer (core_t *core)
{
    const producers_t *producers = &core->producers;
    uint32_t slot = producers->left.head ? producers->left.head : producers->idle.head;
    const producer_t *oldest = &producers->producers.pool [slot];
    core->totals.evicted_producers += !oldest->left;
    apply_now (core, &RECORD (PRODUCER_GONE, .producer = oldest->id).head);
}

static uint64_t
s_above (uint64_t value, uint64_t most)
{
    return value > most ? value - most : 0;
}

//  Returns true if a group is within its own limits after a push, or evictions can bring it
//  there. If the push needs the bytes of more tasks than one request may evict, that many
//  are evicted at once, so that the push succeeds when it has been repeated.

static bool
s_has_own_room (core_t *core, int64_t now, evictable_lack_t lack, uint64_t count,
                uint64_t bytes)
{
    const group_t *group = row_group (core, lack.group);
    uint64_t max_bytes = GROUPS_SETTING (&core->groups, lack.group, max_bytes);
    uint64_t max_tasks = GROUPS_SETTING (&core->groups, lack.group, max_tasks);
    lack.tasks = s_above (group_held (group) + count, max_tasks);
    lack.bytes = s_above (group->bytes + bytes, max_bytes);
    if (lack.tasks == 0 && lack.bytes == 0)
        return true;
    if (!lack.group || lack.tasks > group_ended (group)
        || group->unfinished_bytes + bytes > max_bytes)
        return false;
    evictable_count_t found = evictable_count (core, now, lack);
    gone_t cause = lack.tasks > 0 ? GONE_FOR_MAX_TASKS : GONE_FOR_MAX_BYTES;
    for (int evicted = 0; found == EVICTABLE_SMALL && evicted < EVICTABLE_TASKS; evicted++)
        s_evict_for_group (core, now, lack.group, cause);
    return found == EVICTABLE_ENOUGH;
}

bool
room_for_tasks (core_t *core, int64_t now, uint32_t slot, const stint_message_t *push,
                uint64_t bytes)
{
    uint64_t count = push->list_count;
    evictable_lack_t lack = {.group = slot};
    lack.batch = push->batch ? batches_find (&core->batches, push->batch) : 0;
    memory_for_t purpose =
        row_batch (core, lack.batch)->parent ? MEMORY_FOR_NEXT_STEP : MEMORY_FOR_PUSH;
    if (!memory_budget_has_tasks (core, purpose, count, bytes))
        return false;
    if (!s_has_own_room (core, now, lack, count, bytes)
        && !children_pass (core, lack.batch, slot))
        return false;
    uint64_t held = core->tasks.tasks.count;
    lack.group = 0;
    lack.tasks = s_above (held + count, core->limits.tasks);
    return held + count <= core->tasks.tasks.capacity
           && (lack.tasks == 0 || evictable_count (core, now, lack) == EVICTABLE_ENOUGH);
}

const char *
room_note_full (core_t *core, int64_t now, uint32_t slot, uint64_t count, uint64_t bytes)
{
    group_t *group = row_group (core, slot);
    const record_settings_t settings = groups_settings (&core->groups, slot);
    const char *limit = "limits/tasks";
    if (!memory_budget_has_tasks (core, MEMORY_FOR_PUSH, count, bytes))
        limit = stint_full_row (STINT_FULL_MEMORY)->setting;
    else if (group_held (group) + count > settings.max_tasks)
        limit = "max_tasks";
    else if (group->bytes + bytes > settings.max_bytes)
        limit = "max_bytes";
    if (slot)
        group->full = (group_full_t){now, limit};
    return limit;
}

//  Returns true while a client may still repeat its last push, because it missed the
//  answer. The time in which no broker was running does not count.

static bool
s_may_push_again (const core_t *core, int64_t now, const producer_t *producer)
{
    return producer->at + ROOM_PUSH_MS > now || core->started_at + ROOM_PUSH_MS > now;
}

//  Returns true when the record of a client's last pushes can be deleted to make room for
//  another client.

static bool
s_has_spare_producer (const core_t *core, int64_t now)
{
    const producers_t *producers = &core->producers;
    return producers->left.head
           || !s_may_push_again (core, now,
                                 &producers->producers.pool [producers->idle.head]);
}

bool
room_make_memory (core_t *core, int64_t now)
{
    if (now < core->memory.evict_at)
        return false;
    for (int evicted = 0; evicted < RUN_TASKS; evicted++) {
        if (!memory_budget_evicts (core))
            return false;
        if (!s_evict_for_broker (core, now, memory_budget_ranks_by (core),
                                 GONE_FOR_MEMORY)) {
            core->memory.evict_at = now + MEMORY_RETRY_MS;
            return false;
        }
    }
    return true;
}

//  Evicts one task if a group or the broker has too many. Returns true if it has.

static bool
s_evict_surplus (core_t *core, int64_t now, uint32_t slot)
{
    const group_t *group = row_group (core, slot);
    if (slot && group_held (group) > GROUPS_SETTING (&core->groups, slot, max_tasks))
        return s_evict_for_group (core, now, slot, GONE_FOR_MAX_TASKS);
    if (slot && group->bytes > GROUPS_SETTING (&core->groups, slot, max_bytes))
        return s_evict_for_group (core, now, slot, GONE_FOR_MAX_BYTES);
    return core->tasks.tasks.count > core->limits.tasks
           && s_evict_for_broker (core, now, RANKING_TASKS, GONE_FOR_TASKS);
}

void
room_make (core_t *core, int64_t now, uint32_t slot)
{
    for (int left = EVICTABLE_TASKS; left > 0 && s_evict_surplus (core, now, slot);)
        left--;
    uint32_t producers = core->producers.producers.count;
    if ((producers > core->limits.producers
         || memory_budget_is_crowded (core, producers * sizeof (producer_t)))
        && s_has_spare_producer (core, now))
        s_evict_producer (core);
    room_make_memory (core, now);
}

//  ---------------------------------------------------------------------------------
//  The size of the store

bool
room_for_bytes (core_t *core, uint64_t bytes)
{
    store_use_t *store = &core->store;
    uint64_t most = core->limits.store_max;
    uint64_t used = journal_totals (core->journal).bytes + bytes;
    if (most == 0 || used <= most - most / STORE_SHARE)
        return true;
    journal_squeeze (core->journal);
    //  No task is evicted for a push that would not fit anyway
    if (store->unfinished + bytes <= most) {
        store->is_tight = true;
        if (used > most && bytes > store->refused)
            store->refused = bytes;
    }
    return used <= most;
}

//  Returns true if compaction alone leaves too little room. Above four fifths of the limit,
//  the garbage that journal_squeeze tolerates could fill the rest. Evictions then go on to
//  two thirds, because each of them is followed by a pass over the journal. Beside a larger
//  backlog, evicting each new result would free next to nothing, so ended tasks keep a
//  small share.

static bool
s_has_many_bytes (const core_t *core)
{
    uint64_t most = core->limits.store_max;
    uint64_t live = journal_totals (core->journal).live + core->store.refused;
    uint64_t enough = core->store.evicts ? most / 3 * 2 : most / 5 * 4;
    return live > enough && live > core->store.unfinished + most / STORE_SHARE;
}

bool
room_make_bytes (core_t *core, int64_t now)
{
    if (!core->store.is_tight)
        return false;
    for (int evicted = 0; evicted < RUN_TASKS; evicted++) {
        if (!s_has_many_bytes (core)
            || !s_evict_for_broker (core, now, RANKING_BYTES, GONE_FOR_STORE)) {
            core->store.is_tight = core->store.evicts = false;
            core->store.refused = 0;
            journal_squeeze (core->journal);
            return false;
        }
        core->store.evicts = true;
    }
    return true;
}

//  ---------------------------------------------------------------------------------
//  Producers

bool
room_for_producer (core_t *core, int64_t now, uint64_t producer)
{
    //  Count exactly: a crash may have lost the record that deleted a surplus producer
    uint32_t count = core->producers.producers.count;
    return count < core->limits.producers || producers_find (&core->producers, producer)
           || (count == core->limits.producers && s_has_spare_producer (core, now));
}

void
room_on_bye (core_t *core, uint32_t session)
{
    uint64_t id = core->producers.pushers [session];
    uint32_t slot = id ? producers_find (&core->producers, id) : 0;
    const producer_t *producer = &core->producers.producers.pool [slot];
    if (row_session (core, session)->attached)
        session_unwatch (core, session, false);
    if (!slot || producer->left || !journal_is_durable (core->journal, producer->gate))
        return;
    record_kept_producer_t record = RECORD (KEPT_PRODUCER);
    producers_describe (&core->producers, slot, &record);
    record.left = 1;
    apply_now (core, &record.head);
}

//  ---------------------------------------------------------------------------------
//  Batches

//  The deletion of a batch or a group with its ended tasks. It stops after EVICTABLE_TASKS
//  tasks and batches, and goes on when the refused request is repeated.

typedef struct {
    core_t *core;
    int64_t now;
    int left;      //  Tasks and batches that may still be checked, or deleted
    gone_t cause;  //  The full table
} s_clearing_t;

static s_clearing_t
s_clearing (core_t *core, int64_t now, gone_t cause)
{
    return (s_clearing_t){core, now, EVICTABLE_TASKS, cause};
}

static bool
s_may_be_deleted (const s_clearing_t *self, const batch_t *batch)
{
    return !batch->collector && !needed_is_bound (self->core, batch)
           && batch->held == batch->passed.count + batch->outcomes.count
           && (batch->held == 0 || !needed_batch (self->core, self->now, batch));
}

//  Returns true when a batch can be deleted together with its tasks, as far as they may be
//  checked.

static bool
s_may_leave (s_clearing_t *self, uint32_t slot)
{
    const batch_t *batch = row_batch (self->core, slot);
    const task_t *tasks = self->core->tasks.tasks.pool;
    if (self->left-- <= 0 || !s_may_be_deleted (self, batch))
        return false;
    const uint32_t heads [] = {batch->passed.head, batch->outcomes.head};
    for (size_t list = 0; list < 2; list++) {
        for (uint32_t task = heads [list]; task && self->left > 0; self->left--) {
            if (needed_task (self->core, self->now, &tasks [task]))
                return false;
            task = tasks [task].member.next;
        }
    }
    return true;
}

static bool
s_clear_task (s_clearing_t *self, uint32_t slot)
{
    if (self->left-- <= 0
        || needed_task (self->core, self->now, row_task (self->core, slot)))
        return false;
    gone_delete (self->core, self->now, slot, self->cause);
    return true;
}

//  Deletes a batch and its ended tasks. Returns false if some of them remain.

static bool
s_clear_batch (s_clearing_t *self, uint32_t slot)
{
    const batch_t *batch = row_batch (self->core, slot);
    if (self->left-- <= 0 || !s_may_be_deleted (self, batch))
        return false;
    while (batch->held > 0) {
        if (!s_clear_task (self,
                           batch->passed.head ? batch->passed.head : batch->outcomes.head))
            return false;
    }
    apply_now (self->core, &RECORD (BATCH_GONE, .batch = batch->id).head);
    return true;
}

//  Returns a batch that can be deleted, preferably a batch without tasks; 0 when no batch
//  can be deleted.

static uint32_t
s_find_batch (core_t *core, int64_t now)
{
    batches_t *batches = &core->batches;
    batch_ages_t *const lists [] = {&batches->empty, &batches->full};
    s_clearing_t check = s_clearing (core, now, GONE_FOR_BATCHES);
    for (int looks = 0; looks < BATCH_LOOKS * 2 && check.left > 0; looks++) {
        batch_ages_t *list = lists [looks / BATCH_LOOKS];
        uint32_t slot = list->head;
        if (slot && s_may_leave (&check, slot))
            return slot;
        if (slot)
            batch_ages_rotate (list, batches->batches.pool, slot);
    }
    return 0;
}

bool
room_has_batch (core_t *core, int64_t now)
{
    return core->batches.batches.count < core->batches.batches.capacity
           || s_find_batch (core, now) != 0;
}

bool
room_for_batch (core_t *core, int64_t now)
{
    const batch_pool_t *batches = &core->batches.batches;
    bool room = batches->count < batches->capacity;
    if (room && !memory_budget_is_crowded (core, batches->count * sizeof (batch_t)))
        return true;
    uint32_t slot = s_find_batch (core, now);
    s_clearing_t clearing =
        s_clearing (core, now, room ? GONE_FOR_MEMORY : GONE_FOR_BATCHES);
    if (!slot || !s_clear_batch (&clearing, slot))
        return room;
    core->totals.evicted_batches++;
    return true;
}

//  ---------------------------------------------------------------------------------
//  Groups

//  Returns true when a group must be kept, because it has settings of its own, workers,
//  unfinished tasks or the like.

static bool
s_is_used (const core_t *core, int64_t now, uint32_t slot)
{
    static const record_settings_t none;
    const group_t *group = row_group (core, slot);
    uint32_t ended = group_ended (group);
    return group->subscribers > 0 || group->takes.count > 0 || group_held (group) > ended
           || !record_settings_equal (&group->settings, &none) || group->version
           || core->reserved.groups [slot] > 0
           || rate_level (&group->bucket, groups_rate (&core->groups, slot), now) > 0;
}

//  Returns true when a group can be deleted together with its ended tasks and batches, as
//  far as they may be checked.

static bool
s_may_clear (s_clearing_t *self, const group_t *group)
{
    const batch_t *batches = self->core->batches.batches.pool;
    const task_t *tasks = self->core->tasks.tasks.pool;
    for (uint32_t slot = group->batches.head; slot && self->left > 0;
         slot = batches [slot].age.sibling.next) {
        if (!s_may_leave (self, slot))
            return false;
    }
    for (ends_list_t list = 0; list < ENDS_LISTS; list++) {
        for (uint32_t slot = group->ends.lists [list].head; slot && self->left > 0;
             slot = tasks [slot].node.next, self->left--) {
            if (!evictable_is (self->core, self->now, &tasks [slot]))
                return false;
        }
    }
    return true;
}

//  Deletes a group with its ended tasks and its batches. Returns false if some remain.

static bool
s_clear_group (s_clearing_t *self, uint32_t slot)
{
    const group_t *group = row_group (self->core, slot);
    while (group->batches.head) {
        if (!s_clear_batch (self, group->batches.head))
            return false;
    }
    for (ends_list_t list = 0; list < ENDS_LISTS; list++) {
        while (group->ends.lists [list].head) {
            if (!s_clear_task (self, group->ends.lists [list].head))
                return false;
        }
    }
    apply_now (self->core, &RECORD (GROUP_GONE, .group = slot).head);
    self->core->totals.evicted_groups++;
    return true;
}

//  Returns a group that can be deleted, preferably one without tasks, or 0. A group with
//  more than can be checked now stays the first, so that its deletion goes on.

static uint32_t
s_find_group (core_t *core, int64_t now, uint32_t spared)
{
    groups_t *groups = &core->groups;
    s_clearing_t check = s_clearing (core, now, GONE_FOR_GROUPS);
    uint32_t ended = 0;  //  First group that only has ended tasks
    uint32_t next = groups->ages.head;
    for (int looks = 0; next && looks < GROUP_LOOKS && check.left > 0; looks++) {
        uint32_t slot = next;
        const group_t *group = &groups->groups.pool [slot];
        next = group->age_node.next;
        if (ended && group_held (group) > 0)
            continue;
        if (slot == spared || group->named == core->next_id || s_is_used (core, now, slot)
            || timetable_of_group (&core->timetable, slot)
            || !s_may_clear (&check, group)) {
            group_ages_rotate (&groups->ages, groups->groups.pool, slot);
            continue;
        }
        if (group_held (group) == 0)
            return slot;
        ended = slot;
    }
    return ended;
}

bool
room_has_group (core_t *core, int64_t now)
{
    return groups_next (&core->groups) || s_find_group (core, now, 0);
}

bool
room_for_group (core_t *core, int64_t now, uint32_t spared)
{
    if (groups_next (&core->groups))
        return true;
    uint32_t ended = s_find_group (core, now, spared);
    s_clearing_t clearing = s_clearing (core, now, GONE_FOR_GROUPS);
    return ended && s_clear_group (&clearing, ended);
}
