//  export_waiting: tasks that wait for other tasks, which stint export writes last
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/export/export_waiting.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/call/known_batch.h"
#include "client/library/stint_client_sets.h"
#include "client/shared/print/answer.h"
#include "common/containers/stint_memory.h"

//  The tasks and batches that a task still waits for.

typedef struct {
    int64_t after [STINT_SOURCES_MAX];     //  Numbers of tasks that have not ended
    size_t count;                          //  How many
    uint64_t batches [STINT_SOURCES_MAX];  //  Numbers of batches that are not complete
    size_t batch_count;                    //  How many
    bool failed;                           //  Something has ended without success
    bool absent;                           //  Something is not exported
} s_waits_t;

int
export_ask (command_call_t *call, const stint_query_t *query, stint_bytes_t *map)
{
    int64_t away = 0;
    stint_status_t status;
    while ((status = stint_client_query (call->client, query, map)) != STINT_OK) {
        if (status == STINT_ERR_NOT_FOUND)
            return COMMAND_INPUT;
        if (!command_patient (call, status, &away))
            return command_code (call, status);
    }
    return COMMAND_OK;
}

void
export_waiting_add (export_waiting_t *self, uint64_t task)
{
    self->tasks = stint_grow (self->tasks, self->count, sizeof *self->tasks);
    self->tasks [self->count++] = task;
}

static int
s_compare (const void *one, const void *other)
{
    uint64_t first = *(const uint64_t *) one;
    uint64_t second = *(const uint64_t *) other;
    return (first > second) - (first < second);
}

static bool
s_has_ended (stint_bytes_t row)
{
    return answer_is (row, FIELD_STATE, "done") || answer_is (row, FIELD_STATE, "dead")
           || answer_is (row, FIELD_STATE, "cancelled");
}

//  Returns true if the tasks of this task's group are exported.

static bool
s_is_exported (const export_waiting_t *self, stint_bytes_t row)
{
    bool found = self->call->count == 0;
    for (int index = 0; index < self->call->count && !found; index++)
        found = answer_is (row, FIELD_GROUP, self->call->words [index]);
    return found;
}

//  Looks at a task that the present one waits for. A deleted one counts as succeeded.

static int
s_look_at_task (const export_waiting_t *self, uint64_t task, s_waits_t *waits)
{
    stint_bytes_t row;
    int code =
        export_ask (self->call, &(stint_query_t){.what = "task", .task = task}, &row);
    if (code != COMMAND_OK)
        return code == COMMAND_INPUT ? COMMAND_OK : code;
    if (s_has_ended (row))
        waits->failed |= !answer_is (row, FIELD_STATE, "done");
    else if (!s_is_exported (self, row)
             || bsearch (&task, self->tasks, self->left, sizeof task, s_compare))
        waits->absent = true;
    else if (waits->count < STINT_SOURCES_MAX)
        waits->after [waits->count++] = (int64_t) task;
    return COMMAND_OK;
}

static int
s_look_at_batch (const export_waiting_t *self, uint64_t number, s_waits_t *waits)
{
    stint_bytes_t map;
    int code =
        export_ask (self->call, &(stint_query_t){.what = "batches", .batch = number}, &map);
    if (code != COMMAND_OK || answer_count (map, FIELD_BATCHES) == 0)
        return code == COMMAND_INPUT ? COMMAND_OK : code;
    stint_bytes_t batch = answer_first (map, FIELD_BATCHES);
    if (answer_number (batch, FIELD_COMPLETE) > 0)
        waits->failed |= known_batch_failed (batch) > 0;
    else if (!self->settings || !s_is_exported (self, batch))
        waits->absent = true;
    else if (waits->batch_count < STINT_SOURCES_MAX)
        waits->batches [waits->batch_count++] = number;
    return COMMAND_OK;
}

typedef int (s_look_fn) (const export_waiting_t *self, uint64_t number, s_waits_t *waits);

//  Looks at everything in one list of a task's description.

static int
s_look_at_all (const export_waiting_t *self, stint_bytes_t row, const char *name,
               s_look_fn *look, s_waits_t *waits)
{
    int code = COMMAND_OK;
    uint32_t count = answer_value (row, name).size > 0 ? answer_count (row, name) : 0;
    stint_bytes_t rest = count > 0 ? answer_elements (row, name) : row;
    for (; count > 0 && code == COMMAND_OK; count--) {
        stint_reader_t reader = stint_reader_of (answer_take (&rest));
        code = look (self, stint_read_number (&reader), waits);
    }
    return code;
}

//  Writes a noted task, or notes that it was left out. The first places of the list have
//  room for that, because they belong to tasks that were handled.

static int
s_handle (export_waiting_t *self, uint64_t task)
{
    stint_bytes_t row;
    s_waits_t waits = {.count = 0};
    int code =
        export_ask (self->call, &(stint_query_t){.what = "task", .task = task}, &row);
    if (code != COMMAND_OK || s_has_ended (row))
        return code == COMMAND_INPUT ? COMMAND_OK : code;
    self->row.size = 0;
    stint_write_raw (&self->row, row);
    row = stint_writer_bytes (&self->row);
    if (answer_number (row, FIELD_WAITING) > 0) {
        code = s_look_at_all (self, row, FIELD_AFTER, s_look_at_task, &waits);
        if (code == COMMAND_OK)
            code = s_look_at_all (self, row, FIELD_AFTER_BATCHES, s_look_at_batch, &waits);
    }
    if (code != COMMAND_OK)
        return code;
    if (waits.absent || (task > self->newest && waits.count + waits.batch_count > 0)) {
        self->tasks [self->left++] = task;
        return COMMAND_OK;
    }
    char when [16];
    answer_text (row, FIELD_WHEN, when, sizeof when);
    if (waits.failed && strcmp (when, "success") == 0)
        return COMMAND_OK;  //  The broker is about to cancel it
    bool any = waits.failed && strcmp (when, "failure") == 0;
    return self->write (self->argument, row,
                        &(stint_terms_t){.after = waits.after,
                                         .after_count = waits.count,
                                         .after_batches = waits.batches,
                                         .after_batches_count = waits.batch_count,
                                         .when = any ? "any" : when});
}

int
export_waiting_write (export_waiting_t *self)
{
    int code = COMMAND_OK;
    if (self->count > 0)
        qsort (self->tasks, self->count, sizeof *self->tasks, s_compare);
    for (size_t index = 0; index < self->count && code == COMMAND_OK; index++)
        code = s_handle (self, self->tasks [index]);
    return code;
}

void
export_waiting_clear (export_waiting_t *self)
{
    free (self->tasks);
    stint_writer_clear (&self->row);
    *self = (export_waiting_t){.count = 0};
}
