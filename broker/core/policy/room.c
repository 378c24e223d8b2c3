//  room: deletes the oldest entries that are no longer needed when a table is full
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/room.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/dependency.h"
#include "broker/core/policy/memory_budget.h"
#include "broker/core/policy/session_end.h"
#include "broker/core/policy/undecided.h"
#include "broker/core/policy/victim.h"
#include "broker/core/state/group_rates.h"
#include "broker/core/state/task_meta.h"
#include "broker/core/steps/policy.h"

#define GROUP_TASKS 256   //  Most ended tasks of a group that is deleted
#define GROUP_BATCHES 64  //  Most batches of a group that is deleted
#define GROUP_LOOKS 1024  //  Most groups checked for one that can be deleted
#define STORE_SHARE 16  //  Part of the store that is tight, and that ended tasks keep: 1/16
#define SEARCH_LOOKS (ROOM_TASKS + ROOM_LOOKS)  //  Most tasks checked for one push
#define MEMORY_RETRY_MS 100  //  Time after a search that found no task to evict

int64_t
room_ended_at (const core_t *core, const task_t *task)
{
    int64_t kept = (int64_t) task->kept_for * TASK_KEPT_MS;
    if (kept == 0)
        kept = (int64_t) GROUPS_SETTING (&core->groups, task->group, keep_results);
    return task->until - kept;
}

int64_t
room_kept_until (const core_t *core, const task_t *task)
{
    int64_t kept = (int64_t) task->kept_for * TASK_KEPT_MS;
    if (kept == 0)
        return task->until;
    return task->until - kept
           + (int64_t) GROUPS_SETTING (&core->groups, task->group, keep_results);
}

//  ---------------------------------------------------------------------------------
//  Tasks

//  Returns true when no other task, client or person needs the result of an ended task; its
//  batch may still need it.

static bool
s_is_free (const core_t *core, const task_t *task)
{
    return !dependency_keeps (core, task) && !undecided_is (core, task)
           && !watches_of_task (&core->watches, task->id);
}

//  Returns true while a task depends on a batch, or a step owns it.

static bool
s_is_bound (const core_t *core, const batch_t *batch)
{
    return depends_source (&core->depends, after_key (batch->id, true))
           || children_parent (core, (uint32_t) (batch - core->batches.batches.pool));
}

bool
room_is_wanted (const core_t *core, int64_t now, const batch_t *batch)
{
    if (batch->collector || batch_ended (batch) < batch->pushed || s_is_bound (core, batch))
        return true;
    if (batch->age.lost_at && now < batch->age.lost_at + ROOM_COLLECT_MS)
        return true;
    //  After a restart, collectors have as much time to reconnect as workers
    int64_t back_at = core->started_at + pace_patience (&core->sessions.pace);
    if (batch->outcomes.count > 0 && core->epoch > 1 && now < back_at)
        return true;
    int64_t used_at = batch->at == BATCH_RESTORED ? core->started_at : batch->at;
    if (batch->age.ended_at > used_at)
        used_at = batch->age.ended_at;
    return !(batch->flags & BATCH_SEALED) && now < used_at + ROOM_BATCH_MS;
}

static void
s_evict_task (core_t *core, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    row_group (core, task->group)->evicted++;
    core->totals.evicted++;
    apply_now (core, &RECORD (DROPPED, .id = task->id).head);
}

//  Returns the oldest task that can be deleted in a list of tasks without a batch, or 0.

static uint32_t
s_find_single (core_t *core, int64_t now, task_list_t *list)
{
    task_t *tasks = core->tasks.tasks.pool;
    for (uint32_t looks = 0; looks < ROOM_LOOKS && looks < list->count; looks++) {
        uint32_t slot = list->head;
        if (now < room_ended_at (core, &tasks [slot]) + ROOM_FRESH_MS)
            return 0;
        if (s_is_free (core, &tasks [slot]))
            return slot;
        task_list_rotate (list, tasks, slot);
    }
    return 0;
}

//  Returns an ended task of a batch whose results are no longer needed, or 0. Tasks whose
//  results were collected come first.

static uint32_t
s_result_of (const core_t *core, int64_t now, uint32_t slot)
{
    const batch_t *batch = row_batch (core, slot);
    if (batch->held == 0 || room_is_wanted (core, now, batch))
        return 0;
    uint32_t task = batch->passed.head ? batch->passed.head : batch->outcomes.head;
    return s_is_free (core, row_task (core, task)) ? task : 0;
}

//  Searches the batches of a group for a task of this group, or also of `others`.

static uint32_t
s_find_result (core_t *core, int64_t now, uint32_t group, bool others)
{
    batch_siblings_t *own = &row_group (core, group)->batches;
    for (uint32_t looks = 0; looks < ROOM_LOOKS && looks < own->count; looks++) {
        uint32_t task = s_result_of (core, now, own->head);
        if (task && (others || row_task (core, task)->group == group))
            return task;
        batch_siblings_rotate (own, core->batches.batches.pool, own->head);
    }
    return 0;
}

//  Returns a task of a group in the batch of another group, as children are; or 0.

static uint32_t
s_find_guest (const core_t *core, int64_t now, const group_t *group)
{
    uint32_t slot = group->results.head;
    for (int looks = 0; slot && looks < ROOM_LOOKS; looks++) {
        const task_t *task = row_task (core, slot);
        if (!room_is_wanted (core, now, row_batch (core, task->batch))
            && s_is_free (core, task))
            return slot;
        slot = task->node.next;
    }
    return 0;
}

//  Finds the task that a group gives up at a limit of the broker: see victim_find_fn.

static uint32_t
s_find_in_victim (core_t *core, int64_t now, uint32_t slot, bool dead)
{
    group_t *group = row_group (core, slot);
    uint32_t task = s_find_single (core, now, dead ? &group->dead : &group->ended);
    if (task || dead)
        return task;
    task = s_find_result (core, now, slot, true);
    return task ? task : s_find_guest (core, now, group);
}

static bool
s_evict_for_broker (core_t *core, int64_t now, ranking_by_t by)
{
    uint32_t task = victim_choose (core, now, by, s_find_in_victim);
    if (task)
        s_evict_task (core, task);
    return task != 0;
}

static bool
s_evict_for_group (core_t *core, int64_t now, uint32_t slot)
{
    group_t *group = row_group (core, slot);
    uint32_t task = s_find_single (core, now, &group->ended);
    if (!task)
        task = s_find_result (core, now, slot, false);
    if (!task)
        task = s_find_single (core, now, &group->dead);
    if (task)
        s_evict_task (core, task);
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

//  The room that the tables lack for a push, while entries that can be deleted are counted.

typedef struct {
    core_t *core;
    int64_t now;
    uint32_t group;  //  Group whose tasks count; 0: tasks of all groups
    uint32_t batch;  //  The batch of the push, whose results are needed again; 0: none
    uint64_t tasks;  //  Entries that are still missing
    uint64_t bytes;  //  Bytes that are still missing
    int looks;       //  Entries that may still be checked
} s_search_t;

//  Counts an entry that can be deleted. Returns true when the counted entries give the push
//  enough room.

static bool
s_is_found (s_search_t *self, const task_t *task)
{
    uint64_t bytes = task_counted_bytes (task);
    self->tasks -= self->tasks > 0;
    self->bytes -= self->bytes < bytes ? self->bytes : bytes;
    return self->tasks == 0 && self->bytes == 0;
}

static bool
s_search_singles (s_search_t *self, uint32_t slot)
{
    const core_t *core = self->core;
    const task_t *tasks = core->tasks.tasks.pool;
    for (; slot && self->looks > 0; self->looks--) {
        if (self->now < room_ended_at (core, &tasks [slot]) + ROOM_FRESH_MS)
            return false;
        if (s_is_free (core, &tasks [slot]) && s_is_found (self, &tasks [slot]))
            return true;
        slot = tasks [slot].node.next;
    }
    return false;
}

static bool
s_search_results (s_search_t *self)
{
    const core_t *core = self->core;
    const batch_t *batches = core->batches.batches.pool;
    const task_t *tasks = core->tasks.tasks.pool;
    uint32_t slot =
        self->group ? row_group (core, self->group)->batches.head : core->batches.full.head;
    for (; slot && self->looks > 0; self->looks--) {
        const batch_t *batch = &batches [slot];
        const uint32_t heads [] = {batch->passed.head, batch->outcomes.head};
        bool gives = slot != self->batch && s_result_of (core, self->now, slot) != 0;
        //  Tasks are deleted in order: all tasks behind a needed one stay as well
        for (size_t list = 0; gives && list < 2; list++) {
            for (uint32_t task = heads [list]; task && self->looks > 0; self->looks--) {
                gives = (!self->group || tasks [task].group == self->group)
                        && s_is_free (core, &tasks [task]);
                if (!gives)
                    break;
                if (s_is_found (self, &tasks [task]))
                    return true;
                task = tasks [task].member.next;
            }
        }
        slot = self->group ? batch->age.sibling.next : batch->age.node.next;
    }
    return false;
}

//  Searches all groups, from the one at which the last search has ended. That one usually
//  has enough. If not, the batches come next, without using up the looks for other groups.

static bool
s_search_all (s_search_t *self)
{
    core_t *core = self->core;
    uint32_t groups = core->groups.groups.used;
    for (uint32_t count = 0; count < groups && self->looks > 0; count++) {
        const group_t *group = row_group (core, core->giver % groups + 1);
        if (s_search_singles (self, group->ended.head)
            || s_search_singles (self, group->dead.head))
            return true;
        if (count == 0) {
            self->looks = SEARCH_LOOKS;
            if (s_search_results (self))
                return true;
            self->looks = SEARCH_LOOKS;
        }
        core->giver = (core->giver + 1) % groups;
    }
    return false;
}

//  Returns true when enough entries can be deleted to make room for a push.

static bool
s_may_give (s_search_t search)
{
    const group_t *group = row_group (search.core, search.group);
    search.looks = SEARCH_LOOKS;
    if (search.tasks == 0 && search.bytes == 0)
        return true;
    if (!search.group)
        return s_search_all (&search);
    return s_search_singles (&search, group->ended.head) || s_search_results (&search)
           || s_search_singles (&search, group->dead.head);
}

static uint64_t
s_above (uint64_t value, uint64_t most)
{
    return value > most ? value - most : 0;
}

bool
room_for_tasks (core_t *core, int64_t now, uint32_t slot, const stint_message_t *push,
                uint64_t bytes)
{
    const group_t *group = row_group (core, slot);
    const record_settings_t settings = groups_settings (&core->groups, slot);
    uint64_t count = push->list_count;
    uint64_t held = core->tasks.tasks.count;
    s_search_t search = {.core = core, .now = now, .group = slot};
    search.batch = push->batch ? batches_find (&core->batches, push->batch) : 0;
    memory_for_t purpose =
        row_batch (core, search.batch)->parent ? MEMORY_FOR_NEXT_STEP : MEMORY_FOR_PUSH;
    if (!memory_budget_has_tasks (core, purpose, count, bytes))
        return false;
    search.tasks = s_above (group_held (group) + count, settings.max_tasks);
    search.bytes = s_above (group->bytes + bytes, settings.max_bytes);
    if ((search.tasks > 0 || search.bytes > 0) && (!slot || !s_may_give (search))
        && !children_pass (core, search.batch, slot))
        return false;
    search.group = 0;
    search.tasks = s_above (held + count, core->limits.tasks);
    search.bytes = 0;
    return held + count <= core->tasks.tasks.capacity && s_may_give (search);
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
    for (int evicted = 0; evicted < ROOM_TASKS; evicted++) {
        if (!memory_budget_evicts (core))
            return false;
        if (!s_evict_for_broker (core, now, memory_budget_ranks_by (core))) {
            core->memory.evict_at = now + MEMORY_RETRY_MS;
            return false;
        }
    }
    return true;
}

void
room_make (core_t *core, int64_t now, uint32_t slot)
{
    const group_t *group = row_group (core, slot);
    const record_settings_t settings = groups_settings (&core->groups, slot);
    for (int evicted = 0; evicted < ROOM_TASKS; evicted++) {
        bool own = slot
                   && (group_held (group) > settings.max_tasks
                       || group->bytes > settings.max_bytes);
        if (!own && core->tasks.tasks.count <= core->limits.tasks)
            break;
        if (own ? !s_evict_for_group (core, now, slot)
                : !s_evict_for_broker (core, now, RANKING_TASKS))
            break;
    }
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
//  the garbage that journal_squeeze tolerates could fill the rest. Beside a larger backlog,
//  evicting each new result would free next to nothing, so ended tasks keep a small share.

static bool
s_has_many_bytes (const core_t *core)
{
    uint64_t most = core->limits.store_max;
    uint64_t live = journal_totals (core->journal).live + core->store.refused;
    return live > most / 5 * 4 && live > core->store.unfinished + most / STORE_SHARE;
}

bool
room_make_bytes (core_t *core, int64_t now)
{
    if (!core->store.is_tight)
        return false;
    for (int evicted = 0; evicted < ROOM_TASKS; evicted++) {
        if (!s_has_many_bytes (core) || !s_evict_for_broker (core, now, RANKING_BYTES)) {
            core->store.is_tight = false;
            core->store.refused = 0;
            journal_squeeze (core->journal);
            return false;
        }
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

//  Returns true when a batch can be deleted together with its tasks.

static bool
s_may_leave (const core_t *core, int64_t now, uint32_t slot)
{
    const batch_t *batch = row_batch (core, slot);
    const task_t *tasks = core->tasks.tasks.pool;
    if (batch->collector || batch->held > ROOM_TASKS || s_is_bound (core, batch)
        || (batch->held > 0 && room_is_wanted (core, now, batch)))
        return false;
    const uint32_t heads [] = {batch->passed.head, batch->outcomes.head};
    uint32_t held = 0;
    for (size_t list = 0; list < 2; list++) {
        for (uint32_t task = heads [list]; task; task = tasks [task].member.next) {
            if (!s_is_free (core, &tasks [task]))
                return false;
            held++;
        }
    }
    return held == batch->held;
}

//  Deletes a batch and its ended tasks with their results.

static void
s_evict_batch (core_t *core, uint32_t slot)
{
    const batch_t *batch = row_batch (core, slot);
    while (batch->held > 0)
        s_evict_task (core, batch->passed.head ? batch->passed.head : batch->outcomes.head);
    apply_now (core, &RECORD (BATCH_GONE, .batch = batch->id).head);
}

//  Returns a batch that can be deleted, preferably a batch without tasks; 0 when no batch
//  can be deleted.

static uint32_t
s_find_batch (core_t *core, int64_t now)
{
    batches_t *batches = &core->batches;
    batch_ages_t *const lists [] = {&batches->empty, &batches->full};
    for (int looks = 0; looks < ROOM_LOOKS * 2; looks++) {
        batch_ages_t *list = lists [looks / ROOM_LOOKS];
        uint32_t slot = list->head;
        if (slot && s_may_leave (core, now, slot))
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
    if (!slot)
        return room;
    s_evict_batch (core, slot);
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

//  Returns true when a group can be deleted together with its ended tasks and batches.

static bool
s_may_clear (const core_t *core, int64_t now, const group_t *group)
{
    const batch_t *batches = core->batches.batches.pool;
    const task_t *tasks = core->tasks.tasks.pool;
    if (group_ended (group) > GROUP_TASKS || group->batches.count > GROUP_BATCHES)
        return false;
    for (uint32_t slot = group->batches.head; slot;
         slot = batches [slot].age.sibling.next) {
        if (batches [slot].held > GROUP_TASKS || !s_may_leave (core, now, slot))
            return false;
    }
    const uint32_t heads [] = {group->ended.head, group->dead.head, group->results.head};
    for (size_t list = 0; list < 3; list++) {
        for (uint32_t slot = heads [list]; slot; slot = tasks [slot].node.next) {
            const batch_t *batch = &batches [tasks [slot].batch];
            if (!s_is_free (core, &tasks [slot])
                || (tasks [slot].batch && room_is_wanted (core, now, batch))
                || now < room_ended_at (core, &tasks [slot]) + ROOM_FRESH_MS)
                return false;
        }
    }
    return true;
}

//  Deletes a group with its ended tasks and its batches.

static void
s_evict_group (core_t *core, uint32_t slot)
{
    const group_t *group = row_group (core, slot);
    while (group->batches.head)
        s_evict_batch (core, group->batches.head);
    while (group->ended.head || group->dead.head || group->results.head)
        s_evict_task (core, group->ended.head  ? group->ended.head
                            : group->dead.head ? group->dead.head
                                               : group->results.head);
    apply_now (core, &RECORD (GROUP_GONE, .group = slot).head);
    core->totals.evicted_groups++;
}

//  Returns a group that can be deleted, preferably one without tasks, or 0.

static uint32_t
s_find_group (core_t *core, int64_t now, uint32_t spared)
{
    groups_t *groups = &core->groups;
    uint32_t ended = 0;  //  First group that only has ended tasks
    uint32_t next = groups->ages.head;
    for (int looks = 0; next && looks < GROUP_LOOKS; looks++) {
        uint32_t slot = next;
        const group_t *group = &groups->groups.pool [slot];
        next = group->age_node.next;
        if (slot == spared || group->named == core->next_id || s_is_used (core, now, slot)
            || timetable_of_group (&core->timetable, slot)
            || !s_may_clear (core, now, group)) {
            group_ages_rotate (&groups->ages, groups->groups.pool, slot);
            continue;
        }
        ended = ended && group_held (group) > 0 ? ended : slot;
        if (group_held (group) == 0)
            break;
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
    if (ended)
        s_evict_group (core, ended);
    return ended != 0;
}
