//  charge: takes tokens from a group and a key when tasks begin
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_CHARGE_H
#define BROKER_CHARGE_H

#include "broker/core/state/state.h"

//  Takes `count` tokens for tasks that begin from the token buckets of their group and key.
//  A bucket may have fewer tokens than are taken: an attempt that began before a restart is
//  charged when its worker reports it. A task that fails or is returned unstarted gives no
//  token back.
void charge_start (core_t *core, int64_t now, const task_t *task, uint32_t count);

//  Deletes some token buckets of keys that are full again. Called at intervals.
void charge_sweep (core_t *core, int64_t now);

#endif
