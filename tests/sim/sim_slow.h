//  sim_slow: simulated messages whose transfer takes longer than a lease
//  SPDX-License-Identifier: MPL-2.0
//
//  Some simulated messages are large and their connection is slow, so that their bytes
//  arrive over seconds while later messages wait. The broker and its peers treat each
//  byte that arrives as a sign of life, as peers.c and stint_pulse.h do.

#ifndef SIM_SLOW_H
#define SIM_SLOW_H

#include "tests/sim/sim_run.h"

//  sim_slow_begin returns how many microseconds the transfer of a message takes that is
//  sent now; usually 0. `way` is 0 for messages to the broker. sim_slow_forget forgets
//  earlier slow messages of a connection.
int64_t sim_slow_begin (sim_t *self, uint32_t link, uint32_t way);
void sim_slow_forget (uint32_t link);

//  Returns the time at which the last byte of a slow message has arrived, or 0 if there
//  is no slow message.
int64_t sim_slow_heard (const sim_t *self, uint32_t link, uint32_t way);

//  Tells the core which sessions have sent bytes recently, so that it does not declare
//  them lost.
void sim_slow_listen (sim_t *self);

#endif
