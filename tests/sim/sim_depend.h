//  sim_depend: checks that tasks start only after the tasks and batches they wait for
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_DEPEND_H
#define SIM_DEPEND_H

#include "tests/sim/sim_run.h"

//  Returns random dependencies for the tasks of a push into a batch; most pushes have
//  none.
sim_after_t sim_depend_draw (const sim_t *self, uint64_t *chance, uint64_t batch);

//  sim_depend_count returns the number of dependencies of task `index` of a push, and
//  sim_depend_write encodes them for the message.
uint32_t sim_depend_count (const sim_after_t *after, uint32_t index);
void sim_depend_write (const sim_after_t *after, uint32_t index, stint_writer_t *out);

//  Returns true if a task waits for others, or has waited.
bool sim_depend_waits (const sim_truth_t *truth);

//  Returns true if the ends of its dependencies may rule out that a task runs.
bool sim_depend_bars (sim_t *self, const sim_truth_t *truth);

//  Returns a random message that changes a batch. After the last fault it seals a batch
//  on which other tasks depend, so that these tasks can end.
sim_message_t sim_depend_draw_batch (const sim_t *self, uint64_t *chance);

//  Called when the core has accepted a push; `first` is the number of its first task.
void sim_depend_taken (sim_t *self, const sim_message_t *message, uint64_t first);

//  Check the dependencies of a task that the core has sent to a worker (given), cancelled
//  because a dependency did not end as required (doomed), or cancelled because its batch
//  has too many dead tasks (aborted).
void sim_depend_given (sim_t *self, const sim_truth_t *truth, const reply_t *reply);
void sim_depend_doomed (sim_t *self, uint64_t id);
void sim_depend_aborted (sim_t *self, uint64_t id);

//  sim_depend_set is called when the core has answered a BATCH message, and
//  sim_depend_leaves when this answer is sent.
void sim_depend_set (const sim_t *self, const sim_message_t *message, const reply_t *reply);
void sim_depend_leaves (sim_t *self, const reply_t *reply);

//  sim_depend_run is called after each run of the core, with `done` if the core has
//  nothing left to do, sim_depend_recovered after a recovery, and sim_depend_forget at
//  the start of a new simulation.
void sim_depend_run (sim_t *self, bool done);
void sim_depend_recovered (sim_t *self);
void sim_depend_forget (void);

//  Copies what is known of the batches when a backup begins, or takes the copy `back` when
//  the backup is restored.
void sim_depend_remember (bool back);

#endif
