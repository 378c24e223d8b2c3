//  tables_json: the fields of JSON and the metrics of stint-web, for the manual
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/fields_lists.h"
#include "broker/core/query/fields_status.h"
#include "client/web/web_snapshot.h"
#include "common/proto/stint_metrics.h"
#include "tests/codegen/tables.h"
#include "tests/codegen/tables_markdown.h"

#include <string.h>

//  A field or a metric. Meanings have `names` in backquotes.

typedef struct {
    const char *name;     //  Null: not printed
    const char *meaning;  //  Explanation
} row_t;

#define FIELD(name, value, meaning) {#name, meaning},
#define GROUP_COUNTER(name, place, metric, label, help, meaning) {#name, meaning},
#define BROKER_COUNTER(member, name, metric, help) {#name, help},

//  Prints a table of names and their meanings.

static void
s_print (FILE *out, const row_t *rows, size_t count)
{
    markdown_table (out, "Name | Meaning");
    for (size_t at = 0; at < count; at++) {
        if (!rows [at].name)
            continue;
        fprintf (out, "| `%s` | ", rows [at].name);
        if (strstr (rows [at].meaning, "visible to the access key"))
            markdown_cell_before (out, rows [at].meaning, "; 0: ");
        else
            markdown_cell (out, rows [at].meaning);
        fputs (" |\n", out);
    }
    fputc ('\n', out);
}

//  Prints a line of Markdown, and a table of the fields below it.

#define SECTION(line, ...)                                                                 \
    do {                                                                                   \
        static const row_t rows [] = {__VA_ARGS__};                                        \
        fputs (line "\n", out);                                                            \
        s_print (out, rows, sizeof rows / sizeof rows [0]);                                \
    } while (0)

//  Prints the fields that a command prints with --json.

#define FIELDS(command, ...) SECTION ("## " command, __VA_ARGS__)

//  Prints further fields of the last command, which it has only under a condition.

#define FIELDS_IF(condition, LIST) SECTION ("### " condition, LIST (FIELD, FIELD, FIELD))

static void
s_groups (FILE *out)
{
    FIELDS ("stint status: groups",
            FIELDS_OF_GROUP (FIELD, FIELD, FIELD) METRICS_OF_GROUP (GROUP_COUNTER));
    FIELDS_IF ("While tasks are retried or keep dying", FIELDS_OF_RETRIES);
    FIELDS_IF ("While tasks run", FIELDS_OF_LONGEST);
    FIELDS_IF ("After a limit has refused a push", FIELDS_OF_FULL);
    FIELDS_IF ("While evictions have cut a retention short", FIELDS_OF_CUT);
    FIELDS_IF ("While tasks are deferred", FIELDS_OF_PUT_OFF);
    FIELDS_IF ("While tasks restart", FIELDS_OF_RESTARTS);
    FIELDS_IF ("While steps wait or need an operator", FIELDS_OF_WAITS);
    FIELDS_IF ("If paused or draining", FIELDS_OF_PAUSE);
}

void
table_json_manual (FILE *out)
{
    FIELDS ("stint status: the broker",
            FIELDS_OF_BROKER (FIELD, FIELD, FIELD) METRICS_OF_BROKER (BROKER_COUNTER));
    FIELDS ("stint status: store", FIELDS_OF_STORE (FIELD, FIELD, FIELD));
    FIELDS ("stint status: full_tables", FIELDS_OF_TABLE (FIELD, FIELD, FIELD));
    s_groups (out);
    FIELDS ("stint worker", FIELDS_OF_WORKER (FIELD, FIELD, FIELD));
    FIELDS_IF ("While the worker cannot run tasks", FIELDS_OF_UNABLE);
    FIELDS_IF ("Of a pool", FIELDS_OF_POOL);
    FIELDS ("stint batch", FIELDS_OF_BATCH (FIELD, FIELD, FIELD));
    FIELDS ("stint schedule", FIELDS_OF_SCHEDULE (FIELD, FIELD, FIELD));
    FIELDS ("stint lock", FIELDS_OF_LOCK (FIELD, FIELD, FIELD));
    FIELDS ("stint functions", FIELDS_OF_FUNCTION (FIELD, FIELD, FIELD));
    FIELDS ("stint failures", FIELDS_OF_FAILURE (FIELD, FIELD, FIELD));
}

//  ---------------------------------------------------------------------------------
//  Metrics

#define GROUP_METRIC(name, place, metric, label, help, meaning) {metric, help},
#define GAUGE_METRIC(id, name, place, metric, label, thousandths, help) {metric, help},
#define BROKER_METRIC(member, name, metric, help) {metric, help},

void
table_metrics_manual (FILE *out)
{
    static const row_t rows [] = {WEB_GAUGES (GAUGE_METRIC) METRICS_OF_GROUP (GROUP_METRIC)
                                      METRICS_OF_BROKER (BROKER_METRIC)};
    s_print (out, rows, sizeof rows / sizeof rows [0]);
}
