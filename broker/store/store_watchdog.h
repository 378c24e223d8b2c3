//  store_watchdog: detects that the disk of a store does not respond
//  SPDX-License-Identifier: MPL-2.0
//
//  A system call on a hung disk neither returns nor fails, so another thread has to notice
//  it. Each thread that writes to the store increments a counter before and after an
//  operation, and the watchdog's thread samples these counters. The disk is stalled while
//  one operation has lasted longer than the limit. Durations are counted in samples, so
//  that neither a suspended process nor a jump of the clock looks like a stall.
//
//  The broker's thread must stay responsive to report a stall, so it allocates disk space
//  through watchdog_allocate. Page faults, stat and Raft's state file can still block it.
//  The watchdog logs that, too: it reads the state of that thread from /proc.
//
//  All functions are for the broker's thread. They accept a null watchdog, which detects
//  nothing.

#ifndef BROKER_STORE_WATCHDOG_H
#define BROKER_STORE_WATCHDOG_H

#include <stdatomic.h>
#include <stdint.h>

typedef struct watchdog watchdog_t;

//  Counts the starts and ends of a thread's disk operations: odd while one is in progress.
typedef atomic_uint_least64_t watchdog_counter_t;

//  Starts the threads. Borrows the name of the directory, for the log. Returns null for a
//  null directory. Ends the program if the system refuses a thread or a descriptor.
watchdog_t *watchdog_new (const char *directory, int64_t limit_ms);

//  Ends the threads, and sets the pointer to null.
void watchdog_destroy (watchdog_t **self_p);

//  watchdog_add borrows a counter and samples it, until watchdog_remove.
void watchdog_add (watchdog_t *self, const watchdog_counter_t *counter);
void watchdog_remove (watchdog_t *self, const watchdog_counter_t *counter);

//  Returns how long the oldest operation has lasted if the disk is stalled, otherwise 0.
uint64_t watchdog_stalled_ms (const watchdog_t *self);

//  Calls space_allocate on another thread, and returns its result. Returns ETIMEDOUT as
//  soon as the disk is stalled; the allocation may then complete later.
int watchdog_allocate (watchdog_t *self, int file, uint64_t from, uint64_t to);

//  Waits for an allocation that has timed out, so that its file can be closed.
void watchdog_settle (watchdog_t *self);

#endif
