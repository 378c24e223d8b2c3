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
s_put_rates (const web_board_t *self, uint32_t group, stint_json_t *json)
{
    stint_json_object (json, "rate");
    for (web_counter_t at = 0; at < WEB_RATES; at++) {
        uint64_t rate = web_history_rate (self->history, group, at);
        char digits [32];
        snprintf (digits, sizeof digits, "%" PRIu64 ".%03u", rate / 1000,
                  (unsigned) (rate % 1000));
        stint_json_raw (json, web_history_name (at), digits);
    }
    stint_json_object_end (json);
}

static void
s_put_broker (const web_board_t *self, int64_t now, stint_json_t *json)
{
    stint_bytes_t status = {NULL, 0};
    if (self->snapshot)
        status = stint_writer_bytes (&self->snapshot->status);
    char version [64];
    uint64_t uptime = answer_number (status, FIELD_UPTIME);
    if (self->snapshot && !self->gone)
        uptime += (uint64_t) (now - self->snapshot->at);
    stint_json_object (json, "broker");
    stint_json_text (json, "version",
                     answer_text (status, FIELD_VERSION, version, sizeof version));
    stint_json_number (json, "uptime", uptime);
    stint_json_text (json, "endpoint", self->endpoint);
    json_packed (json, "store", answer_value (status, FIELD_STORE), NULL);
    json_packed (json, "cluster", answer_value (status, FIELD_CLUSTER), NULL);
    stint_json_text (json, "problem", self->problem);
    stint_json_object_end (json);
}

static void
s_put_totals (const web_board_t *self, stint_json_t *json)
{
    static const struct {
        const char *name;
        web_gauge_t gauge;
    } totals [] = {{"ready", WEB_GAUGE_READY},     {"delayed", WEB_GAUGE_DELAYED},
                   {"blocked", WEB_GAUGE_BLOCKED}, {"running", WEB_GAUGE_RUNNING},
                   {"done", WEB_GAUGE_DONE},       {"dead", WEB_GAUGE_DEAD},
                   {"busy", WEB_GAUGE_RUNNING},    {"cancelled", WEB_GAUGE_CANCELLED},
                   {"oldest", WEB_GAUGE_OLDEST},   {"retrying", WEB_GAUGE_RETRYING}};
    const web_snapshot_t *snapshot = self->snapshot;
    stint_json_object (json, "totals");
    for (size_t at = 0; at < sizeof totals / sizeof totals [0]; at++)
        stint_json_number (json, totals [at].name,
                           snapshot ? web_snapshot_sum (snapshot, totals [at].gauge) : 0);
    for (web_counter_t at = 0; at < WEB_RATES; at++) {
        uint64_t sum = 0;
        for (uint32_t group = 0; snapshot && group < snapshot->count; group++)
            sum += snapshot->groups [group].counters [at];
        stint_json_number (json, web_history_name (at), sum);
    }
    uint64_t workers = 0;
    if (snapshot)
        workers = answer_number (stint_writer_bytes (&snapshot->status), FIELD_WORKERS);
    stint_json_number (json, "workers", workers);
    stint_json_number (json, "slots", snapshot ? snapshot->slots : 0);
    s_put_rates (self, WEB_ALL, json);
    stint_json_object_end (json);
}

//  Writes the alerts of the snapshot, or a single one if the broker does not answer.

static void
s_put_alerts (const web_board_t *self, int64_t now, stint_json_t *json)
{
    const web_alerts_t *alerts = self->alerts;
    if (!self->gone) {
        stint_json_raw (json, "alerts", alerts ? alerts->json : "[]");
        stint_json_number (json, "alert_count", alerts ? alerts->count : 0);
        stint_json_text (json, "clear", alerts ? alerts->clear : "");
        stint_json_number (json, "unseen_count", alerts ? alerts->unseen : 0);
        stint_json_boolean (json, "marks", alerts && alerts->marked);
        return;
    }
    char text [WEB_PROBLEM_MAX + 64];
    snprintf (text, sizeof text, "The broker %s: %s",
              self->refused ? "refuses stint-web" : "does not answer", self->problem);
    stint_json_array (json, "alerts");
    stint_json_object (json, NULL);
    stint_json_text (json, "id", "broker_gone:broker");
    stint_json_text (json, "kind", "broker_gone");
    stint_json_number (json, "severity", 2);
    stint_json_text (json, "subject", "broker");
    stint_json_text (json, "reason", "");
    stint_json_number (json, "count", 0);
    stint_json_number (json, "task", 0);
    stint_json_signed (json, "since", web_board_stale (self, now));
    stint_json_text (json, "text", text);
    stint_json_text (json, "advice", "stint ping");
    stint_json_text (json, "action", "");
    stint_json_object_end (json);
    stint_json_array_end (json);
    stint_json_number (json, "alert_count", 1);
}

void
web_board_print (const web_board_t *self, unsigned may, int64_t now, FILE *file)
{
    stint_json_t json = stint_json_begin (file);
    s_put_broker (self, now, &json);
    s_put_totals (self, &json);
    s_put_alerts (self, now, &json);
    stint_json_array (&json, "may");
    for (unsigned what = 1; what <= WEB_DO_ALL; what <<= 1)
        if (may & what)
            stint_json_text (&json, NULL, web_action_word ((web_do_t) what));
    stint_json_array_end (&json);
    stint_json_signed (&json, "at", self->snapshot ? self->snapshot->time : 0);
    stint_json_signed (&json, "stale", web_board_stale (self, now));
    stint_json_object_end (&json);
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
                   + web_history_rate (self->history, group, WEB_COUNTER_failed)
                   + web_history_rate (self->history, group, WEB_COUNTER_retried);
        case WEB_SORT_OLDEST:
            return gauges [WEB_GAUGE_OLDEST];
    }
    return 0;
}

//  Writes the row of a group: what the broker has told, and its rates. The limits of the
//  rates have the same names as in the output of stint.

static void
s_put_row (const web_board_t *self, uint32_t group, uint32_t points, stint_json_t *json,
           const char *name)
{
    static const json_name_t names [] = {
        {FIELD_RATE, "rate_hourly"}, {FIELD_KEY_RATE, "key_rate_hourly"}, {NULL, NULL}};
    stint_json_object (json, name);
    json_entries (json, self->snapshot->groups [group].row, names);
    s_put_rates (self, group, json);
    if (points > 0)
        web_history_print (self->history, group, points, json, "history");
    stint_json_object_end (json);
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
    stint_json_t json = stint_json_begin (file);
    //  The first screen shows these beside the rows, so they come from the same snapshot
    if (want->points > 0) {
        s_put_totals (self, &json);
        web_history_print (self->history, WEB_ALL, WEB_STEPS, &json, "history");
    }
    stint_json_array (&json, "rows");
    for (uint64_t at = want->from; at < count && at - want->from < want->count; at++)
        s_put_row (self, places [at].group, want->points, &json, NULL);
    stint_json_array_end (&json);
    stint_json_number (&json, "count", count);
    stint_json_object_end (&json);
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
        web_history_print (
            self->history, group ? (uint32_t) (group - self->snapshot->groups) : WEB_ALL,
            want->points ? want->points : WEB_STEPS, &(stint_json_t){.file = file}, NULL);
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
    stint_json_t json = stint_json_begin (file);
    s_put_row (self, index, 0, &json, "group");
    web_history_print (self->history, index, want->points ? want->points : WEB_STEPS, &json,
                       "history");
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
    stint_bytes_t store = answer_value (status, FIELD_STORE);
    if (answer_number (store, FIELD_STALLED) > 0) {
        fprintf (file, "disk: no response for %s; the broker refuses new tasks\n",
                 text_span ((int64_t) answer_number (store, FIELD_STALLED), age));
        return false;
    }
    if (answer_number (store, FIELD_FULL) > 0) {
        fprintf (file, "%s; the broker refuses new tasks\n",
                 answer_number (store, FIELD_MISSING) > 0 ? "store: deleted or moved"
                                                          : "disk: full");
        return false;
    }
    fputs ("ok\n", file);
    return true;
}
