//  sim_full: checks the behaviour of the broker while other programs fill the disk
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_FULL_H
#define SIM_FULL_H

#include "tests/sim/sim_run.h"

//  The state of the broker before it handles a message while the disk is full.

typedef struct {
    uint64_t next_id;  //  Number of the next task
    uint64_t ended;    //  Number of ended tasks
    bool full;         //  All pushes were refused
} sim_full_t;

//  Reports the free disk space to the core, as headroom.c does, and checks that the core
//  treats the disk as full if the space is less than the reserve.
void sim_full_tell (sim_t *self);

//  Check that a push is refused while the disk is full.
sim_full_t sim_full_before (const sim_t *self);
void sim_full_look (sim_t *self, const sim_full_t *before, const sim_message_t *message);

//  Returns the part of a message that the core has handled: of a RESULT, the elements
//  before the first deferred one. May use `part` for it.
const sim_message_t *sim_full_handled (sim_t *self, const sim_message_t *message,
                                       uint32_t session, sim_message_t *part);

#endif
