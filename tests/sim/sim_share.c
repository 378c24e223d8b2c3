//  sim_share: checks that each group gets its share of the workers
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/schedule.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#define WEIGHT_MAX 4  //  Largest weight of a group

//  Returns true if a group has tasks that could start now if a worker had a free slot.

static bool
s_wants (const core_t *core, uint32_t group)
{
    return core->groups.groups.pool [group].levels != 0
           && groups_room (&core->groups, group) > 0;
}

void
sim_share_given (sim_t *self, const reply_t *reply)
{
    const core_t *core = self->broker.core;
    const group_t *group = &core->groups.groups.pool [reply->group];
    record_settings_t settings = groups_settings (&core->groups, reply->group);
    uint32_t running = group->counts [STINT_RUNNING];
    sim_promise (self, !settings.paused, "S12", "task %lu of %s is given out in a pause",
                 reply->id, group->name);
    sim_promise (self, !settings.max_running || running <= settings.max_running, "S12",
                 "%u tasks of %s run, of %lu", running, group->name, settings.max_running);
    sim_session_t *known = &self->broker.sessions [reply->session];
    if (known->streak > 0 && known->streak_group != reply->group
        && s_wants (core, known->streak_group))
        sim_seen (self, RARE_SHARED);
    const session_t *session = &core->sessions.sessions.pool [reply->session];
    //  A suspect has its worker for itself, regardless of shares (PROTOCOL.md, "Lost
    //  workers")
    if (session->trial == reply->fence)
        return;
    uint32_t capacity = session->capacity;
    if (known->streak_group != reply->group || known->streak_capacity < capacity)
        known->streak_capacity = capacity;
    known->streak = known->streak_group == reply->group ? known->streak + 1 : 1;
    known->streak_group = reply->group;
}

//  Checks that a worker does not get tasks of the same group for too long while its other
//  groups have tasks, too. The limit is twice the greatest weight of a group, because
//  weights may change meanwhile (ordering.md, "Concurrency and rate limits").

static void
s_judge_streak (sim_t *self, uint32_t slot)
{
    const core_t *core = self->broker.core;
    const session_t *session = &core->sessions.sessions.pool [slot];
    const subscription_t *own = sessions_subscriptions (&core->sessions, slot);
    sim_session_t *known = &self->broker.sessions [slot];
    bool wanted = false;
    for (uint32_t index = 0; index < session->groups; index++)
        wanted |= own [index].group != known->streak_group && !own [index].held_back
                  && s_wants (core, own [index].group);
    if (!wanted) {
        known->streak = 0;
        return;
    }
    uint32_t part = known->streak_capacity / SCHEDULE_TURN_PART + 1;
    sim_predict (self, known->streak <= 2 * WEIGHT_MAX * part + RECORD_STARTS, "L4",
                 "a worker was given %u tasks of one group, and others waited",
                 known->streak);
}

void
sim_share_run (sim_t *self)
{
    const core_t *core = self->broker.core;
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++) {
        const group_t *group = &core->groups.groups.pool [slot];
        if (group->used && group->waiting.count > 0 && group->levels != 0
            && groups_room (&core->groups, slot) == 0)
            sim_seen (self, group->settings.paused ? RARE_PAUSED
                            : group->bucket.dry    ? RARE_RATE
                                                   : RARE_RUNNING_MAX);
    }
    if (core->groups.retrying.head)
        sim_seen (self, RARE_BUDGET);
    sim_terms_run (self);
    for (uint32_t slot = 1; slot <= core->sessions.sessions.used; slot++) {
        if (self->broker.sessions [slot].streak > 0)
            s_judge_streak (self, slot);
    }
}
