//  steps/policy_settle: ends the waits that programs watch, in the order of their ends
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker records the result of a STEP_WATCHED by itself, so that the numbers of the
//  outcomes say which branch of a program came first. It does so only when the program asks
//  or records: new code may have another name for the wait, and must still get the message.
//
//  The value of a STEP_WATCHED is its result without a message, or the name of its batch. A
//  wait with cases has two lines before that: the names of the messages, and those of their
//  cases, each separated by spaces.

#ifndef STEPS_POLICY_SETTLE_H
#define STEPS_POLICY_SETTLE_H

#include "broker/core/state/task_meta.h"

//  Returns the text before a separator, and removes both from *rest.
stint_bytes_t step_split (stint_bytes_t *rest, uint8_t separator);

//  Returns the name of the message for which a step waits, or several names separated by
//  spaces. It is valid like the result of step_read.
stint_bytes_t step_awaited (const core_t *core, const step_t *step);

//  Returns the record of a step without its texts, for the caller to change. step_rewrite
//  adds the name, the awaited message and the value, and writes it.
record_step_t step_describe (const core_t *core, const step_t *step);
void step_rewrite (core_t *core, const step_t *step, record_step_t *record);

//  Returns when a STEP_WATCHED ends or has ended, as far as is known now.
int64_t settle_time (const core_t *core, int64_t now, const step_t *wait);

//  Records the ends of the waits that an attempt watches, and of all that ended earlier.
void settle_waits (core_t *core, int64_t now, uint64_t task, uint64_t fence);

#endif
