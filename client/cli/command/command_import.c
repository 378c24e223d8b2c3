//  command_import: pushes tasks from lines of JSON
//  SPDX-License-Identifier: MPL-2.0
//
//  The tasks of each group become a batch, whose name depends on the first line. The broker
//  keeps a checksum of each payload. So a command that was interrupted can be repeated: it
//  compares the lines that the batch has, and goes on with the others.
//
//  A line can name tasks of earlier lines that its task waits for. Their new numbers are
//  found by their places in the batches.

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_input.h"
#include "client/cli/call/command_options.h"
#include "client/cli/export/export_waiting.h"
#include "client/cli/export/import_unique.h"
#include "client/library/stint_client_compat.h"
#include "client/library/stint_client_payloads.h"
#include "client/library/stint_client_tasks.h"
#include "client/shared/print/answer.h"
#include "common/containers/stint_index.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_json.h"

#define INPUT_MS 100  //  Longest wait for input before the next look for Ctrl-C

#define NOTES_MAX 16  //  Most warnings about members of lines

typedef struct {
    const char *batch;  //  --batch
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_TEXT ("batch", 0, batch, "NAME",
                 "batch for the imported tasks; use a new name to import them again"),
    OPTIONS_END,
};

//  ---------------------------------------------------------------------------------
//  Calls of the library, which are repeated while the broker is away or full

static stint_bytes_t
s_body (const import_t *self)
{
    return self->task.steps.size > 0 ? stint_writer_bytes (&self->body)
                                     : self->task.payload;
}

static stint_status_t
s_push_one (import_t *self)
{
    return stint_batch_push (self->batch, s_body (self));
}

//  Pushes a task with a unique key. Such a task cannot belong to a batch, and the key keeps
//  it from being doubled.

static stint_status_t
s_push_unique (import_t *self)
{
    stint_status_t status = stint_client_push (self->call->client, self->task.group,
                                               s_body (self), &self->single);
    return status == STINT_ERR_TAKEN ? STINT_OK : status;
}

static stint_status_t
s_check (import_t *self)
{
    import_set_t *set = &self->sets [self->present];
    return map_resume_check (set->resume, set->place, self->task.payload);
}

//  Names the batches after the first task, which is the same when the command is repeated.

static void
s_name (import_t *self)
{
    const task_line_t *task = &self->task;
    if (self->batch_name) {
        snprintf (self->name, sizeof self->name, "%s", self->batch_name);
        return;
    }
    uint64_t hash = stint_index_text (task->payload.data, task->payload.size, task->origin);
    hash = stint_index_text ((const uint8_t *) task->group, strlen (task->group), hash);
    snprintf (self->name, sizeof self->name, "import-%016" PRIx64, hash);
}

//  ---------------------------------------------------------------------------------
//  Lines

static int
s_fail_line (const import_t *self, const char *fault)
{
    const char *hint = self->task.missing
                           ? "export again, or delete the line to import the other tasks"
                           : "correct the line and repeat the command";
    return command_fail (COMMAND_INPUT, hint, "%s:%" PRIu64 ": %s", self->file, self->line,
                         fault);
}

//  Compares a line with the task that the batch already has in its place.

static int
s_compare (import_t *self)
{
    stint_status_t status;
    int code = import_try (self, s_check, &status);
    self->known += code == COMMAND_OK;
    if (code != COMMAND_OPEN)
        return code;
    const char *what = status == STINT_ERR_INVALID ? "differs from what was imported before"
                       : status == STINT_ERR_CLOSED
                           ? "is new, but an earlier import ended before it"
                           : "belongs to a task that is gone";
    if (status != STINT_ERR_INVALID && status != STINT_ERR_CLOSED
        && status != STINT_ERR_NOT_FOUND)
        return command_code (self->call, status);
    return command_fail (
        COMMAND_INPUT, "to import all lines as new tasks, add --batch NAME",
        "%s:%" PRIu64 ": the line %s as batch %s/%s", self->file, self->line, what,
        self->task.group, self->sets [self->present].name);
}

//  Replaces the batches that the present task waits for by their new numbers.

static int
s_resolve_batches (import_t *self)
{
    task_line_t *task = &self->task;
    for (size_t index = 0; index < task->batch_count; index++) {
        uint64_t batch = import_find_batch (self, task->after_batches [index]);
        if (batch == 0) {
            char fault [80];
            snprintf (fault, sizeof fault,
                      "it waits for batch %" PRIu64 ", which no earlier line defines",
                      task->after_batches [index]);
            return s_fail_line (self, fault);
        }
        task->after_batches [index] = batch;
    }
    task->terms.after_batches = task->after_batches;
    task->terms.after_batches_count = task->batch_count;
    return COMMAND_OK;
}

//  Replaces the tasks that the present one waits for by their new numbers. A task that was
//  deleted meanwhile counts as succeeded, as it does for the broker.

static int
s_resolve (import_t *self)
{
    task_line_t *task = &self->task;
    size_t count = 0;
    for (size_t index = 0; index < task->after_count; index++) {
        uint32_t group;
        uint64_t place;
        if (!import_places_find (&self->places, (uint64_t) task->after [index], &group,
                                 &place)) {
            char fault [80];
            snprintf (fault, sizeof fault,
                      "it waits for task %" PRId64 ", which no earlier line defines",
                      task->after [index]);
            return s_fail_line (self, fault);
        }
        int code = COMMAND_OK;
        if (self->batch && group == self->present && place > self->sure) {
            code = import_do (self, import_flush);
            //  Earlier lines are durable now; a unique task has no place in the batch
            self->sure = self->sets [group].place - (task->terms.unique ? 0 : 1);
        }
        uint64_t id = place;
        if (code == COMMAND_OK && group != IMPORT_SINGLE)
            code = import_find (self, &self->sets [group], place, &id);
        if (code != COMMAND_OK)
            return code;
        if (id > 0)
            task->after [count++] = (int64_t) id;
    }
    task->terms.after = task->after;
    task->terms.after_count = count;
    if (count + task->batch_count == 0)
        task->terms.when = NULL;
    return s_resolve_batches (self);
}

//  Gives the options and the metadata of the present line to the client.

static int
s_set_terms (import_t *self)
{
    const task_line_t *task = &self->task;
    stint_client_t *client = self->call->client;
    int code = s_resolve (self);
    if (code != COMMAND_OK)
        return code;
    stint_client_set_terms (client, &task->terms);
    if (task->meta_count == 0 && !self->has_meta)
        return COMMAND_OK;
    self->has_meta = task->meta_count > 0;
    return stint_client_set_meta (client, task->meta, task->meta_count) == STINT_OK
               ? COMMAND_OK
               : s_fail_line (self, stint_client_error (client));
}

//  Pushes the task of the present line. Its steps travel in the same push, which is
//  completed at once, because the broker limits the steps of a push.

static int
s_push (import_t *self, import_step_fn *push)
{
    const task_line_t *task = &self->task;
    stint_client_t *client = self->call->client;
    int code = s_set_terms (self);
    if (code != COMMAND_OK || task->steps.size == 0)
        return code == COMMAND_OK ? import_do (self, push) : code;
    self->body.size = 0;
    stint_write_raw (&self->body, task->payload);
    stint_write_raw (&self->body, task->steps);
    stint_client_add_steps (client, task->steps.size);
    stint_status_t status = STINT_OK;
    code = import_do (self, import_flush);
    if (code == COMMAND_OK)
        code = import_try (self, push, &status);
    if (code == COMMAND_OK)
        code = import_try (self, import_flush, &status);
    if (code != COMMAND_OPEN)
        return code;
    if (status != STINT_ERR_INVALID)
        return command_code (self->call, status);
    if (stint_compat_is_unknown (client))
        return command_fail (COMMAND_INPUT, "upgrade it and repeat the command",
                             "the broker is too old to import steps");
    return s_fail_line (self, stint_client_error (client));
}

//  Checks that the task that has the unique key of a line with steps can be from an earlier
//  import of this line: it has steps, too, and the same payload.

static int
s_check_holder (import_t *self)
{
    stint_bytes_t row;
    stint_result_t holder;
    stint_bytes_t payload = self->task.payload;
    int code = export_ask (self->call,
                           &(stint_query_t){.what = "task", .task = self->single}, &row);
    if (code != COMMAND_OK && code != COMMAND_INPUT)
        return code;
    if (code == COMMAND_OK && answer_number (row, FIELD_LAST_STEP) > 0
        && stint_client_read (self->call->client, self->single, true, &holder) == STINT_OK
        && holder.result.size == payload.size
        && (payload.size == 0
            || memcmp (holder.result.data, payload.data, payload.size) == 0))
        return COMMAND_OK;
    return command_fail (COMMAND_INPUT, "cancel that task, or delete the line",
                         "%s:%" PRIu64 ": task %" PRIu64
                         " has the unique key of this task, but not its steps",
                         self->file, self->line, self->single);
}

//  Remembers where the task of the present line is, because later ones may wait for it.

static int
s_remember (import_t *self, uint32_t group, uint64_t place, int code)
{
    if (code == COMMAND_OK && self->task.origin > 0)
        import_places_add (&self->places, self->task.origin, group, place);
    return code;
}

static int
s_take_unique (import_t *self)
{
    if (import_unique_may_wait (self)) {
        int code = s_set_terms (self);
        return code == COMMAND_OK ? import_unique_add (self) : code;
    }
    bool steps = self->task.steps.size > 0;
    if (steps)  //  Neither replace the holder of the key, nor miss that there is one
        self->task.terms.unique_then = NULL;
    int code = s_push (self, s_push_unique);
    bool found = code == COMMAND_OK && stint_client_found (self->call->client);
    if (found && steps)
        code = s_check_holder (self);
    self->taken += found && code == COMMAND_OK;
    self->pushed += code == COMMAND_OK && !found;
    return s_remember (self, IMPORT_SINGLE, self->single, code);
}

static stint_status_t
s_move_schedule (import_t *self)
{
    stint_schedule_t *schedule = &self->settings.schedule;
    schedule->name = self->task.schedule;
    schedule->group = self->task.group;
    schedule->payload = self->task.payload;
    return stint_client_schedule_move (self->call->client, schedule,
                                       self->settings.paused ? 0 : self->settings.next_at);
}

//  Reports that the broker has refused a schedule.

static int
s_fail_schedule (import_t *self, stint_status_t status)
{
    const char *text = stint_client_error (self->call->client);
    if (status != STINT_ERR_INVALID || !*text)
        return command_code (self->call, status);
    if (stint_compat_is_unknown (self->call->client))
        return command_fail (COMMAND_INPUT, "upgrade it and repeat the command",
                             "the broker is too old to continue schedules of another one");
    return s_fail_line (self, text);
}

//  Creates a schedule. One that exists was created by an earlier import, or has already run
//  here, and stays as it is.

static int
s_take_schedule (import_t *self)
{
    stint_bytes_t map;
    if (!settings_line_read (&self->settings, &self->task.settings, SETTINGS_OF_SCHEDULE))
        return s_fail_line (self, self->settings.fault);
    int code = export_ask (
        self->call, &(stint_query_t){.what = "schedules", .name = self->task.schedule},
        &map);
    if (code != COMMAND_OK)
        return code;
    if (answer_count (map, FIELD_SCHEDULES) > 0) {
        stint_bytes_t row = answer_first (map, FIELD_SCHEDULES);
        if (!answer_is (row, FIELD_GROUP, self->task.group)
            || !answer_is (row, FIELD_LINE, self->settings.schedule.line))
            command_notice (self->call,
                            "there is another schedule %s, which was not changed",
                            self->task.schedule);
        return COMMAND_OK;
    }
    stint_status_t status = STINT_OK;
    code = s_set_terms (self);
    if (code == COMMAND_OK)
        code = import_try (self, s_move_schedule, &status);
    self->schedules += code == COMMAND_OK;
    return code == COMMAND_OPEN ? s_fail_schedule (self, status) : code;
}

static int
s_take_settings (import_t *self)
{
    const task_line_t *task = &self->task;
    settings_kind_t kind = task->batch ? SETTINGS_OF_BATCH : SETTINGS_OF_GROUP;
    return settings_line_read (&self->settings, &task->settings, kind)
               ? import_settings (self)
               : s_fail_line (self, self->settings.fault);
}

//  Warns once if a line names another batch than the one that gets its task. In an export,
//  whose tasks have numbers, the name only tells where a task comes from.

static void
s_check_batch (import_t *self, const import_set_t *set)
{
    const task_line_t *task = &self->task;
    if (!task->batch || task->origin > 0 || set->origin > 0 || self->batch_reported
        || strcmp (task->batch, set->name) == 0)
        return;
    self->batch_reported = true;
    command_notice (self->call,
                    "%s:%" PRIu64 ": \"batch\" has no effect, and the task joins batch %s\n"
                    "       to name the batch: stint import --batch NAME",
                    self->file, self->line, set->name);
}

//  Prints the warning about the present line, unless there was one about the same member.
//  `noted` has a hash for each of these members, and then zeros.

static void
s_warn (const import_t *self, uint64_t noted [NOTES_MAX])
{
    const char *note = self->task.note;
    if (!*note)
        return;
    uint64_t kind = stint_index_text ((const uint8_t *) note, strcspn (note, ":"), 0);
    size_t at = 0;
    while (at < NOTES_MAX && noted [at] != 0 && noted [at] != kind)
        at++;
    if (at == NOTES_MAX || noted [at] == kind)
        return;
    noted [at] = kind;
    command_notice (self->call, "%s:%" PRIu64 ": %s", self->file, self->line, note);
}

static int
s_take_line (import_t *self, stint_bytes_t line)
{
    if (memchr (line.data, 0, line.size))
        return s_fail_line (self, "it has a null byte");
    if (!task_line_read (&self->task, (char *) (uintptr_t) line.data))
        return s_fail_line (self, self->task.fault);
    if (strlen (self->task.group) > STINT_GROUP_MAX)
        return s_fail_line (self, "the name of the group is too long");
    int code = import_unique_may_wait (self) ? COMMAND_OK : import_unique_flush (self);
    if (code != COMMAND_OK)
        return code;
    if (self->task.schedule)
        return s_take_schedule (self);
    if (self->task.settings.object)
        return s_take_settings (self);
    if (!self->task.payload.data) {
        self->results++;
        return COMMAND_OK;
    }
    if (!self->name [0])
        s_name (self);
    if (self->task.terms.unique)
        return s_take_unique (self);
    code = import_enter (self);
    if (code != COMMAND_OK)
        return code;
    import_set_t *set = &self->sets [self->present];
    s_check_batch (self, set);
    set->place++;
    if (map_resume_knows (set->resume, set->place))
        code = s_compare (self);
    else {
        self->lines [set->place % IMPORT_LINES] = self->line;
        code = s_push (self, s_push_one);
        self->pushed += code == COMMAND_OK;
        set->place -= code != COMMAND_OK;
    }
    return s_remember (self, (uint32_t) self->present, set->place, code);
}

static int
s_take_all (import_t *self, input_t *input)
{
    int code = COMMAND_OK;
    uint64_t noted [NOTES_MAX] = {0};
    while (code == COMMAND_OK) {
        stint_bytes_t line;
        input_status_t status = input_next (input, &line);
        struct pollfd item = {.fd = input_descriptor (input), .events = POLLIN};
        if (status == INPUT_END)
            break;
        if (status == INPUT_FAULT)
            return command_input_fail (input);
        if (status == INPUT_LATER) {
            code = import_unique_flush (self);
            poll (&item, 1, INPUT_MS);
        }
        else {
            self->line = input_line (input);
            command_input_warn (self->call, input);
            code = s_take_line (self, line);
            s_warn (self, noted);
            if (code == COMMAND_INPUT && self->refused == 0)
                self->refused = self->line;
        }
        if (code == COMMAND_OK && command_interrupted ())
            code = COMMAND_INTERRUPTED;
    }
    return code;
}

static void
s_report (const import_t *self, int code)
{
    const char *known = self->known > 0 ? "; the others were there before" : "";
    char count [48] = "the task";
    char rest [64] = "; the same command continues there";
    if (self->refused > 0)
        snprintf (rest, sizeof rest, "; the same command continues at line %" PRIu64,
                  self->refused);
    if (self->results > 0)
        command_notice (self->call,
                        "left out %" PRIu64 " result%s: a broker takes only tasks",
                        self->results, self->results == 1 ? "" : "s");
    if (self->schedules > 0)
        command_notice (self->call, "created %" PRIu64 " schedule%s", self->schedules,
                        self->schedules == 1 ? "" : "s");
    if (self->taken > 0 && !self->call->json)
        command_notice (self->call, "left out %" PRIu64 " task%s whose unique key is taken",
                        self->taken, self->taken == 1 ? "" : "s");
    if (self->known != 1 || self->taken > 0)
        snprintf (count, sizeof count, "%s%" PRIu64 " task%s",
                  self->taken > 0 ? "" : "all ", self->known, self->known == 1 ? "" : "s");
    if (self->call->json) {
        stint_json_t json = stint_json_begin (stdout);
        stint_json_number (&json, "imported", self->pushed);
        stint_json_number (&json, "known", self->known + self->taken);
        stint_json_text (&json, "batch", self->name);
        stint_json_number (&json, "schedules", self->schedules);
        stint_json_end_line (&json);
    }
    else if (self->pushed == 0 && self->known > 0 && code == COMMAND_OK)
        command_notice (self->call,
                        "%s %s imported before, as batch %s\n"
                        "       to import %s lines once more, add --batch NAME",
                        count, self->known == 1 ? "was" : "were", self->name,
                        self->taken > 0 ? "these" : "all");
    else
        command_notice (self->call, "imported %" PRIu64 " task%s%s%s", self->pushed,
                        self->pushed == 1 ? "" : "s", known,
                        code == COMMAND_OK ? "" : rest);
}

//  Asks how many tasks the open batch has. The broker answers pushes late, and may have
//  accepted more tasks than the client has heard of.

static bool
s_ask_accepted (import_t *self, uint64_t *accepted)
{
    stint_bytes_t map;
    stint_query_t query = {.what = "batches", .batch = stint_batch_number (self->batch)};
    if (stint_client_query (self->call->client, &query, &map) != STINT_OK
        || answer_count (map, FIELD_BATCHES) != 1)
        return false;
    *accepted = answer_number (answer_first (map, FIELD_BATCHES), FIELD_PUSHED);
    return true;
}

//  Reduces the number of pushed tasks to those that the broker has acknowledged. If it has
//  refused the others, finds the line of the first of them.

static void
s_count_accepted (import_t *self, bool interrupted)
{
    stint_progress_t progress;
    stint_batch_progress (self->batch, &progress);
    uint64_t accepted = progress.pushed;
    bool exact = !interrupted && s_ask_accepted (self, &accepted);
    uint64_t place = self->sets [self->present].place;
    uint64_t open = place > accepted ? place - accepted : 0;
    self->pushed -= open < self->pushed ? open : self->pushed;
    if (open > 0)
        self->refused =
            exact && open < IMPORT_LINES ? self->lines [(accepted + 1) % IMPORT_LINES] : 0;
}

static int
s_import (import_t *self, input_t *input)
{
    stint_status_t status;
    command_hold_interrupt ();
    int code = s_take_all (self, input);
    //  Tasks before a bad line stay, so make sure that they are there
    int earlier = import_unique_flush (self);
    code = earlier == COMMAND_OK ? code : earlier;
    int rc = code == COMMAND_OK ? import_do (self, import_flush)
                                : import_try (self, import_flush, &status);
    if (rc != COMMAND_OK && self->batch)
        s_count_accepted (self, rc == COMMAND_INTERRUPTED);
    stint_batch_close (&self->batch);
    if (code == COMMAND_OK)
        code = rc;
    if (code == COMMAND_OK)
        code = import_seal_all (self);
    s_report (self, code);
    return code;
}

static int
s_on_import (command_call_t *call)
{
    const s_options_t *options = call->options;
    bool standard = call->count == 0 || strcmp (call->words [0], "-") == 0;
    import_t self = {.call = call,
                     .batch_name = options->batch,
                     .file = standard ? "standard input" : call->words [0]};
    input_t *input = input_new_lines (call->words, (size_t) call->count, '\n');
    input_set_json (input);
    self.lines = stint_make (IMPORT_LINES, sizeof *self.lines);
    if (standard && isatty (STDIN_FILENO))
        command_notice (call,
                        "reads tasks such as {\"group\":\"mail\",\"payload\":\"...\"}, "
                        "one a line, until Ctrl-D");
    int code = input_check (input) ? s_import (&self, input) : command_input_fail (input);
    import_unique_clear (&self);
    import_clear (&self);
    input_destroy (&input);
    return command_finish (code);
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_text [] =
    "Each line is a JSON object in the format of stint export. Only \"group\" and\n"
    "\"payload\" are required. Options are named as in stint push, with _ for - and\n"
    "the suffix _ms for durations. \"meta\" is an object of strings. A line with an\n"
    "unknown member stops the import.\n\n"
    "    echo '{\"group\":\"mail\",\"payload\":\"hello\",\"priority\":7}' | stint "
    "import\n\n"
    "Repeat an interrupted import to resume it. A task is pushed twice only if it\n"
    "has a \"unique\" key and has already ended. A line whose key is taken is left\n"
    "out. The import waits at least a minute for room, however short --timeout is.\n";

const command_t command_import = {
    .name = "import",
    .arguments = "[FILE|-]",
    .summary = "import tasks from JSON Lines",
    .text = s_text,
    .words_max = 1,
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_import,
};
