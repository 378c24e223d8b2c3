//  sim_stall: checks the behaviour of the broker while its disk does not respond
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_STALL_H
#define SIM_STALL_H

#include "tests/sim/sim_run.h"

//  Reports a very slow commit to the core as a stall, until this commit ends.
void sim_stall_tell (sim_t *self);

//  Checks that a push has created no task during a stall. `next_id` is the number of the
//  next task before the message.
void sim_stall_look (sim_t *self, uint64_t next_id, const sim_message_t *message);

//  Checks that a run of the core has started no task during a stall. `running` is the
//  number of running tasks before the run.
void sim_stall_ran (sim_t *self, uint64_t running);

#endif
