//  command_key: creates, revokes and replaces the keys of a broker on this machine
//  SPDX-License-Identifier: MPL-2.0

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/cli/command/command_key.h"
#include "client/cli/command/command_line.h"
#include "client/cli/command/command_table.h"
#include "client/cli/local/key_spread.h"
#include "common/net/stint_key_token.h"
#include "common/proto/stint_wire.h"
#include "common/text/stint_units.h"

#define ERROR_SIZE 1280
#define HINT_SIZE 512

int
command_key_fail (const key_folder_t *folder, stint_status_t status)
{
    return command_fail (status == STINT_ERR_DENIED ? COMMAND_DENIED : COMMAND_INPUT, NULL,
                         "%s", folder->error);
}

int
command_key_open (key_folder_t *folder, stint_key_t *own)
{
    stint_status_t status = key_folder_open (folder, false);
    if (status == STINT_OK)
        status = key_folder_load (folder, KEY_FOLDER_OWN, KEY_VALID, own);
    if (status == STINT_ERR_NOT_FOUND)
        return command_fail (COMMAND_INPUT,
                             "create them: stint key init      for another broker: "
                             "STINT_KEYS=DIR stint key ...",
                             "there are no keys of a broker in %s", folder->path);
    return status == STINT_OK ? COMMAND_OK : command_key_fail (folder, status);
}

int
command_key_missing (const char *name)
{
    return command_fail (COMMAND_INPUT, "list them: stint key list",
                         "there is no key \"%s\"", name);
}

//  Opens the directory, and reads the key that a command names, which must not be the
//  broker's own key.

static int
s_load (key_folder_t *folder, stint_key_t *own, const char *name, stint_key_t *key)
{
    int code = command_key_open (folder, own);
    if (code != COMMAND_OK)
        return code;
    if (strcmp (name, KEY_FOLDER_OWN) == 0)
        return command_fail (
            COMMAND_USAGE,
            "to replace it: remove that file, run stint key init, and create new key files "
            "for all other machines",
            "\"%s\" is the broker's own key in %s, which all key files refer to", name,
            folder->path);
    if (!stint_wire_name_valid (stint_bytes_of (name)))
        return command_key_missing (name);
    stint_status_t status = key_folder_load (folder, name, KEY_VALID, key);
    if (status == STINT_ERR_NOT_FOUND)
        return command_key_missing (name);
    return status == STINT_OK ? COMMAND_OK : command_key_fail (folder, status);
}

//  ---------------------------------------------------------------------------------
//  Changes in a cluster

//  Says which brokers refuse a revoked key pair, `what`, as in: "beta". `alone` is the
//  sentence for a broker without a cluster. Returns an exit code.

static int
s_tell_revoked (const command_call_t *call, key_folder_t *folder, const char *half,
                const char *what, const char *alone)
{
    size_t count;
    char rest [ERROR_SIZE];
    switch (key_spread_await (folder, half, true, &count, rest, sizeof rest)) {
        case KEY_SPREAD_ALL:
            command_notice (call, "all %zu brokers now refuse %s and close its connections",
                            count, what);
            return COMMAND_OK;
        case KEY_SPREAD_MOST:
            command_notice (call,
                            "the cluster now refuses %s and closes its connections; "
                            "brokers that do not know it yet: %s",
                            what, rest);
            return COMMAND_OK;
        case KEY_SPREAD_NONE:
            return command_fail (COMMAND_UNREACHABLE,
                                 "start the broker of this machine, or run the command on "
                                 "each machine of the cluster",
                                 "%s is revoked on this machine only: %s", what, rest);
        case KEY_SPREAD_ALONE:
        default:
            command_notice (call, "%s", alone);
            return COMMAND_OK;
    }
}

//  Says which brokers of a cluster do not accept a new key pair yet.

static void
s_tell_new (const command_call_t *call, key_folder_t *folder, const stint_key_t *key)
{
    size_t count;
    char rest [ERROR_SIZE];
    key_spread_t spread =
        key_spread_await (folder, key->public_key, false, &count, rest, sizeof rest);
    if (spread == KEY_SPREAD_MOST)
        command_notice (call, "brokers that do not know the new key yet: %s", rest);
    else if (spread == KEY_SPREAD_NONE)
        command_notice (call, "no other broker of the cluster knows the new key yet: %s",
                        rest);
}

//  ---------------------------------------------------------------------------------
//  Key files for other machines

//  Checks that a secret key is not written to a terminal or over an existing file. If the
//  shell has created the output file, changes its mode so that only this user can read it.

static int
s_check_out (const command_call_t *call, const char *what)
{
    char hint [HINT_SIZE];
    struct stat known;
    const char *name = call->words [1];
    snprintf (hint, sizeof hint, "write it to a file: stint key %s %s %s> %s.%s", what,
              name, call->key.http ? "--http " : "", name,
              call->key.http ? "token" : "key");
    if (call->key.out && access (call->key.out, F_OK) == 0)
        return command_fail (COMMAND_INPUT, "use another name, or remove it",
                             "--out: there is a file %s", call->key.out);
    if (call->key.out && !call->key.http)
        return COMMAND_OK;
    if (call->terminal)
        return command_fail (COMMAND_USAGE, hint,
                             "key %s: a secret key is not printed on a terminal", what);
    if (fstat (STDOUT_FILENO, &known) == 0 && S_ISREG (known.st_mode))
        fchmod (STDOUT_FILENO, 0600);
    return COMMAND_OK;
}

//  Writes the key file for the other machine, or the token, or both. Neither contains the
//  rights of the key, which only the broker knows.

static int
s_hand_out (const command_call_t *call, const stint_key_t *key, const stint_key_t *own)
{
    char error [ERROR_SIZE];
    stint_key_t given = {.role = key->role};
    memcpy (given.name, key->name, sizeof given.name);
    memcpy (given.broker, own->broker, sizeof given.broker);
    memcpy (given.broker_key, own->public_key, sizeof given.broker_key);
    memcpy (given.public_key, key->public_key, sizeof given.public_key);
    memcpy (given.secret_key, key->secret_key, sizeof given.secret_key);
    if ((call->key.out || !call->key.http)
        && stint_key_save (&given, call->key.out, error, sizeof error) != STINT_OK)
        return command_fail (COMMAND_DISK, NULL, "%s", error);
    char token [STINT_KEY_TOKEN_SIZE];
    stint_key_token (key, token);
    if (call->key.http && (puts (token) < 0 || fflush (stdout) != 0))
        return command_fail (COMMAND_DISK, NULL, "cannot write the token: %s",
                             strerror (errno));
    return COMMAND_OK;
}

//  Saves the key at the broker without its secret half, then writes the key file for the
//  other machine. If the key file cannot be written, restores the previous key at the
//  broker.

static int
s_keep (const command_call_t *call, key_folder_t *folder, const stint_key_t *key,
        const stint_key_t *own, const stint_key_t *before)
{
    stint_key_t kept = *key, next;
    kept.secret_key [0] = '\0';
    //  While the broker's key is renewed, new key files refer to the next one
    if (key_folder_load (folder, KEY_FOLDER_OWN, KEY_NEXT, &next) == STINT_OK)
        own = &next;
    if (key_folder_save (folder, &kept, KEY_VALID) != STINT_OK)
        return command_fail (COMMAND_DISK, NULL, "%s", folder->error);
    int code = s_hand_out (call, key, own);
    if (code == COMMAND_OK)
        s_tell_new (call, folder, key);
    if (code != COMMAND_OK && before)
        key_folder_save (folder, before, KEY_VALID);
    else if (code != COMMAND_OK)
        key_folder_remove (folder, key->name);
    return code;
}

static int
s_take_role (const key_wish_t *wish, stint_key_t *key)
{
    static const stint_role_t roles [] = {STINT_ROLE_CLIENT, STINT_ROLE_WORKER,
                                          STINT_ROLE_OPERATOR, STINT_ROLE_VIEWER};
    for (size_t index = 0; index < sizeof roles / sizeof roles [0]; index++) {
        key->role = roles [index];
        if (!wish->role || strcmp (wish->role, stint_key_role (key->role)) == 0)
            return COMMAND_OK;
    }
    return command_fail (
        COMMAND_USAGE, NULL,
        "key new: --role: \"%s\" is not client, worker, operator or viewer", wish->role);
}

static int
s_take_groups (const char *option, const char *list, char groups [STINT_KEY_NAMES_MAX + 1])
{
    if (!list)
        return COMMAND_OK;
    if (strlen (list) > STINT_KEY_NAMES_MAX || !stint_key_is_list (list))
        return command_fail (COMMAND_USAGE, "as in: 'thumbs,etl-*' or '*' for all",
                             "key new: --%s: \"%s\" is not a list of groups", option, list);
    memcpy (groups, list, strlen (list) + 1);
    return COMMAND_OK;
}

//  Sets the scope of the key: all tasks of its groups, or only tasks that were pushed with
//  it. By default, a key that can only push has access only to its own tasks.

static int
s_take_scope (const key_wish_t *wish, stint_key_t *key)
{
    stint_key_groups_t groups = stint_key_groups (key);
    bool pushes = *groups.push && !*groups.serve && !*groups.manage;
    key->own = wish->scope ? strcmp (wish->scope, "own") == 0 : pushes;
    if (!wish->scope || key->own || strcmp (wish->scope, "all") == 0)
        return COMMAND_OK;
    return command_fail (COMMAND_USAGE,
                         "own: the tasks that are pushed with this key      all: all tasks "
                         "of its groups",
                         "key new: --scope: \"%s\" is not own or all", wish->scope);
}

//  Writes the groups of the key's role into a key for which no groups were named, so that
//  its file says what it may do.

static void
s_list_groups (stint_key_t *key)
{
    const stint_key_groups_t groups = stint_key_groups (key);
    if (groups.push != key->push) {
        snprintf (key->push, sizeof key->push, "%s", groups.push);
        snprintf (key->serve, sizeof key->serve, "%s", groups.serve);
        snprintf (key->manage, sizeof key->manage, "%s", groups.manage);
        snprintf (key->see, sizeof key->see, "%s", groups.see);
    }
    key->listed = true;
}

static int
s_take_rights (const key_wish_t *wish, stint_key_t *key)
{
    int code = s_take_role (wish, key);
    if (code == COMMAND_OK)
        code = s_take_groups ("push", wish->push, key->push);
    if (code == COMMAND_OK)
        code = s_take_groups ("serve", wish->serve, key->serve);
    if (code == COMMAND_OK)
        code = s_take_groups ("manage", wish->manage, key->manage);
    if (code == COMMAND_OK)
        code = s_take_groups ("see", wish->see, key->see);
    if (!wish->role && key->see [0] && !key->push [0] && !key->serve [0]
        && !key->manage [0])
        key->role = STINT_ROLE_VIEWER;
    if (code == COMMAND_OK)
        code = s_take_scope (wish, key);
    s_list_groups (key);
    key->max_tasks = wish->max_tasks;
    key->max_connections = wish->max_connections;
    if (code != COMMAND_OK || !wish->max_bytes
        || (stint_units_parse_size (wish->max_bytes, &key->max_bytes)
            && key->max_bytes > 0))
        return code;
    return command_fail (COMMAND_USAGE, "as in: 500k 64M 2G",
                         "key new: --max-bytes: \"%s\" is not a size above 0",
                         wish->max_bytes);
}

//  Checks that a new key may have this name, and sets the name. Returns an exit code.

static int
s_take_name (key_folder_t *folder, const char *name, stint_key_t *key)
{
    char hint [HINT_SIZE];
    stint_key_t known;
    if (!stint_wire_name_valid (stint_bytes_of (name)))
        return command_fail (COMMAND_USAGE,
                             "1 to 64 of A-Z a-z 0-9 . _ -, not beginning with . or -",
                             "\"%s\" is not a name for a key", name);
    snprintf (
        hint, sizeof hint,
        "replace it: stint key rotate %s > %s.key      revoke it: stint key revoke %s",
        name, name, name);
    if (key_folder_load (folder, name, KEY_VALID, &known) != STINT_ERR_NOT_FOUND)
        return command_fail (COMMAND_INPUT,
                             strcmp (name, KEY_FOLDER_OWN) == 0 ? "another name" : hint,
                             "there is a key \"%s\" already", name);
    snprintf (key->name, sizeof key->name, "%s", name);
    return COMMAND_OK;
}

//  Gives the key of a name that a revoked key had an owner of its own, so that the tasks of
//  the revoked key remain out of its reach.

static int
s_succeed (key_folder_t *folder, stint_key_t *key)
{
    stint_key_t former;
    if (key_folder_load (folder, key->name, KEY_REVOKED, &former) == STINT_ERR_NOT_FOUND
        || stint_key_succeed (key))
        return COMMAND_OK;
    return command_fail (COMMAND_INPUT, "another name",
                         "a revoked key had the name \"%s\", which is too long to be used "
                         "again",
                         key->name);
}

//  Says what a key may do for which no groups were named.

static void
s_tell_open (const command_call_t *call, const stint_key_t *key)
{
    const key_wish_t *wish = &call->key;
    bool named = wish->push || wish->serve || wish->manage || wish->see;
    const char *what = key->role == STINT_ROLE_WORKER ? "serve" : "push";
    if (!named && (key->role == STINT_ROLE_CLIENT || key->role == STINT_ROLE_WORKER))
        command_notice (
            call,
            "\"%s\" may %s %sall groups; name them with --%s 'thumbs,etl-*', or "
            "all with --%s '*'",
            key->name, what, key->role == STINT_ROLE_WORKER ? "" : "to ", what, what);
}

static int
s_new (command_call_t *call)
{
    key_folder_t folder;
    stint_key_t own;
    stint_key_t key = {.role = STINT_ROLE_CLIENT};
    int code = s_take_rights (&call->key, &key);
    if (code == COMMAND_OK)
        code = command_key_open (&folder, &own);
    if (code == COMMAND_OK)
        code = s_take_name (&folder, call->words [1], &key);
    if (code == COMMAND_OK)
        code = s_check_out (call, "new");
    if (code != COMMAND_OK)
        return code;
    stint_key_renew (&key);
    code = s_succeed (&folder, &key);
    if (code == COMMAND_OK)
        code = s_keep (call, &folder, &key, &own, NULL);
    if (code == COMMAND_OK)
        s_tell_open (call, &key);
    if (code == COMMAND_OK && call->key.http)
        command_notice (call,
                        "send it to stint-web in the header: Authorization: Bearer TOKEN");
    else if (code == COMMAND_OK && key.role == STINT_ROLE_WORKER)
        command_notice (
            call, "use it on the other machine: stint-worker GROUP -k %s.key --exec ...",
            key.name);
    else if (code == COMMAND_OK)
        command_notice (call, "use it on the other machine: stint -k %s.key status",
                        key.name);
    return code;
}

//  ---------------------------------------------------------------------------------
//  Revoking and replacing keys

static int
s_revoke (command_call_t *call)
{
    key_folder_t folder;
    stint_key_t own;
    stint_key_t key = {.role = STINT_ROLE_CLIENT};
    int code = s_load (&folder, &own, call->words [1], &key);
    if (code != COMMAND_OK)
        return code;
    int error = key_folder_move (&folder, key.name, KEY_VALID, KEY_REVOKED);
    if (error)
        return command_fail (COMMAND_DISK, NULL, "cannot revoke the key \"%s\": %s",
                             key.name, strerror (error));
    char what [STINT_KEY_NAME_MAX + 3], alone [HINT_SIZE];
    snprintf (what, sizeof what, "\"%s\"", key.name);
    snprintf (alone, sizeof alone, "the broker now refuses %s and closes its connections",
              what);
    return s_tell_revoked (call, &folder, key.public_key, what, alone);
}

//  Makes the former key pair invalid.

static int
s_finish (const command_call_t *call, key_folder_t *folder, stint_key_t *key)
{
    if (!key->former_key [0])
        return command_fail (COMMAND_INPUT, NULL, "\"%s\" has no former key", key->name);
    char former [STINT_KEY_SIZE], what [HINT_SIZE], alone [HINT_SIZE];
    memcpy (former, key->former_key, sizeof former);
    key->former_key [0] = '\0';
    if (key_folder_save (folder, key, KEY_VALID) != STINT_OK)
        return command_fail (COMMAND_DISK, NULL, "%s", folder->error);
    snprintf (what, sizeof what, "the former key of \"%s\"", key->name);
    snprintf (alone, sizeof alone, "only the new key of \"%s\" is valid now", key->name);
    return s_tell_revoked (call, folder, former, what, alone);
}

//  Replaces the key pair of a key. The former key pair remains valid until `stint key
//  rotate --finish`. If the key pair is replaced again before that, the former pair stays
//  the same, because the pair created in between is assumed to be unused.

static int
s_rotate (command_call_t *call)
{
    key_folder_t folder;
    stint_key_t own;
    stint_key_t key = {.role = STINT_ROLE_CLIENT};
    int code = s_load (&folder, &own, call->words [1], &key);
    if (code == COMMAND_OK && call->key.finish)
        return s_finish (call, &folder, &key);
    if (code == COMMAND_OK)
        code = s_check_out (call, "rotate");
    if (code != COMMAND_OK)
        return code;
    stint_key_t before = key;
    if (!key.former_key [0])
        memcpy (key.former_key, key.public_key, sizeof key.former_key);
    stint_key_renew (&key);
    code = s_keep (call, &folder, &key, &own, &before);
    if (code == COMMAND_OK)
        command_notice (call,
                        "the old key remains valid until: stint key rotate %s --finish",
                        key.name);
    return code;
}

static int
s_on_key (command_call_t *call)
{
    static const command_action_t actions [] = {{"list", 0, 1, command_key_list},
                                                {"show", 2, 2, command_key_show},
                                                {"init", 1, 1, command_key_init},
                                                {"new", 2, 2, s_new},
                                                {"revoke", 2, 2, s_revoke},
                                                {"rotate", 2, 2, s_rotate},
                                                {.name = NULL}};
    const command_action_t *action = command_find_action (call, actions);
    return action ? action->run (call) : COMMAND_USAGE;
}

//  ---------------------------------------------------------------------------------
//  The command

static const command_option_t s_options [] = {
    OPTION_TEXT ("role", 0, key.role, "ROLE",
                 "new: client (default), worker, operator or viewer"),
    OPTION_TEXT ("push", 0, key.push, "GROUPS",
                 "new: groups that the key may push to, such as 'thumbs,etl-*'"),
    OPTION_TEXT ("serve", 0, key.serve, "GROUPS", "new: groups that the key may serve"),
    OPTION_TEXT ("manage", 0, key.manage, "GROUPS",
                 "new: groups that the key may configure and delete tasks from"),
    OPTION_TEXT ("see", 0, key.see, "GROUPS", "new: groups that the key may view"),
    OPTION_TEXT ("scope", 0, key.scope, "SCOPE",
                 "new: tasks that the key may see, cancel and retry: own or all"),
    OPTION_COUNT ("max-tasks", 0, key.max_tasks, "N", 1, INT64_MAX,
                  "new: maximum number of unfinished tasks"),
    OPTION_TEXT ("max-bytes", 0, key.max_bytes, "SIZE",
                 "new: maximum payload bytes of unfinished tasks, such as 64M"),
    OPTION_COUNT ("max-connections", 0, key.max_connections, "N", 1, INT64_MAX,
                  "new: maximum concurrent connections"),
    OPTION_PATH ("out", 'o', key.out, "FILE", "new, rotate: write the key to this file"),
    OPTION_SWITCH ("http", 0, key.http,
                   "new, rotate: print an HTTP token; add --out to get a key file as well"),
    OPTION_SWITCH ("renew", 0, key.renew, "init: start rotating the broker's own key"),
    OPTION_SWITCH ("finish", 0, key.finish,
                   "rotate, init: finish a rotation and stop accepting the old key"),
    OPTION_TEXT ("listen", 0, key.listen, "ENDPOINT",
                 "init: listen endpoint (default tcp://*:5570)"),
    OPTION_TEXT (
        "address", 0, key.address, "ENDPOINT",
        "init: endpoint that remote machines connect to (default tcp://HOSTNAME:5570)"),
    OPTIONS_END,
};

static const char s_key_text [] =
    "Run this command on the broker's machine, as the broker's user. init creates\n"
    "the broker's key; after a restart, the broker accepts remote connections. new\n"
    "writes a key file, which is all that a remote machine needs to connect.\n\n"
    "    stint key init\n"
    "    stint key new beta --role worker --serve thumbs > beta.key\n"
    "    scp beta.key beta:\n"
    "    ssh beta stint-worker thumbs -k beta.key --exec ./thumb.sh\n\n"
    "Unless you name groups, a role applies to all groups: a client may push, a\n"
    "worker may serve, an operator may do everything, and a viewer has read-only\n"
    "access. revoke takes effect immediately. rotate creates a new key pair; the\n"
    "old one stays valid until rotate --finish.\n\n"
    "In a cluster, changes are replicated. The command waits for the other brokers\n"
    "and lists any that have not received the change.\n";

const command_t command_key = {
    .name = "key",
    .arguments = "[list | init | new NAME | show|revoke NAME | rotate NAME]",
    .summary = "manage access keys for remote clients and workers",
    .text = s_key_text,
    .words_max = 2,
    .options = {s_options},
    .alone = true,
    .run = s_on_key,
};
