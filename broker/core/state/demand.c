//  demand: estimates how many worker slots a group needs
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/demand.h"

uint64_t
demand_slots (const demand_t *self, uint64_t tasks, uint64_t running, uint64_t goal_ms,
              int64_t now)
{
    double goal = (double) goal_ms;
    double mean = self->mean_ms;
    double quiet = running > 0 ? (double) (now - self->moved_at) : 0;
    if (quiet > mean)
        mean = quiet;
    if (self->known == 0 || mean >= goal)
        return tasks;
    double asked = (double) tasks * mean / goal;
    uint64_t whole = (uint64_t) asked;
    if ((double) whole < asked || (whole == 0 && tasks > 0))
        whole++;
    return whole;
}
