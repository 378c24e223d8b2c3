//  export_schedules: writes the schedules of groups for stint export --settings
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/export/export_schedules.h"

#include <string.h>

#include "client/cli/call/query_all.h"
#include "client/cli/export/export_waiting.h"
#include "client/shared/jsonl/task_line.h"
#include "client/shared/print/answer.h"

typedef struct {
    command_call_t *call;
    size_t live;        //  Schedules that can still run here
    size_t left;        //  Schedules that the broker is too old to describe
    char first [80];    //  Name of the first live one
    char drained [80];  //  Group that must drain for it
} s_export_t;

static bool
s_is_exported (const command_call_t *call, const char *group)
{
    int at = 0;
    while (at < call->count && strcmp (call->words [at], group) != 0)
        at++;
    return call->count == 0 || at < call->count;
}

//  Asks for the only row of a list. Returns COMMAND_INPUT without a message if there is
//  none.

static int
s_ask_row (const s_export_t *self, const stint_query_t *query, stint_bytes_t *row)
{
    stint_bytes_t map;
    int code = export_ask (self->call, query, &map);
    if (code != COMMAND_OK)
        return code;
    if (answer_count (map, query->what) == 0)
        return COMMAND_INPUT;
    *row = answer_first (map, query->what);
    return COMMAND_OK;
}

//  Writes a schedule. First finds out whether its group drains: from then on the next run
//  stays the same.

static int
s_write (s_export_t *self, const char *name, const char *group)
{
    stint_bytes_t row;
    int code = s_ask_row (self, &(stint_query_t){.what = "groups", .group = group}, &row);
    if (code != COMMAND_OK)
        return code == COMMAND_INPUT ? COMMAND_OK : code;
    bool drains = answer_number (row, FIELD_DRAINING) > 0;
    code = s_ask_row (self, &(stint_query_t){.what = "schedules", .name = name}, &row);
    if (code != COMMAND_OK)
        return code == COMMAND_INPUT ? COMMAND_OK : code;
    if (answer_value (row, FIELD_PUSH).size == 0) {
        self->left++;
        return COMMAND_OK;
    }
    bool paused = answer_number (row, FIELD_PAUSED) > 0;
    if (!paused && !drains && self->live++ == 0) {
        snprintf (self->first, sizeof self->first, "%s", name);
        snprintf (self->drained, sizeof self->drained, "%s", group);
    }
    task_line_write_schedule (stdout, row, paused || !drains);
    return ferror (stdout) ? COMMAND_DISK : COMMAND_OK;
}

static void
s_say_end (const s_export_t *self)
{
    if (self->left > 0)
        command_notice (self->call,
                        "%zu schedule%s left out: the broker is too old to describe %s\n"
                        "       upgrade it, and export again",
                        self->left, self->left == 1 ? " was" : "s were",
                        self->left == 1 ? "it" : "them");
    if (self->live > 0)
        command_notice (self->call,
                        "%zu schedule%s can still run here, such as %s, and %s paused in "
                        "the export\n"
                        "       to move a schedule, drain its group before: stint group "
                        "drain %s",
                        self->live, self->live == 1 ? "" : "s", self->first,
                        self->live == 1 ? "is" : "are", self->drained);
}

int
export_schedules (command_call_t *call)
{
    s_export_t self = {.call = call};
    stint_writer_t list = {NULL, 0, 0};
    stint_bytes_t map;
    int code = query_all (call, &(stint_query_t){.what = "schedules"}, FIELD_SCHEDULES,
                          &list, &map);
    uint32_t count = code == COMMAND_OK ? answer_count (map, FIELD_SCHEDULES) : 0;
    stint_bytes_t rows = count > 0 ? answer_elements (map, FIELD_SCHEDULES) : map;
    for (; code == COMMAND_OK && count > 0; count--) {
        char name [80];
        char group [80];
        stint_bytes_t row = answer_take (&rows);
        answer_text (row, FIELD_SCHEDULE, name, sizeof name);
        if (s_is_exported (call, answer_text (row, FIELD_GROUP, group, sizeof group)))
            code = s_write (&self, name, group);
    }
    stint_writer_clear (&list);
    if (code == COMMAND_OK)
        s_say_end (&self);
    return code;
}
