//  command_send: sends a message to a task, in which a step waits for it
//  SPDX-License-Identifier: MPL-2.0

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/library/stint_client_step.h"
#include "common/proto/stint_stp.h"

typedef struct {
    const char *unique;  //  --unique
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_TEXT (
        "unique", 0, unique, "KEY",
        "deduplication key: send nothing if the task has already received this key"),
    OPTIONS_END,
};

//  Sends the message to the task that the first word names by its number, or as GROUP/KEY.

static int
s_send (const command_call_t *call, uint64_t task, stint_bytes_t value)
{
    const s_options_t *options = call->options;
    bool found;
    char group [2 * STINT_GROUP_MAX];
    const char *to = call->words [0], *name = call->words [1], *unique = options->unique;
    size_t size = strcspn (to, "/");
    snprintf (group, sizeof group, "%.*s", (int) size, to);
    stint_status_t status =
        task ? stint_client_send (call->client, task, name, value, unique, &found)
             : stint_client_send_by_key (call->client, group, to + size + 1, name, value,
                                         unique, &found);
    if (status == STINT_ERR_NOT_FOUND && task)
        return command_fail_no_task (call, task);
    if (status == STINT_OK && found)
        command_notice (call, "task %s has received the message \"%s\" already", to,
                        unique);
    return command_code (call, status);
}

static int
s_on_send (command_call_t *call)
{
    uint64_t task = 0;
    const char *word = call->count > 2 ? call->words [2] : "";
    stint_bytes_t value = stint_bytes_of (word);
    if (!strchr (call->words [0], '/') && !command_task_number (call->words [0], &task))
        return COMMAND_INPUT;
    if (strcmp (word, "-") != 0)
        return s_send (call, task, value);
    int code = command_read_file (STDIN_FILENO, "standard input", &value);
    if (code == COMMAND_OK)
        code = s_send (call, task, value);
    free ((void *) (uintptr_t) value.data);
    return code;
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_send_text [] =
    "The broker keeps the message until the task reads it with stint step STEP\n"
    "--message NAME. Messages are consumed once, in order. Exits with 65 if the\n"
    "task is done or cancelled. GROUP/KEY identifies the task pushed with --unique\n"
    "KEY.\n\n"
    "    stint send 17 approval yes\n"
    "    stint send orders/4711 approval yes\n";

const command_t command_send = {
    .name = "send",
    .arguments = "ID|GROUP/KEY NAME [VALUE|-]",
    .summary = "send a message to a task",
    .text = s_send_text,
    .words_min = 2,
    .words_max = 3,
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_send,
};
