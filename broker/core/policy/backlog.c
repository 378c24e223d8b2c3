//  backlog: counts the tasks of a group that could start now if a worker were free
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/backlog.h"

#include "broker/core/state/group_rates.h"

static uint64_t
s_min (uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

void
backlog_open (backlog_t *self, const core_t *core, int64_t now, uint32_t group)
{
    const group_t *row = row_group (core, group);
    uint64_t tokens = rate_tokens (&row->bucket, groups_rate (&core->groups, group), now);
    self->core = core;
    self->now = now;
    self->group = group;
    self->looks = self->key_count = 0;
    self->room = s_min (row->counts [STINT_READY] - row->paused_ready,
                        s_min (groups_room (&core->groups, group), tokens));
}

//  Returns how many tasks of a lane the limits of its key let start, and charges the key.

static uint32_t
s_take_lane (backlog_t *self, uint32_t slot)
{
    const groups_t *groups = &self->core->groups;
    const lane_t *lane = row_lane (self->core, slot);
    uint32_t at = 0;
    while (at < self->key_count && self->keys [at].slot != lane->key)
        at++;
    if (at == self->key_count) {
        uint64_t room = s_min (groups_lane_room (groups, slot),
                               groups_tokens (groups, slot, self->now));
        self->keys [at].slot = lane->key;
        self->keys [at].room = (uint32_t) s_min (room, UINT32_MAX);
        self->key_count++;
    }
    uint32_t count =
        (uint32_t) s_min (lanes_length (&groups->lanes, lane), self->keys [at].room);
    self->keys [at].room -= count;
    return count;
}

static uint64_t
s_take_lanes (backlog_t *self, const lane_turns_t turns [TERMS_PRIORITIES])
{
    uint64_t count = 0;
    for (uint32_t priority = 0; priority < TERMS_PRIORITIES; priority++) {
        uint32_t left = turns [priority].count;
        for (uint32_t lane = turns [priority].head; lane && self->looks < BACKLOG_LOOKS;
             lane = row_lane (self->core, lane)->turn_node.next) {
            count += s_take_lane (self, lane);
            self->looks++;
            left--;
        }
        count += left;
    }
    return count;
}

//  Returns the ready tasks with a need, without suspects.

static uint64_t
s_ready (const backlog_t *self, uint32_t need)
{
    const core_t *core = self->core;
    const group_t *group = row_group (core, self->group);
    if (need)
        return row_need (core, need)->ready;
    uint64_t count = group_in_line (group) - group->suspects.count;
    for (uint32_t other = core->groups.needs.lists [self->group].head; other;
         other = row_need (core, other)->group_node.next)
        count -= row_need (core, other)->ready;
    return count;
}

//  Tasks that may have crashed a worker are in no lane: see quarantine.h.

static uint64_t
s_suspects (const backlog_t *self, uint32_t need)
{
    const core_t *core = self->core;
    uint64_t count = 0;
    uint32_t task = row_group (core, self->group)->suspects.head;
    for (uint32_t looks = 0; task && looks < BACKLOG_LOOKS; looks++) {
        const task_t *row = row_task (core, task);
        count += groups_need (&core->groups, row) == need
                 && groups_lane_room (&core->groups, groups_lane (&core->groups, row)) > 0;
        task = row->node.next;
    }
    return count;
}

uint64_t
backlog_take (backlog_t *self, uint32_t need)
{
    const core_t *core = self->core;
    if (self->room == 0)
        return 0;
    bool keyed = GROUPS_SETTING (&core->groups, self->group, key_running)
                 || GROUPS_SETTING (&core->groups, self->group, key_rate);
    const lane_turns_t *turns =
        need ? row_need (core, need)->turns : row_group (core, self->group)->turns;
    uint64_t count = keyed ? s_take_lanes (self, turns) : s_ready (self, need);
    count = s_min (count + s_suspects (self, need), self->room);
    self->room -= count;
    return count;
}

uint64_t
backlog_count (const core_t *core, int64_t now, uint32_t group, uint32_t session)
{
    backlog_t backlog;
    backlog_open (&backlog, core, now, group);
    uint64_t count = backlog_take (&backlog, 0);
    for (uint32_t need = core->groups.needs.lists [group].head; need && backlog.room > 0;
         need = row_need (core, need)->group_node.next) {
        if (!session
            || sessions_need_room (&core->sessions, &core->groups, session, need, true))
            count += backlog_take (&backlog, need);
    }
    return count;
}
