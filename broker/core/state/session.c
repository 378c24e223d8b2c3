//  session: a connected peer, with its heartbeats, its free slots and its tasks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/breaker.h"
#include "broker/core/state/session_needs.h"
#include "broker/core/state/session_prefers.h"
#include "common/containers/stint_memory.h"

#include <string.h>

void
sessions_init (sessions_t *self, uint32_t capacity)
{
    *self = (sessions_t){0};
    session_pool_init (&self->sessions, capacity);
    size_t subscriptions_max = ((size_t) capacity + 1) * STINT_GROUPS_MAX;
    self->subscriptions = stint_make (subscriptions_max, sizeof (subscription_t));
    self->offers = stint_make ((size_t) capacity + 1, sizeof (offers_t));
    self->breakers.pool = stint_make (subscriptions_max, sizeof (breaker_t));
}

void
sessions_clear (sessions_t *self)
{
    session_pool_clear (&self->sessions);
    free (self->subscriptions);
    free (self->breakers.pool);
    free (self->offers);
}

uint32_t
sessions_add (sessions_t *self, int64_t now)
{
    if (self->sessions.count == self->sessions.capacity)
        return 0;
    uint32_t slot = session_pool_add (&self->sessions);
    session_t *pool = self->sessions.pool;
    pool [slot].used = true;
    uint32_t next = self->sent.head;
    pool [slot].heard_at = now;
    pool [slot].sent_at = now - self->pace.beat_ms;
    if (next && pool [next].sent_at < pool [slot].sent_at)
        pool [slot].sent_at = pool [next].sent_at;
    session_heard_append (&self->heard, pool, slot);
    session_sent_insert (&self->sent, pool, slot, next);
    memset (sessions_subscriptions (self, slot), 0,
            STINT_GROUPS_MAX * sizeof (subscription_t));
    return slot;
}

void
sessions_remove (sessions_t *self, uint32_t slot)
{
    session_t *pool = self->sessions.pool;
    assert (pool [slot].gone && pool [slot].held.count == 0);
    session_gone_set (&self->gone, pool, slot, false);
    session_pool_remove (&self->sessions, slot);
}

void
sessions_heard (sessions_t *self, uint32_t slot, int64_t now)
{
    self->sessions.pool [slot].heard_at = now;
    session_heard_rotate (&self->heard, self->sessions.pool, slot);
}

//  The search for the session's place begins at the end of the list, because the peer was
//  heard recently.

void
sessions_heard_at (sessions_t *self, uint32_t slot, int64_t at)
{
    session_t *pool = self->sessions.pool;
    if (at <= pool [slot].heard_at)
        return;
    session_heard_remove (&self->heard, pool, slot);
    uint32_t before = self->heard.tail;
    while (before && pool [before].heard_at > at)
        before = session_heard_before (pool, before);
    pool [slot].heard_at = at;
    session_heard_insert (&self->heard, pool, slot,
                          before ? pool [before].heard_node.next : self->heard.head);
}

void
sessions_sent (sessions_t *self, uint32_t slot, int64_t now)
{
    self->sessions.pool [slot].sent_at = now;
    session_sent_rotate (&self->sent, self->sessions.pool, slot);
}

subscription_t *
sessions_subscriptions (const sessions_t *self, uint32_t slot)
{
    return &self->subscriptions [(size_t) slot * STINT_GROUPS_MAX];
}

//  Adds a worker to the waiting workers of its groups, except groups that hold the worker
//  back, or removes it from all groups.

static void
s_stand (sessions_t *self, groups_t *groups, uint32_t slot, bool waiting)
{
    session_t *session = &self->sessions.pool [slot];
    session->waiting = waiting;
    for (uint32_t index = 0; index < session->groups; index++) {
        uint32_t subscription = slot * STINT_GROUPS_MAX + index;
        if (self->subscriptions [subscription].held_back)
            continue;
        uint32_t group = self->subscriptions [subscription].group;
        stint_list_t *line = &groups->groups.pool [group].waiting;
        if (waiting)
            subscriptions_append (line, self->subscriptions, subscription);
        else
            subscriptions_remove (line, self->subscriptions, subscription);
        groups_update (groups, group);
    }
    if (session->offers) {
        sessions_meet (self, groups, slot);
        sessions_free_offers (self, groups, slot);
    }
}

//  Changes the number of slots that a worker adds to its groups.

static void
s_count_slots (sessions_t *self, groups_t *groups, uint32_t slot, uint32_t slots)
{
    session_t *session = &self->sessions.pool [slot];
    const subscription_t *own = sessions_subscriptions (self, slot);
    uint64_t more = (uint64_t) slots - session->counted;  //  May be negative, modulo 2^64
    for (uint32_t index = 0; index < session->groups; index++) {
        group_t *served = &groups->groups.pool [own [index].group];
        served->slots += more;
        served->shares += more * (SUBSCRIPTION_SHARES / session->groups);
    }
    session->counted = slots;
}

//  Updates whether a session counts as a worker of its groups, and how many slots it adds.

static void
s_count (sessions_t *self, groups_t *groups, uint32_t slot)
{
    session_t *session = &self->sessions.pool [slot];
    uint32_t slots = session_slots (session);
    if (slots == session->counted)
        return;
    bool counts = slots > 0;
    bool counted = session->counted > 0;
    s_count_slots (self, groups, slot, slots);
    if (counts == counted)
        return;
    self->workers = counts ? self->workers + 1 : self->workers - 1;
    for (uint32_t index = 0; index < session->groups; index++) {
        uint32_t group = sessions_subscriptions (self, slot) [index].group;
        group_t *served = &groups->groups.pool [group];
        if (counts && served->workers == 0)
            served->manned_at = session->heard_at;
        served->workers = counts ? served->workers + 1 : served->workers - 1;
        if (served->workers == 0) {
            served->served_at = session->heard_at;
            memcpy (served->served_by, session->name, sizeof served->served_by);
        }
    }
    sessions_show_offers (self, groups, slot);
    if (!counts)
        breaker_release (self, groups, slot);
}

void
sessions_change (sessions_t *self, groups_t *groups, uint32_t slot)
{
    const session_t *session = &self->sessions.pool [slot];
    s_count (self, groups, slot);
    bool room = session_has_room (session);
    if (room != session->waiting)
        s_stand (self, groups, slot, room);
}

void
sessions_reserve (sessions_t *self, groups_t *groups, uint32_t slot, uint32_t group)
{
    session_t *pool = self->sessions.pool;
    if (pool [slot].reserved_for)
        session_reserved_remove (&self->reserved, pool, slot);
    pool [slot].reserved_for = group;
    pool [slot].trial = 0;
    if (group) {
        groups->groups.pool [group].reserved = slot;
        session_reserved_append (&self->reserved, pool, slot);
    }
    sessions_update (self, groups, slot);
}

bool
sessions_serve (sessions_t *self, groups_t *groups, uint32_t slot, uint32_t group)
{
    session_t *session = &self->sessions.pool [slot];
    subscription_t *own = sessions_subscriptions (self, slot);
    if (breaker_slot (self, slot, group))
        return true;
    if (session->groups == STINT_GROUPS_MAX)
        return false;
    if (session->waiting)
        s_stand (self, groups, slot, false);
    uint32_t slots = session->counted;
    s_count_slots (self, groups, slot, 0);
    own [session->groups++].group = group;
    s_count_slots (self, groups, slot, slots);
    groups->groups.pool [group].subscribers++;
    if (session->counted && groups->groups.pool [group].workers++ == 0)
        groups->groups.pool [group].manned_at = session->heard_at;
    sessions_show_offers (self, groups, slot);
    return true;
}

void
sessions_note_starter (sessions_t *self, uint32_t slot)
{
    session_t *pool = self->sessions.pool;
    bool starts = pool [slot].capacity == 0 && !pool [slot].draining;
    session_starters_set (&self->starters, pool, slot, starts);
}

void
sessions_leave (sessions_t *self, groups_t *groups, uint32_t slot)
{
    session_t *pool = self->sessions.pool;
    session_t *session = &pool [slot];
    if (session->gone)
        return;
    session->gone = true;
    session->crowded = session->held.count > 1;
    if (session->reserved_for)
        sessions_reserve (self, groups, slot, 0);
    if (session->waiting)
        s_stand (self, groups, slot, false);
    s_count (self, groups, slot);
    breaker_forget (self, groups, slot);
    for (uint32_t index = 0; index < session->groups; index++) {
        uint32_t group = sessions_subscriptions (self, slot) [index].group;
        groups->groups.pool [group].subscribers--;
    }
    session->groups = 0;
    session_starters_set (&self->starters, pool, slot, false);
    session_heard_remove (&self->heard, pool, slot);
    session_sent_remove (&self->sent, pool, slot);
    session_gone_append (&self->gone, pool, slot);
}

uint32_t
sessions_next (sessions_t *self, groups_t *groups, uint32_t group, uint32_t need)
{
    stint_list_t *line = &groups->groups.pool [group].waiting;
    uint32_t subscription = line->head;
    if (need)
        subscription = breaker_slot (self, needs_next (&groups->needs, need), group);
    assert (subscription);
    subscriptions_rotate (line, self->subscriptions, subscription);
    return subscription / STINT_GROUPS_MAX;
}

void
sessions_forgive (sessions_t *self, int64_t stall_ms)
{
    session_t *pool = self->sessions.pool;
    for (uint32_t slot = self->heard.head; slot; slot = pool [slot].heard_node.next)
        pool [slot].heard_at += stall_ms;
    pace_forgive (&self->pace, stall_ms);
}
