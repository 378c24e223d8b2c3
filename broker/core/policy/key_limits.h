//  key_limits: limits the unfinished tasks of each key of a group
//  SPDX-License-Identifier: MPL-2.0
//
//  The group settings key_tasks and key_bytes limit the unfinished tasks of each key. A
//  push with which a key would exceed its limit is refused for now; a push that alone
//  exceeds the limit is refused for ever. Ended tasks do not count towards the limits of a
//  key. A retried task counts again but is never refused, because it was accepted before.
//  So a key may exceed its limit after a retry; it then accepts no new tasks until it is
//  below the limit again.

#ifndef BROKER_KEY_LIMITS_H
#define BROKER_KEY_LIMITS_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

//  Returns true when a group limits the unfinished tasks of each key. In such a group, the
//  tasks of a push must be parsed before the push is accepted.
bool key_limits_exist (const core_t *core, uint32_t group);

//  Refuses a push for which a key or the disk has no room: with FULL, or with ERROR when
//  waiting would not help. Returns false when all keys and the disk have room. The record
//  contains the tasks of the push. `replaced` is the slot of the task that the push
//  replaces, or 0.
bool key_limits_refuse (core_t *core, uint32_t group, const stint_message_t *message,
                        const record_pushed_t *record, uint32_t replaced, effects_t *out);

//  Returns true when a key of a group has room for one more task with `bytes` bytes.
bool key_limits_room (const core_t *core, uint32_t group, stint_bytes_t key,
                      uint64_t bytes);

//  Writes how many unfinished tasks, or bytes of their payloads, a key has and may have.
void key_limits_say (stint_words_t *words, const char *name, const lane_key_t *key,
                     bool tasks, uint64_t most);

#endif
