//  sim_keep: checks batches that keep their results
//  SPDX-License-Identifier: MPL-2.0
//
//  A task whose result is kept (keep_results) must exist at each check, with the same
//  checksum. Clients that collect the batch, the passing of time, crashes and the copying
//  of journal blocks must not change that.

#include "tests/sim/sim_keep.h"

#include "tests/sim/sim_truth.h"

#include "broker/core/state/batch.h"

static const batch_t *
s_batch (const sim_t *self, uint64_t number)
{
    const batches_t *batches = &self->broker.core->batches;
    return &batches->batches.pool [batch_alias_find (batches, number)];
}

uint64_t
sim_keep_draw (const sim_t *self, uint64_t *chance, uint64_t batch)
{
    if (!batch || !self->broker.core || sim_random (chance, 4) > 0)
        return 0;
    return s_batch (self, batch)->pushed + 1 + (sim_random (chance, 8) == 0);
}

void
sim_keep_taken (sim_t *self, const sim_message_t *message, uint64_t first)
{
    const task_t *task = sim_task (self, first);
    bool keeps = message->batch && (s_batch (self, message->batch)->flags & BATCH_KEEPS);
    sim_promise (self,
                 !message->before || !message->batch || task->number == message->before,
                 "S25", "task %lu is number %u of its batch and was to be %lu", first,
                 task->number, message->before);
    for (uint32_t index = 0; index < message->item_count; index++) {
        sim_truth_t *truth = &self->truths [message->items [index].body.of];
        truth->sum = sim_task (self, first + index)->sum;
        truth->kept = false;
        sim_audit (self, keeps == (truth->sum > 0), "S25", "task %lu has the sum %u",
                   first + index, truth->sum);
    }
}

//  Checks one task of a batch that keeps its results. If a task of a complete batch is
//  retried, the batch keeps only the tasks that still exist (PROTOCOL.md, "Continuing a
//  batch"). DROP deletes any ended task (PROTOCOL.md, "Selecting tasks").

void
sim_keep_look (sim_t *self, sim_truth_t *truth, const task_t *task)
{
    const batch_t *batch = s_batch (self, truth->set);
    uint64_t keep = groups_settings (&self->broker.core->groups, batch->group).keep_results;
    bool keeps =
        batch->id && batch->again == 0 && batch_keeps (batch, self->broker.now, keep);
    sim_promise (self, !truth->kept || !batch->id || (batch->flags & BATCH_KEEPS), "S25",
                 "batch %lu was to keep its results, and does not", truth->set);
    if (!task) {
        sim_promise (self, !truth->kept || !keeps || truth->dropped, "S25",
                     "batch %lu keeps its results, and task %lu is gone", truth->set,
                     truth->id);
        return;
    }
    truth->kept = keeps;
    sim_audit (self, task->sum == truth->sum, "S25", "the sum of task %lu was %u and is %u",
               truth->id, truth->sum, (uint32_t) task->sum);
    if (!task_ended (task->state) || task->holder > 0 || !task->batch)
        return;
    if (keeps)
        sim_seen (self, RARE_KEPT);
    else if (task->state != STINT_DONE && sim_keeps_failed (truth->set))
        sim_seen (self, RARE_KEPT_FAILED);
}
