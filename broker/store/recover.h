//  recover: restores the core from the blocks of a store
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_RECOVER_H
#define BROKER_RECOVER_H

#include "broker/core/core.h"
#include "broker/store/store.h"
#include "common/os/stint_clock.h"
#include "common/os/stint_exit.h"

//  Replays the journal and begins a new epoch, with the clock continuing from the journal.
//  An incomplete last block was never acknowledged and is deleted, if a crash can leave
//  incomplete blocks in this engine; any other damage is an error. Returns 0, or an exit
//  code with one line in `error` that names the directory: STINT_PROGRAM_FILE if the store
//  cannot be read, and STINT_PROGRAM_CONFIG if it is damaged.
int recover_core (core_t *core, const store_engine_t *engine, store_t *store,
                  const char *directory, stint_clock_t *clock, char *error,
                  size_t error_size);

//  Reads the clocks for a jump of the numbers (policy/jump.h), and returns the core's time.
//  If the numbers are up to ten seconds ahead of the wall clock, first waits for the clock.
int64_t recover_await_jump (const core_t *core, const stint_clock_t *clock, int64_t *wall);

#endif
