//  command_lock: lists, shows and breaks locks, and reads and writes their values
//  SPDX-License-Identifier: MPL-2.0

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_find.h"
#include "client/cli/call/command_list.h"
#include "client/cli/call/command_options.h"
#include "client/cli/command/command_hold.h"
#include "client/library/stint_client_lock.h"
#include "client/shared/json/json.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_stp.h"
#include "common/text/stint_units.h"

#define OPTIONS_TYPE hold_options_t

static const command_option_t s_options [] = {
    OPTION_TIME ("wait", 'w', patience_ms, INT64_MAX / 4,
                 "maximum time to wait for the lock, such as 30s (default: no limit)"),
    OPTION_SWITCH ("no-wait", 'n', at_once, "fail unless the lock is free now"),
    OPTION_COUNT ("count", 'c', holders, "N", 1, STINT_LOCK_HOLDERS_MAX,
                  "number of concurrent holders, 1 to 1000 (default 1)"),
    OPTION_TIME ("delay", 0, delay_ms, STINT_LOCK_DELAY_MAX,
                 "how long the lock stays reserved after its holder is lost (default 10s)"),
    OPTIONS_END,
};

static const json_name_t s_names [] = {{FIELD_SINCE, "since_ms"},
                                       {FIELD_UNTIL, "until_ms"},
                                       {FIELD_WRITTEN, "written_ms"},
                                       {FIELD_LONGEST, "longest_ms"},
                                       {FIELD_USUAL, "usual_ms"},
                                       {FIELD_USUAL_MOST, "usual_most_ms"},
                                       {NULL, NULL}};

//  Adds a number to the table, or "-" for 0.

static void
s_add_number (table_t *table, stint_bytes_t map, const char *name)
{
    char text [TEXT_NUMBER_SIZE];
    uint64_t number = answer_number (map, name);
    table_add (table, number > 0 ? text_number (number, false, text) : "-");
}

//  Adds to the table how long a client has held the lock or waited for it, and the name of
//  the client.

static void
s_add_holder (table_t *table, stint_bytes_t map)
{
    if (answer_has_number (map, FIELD_HELD) && answer_number (map, FIELD_HELD) == 0)
        table_add (table, "-");
    else
        list_span (table, map, FIELD_SINCE);
    list_text (table, map, FIELD_BY);
}

static void
s_add_lock (table_t *table, const command_call_t *call, stint_bytes_t lock)
{
    (void) call;
    list_text (table, lock, FIELD_LOCK);
    s_add_number (table, lock, FIELD_COUNT);
    s_add_number (table, lock, FIELD_HELD);
    s_add_number (table, lock, FIELD_WAITING);
    s_add_number (table, lock, FIELD_TOKEN);
    s_add_holder (table, lock);
}

static int
s_list (command_call_t *call)
{
    static const command_list_t list = {.head =
                                            "LOCK >COUNT >HELD >WAITING >TOKEN >SINCE ?BY",
                                        .add = s_add_lock,
                                        .names = s_names,
                                        .none = "nobody holds a lock"};
    return command_finish (command_list (call, &(stint_query_t){.what = "locks"}, &list));
}

//  Adds the clients in one of the two lists of a lock: "holders", or "line", which has the
//  clients that wait for the lock.

static void
s_add_lockers (table_t *table, stint_bytes_t lock, const char *name)
{
    char text [64];
    char span [TEXT_NUMBER_SIZE];
    stint_bytes_t lockers = answer_elements (lock, name);
    for (stint_bytes_t locker; answer_next (&lockers, &locker);) {
        int64_t until = (int64_t) answer_number (locker, FIELD_UNTIL);
        answer_text (locker, FIELD_STATE, text, sizeof text);
        if (strcmp (text, "lost") == 0)
            snprintf (text, sizeof text, "lost, free in %s", text_span (until, span));
        else if (until > 0)
            snprintf (text, sizeof text, "holds, lease ends in %s",
                      text_span (until, span));
        table_add (table, text);
        s_add_number (table, locker, FIELD_TOKEN);
        s_add_holder (table, locker);
    }
}

static int
s_no_lock (const char *name)
{
    return command_fail (COMMAND_INPUT, "list them: stint lock list",
                         "nobody holds a lock \"%s\"", name);
}

static int
s_show (command_call_t *call)
{
    stint_bytes_t map;
    stint_query_t query = {.what = "locks", .name = call->words [1]};
    int code = command_query (call, &query, &map);
    if (code != COMMAND_OK)
        return code;
    if (answer_count (map, FIELD_LOCKS) == 0)
        return s_no_lock (call->words [1]);
    stint_bytes_t lock = answer_first (map, FIELD_LOCKS);
    if (call->json) {
        command_print_json (lock, s_names);
        return command_finish (COMMAND_OK);
    }
    table_t *table = table_new ("STATE >TOKEN >SINCE ?BY");
    s_add_lockers (table, lock, FIELD_HOLDERS);
    s_add_lockers (table, lock, FIELD_LINE);
    if (table_rows (table) == 0)
        command_notice (call, "nobody holds \"%s\"; it has a value", call->words [1]);
    list_end (call, &table);
    return command_finish (COMMAND_OK);
}

static int
s_break (command_call_t *call)
{
    int64_t token = 0;
    uint64_t count;
    const char *name = call->words [1];
    if (call->count > 2
        && (!stint_units_parse_count (call->words [2], &token) || token < 1))
        return command_fail (COMMAND_USAGE, "show them: stint lock show NAME",
                             "lock break: \"%s\" is not a token", call->words [2]);
    stint_status_t status =
        stint_client_break (call->client, name, (uint64_t) token, &count);
    if (status == STINT_ERR_NOT_FOUND)
        return s_no_lock (name);
    if (status != STINT_OK)
        return command_code (call, status);
    command_notice (call, "took the lock \"%s\" away from %" PRIu64 " holder%s", name,
                    count, count == 1 ? "" : "s");
    return COMMAND_OK;
}

//  Writes the value of a lock. Works only in a command that holds the lock, whose token
//  is in $STINT_TOKEN.

static int
s_put (command_call_t *call)
{
    int64_t token = 0;
    const char *text = getenv ("STINT_TOKEN");
    const char *word = call->count > 2 ? call->words [2] : "";
    stint_bytes_t value = stint_bytes_of (word);
    if (!text || !stint_units_parse_count (text, &token) || token < 1)
        return command_fail (
            COMMAND_USAGE,
            "as in: stint lock leader -- sh -c 'stint lock put leader "
            "$HOSTNAME; ...'",
            "lock put: $STINT_TOKEN is unset or invalid; run it under stint lock");
    bool reads = strcmp (word, "-") == 0;
    int code =
        reads ? command_read_file (STDIN_FILENO, "standard input", &value) : COMMAND_OK;
    stint_status_t status = STINT_OK;
    if (code == COMMAND_OK)
        status = stint_client_put (call->client, call->words [1], (uint64_t) token, value);
    if (reads)
        free ((void *) (uintptr_t) value.data);
    if (status == STINT_ERR_STALE)
        return command_fail (COMMAND_LOST, NULL,
                             "the lock \"%s\" is not held under token %" PRId64
                             " any more; its value is unchanged",
                             call->words [1], token);
    return code == COMMAND_OK ? command_code (call, status) : code;
}

static int
s_get (command_call_t *call)
{
    uint64_t token;
    stint_bytes_t value;
    stint_status_t status =
        stint_client_get (call->client, call->words [1], &value, &token);
    if (status != STINT_OK)
        return command_code (call, status);
    if (call->json) {
        stint_json_t json = stint_json_begin (stdout);
        stint_json_text (&json, "lock", call->words [1]);
        json_long (&json, "writer", token);
        json_body (&json, "value", value);
        stint_json_end_line (&json);
    }
    else {
        fwrite (value.data, 1, value.size, stdout);
        if (call->terminal && value.data [value.size - 1] != '\n')
            putchar ('\n');
    }
    return command_finish (COMMAND_OK);
}

static int
s_on_lock (command_call_t *call)
{
    static const command_action_t actions [] = {
        {"list", 0, 1, s_list}, {"show", 2, 2, s_show}, {"break", 2, 3, s_break},
        {"put", 2, 3, s_put},   {"get", 2, 2, s_get},   {.name = NULL}};

    const command_action_t *action = actions;
    while (call->count > 1 && action->name && strcmp (action->name, call->words [0]) != 0)
        action++;
    if (!action->name)
        return command_hold (call, call->options);
    action = command_find_action (call, actions);
    if (action)
        command_note_ignored (call, action);
    return action ? action->run (call) : COMMAND_USAGE;
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_lock_text [] =
    "Works like flock(1) across all machines that reach the broker. Clients acquire\n"
    "the lock in request order. Locks are not reentrant.\n\n"
    "    stint lock nightly -- ./backup.sh /home\n"
    "    stint lock licences --count 3 -- simulate model.dat\n\n"
    "The exit code is the command's own, 75 if the lock was not acquired within\n"
    "--wait, or 125 if the lock was lost. On a lost lock or a signal, all processes\n"
    "of the command are terminated before the next client gets the lock.\n\n"
    "A stalled command can resume after another client has acquired the lock. To\n"
    "guard against this, $STINT_TOKEN is a fencing token that increases with each\n"
    "holder: the protected system should reject tokens below the highest it has\n"
    "seen. See stint-locks(7).\n\n"
    "Each lock stores a value of up to 4096 bytes, such as a leader's address. Only\n"
    "a holder can put the value; any client can get it, even after a release.\n\n"
    "    stint lock leader -- sh -c 'stint lock put leader $HOSTNAME:80; exec serve'\n"
    "    curl http://$(stint lock get leader)/\n\n"
    "break revokes the lock from all holders, or from the holder of TOKEN. The\n"
    "names list, show, get, put and break are reserved.\n";

const command_t command_lock = {
    .name = "lock",
    .arguments = "NAME -- COMMAND... | list | show|get NAME | "
                 "put NAME [VALUE|-] | break NAME [TOKEN]",
    .summary = "run a command under a distributed lock",
    .text = s_lock_text,
    .words_max = INT_MAX,
    .options = {{.rows = s_options}},
    .options_size = sizeof (hold_options_t),
    .run = s_on_lock,
};
