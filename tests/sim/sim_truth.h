//  sim_truth: checks the broker against the simulator's record of each task
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_TRUTH_H
#define SIM_TRUTH_H

#include "tests/sim/sim_run.h"

//  Creates the simulator's record of a task that a client pushes, and returns the index
//  of this record.
uint32_t sim_truth_push (sim_t *self, const sim_push_t *push);

//  Returns the simulator's record of the task with the given number, or null if it knows
//  no such task.
sim_truth_t *sim_truth_of (sim_t *self, uint64_t id);

//  Records the number that the broker has assigned to a task.
void sim_truth_name (sim_t *self, uint32_t truth, uint64_t id);

//  Check what the core has done with a message. Called before and after the core handles
//  it.
void sim_truth_before (sim_t *self, const sim_message_t *message, uint32_t session);
void sim_truth_after (sim_t *self, const sim_message_t *message, uint32_t session);

//  Called before and after the core handles CANCEL, RETRY or DROP: sim_many.c
void sim_many_before (sim_t *self, const sim_message_t *message);
void sim_many_after (sim_t *self, const sim_message_t *message);

//  Returns a task because of which others were cancelled, or 0 if a short search finds
//  none.
uint64_t sim_many_draw_broken (const sim_t *self, uint64_t *chance);

//  Count rare events. Called before and after the core handles a message, and before and
//  after a run of the core.
void sim_notice_before (sim_t *self, const sim_message_t *message, uint32_t session);
void sim_notice_after (sim_t *self, const sim_message_t *message, uint32_t session);
void sim_notice_run (sim_t *self, bool after);

//  sim_truth_said checks a reply when the core returns it, and sim_truth_leaves when the
//  broker sends it.
void sim_truth_said (sim_t *self, sim_said_t *said, bool running);
void sim_truth_leaves (sim_t *self, const sim_said_t *said);

//  Records that a client was told how a task has ended.
void sim_truth_told (sim_t *self, uint64_t id, uint8_t state, uint64_t fence,
                     uint32_t nonce);

//  Records that the broker has confirmed a worker's result. If the worker had sent
//  several results for the attempt, a later check finds out which one was stored.
void sim_truth_recorded (sim_t *self, uint64_t id, uint64_t fence);

//  sim_dead_many returns true if a group may get more dead tasks than it keeps.
//  sim_dead_before and sim_dead_after check that a run of the core deletes only surplus
//  dead tasks without a batch; `done` is true if the core has nothing left to do.
bool sim_dead_many (const sim_t *self, uint32_t group);
void sim_dead_before (sim_t *self);
void sim_dead_after (sim_t *self, bool done);

//  Returns true if the next run of the core will delete expired tasks, so that all tasks
//  must be checked before it.
bool sim_truth_drops (const sim_t *self);

//  Checks that the broker still has all accepted tasks, and that tasks which have ended
//  did not start again.
void sim_truth_look (sim_t *self);

//  Checks that no accepted task is lost, and that the core's tables, lists and counts are
//  consistent.
void sim_truth_audit (sim_t *self);

//  Returns the task with the given number from the core's table, or null if it does not
//  exist.
const task_t *sim_task (const sim_t *self, uint64_t id);

//  Returns the answer to the message that the core has just handled, or null.
const reply_t *sim_answer (const sim_t *self, const sim_message_t *message);

//  Determines, after a recovery of the broker, which attempts workers must be allowed to
//  continue.
void sim_truth_recovered (sim_t *self);

//  Called before a run of the core. If workers have had enough time to reconnect after a
//  restart of the broker, the core gives up the attempts of missing workers in this run.
//  Such an attempt need not continue, even if the core extends the time later because the
//  broker was stalled.
void sim_truth_gives_up (sim_t *self);

//  Check that workers divide their time fairly between groups (sim_share), and that no
//  task of a paused batch starts (sim_pause). Called when the core has sent a task to a
//  worker, and after a run of the core.
void sim_share_given (sim_t *self, const reply_t *reply);
void sim_share_run (sim_t *self);
void sim_pause_given (sim_t *self, const reply_t *reply);
void sim_pause_run (sim_t *self);

//  Check which tasks are blamed for a lost worker, and that a task suspected of killing
//  workers runs alone. Called before and after a run of the core, and when the core has
//  sent a task to a worker.
void sim_blame_before (sim_t *self);
void sim_blame_after (sim_t *self);
void sim_blame_given (sim_t *self, const reply_t *reply);

//  Check the progress that running tasks have reported (sim_note) and their output
//  (sim_output).
void sim_note_taken (sim_t *self, const sim_message_t *message);
void sim_note_audit (sim_t *self);
void sim_note_forget (sim_t *self);
void sim_note_shown (sim_t *self, stint_bytes_t answer);
void sim_output_shown (sim_t *self, const reply_t *reply);
void sim_output_asked (sim_t *self, const sim_message_t *message);
void sim_output_ran (sim_t *self, const sim_message_t *message);
void sim_output_write (const sim_message_t *message, stint_writer_t *out);
//  Check the reasons that the broker gives why a task has not started. Called before and
//  after a run of the core; `done` is true if the core has nothing left to do.
void sim_explain_before (sim_t *self);
void sim_explain_after (sim_t *self, bool done);

//  Returns a description of a task or message that is still unfinished, or null if all
//  work is complete.
const char *sim_truth_left (sim_t *self);

#endif
