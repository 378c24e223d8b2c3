//  command_push: the commands about single tasks: push, wait, result
//  SPDX-License-Identifier: MPL-2.0

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/cli/call/follow.h"
#include "client/cli/call/group_wait.h"
#include "client/cli/call/push_one.h"
#include "client/cli/call/task_options.h"
#include "client/cli/command/command_table.h"
#include "client/cli/input/given.h"
#include "client/cli/input/typed.h"
#include "client/cli/map/map_return.h"
#include "client/library/stint_client_again.h"
#include "client/library/stint_client_key.h"
#include "client/library/stint_client_sets.h"
#include "client/library/stint_client_tasks.h"
#include "client/shared/alerts/alert_list.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/task_view.h"
#include "common/os/stint_clock.h"

#define OPEN_SHOWN 20  //  Limit of unfinished tasks in the message after a timeout

typedef struct {
    const char *file;     //  --file
    bool wait;            //  --wait
    bool again;           //  --again
    const char *batch;    //  --batch
    task_options_t task;  //  Options of the new tasks
} s_push_options_t;

#define OPTIONS_TYPE s_push_options_t

static const command_option_t s_push_options [] = {
    OPTION_PATH ("file", 'f', file, "FILE", "use the contents of this file as the payload"),
    OPTION_SWITCH ("wait", 'w', wait, "wait for the result and print it"),
    OPTION_SWITCH ("again", 0, again, "copy the task whose ID is given in place of GROUP"),
    OPTION_TEXT ("batch", 0, batch, "NAME", "add the task to this batch of the group"),
    TASK_OPTION_AT,
    OPTIONS_END,
};

//  Reads the payload from the argument, a file or standard input. Sets *owned to memory
//  that the caller must free, or to null.

static int
s_payload (const command_call_t *call, stint_bytes_t *payload, const uint8_t **owned)
{
    const s_push_options_t *options = call->options;
    const char *word = call->count > 1 ? call->words [1] : "";
    if (options->file && call->count > 1)
        return command_fail (COMMAND_USAGE, NULL,
                             "push: give either a payload or --file, not both");

    int code = COMMAND_OK;
    *payload = stint_bytes_of (word);
    given_t given = options->file || call->count > 1 ? GIVEN_NOTHING : given_input ();
    if (given == GIVEN_DOUBTFUL && isatty (STDERR_FILENO))
        command_notice (call,
                        "the payload is empty; if it is on standard input: stint "
                        "push %s -",
                        call->words [0]);
    if (given == GIVEN_INPUT || (!options->file && strcmp (word, "-") == 0)) {
        code = command_read_file (STDIN_FILENO, "standard input", payload);
        *owned = payload->data;
    }
    else if (options->file) {
        int file = open (options->file, O_RDONLY | O_CLOEXEC);
        if (file < 0)
            return command_fail (COMMAND_INPUT, NULL, "cannot read %s: %s", options->file,
                                 strerror (errno));
        code = command_read_file (file, options->file, payload);
        *owned = payload->data;
        close (file);
    }
    return code;
}

//  Prints which tasks have not ended at the timeout. The hint names a task by its key if
//  the user has, because a wait for its id would not follow it to a successor. `words` are
//  the user's names of the tasks, or null. Returns COMMAND_TIMEOUT.

static int
s_fail_open (const uint64_t *ids, char *const *words, int count)
{
    char list [OPEN_SHOWN * 24 + 32] = "";
    char hint [OPEN_SHOWN * ALERT_TEXT_SIZE + 32];
    snprintf (hint, sizeof hint, "wait for %s: stint wait", count == 1 ? "it" : "them");
    for (int at = 0; at < count && at < OPEN_SHOWN; at++) {
        char name [ALERT_TEXT_SIZE];
        size_t end = strlen (list);
        snprintf (list + end, sizeof list - end, " %" PRIu64, ids [at]);
        if (!words || !strchr (words [at], '/') || !*alert_quote (words [at], name))
            snprintf (name, sizeof name, "%" PRIu64, ids [at]);
        end = strlen (hint);
        snprintf (hint + end, sizeof hint - end, " %s", name);
    }
    if (count > OPEN_SHOWN) {
        size_t end = strlen (list);
        snprintf (list + end, sizeof list - end, " and %d more", count - OPEN_SHOWN);
    }
    return command_fail (COMMAND_TIMEOUT, count > OPEN_SHOWN ? NULL : hint,
                         "task%s%s %s not ended yet", count == 1 ? "" : "s", list,
                         count == 1 ? "has" : "have");
}

//  Waits until one task has ended, prints its result, and writes the files in it that match
//  a pattern.

static int
s_wait_and_print (command_call_t *call, command_awaited_t task, bool forever,
                  const command_meta_t *patterns)
{
    stint_result_t result;
    int code = command_wait_for (call, &task, command_deadline (call, forever), &result);
    if (code == COMMAND_OPEN)
        return s_fail_open ((uint64_t []){task.id}, task.key ? call->words : NULL, 1);
    map_return_t returned = {.call = call};
    if (code == COMMAND_OK && result.state == STINT_DONE) {
        code = map_return_store (&returned, result.result, result.number, patterns);
        result.result = map_return_output (result.result);
    }
    if (code == COMMAND_OK)
        code = command_print_result (call, &result);
    return map_return_finish (&returned, code);
}

//  Reads the task that --again names, and puts its group in its place.

static int
s_recall (command_call_t *call, stint_again_t *again, stint_bytes_t *payload)
{
    stint_query_t query = {.what = "task"};
    int code = command_task_number (call, call->words [0], &query.task);
    if (code != COMMAND_OK)
        return code;
    stint_status_t status = stint_again_prepare (call->client, query.task, again);
    call->words [0] = again->group;
    *payload = stint_writer_bytes (&again->payload);
    return command_queried (call, &query, status);
}

static int
s_push (command_call_t *call, stint_bytes_t payload, stint_again_t *again)
{
    s_push_options_t *options = call->options;
    follow_after_t after;
    uint64_t id = 0;
    if (options->wait)
        command_hold_interrupt ();
    int code = follow_check (&options->task);
    if (code == COMMAND_OK)
        code = task_options_apply (call, &options->task, true);
    if (code == COMMAND_OK)
        code = follow_wait (call, &options->task, &after);
    if (code == COMMAND_OK && options->again)
        code = s_recall (call, again, &payload);
    if (code == COMMAND_OK)
        code =
            push_one (call, call->words [0], options->batch, &options->task, payload, &id);
    if (code != COMMAND_OK)
        return code;

    bool found = !options->batch && stint_client_found (call->client);
    if (!options->wait)
        push_one_print (call, id, found);
    code = follow_task (call, &options->task, id, found, options->wait);
    if (options->wait && code == COMMAND_OK)
        code = s_wait_and_print (call, (command_awaited_t){.id = id}, true,
                                 &(command_meta_t){.count = 0});
    return command_finish (code);
}

static int
s_on_push (command_call_t *call)
{
    stint_bytes_t payload = {NULL, 0};
    const uint8_t *owned = NULL;
    const s_push_options_t *options = call->options;
    char *first = call->words [0];
    stint_again_t again = {.group = ""};
    if (options->again && (options->file || call->count > 1))
        return command_fail (COMMAND_USAGE, "as in: stint push --again 812",
                             "push: --again takes a task id, and no payload");
    int code = options->again ? COMMAND_OK : s_payload (call, &payload, &owned);
    if (code == COMMAND_OK)
        code = s_push (call, payload, &again);
    call->words [0] = first;
    stint_writer_clear (&again.payload);
    free ((void *) (uintptr_t) owned);
    return code;
}

//  Returns true if the command continues with the next task after this exit code.

static bool
s_goes_on (int code)
{
    return code == COMMAND_OK || code == COMMAND_FAILED || code == COMMAND_INPUT
           || code == COMMAND_OPEN;
}

//  Returns true if the task has not ended. The broker answers this query immediately, even
//  if the task is running.

static bool
s_is_open (command_call_t *call, command_awaited_t *task)
{
    stint_bytes_t row;
    stint_query_t query = {.what = "task", .task = task->id};
    stint_client_set_timeout (call->client, command_timeout (call));
    if (stint_client_query (call->client, &query, &row) != STINT_OK)
        return false;
    if (!task->key || !answer_is (row, FIELD_STATE, "cancelled"))
        return !task_view_ended (row);
    query = (stint_query_t){.what = "key", .group = task->group};
    if (stint_client_query_tasks (call->client, &query, 0, task->key, &row) != STINT_OK
        || task_view_ended (row))
        return false;
    task->id = answer_number (row, FIELD_TASK);
    return true;
}

//  Waits for one of several tasks. `until` is the deadline for all tasks together. After
//  the deadline, only checks whether the task has ended.

static int
s_await (command_call_t *call, command_awaited_t *task, int64_t until,
         stint_result_t *result)
{
    if (stint_clock_ms () < until)
        return command_wait_for (call, task, until, result);
    if (s_is_open (call, task))
        return COMMAND_OPEN;
    return command_wait_for (call, task, command_deadline (call, false), result);
}

//  Waits for the task *id, which the user has named by a word. If that is GROUP/KEY and a
//  push replaces the task, *id becomes the task that has the key now.

static int
s_wait_for_one (command_call_t *call, const char *word, uint64_t *id, int64_t until)
{
    stint_result_t result;
    command_awaited_t task = command_awaited (word, *id);
    int code = s_await (call, &task, until, &result);
    *id = task.id;
    if (code == COMMAND_OK && call->json)
        return command_print_result (call, &result);
    if (code == COMMAND_OK && result.state != STINT_DONE) {
        command_print_failure (&result);
        return COMMAND_FAILED;
    }
    return code;
}

typedef struct {
    const char *group;  //  --group
} s_wait_options_t;

static int
s_on_wait (command_call_t *call)
{
    const s_wait_options_t *options = call->options;
    if (!options->group == (call->count == 0))
        return command_fail (COMMAND_USAGE,
                             "as in: stint wait 17 18, or stint wait -g mail",
                             "wait: give either task ids or --group");
    if (options->group)
        return command_finish (group_wait (call, options->group));
    int worst = COMMAND_OK;
    int open = 0;
    int64_t until = command_deadline (call, true);
    uint64_t *ids;
    int count = call->count;
    int code = command_task_numbers (call, &ids);
    if (code != COMMAND_OK)
        return code;
    char **words = typed_tasks (call->words, &count);
    command_hold_interrupt ();
    for (int at = 0; at < call->count && s_goes_on (code); at++) {
        code = s_wait_for_one (call, words [at], &ids [at], until);
        if (code == COMMAND_OPEN) {
            words [open] = words [at];
            ids [open++] = ids [at];
        }
        worst = code > worst ? code : worst;
    }
    if (open > 0) {
        code = s_fail_open (ids, words, open);
        worst = code > worst ? code : worst;
    }
    free (words);
    free (ids);
    return command_finish (worst);
}

//  ---------------------------------------------------------------------------------
//  The commands push and wait

static const char s_push_text [] =
    "PAYLOAD is literal text: given photos/cat.jpg, the worker receives that name.\n"
    "Use --file to send a file's contents, or \"-\" to send standard input. Without\n"
    "PAYLOAD, piped or redirected input is sent; otherwise the payload is empty.\n"
    "The task id is printed once the task is durable.\n\n"
    "    stint push resize photos/cat.jpg\n"
    "    stint push --wait upper - < letter.txt\n"
    "    stint push --order cart-7 --deadline 10m shop 'add a pear'\n\n"
    "--again pushes a new task with the group, payload, options and metadata of an\n"
    "earlier one, but without its unique key, dependencies and batch.\n\n"
    "    stint push --again 812\n\n"
    "A task pushed with --after reads the results of its dependencies with stint\n"
    "inputs. The ids of --then, --else and --finally tasks are printed below the\n"
    "first id.\n\n"
    "    stint push index all --after 17,18 --after-batch photos --when any\n"
    "    stint push fetch example.com --then 'parse html' --else 'mail ann'\n\n"
    "--meta customer=42 reaches the task's program as $STINT_META_CUSTOMER and\n"
    "appears in stint show. $TRACEPARENT is propagated automatically.\n";

const command_t command_push = {
    .name = "push",
    .arguments = "GROUP [PAYLOAD|-]",
    .summary = "push one task and print its id",
    .text = s_push_text,
    .timeout = "timeout for the push (default 5s, more for large payloads), then for "
               "--wait (default: none)",
    .words_min = 1,
    .words_max = 2,
    .options = {{.rows = s_push_options},
                TASK_OPTIONS (options_unique),
                TASK_OPTIONS (options_terms),
                TASK_OPTIONS (options_waits)},
    .options_size = sizeof (s_push_options_t),
    .run = s_on_push,
};

#undef OPTIONS_TYPE
#define OPTIONS_TYPE s_wait_options_t

static const command_option_t s_wait_options [] = {
    OPTION_TEXT ("group", 'g', group, "GROUP",
                 "wait until all tasks of this group have ended"),
    OPTIONS_END,
};

static const char s_wait_text [] =
    "Exits with 1 if a task failed. On a timeout, lists the unfinished tasks and\n"
    "exits with 124.\n\n"
    "    stint wait 17 18 --timeout 5m\n"
    "    stint wait --group commands\n\n"
    "--group also waits for delayed tasks, and for tasks that are pushed meanwhile.\n"
    "It exits with 1 if the group then has dead tasks within its keep_results;\n"
    "cancelled ones do not count.\n";

const command_t command_wait = {
    .name = "wait",
    .arguments = "ID... | --group GROUP",
    .summary = "wait until tasks have ended",
    .text = s_wait_text,
    .timeout = "maximum time to wait for all tasks, such as 2m (default: no limit)",
    .words_max = INT_MAX,
    .options = {{.rows = s_wait_options}},
    .options_size = sizeof (s_wait_options_t),
    .run = s_on_wait,
};

//  ---------------------------------------------------------------------------------
//  The command result

typedef struct {
    const char *batch;       //  --batch
    const char *out;         //  --out
    command_meta_t returns;  //  --return
} s_result_options_t;

#undef OPTIONS_TYPE
#define OPTIONS_TYPE s_result_options_t

static const command_option_t s_result_options [] = {
    OPTION_TEXT ("batch", 0, batch, "NAME",
                 "print the results of all ended tasks of this batch"),
    OPTION_PATH ("out", 'o', out, "DIR", "with --batch: write each result to DIR/NUMBER"),
    OPTION_ROW (LIST, "return", 0, returns, "PATTERN", 1, PATH_MAX,
                "write the returned files that match, as stint map does; can be repeated"),
    OPTIONS_END,
};

static int
s_on_result (command_call_t *call)
{
    const s_result_options_t *options = call->options;
    if (options->batch ? call->count > 0 : call->count == 0)
        return command_fail (COMMAND_USAGE,
                             "as in: stint result 17 or stint result --batch "
                             "photos",
                             "result: a task id or --batch is required");
    int code = map_return_check (&options->returns);
    for (int at = 0; at < options->returns.count && code == COMMAND_OK; at++)
        code = map_return_check_wildcards (options->returns.list [at]);
    if (code != COMMAND_OK)
        return code;
    if (options->batch)
        return command_batch_results (call, options->batch, options->out,
                                      &options->returns);
    uint64_t id = 0;
    code = command_task_number (call, call->words [0], &id);
    if (code != COMMAND_OK)
        return code;
    return command_finish (s_wait_and_print (call, command_awaited (call->words [0], id),
                                             false, &options->returns));
}

static const char s_result_text [] =
    "Prints the result byte for byte. The broker keeps a result for the group's\n"
    "keep_results, and for as long as a dependent task needs it. The results of a\n"
    "batch are printed in order, each with a final newline; failed tasks are listed\n"
    "on standard error.\n\n"
    "    stint result 17\n"
    "    stint result --batch photos --out small\n";

const command_t command_result = {
    .name = "result",
    .arguments = "ID | --batch NAME",
    .summary = "print the result of a task, or the results of a batch",
    .text = s_result_text,
    .timeout = "maximum time to wait for the task to end, such as 2m (default 5s)",
    .words_max = 1,
    .options = {{.rows = s_result_options}},
    .options_size = sizeof (s_result_options_t),
    .run = s_on_result,
};
