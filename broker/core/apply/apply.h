//  apply: the only code that changes durable state
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_APPLY_H
#define BROKER_APPLY_H

#include "broker/core/state/state.h"

//  Applies a record whose `block` and `block_start` are set. Skips tasks, groups and other
//  items that do not exist: see record.h. Returns null, or an error message.
const char *apply_record (core_t *core, const record_t *record);

//  Writes a record and applies it.
void apply_now (core_t *core, record_t *record);

//  Like apply_now, for a RECORD_STARTED whose attempts go to a session. `slots` has the
//  slots of its tasks, which saves their lookup, or is null.
void apply_starts (core_t *core, record_started_t *record, uint32_t session,
                   const uint32_t *slots);

//  Returns an error message for a record that this broker never writes, because it contains
//  numbers, times or names that were never given out; otherwise null. Such a record may
//  have a correct checksum if another program has written it.
const char *apply_check (const core_t *core, const record_t *record);

//  Write payloads into records of their own, which precede the record of the tasks. For a
//  push: each payload of a task with metadata; with `whole`, also all others that are worth
//  it. For one task: its payload, with its metadata if it has any.
void apply_push_bodies (core_t *core, record_pushed_t *record, bool whole);
void apply_task_body (core_t *core, uint64_t id, record_payload_t *payload,
                      stint_bytes_t meta);

#endif
