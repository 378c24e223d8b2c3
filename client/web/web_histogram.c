//  web_histogram: how long tasks have waited and run, and how long the disk has taken
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/web_histogram.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/shared/print/answer.h"
#include "common/containers/stint_memory.h"

#define BOUNDS_MAX 40            //  Most bounds that are read
#define VALUES (BOUNDS_MAX + 2)  //  Buckets, one more than bounds, and the sum
#define SUM (BOUNDS_MAX + 1)     //  Place of the sum

typedef uint64_t values_t [VALUES];

//  The kinds of durations of a group.

enum {
    WAITED,
    RAN,
    KINDS
};

typedef struct {
    uint64_t list [BOUNDS_MAX];  //  Upper bounds of the buckets; the last bucket has none
    uint32_t count;              //  Number of bounds
} bounds_t;

typedef struct {
    char name [STINT_GROUP_MAX + 1];  //  Name of the group
    values_t values [KINDS];          //  What its tasks have waited and run
} row_t;

struct web_histograms {
    bounds_t bounds;         //  Bounds for tasks, in milliseconds
    bounds_t synced_bounds;  //  Bounds for the disk, in microseconds
    values_t synced;         //  How long the disk has taken
    row_t *rows;             //  Groups, sorted by name
    uint32_t count;          //  Number of groups
    values_t rest [KINDS];   //  Added by groups without time series of their own
};

web_histograms_t *
web_histograms_new (void)
{
    web_histograms_t *self = stint_make (1, sizeof *self);
    return self;
}

void
web_histograms_destroy (web_histograms_t **self_p)
{
    web_histograms_t *self = *self_p;
    if (!self)
        return;
    free (self->rows);
    free (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  Reading

//  Reads a list of numbers, at most `most` of them. Returns how many.

static uint32_t
s_read_list (stint_bytes_t map, const char *name, uint64_t *list, uint32_t most)
{
    uint32_t count = answer_count (map, name);
    stint_bytes_t elements = answer_elements (map, name);
    for (uint32_t at = 0; at < count && at < most; at++) {
        stint_reader_t reader = stint_reader_of (answer_take (&elements));
        list [at] = stint_read_number (&reader);
    }
    return count < most ? count : most;
}

static int
s_compare (const void *one, const void *other)
{
    return strcmp (((const row_t *) one)->name, ((const row_t *) other)->name);
}

void
web_histograms_add (web_histograms_t *self, stint_bytes_t answer)
{
    self->bounds.count = s_read_list (answer, FIELD_BOUNDS, self->bounds.list, BOUNDS_MAX);
    self->synced_bounds.count =
        s_read_list (answer, FIELD_SYNCED_BOUNDS, self->synced_bounds.list, BOUNDS_MAX);
    s_read_list (answer, FIELD_SYNCED, self->synced, BOUNDS_MAX + 1);
    self->synced [SUM] = answer_number (answer, FIELD_SYNCED_SUM);
    uint32_t count = answer_count (answer, FIELD_GROUPS);
    stint_bytes_t elements = answer_elements (answer, FIELD_GROUPS);
    self->rows = stint_resize (self->rows, (self->count + count + 1) * sizeof *self->rows);
    for (uint32_t at = 0; at < count; at++) {
        row_t *row = &self->rows [self->count++];
        stint_bytes_t group = answer_take (&elements);
        memset (row, 0, sizeof *row);
        answer_text (group, FIELD_GROUP, row->name, sizeof row->name);
        s_read_list (group, FIELD_WAITED, row->values [WAITED], BOUNDS_MAX + 1);
        s_read_list (group, FIELD_RAN, row->values [RAN], BOUNDS_MAX + 1);
        row->values [WAITED][SUM] = answer_number (group, FIELD_WAITED_SUM);
        row->values [RAN][SUM] = answer_number (group, FIELD_RAN_SUM);
    }
}

static const row_t *
s_find (const web_histograms_t *self, const char *name)
{
    row_t wanted = {.name = ""};
    snprintf (wanted.name, sizeof wanted.name, "%s", name);
    return self->count == 0
               ? NULL
               : bsearch (&wanted, self->rows, self->count, sizeof *self->rows, s_compare);
}

//  ---------------------------------------------------------------------------------
//  Groups without time series of their own

static bool
s_is_labelled (const row_t *row, const web_snapshot_t *snapshot,
               const web_history_t *history)
{
    const web_group_t *group = web_snapshot_find (snapshot, row->name);
    return group && web_history_labelled (history, (uint32_t) (group - snapshot->groups));
}

//  Adds what a group has counted since the older set. A count that has fallen began again
//  at zero.

static void
s_add_rise (web_histograms_t *self, const row_t *before, const row_t *after)
{
    for (size_t kind = 0; kind < KINDS; kind++) {
        for (size_t at = 0; at < VALUES; at++) {
            uint64_t from = before ? before->values [kind][at] : 0;
            uint64_t to = after->values [kind][at];
            self->rest [kind][at] += to >= from ? to - from : to;
        }
    }
}

void
web_histograms_renew (web_histograms_t **self_p, web_histograms_t *newer,
                      const web_snapshot_t *snapshot, const web_history_t *history)
{
    web_histograms_t *older = *self_p;
    if (newer->count > 1)
        qsort (newer->rows, newer->count, sizeof *newer->rows, s_compare);
    //  Another version of the broker may have other bounds: then the sums begin again
    if (older && older->bounds.count == newer->bounds.count
        && memcmp (older->bounds.list, newer->bounds.list, sizeof newer->bounds.list)
               == 0) {
        memcpy (newer->rest, older->rest, sizeof newer->rest);
        for (uint32_t at = 0; at < newer->count; at++) {
            const row_t *row = &newer->rows [at];
            if (!s_is_labelled (row, snapshot, history))
                s_add_rise (newer, s_find (older, row->name), row);
        }
    }
    web_histograms_destroy (self_p);
    *self_p = newer;
}

//  ---------------------------------------------------------------------------------
//  Writing

//  Writes one histogram. Prometheus wants buckets that contain the smaller ones. `unit` is
//  the number of parts in a second: 1000 or 1000000.

static void
s_put (FILE *file, const char *metric, const char *group, const bounds_t *bounds,
       const uint64_t *values, uint64_t unit)
{
    char label [STINT_GROUP_MAX + 16] = "";
    const char *comma = group ? "," : "";
    if (group)
        snprintf (label, sizeof label, "group=\"%s\"", group);
    uint64_t sum = 0;
    for (uint32_t at = 0; at < bounds->count; at++) {
        sum += values [at];
        fprintf (file, "%s_bucket{%s%sle=\"%.9g\"} %" PRIu64 "\n", metric, label, comma,
                 (double) bounds->list [at] / (double) unit, sum);
    }
    sum += values [bounds->count];
    fprintf (file, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", metric, label, comma, sum);
    const char *open = group ? "{" : "", *shut = group ? "}" : "";
    fprintf (file, "%s_sum%s%s%s %.9g\n", metric, open, label, shut,
             (double) values [SUM] / (double) unit);
    fprintf (file, "%s_count%s%s%s %" PRIu64 "\n", metric, open, label, shut, sum);
}

void
web_histograms_print (const web_histograms_t *self, const web_snapshot_t *snapshot,
                      const web_history_t *history, FILE *file)
{
    static const char *const metrics [KINDS] = {"stint_task_wait_seconds",
                                                "stint_task_run_seconds"};
    static const char *const helps [KINDS] = {"Time that ready tasks waited for a worker.",
                                              "Duration of attempts."};
    if (self->bounds.count == 0)
        return;
    for (size_t kind = 0; kind < KINDS; kind++) {
        bool others = false;
        fprintf (file, "# HELP %s %s\n# TYPE %s histogram\n", metrics [kind], helps [kind],
                 metrics [kind]);
        for (uint32_t at = 0; self->rows && at < self->count; at++) {
            const row_t *row = &self->rows [at];
            if (s_is_labelled (row, snapshot, history))
                s_put (file, metrics [kind], row->name, &self->bounds, row->values [kind],
                       1000);
            else
                others = true;
        }
        if (others)
            s_put (file, metrics [kind], WEB_OTHER, &self->bounds, self->rest [kind], 1000);
    }
    fputs ("# HELP stint_store_sync_seconds Duration of fsync.\n"
           "# TYPE stint_store_sync_seconds histogram\n",
           file);
    s_put (file, "stint_store_sync_seconds", NULL, &self->synced_bounds, self->synced,
           1000000);
}
