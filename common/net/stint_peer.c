//  stint_peer: heartbeat timers of one connection (Paranoid Pirate pattern)
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_peer.h"

#define FOREVER (INT64_MAX / 4)  //  Later than any point in time

void
stint_peer_start (stint_peer_t *self, int64_t now, uint32_t heartbeat_ms, uint32_t liveness)
{
    *self = (stint_peer_t){now, now, heartbeat_ms, liveness};
}

void
stint_peer_adopt (stint_peer_t *self, uint64_t heartbeat_ms, uint64_t liveness)
{
    if (heartbeat_ms >= STINT_HEARTBEAT_MIN && heartbeat_ms <= STINT_HEARTBEAT_MAX)
        self->heartbeat_ms = (uint32_t) heartbeat_ms;
    if (liveness > 0 && liveness <= STINT_LIVENESS_MAX)
        self->liveness = (uint32_t) liveness;
}

void
stint_peer_heard (stint_peer_t *self, int64_t now)
{
    self->heard_at = now;
}

void
stint_peer_sent (stint_peer_t *self, int64_t now)
{
    self->sent_at = now;
}

int64_t
stint_peer_beat_at (const stint_peer_t *self)
{
    return self->sent_at + self->heartbeat_ms;
}

int64_t
stint_peer_gone_at (const stint_peer_t *self)
{
    uint64_t patience = (uint64_t) self->heartbeat_ms * self->liveness;
    return self->heard_at + (patience < FOREVER ? (int64_t) patience : FOREVER);
}

int64_t
stint_peer_early_beat_at (const stint_peer_t *self)
{
    bool answers = self->heard_at > self->sent_at + self->heartbeat_ms / 4;
    return answers ? self->sent_at : stint_peer_beat_at (self);
}

int64_t
stint_peer_early_gone_at (const stint_peer_t *self)
{
    return stint_peer_gone_at (self) - (self->liveness > 2 ? self->heartbeat_ms : 0);
}

void
stint_peer_forgive (stint_peer_t *self, int64_t stall_ms)
{
    self->heard_at += stall_ms;
}

int64_t
stint_peer_backoff (uint32_t failed, uint64_t chance)
{
    int64_t wait = STINT_RECONNECT_MAX;
    if (failed < 6 && (STINT_RECONNECT_MS << failed) < STINT_RECONNECT_MAX)
        wait = STINT_RECONNECT_MS << failed;
    return wait - wait / 5 + (int64_t) (chance % (uint64_t) (wait * 2 / 5 + 1));
}
