//  sim_times: checks over the life of a schedule that each of its times has one run
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker counts runs and missed runs of a schedule. These checks compare the sum with
//  the true time of the simulation, whatever has happened to the brokers since the schedule
//  was set: restarts, other leaders, and times without any broker.

#include "tests/sim/sim_part.h"

#include <stdlib.h>
#include <string.h>

#define SLACK_MS 500  //  Most that a run may be late, or the clocks were set, unnoticed

//  The state of each schedule when its present life began, by the digit in its name. The
//  slot of a schedule may change with a restart.

static struct {
    int64_t at;       //  True time in milliseconds; 0: unknown
    int64_t unsure;   //  Possible error of the broker's time then
    uint64_t counts;  //  Runs and missed runs until then
    uint64_t cut;     //  How often too many runs were missed to be counted
} s_lives [8];

static uint64_t s_fence;   //  Life of the store, which a restore ends
static uint64_t s_change;  //  Block with the last change of a schedule by a client

static uint32_t
s_which (const timetable_row_t *row)
{
    return (uint32_t) (row->name [1] - '0') % 8;
}

static void
s_forget (sim_t *self)
{
    (void) self;
    memset (s_lives, 0, sizeof s_lives);
}

//  A client may have changed the times of a schedule, or paused it.

static void
s_after (sim_t *self, const sim_message_t *message, uint32_t session)
{
    (void) session;
    if (message->command != STP_SCHEDULE)
        return;
    s_forget (self);
    s_change = journal_gate (self->broker.journal);
}

static void
s_recovered (sim_t *self)
{
    //  A crash may have undone the last change
    if (self->broker.core->life.fence != s_fence || s_change >= self->disk.durable)
        s_forget (self);
    //  It may also have undone that runs were missed, of which not all are counted
    //  (PROTOCOL.md, "Runs")
    const timetable_t *timetable = &self->broker.core->timetable;
    for (uint32_t slot = 1; slot <= timetable->rows.used; slot++) {
        const timetable_row_t *row = &timetable->rows.pool [slot];
        if (row->key && s_lives [s_which (row)].cut != row->state.cut)
            s_lives [s_which (row)].at = 0;
    }
    s_fence = self->broker.core->life.fence;
}

static void
s_judge (sim_t *self, const timetable_row_t *row)
{
    uint32_t which = s_which (row);
    const record_schedule_t *state = &row->state;
    uint64_t counts = state->runs + state->passed;
    int64_t now = self->now / 1000;
    if (s_lives [which].at == 0 || s_lives [which].cut != state->cut) {
        s_lives [which].at = now;
        s_lives [which].unsure = self->clock.unsure;
        s_lives [which].counts = counts;
        s_lives [which].cut = state->cut;
        return;
    }
    int64_t passed = now - s_lives [which].at;
    int64_t times = (int64_t) (counts - s_lives [which].counts);
    //  After a reboot, the wall clock measures the downtime (PROTOCOL.md, "Restart of the
    //  broker")
    int64_t unsure = self->clock.unsure - s_lives [which].unsure + SLACK_MS;
    sim_promise (self,
                 labs (times * row->cron.every_ms - passed) <= row->cron.every_ms + unsure,
                 "S9", "schedule %s of every %ld ms had %ld times in %ld ms", row->name,
                 row->cron.every_ms, times, passed);
}

static void
s_ran (sim_t *self, bool done)
{
    const core_t *core = self->broker.core;
    for (uint32_t slot = 1; slot <= core->timetable.rows.used; slot++) {
        const timetable_row_t *row = &core->timetable.rows.pool [slot];
        bool held = row->wake > row->next;
        if (row->key && row->cron.every_ms > 0 && !row->state.paused && !held && done
            && !core->draining)
            s_judge (self, row);
    }
}

const sim_part_t sim_times_part = {
    .begin = s_forget, .after = s_after, .ran = s_ran, .recovered = s_recovered};
