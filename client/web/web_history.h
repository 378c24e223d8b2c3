//  web_history: what has happened in the last hour, and counters that never jump
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker reports counters. The history compares each snapshot with the one before it,
//  and so knows how many tasks were pushed and ended in each step of the last hour, in each
//  group and in all of them.
//
//  **Counters for Prometheus.** Prometheus takes any decrease of a counter for a restart
//  from zero, and adds the whole new value. Two cases would make it see millions of tasks
//  that never were:
//
//  1. A broker that was killed has forgotten the last tasks that were not on its disk, and
//     then counts a few tasks less than before. The history therefore reports the values
//     of a snapshot only when the next one comes from the same start of the broker: by then
//     they are durable.
//  2. Groups above the limit of time series are reported as one. If this were the sum of
//     their counters, it would fall whenever one of the groups is removed. It is a counter
//     of its own, which begins at zero with this program and adds what they add. A group
//     stays on its side of the limit.

#ifndef CLIENT_WEB_HISTORY_H
#define CLIENT_WEB_HISTORY_H

#include <stdio.h>

#include "client/web/web_snapshot.h"
#include "client/web/web_want.h"
#include "common/text/stint_json.h"

#define WEB_STEP_MS 30000         //  Length of a step
#define WEB_STEPS WEB_POINTS_MAX  //  Steps of the history: an hour
#define WEB_RATE_MS 10000   //  Rates are means over at least this time, if there is as much
#define WEB_OTHER "_other"  //  Stands for all groups without time series of their own
#define WEB_ALL UINT32_MAX  //  Stands for all groups together

//  The counters that have a history and a rate are the first ones: pushed, finished,
//  failed, retried.
#define WEB_RATES 4

//  Returns the name of such a counter.
const char *web_history_name (web_counter_t counter);

typedef struct web_history web_history_t;

//  Creates an empty history. Up to `labels` groups have time series of their own.
web_history_t *web_history_new (uint32_t labels);
void web_history_destroy (web_history_t **self_p);

//  Adds a snapshot. From then on, an index of a group in this snapshot stands for the group
//  in all functions below.
void web_history_add (web_history_t *self, const web_snapshot_t *snapshot);

//  Returns a rate of a group, or of WEB_ALL, in tasks per 1000 seconds.
uint64_t web_history_rate (const web_history_t *self, uint32_t group,
                           web_counter_t counter);

//  Writes {"step":MS,"pushed":[...],...}: a list for each counter with a history, and for
//  "ready" and "retrying", with at most `points` elements, 1 to WEB_STEPS, the oldest
//  first. Counts belong to a whole step, numbers of tasks to its end, and the last element
//  to the present step. An element is null if this program did not watch the broker then.
void web_history_print (const web_history_t *self, uint32_t group, uint32_t points,
                        stint_json_t *json, const char *name);

//  Returns true if a group has time series of its own.
bool web_history_labelled (const web_history_t *self, uint32_t group);

//  Returns the counters of a group to report, or null if none are certain yet. For WEB_ALL,
//  returns those of all groups without time series of their own.
const uint64_t *web_history_counters (const web_history_t *self, uint32_t group);

#endif
