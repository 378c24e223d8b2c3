//  session_needs: the offers of workers, and the needs of tasks that they meet
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/session_needs.h"

#include "broker/core/state/session_prefers.h"

#include <string.h>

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
        sessions_renew_offers (self, groups, slot);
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
        sessions_renew_offers (self, groups, slot);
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
