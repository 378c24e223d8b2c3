//  demand: estimates how many worker slots a group needs
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker requests enough slots to finish all waiting and running tasks of a group
//  within the group's goal: their total run time divided by the goal, but never more slots
//  than tasks (as Dask does in Adaptive.target). The run time of a task is estimated as the
//  mean of the last attempts. When no attempt has ended for longer than this mean, the time
//  since the last end is used instead. Before the first attempt of a group has ended, one
//  slot is requested for each task.
//
//  Not durable.

#ifndef BROKER_DEMAND_H
#define BROKER_DEMAND_H

#include <stdint.h>

#define DEMAND_KNOWN 32  //  Number of attempts in the moving average

typedef struct {
    double mean_ms;    //  Mean run time of an attempt
    int64_t moved_at;  //  When an attempt last ended, or began while no other ran
    int64_t full_at;   //  When an attempt last began that left no slot free; 0: never
    uint32_t known;    //  Attempts in the mean so far, up to DEMAND_KNOWN
} demand_t;

//  Notes that an attempt begins while the group has no other running attempt.
static inline void
demand_begin (demand_t *self, int64_t now)
{
    self->moved_at = now;
}

//  Adds the run time of an attempt that began at `since` and has ended, with any outcome.
static inline void
demand_end (demand_t *self, int64_t since, int64_t now)
{
    double change = (double) (now - since) - self->mean_ms;
    if (self->known < DEMAND_KNOWN)
        self->mean_ms += change / ++self->known;
    else
        self->mean_ms += change * (1.0 / DEMAND_KNOWN);
    self->moved_at = now;
}

//  Returns how many slots to request for a number of tasks, of which `running` are running.
uint64_t demand_slots (const demand_t *self, uint64_t tasks, uint64_t running,
                       uint64_t goal_ms, int64_t now);

#endif
