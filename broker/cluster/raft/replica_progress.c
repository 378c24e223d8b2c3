//  replica_progress: which blocks a member has, and the next ones that it can take
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/replica_progress.h"

#include <assert.h>
#include <string.h>

void
replica_progress_want (replica_progress_t *self, uint64_t term, uint64_t after,
                       uint64_t wanted, int64_t now)
{
    if (self->term != term) {
        self->match = self->goal = 0;
        self->goal_at = self->current_at = 0;
    }
    if (self->term != term || self->probes) {
        self->term = term;
        self->probes = false;
        self->sent = self->stored = self->wanted = after;
        self->inflight = 0;
    }
    if (self->inflight == 0)
        self->moved_at = now;
    if (wanted > self->wanted)
        self->wanted = wanted;
}

uint64_t
replica_progress_next (replica_progress_t *self, int64_t now)
{
    if (self->probes)
        return 0;
    if (self->inflight > 0 && now - self->moved_at >= PROGRESS_RESEND_MS) {
        self->inflight = 0;
        self->sent = self->stored;
        self->moved_at = now;
    }
    return self->inflight < PROGRESS_INFLIGHT && self->sent < self->wanted ? self->sent + 1
                                                                           : 0;
}

void
replica_progress_sent (replica_progress_t *self, uint64_t last, int64_t now)
{
    assert (last > self->sent && self->inflight < PROGRESS_INFLIGHT);
    if (self->inflight == 0)
        self->moved_at = now;
    self->sent = last;
    self->ends [self->inflight++] = last;
}

void
replica_progress_answered (replica_progress_t *self, uint64_t stored, int64_t now)
{
    if (stored > self->match)
        self->match = stored;
    if (stored <= self->stored)
        return;
    self->stored = stored;
    self->moved_at = now;
    if (self->sent < stored)
        self->sent = stored;
    uint32_t arrived = 0;
    while (arrived < self->inflight && self->ends [arrived] <= stored)
        arrived++;
    self->inflight -= arrived;
    memmove (self->ends, self->ends + arrived, self->inflight * sizeof self->ends [0]);
}

void
replica_progress_compare (replica_progress_t *self, uint64_t last, int64_t now)
{
    if (self->match < self->goal)
        return;
    self->current_at = self->match >= last ? now : self->goal_at;
    self->goal = last;
    self->goal_at = now;
}

bool
replica_progress_lags (const replica_progress_t *self)
{
    return self->heard_at > 0
           && (self->current_at == 0
               || self->heard_at - self->current_at >= PROGRESS_LAG_MS);
}
