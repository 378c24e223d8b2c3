//  heartbeat: sends heartbeats, and closes the sessions of silent peers
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/heartbeat.h"

#include "broker/core/history/policy_messages.h"
#include "broker/core/policy/rights_review.h"
#include "broker/core/policy/scale.h"
#include "broker/core/policy/session_end.h"

bool
heartbeat_miss (core_t *self, int64_t now, effects_t *out)
{
    if (rights_review (self, now, out))
        return true;
    for (int count = 0; count < 64; count++) {
        uint32_t slot = self->sessions.heard.head;
        if (!slot || core_patience (self, sessions_gone_at (&self->sessions, slot)) > now
            || effects_room (out) == 0)
            return false;
        if (news_lost (self, slot))
            history_worker (self, now, EVENT_LOST, slot);
        session_end (self, slot);
        effects_add (out, STP_BYE, slot);
    }
    return true;
}

static void
s_beat (core_t *self, int64_t now, uint32_t slot, bool greets, effects_t *out)
{
    scale_t scale = scale_of_session (self, now, slot);
    reply_t *reply = effects_add (out, STP_HEARTBEAT, slot);
    reply->count = scale.wanted;
    reply->slots = scale.slots;
    reply->state = greets;
    reply->delay_ms = self->sessions.pace.told_ms;
    row_session (self, slot)->greeted = true;
    sessions_sent (&self->sessions, slot, now);
}

bool
heartbeat_send (core_t *self, int64_t now, effects_t *out)
{
    const sessions_t *sessions = &self->sessions;
    for (int count = 0; count < 256; count++) {
        uint32_t slot = sessions->sent.head;
        if (!slot || sessions_beat_at (sessions, slot) > now || effects_room (out) == 0)
            return false;
        s_beat (self, now, slot, !sessions->sessions.pool [slot].greeted, out);
        scale_spare (self, now, slot, out);
    }
    return true;
}

//  Notifies programs that start workers of waiting tasks. Few sessions belong to such
//  programs. When there is no room for more replies, the remaining programs learn of the
//  tasks with the next heartbeat.

void
heartbeat_call (core_t *self, int64_t now, effects_t *out)
{
    const session_t *pool = self->sessions.sessions.pool;
    uint32_t slot = self->deserted ? self->sessions.starters.head : 0;
    self->deserted = false;
    for (int count = 0; slot && count < 64 && effects_room (out) > 0; count++) {
        s_beat (self, now, slot, !pool [slot].greeted, out);
        slot = pool [slot].starter_node.next;
    }
}

bool
heartbeat_pace (core_t *self, int64_t now, effects_t *out)
{
    sessions_t *sessions = &self->sessions;
    if (pace_follow (&sessions->pace, sessions->heard.count, now))
        sessions->untold = 1;
    for (int count = 0; sessions->pace.changing && count < 64; count++) {
        if (effects_room (out) == 0)
            return true;
        if (sessions->untold > sessions->sessions.used) {
            pace_told (&sessions->pace, now);
            return false;
        }
        const session_t *session = &sessions->sessions.pool [sessions->untold];
        if (session->used && !session->gone)
            s_beat (self, now, sessions->untold, true, out);
        sessions->untold++;
    }
    return sessions->pace.changing;
}
