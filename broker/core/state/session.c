//  session: a connected peer, with its heartbeats, its free slots and its tasks
//  SPDX-License-Identifier: MPL-2.0

#include <string.h>

#include "broker/core/state/breaker.h"
#include "broker/core/state/session.h"
#include "common/containers/stint_memory.h"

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
    uint32_t prefetch = slots > session_runs (session) ? slots - session_runs (session) : 0;
    for (uint32_t index = 0; index < session->groups; index++) {
        group_t *served = &groups->groups.pool [own [index].group];
        served->slots += more;
        served->prefetch += (uint64_t) prefetch - session->prefetch;
        served->shares += more * (SUBSCRIPTION_SHARES / session->groups);
    }
    session->counted = slots;
    session->prefetch = prefetch;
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
    bool starts =
        pool [slot].capacity == 0 && !pool [slot].draining && pool [slot].held.count == 0;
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

//  ---------------------------------------------------------------------------------
//  The offers of workers, and the needs of tasks that they meet

void
sessions_meet (const sessions_t *self, groups_t *groups, uint32_t slot)
{
    const session_t *session = &self->sessions.pool [slot];
    const need_row_t *needs = groups->needs.rows.pool;
    for (uint32_t index = 0; index < session->groups; index++) {
        const subscription_t *own = &sessions_subscriptions (self, slot) [index];
        uint32_t group = own->group;
        bool waits = session->waiting && !own->held_back;
        uint32_t need = groups->needs.lists [group].head;
        for (; need; need = needs [need].group_node.next)
            groups_meet (groups, need, slot,
                         waits && sessions_need_room (self, groups, slot, need, false) > 0);
    }
}

const char *
sessions_offer (sessions_t *self, uint32_t slot, stint_bytes_t text, uint64_t salt)
{
    stint_need_t all;
    const char *fault = stint_need_read (&all, text, salt);
    if (fault)
        return fault;
    self->sessions.pool [slot].offers = all.count > 0;
    self->offers [slot] = (offers_t){.all = all};
    if (text.size > 0)
        memcpy (self->offers [slot].text, text.data, text.size);
    return NULL;
}

uint32_t
sessions_next_need (const sessions_t *self, const groups_t *groups, uint32_t slot,
                    uint32_t need)
{
    const need_row_t *row = &groups->needs.rows.pool [need];
    if (need && row->group_node.next)
        return row->group_node.next;
    const subscription_t *own = sessions_subscriptions (self, slot);
    bool behind = need == 0;
    for (uint32_t index = 0; index < self->sessions.pool [slot].groups; index++) {
        if (behind && groups->needs.lists [own [index].group].head)
            return groups->needs.lists [own [index].group].head;
        behind |= own [index].group == row->group;
    }
    return 0;
}

static void
s_note_worker (overtaken_t *self, uint32_t slot)
{
    for (uint32_t index = 0; index < OVERTAKEN_WORKERS; index++) {
        if (self->workers [index] == slot)
            return;
    }
    self->workers [self->count++ % OVERTAKEN_WORKERS] = slot;
}

//  Ends the wait of the need of a task that starts, and notes the needs that it overtakes.

static void
s_note_start (const sessions_t *self, groups_t *groups, uint32_t slot, uint32_t started)
{
    need_row_t *rows = groups->needs.rows.pool;
    if (rows [started].overtaken.count > 0)
        rows [started].overtaken = (overtaken_t){.count = 0};
    for (uint32_t need = sessions_next_need (self, groups, slot, 0); need;
         need = sessions_next_need (self, groups, slot, need)) {
        if (need == started || rows [need].ready == 0
            || !offers_overtake (&self->offers [slot], &rows [started].need,
                                 &rows [need].need))
            continue;
        s_note_worker (&rows [need].overtaken, slot);
        groups->needs.overtaken = true;
    }
}

//  Notes that a task of a worker has ended, and no longer takes a part of what it offers.

static void
s_renew_offers (const sessions_t *self, groups_t *groups, uint32_t slot)
{
    const prefer_offer_t *pool = groups->prefers.offers.pool;
    uint32_t offer = groups->prefers.resting.count > 0 ? self->offers [slot].shown : 0;
    for (; offer; offer = pool [offer].next)
        groups_renew_offer (groups, offer);
}

void
sessions_count_need (sessions_t *self, groups_t *groups, uint32_t slot, uint32_t need,
                     bool held)
{
    const session_t *session = &self->sessions.pool [slot];
    if (!session->offers)
        return;
    bool takes =
        offers_count (&self->offers [slot], &groups->needs.rows.pool [need].need, held);
    if (takes && held)
        s_note_start (self, groups, slot, need);
    if (takes && session->waiting)
        sessions_meet (self, groups, slot);
    if (takes && !held)
        s_renew_offers (self, groups, slot);
}

uint64_t
sessions_need_room (const sessions_t *self, const groups_t *groups, uint32_t slot,
                    uint32_t need, bool ever)
{
    if (!need)
        return UINT64_MAX;
    if (!self->sessions.pool [slot].offers)
        return 0;
    const offers_t *offers = &self->offers [slot];
    if (offers->kept_for && offers->kept_for != need && !ever)
        return offers_room_beside (offers, &groups->needs.rows.pool [need].need);
    return offers_room (offers, &groups->needs.rows.pool [need].need, ever);
}

void
sessions_keep (sessions_t *self, groups_t *groups, uint32_t slot, uint32_t need)
{
    self->offers [slot].kept_for = need;
    offers_keep (&self->offers [slot], &groups->needs.rows.pool [need].need);
    if (!self->sessions.pool [slot].offers || !self->sessions.pool [slot].waiting)
        return;
    sessions_meet (self, groups, slot);
    if (!need)
        s_renew_offers (self, groups, slot);
}

bool
sessions_see_needs (sessions_t *self, groups_t *groups)
{
    needs_t *needs = &groups->needs;
    if (needs->unseen > self->sessions.used)
        needs->unseen = self->sessions.used;
    for (int count = 0; needs->unseen > 0 && count < 1024; count++) {
        needs->hand = needs->hand % self->sessions.used + 1;
        needs->unseen--;
        if (self->sessions.pool [needs->hand].waiting
            && self->sessions.pool [needs->hand].offers)
            sessions_meet (self, groups, needs->hand);
    }
    return needs->unseen > 0;
}

//  ---------------------------------------------------------------------------------
//  The words that workers offer to tasks that prefer them

//  Adds an offer of a worker, such as gpu=2, and its name without the value, because a task
//  can prefer both.

static void
s_show (groups_t *groups, offers_t *offers, uint32_t subscription, uint32_t group,
        const stint_need_word_t *word)
{
    stint_bytes_t text = {(const uint8_t *) offers->text + word->from, word->size};
    const uint8_t *equals = memchr (text.data, '=', text.size);
    groups_add_offer (groups, &offers->shown, subscription, group, text);
    if (!equals)
        return;
    text.size = (size_t) (equals - text.data);
    groups_add_offer (groups, &offers->shown, subscription, group, text);
}

void
sessions_show_offers (const sessions_t *self, groups_t *groups, uint32_t slot)
{
    const session_t *session = &self->sessions.pool [slot];
    offers_t *offers = &self->offers [slot];
    groups_drop_offers (groups, &offers->shown);
    if (!session->offers || !session->counted)
        return;
    for (uint32_t index = 0; index < session->groups; index++) {
        uint32_t subscription = slot * STINT_GROUPS_MAX + index;
        uint32_t group = self->subscriptions [subscription].group;
        for (uint32_t word = 0; word < offers->all.count; word++)
            s_show (groups, offers, subscription, group, &offers->all.words [word]);
    }
    sessions_free_offers (self, groups, slot);
}

void
sessions_free_offers (const sessions_t *self, groups_t *groups, uint32_t slot)
{
    const prefer_offer_t *pool = groups->prefers.offers.pool;
    bool waiting = self->sessions.pool [slot].waiting;
    for (uint32_t offer = self->offers [slot].shown; offer; offer = pool [offer].next)
        groups_free_offer (
            groups, offer,
            waiting && !self->subscriptions [pool [offer].subscription].held_back);
}

bool
sessions_is_preferred (const sessions_t *self, const groups_t *groups, uint32_t slot,
                       const task_t *task)
{
    const prefers_t *prefers = &groups->prefers;
    uint32_t link = prefers->tasks.pool [task->holder].first;
    for (; link; link = prefers->links.pool [link].next) {
        uint32_t offer = self->offers [slot].shown;
        while (offer
               && prefers->offers.pool [offer].word != prefers->links.pool [link].word)
            offer = prefers->offers.pool [offer].next;
        if (offer)
            return true;
    }
    return false;
}
