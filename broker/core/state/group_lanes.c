//  group_lanes: finds the lane of a task, and the next lane of a group
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/group_prefers.h"
#include "broker/core/state/group_rates.h"

static kind_tables_t
s_tables (groups_t *self, const task_t *task)
{
    return (kind_tables_t){&self->lanes, &self->needs,
                           &self->groups.pool [task->group].lanes};
}

void
groups_set_terms (groups_t *self, task_t *task, const terms_t *terms, bool ended)
{
    const kind_tables_t tables = s_tables (self, task);
    kinds_set (&self->kinds, &tables, task, terms, ended);
    uint32_t key = groups_task_key (self, task);
    //  Settings do not update keys without tasks, so do it now
    if (lanes_bucket (&self->lanes, key)->dry)
        groups_renew_key (self, key);
}

void
groups_drop_terms (groups_t *self, task_t *task)
{
    if (!task->kind)
        return;
    const kind_tables_t tables = s_tables (self, task);
    kinds_drop (&self->kinds, &tables, task);
}

void
groups_renew_kind (groups_t *self, task_t *task, bool ended)
{
    if (kinds_terms (&self->kinds, task->kind)->needs.size == 0)
        return;
    terms_t terms = groups_terms (self, task);
    groups_set_terms (self, task, &terms, ended);
}

void
groups_keep_owner (groups_t *self, task_t *task, stint_bytes_t owner, stint_bytes_t unique)
{
    if (!task->kind && owner.size == 0 && unique.size == 0)
        return;
    const kind_t *kind = &self->kinds.kinds.pool [task->kind];
    terms_t terms = kind->terms;
    terms.by.size = 0;
    if (kind->terms.by.size > 0 && unique.size == 0 && !terms_any (&terms) && !kind->keyed
        && !kind->ordered && !kind->unique)
        return;
    terms = (terms_t){.by = owner.size > 0 ? owner : kind->terms.by, .unique = unique};
    if (terms_any (&terms))
        groups_set_terms (self, task, &terms, true);
    else
        groups_drop_terms (self, task);
}

void
groups_expect_end (const groups_t *self, const task_t *next, const task_t *later)
{
    if (self->kinds.kinds.pool [later->kind].keyed)
        __builtin_prefetch (&self->lanes.lanes.pool [groups_lane (self, later)], 1);
    __builtin_prefetch (&self->lanes.keys.pool [groups_task_key (self, next)], 1);
}

terms_t
groups_terms (const groups_t *self, const task_t *task)
{
    const kinds_t *kinds = &self->kinds;
    terms_t terms = *kinds_terms (kinds, task->kind);
    terms.key = key_table_text (&self->lanes.keys.table, groups_task_key (self, task));
    terms.unique = kinds_unique (kinds, task);
    if (kinds->kinds.pool [task->kind].ordered)
        terms.order =
            key_table_text (&kinds->orders.table, kinds->order_of [task - kinds->tasks]);
    return terms;
}

static void
s_enter_lane (groups_t *self, task_t *tasks, uint32_t task, bool early)
{
    uint32_t lane = groups_lane (self, &tasks [task]);
    const order_t *order = groups_order (self, &tasks [task]);
    if (order && order->rotates)
        lanes_rotate (&self->lanes, lane, tasks, task);
    else
        lanes_enqueue (&self->lanes, lane, tasks, task, early);
    if (self->lanes.lanes.pool [lane].need)
        self->needs.rows.pool [self->lanes.lanes.pool [lane].need].ready++;
    if (!lane_turns_linked (self->lanes.lanes.pool, lane))
        groups_update_lane (self, lane);
    if (groups_may_prefer (self, &tasks [task]))
        groups_prefer (self, tasks, task);
}

static void
s_set_apart (groups_t *self, task_t *tasks, uint32_t task, bool apart)
{
    uint32_t slot = tasks [task].group;
    task_list_t *suspects = &self->groups.pool [slot].suspects;
    tasks [task].apart = apart;
    if (apart && suspects->count == 0)
        group_suspects_append (&self->suspected, self->groups.pool, slot);
    if (apart)
        task_list_append (suspects, tasks, task);
    else
        task_list_remove (suspects, tasks, task);
    if (suspects->count == 0)
        group_suspects_remove (&self->suspected, self->groups.pool, slot);
}

void
groups_enqueue (groups_t *self, task_t *tasks, uint32_t task, bool early)
{
    if (tasks [task].blame)
        s_set_apart (self, tasks, task, true);
    else
        s_enter_lane (self, tasks, task, early);
}

void
groups_let_in (groups_t *self, task_t *tasks, uint32_t task)
{
    s_set_apart (self, tasks, task, false);
    s_enter_lane (self, tasks, task, true);
}

void
groups_dequeue (groups_t *self, task_t *tasks, uint32_t task)
{
    if (tasks [task].apart) {
        s_set_apart (self, tasks, task, false);
        return;
    }
    uint32_t lane = groups_lane (self, &tasks [task]);
    bool aside = tasks [task].holder && groups_prefer_no_more (self, tasks, task);
    if (!aside)
        lanes_dequeue (&self->lanes, lane, tasks, task);
    if (self->lanes.lanes.pool [lane].need)
        self->needs.rows.pool [self->lanes.lanes.pool [lane].need].ready--;
    if (!aside && lane_first (&self->lanes.lanes.pool [lane]) == 0)
        groups_update_lane (self, lane);
}

void
groups_update_key (groups_t *self, uint32_t key)
{
    const lane_t *pool = self->lanes.lanes.pool;
    for (uint32_t lane = self->lanes.keys.pool [key].lane; lane;
         lane = pool [lane].next_of_key)
        groups_update_lane (self, lane);
}

void
groups_leave_retries (groups_t *self, task_t *tasks, uint32_t slot)
{
    uint32_t group = tasks [slot].group;
    task_list_t *retries = &self->groups.pool [group].retries;
    task_list_remove (retries, tasks, slot);
    tasks [slot].apart = false;
    if (retries->count == 0)
        group_retries_remove (&self->retrying, self->groups.pool, group);
}

void
groups_count_running (groups_t *self, const task_t *task, bool running)
{
    uint32_t slot = groups_task_key (self, task);
    uint32_t need = self->kinds.kinds.pool [task->kind].need;
    if (need)
        self->needs.rows.pool [need].running += running ? 1u : UINT32_MAX;
    if (!slot)
        return;
    self->lanes.keys.pool [slot].running += running ? 1u : UINT32_MAX;
    if (GROUPS_SETTING (self, task->group, key_running) == 0)
        return;
    groups_update_key (self, slot);
    if (!running)
        groups_rest_no_more (self);
}

void
groups_count_pending (groups_t *self, const task_t *task, bool pending)
{
    const kind_t *kind = &self->kinds.kinds.pool [task->kind];
    uint64_t size = task->payload.size - task->meta;
    uint64_t bytes = pending ? size : -size;
    uint32_t key = groups_task_key (self, task);
    if (key) {
        self->lanes.keys.pool [key].pending += pending ? 1u : UINT32_MAX;
        self->lanes.keys.pool [key].bytes += bytes;
    }
    if (kind->terms.unique_for)
        self->kinds.reserving += pending ? 1u : UINT32_MAX;
    uint32_t slot = kind->account;
    if (slot) {
        uint64_t both = task->payload.size;  //  With the metadata
        self->kinds.accounts.rows.pool [slot].tasks += pending ? 1u : UINT64_MAX;
        self->kinds.accounts.rows.pool [slot].bytes += pending ? both : -both;
    }
}

uint32_t
groups_levels (const groups_t *self, uint32_t slot)
{
    const need_row_t *needs = self->needs.rows.pool;
    uint32_t levels = self->groups.pool [slot].levels;
    for (uint32_t need = self->needs.lists [slot].head; need;
         need = needs [need].group_node.next)
        levels |= needs [need].levels;
    return levels;
}

//  Returns the first lane (queue of one key and priority) of the highest priority that has
//  a task to start, or 0.

static uint32_t
s_first_lane (uint32_t levels, const lane_turns_t *turns)
{
    return levels ? turns [31 - __builtin_clz (levels)].head : 0;
}

//  Returns true when a lane (queue of one key and priority) goes before another lane: its
//  priority is higher, or its last turn was earlier. Lane 0 stands for no lane.

static bool
s_is_before (const lane_t *pool, uint32_t lane, uint32_t other)
{
    if (!other || pool [lane].priority != pool [other].priority)
        return !other || pool [lane].priority > pool [other].priority;
    return pool [lane].turn < pool [other].turn;
}

uint32_t
groups_plain_lane (const groups_t *self, uint32_t slot)
{
    return s_first_lane (self->groups.pool [slot].levels, self->groups.pool [slot].turns);
}

uint32_t
groups_earlier_lane (const groups_t *self, uint32_t need, uint32_t lane)
{
    const need_row_t *row = &self->needs.rows.pool [need];
    uint32_t first = s_first_lane (row->levels, row->turns);
    return s_is_before (self->lanes.lanes.pool, first, lane) ? first : 0;
}

uint32_t
groups_next_lane (const groups_t *self, uint32_t slot, uint32_t session)
{
    const group_t *group = &self->groups.pool [slot];
    const need_row_t *needs = self->needs.rows.pool;
    uint32_t first = s_first_lane (group->levels, group->turns);
    for (uint32_t need = group->met.head; need; need = needs [need].met_node.next) {
        if (session && !needs_met_by (&self->needs, need, session))
            continue;
        uint32_t lane = s_first_lane (needs [need].levels, needs [need].turns);
        if (s_is_before (self->lanes.lanes.pool, lane, first))
            first = lane;
    }
    return first;
}

//  Adds a need (what tasks ask of their worker) to the list of needs with tasks to start
//  and free workers, or removes it.

static void
s_update_need (groups_t *self, uint32_t need)
{
    need_row_t *pool = self->needs.rows.pool;
    group_t *group = &self->groups.pool [pool [need].group];
    bool met = pool [need].levels != 0 && pool [need].workers > 0;
    if (met == need_met_linked (pool, need))
        return;
    if (met)
        need_met_append (&group->met, pool, need);
    else
        need_met_remove (&group->met, pool, need);
    groups_update (self, pool [need].group);
}

void
groups_meet (groups_t *self, uint32_t need, uint32_t session, bool meets)
{
    needs_meet (&self->needs, need, session, meets);
    s_update_need (self, need);
}

uint64_t
groups_lane_room (const groups_t *self, uint32_t lane)
{
    uint32_t key = self->lanes.lanes.pool [lane].key;
    uint64_t most = GROUPS_SETTING (self, self->lanes.lanes.pool [lane].group, key_running);
    uint32_t running = self->lanes.keys.pool [key].running;
    if (lanes_bucket (&self->lanes, key)->dry)
        return 0;
    if (most == 0 || !key)
        return UINT64_MAX;
    return most > running ? most - running : 0;
}

void
groups_update_lane (groups_t *self, uint32_t lane)
{
    lane_t *pool = self->lanes.lanes.pool;
    uint32_t priority = pool [lane].priority;
    group_t *group = &self->groups.pool [pool [lane].group];
    bool may = lane_first (&pool [lane]) != 0 && groups_lane_room (self, lane) > 0;
    if (may == lane_turns_linked (pool, lane))
        return;
    uint32_t need = pool [lane].need;
    lane_turns_t *turns = &groups_turns (self, &pool [lane]) [priority];
    uint32_t *levels = need ? &self->needs.rows.pool [need].levels : &group->levels;
    lanes_count_turn (&self->lanes, lane);
    if (may)
        lane_turns_append (turns, pool, lane);
    else
        lane_turns_remove (turns, pool, lane);
    if (turns->count > 0)
        *levels |= 1u << priority;
    else
        *levels &= ~(1u << priority);
    if (need)
        s_update_need (self, need);
    if (need && group->offering == 0)
        return;
    group->untried |= need && may;
    groups_update (self, pool [lane].group);
}

void
groups_update_lanes (groups_t *self, uint32_t slot)
{
    groups_renew_rates (self, slot);
    groups_rest_no_more (self);
    const lane_t *pool = self->lanes.lanes.pool;
    for (uint32_t lane = self->groups.pool [slot].lanes.all.head; lane;
         lane = pool [lane].group_node.next)
        groups_update_lane (self, lane);
    groups_update (self, slot);
}

void
groups_set (groups_t *self, uint32_t slot, const record_settings_t *settings)
{
    record_settings_t *own = &self->groups.pool [slot].settings;
    bool same = own->key_running == settings->key_running
                && own->key_rate == settings->key_rate
                && own->key_burst == settings->key_burst;
    *own = *settings;
    groups_sweep_at (self, slot, 0);
    if (same)
        groups_renew_rated (self, slot);
    else
        groups_update_lanes (self, slot);
}
