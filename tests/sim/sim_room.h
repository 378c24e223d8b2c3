//  sim_room: checks which entries a simulated broker deletes early to make room
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_ROOM_H
#define SIM_ROOM_H

#include "tests/sim/sim_run.h"

//  Called before and after each message that the core handles, and each run of the core
//  (`message` is null). Check that the core evicts only unneeded entries, and only when a
//  table has no room.
void sim_room_before (const sim_t *self, const sim_message_t *message);
void sim_room_after (sim_t *self);

//  Checks after an accepted push that the group of the new tasks has not exceeded its
//  limits.
void sim_room_taken (sim_t *self, const sim_message_t *message, const group_t *group);

#endif
