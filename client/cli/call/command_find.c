//  command_find: finds a command, or an action of a command, by its name
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/command_find.h"

#include <stdio.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/shared/print/text.h"

const command_t *
command_find (const command_t *const *commands, const char *name)
{
    for (const command_t *const *row = commands; *row; row++) {
        if (strcmp ((*row)->name, name) == 0)
            return *row;
    }
    return NULL;
}

const command_action_t *
command_find_action (const command_call_t *call, const command_action_t *actions)
{
    char usage [COMMAND_USAGE_SIZE];
    command_usage (call, usage);
    const char *command = call->command->name;
    const char *word = call->count > 0 ? call->words [0] : "list";
    size_t count = 0;
    for (const command_action_t *action = actions; action->name; action++, count++) {
        if (strcmp (action->name, word) != 0)
            continue;
        if (call->count >= action->words_min && call->count <= action->words_max)
            return action;
        if (call->count < action->words_min)
            command_fail (COMMAND_USAGE, usage, "%s %s: which %s?", command, word, command);
        else
            command_fail (COMMAND_USAGE, usage, "%s %s: \"%s\" is an unexpected argument",
                          command, word, call->words [action->words_max]);
        return NULL;
    }
    const char *near = text_nearest (word, &actions [0].name, count, sizeof actions [0]);
    command_fail (COMMAND_USAGE, usage, "%s: \"%s\" is not known%s%s%s", command, word,
                  near ? "; did you mean \"" : "", near ? near : "", near ? "\"?" : "");
    return NULL;
}

const char *
command_usage (const command_call_t *call, char *hint)
{
    if (call->command)
        snprintf (hint, COMMAND_USAGE_SIZE, "usage: stint %s%s%s      more: stint help %s",
                  call->command->name, call->command->arguments ? " " : "",
                  call->command->arguments ? call->command->arguments : "",
                  call->command->name);
    else
        snprintf (hint, COMMAND_USAGE_SIZE, "all commands: stint help");
    return hint;
}
