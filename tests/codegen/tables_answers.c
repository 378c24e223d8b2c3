//  tables_answers: the fields of the answers to QUERY, for PROTOCOL.md and stint_fields.h
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/fields_lists.h"
#include "broker/core/query/fields_status.h"
#include "common/proto/stint_group_settings.h"
#include "common/proto/stint_launch.h"
#include "common/proto/stint_metrics.h"
#include "common/proto/stint_task_options.h"
#include "tests/codegen/tables.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define HEAD "| name | meaning |\n|---|---|\n"
#define ROW(name, meaning) "| `" #name "` | " meaning " |\n"

#define ALWAYS(name, value, meaning) ROW (name, meaning)
#define IF_PAUSED(name, value, meaning) ROW (name, "if it is paused or drains: " meaning)
#define IF_FULL(name, value, meaning)                                                      \
    ROW (name, "after a push was refused for lack of room: " meaning)
#define IF_CUT(name, value, meaning) ROW (name, "after evictions: " meaning)
#define IF_RUNNING(name, value, meaning) ROW (name, "while tasks run: " meaning)
#define IF_RETRIES(name, value, meaning)                                                   \
    ROW (name, "while tasks are retried or keep dying: " meaning)
#define IF_PUT_OFF(name, value, meaning) ROW (name, "while tasks are deferred: " meaning)
#define IF_RESTARTS(name, value, meaning) ROW (name, "while tasks restart: " meaning)
#define IF_WAITS(name, value, meaning)                                                     \
    ROW (name, "while steps wait or need an operator: " meaning)
#define IF_POOL(name, value, meaning) ROW (name, "of a pool: " meaning)
#define IF_UNABLE(name, value, meaning)                                                    \
    ROW (name, "if it can run no task at present: " meaning)
#define IF_NAMED(name, value, meaning) ROW (name, "if `n` names it: " meaning)

#define PRINT(fields, when) fputs (fields (when, when, when), out)

#define PRINT_BROKER_METRIC(member, name, metric, help) ROW (name, help)
#define PRINT_GROUP_METRIC(name, place, metric, label, help, meaning) ROW (name, meaning)

void
table_answer_status (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_BROKER, ALWAYS);
    fputs (METRICS_OF_BROKER (PRINT_BROKER_METRIC), out);
}

void
table_answer_store (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_STORE, ALWAYS);
}

void
table_answer_full_tables (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_TABLE, ALWAYS);
}

void
table_answer_groups (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_GROUP, ALWAYS);
    fputs (METRICS_OF_GROUP (PRINT_GROUP_METRIC), out);
    PRINT (FIELDS_OF_RETRIES, IF_RETRIES);
    PRINT (FIELDS_OF_LONGEST, IF_RUNNING);
    PRINT (FIELDS_OF_FULL, IF_FULL);
    PRINT (FIELDS_OF_CUT, IF_CUT);
    PRINT (FIELDS_OF_PUT_OFF, IF_PUT_OFF);
    PRINT (FIELDS_OF_RESTARTS, IF_RESTARTS);
    PRINT (FIELDS_OF_WAITS, IF_WAITS);
    PRINT (FIELDS_OF_PAUSE, IF_PAUSED);
}

void
table_answer_workers (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_WORKER, ALWAYS);
    PRINT (FIELDS_OF_UNABLE, IF_UNABLE);
    PRINT (FIELDS_OF_POOL, IF_POOL);
}

void
table_answer_plan (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_PLAN, ALWAYS);
}

#define LAUNCH_LINE(state, name, meaning) fputs ("| `" #name "` | " meaning " |\n", out);

void
table_launch_states (FILE *out)
{
    fputs ("| State | Meaning |\n|---|---|\n", out);
    STINT_LAUNCH_STATES (LAUNCH_LINE)
}

void
table_answer_batches (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_BATCH, ALWAYS);
    PRINT (FIELDS_OF_PAUSE, IF_PAUSED);
}

void
table_answer_schedules (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_SCHEDULE, ALWAYS);
    PRINT (FIELDS_OF_NAMED_SCHEDULE, IF_NAMED);
}

void
table_answer_locks (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_LOCK, ALWAYS);
    PRINT (FIELDS_OF_NAMED_LOCK, IF_NAMED);
}

void
table_answer_lockers (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_LOCKER, ALWAYS);
}

void
table_answer_failures (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_FAILURE, ALWAYS);
}

void
table_answer_functions (FILE *out)
{
    fputs (HEAD, out);
    PRINT (FIELDS_OF_FUNCTION, ALWAYS);
}

#define NAME(name, ...) #name,
#define SECOND_NAME(member, name, ...) #name,
#define NAMES(fields) fields (NAME, NAME, NAME)

static int
s_compare_names (const void *one, const void *other)
{
    return strcmp (*(const char *const *) one, *(const char *const *) other);
}

void
table_field_constants (FILE *out)
{
    // clang-format off
    const char *names [] = {
        NAMES (FIELDS_OF_BROKER)
        NAMES (FIELDS_OF_STORE)
        NAMES (FIELDS_OF_TABLE)
        NAMES (FIELDS_OF_GROUP)
        NAMES (FIELDS_OF_RETRIES)
        NAMES (FIELDS_OF_LONGEST)
        NAMES (FIELDS_OF_FULL)
        NAMES (FIELDS_OF_CUT)
        NAMES (FIELDS_OF_PUT_OFF)
        NAMES (FIELDS_OF_RESTARTS)
        NAMES (FIELDS_OF_WAITS)
        NAMES (FIELDS_OF_PAUSE)
        NAMES (FIELDS_OF_FAILURE)
        NAMES (FIELDS_OF_FUNCTION)
        NAMES (FIELDS_OF_UNABLE)
        NAMES (FIELDS_OF_WORKER)
        NAMES (FIELDS_OF_POOL)
        NAMES (FIELDS_OF_PLAN)
        NAMES (FIELDS_OF_BATCH)
        NAMES (FIELDS_OF_SCHEDULE)
        NAMES (FIELDS_OF_NAMED_SCHEDULE)
        NAMES (FIELDS_OF_LOCK)
        NAMES (FIELDS_OF_NAMED_LOCK)
        NAMES (FIELDS_OF_LOCKER)
        NAMES (STINT_TASK_OPTIONS)
        STINT_GROUP_SETTINGS (NAME, NAME)
        METRICS_OF_GROUP (NAME)
        METRICS_OF_BROKER (SECOND_NAME)
    };
    // clang-format on
    size_t count = sizeof names / sizeof *names;
    qsort (names, count, sizeof *names, s_compare_names);
    for (size_t at = 0; at < count; at++) {
        if (at > 0 && strcmp (names [at - 1], names [at]) == 0)
            continue;
        fputs ("#define FIELD_", out);
        for (const char *letter = names [at]; *letter; letter++)
            putc (toupper (*letter), out);
        fprintf (out, " \"%s\"\n", names [at]);
    }
}
