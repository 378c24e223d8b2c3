//  map_children: runs a task for each line, as the children of a step
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/map/map_children.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/step_answer.h"
#include "client/cli/local/step_wait.h"
#include "client/library/stint_client_meta.h"
#include "client/library/stint_client_sets.h"
#include "client/shared/print/text.h"
#include "common/os/stint_exit.h"
#include "common/proto/stint_reason.h"
#include "common/text/stint_content.h"
#include "common/text/stint_text.h"

//  Adds the result of a child and a line end. Returns false if the child has failed, and
//  there is no value for that.

static bool
s_add (const stint_result_t *child, const char *fallback, stint_writer_t *results)
{
    if (child->state != STINT_DONE && !fallback)
        return false;
    stint_bytes_t value =
        child->state == STINT_DONE ? child->result : stint_bytes_of (fallback);
    if (results->size > STINT_PAYLOAD_MAX)  //  The step refuses so much
        return true;
    stint_write_raw (results, value);
    if (value.size == 0 || value.data [value.size - 1] != '\n')
        stint_write_raw (results, stint_bytes_of ("\n"));
    return true;
}

static void
s_describe_failure (const stint_result_t *child, char reason [STINT_REASON_MAX + 1])
{
    if (child->state == STINT_CANCELLED && child->result.size == 0)
        snprintf (reason, STINT_REASON_MAX + 1, "task %" PRIu64 " was cancelled",
                  child->id);
    else
        stint_reason_line (child->result, reason);
}

static int
s_give_up (const stint_step_t *step, uint64_t failed, uint64_t count, const char *reason)
{
    char hint [96];
    snprintf (hint, sizeof hint, "retry them and continue: stint retry %" PRIu64,
              step->task);
    return command_fail (COMMAND_INPUT, hint,
                         "%" PRIu64 " of %" PRIu64 " tasks of the step \"%s\" failed: %s",
                         failed, count, step->name, reason);
}

//  Returns true if a result shifts the lines of all later children.

static bool
s_has_lines (stint_bytes_t value)
{
    return value.size > 1 && memchr (value.data, '\n', value.size - 1);
}

static void
s_warn_lines (const command_call_t *call, const stint_step_t *step, uint64_t child,
              uint64_t line)
{
    command_notice (call,
                    "step %s: the result of task %" PRIu64 " for input line %" PRIu64
                    " has several lines, so the lines of input and output no longer "
                    "correspond\n"
                    "       let each child print one line, as jq -c or base64 -w0 do",
                    step->name, child, line);
}

static int
s_collect (command_call_t *call, const stint_step_t *step, const stint_children_t *children,
           const char *fallback, stint_writer_t *results)
{
    uint64_t count = 0, failed = 0;
    bool shifted = false;
    char reason [STINT_REASON_MAX + 1] = "";
    stint_reading_t reading = {.batch = children->batch};
    for (; count < children->pushed; count++) {
        stint_result_t child;
        stint_status_t status;
        do
            status = stint_client_read_next (call->client, &reading, &child);
        while (step_answer_again (call, status));
        if (status != STINT_OK || child.id == 0)
            return command_fail (STINT_EXIT_LATER, NULL,
                                 "children of the step \"%s\" were retried or deleted",
                                 step->name);
        stint_bytes_t other = stint_bytes_of (fallback ? fallback : "");
        if (!shifted && s_has_lines (child.state == STINT_DONE ? child.result : other)) {
            s_warn_lines (call, step, child.id, count + 1);
            shifted = true;
        }
        if (!s_add (&child, fallback, results) && failed++ == 0)
            s_describe_failure (&child, reason);
    }
    return failed > 0 ? s_give_up (step, failed, count, reason) : COMMAND_OK;
}

//  Removes a byte order mark. Returns an exit code, after an error message, if the lines
//  cannot be used as they are.

static int
s_check_lines (const command_call_t *call, stint_bytes_t *lines)
{
    size_t mark;
    const stint_content_t *content = stint_content_find (*lines);
    if (content)
        return command_fail (COMMAND_INPUT, content->help,
                             "standard input is not text: it is %s", content->name);
    if (stint_text_form (*lines, true, &mark) != STINT_TEXT_PLAIN
        || stint_content_has_returns (*lines))
        return command_fail (COMMAND_INPUT,
                             "convert it: iconv -f UTF-16 -t UTF-8, or tr '\\r' '\\n'",
                             "--map needs lines in UTF-8 that end in LF or CR LF");
    if (stint_content_is_binary (*lines, true))
        command_notice (call, "standard input " STINT_CONTENT_BINARY);
    *lines = stint_text_skip (*lines, mark);
    return COMMAND_OK;
}

//  The program does not wait for room, because it holds a slot that children may need. The
//  next attempt goes on where this one has stopped.

int
map_children_run (command_call_t *call, stint_branch_t *branch, const char *group,
                  const char *fallback, stint_bytes_t lines, stint_writer_t *results)
{
    stint_writer_t payloads = {NULL, 0, 0};
    int code = s_check_lines (call, &lines);
    if (code == COMMAND_OK)
        code = command_code (call, stint_client_take_trace (call->client));
    if (code != COMMAND_OK)
        return code;
    step_answer_allow (call, lines.size);
    while (lines.size > 0) {
        stint_bytes_t line = text_take_line (&lines);
        line.size -= line.size > 0 && line.data [line.size - 1] == '\r';
        stint_write_raw (&payloads, (stint_bytes_t){(const uint8_t *) &line, sizeof line});
    }
    stint_children_t children = {.group = group,
                                 .payloads = (const void *) payloads.data,
                                 .count = payloads.size / sizeof (stint_bytes_t)};
    stint_status_t status = stint_branch_spawn (call->client, branch, &children);
    stint_writer_clear (&payloads);
    if (status == STINT_ERR_INVALID)  //  No other attempt would fare better
        return command_fail (COMMAND_INPUT, NULL, "%s", stint_client_error (call->client));
    if (status != STINT_OK)
        return step_answer_fail (call, &branch->step, status);
    code = step_wait (call, branch, stint_branch_watch, NULL);
    if (code != COMMAND_OK || branch->state != STINT_RUNNING)
        return code;
    return s_collect (call, &branch->step, &children, fallback, results);
}
