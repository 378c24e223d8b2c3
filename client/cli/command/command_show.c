//  command_show: prints all details of a task
//  SPDX-License-Identifier: MPL-2.0

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/cli/call/known_batch.h"
#include "client/cli/call/task_relatives.h"
#include "client/cli/call/task_steps.h"
#include "client/library/stint_client_tasks.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/code_error.h"
#include "client/shared/print/ending.h"
#include "client/shared/print/relatives.h"
#include "client/shared/print/task_view.h"
#include "client/shared/print/terminal.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_meta.h"
#include "common/proto/stint_note.h"
#include "common/proto/stint_pack.h"
#include "common/proto/stint_task_options.h"
#include "common/proto/stint_title.h"
#include "common/run/run_place.h"
#include "common/text/stint_units.h"

#define TEXT_SHOWN 200  //  Characters of a payload that are shown

typedef struct {
    const char *payload;  //  --payload
    const char *step;     //  --step
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_show_options [] = {
    OPTION_PATH ("payload", 0, payload, "FILE",
                 "write the payload to this file, and print nothing"),
    OPTION_TEXT ("step", 0, step, "NAME",
                 "print only the value of this step or checkpoint"),
    OPTIONS_END,
};

static void
s_print_line (const char *name, const char *value)
{
    char shown [160];
    text_first_line (stint_bytes_of (value), 120, shown, sizeof shown);
    printf ("%-10s%s\n", name, shown);
}

//  Prints one number of a task with its unit, if the broker has sent this number.

static void
s_print_number (stint_bytes_t task, const char *name, const char *title, const char *unit)
{
    if (answer_has_number (task, name))
        printf ("%-10s%" PRIu64 "%s\n", title, answer_number (task, name), unit);
}

//  Prints the text of an error with its lines indented, and what it means for the task.

static void
s_print_error (const command_call_t *call, const char *title, stint_bytes_t error,
               bool ended)
{
    char meaning [ENDING_SIZE];
    code_error_t code;
    if (error.size == 0)
        return;
    bool of_code = code_error_read (&code, error);
    error = of_code ? code.error : error;
    ending_explain (error, meaning);
    if (of_code && !ended)
        snprintf (
            meaning, sizeof meaning,
            "the code of the function %s fails; a release with a fix continues the task",
            code.function);
    while (error.size > 0) {
        printf ("%-10s", title);
        terminal_print_line (stdout, call->terminal, &error);
        title = "";
    }
    if (*meaning)
        printf ("%-10s%s\n", "meaning", meaning);
}

#define ROW(name, bit, unit, flag, value, least, most, largest, title, tail, ...)          \
    {#name, STINT_UNIT_##unit, title, tail},
#define TEXT_ROW(name, bit, unit, flag, value, least, most, largest, title, ...)           \
    {#name, STINT_UNIT_COUNT, title, ""},

//  Prints the options of a task that are set: texts, times and numbers.

static void
s_print_terms (stint_bytes_t task)
{
    static const struct {
        const char *field;  //  Name in the protocol
        stint_unit_t unit;  //  Unit of a number
        const char *title;  //  Title for users
        const char *tail;   //  Text after a number
    } terms [] = {
        {FIELD_BY, STINT_UNIT_COUNT, "by", ""},
        STINT_OPTIONS_TURN (ROW, TEXT_ROW)  //
        {FIELD_PREFERS_UNTIL, STINT_UNIT_DURATION, "", " from now, any worker gets it"},
        STINT_OPTIONS_UNIQUE (ROW, TEXT_ROW, TEXT_ROW)  //
        STINT_OPTIONS_LIMITS (ROW)};
    char text [160];
    char span [TEXT_NUMBER_SIZE];
    for (size_t at = 0; at < sizeof terms / sizeof terms [0]; at++) {
        const char *field = terms [at].field;
        uint64_t number = answer_number (task, field);
        if (*answer_text (task, field, text, sizeof text))
            s_print_line (terms [at].title, text);
        else if (number > 0 && terms [at].unit == STINT_UNIT_DURATION)
            printf ("%-10s%s%s\n", terms [at].title, text_span ((int64_t) number, span),
                    terms [at].tail);
        else if (number > 0)
            s_print_number (task, field, terms [at].title, terms [at].tail);
    }
}

//  Prints the metadata of a task, one name and value per line.

static void
s_print_meta (stint_bytes_t task)
{
    uint32_t count;
    stint_reader_t reader = stint_meta_open (answer_value (task, FIELD_META), &count);
    for (uint32_t at = 0; at < count && !reader.bad; at++) {
        char name [STINT_META_BYTES + 1];
        char value [STINT_META_BYTES + 1];
        text_first_line (stint_read_bytes (&reader), STINT_META_BYTES, name, sizeof name);
        text_first_line (stint_read_bytes (&reader), STINT_META_BYTES, value, sizeof value);
        printf ("%-10s%s=%s\n", at == 0 ? "meta" : "", name, value);
    }
}

//  Prints the last progress report of the running attempt: "40 % (page 4 of 10), 2 s
//  ago".

static void
s_print_progress (stint_bytes_t task)
{
    char note [STINT_NOTE_MAX + 1];
    char shown [160];
    char number [TEXT_NUMBER_SIZE];
    char span [TEXT_NUMBER_SIZE];
    if (!answer_has_number (task, FIELD_PROGRESS))
        return;
    answer_text (task, FIELD_NOTE, note, sizeof note);
    text_first_line (stint_bytes_of (note), STINT_NOTE_MAX, shown, sizeof shown);
    printf ("%-10s%s%s%s%s, %s ago\n", "progress", task_view_percent (task, number),
            *shown ? " (" : "", shown, *shown ? ")" : "",
            text_span ((int64_t) answer_number (task, FIELD_NOTED), span));
}

//  Prints how long a task has run, and what its program uses.

static void
s_print_running (stint_bytes_t task)
{
    char text [TEXT_NUMBER_SIZE];
    int64_t usual = (int64_t) answer_number (task, FIELD_USUAL);
    if (!answer_has_number (task, FIELD_RAN))
        return;
    printf ("%-10s%s", "ran", text_span ((int64_t) answer_number (task, FIELD_RAN), text));
    if (usual > 0)
        printf ("; usually %s", text_span (usual, text));
    putchar ('\n');
    if (answer_has_number (task, FIELD_MEMORY))
        printf ("%-10s%" PRIu64 " %% of a processor, %s\n", "uses",
                answer_number (task, FIELD_PROCESSOR),
                text_size (answer_number (task, FIELD_MEMORY), text));
}

//  Prints the dependencies of a task: "17 18 resize/photos if all succeed, 1 unfinished",
//  and below that their titles. A done task has only the latter.

static void
s_print_waits (command_call_t *call, stint_bytes_t task, stint_bytes_t relatives)
{
    static const char *const names [] = {FIELD_AFTER, FIELD_AFTER_BATCHES};
    const char *condition = answer_is (task, FIELD_WHEN, "any")       ? "in any case"
                            : answer_is (task, FIELD_WHEN, "failure") ? "unless all succeed"
                                                                      : "if all succeed";
    if (answer_count (task, names [0]) + answer_count (task, names [1]) == 0) {
        task_relatives_print (relatives, "after", "after");
        return;
    }
    printf ("%-10s", "after");
    for (size_t kind = 0; kind < 2; kind++) {
        stint_bytes_t list = answer_elements (task, names [kind]);
        for (stint_bytes_t element; answer_next (&list, &element);) {
            char word [BATCH_WORD_SIZE];
            stint_bytes_t batch;
            stint_reader_t reader = stint_reader_of (element);
            uint64_t number = stint_read_number (&reader);
            if (kind == 0 || known_batch_number (call, number, &batch) != COMMAND_OK)
                snprintf (word, sizeof word, "%" PRIu64, number);
            else
                known_batch_word (batch, word);
            printf ("%s ", word);
        }
    }
    printf ("%s", condition);
    uint64_t left = answer_number (task, FIELD_WAITING);
    if (left > 0)
        printf (", %" PRIu64 " unfinished", left);
    putchar ('\n');
    task_relatives_print (relatives, "after", "");
}

//  Prints an attempt: "failed with exit 3 after 2 s at build/812 on ada, began 5 min ago".

static void
s_print_attempt (const char *title, stint_bytes_t attempt)
{
    char text [STINT_TITLE_MAX + 1];
    char worker [STINT_TITLE_MAX + 1];
    char span [TEXT_NUMBER_SIZE];
    printf ("%-10s%s", title, answer_text (attempt, FIELD_END, text, sizeof text));
    if (answer_has_number (attempt, FIELD_EXIT))
        printf (" with exit %" PRIu64, answer_number (attempt, FIELD_EXIT));
    if (answer_has_number (attempt, FIELD_SIGNAL))
        printf (" by signal %" PRIu64, answer_number (attempt, FIELD_SIGNAL));
    printf (" after %s", text_span ((int64_t) answer_number (attempt, FIELD_RAN), span));
    if (*answer_text (attempt, FIELD_WORKER, worker, sizeof worker))
        printf (" at %s", worker);
    size_t size = strlen (answer_text (attempt, FIELD_HOST, text, sizeof text));
    if (size > 0 && (strncmp (worker, text, size) != 0 || worker [size] != '/'))
        printf (" on %s", text);
    if (*answer_text (attempt, FIELD_GPUS, text, sizeof text))
        printf (", GPU%s %s", strchr (text, ',') ? "s" : "", text);
    printf (", began %s ago\n",
            text_span ((int64_t) answer_number (attempt, FIELD_BEGAN), span));
}

//  Prints the last unsuccessful attempts, one per line, and the one that has ended the
//  task, or else the GPUs of the last one.

static void
s_print_past (stint_bytes_t task)
{
    char gpus [STINT_TITLE_MAX + 1];
    const char *title = "past";
    stint_bytes_t attempts = answer_elements (task, title);
    for (stint_bytes_t attempt; answer_next (&attempts, &attempt); title = "")
        s_print_attempt (title, attempt);
    stint_bytes_t run = answer_value (task, FIELD_RUN);
    if (run.size > 0 && !answer_is (task, FIELD_STATE, "dead")
        && answer_number (task, FIELD_HISTORY) == 0)
        s_print_attempt ("run", run);
    else if (*answer_text (run.size > 0 ? run : task, FIELD_GPUS, gpus, sizeof gpus))
        s_print_line ("gpus", gpus);
}

//  Prints when a delayed task becomes ready.

static void
s_print_ready (stint_bytes_t task)
{
    char span [TEXT_NUMBER_SIZE];
    int64_t until = (int64_t) answer_number (task, FIELD_UNTIL);
    text_span (until, span);
    if (answer_is (task, FIELD_WAITS, "children"))
        s_print_line ("ready", "after the end of its children");
    else if (!answer_is (task, FIELD_WAITS, "message"))
        printf ("%-10sin %s\n", "ready", span);
    else if (until > 0)
        printf ("%-10sin %s at the latest; it waits for a message\n", "ready", span);
    else
        s_print_line ("ready", "after a message");
}

//  The broker counts each start of a program as an attempt, also the one after a wait.

static void
s_print_attempts (stint_bytes_t task)
{
    char span [TEXT_NUMBER_SIZE];
    uint64_t resumes = answer_number (task, FIELD_RESUMES);
    printf ("%-10s%" PRIu64 ", %" PRIu64 " failed, %" PRIu64 " lost with their worker",
            "attempts", answer_number (task, FIELD_ATTEMPTS) - resumes,
            answer_number (task, FIELD_FAILURES), answer_number (task, FIELD_LOST));
    if (resumes == 1)
        fputs ("; resumed once", stdout);
    else if (resumes > 1)
        printf ("; resumed %" PRIu64 " times", resumes);
    putchar ('\n');
    if (resumes > 0 && task_view_ended (task))
        printf ("%-10s%s with its waits\n", "took",
                text_span ((int64_t) (answer_number (task, FIELD_PUSHED)
                                      - answer_number (task, FIELD_ENDED)),
                           span));
}

static void
s_print_task (command_call_t *call, stint_bytes_t task, stint_bytes_t relatives)
{
    char text [160];
    char span [TEXT_NUMBER_SIZE];
    s_print_number (task, FIELD_TASK, "task", "");
    s_print_line ("group", answer_text (task, FIELD_GROUP, text, sizeof text));
    s_print_line ("state", task_view_state (task, text));
    if (answer_is (task, FIELD_STATE, "delayed"))
        s_print_ready (task);
    if (*answer_text (task, FIELD_WORKER, text, sizeof text))
        s_print_line ("worker", text);
    s_print_running (task);
    s_print_progress (task);
    //  `stint retry` renews the time of the push, so earlier attempts are older than that
    bool retried = answer_number (answer_first (task, FIELD_PAST), FIELD_BEGAN)
                   > answer_number (task, FIELD_PUSHED);
    printf ("%-10s%s ago\n", retried ? "retried" : "pushed",
            text_span ((int64_t) answer_number (task, FIELD_PUSHED), span));
    s_print_attempts (task);
    s_print_past (task);
    if (answer_has_number (task, FIELD_KILLS))
        printf ("%-10sof killing its worker; charged with %" PRIu64 "\n", "suspect",
                answer_number (task, FIELD_KILLS));
    s_print_number (task, FIELD_FENCE, "fence", "");
    s_print_terms (task);
    s_print_meta (task);
    task_relatives_print (relatives, "parent", "parent");
    s_print_waits (call, task, relatives);
    if (answer_number (task, FIELD_BATCH) > 0)
        printf ("%-10s%" PRIu64 ", number %" PRIu64 "\n", "batch",
                answer_number (task, FIELD_BATCH), answer_number (task, FIELD_NUMBER));
    if (task_view_has_payload (task))
        s_print_number (task, FIELD_PAYLOAD, "payload", " bytes");
    else if (answer_number (task, FIELD_OVERSIZE) > 0)
        s_print_number (task, FIELD_OVERSIZE, "payload", " bytes, too many to be kept");
    else
        s_print_line ("payload", "-");
}

//  Returns the last error of a task that has not succeeded. The returned text is empty if
//  the task has no error, or was deleted in the meantime.

static stint_bytes_t
s_last_error (command_call_t *call, uint64_t id)
{
    stint_result_t result;
    if (stint_client_read (call->client, id, false, &result) != STINT_OK
        || result.state == STINT_DONE)
        return (stint_bytes_t){NULL, 0};
    return result.result;
}

//  Prints the beginning of the payload of the task. The title stands for a payload that is
//  not kept, and for a command or a call, which it makes readable.

static void
s_print_payload (command_call_t *call, stint_bytes_t task, uint64_t id)
{
    char line [TEXT_SHOWN * 4 + 8] = "";
    stint_result_t result = {.result = {NULL, 0}};
    if (task_view_has_payload (task)
        && stint_client_read (call->client, id, true, &result) != STINT_OK)
        return;
    stint_bytes_t plain = run_place_skip (result.result);
    if (plain.size == 0 || plain.size < result.result.size
        || answer_bytes (task, FIELD_FUNCTION).size > 0)
        answer_text (task, FIELD_TITLE, line, sizeof line);
    if (!*line)
        text_first_line (plain, TEXT_SHOWN, line, sizeof line);
    if (*line)
        printf ("%-10s%s\n", "", line);
}

//  Writes the payload of the task into the file that --payload names.

static int
s_save_payload (command_call_t *call, stint_bytes_t task, uint64_t id)
{
    const s_options_t *options = call->options;
    const char *why = task_view_why_no_payload (task);
    bool empty = task_view_has_payload (task) && answer_number (task, FIELD_PAYLOAD) == 0;
    stint_result_t result;
    stint_status_t status = stint_client_read (call->client, id, true, &result);
    if (status != STINT_OK)
        return command_code (call, status);
    if (result.state == STINT_DONE && result.result.size == 0 && !empty)
        return command_fail (COMMAND_INPUT, NULL,
                             "task %" PRIu64 " is done: its payload is gone, because %s",
                             id, why);
    return command_write_file (options->payload, result.result)
               ? COMMAND_OK
               : command_fail (COMMAND_DISK, NULL, "cannot write %s: %s", options->payload,
                               strerror (errno));
}

//  Prints what is kept of the last failure, the end and the log of a done task, and the
//  size of its result.

static void
s_print_success (const command_call_t *call, stint_bytes_t task)
{
    char span [TEXT_NUMBER_SIZE];
    stint_bytes_t failure = answer_value (task, FIELD_FAILURE);
    if (failure.size > 0) {
        stint_reader_t reader = stint_reader_of (failure);
        s_print_error (call, "failure", stint_read_bytes (&reader), true);
    }
    if (answer_number (task, FIELD_HISTORY) > 0 || answer_number (task, FIELD_RECORD) > 0)
        printf ("%-10s%s ago\n", "ended",
                text_span ((int64_t) answer_number (task, FIELD_ENDED), span));
    if (answer_bytes (task, FIELD_LOG).size > 0)
        printf ("%-10s%zu bytes: stint logs %" PRIu64 "\n", "log",
                answer_bytes (task, FIELD_LOG).size, answer_number (task, FIELD_TASK));
    s_print_number (task, FIELD_RESULT, "result", " bytes");
}

static void
s_print_all (command_call_t *call, const task_steps_t *steps)
{
    stint_bytes_t task = steps->task;
    stint_writer_t found = {NULL, 0, 0};
    relatives_read (call->client, task, steps->rows, &found);
    stint_bytes_t relatives = stint_writer_bytes (&found);
    s_print_task (call, task, relatives);
    s_print_payload (call, task, answer_number (task, FIELD_TASK));
    task_steps_print (steps, call->terminal);
    task_relatives_print (relatives, "child", "children");
    s_print_number (task, FIELD_UNREAD, "unread",
                    answer_number (task, FIELD_UNREAD) == 1 ? " message" : " messages");
    task_relatives_print (relatives, "successor", "successor");
    s_print_error (call, "error", steps->error, task_view_ended (task));
    if (answer_is (task, FIELD_STATE, "done"))
        s_print_success (call, task);
    stint_writer_clear (&found);
}

//  Prints the broker's description of a task, and fetches its payload, steps and last
//  error.

static void
s_show (command_call_t *call, stint_bytes_t task, uint64_t id)
{
    bool done = answer_is (task, FIELD_STATE, "done");
    stint_writer_t rows = {NULL, 0, 0}, error = {NULL, 0, 0};
    bool forgotten = done && answer_number (task, FIELD_HISTORY) == 0;
    uint32_t count = forgotten ? 0 : task_steps_read (call->client, id, &rows);
    if (!done && answer_number (task, FIELD_RESULT) > 0)
        stint_write_raw (&error, s_last_error (call, id));
    const task_steps_t steps = {task, stint_writer_bytes (&error),
                                stint_writer_bytes (&rows), count};
    if (call->json)
        task_view_put_json (stdout, task, steps.error, steps.rows);
    else
        s_print_all (call, &steps);
    stint_writer_clear (&rows);
    stint_writer_clear (&error);
}

static int
s_print_step_value (command_call_t *call, uint64_t id)
{
    const s_options_t *options = call->options;
    stint_result_t value;
    stint_status_t status =
        stint_client_read_step (call->client, id, options->step, &value);
    if (status != STINT_OK)
        return command_code (call, status);
    stint_bytes_t bytes = value.result;
    if (!call->terminal && bytes.size > 0)
        fwrite (bytes.data, 1, bytes.size, stdout);
    size_t size = bytes.size + sizeof "...";
    char *line = stint_make (size, 1);
    while (call->terminal && bytes.size > 0)
        puts (text_next_line (&bytes, line, size));
    free (line);
    return command_finish (COMMAND_OK);
}

static int
s_on_show (command_call_t *call)
{
    const s_options_t *options = call->options;
    stint_query_t query = {.what = "task"};
    if (options->step && (options->payload || call->json))
        return command_fail (COMMAND_USAGE, NULL,
                             "--step prints a value as it is, without --payload or --json");
    if (options->step) {
        int code = command_task_number (call, call->words [0], &query.task);
        return code == COMMAND_OK ? s_print_step_value (call, query.task) : code;
    }

    stint_bytes_t map;
    int code = command_query_task (call, call->words [0], &query, &map);
    if (code != COMMAND_OK)
        return code;
    if (options->payload)
        return s_save_payload (call, map, query.task);

    //  The next request overwrites the answer, so copy it
    uint8_t *bytes = stint_resize (NULL, map.size);
    memcpy (bytes, map.data, map.size);
    s_show (call, (stint_bytes_t){bytes, map.size}, query.task);
    free (bytes);
    return command_finish (COMMAND_OK);
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_show_text [] =
    "Includes the start of the payload, the last error and the last lines of\n"
    "standard error. A successful task keeps its payload and attempts in its record,\n"
    "unless its group has records=no. In place of an ID, all commands accept\n"
    "GROUP/KEY for the task that was pushed with --unique KEY.\n\n"
    "    stint show 812\n"
    "    stint show orders/4711\n"
    "    stint show orders/4711 --step draft\n"
    "    stint show 812 --payload input.bin\n";

const command_t command_show = {
    .name = "show",
    .arguments = "ID",
    .summary = "show the details of a task",
    .text = s_show_text,
    .words_min = 1,
    .words_max = 1,
    .options = {{.rows = s_show_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_show,
};
