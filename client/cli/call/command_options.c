//  command_options: the options of all commands, and checks of a command line
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/command_options.h"
#include "client/cli/call/command_call.h"

#include <limits.h>
#include <stddef.h>

#define OPTIONS_TYPE command_call_t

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
     .offset = OPTION_OFFSET (color, OPTION_TYPE_CHOICE)},
    OPTION_SWITCH ("help", 'h', help, "print this help"),
    OPTION_SWITCH ("version", 'V', version, "print the version"),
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

void
command_warn (const command_call_t *call, const command_mistake_t *mistakes, size_t count)
{
    for (size_t at = 0; at < count; at++) {
        const char *hint = mistakes [at].hint;
        if (mistakes [at].made)
            command_notice (call, "%s%s%s", mistakes [at].what, hint ? "\n       " : "",
                            hint ? hint : "");
    }
}
