//  map_look: checks the group of a map, and finds out why there is no progress
//  SPDX-License-Identifier: MPL-2.0

#include <stdio.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/known_batch.h"
#include "client/cli/map/map_batch.h"
#include "client/cli/map/map_inside.h"
#include "client/library/stint_client_sets.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/os/stint_clock.h"

#define LOOK_MS 1000   //  Interval for checking the group
#define STALL_MS 3000  //  After this time without progress, look for the reason
#define FULL_MS 60000  //  Longest wait while the group is full of other clients' tasks
#define TASKS_MAX 100  //  Delayed tasks that are compared

//  Describes when the first delayed task of the map starts. Returns false if there is none.

static bool
s_find_delayed (map_t *self)
{
    stint_query_t query = {.what = "tasks",
                           .batch = stint_batch_number (self->batch),
                           .state = STINT_DELAYED,
                           .limit = TASKS_MAX};
    stint_bytes_t map;
    uint64_t soonest = UINT64_MAX;
    uint64_t failed = 0;
    if (stint_client_query (self->call->client, &query, &map) != STINT_OK)
        return false;
    stint_bytes_t tasks = answer_elements (map, "tasks");
    for (stint_bytes_t task; answer_next (&tasks, &task);) {
        uint64_t until = answer_number (task, "until");
        if (answer_is (task, "waits", "message") || answer_is (task, "waits", "children"))
            continue;  //  Nobody knows when it starts
        soonest = until < soonest ? until : soonest;
        failed += answer_number (task, "failures") > 0;
    }
    if (soonest == UINT64_MAX)
        return false;
    char span [TEXT_NUMBER_SIZE];
    snprintf (self->note, sizeof self->note, "%s in %s",
              failed > 0 ? "next retry" : "next start",
              text_span ((int64_t) soonest, span));
    return true;
}

//  Copies the broker's first reason why no task of the group starts.

static void
s_find_gate (map_t *self)
{
    char text [1040];
    stint_query_t query = {.what = "explain", .group = self->group};
    stint_bytes_t map;
    if (stint_client_query (self->call->client, &query, &map) != STINT_OK
        || answer_count (map, "gates") == 0)
        return;
    answer_text (answer_first (map, "gates"), "text", text, sizeof text);
    text_first_line (stint_bytes_of (text), sizeof self->note - 1, self->note,
                     sizeof self->note);
}

//  Finds out what the unfinished tasks wait for, and sets `note` if none of them is
//  running.

static void
s_find_wait (map_t *self)
{
    stint_bytes_t batch;
    if (self->pushed == self->ended
        || known_batch_number (self->call, stint_batch_number (self->batch), &batch)
               != COMMAND_OK
        || answer_number (batch, "running") > 0)
        return;
    if (!s_find_delayed (self))
        s_find_gate (self);
}

//  Reads results that the broker does not send to this map, because another client has
//  fetched them, or an earlier map that was killed afterwards.

static void
s_look_for_others (map_t *self)
{
    stint_bytes_t batch;
    if (!self->resume
        || known_batch_number (self->call, stint_batch_number (self->batch), &batch))
        return;
    uint64_t known = known_batch_ended (batch);
    if (known > self->ended && known != self->known)
        map_resume_again (self->resume, self->out, UINT64_MAX);
    self->known = known;
}

//  Tells what the tasks wait for. Returns false if a task is running.

static bool
s_say_note (const map_t *self)
{
    if (self->note [0])
        command_notice (self->call,
                        "no task of this map runs now: %s\n"
                        "       details: stint explain %s",
                        self->note, self->group);
    return self->note [0] != 0;
}

//  Reports why no task has ended for a while. Usually the group has no worker, or is full.

static void
s_look_at_stall (map_t *self, int64_t now)
{
    stint_client_t *client = self->call->client;
    s_look_for_others (self);
    if (self->accepted > self->ended && !self->deserted_said) {
        map_report_hide (self->report);
        self->deserted_said = map_group_say_idle (self->call, self->group, &self->state,
                                                  self->split ? "... --data FOLDER" : "...")
                              || (self->split && map_split_say_missing (self->call))
                              || s_say_note (self);
    }
    if (self->accepted == self->pushed)
        return;

    stint_client_set_timeout (client, 0);
    stint_status_t status = stint_batch_flush (self->batch);
    stint_client_set_timeout (client, self->call_ms);
    if (status != STINT_ERR_FULL)
        return;
    map_say_full (self);
    if (self->accepted == self->ended && now - self->moved_at > FULL_MS) {
        map_report_hide (self->report);
        self->code = command_pushed (self->call, self->group, status);
    }
}

//  Checks the progress once a second while the broker is reachable.

static void
s_look (map_t *self, int64_t now)
{
    stint_progress_t progress = {.pushed = 0};
    stint_batch_progress (self->batch, &progress);
    if (progress.pushed != self->accepted)
        self->moved_at = now;
    self->accepted = progress.pushed;
    if (self->away != 0 || now - self->looked_at < LOOK_MS)
        return;

    self->looked_at = now;
    bool stalled = now - self->moved_at >= STALL_MS && self->pushed > self->ended;
    if (stalled || map_report_progress (self->report)) {
        map_group_ask (self->call->client, self->group, &self->state);
        self->note [0] = 0;
        if (now - self->moved_at >= LOOK_MS)
            s_find_wait (self);
    }
    if (stalled)
        s_look_at_stall (self, now);
}

void
map_count (const map_t *self, progress_counts_t *counts)
{
    uint64_t open = self->pushed - self->ended;
    *counts = (progress_counts_t){
        .pushed = self->pushed,
        .ended = self->ended,
        .failed = self->failed,
        .running = self->state.running < open ? self->state.running : open,
        .note = self->note [0] ? self->note : NULL};
    counts->total =
        input_total (self->input, self->pushed + self->holds_task, &counts->exact);
}

void
map_look (map_t *self)
{
    int64_t now = stint_clock_ms ();
    progress_counts_t counts;
    s_look (self, now);
    map_count (self, &counts);
    map_report_draw (self->report, &counts, now);
}

bool
map_endure (map_t *self, stint_status_t status)
{
    map_report_hide (self->report);
    if (command_patient (self->call, status, &self->away))
        return true;
    self->code = map_batch_fail (self->call, status);
    return false;
}

void
map_say_full (map_t *self)
{
    if (self->full_said)
        return;
    map_report_hide (self->report);
    command_notice (self->call, "waiting for room in group \"%s\": %s", self->group,
                    stint_client_error (self->call->client));
    self->full_said = true;
}
