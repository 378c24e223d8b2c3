//  command_options: options that several commands share
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/command_options.h"
#include "client/cli/call/command_call.h"
#include "common/proto/stint_task_options.h"

#include <limits.h>
#include <stddef.h>

const command_option_t options_common [] = {
    OPTION_TEXT (
        "broker", 'b', broker, "ENDPOINT",
        "broker endpoint, ipc://PATH or tcp://HOST:PORT, or a comma-separated list"),
    OPTION_PATH ("key-file", 'k', key_file, "FILE", "access key for a remote broker"),
    OPTION_TIME ("timeout", 0, timeout_ms, INT64_MAX / 4,
                 "request timeout, such as 500ms or 2m (default 5s)"),
    OPTION_SWITCH ("json", 0, json, "print JSON: a line for each answer, task or error"),
    OPTION_SWITCH ("quiet", 'q', quiet,
                   "print only results and errors, no progress or notices"),
    OPTION_SWITCH ("verbose", 'v', verbose,
                   "print the broker's endpoint and where it was configured"),
    {.row = {.type = STINT_OPTION_CHOICE,
             .flag = "color",
             .choices = "auto|always|never",
             .argument = "WHEN",
             .help = "auto, always or never; $NO_COLOR means never"},
     .offset = offsetof (command_call_t, color)},
    OPTION_SWITCH ("help", 'h', help, "print this help"),
    OPTION_SWITCH ("version", 'V', version, "print the version"),
    OPTIONS_END,
};

//  The rows of stint_task_options.h.

#define TERM_NUMBER(name, bit, unit, flag, value, least, most, largest, title, tail, help, \
                    ...)                                                                   \
    OPTION_ROW (unit, flag, 0, terms.name, value, least, most, help),
#define TERM_TEXT(name, bit, unit, flag, value, least, most, largest, title, tail, help,   \
                  ...)                                                                     \
    OPTION_TEXT (flag, 0, terms.name, value, help),

const command_option_t options_unique [] = {
    STINT_OPTIONS_UNIQUE (TERM_NUMBER, TERM_TEXT, TERM_TEXT) OPTIONS_END,
};

const command_option_t options_terms [] = {
    OPTION_TIME ("delay", 0, terms.delay, STINT_SPAN_MAX, STINT_HELP_DELAY),
    STINT_OPTIONS_TURN (TERM_NUMBER, TERM_TEXT) STINT_OPTIONS_LIMITS (TERM_NUMBER)
        OPTION_ROW (LIST, "meta", 0, meta, "NAME=VALUE", 1, INT_MAX,
                    "metadata for the task's program; can be repeated"),
    OPTIONS_END,
};

const command_option_t options_waits [] = {
    OPTION_TEXT ("after", 0, after_tasks, "ID,...", STINT_HELP_AFTER),
    OPTION_TEXT ("after-batch", 0, after_batches, "NAME,...", STINT_HELP_AFTER_BATCH),
    OPTION_TEXT ("when", 0, terms.when, "HOW", STINT_HELP_WHEN),
    OPTION_TEXT ("then", 0, follow_success, "TASK",
                 "push 'GROUP PAYLOAD' to run if all tasks succeed"),
    OPTION_TEXT ("else", 0, follow_failure, "TASK",
                 "push 'GROUP PAYLOAD' to run if any task does not succeed"),
    OPTION_TEXT ("finally", 0, follow_any, "TASK",
                 "push 'GROUP PAYLOAD' to run whatever the outcome"),
    OPTIONS_END,
};

int
command_check (const command_call_t *call, const command_mistake_t *mistakes, size_t count)
{
    for (size_t at = 0; at < count; at++) {
        if (mistakes [at].made)
            return command_fail (COMMAND_USAGE, mistakes [at].hint, "%s: %s",
                                 call->command->name, mistakes [at].what);
    }
    return COMMAND_OK;
}
