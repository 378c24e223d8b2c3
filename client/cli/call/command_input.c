//  command_input: prints the errors and warnings of an input
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/command_input.h"

#include <inttypes.h>

#define FILES_MAX 16  //  Files whose encoding is examined

int
command_input_fail (const input_t *input)
{
    return command_fail (COMMAND_INPUT, input_advice (input), "%s", input_error (input));
}

void
command_input_warn (const command_call_t *call, input_t *input)
{
    char text [INPUT_NOTE_SIZE];
    if (input_note (input, text))
        command_notice (call, "%s", text);
}

void
command_input_warn_files (const command_call_t *call, char *const *names, size_t count)
{
    uint64_t line = 0;
    for (size_t at = 0; at < count && at < FILES_MAX && line == 0; at++) {
        line = input_find_foreign (names [at]);
        if (line > 0)
            command_notice (call, "line %" PRIu64 " of %s " INPUT_FOREIGN, line,
                            names [at]);
    }
}
