//  gone: deletes ended tasks, and remembers why, for users who miss a result
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_GONE_H
#define BROKER_GONE_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

#define GONE_ALERT_MS 3600000  //  Time after an eviction in which it raises an alert

//  Deletes an ended task, and notes the cause for the task, its batch and its group.
void gone_delete (core_t *core, int64_t now, uint32_t slot, gone_t cause);

//  Returns the name of the setting at which tasks were evicted for a cause; or "".
const char *gone_setting (gone_t cause);

//  Refuses a request for a task that does not exist, and says why it was deleted. `text` is
//  for a task of which this is not known.
void gone_refuse (const core_t *core, uint64_t id, const char *text, effects_t *out);

//  Returns for how long back a group has all its dead tasks, or all its other ended tasks,
//  that no client has deleted. That is at most their retention time.
uint64_t gone_kept_ms (const core_t *core, int64_t now, uint32_t group, bool dead);

//  gone_is_cut returns true if that is less than their retention time. gone_alerts returns
//  true if a user has set this time too, and the eviction is recent.
bool gone_is_cut (const core_t *core, int64_t now, uint32_t group, bool dead);
bool gone_alerts (const core_t *core, int64_t now, uint32_t group, bool dead);

#endif
