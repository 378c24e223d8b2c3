//  needed: what keeps an ended task, against both its expiry and any eviction
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_NEEDED_H
#define BROKER_NEEDED_H

#include "broker/core/state/state.h"

#define NEEDED_COLLECT_MS 60000  //  Time in which a lost collector may return
#define NEEDED_BATCH_MS 3600000  //  Time in which an open batch may get more tasks

//  Returns true while an ended task must stay: another task depends on it, a client is
//  about to be notified of its end, its at-most-once step is undecided, or its batch is in
//  use and its retention is not over.
bool needed_task (const core_t *core, int64_t now, const task_t *task);

//  Returns true while a batch is in use: it is bound, it has unfinished tasks, or a client
//  may still push to it or collect its results.
bool needed_batch (const core_t *core, int64_t now, const batch_t *batch);

//  Returns true while a task depends on a batch, or a step owns it.
bool needed_is_bound (const core_t *core, const batch_t *batch);

#endif
