//  jump: lets the numbers of a store jump above all that copies of it have given out
//  SPDX-License-Identifier: MPL-2.0
//
//  A restored store, and one that leaves its cluster, does not know which numbers of tasks
//  and batches, and which fences, other copies of it have given out. Only the wall clock
//  orders such copies. So each millisecond since 1970 owns 2^11 numbers of tasks, as many
//  of batches, and 2^21 fences, and a jump goes to those of the present. This lasts until
//  the year 2109, with numbers below 2^53 and fences below 2^63.
//
//  Afterwards the store must use numbers more slowly than the clock does:
//
//  - It can accept two million tasks a second on average. A crash costs half a second.
//  - Fences no longer contain the epoch. The fences of a start begin 2^24 higher for each
//    start since the jump, which covers the attempts that a crash has lost and costs 8 ms,
//    and 2^16 higher for each millisecond up to the last block, which covers all others.
//
//  If the clock is behind the numbers that the store knows, they jump by more than a broker
//  uses up: 2^43 tasks or batches, and 2^56 fences.

#ifndef BROKER_JUMP_H
#define BROKER_JUMP_H

#include "broker/core/state/state.h"

//  Returns the first time of the wall clock that is ahead of the numbers of a core.
int64_t jump_earliest (const core_t *core);

//  Lets all numbers jump to those of the time `wall`, in milliseconds since 1970.
void jump_numbers (core_t *core, int64_t now, int64_t wall);

//  Returns the number above which the fences of the core's epoch begin, after a replay.
uint64_t jump_fence_base (const core_t *core);

//  Writes the record of the last jump again when it lies in this block or an older one.
void jump_keep (core_t *core, uint64_t number);

#endif
