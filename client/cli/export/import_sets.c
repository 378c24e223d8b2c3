//  import_sets: the batches that stint import pushes to
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/export/import_sets.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/call/known_batch.h"
#include "client/cli/export/export_waiting.h"
#include "client/library/stint_client_compat.h"
#include "client/library/stint_client_key.h"
#include "client/library/stint_client_request.h"
#include "client/shared/print/answer.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"

#define FULL_MS 60000  //  Longest wait for a group that is full
#define AGAIN_MS 20    //  Interval between two attempts to push to such a group

//  ---------------------------------------------------------------------------------
//  Calls of the library, which are repeated while the broker is away or full

stint_status_t
import_flush (import_t *self)
{
    return self->batch ? stint_batch_flush (self->batch) : STINT_OK;
}

static stint_status_t
s_seal (import_t *self)
{
    const import_set_t *set = &self->sets [self->present];
    return stint_client_set_batch (self->call->client, set->group, set->name,
                                   &(stint_set_t){.seal = true}, NULL);
}

static stint_status_t
s_open (import_t *self)
{
    import_set_t *set = &self->sets [self->present];
    stint_client_t *client = self->call->client;
    const stint_set_t settings = {.keep = true, .anew = !set->resume && !set->origin};
    stint_status_t status =
        stint_client_set_batch (client, set->group, set->name, &settings, NULL);
    if (status != STINT_OK)
        return status;
    self->batch = stint_batch_open (client, set->group, set->name);
    return self->batch ? STINT_OK : stint_client_failure (client);
}

static stint_status_t
s_set_group (import_t *self)
{
    return stint_client_group_set (self->call->client, self->task.group,
                                   self->settings.group, self->settings.count);
}

//  Gives a group the description of the line, unless the group has one: the broker then
//  answers STINT_ERR_STALE.

static stint_status_t
s_describe (import_t *self)
{
    stint_client_t *client = self->call->client;
    int64_t deadline = stint_client_request (client, STP_GROUP);
    stint_client_name (client, 'g', self->task.group);
    stint_client_text (client, 'o', "describe");
    stint_client_name (client, 'n', self->settings.dead_letters);
    stint_write_string (stint_client_field (client, 'm'), self->settings.description);
    return stint_client_ask (client, STP_ACCEPTED, deadline);
}

static stint_status_t
s_set_batch (import_t *self)
{
    import_set_t *set = &self->sets [self->present];
    const settings_line_t *line = &self->settings;
    stint_client_t *client = self->call->client;
    stint_set_t settings = line->batch;
    settings.keep = settings.anew = true;
    stint_status_t status =
        stint_client_set_batch (client, set->group, set->name, &settings, &set->batch);
    return status == STINT_OK && line->paused ? stint_client_pause_batch (
               client, set->group, set->name, line->by, line->reason)
                                              : status;
}

static void
s_report_full (import_t *self, const char *group)
{
    if (!self->full_reported && !self->call->json)
        command_notice (self->call, "waiting for room in group \"%s\": %s", group,
                        stint_client_error (self->call->client));
    self->full_reported = true;
}

int
import_try (import_t *self, import_step_fn *step, stint_status_t *status)
{
    int64_t away = 0, full = 0;
    while (!command_interrupted ()) {
        *status = step (self);
        if (*status == STINT_ERR_FULL) {
            full = full ? full : stint_clock_ms ();
            const char *group =
                step == import_flush ? self->sets [self->present].group : self->task.group;
            if (stint_clock_ms () - full > FULL_MS)
                return command_pushed (self->call, group, *status);
            s_report_full (self, group);
            poll (NULL, 0, AGAIN_MS);
        }
        else if (*status == STINT_OK || !command_patient (self->call, *status, &away))
            return *status == STINT_OK ? COMMAND_OK : COMMAND_OPEN;
    }
    return COMMAND_INTERRUPTED;
}

int
import_do (import_t *self, import_step_fn *step)
{
    stint_status_t status;
    int code = import_try (self, step, &status);
    if (code != COMMAND_OPEN)
        return code;
    if (status == STINT_ERR_TAKEN)
        return command_fail (COMMAND_FULL, "repeat the command to continue",
                             "another client pushes to batch %s/%s",
                             self->sets [self->present].group,
                             self->sets [self->present].name);
    return command_code (self->call, status);
}

//  ---------------------------------------------------------------------------------
//  Batches

//  Notes how many tasks a batch has from an earlier import.

static int
s_begin (import_t *self)
{
    import_set_t *set = &self->sets [self->present];
    stint_bytes_t batch;
    stint_progress_t progress;
    uint64_t number = set->batch = stint_batch_number (self->batch);
    stint_batch_progress (self->batch, &progress);
    int code =
        progress.pushed > 0 ? known_batch_number (self->call, number, &batch) : COMMAND_OK;
    bool sealed = progress.pushed > 0 && code == COMMAND_OK
                  && answer_number (batch, FIELD_SEALED) > 0;
    set->resume = map_resume_new (self->call->client, number, progress.pushed, sealed);
    return code;
}

//  Returns the index of a batch; `count` if there is none.

static size_t
s_search (const import_t *self, const char *group, const char *name)
{
    size_t at = 0;
    while (at < self->count
           && (strcmp (self->sets [at].group, group) != 0
               || strcmp (self->sets [at].name, name) != 0))
        at++;
    return at;
}

//  Closes the open batch, and makes another one the present one.

static int
s_turn_to (import_t *self, const char *group, const char *name)
{
    int code = import_do (self, import_flush);
    if (code != COMMAND_OK)
        return code;
    stint_batch_close (&self->batch);
    self->present = s_search (self, group, name);
    if (self->present < self->count)
        return COMMAND_OK;
    self->sets = stint_resize (self->sets, ++self->count * sizeof *self->sets);
    import_set_t *set = &self->sets [self->present];
    *set = (import_set_t){.place = 0};
    snprintf (set->group, sizeof set->group, "%s", group);
    snprintf (set->name, sizeof set->name, "%s", name);
    return COMMAND_OK;
}

//  Writes the name that a batch of the file gets. With --batch, which imports a file once
//  more, that is in front of it. Returns false if the name is too long.

static bool
s_name (const import_t *self, char text [STINT_GROUP_MAX + 1])
{
    const char *before = self->batch_name ? self->batch_name : "";
    const char *batch = self->task.batch ? self->task.batch : "";
    int size =
        snprintf (text, STINT_GROUP_MAX + 1, "%s%s%s", before, *before ? "." : "", batch);
    return size <= STINT_GROUP_MAX;
}

int
import_enter (import_t *self)
{
    char own [STINT_GROUP_MAX + 1];
    const task_line_t *task = &self->task;
    const char *name = self->name;
    size_t at =
        task->batch && s_name (self, own) ? s_search (self, task->group, own) : self->count;
    if (at < self->count && self->sets [at].origin > 0)
        name = own;
    if (self->batch && strcmp (self->sets [self->present].group, task->group) == 0
        && strcmp (self->sets [self->present].name, name) == 0)
        return COMMAND_OK;
    int code = s_turn_to (self, task->group, name);
    if (code == COMMAND_OK)
        code = import_do (self, s_open);
    if (code != COMMAND_OK)
        return code;
    stint_batch_leave_results (self->batch);
    stint_batch_go_on (self->batch);
    self->sure = self->sets [self->present].place;
    return self->sets [self->present].resume ? COMMAND_OK : s_begin (self);
}

//  Imports the description of a group. An existing one is from an earlier import, or
//  belongs to a queue that is in use here, and stays as it is.

static int
s_take_description (import_t *self)
{
    stint_status_t status = STINT_OK;
    stint_bytes_t map, wanted = self->settings.description;
    const stint_query_t query = {.what = "description", .group = self->task.group};
    int code = import_try (self, s_describe, &status);
    if (code != COMMAND_OPEN)
        return code;
    if (stint_compat_is_unknown (self->call->client))
        return command_fail (COMMAND_INPUT, "upgrade it and repeat the command",
                             "the broker is too old to import descriptions of groups");
    if (status != STINT_ERR_STALE)
        return command_code (self->call, status);
    code = export_ask (self->call, &query, &map);
    if (code != COMMAND_OK)
        return code == COMMAND_INPUT ? command_code (self->call, STINT_ERR_NOT_FOUND)
                                     : code;
    stint_bytes_t found = answer_bytes (map, FIELD_DESCRIPTION);
    if (found.size != wanted.size || memcmp (found.data, wanted.data, found.size) != 0)
        command_notice (self->call,
                        "group %s has another description, which was not changed",
                        self->task.group);
    return COMMAND_OK;
}

static int
s_take_group (import_t *self)
{
    int code = self->settings.count > 0 ? import_do (self, s_set_group) : COMMAND_OK;
    return code == COMMAND_OK && self->settings.description.size > 0
               ? s_take_description (self)
               : code;
}

int
import_settings (import_t *self)
{
    char name [STINT_GROUP_MAX + 1];
    if (!self->task.batch)
        return s_take_group (self);
    if (!s_name (self, name))
        return command_fail (COMMAND_INPUT, "use a shorter name for --batch",
                             "%s:%" PRIu64 ": the name of the batch is too long",
                             self->file, self->line);
    int code = s_turn_to (self, self->task.group, name);
    if (code != COMMAND_OK)
        return code;
    self->sets [self->present].origin = self->settings.number;
    self->sets [self->present].open = !self->settings.sealed;
    return import_do (self, s_set_batch);
}

uint64_t
import_find_batch (const import_t *self, uint64_t origin)
{
    for (size_t at = 0; at < self->count; at++) {
        if (self->sets [at].origin == origin)
            return self->sets [at].batch;
    }
    return 0;
}

int
import_seal_all (import_t *self)
{
    int code = COMMAND_OK;
    for (self->present = 0; self->present < self->count && code == COMMAND_OK;
         self->present++)
        code = self->sets [self->present].open ? COMMAND_OK : import_do (self, s_seal);
    return code;
}

void
import_clear (import_t *self)
{
    for (size_t index = 0; index < self->count; index++)
        map_resume_destroy (&self->sets [index].resume);
    free (self->sets);
    free (self->lines);
    stint_writer_clear (&self->body);
    import_places_clear (&self->places);
}

//  ---------------------------------------------------------------------------------
//  Tasks

//  Tasks of other clients may have numbers between those of the batch, so the number of a
//  task is at least as far from that of an earlier one as their places are.

int
import_find (import_t *self, import_set_t *set, uint64_t place, uint64_t *task)
{
    if (place < set->near_place)
        set->near_place = set->near_task = 0;
    uint64_t least = set->near_task + (place - set->near_place);
    for (*task = 0;;) {
        stint_bytes_t map;
        int code = export_ask (self->call,
                               &(stint_query_t){.what = "tasks",
                                                .group = set->group,
                                                .batch = set->batch,
                                                .after = least > 0 ? least - 1 : 0,
                                                .limit = 1},
                               &map);
        if (code != COMMAND_OK)
            return code == COMMAND_INPUT ? COMMAND_OK : code;
        if (answer_count (map, FIELD_TASKS) == 0) {
            if (answer_number (map, FIELD_AFTER) >= answer_number (map, FIELD_LAST))
                return COMMAND_OK;
            least = answer_number (map, FIELD_AFTER) + 1;
            continue;
        }
        stint_bytes_t row = answer_first (map, FIELD_TASKS);
        uint64_t number = answer_number (row, FIELD_NUMBER);
        uint64_t found = answer_number (row, FIELD_TASK);
        if (number > place)
            return COMMAND_OK;
        set->near_place = number;
        set->near_task = found;
        *task = number == place ? found : 0;
        if (*task)
            return COMMAND_OK;
        least = found + (place - number);
    }
}
