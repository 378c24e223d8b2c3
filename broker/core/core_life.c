//  core_life: begins a new life after a restore
//  SPDX-License-Identifier: MPL-2.0
//
//  Each life has ranges of its own for all numbers. The ranges are so large that no broker
//  uses one up: it would have to accept a million tasks a second for fifty days, or to be
//  restarted 65536 times, between a backup and its restore. Numbers of tasks and batches
//  stay below 2^53, the limit of JavaScript, and epochs below 2^24, the limit of a fence.
//  After some 200 restores, each from a backup of the life before, the ranges get smaller:
//  a restore skips at most the 16th part of what is left.

#include "broker/core/apply/apply.h"
#include "broker/core/core.h"
#include "broker/core/core_access.h"
#include "broker/core/history/policy.h"
#include "broker/core/locks/policy.h"
#include "broker/core/policy/lease.h"
#include "broker/core/policy/own_clock.h"

#define EPOCHS_SKIPPED ((uint64_t) 1 << 16)
#define EPOCH_END ((uint64_t) 1 << 24)

//  Returns the first number of the range after the next one. A whole range lies between it
//  and the numbers that the backup knows. The epoch counts lives that the backup does not
//  know, whose ranges are skipped as well.

static uint64_t
s_next_range (uint64_t number, uint64_t epoch)
{
    uint64_t range = (uint64_t) 1 << TASK_RANGE_BITS;
    uint64_t next = (number / range + 2) * range;
    uint64_t of_epoch = epoch / EPOCHS_SKIPPED * 2 * range;
    if (of_epoch > next && of_epoch < TASK_NUMBER_END)
        return of_epoch;
    uint64_t left = number < TASK_NUMBER_END ? TASK_NUMBER_END - number : 0;
    return next < TASK_NUMBER_END ? next : number + left / 16;
}

uint64_t
core_life_epoch (uint64_t epoch)
{
    uint64_t left = epoch < EPOCH_END ? EPOCH_END - epoch : 0;
    return epoch + (left / 16 < EPOCHS_SKIPPED ? left / 16 : EPOCHS_SKIPPED);
}

//  Removes all workers from the roster, so that the broker does not wait for them.

static void
s_forget_workers (core_t *core)
{
    while (core->roster.kept.head) {
        apply_now (
            core, &(record_t){.kind = RECORD_WORKER_GONE,
                              .id = core->roster.workers.pool [core->roster.kept.head].id});
    }
}

//  Marks all batches. A client that collected a batch before the restore may name outcomes
//  that the backup does not have, and is refused until it has opened the batch again.

static void
s_mark_batches (core_t *core)
{
    for (uint32_t slot = 1; slot <= core->batches.batches.used; slot++) {
        record_t record = {.kind = RECORD_KEPT_BATCH};
        if (row_batch (core, slot)->id == 0)
            continue;
        batches_describe (&core->batches, slot, &record);
        record.at = BATCH_RESTORED;
        apply_now (core, &record);
    }
}

void
core_begin_life (core_t *self, int64_t now, const char *cause)
{
    stint_bytes_t text = stint_bytes_of (cause);
    self->next_id = s_next_range (self->next_id, self->epoch);
    self->batches.next_id = s_next_range (self->batches.next_id, self->epoch);
    self->doubted_id = self->next_id;
    self->life.fence = core_fence (self->epoch, 0);
    journal_mark (self->journal, now, self->next_id, self->batches.next_id);
    while (self->orphans.head)
        lease_lose (self, now, self->orphans.head,
                    row_task (self, self->orphans.head)->blame, text);
    const leases_t *leases = &self->leases;
    while (leases->timed_untils.count > 0) {
        uint32_t slot = tasks_find (&self->tasks, leases_first (leases)->id);
        lease_lose (self, now, slot, row_task (self, slot)->blame, text);
    }
    while (self->locks.kept.head)
        grant_free (self, self->locks.kept.head);
    s_forget_workers (self);
    core_forget_access (self);
    s_mark_batches (self);
    history_note (self, now, &(history_note_t){.kind = EVENT_RESTORED}, cause);
    assert (self->clock.kept.block);
    own_clock_keep (self, UINT64_MAX);
}

void
core_set_keys (core_t *self, right_find_fn *find, void *argument)
{
    self->find_key = find;
    self->find_argument = argument;
}

void
core_set_fetch (core_t *self, core_fetch_fn *fetch, void *argument)
{
    self->fetch = fetch;
    self->fetch_argument = argument;
}

void
core_set_peek (core_t *self, core_fetch_fn *peek)
{
    self->peek = peek;
    journal_evict_cold (self->journal);
}

void
core_set_copy (core_t *self, life_copy_fn *copy, void *argument)
{
    self->life.copy = copy;
    self->life.argument = argument;
}
