//  idle_clock: a clock that advances only while all threads of a test sleep
//  SPDX-License-Identifier: MPL-2.0
//
//  Clients, workers and brokers have timers that a test cannot set, such as the wait for a
//  first greeting or for an election. In real time, a starved thread or a slow fsync lets
//  them expire. On the idle clock, computing and waiting for a processor or a disk take no
//  time, so a timer expires only if nothing else can happen. Time-outs and measured times
//  then depend on the timers of the code, and not on the speed of the machine.
//
//  A loop that waits for a timer must sleep in each turn, or the clock stands still.

#ifndef IDLE_CLOCK_H
#define IDLE_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

//  Puts this process, its libraries and the child that it forks last on the idle clock.
//  Call it before any thread starts; further calls do nothing.
void idle_clock_start (void);

//  Sleeps for one tick between two checks of a condition. Returns false when the monotonic
//  clock has reached `until`, in milliseconds.
bool idle_clock_nap (int64_t until);

#endif
