//  own_clock: the core's own time, and its offset to the wall clock
//  SPDX-License-Identifier: MPL-2.0
//
//  Time spans (delays, back-offs, leases, retention) are measured in the core's time. The
//  core's clock runs with the monotonic clock and continues over restarts. The core's clock
//  starts with the time of the wall clock, and does not change when the wall clock is set.
//  Times of day (schedules, times shown to people) are the core's time plus the offset to
//  the wall clock, which the main loop reports in each turn.
//
//  In a cluster, the leader tells its time to the other brokers all the time, and the next
//  leader continues with it: the wall clocks of two machines may differ.
//
//  After a restart, the monotonic clock tells exactly how long the broker was down, unless
//  the machine was restarted as well. When the machine was restarted, the wall clock tells
//  how long the broker was down, unless the wall clock has gone back.

#ifndef BROKER_OWN_CLOCK_H
#define BROKER_OWN_CLOCK_H

#include "broker/core/state/state_limits.h"
#include "common/os/stint_clock.h"

//  Returns the core's time after a restart, when the journal was replayed. `told` is what
//  the core of the last leader of a cluster shows by now, or 0 when that is unknown. The
//  time is never earlier than the last time in the journal.
int64_t own_clock_resume (const core_t *self, const stint_clocks_t *clocks, int64_t told);

//  Tells the core what the machine's clocks show, once after its recovery and then in each
//  turn. When the wall clock was set, the next runs of schedules are computed again.
void own_clock_tell (core_t *self, int64_t now, const stint_clocks_t *clocks);

//  Returns the wall-clock time of the last replayed block in milliseconds, or 0 if there
//  was none.
int64_t own_clock_replayed (const core_t *self);

//  Writes the record with the clocks' readings again when its last copy lies in this block
//  or an older one.
void own_clock_keep (core_t *self, uint64_t number);

#endif
