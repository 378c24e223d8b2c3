//  gone: deletes ended tasks, and remembers why, for users who miss a result
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_GONE_H
#define BROKER_GONE_H

#include "broker/core/state/state.h"

//  Deletes an ended task, and notes the cause for the task, its batch and its group.
void gone_delete (core_t *core, int64_t now, uint32_t slot, gone_t cause);

//  Returns the name of the setting at which tasks were evicted for a cause; or "".
const char *gone_setting (gone_t cause);

#endif
