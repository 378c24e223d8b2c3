//  spin: keeps the broker's processor awake when the next message is expected soon
//  SPDX-License-Identifier: MPL-2.0
//
//  Waking an idle processor takes up to 30 us in a virtual machine, more than all the work
//  for a small task. After a wait that was short, the broker therefore begins the next one
//  by polling without sleep, as Linux does for its guests (halt polling). Between two polls
//  it yields the processor. If another process then keeps it for long, the machine is busy,
//  and a sleeping broker would have been woken sooner: the broker does not spin for a
//  while.

#ifndef BROKER_SPIN_H
#define BROKER_SPIN_H

#include <poll.h>
#include <stdint.h>

#define SPIN_US 200           //  Longest spin, and longest wait that counts as short
#define SPIN_BUSY_US 1000     //  A spin that takes so long has met a busy processor
#define SPIN_REST 100         //  The rest after it is so many times as long
#define SPIN_REST_US 1000000  //  Longest rest

//  Times are microseconds of the monotonic clock. Initialize with zeros.

typedef struct {
    int64_t last_us;     //  Duration of the last wait
    int64_t rest_until;  //  No spin begins before this time
} spin_t;

//  Returns until when a wait that begins now spins; `now` if it does not.
int64_t spin_until (const spin_t *self, int64_t now);

//  Notes when a wait began, when it stopped spinning, and when it ended.
void spin_note (spin_t *self, int64_t began, int64_t spun, int64_t ended);

//  Works like poll. With a null `self` it never spins.
void spin_poll (spin_t *self, struct pollfd *items, nfds_t count, int timeout_ms);

#endif
