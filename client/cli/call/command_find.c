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

static bool
s_is_for (const char *help, const char *action)
{
    for (size_t size; (size = strcspn (help, ",: ")) && help [size]; help += size + 2) {
        if (help [size] != ' ' && size == strlen (action)
            && strncmp (help, action, size) == 0)
            return true;
        if (help [size] != ',')
            break;
    }
    return false;
}

void
command_note_ignored (const command_call_t *call, const command_action_t *action)
{
    const command_option_table_t *tables = call->command->options;
    uint64_t given = call->given;
    for (size_t at = 0; at < COMMAND_TABLES && tables [at].rows; at++) {
        for (const command_option_t *option = tables [at].rows; option->row.flag;
             option++, given >>= 1) {
            if ((given & 1) && !s_is_for (option->row.help, action->name))
                command_notice (call, "--%s has no effect on %s %s", option->row.flag,
                                call->command->name, action->name);
        }
    }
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
