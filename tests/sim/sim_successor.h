//  sim_successor: a world in which messages arrive at every moment of a task's end
//  SPDX-License-Identifier: MPL-2.0
//
//  Senders address one key, with and without creating its task, and repeat messages whose
//  acknowledgement they have missed. The task reads some messages, and then succeeds,
//  continues as a new one, fails, sleeps or is cancelled. Each acknowledged message is read
//  exactly once and in order, or is counted as unread (S1, S4).
//
//  The broker is that of sim_step_flow.h. Its blocks are small, and a crash may keep only
//  some of those that one request has written.

#ifndef SIM_SUCCESSOR_H
#define SIM_SUCCESSOR_H

#include "tests/sim/sim_run.h"

//  Runs the world. It follows another world of the same seed, and replaces its broker.
void sim_successor_live (sim_t *sim);

#endif
