//  core_session: what the broker tells the core about its peers
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/core_session.h"

#include "broker/core/history/policy_messages.h"
#include "broker/core/locks/policy.h"
#include "broker/core/policy/permission.h"
#include "broker/core/policy/session_end.h"
#include "broker/core/state/breaker.h"

uint32_t
core_open (core_t *self, int64_t now, right_t *right)
{
    uint32_t session = sessions_add (&self->sessions, now);
    if (session)
        permission_open (self, session, right);
    self->totals.connections += session > 0;
    return session;
}

const right_t *
core_right (const core_t *self, uint32_t session)
{
    return self->rights [session];
}

bool
core_is_of (core_t *self, uint32_t session, right_t *right)
{
    const right_t *known = self->rights [session];
    if (known != right && known && right && right->refused) {
        permission_close (self, session);
        permission_open (self, session, right);
        return true;
    }
    return known == right || (right && known == &self->crowded);
}

void
core_rights_changed (core_t *self)
{
    self->reviewing = true;
}

void
core_cut_off (core_t *self, uint32_t session)
{
    session_t *lost = row_session (self, session);
    if (!grant_cut_off (self, session) && lost->held.count == 0) {
        //  The table of preferences has the time of the turn
        if (news_lost (self, session))
            history_worker (self, self->groups.prefers.now, EVENT_LOST, session);
        session_end (self, session);
    }
    else if (!lost->gone) {
        lost->capacity = 0;
        sessions_update (&self->sessions, &self->groups, session);
    }
}

bool
core_has_left (const core_t *self, uint32_t session)
{
    return row_session (self, session)->gone;
}

void
core_listened (core_t *self, int64_t now, bool all)
{
    if (all)
        self->unread_since = CORE_NEVER;
    else if (self->unread_since == CORE_NEVER)
        self->unread_since = now;
}

uint32_t
core_late (const core_t *self, int64_t now, uint32_t after)
{
    uint32_t slot =
        after ? row_session (self, after)->heard_node.next : self->sessions.heard.head;
    return slot && sessions_gone_at (&self->sessions, slot) <= now ? slot : 0;
}

void
core_arrives (core_t *self, uint32_t session, int64_t at)
{
    sessions_heard_at (&self->sessions, session, at);
}

bool
core_next_news (core_t *self, breaker_news_t *news)
{
    return breaker_next_news (&self->sessions, news);
}
