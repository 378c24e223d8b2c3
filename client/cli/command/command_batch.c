//  command_batch: lists, shows, changes, pauses and awaits batches
//  SPDX-License-Identifier: MPL-2.0

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_find.h"
#include "client/cli/call/command_list.h"
#include "client/cli/call/command_options.h"
#include "client/cli/call/known_batch.h"
#include "client/cli/command/command_table.h"
#include "client/cli/map/map_report.h"
#include "client/library/stint_client_sets.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/stopped.h"
#include "client/shared/print/task_view.h"
#include "client/shared/print/text.h"
#include "common/os/stint_clock.h"
#include "common/text/stint_units.h"

#define LOOK_MS 100           //  Interval for checking whether a batch has ended
#define LIMIT_MAX 4000000000  //  Highest max_failures that a user can set

typedef struct {
    const char *why;  //  --reason
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_TEXT ("reason", 0, why, "TEXT", "pause: the reason, at most 256 bytes"),
    OPTIONS_END,
};

//  ---------------------------------------------------------------------------------
//  The state of a batch

//  Returns true if the batch is sealed and all of its tasks have ended. A batch that was
//  complete is not complete while some of its tasks are retried.

static bool
s_is_over (stint_bytes_t batch)
{
    return answer_number (batch, FIELD_COMPLETE) > 0
           && known_batch_ended (batch) == answer_number (batch, FIELD_PUSHED);
}

//  Returns the stage of the batch as a word, such as "complete".

static const char *
s_stage (stint_bytes_t batch)
{
    return answer_number (batch, FIELD_ABORTED)  ? "aborted"
           : s_is_over (batch)                   ? "complete"
           : answer_number (batch, FIELD_SEALED) ? "sealed"
                                                 : "open";
}

//  Returns "paused" if the batch is paused and has unfinished tasks, otherwise its stage.

static const char *
s_state (stint_bytes_t batch)
{
    return answer_number (batch, FIELD_PAUSED) > 0 && !s_is_over (batch) ? "paused"
                                                                         : s_stage (batch);
}

//  Returns the percentage of ended tasks; 100 for an empty batch.

static unsigned
s_percent (stint_bytes_t batch)
{
    uint64_t pushed = answer_number (batch, FIELD_PUSHED);
    return pushed > 0 ? (unsigned) (known_batch_ended (batch) * 100 / pushed) : 100;
}

//  Estimates the milliseconds until all tasks have ended, at the average rate so far.
//  Returns 0 if all tasks have ended, or if no estimate is possible, as during a pause.

static uint64_t
s_left_ms (stint_bytes_t batch)
{
    uint64_t ended = known_batch_ended (batch);
    uint64_t left = answer_number (batch, FIELD_PUSHED) - ended;
    return ended > 0 && answer_number (batch, FIELD_PAUSED) == 0
               ? left * answer_number (batch, FIELD_OPENED) / ended
               : 0;
}

static void
s_print_json (stint_bytes_t batch)
{
    stint_json_t json = stint_json_begin (stdout);
    task_view_put_batch (&json, batch);
    stint_json_number (&json, "percent", s_percent (batch));
    stint_json_number (&json, "left_ms", s_left_ms (batch));
    stint_json_end_line (&json);
}

//  Prints a count and its name, unless the count is 0.

static void
s_print_count (const command_call_t *call, const char *name, uint64_t count)
{
    char number [TEXT_NUMBER_SIZE];
    if (count > 0)
        printf ("%-10s%s\n", name, text_number (count, call->terminal, number));
}

//  Prints the stage of the batch, and who paused it, when and why.

static void
s_print_state (stint_bytes_t batch)
{
    char span [TEXT_NUMBER_SIZE];
    char text [STOPPED_SIZE];
    printf ("state     %s", s_stage (batch));
    if (answer_number (batch, FIELD_PAUSED) > 0)
        printf (", paused %s ago%s",
                text_span ((int64_t) answer_number (batch, FIELD_PAUSED_AT), span),
                stopped_text (batch, text) + strlen ("paused"));
    putchar ('\n');
}

static void
s_print (const command_call_t *call, stint_bytes_t batch)
{
    static const char *const ends [] = {FIELD_DONE, FIELD_DEAD, FIELD_CANCELLED};
    char word [BATCH_WORD_SIZE];
    char text [160];
    char number [TEXT_NUMBER_SIZE];
    uint64_t pushed = answer_number (batch, FIELD_PUSHED);
    uint64_t running = answer_number (batch, FIELD_RUNNING);
    uint64_t left = s_left_ms (batch);
    printf ("batch     %s\n", known_batch_word (batch, word));
    s_print_state (batch);
    printf ("progress  %u %% of %s task%s", s_percent (batch),
            text_number (pushed, call->terminal, number), pushed == 1 ? "" : "s");
    if (left > 0)
        printf (", %s left", text_span ((int64_t) left, number));
    putchar ('\n');
    s_print_count (call, "waiting", pushed - known_batch_ended (batch) - running);
    s_print_count (call, "running", running);
    for (size_t at = 0; at < sizeof ends / sizeof ends [0]; at++)
        s_print_count (call, ends [at], answer_number (batch, ends [at]));
    s_print_count (call, FIELD_EXPIRED, answer_number (batch, FIELD_EXPIRED));
    s_print_count (call, FIELD_EVICTED, answer_number (batch, FIELD_EVICTED));
    if (answer_number (batch, FIELD_MAX_FAILURES) != TASK_VIEW_UNLIMITED)
        printf ("limit     %" PRIu64 " dead tasks; one more cancels the rest\n",
                answer_number (batch, FIELD_MAX_FAILURES));
    if (*answer_text (batch, FIELD_LABELS, text, sizeof text))
        printf ("labels    %s\n", text);
    printf ("opened    %s ago\n",
            text_span ((int64_t) answer_number (batch, FIELD_OPENED), number));
}

static int
s_show (command_call_t *call)
{
    stint_bytes_t batch;
    int code = known_batch_find (call, call->words [1], &batch);
    if (code == COMMAND_OK && call->json)
        s_print_json (batch);
    else if (code == COMMAND_OK)
        s_print (call, batch);
    return code;
}

static void
s_add (table_t *table, const command_call_t *call, stint_bytes_t batch)
{
    static const char *const counts [] = {FIELD_PUSHED, FIELD_RUNNING, FIELD_DONE,
                                          FIELD_DEAD, FIELD_CANCELLED};
    char text [BATCH_WORD_SIZE];
    table_add (table, known_batch_word (batch, text));
    table_add (table, s_state (batch));
    for (size_t at = 0; at < sizeof counts / sizeof counts [0]; at++)
        list_number (table, batch, counts [at], call->terminal);
    snprintf (text, sizeof text, "%u %%", s_percent (batch));
    table_add (table, text);
    list_span (table, batch, FIELD_OPENED);
    list_text (table, batch, FIELD_LABELS);
}

static int
s_list (command_call_t *call)
{
    static const command_list_t list = {
        .head = "BATCH STATE >TASKS ?>RUNNING >DONE ?>DEAD ?>CANCELLED >ENDED >AGE ?LABELS",
        .add = s_add,
        .print_json = s_print_json,
        .none = "no batches"};
    stint_query_t query = {.what = "batches"};
    query.group = call->count > 1 ? call->words [1] : NULL;
    return command_list (call, &query, &list);
}

//  ---------------------------------------------------------------------------------
//  Changing a batch

//  Finds an existing batch, so that a mistyped name does not create a new one.

static int
s_find (command_call_t *call, batch_name_t *name)
{
    stint_bytes_t batch;
    int code = known_batch_find (call, call->words [1], &batch);
    if (code != COMMAND_OK)
        return code;
    answer_text (batch, FIELD_GROUP, name->group, sizeof name->group);
    answer_text (batch, FIELD_NAME, name->name, sizeof name->name);
    return COMMAND_OK;
}

static int
s_seal (command_call_t *call)
{
    batch_name_t name;
    const stint_set_t seal = {.seal = true};
    int code = s_find (call, &name);
    if (code == COMMAND_OK)
        code = command_code (call, stint_client_set_batch (call->client, name.group,
                                                           name.name, &seal, NULL));
    return code;
}

static int
s_pause (command_call_t *call)
{
    const s_options_t *options = call->options;
    const char *user;
    batch_name_t name;
    if (!command_user (&user))
        return COMMAND_INPUT;
    int code = s_find (call, &name);
    if (code == COMMAND_OK)
        code =
            command_code (call, stint_client_pause_batch (call->client, name.group,
                                                          name.name, user, options->why));
    return code;
}

static int
s_resume (command_call_t *call)
{
    batch_name_t name;
    int code = s_find (call, &name);
    if (code == COMMAND_OK)
        code = command_code (
            call, stint_client_resume_batch (call->client, name.group, name.name));
    return code;
}

static int
s_set (command_call_t *call)
{
    static const char limit [] = "max_failures=";
    static const char labels [] = "labels=";
    stint_set_t set = {.seal = false};
    for (int at = 2; at < call->count; at++) {
        const char *word = call->words [at];
        int64_t number;
        if (strncmp (word, labels, sizeof labels - 1) == 0)
            set.labels = word + sizeof labels - 1;
        else if (strncmp (word, limit, sizeof limit - 1) != 0)
            return command_fail (COMMAND_USAGE, "settings: max_failures=N and labels=TEXT",
                                 "\"%s\" is not a setting of a batch", word);
        else if (!stint_units_parse_count (word + sizeof limit - 1, &number)
                 || number > LIMIT_MAX)
            return command_fail (COMMAND_USAGE, "as in: max_failures=10",
                                 "\"%s\": expected the number of dead tasks to allow",
                                 word);
        else {
            set.limits = true;
            set.max_failures = (uint32_t) number;
        }
    }
    //  GROUP/NAME may name a new batch; NAME without a group must name an existing one
    batch_name_t name;
    int code = batch_name_read (call->words [1], &name);
    if (code == COMMAND_OK && !*name.group)
        code = s_find (call, &name);
    if (code == COMMAND_OK)
        code = command_code (
            call, stint_client_set_batch (call->client, name.group, name.name, &set, NULL));
    return code;
}

//  ---------------------------------------------------------------------------------
//  Waiting until a batch is complete

//  Reports the outcome of a complete batch. Returns COMMAND_OK or COMMAND_FAILED.

static int
s_tell_end (const command_call_t *call, stint_bytes_t batch)
{
    char word [BATCH_WORD_SIZE];
    char hint [2 * BATCH_WORD_SIZE + 80];
    uint64_t failed = known_batch_failed (batch);
    known_batch_word (batch, word);
    if (call->json)
        s_print_json (batch);
    if (failed == 0)
        return COMMAND_OK;
    snprintf (hint, sizeof hint,
              "list: stint ls --batch %s --state dead      retry: stint batch retry %s",
              word, word);
    return command_fail (COMMAND_FAILED, hint,
                         "%s: %" PRIu64 " of %" PRIu64 " did not succeed: %" PRIu64
                         " dead, %" PRIu64 " cancelled",
                         word, failed, answer_number (batch, FIELD_PUSHED),
                         answer_number (batch, FIELD_DEAD),
                         answer_number (batch, FIELD_CANCELLED));
}

//  Tells the user once that all tasks have ended, but that the batch is not sealed, so
//  that the wait continues.

static void
s_tell_open (const command_call_t *call, map_report_t *report, stint_bytes_t batch,
             bool *told)
{
    char word [BATCH_WORD_SIZE];
    if (*told || answer_number (batch, FIELD_SEALED) > 0
        || known_batch_ended (batch) < answer_number (batch, FIELD_PUSHED))
        return;
    known_batch_word (batch, word);
    map_report_hide (report);
    command_notice (call,
                    "all tasks of %s have ended; it accepts more until it is sealed\n"
                    "       seal it: stint batch seal %s",
                    word, word);
    *told = true;
}

static void
s_draw (map_report_t *report, stint_bytes_t batch)
{
    progress_counts_t counts = {.pushed = answer_number (batch, FIELD_PUSHED),
                                .ended = known_batch_ended (batch),
                                .failed = known_batch_failed (batch),
                                .running = answer_number (batch, FIELD_RUNNING),
                                .exact = answer_number (batch, FIELD_SEALED) > 0};
    counts.total = counts.pushed;
    if (s_is_over (batch))
        map_report_end (report, &counts, stint_clock_ms ());
    else
        map_report_draw (report, &counts, stint_clock_ms ());
}

static int
s_late (stint_bytes_t batch)
{
    char word [BATCH_WORD_SIZE];
    char hint [BATCH_WORD_SIZE + 40];
    known_batch_word (batch, word);
    bool paused = answer_number (batch, FIELD_PAUSED) > 0;
    snprintf (hint, sizeof hint, "%s %s",
              paused ? "resume it: stint batch resume" : "wait for it: stint batch wait",
              word);
    return command_fail (COMMAND_TIMEOUT, hint,
                         "%" PRIu64 " of %" PRIu64 " tasks of %s have ended, and it is %s",
                         known_batch_ended (batch), answer_number (batch, FIELD_PUSHED),
                         word, s_state (batch));
}

//  Polls the broker until the batch is complete. Continues after restarts of the broker.

static int
s_await (command_call_t *call, uint64_t number, map_report_t *report)
{
    stint_query_t query = {.what = "batches", .batch = number};
    int64_t until = command_deadline (call, true);
    int64_t away = 0;
    bool told = false;
    while (!command_interrupted ()) {
        stint_bytes_t map;
        stint_status_t status = stint_client_query (call->client, &query, &map);
        if (status != STINT_OK) {
            map_report_hide (report);
            if (!command_patient (call, status, &away))
                return command_code (call, status);
            continue;
        }
        away = 0;
        if (answer_count (map, FIELD_BATCHES) == 0)
            return command_fail (COMMAND_INPUT, NULL, "the batch is gone");
        stint_bytes_t batch = answer_first (map, FIELD_BATCHES);
        s_draw (report, batch);
        if (s_is_over (batch))
            return s_tell_end (call, batch);
        if (stint_clock_ms () >= until) {
            map_report_hide (report);
            return s_late (batch);
        }
        s_tell_open (call, report, batch, &told);
        poll (NULL, 0, LOOK_MS);
    }
    map_report_hide (report);
    command_notice (call, "stopped; the batch continues at the broker");
    return COMMAND_INTERRUPTED;
}

static int
s_wait (command_call_t *call)
{
    stint_bytes_t batch;
    char word [BATCH_WORD_SIZE];
    command_hold_interrupt ();
    int code = known_batch_find (call, call->words [1], &batch);
    if (code != COMMAND_OK)
        return code;
    known_batch_word (batch, word);
    uint64_t number = answer_number (batch, FIELD_BATCH);
    map_report_t *report = map_report_new (word, !call->quiet, stint_clock_ms ());
    code = s_await (call, number, report);
    map_report_destroy (&report);
    return code;
}

//  ---------------------------------------------------------------------------------
//  The tasks of a batch

static int
s_change_tasks (command_call_t *call)
{
    stint_bytes_t batch;
    int code = known_batch_find (call, call->words [1], &batch);
    return code == COMMAND_OK ? command_change_batch (call, batch) : code;
}

//  ---------------------------------------------------------------------------------
//  The command

static int
s_on_batch (command_call_t *call)
{
    const s_options_t *options = call->options;
    static const command_action_t actions [] = {{"list", 0, 2, s_list},
                                                {"show", 2, 2, s_show},
                                                {"set", 2, 4, s_set},
                                                {"seal", 2, 2, s_seal},
                                                {"pause", 2, 2, s_pause},
                                                {"resume", 2, 2, s_resume},
                                                {"wait", 2, 2, s_wait},
                                                {"cancel", 2, 2, s_change_tasks},
                                                {"retry", 2, 2, s_change_tasks},
                                                {"drop", 2, 2, s_change_tasks},
                                                {.name = NULL}};

    const command_action_t *action = command_find_action (call, actions);
    if (!action)
        return COMMAND_USAGE;
    if (options->why && action->run != s_pause)
        return command_fail (COMMAND_USAGE, "as in: stint batch pause NAME --reason TEXT",
                             "batch %s: --reason is for pause", action->name);
    return command_finish (action->run (call));
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_batch_text [] =
    "A batch is a named set of tasks. Without arguments, lists the batches. NAME is\n"
    "GROUP/NAME, or just the name if it is unambiguous.\n\n"
    "    stint batch set resize/photos max_failures=10 labels='for ann'\n"
    "    stint push resize --batch photos a.jpg\n"
    "    stint batch seal photos; stint batch wait photos\n\n"
    "    show    print progress and the estimated time remaining\n"
    "    set     create or change a batch. max_failures=N: cancel the rest when\n"
    "            more than N tasks are dead; labels=TEXT: up to 128 bytes of text\n"
    "    seal    accept no more tasks. A sealed batch is complete once all its\n"
    "            tasks have ended; tasks pushed with --after-batch then start.\n"
    "            stint map --batch seals its batch automatically\n"
    "    pause   start no more tasks until resume; running tasks continue\n"
    "    wait    wait for completion; exit with 1 unless all tasks succeeded\n"
    "    cancel  cancel unfinished tasks\n"
    "    retry   retry dead and cancelled tasks\n"
    "    drop    delete ended tasks\n";

const command_t command_batch = {
    .name = "batch",
    .arguments = "[list [GROUP] | show|seal|pause|resume|wait|cancel|retry|drop NAME | set "
                 "NAME SETTING=VALUE...]",
    .summary = "list and manage batches of tasks",
    .text = s_batch_text,
    .timeout = "timeout for each request (default 5s) and for wait (default: none)",
    .words_max = 4,
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_batch,
};
