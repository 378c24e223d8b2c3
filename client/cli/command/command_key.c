//  command_key: creates, lists, revokes and rotates the keys of a broker on this machine
//  SPDX-License-Identifier: MPL-2.0

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_find.h"
#include "client/cli/call/command_list.h"
#include "client/cli/call/command_options.h"
#include "client/cli/local/key_folder.h"
#include "client/cli/local/key_spread.h"
#include "client/shared/print/text.h"
#include "common/net/stint_brokers.h"
#include "common/net/stint_key_token.h"
#include "common/proto/stint_wire.h"
#include "common/text/stint_units.h"

#define ERROR_SIZE 1280
#define HINT_SIZE 512
#define LISTEN "tcp://*:5570"  //  Default of --listen

typedef struct {
    const char *role;         //  --role
    const char *push;         //  --push
    const char *serve;        //  --serve
    const char *manage;       //  --manage
    const char *see;          //  --see
    const char *scope;        //  --scope
    int64_t max_tasks;        //  --max-tasks
    const char *max_bytes;    //  --max-bytes
    int64_t max_connections;  //  --max-connections
    const char *out;          //  --out
    bool http;                //  --http
    bool renew;               //  --renew
    bool finish;              //  --finish
    const char *listen;       //  --listen
    const char *address;      //  --address
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_TEXT ("role", 0, role, "ROLE",
                 "new: client (default), worker, operator or viewer"),
    OPTION_TEXT ("push", 0, push, "GROUPS",
                 "new: groups that the key may push to, such as 'thumbs,etl-*'"),
    OPTION_TEXT ("serve", 0, serve, "GROUPS", "new: groups that the key may serve"),
    OPTION_TEXT ("manage", 0, manage, "GROUPS",
                 "new: groups that the key may configure and delete tasks from"),
    OPTION_TEXT ("see", 0, see, "GROUPS", "new: groups that the key may view"),
    OPTION_TEXT ("scope", 0, scope, "SCOPE",
                 "new: tasks that the key may see, cancel and retry: own or all"),
    OPTION_COUNT ("max-tasks", 0, max_tasks, "N", 1, INT64_MAX,
                  "new: maximum number of unfinished tasks"),
    OPTION_TEXT ("max-bytes", 0, max_bytes, "SIZE",
                 "new: maximum bytes of unfinished tasks and their steps, such as 64M"),
    OPTION_COUNT ("max-connections", 0, max_connections, "N", 1, INT64_MAX,
                  "new: maximum concurrent connections"),
    OPTION_PATH ("out", 'o', out, "FILE", "new, rotate: write the key to this file"),
    OPTION_SWITCH ("http", 0, http,
                   "new, rotate: print an HTTP token; add --out to get a key file as well"),
    OPTION_SWITCH ("renew", 0, renew, "init: start rotating the broker's own key"),
    OPTION_SWITCH ("finish", 0, finish,
                   "rotate, init: finish a rotation and stop accepting the old key"),
    OPTION_TEXT ("listen", 0, listen, "ENDPOINT",
                 "init: listen endpoint (default tcp://*:5570)"),
    OPTION_TEXT (
        "address", 0, address, "ENDPOINT",
        "init: endpoint that remote machines connect to (default tcp://HOSTNAME:5570)"),
    OPTIONS_END,
};

//  Prints why a key or the directory of keys cannot be used. Returns the exit code.

static int
s_fail (const key_folder_t *folder, stint_status_t status)
{
    return command_fail (status == STINT_ERR_DENIED ? COMMAND_DENIED : COMMAND_INPUT, NULL,
                         "%s", folder->error);
}

//  Opens the directory of keys and reads the broker's own key. Returns COMMAND_OK, or
//  another exit code after an error message.

static int
s_open (key_folder_t *folder, stint_key_t *own)
{
    stint_status_t status = key_folder_open (folder, false);
    if (status == STINT_OK)
        status = key_folder_load (folder, KEY_FOLDER_OWN, KEY_VALID, own);
    if (status == STINT_ERR_NOT_FOUND)
        return command_fail (
            COMMAND_INPUT,
            "create them: stint key init      for a broker with --keys DIR: "
            "STINT_KEYS=DIR stint key ...",
            "there are no keys of a broker in %s", folder->path);
    return status == STINT_OK ? COMMAND_OK : s_fail (folder, status);
}

//  Like s_open, for a command that changes a key.

static int
s_open_to_change (key_folder_t *folder, stint_key_t *own)
{
    int code = s_open (folder, own);
    if (code != COMMAND_OK || !folder->mounted)
        return code;
    return command_fail (COMMAND_DISK,
                         "change the secret that is mounted there, or give it to the "
                         "broker as --keys-from, with a writable $STINT_KEYS",
                         "the keys in %s are read-only, so nothing was changed",
                         folder->path);
}

//  Prints that there is no key with this name. Returns COMMAND_INPUT.

static int
s_missing (const char *name)
{
    return command_fail (COMMAND_INPUT, "list them: stint key list",
                         "there is no key \"%s\"", name);
}

//  Opens the directory, and reads the key that a command names, which must not be the
//  broker's own key.

static int
s_load (key_folder_t *folder, stint_key_t *own, const char *name, stint_key_t *key)
{
    int code = s_open_to_change (folder, own);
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
        return s_missing (name);
    stint_status_t status = key_folder_load (folder, name, KEY_VALID, key);
    if (status == STINT_ERR_NOT_FOUND)
        return s_missing (name);
    return status == STINT_OK ? COMMAND_OK : s_fail (folder, status);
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
    const s_options_t *options = call->options;
    char hint [HINT_SIZE];
    struct stat known;
    const char *name = call->words [1];
    snprintf (hint, sizeof hint, "write it to a file: stint key %s %s %s> %s.%s", what,
              name, options->http ? "--http " : "", name, options->http ? "token" : "key");
    if (options->out && access (options->out, F_OK) == 0)
        return command_fail (COMMAND_INPUT, "use another name, or remove it",
                             "--out: there is a file %s", options->out);
    if (options->out && !options->http)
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
    const s_options_t *options = call->options;
    char error [ERROR_SIZE];
    stint_key_t given = {.role = key->role};
    memcpy (given.name, key->name, sizeof given.name);
    memcpy (given.broker, own->broker, sizeof given.broker);
    memcpy (given.broker_key, own->public_key, sizeof given.broker_key);
    memcpy (given.public_key, key->public_key, sizeof given.public_key);
    memcpy (given.secret_key, key->secret_key, sizeof given.secret_key);
    if ((options->out || !options->http)
        && stint_key_save (&given, options->out, error, sizeof error) != STINT_OK)
        return command_fail (COMMAND_DISK, NULL, "%s", error);
    char token [STINT_KEY_TOKEN_SIZE];
    stint_key_token (key, token);
    if (options->http && (puts (token) < 0 || fflush (stdout) != 0))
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
s_take_role (const s_options_t *options, stint_key_t *key)
{
    static const stint_role_t roles [] = {STINT_ROLE_CLIENT, STINT_ROLE_WORKER,
                                          STINT_ROLE_OPERATOR, STINT_ROLE_VIEWER};
    for (size_t index = 0; index < sizeof roles / sizeof roles [0]; index++) {
        key->role = roles [index];
        if (!options->role || strcmp (options->role, stint_key_role (key->role)) == 0)
            return COMMAND_OK;
    }
    return command_fail (
        COMMAND_USAGE, NULL,
        "key new: --role: \"%s\" is not client, worker, operator or viewer", options->role);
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
s_take_scope (const s_options_t *options, stint_key_t *key)
{
    stint_key_groups_t groups = stint_key_groups (key);
    bool pushes = *groups.push && !*groups.serve && !*groups.manage;
    key->own = options->scope ? strcmp (options->scope, "own") == 0 : pushes;
    if (!options->scope || key->own || strcmp (options->scope, "all") == 0)
        return COMMAND_OK;
    return command_fail (COMMAND_USAGE,
                         "own: the tasks that are pushed with this key      all: all tasks "
                         "of its groups",
                         "key new: --scope: \"%s\" is not own or all", options->scope);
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
s_take_rights (const s_options_t *options, stint_key_t *key)
{
    int code = s_take_role (options, key);
    if (code == COMMAND_OK)
        code = s_take_groups ("push", options->push, key->push);
    if (code == COMMAND_OK)
        code = s_take_groups ("serve", options->serve, key->serve);
    if (code == COMMAND_OK)
        code = s_take_groups ("manage", options->manage, key->manage);
    if (code == COMMAND_OK)
        code = s_take_groups ("see", options->see, key->see);
    if (!options->role && key->see [0] && !key->push [0] && !key->serve [0]
        && !key->manage [0])
        key->role = STINT_ROLE_VIEWER;
    if (code == COMMAND_OK)
        code = s_take_scope (options, key);
    s_list_groups (key);
    key->max_tasks = options->max_tasks;
    key->max_connections = options->max_connections;
    if (code != COMMAND_OK || !options->max_bytes
        || (stint_units_parse_size (options->max_bytes, &key->max_bytes)
            && key->max_bytes > 0))
        return code;
    return command_fail (COMMAND_USAGE, "as in: 500k 64M 2G",
                         "key new: --max-bytes: \"%s\" is not a size above 0",
                         options->max_bytes);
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
    const s_options_t *options = call->options;
    bool named = options->push || options->serve || options->manage || options->see;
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
    const s_options_t *options = call->options;
    key_folder_t folder;
    stint_key_t own;
    stint_key_t key = {.role = STINT_ROLE_CLIENT};
    int code = s_take_rights (options, &key);
    if (code == COMMAND_OK)
        code = s_open_to_change (&folder, &own);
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
    if (code == COMMAND_OK && options->http)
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
s_finish_rotation (const command_call_t *call, key_folder_t *folder, stint_key_t *key)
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
    const s_options_t *options = call->options;
    key_folder_t folder;
    stint_key_t own;
    stint_key_t key = {.role = STINT_ROLE_CLIENT};
    int code = s_load (&folder, &own, call->words [1], &key);
    if (code == COMMAND_OK && options->finish)
        return s_finish_rotation (call, &folder, &key);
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

//  ---------------------------------------------------------------------------------
//  The broker's own key and its endpoints

static int
s_bad_endpoint (const char *option, const char *text)
{
    return command_fail (COMMAND_USAGE, "as in: tcp://*:5570 tcp://192.0.2.7:5570",
                         "key init: --%s: \"%s\" is not tcp://HOST:PORT", option, text);
}

//  Returns true for a list of one to `most` tcp endpoints.

static bool
s_is_tcp (const char *text, uint32_t most)
{
    const char *item;
    stint_brokers_t brokers;
    stint_brokers_start (&brokers, text);
    bool valid = brokers.count <= most && !stint_brokers_fault (&brokers, &item);
    for (uint32_t index = 0; index < brokers.count; index++)
        valid = valid && strncmp (brokers.items [index], "tcp://", 6) == 0;
    stint_brokers_stop (&brokers);
    return valid;
}

//  Sets the endpoint on which the broker listens, and the endpoint for other machines,
//  which is a list for a cluster. If the broker listens on all addresses, the endpoint for
//  other machines contains the host name of this machine. An endpoint that is not given
//  remains unchanged. Then stores the key.

static int
s_store (const s_options_t *options, key_folder_t *folder, stint_key_t *key,
         key_kind_t kind)
{
    if (options->listen && !s_is_tcp (options->listen, 1))
        return s_bad_endpoint ("listen", options->listen);
    if (options->address
        && (!s_is_tcp (options->address, STINT_BROKERS_MAX)
            || strchr (options->address, '*')))
        return s_bad_endpoint ("address", options->address);
    char host [128] = "";
    gethostname (host, sizeof host - 1);
    if (options->listen || !key->listen [0])
        snprintf (key->listen, sizeof key->listen, "%s",
                  options->listen ? options->listen : LISTEN);
    if (options->address || !strchr (key->listen, '*'))
        snprintf (key->broker, sizeof key->broker, "%s",
                  options->address ? options->address : key->listen);
    else if (options->listen || !key->broker [0])
        snprintf (key->broker, sizeof key->broker, "tcp://%s%s", host,
                  strrchr (key->listen, ':'));
    return key_folder_save (folder, key, kind) == STINT_OK
               ? COMMAND_OK
               : command_fail (COMMAND_DISK, NULL, "%s", folder->error);
}

//  Makes the key that is to replace the broker's own one. The broker listens with both, at
//  different endpoints, so that the other machines can change to the new one in turn.

static int
s_renew (const command_call_t *call, key_folder_t *folder)
{
    const s_options_t *options = call->options;
    stint_key_t key;
    if (key_folder_load (folder, KEY_FOLDER_OWN, KEY_NEXT, &key) != STINT_ERR_NOT_FOUND)
        return command_fail (COMMAND_INPUT, "end the former one: stint key init --finish",
                             "the key of the broker is being renewed already");
    if (!options->listen)
        return command_fail (COMMAND_USAGE, "as in: --listen tcp://*:5571",
                             "key init --renew: the new key needs an endpoint of its own");
    key = (stint_key_t){.name = KEY_FOLDER_OWN, .role = STINT_ROLE_BROKER};
    stint_key_renew (&key);
    int code = s_store (options, folder, &key, KEY_NEXT);
    if (code != COMMAND_OK)
        return code;
    command_notice (call,
                    "from its next start the broker listens on %s with the new key, and "
                    "elsewhere with the old one",
                    key.listen);
    command_notice (call, "then replace each key file: stint key rotate NAME > NAME.key    "
                          "  and finally: stint key init --finish");
    return COMMAND_OK;
}

static int
s_finish_renewal (const command_call_t *call, key_folder_t *folder)
{
    stint_key_t key;
    if (key_folder_load (folder, KEY_FOLDER_OWN, KEY_NEXT, &key) != STINT_OK)
        return command_fail (COMMAND_INPUT, "renew it: stint key init --renew",
                             "the key of the broker is not being renewed");
    int code = key_folder_move (folder, KEY_FOLDER_OWN, KEY_NEXT, KEY_VALID);
    if (code)
        return command_fail (COMMAND_DISK, NULL, "cannot replace the key: %s",
                             strerror (code));
    command_notice (call, "from its next start the broker has only the new key, on %s",
                    key.listen);
    command_notice (call,
                    "if --listen or its configuration names endpoints, put %s in the place "
                    "of the former one",
                    key.listen);
    return COMMAND_OK;
}

//  Creates the broker's own key, or changes the endpoints in it.

static int
s_init (command_call_t *call)
{
    const s_options_t *options = call->options;
    key_folder_t folder;
    stint_key_t key = {.role = STINT_ROLE_CLIENT};
    stint_status_t status = key_folder_open (&folder, true);
    if (status != STINT_OK)
        return s_fail (&folder, status);
    if (key_folder_imports (&folder))
        return command_fail (
            COMMAND_INPUT,
            "run the command where the keys were created, and update the secret",
            "the broker's key in %s comes from --keys-from", folder.path);
    status = key_folder_load (&folder, KEY_FOLDER_OWN, KEY_VALID, &key);
    if (status == STINT_OK && (options->renew || options->finish))
        return (options->renew ? s_renew : s_finish_renewal) (call, &folder);
    if (status == STINT_OK && !options->listen && !options->address)
        return command_fail (COMMAND_INPUT,
                             "show it: stint key show broker      a key for another "
                             "machine: stint key new NAME",
                             "the broker has a key already, in %s", folder.path);
    if (status != STINT_OK && status != STINT_ERR_NOT_FOUND)
        return s_fail (&folder, status);
    if (status == STINT_ERR_NOT_FOUND) {
        key = (stint_key_t){.name = KEY_FOLDER_OWN, .role = STINT_ROLE_BROKER};
        stint_key_renew (&key);
    }
    int code = s_store (options, &folder, &key, KEY_VALID);
    if (code != COMMAND_OK)
        return code;
    command_notice (call, "the broker listens on %s, too, from its next start", key.listen);
    command_notice (call, "if --listen or its configuration names endpoints, add %s",
                    key.listen);
    command_notice (call,
                    "other machines reach it at %s; to change that: stint key init "
                    "--address tcp://HOST:PORT",
                    key.broker);
    command_notice (call, "a key for another machine: stint key new NAME > NAME.key");
    return COMMAND_OK;
}

//  ---------------------------------------------------------------------------------
//  Listing keys and their rights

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
s_print_json (const s_row_t *row)
{
    char print [STINT_KEY_PRINT_SIZE];
    const stint_key_t *key = &row->key;
    stint_json_t json = stint_json_begin (stdout);
    stint_json_text (&json, "key", key->name);
    stint_json_text (&json, "role", stint_key_role (key->role));
    stint_json_text (&json, "print", stint_key_print (key->public_key, print));
    stint_json_text (&json, "state", row->state);
    stint_json_text (&json, "push", row->groups.push);
    stint_json_text (&json, "serve", row->groups.serve);
    stint_json_text (&json, "manage", row->groups.manage);
    stint_json_text (&json, "see", row->groups.see);
    stint_json_text (&json, "scope", key->own ? "own" : "all");
    stint_json_text (&json, "owner", key->owner [0] ? key->owner : key->name);
    stint_json_boolean (&json, "open", row->open);
    stint_json_signed (&json, "max_tasks", key->max_tasks);
    stint_json_signed (&json, "max_bytes", key->max_bytes);
    stint_json_signed (&json, "max_connections", key->max_connections);
    if (key->role == STINT_ROLE_BROKER) {
        stint_json_text (&json, "listen", key->listen);
        stint_json_text (&json, "broker", key->broker);
    }
    stint_json_end_line (&json);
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

static int
s_list (command_call_t *call)
{
    key_folder_t folder;
    stint_key_t own;
    int code = s_open (&folder, &own);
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

static int
s_show (command_call_t *call)
{
    key_folder_t folder;
    stint_key_t own;
    s_row_t row;
    const char *name = call->words [1];
    int code = s_open (&folder, &own);
    if (code != COMMAND_OK)
        return code;
    if (!stint_wire_name_valid (stint_bytes_of (name))
        || (!s_read (&folder, name, KEY_VALID, &row)
            && !s_read (&folder, name, KEY_REVOKED, &row)))
        return s_missing (name);
    if (call->json)
        s_print_json (&row);
    else
        s_print (&row);
    return command_finish (COMMAND_OK);
}

//  ---------------------------------------------------------------------------------
//  The command

static int
s_on_key (command_call_t *call)
{
    static const command_action_t actions [] = {
        {"list", 0, 1, s_list}, {"show", 2, 2, s_show},     {"init", 1, 1, s_init},
        {"new", 2, 2, s_new},   {"revoke", 2, 2, s_revoke}, {"rotate", 2, 2, s_rotate},
        {.name = NULL}};
    const command_action_t *action = command_find_action (call, actions);
    if (action)
        command_note_ignored (call, action);
    return action ? action->run (call) : COMMAND_USAGE;
}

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
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .alone = true,
    .run = s_on_key,
};
