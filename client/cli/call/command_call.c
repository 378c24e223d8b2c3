//  command_call: connects to the broker, asks it, and reads words of the command line
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/command_call.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/resource.h>
#include <unistd.h>

#include "client/cli/input/typed.h"
#include "client/library/stint_client_compat.h"
#include "client/library/stint_client_key.h"
#include "client/library/stint_client_self.h"
#include "client/library/stint_client_step.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/net/stint_key.h"
#include "common/net/stint_monitor.h"
#include "common/net/stint_peer.h"
#include "common/os/stint_say.h"
#include "common/proto/stint_full.h"
#include "common/proto/stint_pack.h"
#include "common/proto/stint_stp.h"
#include "common/proto/stint_wire.h"
#include "common/text/stint_text.h"

#define READ_SIZE ((size_t) 64 << 10)

//  Hint for a group that is full
#define MORE_TASKS(setting)                                                                \
    "limits: stint group list      more: stint group set GROUP " setting "=N"
#define MORE_QUOTA                                                                         \
    "its quotas, on the broker's machine: stint key show NAME      more: raise max_tasks " \
    "or max_bytes in the broker's file for that key"

void
command_set_broker (const command_call_t *call)
{
    setenv ("STINT_BROKER", call->endpoint.address, 1);
    stint_key_export (call->key_file);
}

int
command_timeout (const command_call_t *call)
{
    return call->timeout_ms > 0 ? (int) call->timeout_ms : STINT_TIMEOUT_MS;
}

//  Finds the endpoint of the broker. If neither an option nor a variable sets the endpoint,
//  it is read from the key file.

static int
s_find_broker (command_call_t *call)
{
    stint_key_t key = {.role = STINT_ROLE_CLIENT};
    char error [STINT_CAUSE_MAX];
    call->key_file = stint_key_file (call->key_file);
    if (call->key_file && !stint_endpoint_is_told (call->broker)
        && stint_key_load (&key, call->key_file, error, sizeof error) != STINT_OK)
        return command_fail (COMMAND_DENIED, NULL, "%s", error);
    if (stint_endpoint_find (&call->endpoint, call->broker, key.broker) == STINT_OK)
        return COMMAND_OK;
    bool flag = call->broker && *call->broker;
    const char *text = call->endpoint.address;
    bool bare = !strstr (text, "://") && !strpbrk (text, " ,");
    char hint [STINT_HINT_MAX] = "as in: ipc:///run/stint/broker.sock tcp://127.0.0.1:5570";
    if (bare && (*text == '/' || strchr (text, ':')))
        snprintf (hint, sizeof hint, "as in: %s%.200s", *text == '/' ? "ipc://" : "tcp://",
                  text);
    return command_fail (flag ? COMMAND_USAGE : COMMAND_CONFIG, hint, "\"%s\" (from %s) %s",
                         call->endpoint.address, call->endpoint.source,
                         call->endpoint.fault);
}

int
command_connect (command_call_t *call)
{
    int code = s_find_broker (call);
    if (code != COMMAND_OK)
        return code;
    if (call->verbose)
        stint_say ("stint: the broker at %s (from %s)", call->endpoint.address,
                   call->endpoint.source);
    call->client = stint_client_new (call->endpoint.address);
    call->client->dealer.plainly = true;
    if (call->key_file && stint_client_set_key (call->client, call->key_file) != STINT_OK)
        return command_fail (COMMAND_DENIED, NULL, "%s", stint_client_error (call->client));
    stint_client_set_timeout (call->client, command_timeout (call));
    return COMMAND_OK;
}

static int
s_code (stint_status_t status)
{
    static const int codes [] = {[-STINT_ERR_TIMEOUT] = COMMAND_TIMEOUT,
                                 [-STINT_ERR_FULL] = COMMAND_FULL,
                                 [-STINT_ERR_DENIED] = COMMAND_DENIED,
                                 [-STINT_ERR_NOT_FOUND] = COMMAND_INPUT,
                                 [-STINT_ERR_STALE] = COMMAND_FAILED,
                                 [-STINT_ERR_PROTOCOL] = COMMAND_UNREACHABLE,
                                 [-STINT_ERR_UNREACHABLE] = COMMAND_UNREACHABLE,
                                 [-STINT_ERR_INVALID] = COMMAND_INPUT,
                                 [-STINT_ERR_CLOSED] = COMMAND_FAILED,
                                 [-STINT_ERR_PENDING] = COMMAND_TIMEOUT,
                                 [-STINT_ERR_TAKEN] = COMMAND_FULL};
    return codes [-status];
}

bool
command_local_ended (const command_call_t *call)
{
    struct pollfd item = {.fd = call->keeper};
    return call->keeper > 0 && poll (&item, 1, 0) > 0;
}

int
command_check_local (const command_call_t *call)
{
    struct rlimit space;
    if (!command_local_ended (call))
        return COMMAND_OK;
    if (call->hosts)
        return command_fail (
            COMMAND_UNREACHABLE, NULL,
            "no host of --ssh can be used, or the temporary broker has ended");
    bool limited = getrlimit (RLIMIT_AS, &space) == 0 && space.rlim_cur != RLIM_INFINITY;
    return command_fail (COMMAND_UNREACHABLE,
                         limited ? "they may need more address space: raise ulimit -v"
                                 : NULL,
                         "the broker or the worker of --local has ended");
}

//  Returns what helps if the cause is a full table or a full store, or null. The
//  text lies in `words`.

static const char *
s_advise_limit (stint_error_cause_t cause, stint_words_t *words)
{
    stint_full_t table = stint_full_of (cause);
    if (table != STINT_FULL_NONE)
        stint_full_advise (words, table, "      ");
    else if (cause == STINT_ERROR_STORE_SIZE) {
        stint_words_add (words,
                         "delete tasks, for which an access key needs --manage: stint "
                         "drop; stint group purge      or ");
        stint_full_advise_raise (words, "store/size_max");
    }
    if (table == STINT_FULL_KEYS)
        stint_words_add (words, "      the group with the most keys: stint alerts");
    if (table == STINT_FULL_MEMORY)
        stint_words_add (words,
                         "      the group, if its keys fill the memory: stint alerts");
    return words->size > 0 ? words->text : NULL;
}

int
command_code (const command_call_t *call, stint_status_t status)
{
    if (status == STINT_OK)
        return COMMAND_OK;
    if (command_local_ended (call))
        return command_check_local (call);
    const char *text = stint_client_error (call->client);
    char hint [STINT_HINT_MAX + 96];
    const char *remedy = stint_client_hint (call->client);
    command_note_cause (call);
    snprintf (hint, sizeof hint, "%s", remedy);
    if (!*hint && status == STINT_ERR_TIMEOUT)
        snprintf (hint, sizeof hint, "wait longer for it: --timeout 5m      broker: %s",
                  call->endpoint.source);
    else if (status == STINT_ERR_UNREACHABLE)
        snprintf (hint, sizeof hint,
                  "%s      endpoint from: %s      another one: stint -b ENDPOINT ...",
                  *remedy ? remedy : "start its broker, on its machine, or read its log",
                  call->endpoint.source);
    stint_words_t limit = {.size = 0};
    const char *full = status == STINT_ERR_FULL
                           ? s_advise_limit (stint_client_cause (call->client), &limit)
                           : NULL;
    return command_fail (s_code (status), *hint ? hint : full, "%s",
                         *text ? text : stint_strerror (status));
}

int
command_pushed (const command_call_t *call, const char *group, stint_status_t status)
{
    static const struct {
        stint_error_cause_t cause;
        const char *hint;  //  What helps
    } hints [] = {
        {STINT_ERROR_GROUP_DRAINING,
         "details: stint status      resume: stint group resume GROUP"},
        {STINT_ERROR_STORE_MISSING, "save the tasks that it has: stint backup FILE"},
        {STINT_ERROR_DISK_STALLED, "check the disk on the broker's machine: dmesg"},
        {STINT_ERROR_DISK_SLOW, "wait longer for it: --timeout 5m"},
        {STINT_ERROR_DISK_FULL, "free space on it, then try again"},
        {STINT_ERROR_OLD_CLUSTER, "the brokers: stint cluster"},
        {STINT_ERROR_MANY_NEEDS, "as in: mem=16 for all tasks that need 9 to 16"},
        {STINT_ERROR_KEY_TASKS, MORE_TASKS ("key_tasks")},
        {STINT_ERROR_KEY_BYTES, MORE_TASKS ("key_bytes")},
        {STINT_ERROR_QUOTA, MORE_QUOTA},
        {STINT_ERROR_MAX_BYTES, MORE_TASKS ("max_bytes")},
        {STINT_ERROR_MAX_TASKS, MORE_TASKS ("max_tasks")},
        {STINT_ERROR_NONE, NULL}};
    if (status != STINT_ERR_FULL)
        return command_code (call, status);
    const char *text = stint_client_error (call->client);
    stint_error_cause_t cause = stint_client_cause (call->client);
    command_note_cause (call);
    size_t at = 0;
    while (hints [at].hint && hints [at].cause != cause)
        at++;
    stint_words_t limit = {.size = 0};
    if (!hints [at].hint)
        s_advise_limit (cause, &limit);
    else {
        stint_words_add (&limit, hints [at].hint);
        if (call->key_file && strstr (limit.text, " GROUP"))
            stint_words_add (&limit, "      for this, an access key needs --manage");
    }
    return command_fail (COMMAND_FULL, limit.size > 0 ? limit.text : NULL,
                         "no %s group \"%s\": %s",
                         at < 3 ? "task for" : "room for a task of", group,
                         *text ? text : stint_strerror (status));
}

const char *
command_find_user (void)
{
    const char *named = getenv ("STINT_USER");
    if (named && *named)
        return named;
    const struct passwd *entry = getpwuid (geteuid ());
    return entry && strlen (entry->pw_name) <= COMMAND_USER_MAX ? entry->pw_name : "";
}

bool
command_user (const char **name)
{
    *name = command_find_user ();
    if (strlen (*name) <= COMMAND_USER_MAX && stint_text_is_utf8 (stint_bytes_of (*name)))
        return true;
    command_fail (COMMAND_INPUT, "as in: STINT_USER=ann",
                  "$STINT_USER is a name of at most %d bytes of UTF-8", COMMAND_USER_MAX);
    return false;
}

const char *
command_separator (const char *text)
{
    bool tab = text && (strcasecmp (text, "tab") == 0 || strcmp (text, "\\t") == 0);
    return tab ? "\t" : text;
}

//  Returns true if a group has a batch with this name.

static bool
s_is_batch (const command_call_t *call, const char *group, const char *name)
{
    stint_bytes_t map;
    const stint_query_t query = {.what = "batches", .group = group, .name = name};
    return stint_wire_name_valid (stint_bytes_of (name))
           && stint_client_query (call->client, &query, &map) == STINT_OK
           && answer_count (map, FIELD_BATCHES) > 0;
}

static int
s_find_by_key (const command_call_t *call, const char *word, uint64_t *id)
{
    char group [2 * STINT_GROUP_MAX];
    char shown [4 * STINT_GROUP_MAX + 8];
    char hint [sizeof group + sizeof shown + 64];
    const char *key = strchr (word, '/') + 1;
    snprintf (group, sizeof group, "%.*s", (int) (key - 1 - word), word);
    stint_status_t status = stint_client_find_task (call->client, group, key, id);
    if (status != STINT_ERR_NOT_FOUND)
        return command_code (call, status);
    text_first_line (stint_bytes_of (key), STINT_GROUP_MAX, shown, sizeof shown);
    if (s_is_batch (call, group, key))
        snprintf (hint, sizeof hint, "a batch has this name: stint batch show %s/%s", group,
                  shown);
    else
        snprintf (hint, sizeof hint, "list the tasks that are kept: stint ls %s", group);
    return command_fail (COMMAND_INPUT, hint,
                         "no task of group \"%s\" has the --unique key \"%s\"", group,
                         shown);
}

int
command_task_number (const command_call_t *call, const char *word, uint64_t *id)
{
    if (strchr (word, '/'))
        return s_find_by_key (call, word, id);
    if (stint_text_number (stint_bytes_of (word), UINT64_MAX, id) && *id > 0)
        return COMMAND_OK;
    char shown [80];
    return command_fail (COMMAND_INPUT, "list them: stint ls", "\"%s\" is not a task id",
                         text_first_line (stint_bytes_of (word), 40, shown, sizeof shown));
}

int
command_task_numbers (command_call_t *call, uint64_t **ids)
{
    char **words = typed_tasks (call->words, &call->count);
    int code = COMMAND_OK;
    *ids = stint_make ((size_t) call->count + 1, sizeof **ids);
    for (int at = 0; at < call->count && code == COMMAND_OK; at++)
        code = command_task_number (call, words [at], &(*ids) [at]);
    free (words);
    if (code != COMMAND_OK)
        free (*ids);
    return code;
}

int
command_fail_no_task (const command_call_t *call, uint64_t id)
{
    static const char known [] = "no such task: ";
    const char *why = strstr (stint_client_error (call->client), known);
    command_note_cause (call);
    if (why) {
        why += strlen (known);
        const char *code = strstr (why, " (unknown)");
        return command_fail (COMMAND_INPUT, NULL, "there is no task %" PRIu64 ": %.*s", id,
                             (int) (code ? (size_t) (code - why) : strlen (why)), why);
    }
    return command_fail (
        COMMAND_INPUT,
        call->key_file ? "a key with the scope \"own\" sees only tasks that it has pushed"
                       : NULL,
        "there is no task %" PRIu64 ", or it was deleted", id);
}

int
command_fail_workers (const char *group)
{
    char hint [160];
    snprintf (hint, sizeof hint,
              "start a worker for commands: stint-worker %s --exec 'stint execute'", group);
    return command_fail (COMMAND_INPUT, hint,
                         "the workers of group \"%s\" do not run commands", group);
}

int
command_queried (const command_call_t *call, const stint_query_t *query,
                 stint_status_t status)
{
    if (status != STINT_OK)
        command_note_cause (call);
    if (status == STINT_ERR_NOT_FOUND && query->group)
        return command_fail (COMMAND_INPUT, "all groups: stint group list",
                             "there is no group \"%s\"", query->group);
    if (status == STINT_ERR_NOT_FOUND && query->task)
        return command_fail_no_task (call, query->task);
    return command_code (call, status);
}

int
command_query (command_call_t *call, const stint_query_t *query, stint_bytes_t *map)
{
    return command_queried (call, query, stint_client_query (call->client, query, map));
}

int
command_query_task (command_call_t *call, const char *word, stint_query_t *query,
                    stint_bytes_t *map)
{
    for (uint64_t before = 0;; before = query->task) {
        int code = command_task_number (call, word, &query->task);
        if (code == COMMAND_OK)
            code = command_query (call, query, map);
        if (code != COMMAND_OK || query->task == before || !strchr (word, '/')
            || !answer_is (*map, FIELD_STATE, "done"))
            return code;
    }
}

int
command_read_file (int file, const char *name, stint_bytes_t *payload)
{
    stint_writer_t all = {NULL, 0, 0};
    ssize_t got = 1;
    while (got > 0 && all.size <= STINT_PAYLOAD_MAX) {
        stint_writer_reserve (&all, READ_SIZE);
        got = read (file, all.data + all.size, all.capacity - all.size);
        if (got > 0)
            all.size += (size_t) got;
        else if (got < 0 && errno == EINTR)
            got = 1;
    }
    *payload = stint_writer_bytes (&all);
    if (got < 0)
        return command_fail (COMMAND_INPUT, NULL, "cannot read %s: %s", name,
                             strerror (errno));
    if (all.size > STINT_PAYLOAD_MAX)
        return command_fail (COMMAND_INPUT, "push its name instead of its contents",
                             "%s is too large: a payload has at most %zu MiB", name,
                             STINT_PAYLOAD_MAX >> 20);
    return COMMAND_OK;
}

bool
command_write_file (const char *name, stint_bytes_t bytes)
{
    FILE *file = fopen (name, "we");
    bool written = file && fwrite (bytes.data, 1, bytes.size, file) == bytes.size;
    return file && fclose (file) == 0 && written;
}

int
command_state (const char *name, stint_state_t *state)
{
    const char *names [STINT_BLOCKED];
    for (int at = 0; at < STINT_BLOCKED; at++) {
        names [at] = stint_state_name ((stint_state_t) (at + 1));
        if (strcmp (names [at], name) == 0) {
            *state = (stint_state_t) (at + 1);
            return COMMAND_OK;
        }
    }
    if (strcmp (name, FIELD_RETRYING) == 0)
        return command_fail (COMMAND_USAGE, "only stint ls and stint cancel select it",
                             "--state: retrying tasks have not ended; they are delayed or "
                             "ready");
    const char *near = text_nearest (name, names, STINT_BLOCKED, sizeof names [0]);
    if (near)
        return command_fail (COMMAND_USAGE, NULL,
                             "--state: \"%s\" is not a state; did you mean \"%s\"?", name,
                             near);
    return command_fail (COMMAND_USAGE,
                         "states: delayed blocked ready running done dead cancelled",
                         "--state: \"%s\" is not a state", name);
}

int
command_listed_state (command_call_t *call, const char *name, const char *group,
                      stint_state_t *state)
{
    if (strcmp (name, FIELD_RETRYING) != 0)
        return command_state (name, state);
    stint_bytes_t map;
    *state = (stint_state_t) STINT_RETRYING;
    int code =
        command_query (call, &(stint_query_t){.what = "groups", .group = group}, &map);
    if (code != COMMAND_OK || stint_compat_lists_retrying (map))
        return code;
    return command_fail (COMMAND_UNREACHABLE, "instead: stint ls --state delayed",
                         "the broker is too old to list retrying tasks");
}
