//  quota_left: applies the quotas of an access key to what outlasts its tasks
//  SPDX-License-Identifier: MPL-2.0
//
//  Reserved keys, results and batches that cannot be evicted, and schedules fill tables
//  that all access keys share. While such entries take three quarters of a table, each one
//  counts as a task of its owner when that owner adds to this table. Until then they are in
//  nobody's way. Below, `asker` has the rights of the sender of a request; null: it has no
//  limits. The functions return null if it has room, and else the text of the refusal.

#ifndef BROKER_QUOTA_LEFT_H
#define BROKER_QUOTA_LEFT_H

#include "broker/core/state/state.h"

//  Counts the results and batches that cannot be evicted. Call it once a second.
void quota_left_count (core_t *core, int64_t now);

//  For a push of `count` tasks into the batch in a slot, of which `keys` reserve a key.
//  Children always have room, because only their end frees the results of their siblings.
const char *quota_left_full_push (const core_t *core, const right_t *asker, uint32_t batch,
                                  uint64_t count, uint64_t keys);

//  For a new batch, and a new schedule.
const char *quota_left_full_batch (const core_t *core, const right_t *asker);
const char *quota_left_full_schedule (const core_t *core, const right_t *asker);

#endif
