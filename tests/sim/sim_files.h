//  sim_files: loses, zeroes, truncates, rolls back or replaces one file of a closed store
//  SPDX-License-Identifier: MPL-2.0
//
//  A file is modelled by what the engine reads from it: its identity, epoch, mark and range
//  of blocks. The broker's own rules (store_verify.h) then decide about the store. The test
//  e2e_store_files.sh applies the same faults to real files.

#ifndef SIM_FILES_H
#define SIM_FILES_H

#include "tests/sim/sim_run.h"

//  Damages one file of a store that has acknowledged all blocks up to `last`. Returns true
//  if the store is refused. Breaks promise S1 if it opens without some of these blocks, and
//  S14 if it was refused before the damage.
bool sim_files_damage (sim_t *sim, const char *who, uint64_t epoch, uint64_t last);

#endif
