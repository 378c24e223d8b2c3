//  import_unique: collects the tasks with unique keys of stint import, and pushes them
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/export/import_unique.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/library/stint_client_list.h"
#include "client/library/stint_client_self.h"
#include "common/containers/stint_memory.h"

#define LINES_MAX 1000         //  Most tasks of a list; each payload may take a frame
#define BYTES_MAX (512 << 10)  //  Most bytes of their payloads and terms

typedef struct {
    size_t at;            //  Offset of the payload, which the terms follow
    size_t payload_size;  //  Bytes of the payload
    size_t terms_size;    //  Bytes of the terms
    uint64_t delay;       //  Milliseconds
    uint64_t line;        //  Number of the line
    uint64_t origin;      //  Number of the task in the file; 0: none
    uint64_t task;        //  Its number at the broker; 0: it is still to be pushed
    bool found;           //  That task was there before
    bool alone;           //  It needs a push of its own
    bool offered;         //  It was in a list that had taken keys
} s_line_t;

struct import_unique {
    char group [STINT_GROUP_MAX + 1];  //  Group of all lines
    stint_writer_t bytes;              //  Their payloads and terms
    s_line_t lines [LINES_MAX];        //  Lines that wait
    uint32_t count;                    //  How many
    stint_item_t items [LINES_MAX];    //  Tasks of the present push
    s_line_t *sent [LINES_MAX];        //  Their lines
    uint32_t sent_count;               //  How many
    bool old;                          //  The broker is too old for lists
};

bool
import_unique_may_wait (const import_t *self)
{
    const task_line_t *task = &self->task;
    return !task->schedule && !task->settings.object && task->payload.data
           && task->terms.unique && task->steps.size == 0 && task->after_count == 0
           && task->payload.size <= STINT_INLINE_MAX;
}

int
import_unique_add (import_t *self)
{
    if (!self->unique)
        self->unique = stint_make (1, sizeof *self->unique);
    import_unique_t *list = self->unique;
    stint_item_t item = stint_client_item (self->call->client, self->task.payload);
    bool fits = list->count < LINES_MAX && strcmp (list->group, self->task.group) == 0
                && list->bytes.size + item.body.size + item.terms.size <= BYTES_MAX;
    int code = fits ? COMMAND_OK : import_unique_flush (self);
    if (code != COMMAND_OK)
        return code;
    if (!fits)
        snprintf (list->group, sizeof list->group, "%s", self->task.group);
    list->lines [list->count++] = (s_line_t){.at = list->bytes.size,
                                             .payload_size = item.body.size,
                                             .terms_size = item.terms.size,
                                             .delay = item.delay,
                                             .line = self->line,
                                             .origin = self->task.origin};
    stint_writer_reserve (&list->bytes, 1);  //  Empty payloads have an address, too
    stint_write_raw (&list->bytes, item.body);
    stint_write_raw (&list->bytes, item.terms);
    return COMMAND_OK;
}

//  Selects a line that is still to be pushed, and further such lines before the next one
//  that needs a push of its own.

static void
s_select (import_unique_t *list, uint32_t at)
{
    bool alone = list->old || list->lines [at].alone;
    list->sent_count = 0;
    do {
        s_line_t *line = &list->lines [at++];
        const uint8_t *payload = list->bytes.data + line->at;
        if (line->task)
            continue;
        list->items [list->sent_count] =
            (stint_item_t){.body = {payload, line->payload_size},
                           .terms = {payload + line->payload_size, line->terms_size},
                           .delay = line->delay};
        list->sent [list->sent_count++] = line;
    } while (!alone && at < list->count && !list->lines [at].alone);
}

//  Notes what the broker has said about the keys of a list. A line is in at most two lists,
//  even if other clients push the same keys meanwhile.

static void
s_note_holders (import_unique_t *list, stint_reader_t holders)
{
    for (uint32_t index = 0; index < list->sent_count; index++) {
        s_line_t *line = list->sent [index];
        bool alone = stint_read_type (&holders) == STINT_TYPE_NIL;
        if (alone)
            stint_read_skip (&holders);
        else
            line->task = stint_read_number (&holders);
        line->found = line->task > 0;
        line->alone = alone || (line->offered && !line->found);
        line->offered = true;
    }
}

//  A step: pushes the selected lines. If the broker refuses a list or has no room for it,
//  its lines are pushed one by one, which finds the first that it does not take.

static stint_status_t
s_push (import_t *self)
{
    import_unique_t *list = self->unique;
    stint_client_t *client = self->call->client;
    uint32_t count = list->sent_count;
    uint64_t id = 0;
    stint_status_t status =
        stint_client_push_list (client, list->group, list->items, count, &id);
    if (status == STINT_ERR_TIMEOUT || status == STINT_ERR_UNREACHABLE)
        return status;
    if (status == STINT_OK || (status == STINT_ERR_TAKEN && count == 1)) {
        for (uint32_t index = 0; index < count; index++) {
            list->sent [index]->task = id + index;
            list->sent [index]->found = stint_client_found (client);
        }
        return STINT_OK;
    }
    if (count == 1)
        return status;
    if (status == STINT_ERR_TAKEN) {
        s_note_holders (list, stint_client_holders (client));
        return STINT_OK;
    }
    list->old = stint_client_cause (client) == STINT_ERROR_UNKNOWN_OPERATION;
    for (uint32_t index = 0; index < count; index++)
        list->sent [index]->alone = true;
    return STINT_OK;
}

static void
s_count (import_t *self, const s_line_t *line)
{
    self->taken += line->found;
    self->pushed += !line->found;
    if (line->origin > 0)
        import_places_add (&self->places, line->origin, IMPORT_SINGLE, line->task);
}

int
import_unique_flush (import_t *self)
{
    import_unique_t *list = self->unique;
    if (!list || list->count == 0)
        return COMMAND_OK;
    const char *group = self->task.group;
    self->task.group = list->group;  //  For the messages about a full group
    int code = COMMAND_OK;
    for (uint32_t at = 0; at < list->count && code == COMMAND_OK; at++) {
        const s_line_t *line = &list->lines [at];
        while (!line->task && code == COMMAND_OK) {
            s_select (list, at);
            code = import_do (self, s_push);
        }
        if (code == COMMAND_OK)
            s_count (self, line);
        else
            self->refused = code == COMMAND_INPUT ? line->line : 0;
    }
    self->task.group = group;
    list->count = 0;
    list->bytes.size = 0;
    return code;
}

void
import_unique_clear (import_t *self)
{
    if (self->unique)
        stint_writer_clear (&self->unique->bytes);
    free (self->unique);
}
