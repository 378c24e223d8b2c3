//  top_table: the rows of a list of the broker, with rates, in any order
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/top/top_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/shared/print/answer.h"
#include "client/shared/print/stopped.h"
#include "client/shared/print/task_view.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_pack.h"

//  ---------------------------------------------------------------------------------
//  The lists

#define RUNS 0  //  Columns of workers
#define SLOTS 1

static void
s_describe_group (top_row_t *row, stint_bytes_t group)
{
    char stop [STOPPED_SIZE];
    answer_text (group, FIELD_GROUP, row->name, sizeof row->name);
    text_first_line (stint_bytes_of (stopped_text (group, stop)), sizeof row->note,
                     row->note, sizeof row->note);
    char error [TASK_VIEW_ERROR_SIZE];
    if (!*row->note && *task_view_last_error (group, sizeof error, error))
        snprintf (row->note, sizeof row->note, "last error: %s", error);
}

//  Describes a worker by its groups, and by why it gets no tasks. The tasks that it
//  holds beyond its slots do not run.

static void
s_describe_worker (top_row_t *row, stint_bytes_t worker)
{
    char name [140];
    size_t size = 0;
    uint32_t count = answer_count (worker, FIELD_GROUPS);
    stint_bytes_t groups = answer_elements (worker, FIELD_GROUPS);
    answer_text (worker, FIELD_NAME, name, sizeof name);
    text_first_line (stint_bytes_of (name), sizeof row->name, row->name, sizeof row->name);
    row->number = answer_number (worker, FIELD_WORKER);
    row->values [SLOTS] = task_view_slots (worker);
    if (row->values [SLOTS] > 0 && row->values [RUNS] > row->values [SLOTS])
        row->values [RUNS] = row->values [SLOTS];
    bool unable = answer_has_number (worker, FIELD_UNABLE_FOR);
    row->note [0] = 0;
    for (uint32_t at = 0; at < count && size < sizeof row->note - 120; at++) {
        stint_reader_t reader = stint_reader_of (answer_take (&groups));
        stint_bytes_t group = stint_read_bytes (&reader);
        size += (size_t) snprintf (row->note + size, sizeof row->note - size, "%s%.*s",
                                   at > 0 ? " " : "", (int) group.size,
                                   (const char *) group.data);
    }
    snprintf (
        row->note + size, sizeof row->note - size, "%s%s%s%s%s", unable ? ", " : "",
        unable ? task_view_unable (worker) : "",
        answer_number (worker, FIELD_DRAINING) > 0 ? ", draining" : "",
        answer_number (worker, FIELD_HELD_BACK) > 0 ? ", held back: it fails too often"
                                                    : "",
        answer_number (worker, FIELD_RESERVED) > 0 ? ", isolating a suspect task" : "");
}

static void
s_describe_batch (top_row_t *row, stint_bytes_t batch)
{
    char group [80];
    char name [80];
    char stop [STOPPED_SIZE];
    uint64_t pushed = answer_number (batch, FIELD_PUSHED);
    uint64_t ended = answer_number (batch, FIELD_DONE) + answer_number (batch, FIELD_DEAD)
                     + answer_number (batch, FIELD_CANCELLED);
    snprintf (row->name, sizeof row->name, "%s/%s",
              answer_text (batch, FIELD_GROUP, group, sizeof group),
              answer_text (batch, FIELD_NAME, name, sizeof name));
    row->number = answer_number (batch, FIELD_BATCH);
    snprintf (row->note, sizeof row->note, "%u%%%s%.300s",
              pushed > 0 ? (unsigned) (ended * 100 / pushed) : 100,
              answer_number (batch, FIELD_ABORTED) > 0    ? ", aborted"
              : answer_number (batch, FIELD_COMPLETE) > 0 ? ", complete"
              : answer_number (batch, FIELD_PAUSED) > 0   ? ", "
                                                          : "",
              answer_number (batch, FIELD_COMPLETE) > 0 ? "" : stopped_text (batch, stop));
}

static const top_column_t s_group_columns [] = {
    {"READY", "ready", TOP_COUNT, 6, 11},      {"OLDEST", "oldest", TOP_SPAN, 6, 8},
    {"RUNNING", "running", TOP_COUNT, 7, 10},  {"DEAD", "dead", TOP_COUNT, 6, 9},
    {"DELAYED", "delayed", TOP_COUNT, 7, 2},   {"BLOCKED", "blocked", TOP_COUNT, 7, 1},
    {"PUSHED/S", "pushed", TOP_RATE, 8, 4},    {"DONE/S", "finished", TOP_RATE, 7, 7},
    {"FAILED/S", "failed", TOP_RATE, 8, 3},    {"WORKERS", "workers", TOP_COUNT, 7, 6},
    {"RETRYING", "retrying", TOP_COUNT, 8, 5}, {.head = NULL}};

static const top_column_t s_worker_columns [] = {
    {"RUNS", "held", TOP_COUNT, 6, 5},  {"SLOTS", "slots", TOP_COUNT, 6, 4},
    {"DONE", "done", TOP_COUNT, 7, 2},  {"DONE/S", "done", TOP_RATE, 7, 3},
    {"HEARD", "heard", TOP_SPAN, 6, 1}, {.head = NULL}};

static const top_column_t s_batch_columns [] = {{"TASKS", "pushed", TOP_COUNT, 7, 5},
                                                {"RUNNING", "running", TOP_COUNT, 7, 4},
                                                {"DONE", "done", TOP_COUNT, 7, 6},
                                                {"DONE/S", "done", TOP_RATE, 7, 1},
                                                {"DEAD", "dead", TOP_COUNT, 6, 3},
                                                {"AGE", "opened", TOP_SPAN, 6, 2},
                                                {.head = NULL}};

const top_table_t top_groups = {.list = "groups",
                                .head = "GROUP",
                                .note = "",
                                .columns = s_group_columns,
                                .describe = s_describe_group};

const top_table_t top_workers = {.list = "workers",
                                 .head = "WORKER",
                                 .note = "TASK AND GROUPS",
                                 .columns = s_worker_columns,
                                 .describe = s_describe_worker};

const top_table_t top_batches = {.list = "batches",
                                 .head = "BATCH",
                                 .note = "ENDED",
                                 .columns = s_batch_columns,
                                 .describe = s_describe_batch};

//  ---------------------------------------------------------------------------------
//  Samples

void
top_table_begin (top_table_t *self, int64_t now)
{
    top_row_t *rows = self->before;
    self->before = self->rows;
    self->before_count = self->count;
    self->before_at = self->at;
    free (rows);
    self->rows = NULL;
    self->count = self->hand = self->shown = 0;
    self->at = now;
}

//  Finds a row in the previous sample. The broker lists the rows in the same order, so the
//  search begins after the row that was found last.

static const top_row_t *
s_find_before (top_table_t *self, const top_row_t *row)
{
    for (size_t looks = 0; looks < self->before_count; looks++) {
        size_t at = (self->hand + looks) % self->before_count;
        if (self->before [at].number == row->number
            && strcmp (self->before [at].name, row->name) == 0) {
            self->hand = at + 1;
            return &self->before [at];
        }
    }
    return NULL;
}

//  Reads all columns in one pass over the answer, which has about 50 fields.

static void
s_read_values (const top_table_t *self, top_row_t *row, stint_bytes_t answer)
{
    stint_reader_t reader = stint_reader_of (answer);
    uint32_t pairs = stint_read_map (&reader);
    for (uint32_t pair = 0; pair < pairs; pair++) {
        stint_bytes_t key = stint_read_bytes (&reader);
        stint_bytes_t packed = stint_read_skip (&reader);
        for (size_t at = 0; self->columns [at].head; at++) {
            const char *field = self->columns [at].field;
            if (key.size != strlen (field) || memcmp (key.data, field, key.size) != 0)
                continue;
            stint_reader_t value = stint_reader_of (packed);
            row->values [at] = row->counters [at] = stint_read_number (&value);
        }
    }
}

static void
s_set_rates (top_table_t *self, top_row_t *row)
{
    const top_row_t *before = s_find_before (self, row);
    int64_t span = self->at - self->before_at;
    for (size_t at = 0; self->columns [at].head; at++) {
        if (self->columns [at].kind != TOP_RATE)
            continue;
        bool known = before && span > 0 && row->counters [at] >= before->counters [at];
        row->values [at] =
            known ? (row->counters [at] - before->counters [at]) * 10000 / (uint64_t) span
                  : 0;
    }
}

void
top_table_take (top_table_t *self, stint_bytes_t page)
{
    stint_bytes_t answers = answer_elements (page, self->list);
    for (stint_bytes_t answer; answer_next (&answers, &answer);) {
        self->rows = stint_grow (self->rows, self->count, sizeof *self->rows);
        top_row_t *row = &self->rows [self->count++];
        s_read_values (self, row, answer);
        self->describe (row, answer);
        s_set_rates (self, row);
    }
}

//  ---------------------------------------------------------------------------------
//  The shown rows

typedef struct {
    const top_row_t *rows;  //  All rows
    size_t column;          //  0: the name; otherwise 1 more than the index of a column
    bool backwards;         //  Turn the order round
} s_sort_t;

static int
s_compare (const void *left, const void *right, void *context)
{
    const s_sort_t *sort = context;
    const top_row_t *one = &sort->rows [*(const size_t *) left];
    const top_row_t *other = &sort->rows [*(const size_t *) right];
    int order = 0;
    if (sort->column > 0) {
        uint64_t mine = one->values [sort->column - 1];
        uint64_t its = other->values [sort->column - 1];
        order = mine > its ? -1 : mine < its;
    }
    if (order == 0)
        order = strcmp (one->name, other->name);
    return sort->backwards ? -order : order;
}

void
top_table_arrange (top_table_t *self, const char *filter, size_t column, bool backwards)
{
    free (self->order);
    self->order = stint_make (self->count + 1, sizeof *self->order);
    self->shown = 0;
    for (size_t at = 0; at < self->count; at++) {
        const top_row_t *row = &self->rows [at];
        if (!*filter || strcasestr (row->name, filter) || strcasestr (row->note, filter))
            self->order [self->shown++] = at;
    }
    s_sort_t sort = {self->rows, column, backwards};
    if (self->shown > 1)
        qsort_r (self->order, self->shown, sizeof *self->order, s_compare, &sort);
}

size_t
top_table_find (const top_table_t *self, const char *name, size_t otherwise)
{
    for (size_t at = 0; at < self->shown; at++) {
        if (strcmp (self->rows [self->order [at]].name, name) == 0)
            return at;
    }
    return otherwise;
}

uint64_t
top_table_sum (const top_table_t *self, const char *field, top_kind_t kind)
{
    uint64_t sum = 0;
    for (size_t column = 0; self->columns [column].head; column++) {
        if (self->columns [column].kind != kind
            || strcmp (self->columns [column].field, field) != 0)
            continue;
        for (size_t at = 0; at < self->count; at++)
            sum += self->rows [at].values [column];
    }
    return sum;
}

void
top_table_clear (top_table_t *self)
{
    free (self->rows);
    free (self->before);
    free (self->order);
    self->rows = self->before = NULL;
    self->order = NULL;
    self->count = self->before_count = self->shown = 0;
}
