//  command_group: lists, changes and removes groups
//  SPDX-License-Identifier: MPL-2.0

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_find.h"
#include "client/cli/call/command_list.h"
#include "client/cli/call/command_options.h"
#include "client/cli/command/command_table.h"
#include "client/library/stint_client_admin.h"
#include "client/library/stint_client_request.h"
#include "client/library/stint_client_self.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/pages.h"
#include "client/shared/print/stopped.h"
#include "client/shared/print/table.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_group_settings.h"
#include "common/text/stint_units.h"

//  The group settings that have a value, in the order in which they are listed.

#define ONE(...) +1
#define ROW(name, kind, least, most, largest, preset, zero, column, example, purpose)      \
    [column] = {#name, STINT_UNIT_##kind, least, most, preset, #name "=" example, purpose},
#define NOTHING(...)

typedef struct {
    const char *why;  //  --reason
    bool running;     //  --running
    bool force;       //  --force
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_TEXT ("reason", 0, why, "TEXT", "pause, drain: the reason, at most 256 bytes"),
    OPTION_SWITCH ("running", 0, running, "purge: cancel running tasks too"),
    OPTION_SWITCH ("force", 0, force, "remove: delete its tasks and reserved keys too"),
    OPTIONS_END,
};

enum {
    SETTINGS = STINT_GROUP_SETTINGS (ONE, NOTHING)
};

static const struct {
    const char *name;     //  Name in the protocol
    stint_unit_t unit;    //  Unit in which users write the value
    int64_t minimum;      //  Smallest value, apart from 0
    int64_t maximum;      //  Largest value
    const char *preset;   //  Default value
    const char *example;  //  Example of a value
    const char *purpose;  //  One line for the help
} s_settings [SETTINGS] = {STINT_GROUP_SETTINGS (ROW, NOTHING)};

#define SMALL_BYTES 65536  //  A smaller limit without a unit may be meant in megabytes

//  Prints the valid range of a setting. Returns false.

static bool
s_bad_value (size_t setting, const char *word)
{
    static const char *const kinds [] = {[STINT_UNIT_COUNT] = "number",
                                         [STINT_UNIT_SIZE] = "size",
                                         [STINT_UNIT_DURATION] = "time",
                                         [STINT_UNIT_RATE] = "rate",
                                         [STINT_UNIT_PERCENT] = "share"};
    char hint [80];
    char least [STINT_UNITS_SIZE];
    char most [STINT_UNITS_SIZE];
    char meant [STINT_UNITS_SIZE];
    stint_unit_t unit = s_settings [setting].unit;
    if (unit == STINT_UNIT_FLAG) {
        command_fail (COMMAND_USAGE, NULL, "\"%s\": %s is yes or no", word,
                      s_settings [setting].name);
        return false;
    }
    stint_units_format (unit, s_settings [setting].minimum, least);
    stint_units_format (unit, s_settings [setting].maximum, most);
    const char *value = strchr (word, '=');
    if (unit == STINT_UNIT_DURATION && value
        && stint_units_guess_duration (value + 1, meant) && strcmp (meant, value + 1) != 0)
        snprintf (hint, sizeof hint, "did you mean %s=%s?", s_settings [setting].name,
                  meant);
    else
        snprintf (hint, sizeof hint, "as in: stint group set GROUP %s",
                  s_settings [setting].example);
    command_fail (COMMAND_USAGE, hint,
                  "\"%s\": %s is a %s from %s to %s, or 0 for the broker's default", word,
                  s_settings [setting].name, kinds [unit], least, most);
    return false;
}

//  Reads "name=value". Returns false, after an error message, if the value is invalid.

static bool
s_setting (const char *word, stint_setting_t *setting)
{
    char name [40];
    size_t size = strcspn (word, "=");
    snprintf (name, sizeof name, "%.*s", (int) (size < sizeof name ? size : 0), word);
    size_t found = 0;
    while (found < SETTINGS && strcmp (s_settings [found].name, name) != 0)
        found++;
    if (found == SETTINGS) {
        const char *near =
            text_nearest (name, &s_settings [0].name, SETTINGS, sizeof s_settings [0]);
        command_fail (COMMAND_USAGE, "settings: stint help group",
                      "\"%s\" is not a setting of a group%s%s%s", word,
                      near ? "; did you mean \"" : "", near ? near : "", near ? "\"?" : "");
        return false;
    }
    if (word [size] != '='
        || !stint_units_parse (s_settings [found].unit, word + size + 1, &setting->value)
        || setting->value > s_settings [found].maximum
        || (setting->value < s_settings [found].minimum && setting->value != 0))
        return s_bad_value (found, word);

    setting->name = s_settings [found].name;
    return true;
}

//  Prints an error message with the names of all settings.

static int
s_no_setting (void)
{
    char names [400] = "";
    for (size_t at = 0; at < SETTINGS; at++) {
        size_t end = strlen (names);
        snprintf (names + end, sizeof names - end, "%s%s", at > 0 ? ", " : "",
                  s_settings [at].name);
    }
    return command_fail (COMMAND_USAGE,
                         "as in: stint group set GROUP max_tasks=1000 backoff=5s",
                         "group set: which setting? there are %s", names);
}

//  Changes settings of the group in the first argument. The broker records the user.

static int
s_change_by (command_call_t *call, const stint_setting_t *settings, size_t count)
{
    const s_options_t *options = call->options;
    const char *by;
    if (!command_user (&by))
        return COMMAND_INPUT;
    return command_code (call,
                         stint_client_group_set_by (call->client, call->words [1], settings,
                                                    count, by, options->why));
}

static int
s_set (command_call_t *call)
{
    if (call->count < 3)
        return s_no_setting ();

    stint_setting_t settings [SETTINGS] = {{NULL, 0}};
    size_t count = 0;
    for (int at = 2; at < call->count; at++) {
        stint_setting_t setting = {NULL, 0};
        if (!s_setting (call->words [at], &setting))
            return COMMAND_USAGE;

        const char *value = strchr (call->words [at], '=') + 1;
        if (!call->json && setting.value > 0 && setting.value < SMALL_BYTES
            && strstr (setting.name, "bytes") && !value [strspn (value, "0123456789")])
            command_notice (call, "%s is %s bytes; for megabytes: %s=%sM", setting.name,
                            value, setting.name, value);

        if (!call->json && setting.value == 0 && strcmp (setting.name, FIELD_RECORDS) == 0)
            command_notice (call, "0 is the broker's default; to keep none: records=no");

        //  If a setting is given twice, the last value counts
        size_t place = 0;
        while (place < count && strcmp (settings [place].name, setting.name) != 0)
            place++;
        settings [place] = setting;
        count = place == count ? count + 1 : count;
    }
    return s_change_by (call, settings, count);
}

//  Pauses a group, which then starts no more tasks, or drains it: then it accepts no more.

static int
s_stop (command_call_t *call)
{
    bool pauses = strcmp (call->words [0], "pause") == 0;
    return s_change_by (call, &(stint_setting_t){pauses ? "paused" : "draining", 1}, 1);
}

static int
s_resume (command_call_t *call)
{
    static const stint_setting_t settings [] = {{"paused", 0}, {"draining", 0}};
    return s_change_by (call, settings, 2);
}

//  Fails if a worker or a schedule uses a group. The broker would not remove such a group,
//  so its tasks must not be deleted either.

static int
s_check_unused (command_call_t *call, const char *group)
{
    stint_bytes_t row;
    pages_t groups = {.client = call->client, .query = {.what = "groups", .group = group}};
    if (!pages_row (&groups, &row))
        return command_queried (call, &groups.query, groups.status);
    if (answer_number (row, FIELD_WORKERS) > 0)
        return command_fail (COMMAND_INPUT, "list them: stint worker",
                             "workers serve the group \"%s\": stop them first", group);
    pages_t schedules = {.client = call->client,
                         .query = {.what = "schedules", .group = group}};
    if (pages_row (&schedules, &row))
        return command_fail (COMMAND_INPUT, "list them: stint schedule",
                             "a schedule pushes to the group \"%s\": remove it first",
                             group);
    return command_code (call, schedules.status);
}

//  Removes a group without tasks. The broker releases a part of the group's reserved keys
//  for each request.

static stint_status_t
s_remove_with_keys (stint_client_t *client, const char *group)
{
    for (uint64_t after = 0;; after = client->answer->message.id) {
        int64_t deadline = stint_client_request (client, STP_GROUP);
        stint_client_name (client, 'g', group);
        stint_client_text (client, 'o', "remove");
        stint_client_value (client, 'x', 1);
        stint_client_value (client, 'a', after);
        stint_status_t status = stint_client_ask (client, STP_ACCEPTED, deadline);
        if (status != STINT_OK || !client->answer->message.state)
            return status;
    }
}

static int
s_remove (command_call_t *call)
{
    const s_options_t *options = call->options;
    const char *group = call->words [1];
    if (!options->force)
        return command_code (call, stint_client_group_remove (call->client, group));
    int code = s_check_unused (call, group);
    if (code == COMMAND_OK)
        code = command_purge (call, true);
    return code == COMMAND_OK
               ? command_code (call, s_remove_with_keys (call->client, group))
               : code;
}

static void
s_add_group (table_t *table, const command_call_t *call, stint_bytes_t group)
{
    char text [STINT_UNITS_SIZE + 16];
    uint64_t held = answer_number (group, FIELD_OLD_DEAD);
    for (int state = STINT_DELAYED; state <= STINT_BLOCKED; state++)
        held += answer_number (group, stint_state_name ((stint_state_t) state));
    table_add (table, answer_text (group, FIELD_GROUP, text, sizeof text));
    table_add (table, text_number (held, call->terminal, text));
    for (size_t at = 0; at < SETTINGS; at++) {
        uint64_t value = answer_number (group, s_settings [at].name);
        if (value > 0 && value <= INT64_MAX)
            stint_units_format (s_settings [at].unit, (int64_t) value, text);
        else
            snprintf (text, sizeof text, "-");
        table_add (table, text);
    }
    char stop [STOPPED_SIZE];
    table_add (table, *stopped_text (group, stop) ? stop : "-");
}

//  Lists all groups. Columns of settings that are 0 by default are hidden if all of their
//  values are 0.

static int
s_list (command_call_t *call)
{
    char head [40 * (SETTINGS + 2)] = "GROUP >TASKS";
    size_t end = strlen (head);
    for (size_t at = 0; at < SETTINGS; at++)
        end += (size_t) snprintf (head + end, sizeof head - end, " %s>%s",
                                  *s_settings [at].preset == '0' ? "?" : "",
                                  s_settings [at].name);
    snprintf (head + end, sizeof head - end, " ?PAUSED");
    const command_list_t list = {
        .head = head, .add = s_add_group, .names = command_names, .none = "no groups yet"};
    return command_finish (command_list (call, &(stint_query_t){.what = "groups"}, &list));
}

static int
s_purge (command_call_t *call)
{
    const s_options_t *options = call->options;
    return command_purge (call, options->running);
}

static int
s_on_group (command_call_t *call)
{
    const s_options_t *options = call->options;
    static const command_action_t actions [] = {
        {"list", 0, 1, s_list},     {"set", 2, INT_MAX, s_set},
        {"pause", 2, 2, s_stop},    {"drain", 2, 2, s_stop},
        {"resume", 2, 2, s_resume}, {"purge", 2, 2, s_purge},
        {"remove", 2, 2, s_remove}, {.name = NULL}};

    const command_action_t *action = command_find_action (call, actions);
    if (!action)
        return COMMAND_USAGE;
    if (options->why && action->run != s_stop)
        return command_fail (COMMAND_USAGE, "as in: stint group pause GROUP --reason TEXT",
                             "group %s: --reason is for pause and drain", action->name);
    command_note_ignored (call, action);
    return action->run (call);
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_group_text [] =
    "A group is a named queue, created by its first push or by set. Without\n"
    "arguments, lists the groups.\n\n"
    "    stint group set resize max_tasks=1000 backoff=5s\n"
    "    stint group set resize rate=100/s burst=20 key_rate=10/m\n"
    "    stint group pause resize --reason 'moving disks'\n\n"
    "A paused group accepts tasks but starts none; running tasks continue. A\n"
    "draining group finishes its tasks but accepts no new ones: push and map exit\n"
    "with 75. resume ends either state. The broker records the --reason and the\n"
    "user ($STINT_USER or the login name).\n\n"
    "purge cancels waiting tasks and deletes ended ones. With --running it also\n"
    "cancels running tasks.\n\n"
    "remove deletes a group that has no tasks, reserved keys, workers or schedules.\n"
    "With --force it purges the group first, and releases its reserved keys: a\n"
    "repeated push with such a key then creates a second task.\n\n"
    "set changes the following settings; 0 restores the broker's default.\n\n";

static void
s_print_settings (void)
{
    for (size_t at = 0; at < SETTINGS; at++) {
        printf ("    %-14s", s_settings [at].name);
        stint_option_print_wrapped (stdout, s_settings [at].purpose, 18);
    }
}

const command_t command_group = {
    .name = "group",
    .arguments = "[list | set GROUP NAME=VALUE... | pause|drain|resume|purge|remove GROUP]",
    .summary = "list groups, or configure, pause or drain one",
    .text = s_group_text,
    .list = s_print_settings,
    .words_max = INT_MAX,
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_group,
};
