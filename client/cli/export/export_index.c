//  export_index: finds the tasks of many small groups in one pass
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/export/export_index.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/export/export_waiting.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/task_view.h"
#include "common/containers/stint_memory.h"

#define PAGE 1000   //  Tasks of one answer
#define SMALL 1000  //  A request costs about as much as a look at so many tasks
#define FEW 256     //  Listing so many groups one by one costs less than the pass

static uint64_t
s_unfinished (stint_bytes_t group)
{
    return answer_number (group, FIELD_DELAYED) + answer_number (group, FIELD_BLOCKED)
           + answer_number (group, FIELD_READY) + answer_number (group, FIELD_RUNNING);
}

static int
s_compare (const void *one, const void *other)
{
    return strcmp (one, other);  //  A group begins with its name
}

static void
s_choose (export_index_t *self, stint_bytes_t groups)
{
    uint64_t all = 0;
    stint_bytes_t rest = groups;
    for (stint_bytes_t row; answer_next (&rest, &row);)
        all += s_unfinished (row) + answer_number (row, FIELD_DONE)
               + answer_number (row, FIELD_DEAD) + answer_number (row, FIELD_CANCELLED);
    for (stint_bytes_t row; answer_next (&groups, &row);) {
        uint64_t wanted = self->state ? answer_number (row, stint_state_name (self->state))
                                      : s_unfinished (row);
        if (wanted > all / SMALL)
            continue;
        self->groups = stint_grow (self->groups, self->count, sizeof *self->groups);
        export_group_t *group = &self->groups [self->count++];
        answer_text (row, FIELD_GROUP, group->name, sizeof group->name);
    }
}

static void
s_append (uint64_t **list, size_t *count, stint_bytes_t task)
{
    *list = stint_grow (*list, *count, sizeof **list);
    (*list) [(*count)++] = answer_number (task, FIELD_TASK);
}

static void
s_note (const export_index_t *self, stint_bytes_t task)
{
    char name [80];
    export_group_t *group =
        export_index_find (self, answer_text (task, FIELD_GROUP, name, sizeof name));
    if (!group)
        return;
    if (self->state ? answer_is (task, FIELD_STATE, stint_state_name (self->state))
                    : !task_view_ended (task))
        s_append (&group->tasks, &group->count, task);
    else if (self->results && answer_is (task, FIELD_STATE, "done"))
        s_append (&group->results, &group->result_count, task);
}

int
export_index_read (export_index_t *self, command_call_t *call, stint_bytes_t groups)
{
    s_choose (self, groups);
    if (self->count <= FEW) {
        export_index_clear (self);
        return COMMAND_OK;
    }
    qsort (self->groups, self->count, sizeof *self->groups, s_compare);
    stint_query_t query = {.what = "tasks", .limit = PAGE};
    if (!self->results)
        query.state = self->state;
    stint_bytes_t page;
    do {
        int code = export_ask (call, &query, &page);
        if (code != COMMAND_OK)
            return code;
        if (self->newest == 0)
            self->newest = answer_number (page, FIELD_LAST);
        stint_bytes_t tasks = answer_elements (page, FIELD_TASKS);
        for (stint_bytes_t task; answer_next (&tasks, &task);)
            s_note (self, task);
    } while (answer_continues (page, &query.after));
    return COMMAND_OK;
}

export_group_t *
export_index_find (const export_index_t *self, const char *name)
{
    if (self->count == 0)
        return NULL;
    return bsearch (name, self->groups, self->count, sizeof *self->groups, s_compare);
}

void
export_index_clear (export_index_t *self)
{
    for (size_t at = 0; at < self->count; at++) {
        free (self->groups [at].tasks);
        free (self->groups [at].results);
    }
    free (self->groups);
    *self = (export_index_t){.count = 0};
}
