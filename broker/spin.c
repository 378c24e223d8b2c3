//  spin: keeps the broker's processor awake when the next message is expected soon
//  SPDX-License-Identifier: MPL-2.0

#include "broker/spin.h"

#include <sched.h>

#include "common/os/stint_clock.h"

int64_t
spin_until (const spin_t *self, int64_t now)
{
    return self->last_us < SPIN_US && now >= self->rest_until ? now + SPIN_US : now;
}

void
spin_note (spin_t *self, int64_t began, int64_t spun, int64_t ended)
{
    self->last_us = ended - began;
    if (spun - began >= SPIN_BUSY_US)
        self->rest_until =
            ended + stint_clock_earlier ((spun - began) * SPIN_REST, SPIN_REST_US);
}

void
spin_poll (spin_t *self, struct pollfd *items, nfds_t count, int timeout_ms)
{
    if (!self || timeout_ms == 0) {
        poll (items, count, timeout_ms);
        return;
    }
    int64_t began = stint_clock_us (), until = spin_until (self, began), now = began;
    int ready = 0;
    while (now < until && (ready = poll (items, count, 0)) == 0) {
        sched_yield ();
        now = stint_clock_us ();
    }
    if (ready == 0)
        poll (items, count, timeout_ms);
    spin_note (self, began, now, stint_clock_us ());
}
