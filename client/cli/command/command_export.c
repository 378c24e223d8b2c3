//  command_export: writes the tasks of groups as lines of JSON
//  SPDX-License-Identifier: MPL-2.0

#include <ctype.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/cli/call/known_batch.h"
#include "client/cli/call/query_all.h"
#include "client/cli/export/export_index.h"
#include "client/cli/export/export_schedules.h"
#include "client/cli/export/export_steps.h"
#include "client/cli/export/export_waiting.h"
#include "client/library/stint_client_payloads.h"
#include "client/library/stint_client_tasks.h"
#include "client/shared/jsonl/settings_line.h"
#include "client/shared/jsonl/task_line.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/task_view.h"

#define PAGE 1000    //  Tasks of one answer
#define BATCHES 256  //  Batches whose names are kept

typedef struct {
    const char *state;  //  --state
    bool settings;      //  --settings
    bool results;       //  --results
    bool forget_steps;  //  --without-steps
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_TEXT ("state", 0, state, "STATE", "only tasks in this state, such as dead"),
    OPTION_SWITCH ("settings", 0, settings,
                   "include group settings, schedules and open batches"),
    OPTION_SWITCH ("results", 0, results,
                   "include the results of successful tasks; import ignores them"),
    OPTION_SWITCH ("without-steps", 0, forget_steps,
                   "leave out the steps of tasks; all of them run again after an import"),
    OPTIONS_END,
};

typedef struct {
    uint64_t number;  //  Number of the batch
    char name [80];   //  Its name
} s_batch_t;

typedef struct {
    command_call_t *call;
    const s_options_t *options;   //  Options of the command
    stint_state_t state;          //  State of the tasks; 0: all that have not ended
    stint_writer_t page;          //  Descriptions of some tasks
    s_batch_t batches [BATCHES];  //  Known batches, by the remainder of their numbers
    uint64_t written;             //  Tasks that were written
    uint64_t running;             //  Written tasks that run
    uint64_t with_steps;          //  Tasks that were left out because of their steps
    char missing [160];           //  Names the last of them, with the reason
    stint_writer_t steps;         //  Steps of the present task
    export_waiting_t waiting;     //  Tasks that wait for others
    export_index_t index;         //  Tasks of small groups
} s_export_t;

//  Repeats a call while the broker is away. Returns COMMAND_OPEN to repeat it.

static int
s_judge (const s_export_t *self, stint_status_t status, int64_t *away)
{
    if (status == STINT_OK) {
        *away = 0;
        return COMMAND_OK;
    }
    return command_patient (self->call, status, away) ? COMMAND_OPEN
                                                      : command_code (self->call, status);
}

//  Asks for the descriptions of the next tasks. Copies them, because payloads are read
//  next.

static int
s_ask_page (s_export_t *self, const char *group, stint_state_t state, uint64_t after,
            stint_bytes_t *page)
{
    stint_query_t query = {.what = "tasks", .group = group, .state = state};
    query.after = after;
    query.limit = PAGE;
    stint_bytes_t map = {NULL, 0};
    int code = export_ask (self->call, &query, &map);
    if (code == COMMAND_INPUT)
        return command_code (self->call, STINT_ERR_NOT_FOUND);
    if (code != COMMAND_OK)
        return code;
    self->page.size = 0;
    stint_write_raw (&self->page, map);
    *page = stint_writer_bytes (&self->page);
    return COMMAND_OK;
}

//  Returns the name of a task's batch, or "" if it has none. Sets *asked to true when the
//  broker was asked, so that a payload that was read before is not valid any more.

static const char *
s_name_batch (s_export_t *self, uint64_t number, bool *asked)
{
    stint_bytes_t batch;
    s_batch_t *known = &self->batches [number % BATCHES];
    *asked = number > 0 && known->number != number;
    if (*asked) {
        *known = (s_batch_t){.number = number};
        if (known_batch_number (self->call, number, &batch) == COMMAND_OK)
            answer_text (batch, FIELD_NAME, known->name, sizeof known->name);
    }
    return number > 0 ? known->name : "";
}

//  Returns true for a task that belongs into the output.

static bool
s_is_wanted (s_export_t *self, stint_bytes_t row)
{
    bool ended = task_view_ended (row);
    if (answer_number (row, FIELD_WAITING) > 0 && !ended) {
        export_waiting_add (&self->waiting, answer_number (row, FIELD_TASK));
        return false;
    }
    return self->state || !ended;
}

//  Returns true for a task that has steps, or may be the child of a step: the batch of
//  children has the name TASK.STEP.BATCH.

static bool
s_involves_steps (const s_export_t *self, stint_bytes_t row, const char *batch)
{
    const char *end = strrchr (batch, '.');
    bool child = isdigit ((unsigned char) *batch) && end && end != strchr (batch, '.')
                 && strtoull (end + 1, NULL, 10) == answer_number (row, FIELD_BATCH);
    return (child || answer_number (row, FIELD_LAST_STEP) > 0)
           && !self->options->forget_steps;
}

//  Writes a task whose batch was named, and whose steps were read.

static int
s_write (s_export_t *self, stint_bytes_t row, stint_bytes_t payload, const char *batch,
         const stint_terms_t *waits)
{
    task_line_write (stdout, row, payload, batch, waits, stint_writer_bytes (&self->steps));
    self->written++;
    self->running += answer_is (row, FIELD_STATE, "running");
    return ferror (stdout) ? COMMAND_DISK : COMMAND_OK;
}

//  Reads a task, or returns COMMAND_INPUT without a message if it is gone.

static int
s_read (const s_export_t *self, uint64_t id, bool payload, stint_result_t *task)
{
    int64_t away = 0;
    int code = COMMAND_OPEN;
    while (code == COMMAND_OPEN) {
        stint_status_t status = stint_client_read (self->call->client, id, payload, task);
        if (status == STINT_ERR_NOT_FOUND)
            return COMMAND_INPUT;
        code = s_judge (self, status, &away);
    }
    return code;
}

//  Reads the steps of a task. Returns COMMAND_INPUT without a message if it is gone, or
//  cannot move. The line that says so stands in the task's place: an import stops there,
//  and can continue with a later export.

static int
s_read_steps (s_export_t *self, uint64_t id)
{
    char reason [EXPORT_REASON_SIZE];
    int code = export_steps (self->call, id, &self->steps, reason);
    if (code != COMMAND_OK || !*reason)
        return code;
    self->with_steps++;
    snprintf (self->missing, sizeof self->missing, "task %" PRIu64 " cannot move: %s", id,
              reason);
    task_line_write_missing (stdout, self->missing);
    return COMMAND_INPUT;
}

//  Writes a task with requests of its own, because it has steps or waits for other tasks.

static int
s_write_single (void *argument, stint_bytes_t row, const stint_terms_t *waits)
{
    bool asked;
    s_export_t *self = argument;
    stint_result_t task = {.id = 0};
    uint64_t id = answer_number (row, FIELD_TASK);
    const char *batch = s_name_batch (self, answer_number (row, FIELD_BATCH), &asked);
    int code = s_involves_steps (self, row, batch) ? s_read_steps (self, id) : COMMAND_OK;
    if (code == COMMAND_OK)
        code = s_read (self, id, true, &task);
    bool ended = task.state == STINT_DONE || task.state == STINT_DEAD
                 || task.state == STINT_CANCELLED;
    if (code == COMMAND_OK && (!ended || task.state == self->state))
        code = s_write (self, row, task.result, batch, waits);
    self->steps.size = 0;
    return code == COMMAND_INPUT ? COMMAND_OK : code;
}

//  Writes the tasks of one page, whose payloads are read in the same order. A task without
//  a payload has ended since the page was sent.

static int
s_write_page (s_export_t *self, stint_payloads_t *payloads, stint_bytes_t page)
{
    stint_result_t task = {.id = 0};
    int64_t away = 0;
    bool outdated = false;  //  Another answer has replaced the one with the payloads
    stint_bytes_t rows = answer_elements (page, FIELD_TASKS);
    for (stint_bytes_t row; answer_next (&rows, &row);) {
        uint64_t id = answer_number (row, FIELD_TASK);
        if (!s_is_wanted (self, row))
            continue;
        bool asked;
        const char *batch = s_name_batch (self, answer_number (row, FIELD_BATCH), &asked);
        if (s_involves_steps (self, row, batch)) {
            int code = s_write_single (self, row, NULL);
            if (code != COMMAND_OK)
                return code;
            outdated = true;
            continue;
        }
        if (asked || outdated) {
            outdated = false;
            payloads->after = id - 1;
            payloads->last = false;
            task.id = 0;
        }
        while (task.id < id && !payloads->last) {
            int code = s_judge (
                self, stint_client_next_payload (self->call->client, payloads, &task),
                &away);
            if (code != COMMAND_OK && code != COMMAND_OPEN)
                return code;
            if (code == COMMAND_OPEN)
                task.id = 0;
        }
        if (task.id != id)
            continue;
        int code = s_write (self, row, task.result, batch, NULL);
        if (code != COMMAND_OK)
            return code;
    }
    return COMMAND_OK;
}

//  Writes the description of a group. An older broker has none, and refuses the query.

static int
s_write_description (const s_export_t *self, const char *group)
{
    const stint_query_t query = {.what = "description", .group = group};
    stint_bytes_t map = {NULL, 0};
    int64_t away = 0;
    int code = COMMAND_OPEN;
    while (code == COMMAND_OPEN) {
        stint_status_t status = stint_client_query (self->call->client, &query, &map);
        if (status == STINT_ERR_INVALID || status == STINT_ERR_NOT_FOUND)
            return COMMAND_OK;
        code = s_judge (self, status, &away);
    }
    if (code == COMMAND_OK)
        settings_line_write_description (stdout, group, map);
    return code;
}

//  Writes the settings of a group, and of its batches that are not complete.

static int
s_write_settings (s_export_t *self, const char *group)
{
    stint_bytes_t map;
    stint_writer_t list = {NULL, 0, 0};
    int code =
        export_ask (self->call, &(stint_query_t){.what = "groups", .group = group}, &map);
    if (code != COMMAND_OK || answer_count (map, FIELD_GROUPS) == 0)
        return code == COMMAND_INPUT ? COMMAND_OK : code;
    settings_line_write_group (stdout, answer_first (map, FIELD_GROUPS));
    code = s_write_description (self, group);
    if (code != COMMAND_OK)
        return code;
    map = (stint_bytes_t){NULL, 0};
    code = query_all (self->call, &(stint_query_t){.what = "batches", .group = group},
                      FIELD_BATCHES, &list, &map);
    stint_bytes_t rows = answer_elements (map, FIELD_BATCHES);
    for (stint_bytes_t batch; answer_next (&rows, &batch);) {
        if (answer_number (batch, FIELD_COMPLETE) == 0)
            settings_line_write_batch (stdout, batch);
    }
    stint_writer_clear (&list);
    return code;
}

static int
s_write_result (const s_export_t *self, const char *group, uint64_t id)
{
    stint_result_t task;
    int code = s_read (self, id, false, &task);
    if (code == COMMAND_OK)
        task_line_write_result (stdout, group, &task);
    return code == COMMAND_INPUT ? COMMAND_OK : ferror (stdout) ? COMMAND_DISK : code;
}

//  Writes the results of a group's tasks that are done.

static int
s_write_results (s_export_t *self, const char *group)
{
    uint64_t after = 0, last = 1;
    int code = COMMAND_OK;
    while (code == COMMAND_OK && after < last) {
        stint_bytes_t page = {NULL, 0};
        code = s_ask_page (self, group, STINT_DONE, after, &page);
        stint_bytes_t rows = answer_elements (page, FIELD_TASKS);
        for (stint_bytes_t row; code == COMMAND_OK && answer_next (&rows, &row);)
            code = s_write_result (self, group, answer_number (row, FIELD_TASK));
        after = code == COMMAND_OK ? answer_number (page, FIELD_AFTER) : after;
        last = code == COMMAND_OK ? answer_number (page, FIELD_LAST) : last;
    }
    return code;
}

//  Writes a task of the index, unless it has changed since so that it is not wanted.

static int
s_write_indexed (s_export_t *self, uint64_t id)
{
    stint_bytes_t row;
    int code = export_ask (self->call, &(stint_query_t){.what = "task", .task = id}, &row);
    if (code != COMMAND_OK)
        return code == COMMAND_INPUT ? COMMAND_OK : code;
    if ((self->state && !answer_is (row, FIELD_STATE, stint_state_name (self->state)))
        || !s_is_wanted (self, row))
        return COMMAND_OK;
    self->page.size = 0;
    stint_write_raw (&self->page, row);
    return s_write_single (self, stint_writer_bytes (&self->page), NULL);
}

static int
s_write_small (s_export_t *self, const export_group_t *group)
{
    int code = COMMAND_OK;
    for (size_t at = 0; at < group->count && code == COMMAND_OK; at++)
        code = s_write_indexed (self, group->tasks [at]);
    for (size_t at = 0; at < group->result_count && code == COMMAND_OK; at++)
        code = s_write_result (self, group->name, group->results [at]);
    return code;
}

static int
s_export_group (s_export_t *self, const char *group)
{
    stint_payloads_t payloads = {.group = group, .state = self->state};
    uint64_t after = 0, last = 1;
    int code = self->options->settings ? s_write_settings (self, group) : COMMAND_OK;
    const export_group_t *small = export_index_find (&self->index, group);
    if (code == COMMAND_OK && small)
        return s_write_small (self, small);
    while (code == COMMAND_OK && after < last) {
        stint_bytes_t page = {NULL, 0};
        code = s_ask_page (self, group, self->state, after, &page);
        if (code != COMMAND_OK)
            break;
        payloads.after = after;
        payloads.last = false;
        payloads.request = 0;
        after = answer_number (page, FIELD_AFTER);
        last = answer_number (page, FIELD_LAST);
        if (self->waiting.newest == 0)
            self->waiting.newest = last;
        code = s_write_page (self, &payloads, page);
    }
    return code == COMMAND_OK && self->options->results ? s_write_results (self, group)
                                                        : code;
}

//  Exports all groups, in the order in which the broker lists them.

static int
s_export_all (s_export_t *self)
{
    stint_writer_t list = {NULL, 0, 0};
    stint_bytes_t map = {NULL, 0};
    int code = query_all (self->call, &(stint_query_t){.what = "groups"}, FIELD_GROUPS,
                          &list, &map);
    stint_bytes_t rows = answer_elements (map, FIELD_GROUPS);
    self->index = (export_index_t){.state = self->state, .results = self->options->results};
    if (code == COMMAND_OK)
        code = export_index_read (&self->index, self->call, rows);
    self->waiting.newest = self->index.newest;
    for (stint_bytes_t row; code == COMMAND_OK && answer_next (&rows, &row);) {
        char name [80];
        code = s_export_group (self, answer_text (row, FIELD_GROUP, name, sizeof name));
    }
    export_index_clear (&self->index);
    stint_writer_clear (&list);
    return code;
}

static void
s_say_end (const s_export_t *self)
{
    if (self->waiting.left > 0)
        command_notice (self->call,
                        "%zu task%s for tasks or batches that are not exported, and "
                        "%s left out\n"
                        "       to include all tasks: stint export --settings",
                        self->waiting.left, self->waiting.left == 1 ? " waits" : "s wait",
                        self->waiting.left == 1 ? "was" : "were");
    if (self->running > 0)
        command_notice (self->call,
                        "%" PRIu64 " of %" PRIu64
                        " tasks run now; imported elsewhere, they "
                        "run a second time",
                        self->running, self->written);
}

//  Returns the exit code. The status of a pipe is that of its last command, so an
//  incomplete export also says so in a line, which makes the import fail.

static int
s_finish (const s_export_t *self, int code)
{
    if (code != COMMAND_OK) {
        task_line_write_missing (stdout, "the export has failed here");
        return code;
    }
    if (self->waiting.left > 0 && !self->state)
        task_line_write_missing (
            stdout,
            "tasks were left out: they wait for tasks or batches that are not exported");
    if (self->with_steps == 0)
        return COMMAND_OK;
    return command_fail (
        COMMAND_INPUT,
        "export again later, or let all steps run again: stint export --without-steps",
        "left out %" PRIu64 " task%s with steps; %s", self->with_steps,
        self->with_steps == 1 ? "" : "s", self->missing);
}

static int
s_on_export (command_call_t *call)
{
    const s_options_t *options = call->options;
    s_export_t self = {.call = call, .options = options};
    int code = options->state ? command_state (options->state, &self.state) : COMMAND_OK;
    if (code != COMMAND_OK)
        return code;
    if (self.state == STINT_DONE)
        return command_fail (COMMAND_USAGE, "their results: stint result",
                             "export: tasks that are done have no payload any more");
    signal (SIGPIPE, SIG_IGN);
    self.waiting = (export_waiting_t){.call = call,
                                      .write = s_write_single,
                                      .argument = &self,
                                      .settings = options->settings};
    if (call->count == 0)
        code = s_export_all (&self);
    for (int index = 0; code == COMMAND_OK && index < call->count; index++)
        code = s_export_group (&self, call->words [index]);
    if (code == COMMAND_OK && self.state)
        self.waiting.left = self.waiting.count;
    else if (code == COMMAND_OK)
        code = export_waiting_write (&self.waiting);
    if (code == COMMAND_OK && options->settings)
        code = export_schedules (call);
    if (code == COMMAND_OK)
        s_say_end (&self);
    code = s_finish (&self, code);
    stint_writer_clear (&self.steps);
    export_waiting_clear (&self.waiting);
    stint_writer_clear (&self.page);
    return command_finish (code);
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_text [] =
    "Writes one JSON line for each unfinished task, with its group, payload, options\n"
    "and steps. Without GROUP, exports all groups. The tasks remain on the broker. If\n"
    "a task cannot move, the import fails. To move a group, drain and pause it:\n\n"
    "    stint group drain mail; stint group pause mail\n"
    "    stint export mail --settings | stint -b tcp://new:5570 import &&\n"
    "        stint schedule remove NAME && stint group purge mail\n\n"
    "Schedules do not run while their group is draining, and resume on the new\n"
    "broker.\n";

const command_t command_export = {
    .name = "export",
    .arguments = "[GROUP...]",
    .summary = "export tasks as JSON Lines",
    .text = s_text,
    .words_max = 1000,
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_export,
};
