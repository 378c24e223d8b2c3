//  room: deletes the oldest entries that are no longer needed when a table is full
//  SPDX-License-Identifier: MPL-2.0
//
//  Ended tasks, empty groups, ended batches and silent producers are kept until their
//  retention is over, or until their table or the memory budget is full. Then they are
//  deleted in this order:
//
//      tasks      of the group at its own limit, or else of the largest one (victim.h):
//                 done and cancelled tasks by their end, then dead tasks (evictable.h)
//      batches    batches without tasks, then batches that no client collects
//      groups     least recently used first; without settings, description, workers and
//                 unfinished tasks
//      producers  clients that said goodbye, then clients silent for ROOM_PUSH_MS
//
//  A task that is needed (needed.h) stays. Each deletion is recorded in the journal.

#ifndef BROKER_ROOM_H
#define BROKER_ROOM_H

#include "broker/core/state/state.h"

#define ROOM_PUSH_MS 60000  //  Time in which a silent producer may repeat a push

//  room_for_tasks returns true when a group has room for the tasks of a push of `bytes`
//  bytes; group 0 stands for a new group. room_for_producer returns true when the table of
//  producers has room for the sender of the push. Entries that can be deleted count as
//  room. They are deleted only by room_make, after the push was accepted, because a refused
//  push must not delete anything; only one that needs more than EVICTABLE_TASKS evictions
//  begins with them. Between the push and room_make, the tables may exceed
//  their limits. The memory budget evicts ahead of need instead.
bool room_for_tasks (core_t *core, int64_t now, uint32_t group, const stint_message_t *push,
                     uint64_t bytes);
bool room_for_producer (core_t *core, int64_t now, uint64_t producer);

//  Notes in a group why room_for_tasks has found no room there. Returns the name of the
//  setting. Group 0, for a new group, notes nothing.
const char *room_note_full (core_t *core, int64_t now, uint32_t group, uint64_t count,
                            uint64_t bytes);

//  Deletes old entries after a push, until the tasks of the group, all tasks and all
//  producers are within their limits.
void room_make (core_t *core, int64_t now, uint32_t group);

//  Deletes some old tasks if the memory budget requires it. Returns true when more should
//  be deleted.
bool room_make_memory (core_t *core, int64_t now);

//  room_for_bytes returns true when the journal has room for a push within its limit. Near
//  that limit, the journal is compacted, and room_make_bytes evicts ended tasks if that
//  cannot free enough. Only a later trim frees the bytes, so a refused push must be
//  repeated. room_make_bytes returns true when more should be evicted.
bool room_for_bytes (core_t *core, uint64_t bytes);
bool room_make_bytes (core_t *core, int64_t now);

//  Notes that a client said goodbye, so that it does not return for results. The record of
//  the client's last push can then be deleted, if the push was durable and so may have been
//  answered.
void room_on_bye (core_t *core, uint32_t session);

//  Return true when there is room for one more batch or group, after deleting an old one if
//  necessary.
bool room_for_batch (core_t *core, int64_t now);
//  Returns true when room_for_batch would return true, but deletes nothing.
bool room_has_batch (core_t *core, int64_t now);
//  room_for_group does not delete the group `spared`, nor a group that the current push
//  refers to.
bool room_for_group (core_t *core, int64_t now, uint32_t spared);
//  Returns true when room_for_group would return true, but deletes nothing.
bool room_has_group (core_t *core, int64_t now);

#endif
