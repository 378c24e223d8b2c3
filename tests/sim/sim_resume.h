//  sim_resume: checks which attempts a worker keeps when it reconnects
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_RESUME_H
#define SIM_RESUME_H

#include "tests/sim/sim_truth.h"

//  Called when a worker starts an attempt. Sometimes cuts all workers off until the broker
//  has given them up, because random faults seldom last long enough.
void sim_resume_started (sim_t *self, uint32_t peer, sim_attempt_t *held);

//  Note that an attempt was lost with its worker, and that it may not resume: the broker
//  has refused one of its steps, or a person has given the result of one.
void sim_resume_lost (sim_t *self, uint64_t id, uint64_t fence, uint8_t former_blame);
void sim_resume_refused (sim_t *self, uint64_t id, uint64_t fence);

//  Check the attempts that a READY names. Called before and after the core handles it.
void sim_resume_before (sim_t *self, const sim_message_t *message);
void sim_resume_after (sim_t *self, const sim_message_t *message, uint32_t session);

#endif
