//  sim_restore: restores a backup in a simulated world, and checks the new life
//  SPDX-License-Identifier: MPL-2.0
//
//  In some simulations, backups are taken beside the load. Later the broker dies for good,
//  and its last backup is restored. Clients and workers notice nothing of that: they go on
//  with the numbers, fences, tokens and results that they got from the earlier life.
//
//  When a backup begins, the simulator copies what it knows. After the restore it knows
//  only this again, as if the broker had crashed at that time. So all tasks that were
//  accepted before must be there, and later ones may be lost. The highest numbers of the
//  earlier lives are kept, because none may be given out again. Often the
//  same backup is restored a second time.

#ifndef SIM_RESTORE_H
#define SIM_RESTORE_H

#include "tests/sim/sim_run.h"

//  Begins or continues a backup, or restores the last one.
void sim_restore_act (sim_t *self, uint64_t *chance);

//  Checks the first start of a broker after a restore.
void sim_restore_started (sim_t *self);

//  Checks that a worker does not continue an attempt of an earlier life.
void sim_restore_claimed (sim_t *self, const task_t *task);

//  Returns the number of a batch, given the number that a client has for it: since a
//  restore, that one may be an alias (batch.h).
uint64_t sim_restore_batch (const sim_t *self, uint64_t number);

//  Returns how many batches the life of a batch had before it.
uint64_t sim_restore_batches (uint64_t batch);

//  Replaces the aliases of batches in a message by the numbers of the batches.
void sim_restore_name (const sim_t *self, sim_message_t *message);

//  Deletes what a previous world has left.
void sim_restore_forget (void);

#endif
