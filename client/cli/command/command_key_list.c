//  command_key_list: lists the keys of a broker on this machine, and their rights
//  SPDX-License-Identifier: MPL-2.0

#include <stdio.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_list.h"
#include "client/cli/command/command_key.h"
#include "client/shared/json/json.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_wire.h"

//  A key with the texts that are printed for it.

typedef struct {
    stint_key_t key;            //  Contents of the key file
    const char *state;          //  "valid", "revoked", "rotates", "own" or "broken"
    bool open;                  //  Its file lists no groups: it has all of its role
    stint_key_groups_t groups;  //  Groups that the key can use
} s_row_t;

//  Reads a key. Returns false if there is none.

static bool
s_read (key_folder_t *folder, const char *name, key_kind_t kind, s_row_t *row)
{
    stint_key_t *key = &row->key;
    stint_status_t status = key_folder_load (folder, name, kind, key);
    snprintf (key->name, sizeof key->name, "%s", name);
    stint_role_t role = key->role;
    row->state = kind == KEY_REVOKED         ? "revoked"
                 : status != STINT_OK        ? "broken"
                 : key->former_key [0]       ? "rotates"
                 : role == STINT_ROLE_BROKER ? "own"
                                             : "valid";
    row->groups = stint_key_groups (key);
    row->open = status == STINT_OK && kind == KEY_VALID && row->groups.push != key->push
                && role != STINT_ROLE_BROKER;
    return status != STINT_ERR_NOT_FOUND;
}

static void
s_put_text (const char *name, const char *text)
{
    printf (",\"%s\":", name);
    json_put_text (stdout, stint_bytes_of (text));
}

static void
s_print_json (const s_row_t *row)
{
    char print [STINT_KEY_PRINT_SIZE];
    const stint_key_t *key = &row->key;
    printf ("{\"key\":");
    json_put_text (stdout, stint_bytes_of (key->name));
    s_put_text ("role", stint_key_role (key->role));
    s_put_text ("print", stint_key_print (key->public_key, print));
    s_put_text ("state", row->state);
    s_put_text ("push", row->groups.push);
    s_put_text ("serve", row->groups.serve);
    s_put_text ("manage", row->groups.manage);
    s_put_text ("see", row->groups.see);
    s_put_text ("scope", key->own ? "own" : "all");
    s_put_text ("owner", key->owner [0] ? key->owner : key->name);
    printf (",\"open\":%s", row->open ? "true" : "false");
    printf (",\"max_tasks\":%lld,\"max_bytes\":%lld,\"max_connections\":%lld",
            (long long) key->max_tasks, (long long) key->max_bytes,
            (long long) key->max_connections);
    if (key->role == STINT_ROLE_BROKER) {
        s_put_text ("listen", key->listen);
        s_put_text ("broker", key->broker);
    }
    puts ("}");
}

static void
s_add_count (table_t *table, int64_t count)
{
    char text [TEXT_NUMBER_SIZE];
    table_add (table, count > 0 ? text_number ((uint64_t) count, false, text) : "-");
}

static void
s_add (table_t *table, const s_row_t *row)
{
    char text [TEXT_NUMBER_SIZE];
    char print [STINT_KEY_PRINT_SIZE];
    const stint_key_t *key = &row->key;
    table_add (table, key->name);
    table_add (table, stint_key_role (key->role));
    table_add (table, stint_key_print (key->public_key, print));
    table_add (table, *row->groups.push ? row->groups.push : "-");
    table_add (table, *row->groups.serve ? row->groups.serve : "-");
    table_add (table, *row->groups.manage ? row->groups.manage : "-");
    table_add (table, *row->groups.see ? row->groups.see : "-");
    table_add (table, key->own ? "own" : "-");
    s_add_count (table, key->max_tasks);
    table_add (table,
               key->max_bytes > 0 ? text_size ((uint64_t) key->max_bytes, text) : "-");
    s_add_count (table, key->max_connections);
    table_add (table, row->open ? "open" : row->state);
}

static void
s_put_line (const char *title, const char *text)
{
    if (*text)
        printf ("%-12s%s\n", title, text);
}

static void
s_put_count (const char *title, int64_t count, const char *unit)
{
    if (count > 0)
        printf ("%-12sat most %lld%s\n", title, (long long) count, unit);
}

static void
s_print (const s_row_t *row)
{
    char print [STINT_KEY_PRINT_SIZE];
    const stint_key_t *key = &row->key;
    s_put_line ("key", key->name);
    s_put_line ("role", stint_key_role (key->role));
    s_put_line ("state", row->state);
    s_put_line ("print", stint_key_print (key->public_key, print));
    if (key->former_key [0])
        s_put_line ("former", stint_key_print (key->former_key, print));
    s_put_line ("listens on", key->listen);
    s_put_line ("reached at", key->broker);
    s_put_line ("owner", key->owner);
    s_put_line ("groups",
                row->open ? "all rights of its role, because the key file lists no groups"
                          : "");
    s_put_line ("push", row->groups.push);
    s_put_line ("serve", row->groups.serve);
    s_put_line ("manage", row->groups.manage);
    s_put_line ("see", row->groups.see);
    s_put_line ("scope", key->own ? "its own tasks, none of others" : "");
    s_put_count ("tasks", key->max_tasks, " that have not ended");
    s_put_count ("payloads", key->max_bytes, " bytes of them");
    s_put_count ("connections", key->max_connections, "");
}

//  Prints all valid keys, or all revoked keys.

static void
s_tell (const command_call_t *call, key_folder_t *folder, key_kind_t kind, table_t *table)
{
    char **names = key_folder_names (folder, kind);
    for (size_t index = 0; names && names [index]; index++) {
        s_row_t row;
        s_read (folder, names [index], kind, &row);
        if (call->json)
            s_print_json (&row);
        else
            s_add (table, &row);
    }
    key_folder_free_names (&names);
}

int
command_key_list (command_call_t *call)
{
    key_folder_t folder;
    stint_key_t own;
    int code = command_key_open (&folder, &own);
    if (code != COMMAND_OK)
        return code;
    table_t *table = table_new (
        "NAME ROLE PRINT PUSH SERVE MANAGE ?SEE ?SCOPE ?>TASKS ?>BYTES ?>CONNECTIONS "
        "STATE");
    s_tell (call, &folder, KEY_VALID, table);
    s_tell (call, &folder, KEY_REVOKED, table);
    list_end (call, &table);
    return command_finish (COMMAND_OK);
}

int
command_key_show (command_call_t *call)
{
    key_folder_t folder;
    stint_key_t own;
    s_row_t row;
    const char *name = call->words [1];
    int code = command_key_open (&folder, &own);
    if (code != COMMAND_OK)
        return code;
    if (!stint_wire_name_valid (stint_bytes_of (name))
        || (!s_read (&folder, name, KEY_VALID, &row)
            && !s_read (&folder, name, KEY_REVOKED, &row)))
        return command_key_missing (name);
    if (call->json)
        s_print_json (&row);
    else
        s_print (&row);
    return command_finish (COMMAND_OK);
}
