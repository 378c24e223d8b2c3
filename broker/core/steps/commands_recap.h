//  steps/commands_recap: writes the recap of a task whose worker reports its success
//  SPDX-License-Identifier: MPL-2.0

#ifndef STEPS_COMMANDS_RECAP_H
#define STEPS_COMMANDS_RECAP_H

#include "broker/core/steps/policy_successor.h"

//  Returns the recap of the task in `next`, valid until the next call. It is empty if the
//  task has no steps, or the store has no room for it beside the result. Overwrites
//  core->state.
stint_bytes_t recap_make (core_t *core, int64_t now, const successor_t *next,
                          size_t result_bytes);

#endif
