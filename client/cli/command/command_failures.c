//  command_failures: lists dead and retrying tasks by the reason of their failure
//  SPDX-License-Identifier: MPL-2.0

#include <stdio.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_list.h"
#include "client/shared/alerts/alert_list.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/ending.h"
#include "client/shared/print/pages.h"
#include "common/proto/stint_stp.h"

#define HINT_SIZE                                                                          \
    (2 * ALERT_TEXT_SIZE + ENDING_SIZE + 200)  //  Size of the hint below the table

//  Returns what selects the tasks of a line: the reason, or the whole line of the error if
//  there is only one task.

static char *
s_read_reason (stint_bytes_t failure, char text [512])
{
    if (answer_number (failure, FIELD_COUNT) + answer_number (failure, FIELD_RETRYING) != 1
        || !*answer_text (failure, FIELD_EXAMPLE, text, 512))
        answer_text (failure, FIELD_REASON, text, 512);
    return text;
}

static void
s_add_failure (table_t *table, const command_call_t *call, stint_bytes_t failure)
{
    char text [512];
    list_text (table, failure, FIELD_GROUP);
    list_number (table, failure, FIELD_COUNT, call->terminal);
    list_number (table, failure, FIELD_RETRYING, call->terminal);
    list_span (table, failure, FIELD_FIRST);
    list_span (table, failure, FIELD_LAST);
    list_number (table, failure, FIELD_TASK, false);
    table_add (table, s_read_reason (failure, text));
}

//  Writes what the exit status of a line means, and a command that retries its dead tasks
//  or lists its retrying ones. The former shows how to quote a reason.

static void
s_write_hint (stint_bytes_t failure, char hint [HINT_SIZE])
{
    char group [80];
    char reason [512];
    char meaning [ENDING_SIZE];
    char word [ALERT_TEXT_SIZE];
    char options [ALERT_TEXT_SIZE];
    answer_text (failure, FIELD_GROUP, group, sizeof group);
    s_read_reason (failure, reason);
    ending_explain (stint_bytes_of (reason), meaning);
    command_same_broker (options, sizeof options);
    if (answer_number (failure, FIELD_RETRYING) > 0)
        snprintf (hint, HINT_SIZE, "%s%slist them with: stint%s ls --state retrying %s",
                  meaning, *meaning ? "\n" : "", options, group);
    else
        snprintf (hint, HINT_SIZE,
                  "%s%stry again with: stint%s retry --group %s --reason %s", meaning,
                  *meaning ? "\n" : "", options, group, alert_quote (reason, word));
}

//  Prints the reasons of dead or of retrying tasks, or adds them to the table. Writes a
//  hint about the first one, and sets whether there are such tasks that the key may not
//  see.

static int
s_list (command_call_t *call, bool retrying, table_t *table, char hint [HINT_SIZE],
        bool *hides)
{
    static const json_name_t names [] = {
        {FIELD_FIRST, "first_ms"}, {FIELD_LAST, "last_ms"}, {NULL, NULL}};
    const stint_query_t query = {
        .what = "failures",
        .group = call->count > 0 ? call->words [0] : NULL,
        .state = (stint_state_t) (retrying ? STINT_RETRYING : STINT_DEAD),
        .limit = 1000};
    pages_t pages = {.client = call->client, .query = query};
    for (stint_bytes_t map; pages_next (&pages, &map);) {
        stint_bytes_t failures = answer_elements (map, FIELD_FAILURES);
        for (stint_bytes_t failure; answer_next (&failures, &failure);) {
            if (retrying && answer_number (failure, FIELD_RETRYING) == 0)
                continue;  //  An older broker lists the dead tasks again
            if (!*hint)
                s_write_hint (failure, hint);
            if (call->json)
                command_print_json (failure, names);
            else
                s_add_failure (table, call, failure);
        }
        *hides |= answer_number (map, FIELD_HIDES) > 0;
    }
    if (pages.status == STINT_ERR_INVALID)
        return command_fail (COMMAND_UNREACHABLE, "instead: stint ls --state dead",
                             "the broker is too old to list failures");
    return command_queried (call, &query, pages.status);
}

static int
s_on_failures (command_call_t *call)
{
    char hint [HINT_SIZE] = "";
    bool hides = false;
    table_t *table = table_new ("GROUP >DEAD ?>RETRYING >FIRST >LAST >TASK REASON");
    int code = s_list (call, false, table, hint, &hides);
    if (code == COMMAND_OK)
        code = s_list (call, true, table, hint, &hides);
    bool shown = table_rows (table) > 0;
    list_end (call, &table);
    if (shown && call->terminal && !call->quiet)
        puts (hint);
    if (code == COMMAND_OK && !*hint)
        command_notice (call, hides
                                  ? "no dead tasks whose reasons this key may see; its own "
                                    "tasks: stint ls --state dead"
                                  : "no dead tasks");
    return command_finish (code);
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_failures_text [] =
    "The reason is the most informative line of a task's last error. Numbers are\n"
    "masked as # and names as *, so that similar failures share a row. FIRST and\n"
    "LAST are the ages of the first and latest failure. TASK is the latest task;\n"
    "stint show prints its full error. Tasks that wait for another attempt have rows\n"
    "of their own, and are counted under RETRYING.\n\n"
    "    stint failures resize\n\n"
    "To retry the tasks of one row, or delete the tasks with one exact error:\n\n"
    "    stint retry --group resize --reason 'exit 1: *: No space left on device'\n"
    "    stint drop --group resize --reason 'exit 65: b.txt: not a photo'\n";

const command_t command_failures = {
    .name = "failures",
    .arguments = "[GROUP]",
    .summary = "summarize dead and retrying tasks by failure reason",
    .text = s_failures_text,
    .words_max = 1,
    .run = s_on_failures,
};
