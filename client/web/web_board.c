//  web_board: what all visitors see: the latest snapshot, its history and its age
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/web_board.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/shared/json/json.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "client/web/web_views.h"
#include "common/containers/stint_memory.h"

void
web_board_take (web_board_t *self, web_ask_t *ask)
{
    self->gone = ask->kind == WEB_ASK_TROUBLE;
    self->refused = self->gone && ask->status != WEB_STATUS_GONE;
    snprintf (self->problem, sizeof self->problem, "%s", ask->problem);
    if (self->gone)
        return;
    web_snapshot_destroy (&self->snapshot);
    self->snapshot = ask->snapshot;
    ask->snapshot = NULL;
    web_history_add (self->history, self->snapshot);
    if (ask->alerts) {
        web_alerts_destroy (&self->alerts);
        self->alerts = ask->alerts;
        ask->alerts = NULL;
    }
    if (ask->histograms)
        web_histograms_renew (&self->histograms, ask->histograms, self->snapshot,
                              self->history);
    ask->histograms = NULL;
}

void
web_board_clear (web_board_t *self)
{
    web_snapshot_destroy (&self->snapshot);
    web_alerts_destroy (&self->alerts);
    web_history_destroy (&self->history);
    web_histograms_destroy (&self->histograms);
}

int64_t
web_board_stale (const web_board_t *self, int64_t now)
{
    if (!self->gone && self->snapshot)
        return 0;
    return now - (self->snapshot ? self->snapshot->at : self->began);
}

//  ---------------------------------------------------------------------------------
//  Overview

//  Writes a rate, which is in tasks per 1000 seconds, as tasks per second.

static void
s_put_rates (const web_board_t *self, uint32_t group, FILE *file)
{
    static const char *const names [] = {"pushed", "finished", "failed"};
    fputs ("\"rate\":{", file);
    for (web_counter_t at = 0; at < WEB_RATES; at++) {
        uint64_t rate = web_history_rate (self->history, group, at);
        fprintf (file, "%s\"%s\":%" PRIu64 ".%03u", at > 0 ? "," : "", names [at],
                 rate / 1000, (unsigned) (rate % 1000));
    }
    putc ('}', file);
}

static void
s_put_broker (const web_board_t *self, int64_t now, FILE *file)
{
    stint_bytes_t status = {NULL, 0};
    if (self->snapshot)
        status = stint_writer_bytes (&self->snapshot->status);
    char version [64];
    uint64_t uptime = answer_number (status, "uptime");
    if (self->snapshot && !self->gone)
        uptime += (uint64_t) (now - self->snapshot->at);
    json_put_string (file, "{\"broker\":{\"version\":",
                     answer_text (status, "version", version, sizeof version));
    fprintf (file, ",\"uptime\":%" PRIu64, uptime);
    json_put_string (file, ",\"endpoint\":", self->endpoint);
    fputs (",\"store\":", file);
    json_put_packed (file, answer_value (status, "store"), NULL);
    fputs (",\"cluster\":", file);
    json_put_packed (file, answer_value (status, "cluster"), NULL);
    json_put_string (file, ",\"problem\":", self->problem);
    putc ('}', file);
}

static void
s_put_totals (const web_board_t *self, FILE *file)
{
    static const struct {
        const char *name;
        web_gauge_t gauge;
    } totals [] = {{"ready", WEB_GAUGE_READY},     {"delayed", WEB_GAUGE_DELAYED},
                   {"blocked", WEB_GAUGE_BLOCKED}, {"running", WEB_GAUGE_RUNNING},
                   {"done", WEB_GAUGE_DONE},       {"dead", WEB_GAUGE_DEAD},
                   {"busy", WEB_GAUGE_RUNNING},    {"cancelled", WEB_GAUGE_CANCELLED}};
    const web_snapshot_t *snapshot = self->snapshot;
    fputs (",\"totals\":{", file);
    for (size_t at = 0; at < sizeof totals / sizeof totals [0]; at++)
        fprintf (file, "\"%s\":%" PRIu64 ",", totals [at].name,
                 snapshot ? web_snapshot_sum (snapshot, totals [at].gauge) : 0);
    uint64_t workers = 0;
    if (snapshot)
        workers = answer_number (stint_writer_bytes (&snapshot->status), "workers");
    fprintf (file, "\"workers\":%" PRIu64 ",\"slots\":%" PRIu64 ",", workers,
             snapshot ? snapshot->slots : 0);
    s_put_rates (self, WEB_ALL, file);
    putc ('}', file);
}

//  Writes the alerts of the snapshot, or a single one if the broker does not answer.

static void
s_put_alerts (const web_board_t *self, int64_t now, FILE *file)
{
    const web_alerts_t *alerts = self->alerts;
    if (!self->gone) {
        fprintf (file, ",\"alerts\":%s,\"alert_count\":%" PRIu32 ",\"clear\":\"%s\"",
                 alerts ? alerts->json : "[]", alerts ? alerts->count : 0,
                 alerts ? alerts->clear : "");
        fprintf (file, ",\"unseen_count\":%" PRIu32 ",\"marks\":%s",
                 alerts ? alerts->unseen : 0, alerts && alerts->marked ? "true" : "false");
        return;
    }
    char text [WEB_PROBLEM_MAX + 64];
    snprintf (text, sizeof text, "The broker %s: %s",
              self->refused ? "refuses stint-web" : "does not answer", self->problem);
    fputs (",\"alerts\":[{\"id\":\"broker_gone:broker\",\"kind\":\"broker_gone\","
           "\"severity\":2,\"subject\":\"broker\",\"reason\":\"\",\"count\":0,\"task\":0",
           file);
    fprintf (file, ",\"since\":%" PRId64, web_board_stale (self, now));
    json_put_string (file, ",\"text\":", text);
    fputs (",\"advice\":\"stint ping\",\"action\":\"\"}],\"alert_count\":1", file);
}

void
web_board_print (const web_board_t *self, unsigned may, int64_t now, FILE *file)
{
    s_put_broker (self, now, file);
    s_put_totals (self, file);
    s_put_alerts (self, now, file);
    fputs (",\"may\":[", file);
    const char *comma = "";
    for (unsigned what = 1; what <= WEB_DO_ALL; what <<= 1) {
        if (may & what) {
            fprintf (file, "%s\"%s\"", comma, web_action_word ((web_do_t) what));
            comma = ",";
        }
    }
    fprintf (file, "],\"at\":%" PRId64 ",\"stale\":%" PRId64 "}",
             self->snapshot ? self->snapshot->time : 0, web_board_stale (self, now));
}

//  ---------------------------------------------------------------------------------
//  Groups

typedef struct {
    uint64_t rank;   //  The highest rank is the first
    uint32_t group;  //  Index of the group, which is the order of the names
} place_t;

static int
s_compare (const void *one, const void *other)
{
    const place_t *left = one, *right = other;
    if (left->rank != right->rank)
        return left->rank > right->rank ? -1 : 1;
    return left->group < right->group ? -1 : 1;
}

static uint64_t
s_rank (const web_board_t *self, uint32_t group, web_sort_t sort)
{
    const uint64_t *gauges = self->snapshot->groups [group].gauges;
    switch (sort) {
        case WEB_SORT_NAME:
            return 0;
        case WEB_SORT_READY:
            return gauges [WEB_GAUGE_READY];
        case WEB_SORT_RUNNING:
            return gauges [WEB_GAUGE_RUNNING];
        case WEB_SORT_DEAD:
            return gauges [WEB_GAUGE_DEAD];
        case WEB_SORT_RATE:
            return web_history_rate (self->history, group, WEB_COUNTER_finished)
                   + web_history_rate (self->history, group, WEB_COUNTER_failed);
        case WEB_SORT_OLDEST:
            return gauges [WEB_GAUGE_OLDEST];
    }
    return 0;
}

//  Writes the row of a group: what the broker has told, and its rates. The limits of the
//  rates have the same names as in the output of stint.

static void
s_put_row (const web_board_t *self, uint32_t group, uint32_t points, FILE *file)
{
    static const json_name_t names [] = {
        {"rate", "rate_hourly"}, {"key_rate", "key_rate_hourly"}, {NULL, NULL}};
    putc ('{', file);
    json_put_entries (file, self->snapshot->groups [group].row, names);
    putc (',', file);
    s_put_rates (self, group, file);
    if (points > 0) {
        fputs (",\"history\":", file);
        web_history_print (self->history, group, points, file);
    }
    putc ('}', file);
}

void
web_board_print_groups (const web_board_t *self, const web_want_t *want, FILE *file)
{
    uint32_t all = self->snapshot ? self->snapshot->count : 0;
    uint32_t count = 0;
    place_t *places = stint_make (all + 1, sizeof *places);
    for (uint32_t at = 0; at < all; at++) {
        if (strstr (self->snapshot->groups [at].name, want->find))
            places [count++] = (place_t){s_rank (self, at, want->sort), at};
    }
    if (want->sort != WEB_SORT_NAME && count > 1)
        qsort (places, count, sizeof *places, s_compare);
    fputs ("{\"rows\":[", file);
    for (uint64_t at = want->from; at < count && at - want->from < want->count; at++) {
        if (at > want->from)
            putc (',', file);
        s_put_row (self, places [at].group, want->points, file);
    }
    fprintf (file, "],\"count\":%" PRIu32 "}", count);
    free (places);
}

void
web_board_print_history (const web_board_t *self, const web_want_t *want, FILE *file)
{
    const web_group_t *group =
        self->snapshot ? web_snapshot_find (self->snapshot, want->group) : NULL;
    if (*want->group && !group)
        fputs ("{}", file);
    else
        web_history_print (self->history,
                           group ? (uint32_t) (group - self->snapshot->groups) : WEB_ALL,
                           want->points ? want->points : WEB_STEPS, file);
}

bool
web_board_print_group (const web_board_t *self, const web_want_t *want, stint_bytes_t end,
                       FILE *file)
{
    const web_group_t *group =
        self->snapshot ? web_snapshot_find (self->snapshot, want->group) : NULL;
    if (!group)
        return false;
    uint32_t index = (uint32_t) (group - self->snapshot->groups);
    fputs ("{\"group\":", file);
    s_put_row (self, index, 0, file);
    fputs (",\"history\":", file);
    web_history_print (self->history, index, want->points ? want->points : WEB_STEPS, file);
    putc (',', file);
    fwrite (end.data, 1, end.size, file);
    return true;
}

//  ---------------------------------------------------------------------------------
//  Readiness

bool
web_board_ready (const web_board_t *self, int64_t now, FILE *file)
{
    char age [TEXT_NUMBER_SIZE];
    if (self->refused) {
        fprintf (file, "broker: refuses stint-web: %s\n", self->problem);
        return false;
    }
    if (self->gone || !self->snapshot) {
        fprintf (file, "broker: no answer for %s: %s\n",
                 text_span (web_board_stale (self, now), age),
                 *self->problem ? self->problem : "waiting for the first one");
        return false;
    }
    stint_bytes_t status = stint_writer_bytes (&self->snapshot->status);
    stint_bytes_t store = answer_value (status, "store");
    if (answer_number (store, "stalled") > 0) {
        fprintf (file, "disk: no response for %s; the broker refuses new tasks\n",
                 text_span ((int64_t) answer_number (store, "stalled"), age));
        return false;
    }
    if (answer_number (store, "full") > 0) {
        fprintf (file, "%s; the broker refuses new tasks\n",
                 answer_number (store, "missing") > 0 ? "store: deleted or moved"
                                                      : "disk: full");
        return false;
    }
    fputs ("ok\n", file);
    return true;
}
