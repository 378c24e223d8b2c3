//  web_history: what has happened in the last hour, and counters that never jump
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/web_history.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/containers/stint_memory.h"
#include "common/text/stint_json.h"

//  A step has the counters with rates, and then these gauges.
static const struct {
    const char *name;
    web_gauge_t gauge;
} s_levels [] = {{"ready", WEB_GAUGE_READY}, {"retrying", WEB_GAUGE_RETRYING}};

#define KEPT (WEB_RATES + sizeof s_levels / sizeof s_levels [0])

typedef uint32_t step_t [KEPT];

typedef struct {
    int64_t at;                   //  When the values were read; 0: never
    uint64_t values [WEB_RATES];  //  Counters at that time
} mark_t;

typedef struct {
    char name [STINT_GROUP_MAX + 1];    //  Name of the group
    uint64_t last [WEB_COUNTER_COUNT];  //  Counters in the latest snapshot
    uint64_t sure [WEB_COUNTER_COUNT];  //  Counters that cannot be lost any more
    bool certain;                       //  `sure` is set
    bool labelled;                      //  Has time series of its own
    mark_t since;                       //  Rates are means since then
    mark_t next;                        //  Takes the place of `since` when it is old enough
    step_t *steps;                      //  Ring of steps; null: nothing has happened
} track_t;

struct web_history {
    track_t *tracks;                    //  Groups, as in the latest snapshot
    uint32_t count;                     //  Number of groups
    uint32_t labels;                    //  Most groups with time series of their own
    uint32_t labelled;                  //  Groups that have them
    track_t all;                        //  All groups together
    uint64_t rest [WEB_COUNTER_COUNT];  //  Added by groups without time series
    uint64_t epoch;                     //  Start of the broker in the latest snapshot
    int64_t at;                         //  Time of the latest snapshot; 0: there is none
    int64_t began;                      //  Number of the first step
    int64_t step;                       //  Number of the present step
};

web_history_t *
web_history_new (uint32_t labels)
{
    web_history_t *self = stint_make (1, sizeof *self);
    self->labels = labels;
    return self;
}

void
web_history_destroy (web_history_t **self_p)
{
    web_history_t *self = *self_p;
    if (!self)
        return;
    for (uint32_t at = 0; at < self->count; at++)
        free (self->tracks [at].steps);
    free (self->tracks);
    free (self->all.steps);
    free (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  Steps

static uint32_t *
s_step (track_t *track, int64_t number)
{
    return track->steps [(uint64_t) number % WEB_STEPS];
}

//  Empties the steps that have begun since the latest snapshot.

static void
s_advance (track_t *track, int64_t from, int64_t to)
{
    if (!track->steps)
        return;
    if (to - from > WEB_STEPS)
        from = to - WEB_STEPS;
    while (from < to)
        memset (s_step (track, ++from), 0, KEPT * sizeof (uint32_t));
}

//  Adds what was counted between two points in time to the steps between them, in
//  proportion to the time. Steps that have left the history are skipped.

static void
s_spread (track_t *track, web_counter_t counter, uint64_t added, int64_t from, int64_t to)
{
    int64_t last = to / WEB_STEP_MS;
    uint64_t given = 0;
    for (int64_t step = from / WEB_STEP_MS; step <= last && added > 0; step++) {
        int64_t end = step == last ? to : (step + 1) * WEB_STEP_MS;
        double part = to > from ? (double) (end - from) / (double) (to - from) : 1;
        uint64_t until = step == last ? added : (uint64_t) ((double) added * part);
        if (step > last - WEB_STEPS)
            s_step (track, step) [counter] += (uint32_t) (until - given);
        given = until;
    }
}

//  Moves the beginning of the time over which rates are computed.

static void
s_mark (track_t *track, const uint64_t *counters, int64_t now)
{
    if (track->since.at > 0 && now - track->next.at < WEB_RATE_MS)
        return;
    mark_t mark = {.at = now};
    memcpy (mark.values, counters, sizeof mark.values);
    track->since = track->since.at > 0 ? track->next : mark;
    track->next = mark;
}

//  ---------------------------------------------------------------------------------
//  Groups

//  Returns how much a counter has risen. A counter that has fallen belongs to a group that
//  was removed and created again.

static uint64_t
s_risen (uint64_t before, uint64_t after)
{
    return after >= before ? after - before : after;
}

//  Reports the counters of the latest snapshot, which are durable.

static void
s_confirm (web_history_t *self, track_t *track)
{
    for (size_t at = 0; at < WEB_COUNTER_COUNT && track->certain && !track->labelled; at++)
        self->rest [at] += s_risen (track->sure [at], track->last [at]);
    memcpy (track->sure, track->last, sizeof track->sure);
    track->certain = true;
}

//  Adds the values of a group in a new snapshot to its history, and to that of all groups.

static void
s_follow (web_history_t *self, track_t *track, const web_group_t *group, int64_t now,
          bool same)
{
    for (web_counter_t at = 0; at < WEB_RATES && self->at > 0; at++) {
        //  After a restart, the broker may have lost some that were not durable
        uint64_t before = track->last [at], after = group->counters [at];
        uint64_t risen = same || after >= before ? s_risen (before, after) : 0;
        if (risen > 0 && !track->steps)
            track->steps = stint_make (WEB_STEPS, sizeof (step_t));
        s_spread (track, at, risen, self->at, now);
        s_spread (&self->all, at, risen, self->at, now);
        self->all.last [at] += risen;
    }
    for (size_t at = WEB_RATES; at < KEPT; at++) {
        uint64_t level = group->gauges [s_levels [at - WEB_RATES].gauge];
        uint32_t shown = level < UINT32_MAX ? (uint32_t) level : UINT32_MAX;
        if (shown > 0 && !track->steps)
            track->steps = stint_make (WEB_STEPS, sizeof (step_t));
        if (track->steps)
            s_step (track, self->step) [at] = shown;
        s_step (&self->all, self->step) [at] += shown;
    }
    if (same)
        s_confirm (self, track);
    memcpy (track->last, group->counters, sizeof track->last);
    s_mark (track, track->last, now);
}

//  Begins the history of a group. A group that was not in the latest snapshot of the same
//  start of the broker is new, so all of its counters were zero.

static track_t
s_begin (web_history_t *self, const web_group_t *group, bool same)
{
    bool labelled = self->labelled < self->labels && strcmp (group->name, WEB_OTHER) != 0;
    track_t track = {.labelled = labelled, .certain = same};
    memcpy (track.name, group->name, sizeof track.name);
    self->labelled += track.labelled;
    if (!same)
        memcpy (track.last, group->counters, sizeof track.last);
    return track;
}

static void
s_end (web_history_t *self, track_t *track)
{
    self->labelled -= track->labelled;
    free (track->steps);
}

//  Starts a new step for all groups if it is time.

static void
s_turn (web_history_t *self, int64_t now)
{
    int64_t step = now / WEB_STEP_MS;
    if (!self->all.steps) {
        self->all.steps = stint_make (WEB_STEPS, sizeof (step_t));
        self->began = self->step = step;
    }
    for (uint32_t at = 0; at < self->count; at++)
        s_advance (&self->tracks [at], self->step, step);
    s_advance (&self->all, self->step, step);
    self->step = step;
    for (size_t at = WEB_RATES; at < KEPT; at++)
        s_step (&self->all, step) [at] = 0;
}

//  Both lists are sorted by name, so that one pass finds which groups are new or gone.

void
web_history_add (web_history_t *self, const web_snapshot_t *snapshot)
{
    bool same = self->at > 0 && snapshot->epoch == self->epoch;
    track_t *tracks = stint_make (snapshot->count + 1, sizeof *tracks);
    s_turn (self, snapshot->at);
    uint32_t old = 0;
    for (uint32_t at = 0; at < snapshot->count; at++) {
        const web_group_t *group = &snapshot->groups [at];
        int order = -1;
        while (old < self->count
               && (order = strcmp (self->tracks [old].name, group->name)) < 0)
            s_end (self, &self->tracks [old++]);
        tracks [at] = old < self->count && order == 0 ? self->tracks [old++]
                                                      : s_begin (self, group, same);
        s_follow (self, &tracks [at], group, snapshot->at, same);
    }
    while (old < self->count)
        s_end (self, &self->tracks [old++]);
    free (self->tracks);
    self->tracks = tracks;
    self->count = snapshot->count;
    self->epoch = snapshot->epoch;
    self->at = snapshot->at;
    s_mark (&self->all, self->all.last, self->at);
}

//  ---------------------------------------------------------------------------------
//  Answers

static const track_t *
s_track (const web_history_t *self, uint32_t group)
{
    assert (group == WEB_ALL || group < self->count);
    return group == WEB_ALL ? &self->all : &self->tracks [group];
}

const char *
web_history_name (web_counter_t counter)
{
    static const char *const names [WEB_RATES] = {"pushed", "finished", "failed",
                                                  "retried"};
    assert (counter < WEB_RATES);
    return names [counter];
}

uint64_t
web_history_rate (const web_history_t *self, uint32_t group, web_counter_t counter)
{
    assert (counter < WEB_RATES);
    const track_t *track = s_track (self, group);
    int64_t span = self->at - track->since.at;
    uint64_t now = track->last [counter], before = track->since.values [counter];
    return span > 0 && now > before ? (now - before) * 1000000 / (uint64_t) span : 0;
}

//  Writes one list. The values of several steps become one element: the sum of what was
//  counted, or the last value of a gauge.

static void
s_print_list (const web_history_t *self, const track_t *track, uint32_t kind, int64_t width,
              stint_json_t *json)
{
    stint_json_array (json, kind < WEB_RATES ? web_history_name (kind)
                                             : s_levels [kind - WEB_RATES].name);
    int64_t points = WEB_STEPS / width;
    for (int64_t point = points; point > 0; point--) {
        int64_t end = self->step - (point - 1) * width;
        uint64_t value = 0;
        for (int64_t step = end - width + 1; step <= end && track->steps; step++) {
            uint32_t found = track->steps [(uint64_t) step % WEB_STEPS][kind];
            value = kind < WEB_RATES ? value + found : found;
        }
        if (self->at == 0 || end < self->began)
            stint_json_raw (json, NULL, "null");
        else
            stint_json_number (json, NULL, value);
    }
    stint_json_array_end (json);
}

void
web_history_print (const web_history_t *self, uint32_t group, uint32_t points,
                   stint_json_t *json, const char *name)
{
    assert (points > 0 && points <= WEB_STEPS);
    int64_t width = (WEB_STEPS + points - 1) / points;
    stint_json_object (json, name);
    stint_json_signed (json, "step", width * WEB_STEP_MS);
    for (uint32_t kind = 0; kind < KEPT; kind++)
        s_print_list (self, s_track (self, group), kind, width, json);
    stint_json_object_end (json);
}

bool
web_history_labelled (const web_history_t *self, uint32_t group)
{
    return s_track (self, group)->labelled;
}

const uint64_t *
web_history_counters (const web_history_t *self, uint32_t group)
{
    if (group == WEB_ALL)
        return self->rest;
    const track_t *track = s_track (self, group);
    return track->certain ? track->sure : NULL;
}
