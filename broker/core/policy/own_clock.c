//  own_clock: the core's own time, and its offset to the wall clock
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/own_clock.h"

#include "broker/core/apply/apply.h"

#define DRIFT_MS 1000  //  Difference to the journal's readings that needs a record

int64_t
own_clock_resume (const core_t *self, const stint_clocks_t *clocks, int64_t told)
{
    const clocks_known_t *known = &self->clock;
    int64_t earliest = self->replayed_until + 1;
    int64_t ahead = known->clocks.wall - known->at;
    bool same = clocks->boot != 0 && clocks->boot == known->clocks.boot;
    int64_t now = told   ? told
                  : same ? known->at + clocks->up - known->clocks.up
                         : clocks->wall - ahead;
    return now > earliest ? now : earliest;
}

//  Writes a record with the readings of the machine's clocks. Every store has one, and
//  compaction keeps it, so the record of the store's kind shares its block.

static void
s_write (core_t *self, int64_t at, const stint_clocks_t *clocks)
{
    record_clock_t record = RECORD (CLOCK, .boot = clocks->boot, .at = at);
    record.wall = clocks->wall > 0 ? clocks->wall : 0;
    record.up = (uint64_t) clocks->up;
    record.life = self->life.fence;
    if (self->groups.keeps_dead)
        journal_begin (self->journal, 2 * RECORD_FIELDS_MAX);
    apply_now (self, &record.head);
    if (self->groups.keeps_dead)
        apply_now (self, &RECORD (KEEPS_DEAD).head);
}

static bool
s_is_far (int64_t one, int64_t other)
{
    return one - other >= DRIFT_MS || other - one >= DRIFT_MS;
}

void
own_clock_tell (core_t *self, int64_t now, const stint_clocks_t *clocks)
{
    const clocks_known_t *known = &self->clock;
    timetable_follow (&self->timetable, clocks->wall - now);
    if (clocks->boot == known->clocks.boot
        && !s_is_far (clocks->wall - now, known->clocks.wall - known->at)
        && !s_is_far (clocks->up - now, known->clocks.up - known->at))
        return;
    s_write (self, now, clocks);
}

int64_t
own_clock_replayed (const core_t *self)
{
    int64_t offset = self->clock.clocks.wall - self->clock.at;
    return self->replayed_until ? self->replayed_until + offset : 0;
}

void
own_clock_keep (core_t *self, uint64_t number)
{
    const clocks_known_t known = self->clock;
    if (known.kept.block && known.kept.block <= number)
        s_write (self, known.at, &known.clocks);
}
