//  breaker: holds back a worker that fails far more often than its peers
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/breaker.h"

#include "broker/core/state/session.h"

#include <string.h>

#define PART 8           //  Weight of one attempt in a worker's failure rate: 1/8
#define TIMES 4          //  Factor by which its peers must succeed more often
#define SWEEP_MS 250     //  Time between two sweeps
#define GROUPS_MAX 64    //  Most groups checked in one sweep
#define WORKERS_MAX 256  //  Most workers of a group checked in one sweep

static group_t *
s_group (const groups_t *groups, uint32_t slot)
{
    return &groups->groups.pool [slot];
}

//  Returns the subscription of a worker to a group, or 0. A worker may still hold a task of
//  a group that it no longer serves.

uint32_t
breaker_slot (const sessions_t *self, uint32_t session, uint32_t group)
{
    const subscription_t *own = sessions_subscriptions (self, session);
    for (uint32_t index = 0; index < self->sessions.pool [session].groups; index++) {
        if (own [index].group == group)
            return session * STINT_GROUPS_MAX + index;
    }
    return 0;
}

const breaker_t *
breaker_find (const sessions_t *self, uint32_t session, uint32_t group)
{
    uint32_t slot = breaker_slot (self, session, group);
    return slot ? &self->breakers.pool [slot] : NULL;
}

//  Failure rates of a worker, and of all workers of a group that are not held back

static void
s_set_failing (sessions_t *self, groups_t *groups, uint32_t slot, uint32_t failing)
{
    breaker_t *breaker = &self->breakers.pool [slot];
    group_t *group = s_group (groups, self->subscriptions [slot].group);
    uint32_t before = breaker->failing;
    breaker->failing = (uint16_t) failing;
    if (self->subscriptions [slot].held_back)
        return;
    group->failing += failing - before;
    group->failers = group->failers + (failing > 0) - (before > 0);
}

//  Returns how many other workers of the group get tasks normally.

static uint32_t
s_count_others (const sessions_t *self, const groups_t *groups, uint32_t slot)
{
    const subscription_t *own = &self->subscriptions [slot];
    const group_t *group = s_group (groups, own->group);
    return group->subscribers - group->held_back.count - !own->held_back;
}

//  Returns true when a worker succeeds far less often than the other workers of its group.

static bool
s_stands_out (const sessions_t *self, const groups_t *groups, uint32_t slot)
{
    const breaker_t *breaker = &self->breakers.pool [slot];
    const group_t *group = s_group (groups, self->subscriptions [slot].group);
    bool among = !self->subscriptions [slot].held_back;
    uint32_t others = s_count_others (self, groups, slot);
    if (others == 0)
        return false;
    uint32_t mean = (group->failing - (among ? breaker->failing : 0u)) / others;
    return mean <= BREAKER_ALL / 2
           && (BREAKER_ALL - breaker->failing) * TIMES < BREAKER_ALL - mean;
}

//  Returns true when other workers show that the tasks are not at fault: one of them has
//  succeeded since this worker last did, or most of them have not failed.

static bool
s_has_witness (const sessions_t *self, const groups_t *groups, uint32_t slot)
{
    const breaker_t *breaker = &self->breakers.pool [slot];
    const group_t *group = s_group (groups, self->subscriptions [slot].group);
    bool among = !self->subscriptions [slot].held_back;
    uint32_t failers = group->failers - (among && breaker->failing > 0);
    return group->finished > breaker->finished
           || failers * 2 < s_count_others (self, groups, slot);
}

//  ---------------------------------------------------------------------------------
//  Opening and closing

//  Returns true when tasks of a group may depend on a worker because of its --offers. Most
//  workers offer the name of their machine (host=alpha), whether tasks need it or not.

static bool
s_is_needed (const sessions_t *self, const groups_t *groups, uint32_t slot)
{
    uint32_t session = slot / STINT_GROUPS_MAX;
    const need_row_t *needs = groups->needs.rows.pool;
    const offers_t *offers = &self->offers [session];
    if (!self->sessions.pool [session].offers)
        return false;
    if (offers->all.count > 1 || strncmp (offers->text, "host=", 5) != 0)
        return true;
    uint32_t need = groups->needs.lists [self->subscriptions [slot].group].head;
    while (need && !offers_room (offers, &needs [need].need, true))
        need = needs [need].group_node.next;
    return need != 0;
}

//  Returns true when a group has enough other workers to hold back this worker as well. A
//  session that accepts no tasks at present does not count as a worker.

static bool
s_may_hold (const sessions_t *self, const groups_t *groups, uint32_t slot)
{
    const group_t *group = s_group (groups, self->subscriptions [slot].group);
    const session_t *session = &self->sessions.pool [slot / STINT_GROUPS_MAX];
    return session->counted && !s_is_needed (self, groups, slot)
           && (group->held_back.count + 1) * 2 <= group->workers;
}

//  Removes a worker from the workers of a group that wait for tasks, or puts it back.

static void
s_hold (sessions_t *self, groups_t *groups, uint32_t slot, bool back)
{
    uint32_t session = slot / STINT_GROUPS_MAX;
    subscription_t *own = &self->subscriptions [slot];
    group_t *group = s_group (groups, own->group);
    stint_list_t *from = back ? &group->waiting : &group->held_back;
    stint_list_t *to = back ? &group->held_back : &group->waiting;
    bool waiting = self->sessions.pool [session].waiting;
    uint32_t failing = self->breakers.pool [slot].failing;
    if (own->held_back == back)
        return;
    if (waiting || !back)
        subscriptions_remove (from, self->subscriptions, slot);
    if (waiting || back)
        subscriptions_append (to, self->subscriptions, slot);
    own->held_back = back;
    group->failing += back ? 0 - failing : failing;
    group->failers += back ? 0 - (uint32_t) (failing > 0) : failing > 0;
    group_holds_set (&groups->holding, groups->groups.pool, own->group,
                     group->held_back.count > 0);
    groups_update (groups, own->group);
    if (self->sessions.pool [session].offers) {
        sessions_meet (self, groups, session);
        sessions_free_offers (self, groups, session);
    }
}

static void
s_tell (sessions_t *self, uint32_t slot, int64_t hold_ms, const char *why)
{
    uint32_t session = slot / STINT_GROUPS_MAX;
    if (self->breakers.news_count == BREAKER_NEWS_MAX)
        return;
    breaker_news_t *news = &self->breakers.news [self->breakers.news_count++];
    memcpy (news->worker, self->sessions.pool [session].name, sizeof news->worker);
    news->session = session;
    news->group = self->subscriptions [slot].group;
    news->hold_ms = hold_ms;
    news->why = why;
}

bool
breaker_next_news (sessions_t *self, breaker_news_t *news)
{
    if (self->breakers.news_count == 0)
        return false;
    *news = self->breakers.news [0];
    memmove (self->breakers.news, self->breakers.news + 1,
             --self->breakers.news_count * sizeof *news);
    return true;
}

static void
s_open (sessions_t *self, groups_t *groups, int64_t now, uint32_t slot, bool longer)
{
    uint32_t session = slot / STINT_GROUPS_MAX;
    breaker_t *breaker = &self->breakers.pool [slot];
    uint32_t group = self->subscriptions [slot].group;
    breaker->opened = (uint8_t) (breaker->opened + (longer && breaker->opened < 16));
    int64_t hold_ms = (int64_t) BREAKER_HOLD_MS << (breaker->opened - 1);
    if (hold_ms > BREAKER_MOST_MS)
        hold_ms = BREAKER_MOST_MS;
    breaker->state = BREAKER_OPEN;
    breaker->until = now + hold_ms;
    breaker->finished = s_group (groups, group)->finished;
    s_hold (self, groups, slot, true);
    //  The group's suspects need a worker that can run them
    if (self->sessions.pool [session].reserved_for == group)
        sessions_reserve (self, groups, session, 0);
    s_tell (self, slot, hold_ms, "it fails more than the other workers of the group");
}

static void
s_close (sessions_t *self, groups_t *groups, uint32_t slot, const char *why)
{
    self->breakers.pool [slot].state = BREAKER_CLOSED;
    s_hold (self, groups, slot, false);
    s_tell (self, slot, 0, why);
}

//  ---------------------------------------------------------------------------------
//  Outcomes of attempts

void
breaker_fail (sessions_t *self, groups_t *groups, int64_t now, const task_t *task)
{
    uint32_t slot = breaker_slot (self, task->holder, task->group);
    if (!slot)
        return;
    breaker_t *breaker = &self->breakers.pool [slot];
    if (breaker->failing == 0)
        breaker->finished = s_group (groups, task->group)->finished;
    uint32_t left = BREAKER_ALL - breaker->failing;
    s_set_failing (self, groups, slot, breaker->failing + (left + PART - 1) / PART);

    bool trial = breaker->state == BREAKER_TRIAL && breaker->trial == task->fence;
    if (!trial && breaker->state != BREAKER_CLOSED)
        return;
    bool out = s_stands_out (self, groups, slot);
    bool witness = out && s_has_witness (self, groups, slot);
    if (trial && out)
        s_open (self, groups, now, slot, witness);
    else if (trial)
        s_close (self, groups, slot, "other workers of the group fail too");
    else if (witness && s_may_hold (self, groups, slot))
        s_open (self, groups, now, slot, true);
}

void
breaker_succeed (sessions_t *self, groups_t *groups, const task_t *task)
{
    uint32_t slot = breaker_slot (self, task->holder, task->group);
    if (!slot || self->breakers.pool [slot].failing == 0)
        return;
    breaker_t *breaker = &self->breakers.pool [slot];
    uint32_t failing = breaker->failing - (breaker->failing + PART - 1u) / PART;
    if (breaker->state != BREAKER_CLOSED) {
        s_close (self, groups, slot, "it has finished a task successfully");
        if (failing > BREAKER_ALL / 2)
            failing = BREAKER_ALL / 2;
    }
    s_set_failing (self, groups, slot, failing);
    breaker->finished = s_group (groups, task->group)->finished + 1;  //  Plus this task
    if (failing == 0)
        breaker->opened = 0;
}

//  ---------------------------------------------------------------------------------
//  Trials

bool
breaker_tries (const sessions_t *self, uint32_t session, uint32_t group)
{
    const breaker_t *breaker = breaker_find (self, session, group);
    return breaker && breaker->state == BREAKER_READY;
}

void
breaker_give (sessions_t *self, groups_t *groups, const task_t *task)
{
    if (!breaker_tries (self, task->holder, task->group))
        return;
    uint32_t slot = breaker_slot (self, task->holder, task->group);
    if (!s_may_hold (self, groups, slot)) {
        s_close (self, groups, slot, "too few other workers are left");
        return;
    }
    self->breakers.pool [slot].state = BREAKER_TRIAL;
    self->breakers.pool [slot].trial = task->fence;
    s_hold (self, groups, slot, true);
}

void
breaker_take (sessions_t *self, groups_t *groups, const task_t *task)
{
    uint32_t slot = breaker_slot (self, task->holder, task->group);
    breaker_t *breaker = &self->breakers.pool [slot];
    if (!slot || breaker->state != BREAKER_TRIAL || breaker->trial != task->fence)
        return;
    //  The trial had no result that tells about the worker: repeat it
    breaker->state = BREAKER_READY;
    s_hold (self, groups, slot, false);
}

static void
s_sweep_group (sessions_t *self, groups_t *groups, int64_t now, uint32_t group)
{
    stint_list_t *held = &s_group (groups, group)->held_back;
    uint32_t count = held->count < WORKERS_MAX ? held->count : WORKERS_MAX;
    for (; count > 0; count--) {
        uint32_t slot = held->head;
        breaker_t *breaker = &self->breakers.pool [slot];
        subscriptions_rotate (held, self->subscriptions, slot);
        if (breaker->state != BREAKER_OPEN || breaker->until > now)
            continue;
        if (s_stands_out (self, groups, slot)) {
            breaker->state = BREAKER_READY;
            s_hold (self, groups, slot, false);
        }
        else
            s_close (self, groups, slot, "other workers of the group fail too");
    }
}

void
breaker_sweep (sessions_t *self, groups_t *groups, int64_t now)
{
    if (now < breaker_at (self, groups))
        return;
    self->breakers.swept_at = now;
    uint32_t count =
        groups->holding.count < GROUPS_MAX ? groups->holding.count : GROUPS_MAX;
    for (; count > 0 && groups->holding.head; count--) {
        uint32_t group = groups->holding.head;
        group_holds_rotate (&groups->holding, groups->groups.pool, group);
        s_sweep_group (self, groups, now, group);
    }
}

int64_t
breaker_at (const sessions_t *self, const groups_t *groups)
{
    return groups->holding.head ? self->breakers.swept_at + SWEEP_MS : INT64_MAX;
}

//  ---------------------------------------------------------------------------------
//  Workers leave

void
breaker_release (sessions_t *self, groups_t *groups, uint32_t session)
{
    uint32_t first = session * STINT_GROUPS_MAX;
    uint32_t behind = first + self->sessions.pool [session].groups;
    for (uint32_t slot = first; slot < behind; slot++) {
        if (self->subscriptions [slot].held_back)
            s_close (self, groups, slot, "it takes no tasks now, or offers something");
        const group_t *group = s_group (groups, self->subscriptions [slot].group);
        while (group->held_back.count * 2 > group->workers)
            s_close (self, groups, group->held_back.head, "too few other workers are left");
    }
}

void
breaker_forget (sessions_t *self, groups_t *groups, uint32_t session)
{
    uint32_t first = session * STINT_GROUPS_MAX;
    uint32_t behind = first + self->sessions.pool [session].groups;
    for (uint32_t slot = first; slot < behind; slot++) {
        s_set_failing (self, groups, slot, 0);
        self->breakers.pool [slot] = (breaker_t){0};
    }
}
