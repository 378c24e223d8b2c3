//  sim_operate: operators change many tasks at once, resume groups, drain workers
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_OPERATE_H
#define SIM_OPERATE_H

#include "tests/sim/sim_run.h"

//  Returns the task number after which a client lists or changes tasks.
uint64_t sim_operate_after (const sim_t *self, uint64_t *chance);

//  Cancels, retries or drops the tasks of a group.
void sim_operate_many (sim_t *self, uint32_t peer, uint64_t request, stp_command_t command,
                       uint64_t *chance);

//  Resumes a group, and drains a random worker.
void sim_operate_resume (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance);
void sim_operate_drain (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance);

#endif
