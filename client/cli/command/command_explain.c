//  command_explain: prints why a task, or the tasks of a group, do not run
//  SPDX-License-Identifier: MPL-2.0

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/call/app_worker.h"
#include "client/cli/call/command_call.h"
#include "client/cli/call/command_list.h"
#include "client/library/stint_client_tasks.h"
#include "client/shared/alerts/alert_gate.h"
#include "client/shared/json/json.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/code_error.h"
#include "client/shared/print/ending.h"
#include "client/shared/print/task_view.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_cause.h"

//  Prints the sentence of each gate. Returns the number of gates.

static uint32_t
s_print_gates (stint_bytes_t map)
{
    stint_bytes_t gates = answer_elements (map, FIELD_GATES);
    for (stint_bytes_t gate; answer_next (&gates, &gate);) {
        char text [1040];
        char shown [1040];
        answer_text (gate, FIELD_TEXT, text, sizeof text);
        printf ("  %s\n",
                text_first_line (stint_bytes_of (text), sizeof text, shown, sizeof shown));
    }
    return answer_count (map, FIELD_GATES);
}

static bool
s_has_gate (stint_bytes_t map, const char *name)
{
    return answer_find (map, FIELD_GATES, FIELD_GATE, name).size > 0;
}

//  Prints facts that a user would check first, although they do not stop the task: the
//  group is not paused, and how many of its tasks are running.

static void
s_print_open (const command_call_t *call, stint_bytes_t map)
{
    char running [TEXT_NUMBER_SIZE];
    char most [TEXT_NUMBER_SIZE];
    if (s_has_gate (map, "paused") || s_has_gate (map, "max_running"))
        return;
    uint64_t limit = answer_number (map, FIELD_MAX_RUNNING);
    text_number (answer_number (map, FIELD_RUNNING), call->terminal, running);
    if (limit > 0)
        printf ("  the group is not paused; %s of %s running\n", running,
                text_number (limit, call->terminal, most));
    else
        printf ("  the group is not paused; %s running\n", running);
}

static bool
s_waits (stint_bytes_t task)
{
    return answer_is (task, FIELD_STATE, "ready")
           || answer_is (task, FIELD_STATE, "delayed");
}

//  Prints the error of the last attempt of a task, or the latest one of a group, and what
//  its exit status means.

static void
s_print_last_error (stint_bytes_t map)
{
    char error [TASK_VIEW_ERROR_SIZE];
    char meaning [ENDING_SIZE];
    if (!*task_view_last_error (map, sizeof error, error))
        return;
    printf ("  last error: %s\n", error);
    if (*ending_explain (stint_bytes_of (error), meaning))
        printf ("  %s\n", meaning);
}

static void
s_print_task_head (stint_bytes_t map, const char *group)
{
    char state [TEXT_NUMBER_SIZE];
    char span [TEXT_NUMBER_SIZE];
    task_view_state (map, state);
    printf ("task %" PRIu64 " \"%s\" %s, pushed %s ago", answer_number (map, FIELD_TASK),
            group, state, text_span ((int64_t) answer_number (map, FIELD_PUSHED), span));
    if (s_waits (map))
        printf (", attempt %" PRIu64 " of %" PRIu64,
                answer_number (map, FIELD_FAILURES) + 1,
                answer_number (map, FIELD_MAX_ATTEMPTS));
    putchar ('\n');
}

static void
s_print_task_tail (const command_call_t *call, stint_bytes_t map, uint32_t gates)
{
    char number [TEXT_NUMBER_SIZE];
    uint64_t ahead = answer_number (map, FIELD_AHEAD);
    uint64_t start = answer_number (map, FIELD_START);
    bool waits = s_waits (map);
    if (ahead > 0)
        printf ("  %s%s task%s ahead of it in the queue\n",
                ahead >= answer_number (map, FIELD_AHEAD_MOST) ? "at least " : "",
                text_number (ahead, call->terminal, number), ahead == 1 ? " is" : "s are");
    if (waits && gates == 0)
        puts ("  nothing prevents it from starting: it is being sent to a worker");
    else if (waits)
        s_print_open (call, map);
    if (start > 0)
        printf ("it starts in %s at the earliest\n", text_span ((int64_t) start, number));
}

static void
s_print_group_head (const command_call_t *call, stint_bytes_t map, const char *group)
{
    static const char *const states [] = {FIELD_READY, FIELD_DELAYED, FIELD_BLOCKED,
                                          FIELD_RUNNING};
    printf ("group \"%s\":", group);
    for (size_t at = 0; at < sizeof states / sizeof states [0]; at++) {
        char number [TEXT_NUMBER_SIZE];
        printf ("%s %s %s", at > 0 ? "," : "",
                text_number (answer_number (map, states [at]), call->terminal, number),
                states [at]);
    }
    putchar ('\n');
}

//  Prints how many tasks of a group are retrying, and whether its attempts keep failing.

static void
s_print_retrying (const command_call_t *call, stint_bytes_t map, const char *group)
{
    char number [TEXT_NUMBER_SIZE];
    uint64_t count = answer_number (map, FIELD_RETRYING);
    stint_words_t words = {.size = 0};
    if (count > 0)
        printf (
            "  %s task%s retrying after a failed attempt: stint ls --state retrying %s\n",
            text_number (count, call->terminal, number), count == 1 ? " is" : "s are",
            group);
    if (answer_number (map, FIELD_FAILING) > 0) {
        stint_cause_failing (&words, answer_number (map, FIELD_FAILING),
                             answer_number (map, FIELD_FAILING_DONE),
                             answer_number (map, FIELD_FAILING_FOR));
        printf ("  %s\n", words.text);
    }
    s_print_last_error (map);
}

//  Prints what is true of the tasks of a group besides its gates.

static void
s_print_group_tail (const command_call_t *call, stint_bytes_t map, const char *group,
                    uint32_t gates)
{
    char number [TEXT_NUMBER_SIZE];
    uint64_t delayed =
        answer_number (map, FIELD_DELAYED) - answer_number (map, FIELD_WAITS);
    if (gates == 0 && (delayed == 0 || answer_number (map, FIELD_READY) > 0))
        puts ("  nothing prevents its tasks from starting");
    if (delayed > answer_number (map, FIELD_RETRYING))
        printf ("  %s task%s for the end of a delay or back-off: stint ls --state delayed "
                "%s\n",
                text_number (delayed, call->terminal, number),
                delayed == 1 ? " waits" : "s wait", group);
    s_print_retrying (call, map, group);
}

//  Prints how many tasks of a group are dead: they do not run either, although no gate
//  stops them. The broker's earlier answer is gone afterwards.

static void
s_print_dead (command_call_t *call, const char *group)
{
    stint_bytes_t map;
    char number [TEXT_NUMBER_SIZE];
    stint_query_t query = {.what = "groups", .group = group};
    if (stint_client_query (call->client, &query, &map) != STINT_OK)
        return;
    stint_bytes_t row = answer_first (map, FIELD_GROUPS);
    uint64_t dead = answer_number (row, FIELD_DEAD) + answer_number (row, FIELD_OLD_DEAD);
    if (dead > 0)
        command_print_line ("%s task%s dead: stint failures %s",
                            text_number (dead, call->terminal, number),
                            dead == 1 ? " is" : "s are", group);
}

//  Prints the reason of a task's last error, and what its exit status means. The broker's
//  earlier answer is gone afterwards.

static void
s_print_error (command_call_t *call, uint64_t task)
{
    stint_result_t result;
    char text [ENDING_SIZE];
    if (stint_client_read (call->client, task, false, &result) != STINT_OK
        || result.state != STINT_DEAD || result.result.size == 0)
        return;
    printf ("  %s\n", text_error_line (result.result, ENDING_SIZE, text, sizeof text));
    if (*ending_explain (result.result, text))
        printf ("  %s\n", text);
}

//  Prints the two commands between which a person chooses for a step that may run only
//  once.

static void
s_print_choice (stint_bytes_t gate)
{
    char step [80];
    uint64_t task = answer_number (gate, FIELD_TASK);
    answer_text (gate, FIELD_STEP, step, sizeof step);
    command_print_line ("if it has happened: stint retry %" PRIu64 " --step %s=RESULT",
                        task, step);
    command_print_line ("if it has not: stint retry %" PRIu64 " --from %s", task, step);
}

//  Prints an advised command. `task` is 0 if the advice is for the whole group.

static void
s_print_try (command_call_t *call, const char *advice, const char *group, uint64_t task)
{
    char app [ALERT_TEXT_SIZE];
    if (alert_gate_advises_exec (advice)
        && app_worker_is_needed (call->client, group, task))
        advice = alert_gate_app_worker (advice, app);
    if (*advice)
        command_print_line ("try: %s", advice);
}

//  Prints the command that helps against the first gate, and against each gate about a step
//  of a task, because each of them holds up a branch. If all workers are full, another one
//  helps a task only if it offers what the task needs.

static void
s_print_advice (command_call_t *call, stint_bytes_t map, const char *group, bool task)
{
    char advice [ALERT_TEXT_SIZE];
    bool first = true;
    stint_bytes_t gates = answer_elements (map, FIELD_GATES);
    stint_bytes_t needs = answer_find (map, FIELD_GATES, FIELD_GATE, "needs");
    for (stint_bytes_t gate; answer_next (&gates, &gate); first = false) {
        if (task && needs.size > 0 && answer_is (gate, FIELD_GATE, "full"))
            gate = needs;
        if (answer_is (gate, FIELD_GATE, "begun"))
            s_print_choice (gate);
        else if ((first || (task && answer_value (gate, FIELD_STEP).size > 0))
                 && *alert_gate_advice (gate, group, advice))
            s_print_try (call, advice, group, task ? answer_number (map, FIELD_TASK) : 0);
    }
}

static void
s_print (command_call_t *call, stint_bytes_t map, bool task)
{
    char group [80];
    answer_text (map, FIELD_GROUP, group, sizeof group);
    if (task)
        s_print_task_head (map, group);
    else
        s_print_group_head (call, map, group);
    if (task)
        s_print_last_error (map);
    uint32_t gates = s_print_gates (map);
    if (task)
        s_print_task_tail (call, map, gates);
    else
        s_print_group_tail (call, map, group, gates);
    s_print_advice (call, map, group, task);
    if (!task)
        s_print_dead (call, group);
    else if (answer_is (map, FIELD_STATE, "dead"))
        s_print_error (call, answer_number (map, FIELD_TASK));
}

static int
s_on_explain (command_call_t *call)
{
    static const json_name_t names [] = {{FIELD_PUSHED, "pushed_ms"},
                                         {FIELD_START, "start_ms"},
                                         {FIELD_EXPECTED, "expected_ms"},
                                         {FIELD_SINCE, "since_ms"},
                                         {FIELD_UNTIL, "until_ms"},
                                         {FIELD_KEPT, "kept_ms"},
                                         {FIELD_FOR, "for_ms"},
                                         {FIELD_FAILING_FOR, "failing_for_ms"},
                                         {NULL, NULL}};
    stint_query_t query = {.what = "explain"};
    const char *word = call->words [0];
    bool task = strspn (word, "0123456789") == strlen (word) || strchr (word, '/');
    int code = task ? command_task_number (call, word, &query.task) : COMMAND_OK;
    if (code != COMMAND_OK)
        return code;

    stint_bytes_t map;
    stint_writer_t copy;
    query.group = task ? NULL : word;
    code = command_queried (call, &query,
                            code_error_explain (call->client, &query, &copy, &map));
    if (code != COMMAND_OK)
        return code;
    if (call->json)
        command_print_json (map, names);
    else
        s_print (call, map, task);
    stint_writer_clear (&copy);
    return command_finish (COMMAND_OK);
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_explain_text [] =
    "Lists everything that prevents a start: missing or busy workers, a pause,\n"
    "max_running, a delay or back-off, or a waiting step. For a running or ended\n"
    "task, shows where and when it ran. A numeric argument is always a task id.\n\n"
    "    stint explain 812\n"
    "    stint explain resize\n";

const command_t command_explain = {
    .name = "explain",
    .arguments = "ID|GROUP",
    .summary = "explain why a task or a group is not running",
    .text = s_explain_text,
    .words_min = 1,
    .words_max = 1,
    .run = s_on_explain,
};
