//  origin: moves tasks between groups, and vouches for the sender and the source of a task
//  SPDX-License-Identifier: MPL-2.0
//
//  A gateway acts on the metadata of a task with the rights of a later client, for example
//  when it returns a dead letter to its source. So the broker writes two entries itself:
//  STINT_META_SENDER names the key that pushed the task, and STINT_META_SOURCE says that
//  the task is an unchanged copy of a task of another group. PROTOCOL.md has the rules.

#ifndef BROKER_ORIGIN_H
#define BROKER_ORIGIN_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

//  Refuses a push that names an original, unless the sender may end this attempt. Returns
//  false, without an answer, if the push may go on.
bool origin_refuse (const core_t *core, const stint_message_t *message, effects_t *out);

//  Replaces the two entries in the metadata of the parsed tasks of a push by what is true,
//  and adds the growth to *bytes. The new metadata is valid until the next call. Returns
//  null, or an error message.
const char *origin_stamp (core_t *core, const right_t *asker,
                          const stint_message_t *message, record_pushed_t *push,
                          uint64_t *bytes);

//  Cancels the original of a push, after its copy with this number was added.
void origin_cancel (core_t *core, int64_t now, const stint_message_t *message,
                    uint64_t copy, effects_t *out);

//  Returns true if metadata has one of the two entries, and the broker does not take the
//  word of this key for them.
bool origin_is_claimed (const right_t *asker, stint_bytes_t meta);

#endif
