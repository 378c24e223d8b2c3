//  clock_commits: measures how long the store takes to make blocks durable
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/clock_commits.h"

#include "common/os/stint_clock.h"

void
commits_look (commits_t *self, core_t *core, bool busy, uint64_t durable)
{
    bool ended = durable != self->durable && self->since;
    bool begins = busy && (ended || !self->since);
    int64_t now_us = ended || begins ? stint_clock_us () : 0;
    if (ended)
        disk_committed (core, now_us - self->since);
    if (ended || begins)
        self->since = begins ? now_us : 0;
    self->durable = durable;
}
