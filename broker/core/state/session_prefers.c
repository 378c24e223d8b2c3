//  session_prefers: the words that workers offer to tasks that prefer them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/session_prefers.h"

#include <string.h>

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

void
sessions_renew_offers (const sessions_t *self, groups_t *groups, uint32_t slot)
{
    const prefer_offer_t *pool = groups->prefers.offers.pool;
    uint32_t offer = groups->prefers.resting.count > 0 ? self->offers [slot].shown : 0;
    for (; offer; offer = pool [offer].next)
        groups_renew_offer (groups, offer);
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
