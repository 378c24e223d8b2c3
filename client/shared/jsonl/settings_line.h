//  settings_line: the settings of a group, a batch or a schedule as a line of JSON
//  SPDX-License-Identifier: MPL-2.0
//
//  stint export --settings writes these lines before the tasks of each group:
//
//      {"group":"mail","settings":{"max_attempts":"3","rate":"10/s"}}
//      {"group":"mail","batch":"may","settings":{"number":7,"sealed":true,"labels":"x"}}
//
//  The settings of a group have the names and values of stint group set. The number is the
//  one by which tasks name the batch that they wait for.
//
//  A group with a description has one more line. Its text may be `description_base64`:
//
//      {"group":"mail","settings":{"description":"...","dead_letters":"failed"}}
//
//  A schedule has one line behind all tasks, with the task that it pushes:
//
//      {"group":"mail","schedule":"nightly","payload":"all","priority":7,
//       "settings":{"line":"30 2 * * *","missed":"once","next_at":1798165800000}}
//
//  It runs next at `next_at`, in milliseconds since 1970, unless it is paused.

#ifndef CLIENT_SETTINGS_LINE_H
#define CLIENT_SETTINGS_LINE_H

#include "client/library/stint_client_schedule.h"
#include "client/library/stint_client_sets.h"
#include "client/shared/json/json_read.h"
#include "common/text/stint_json.h"

#include <stdio.h>

#define SETTINGS_LINE_MAX 32  //  Most settings of a group

//  The subject of a line.

typedef enum {
    SETTINGS_OF_GROUP,
    SETTINGS_OF_BATCH,
    SETTINGS_OF_SCHEDULE
} settings_kind_t;

typedef struct {
    stint_setting_t group [SETTINGS_LINE_MAX];  //  Settings of a group
    size_t count;                               //  How many
    stint_bytes_t description;                  //  Description of the group; empty: none
    const char *dead_letters;   //  Group that it names for dead letters; or null
    stint_set_t batch;          //  Settings of a batch, without `seal`
    uint64_t number;            //  Number of the batch in the file
    bool sealed;                //  The batch takes no more tasks
    bool paused;                //  No task of the batch starts; or the
                                //  schedule does not run
    stint_schedule_t schedule;  //  Settings of a schedule, without its task
    uint64_t next_at;           //  When the schedule runs next
    const char *by;             //  User who has paused it; or null
    const char *reason;         //  The reason; or null
    char fault [160];           //  What is wrong; "" if nothing is
} settings_line_t;

//  Writes the settings of a group that are not the defaults of stint, or nothing if all
//  are. `row` is the broker's description of the group (PROTOCOL.md, section 8).
void settings_line_write_group (FILE *file, stint_bytes_t row);

//  Writes the answer to the QUERY `description`, or nothing if the group has none.
void settings_line_write_description (FILE *file, const char *group, stint_bytes_t map);

//  Writes the settings of a batch from the broker's description of it.
void settings_line_write_batch (FILE *file, stint_bytes_t row);

//  Writes the member `settings` of the line of a schedule.
void settings_line_write_schedule (stint_json_t *json, stint_bytes_t row, bool paused);

//  Reads the object `settings` of a line. The texts point into the line. Returns false with
//  a text in `fault` if something is wrong.
bool settings_line_read (settings_line_t *self, const json_member_t *object,
                         settings_kind_t kind);

#endif
