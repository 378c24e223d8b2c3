//  sim_children: simulated programs whose step has children, and the checks of these
//  SPDX-License-Identifier: MPL-2.0
//
//  The step SIM_PAGES has children. The checks find the parent of a batch by the name of
//  the batch, and count the children in the table of tasks.

#ifndef SIM_CHILDREN_H
#define SIM_CHILDREN_H

#include "tests/sim/sim_step_known.h"

//  Fills in the group and the checksum of a request for children. Returns false if the
//  task is to have none, or the world has had enough batches.
bool sim_children_draw (sim_t *self, sim_message_t *message);

//  Does the part of a program between the operations `children` and `join`: pushes the
//  children, seals their batch, and `retries` failed ones. Returns false if the program
//  stops on the way.
bool sim_children_push (sim_t *self, uint32_t peer, const sim_step_ask_t *ask,
                        bool retries);

//  Returns the task whose step owns a batch, or null. sim_children_parent returns the
//  parent of a task.
const task_t *sim_children_owner (const sim_t *self, uint64_t batch);
const task_t *sim_children_parent (const sim_t *self, const task_t *task);

//  Returns true if a group must accept a push although it is full or drains: it has a task
//  that waits for these children.
bool sim_children_needed (const sim_t *self, const sim_message_t *push);

//  Returns true if the last attempt of a task waits for children that have not all ended.
bool sim_children_run (const sim_t *self, const task_t *task);

//  Check the answer to `children` or `join`, and a refusal of them.
void sim_children_told (sim_t *self, sim_step_t *step, const reply_t *reply,
                        sim_step_ask_t *ask);
void sim_children_refused (sim_t *self, const sim_message_t *message, const reply_t *reply);

//  Checks that a task whose step was told to wait for children does not begin too early.
void sim_children_given (sim_t *self, const sim_steps_t *known);

//  Notes that a task was retried or dropped on request. `before` is its earlier state.
void sim_children_changed (sim_t *self, const task_t *before, stp_command_t command);

#endif
