//  group_note: who paused or drained a group or a batch, when, and why
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_GROUP_NOTE_H
#define BROKER_GROUP_NOTE_H

#include "broker/core/journal/record.h"

#define GROUP_REASON_MAX 256  //  Most bytes of a reason

//  Who paused or drained a group or batch, and why. All zeros when it is not paused or
//  drained.

typedef struct {
    int64_t at;                          //  When the group or batch was stopped
    char by [STINT_GROUP_MAX + 1];       //  User name, as the client sent it; may be empty
    char reason [GROUP_REASON_MAX + 1];  //  Reason; may be empty
} group_note_t;

//  The last push that a group has refused for lack of room, or the last run of a schedule
//  that waits for room there. All zeros when the group has accepted a task since.

typedef struct {
    int64_t at;         //  When it was refused
    const char *limit;  //  Name of the limit that has refused it, as in `full_of`
} group_full_t;

//  Returns true for well-formed UTF-8 of at most GROUP_REASON_MAX bytes without control
//  characters.
bool group_note_valid (stint_bytes_t text);

//  The error message for a reason or a user that is not valid.
#define GROUP_NOTE_LIMITS                                                                  \
    "the reason has at most 256 bytes, and the name of the user 64, of UTF-8 without "     \
    "control characters: use one short line"

//  Returns true for `paused` and `draining`, the two settings for which a group stores who
//  has set them, and why. For settings from a configuration file, nobody is stored.
bool group_note_setting (size_t index);

//  Stores who paused or drained a group, and why, from valid texts in a record. Copies.
void group_note_set (group_note_t *self, int64_t at, stint_bytes_t by,
                     stint_bytes_t reason);

//  Writes who paused or drained a group, and why, into the record of the group. The texts
//  are borrowed.
void group_note_describe (const group_note_t *self, record_group_t *record);

#endif
