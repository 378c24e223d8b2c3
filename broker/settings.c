//  settings: the table of all settings of stint-broker, and their translation into options
//  SPDX-License-Identifier: MPL-2.0

#include "broker/settings.h"

#include "broker/auth/auth_keys.h"
#include "broker/cluster/discovery.h"
#include "broker/core/history/event.h"
#include "broker/core/state/group_note.h"
#include "broker/net/host_memory.h"
#include "broker/net/listen.h"
#include "broker/store/store_directory.h"
#include "common/net/stint_endpoint.h"
#include "common/net/stint_key.h"
#include "common/net/stint_peer.h"
#include "common/os/stint_exit.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COUNT STINT_OPTION_COUNT
#define SIZE STINT_OPTION_SIZE
#define SPAN STINT_OPTION_DURATION
#define TEXT STINT_OPTION_TEXT
#define NOTES 65536       //  Most running attempts with stored progress: up to 12 MB
#define WAITING_SHARE 16  //  Most of the memory budget for limits/waiting by default: 1/16

//  The settings of a group: group_defaults/NAME, and groups/GROUP/NAME without a default.

#define ARGUMENT_COUNT "COUNT"
#define ARGUMENT_SIZE "SIZE"
#define ARGUMENT_DURATION "TIME"
#define ARGUMENT_RATE "RATE"
#define ARGUMENT_PERCENT "PERCENT"
#define ARGUMENT_FLAG "yes|no"

#define GROUP_DEFAULT(name, kind, least, most, largest, preset, zero, column, example,     \
                      purpose)                                                             \
    {.path = "group_defaults/" #name,                                                      \
     .type = STINT_OPTION_##kind,                                                          \
     .initial = preset,                                                                    \
     .minimum = sizeof (zero) > 1 ? 0 : least,                                             \
     .maximum = most,                                                                      \
     .reloadable = true,                                                                   \
     .argument = ARGUMENT_##kind,                                                          \
     .help = sizeof (zero) > 1 ? purpose "; 0: " zero : purpose},
#define OF_GROUP(name, kind, least, most, ...)                                             \
    {.path = "groups/*/" #name,                                                            \
     .type = STINT_OPTION_##kind,                                                          \
     .minimum = least,                                                                     \
     .maximum = most,                                                                      \
     .argument = ARGUMENT_##kind,                                                          \
     .help = "as in group_defaults"},
#define NO_ROW(...)

//  Rows with these defaults are below
static_assert (STINT_HEARTBEAT_MS == 1000 && STINT_LIVENESS == 3, "see broker/heartbeat");

static const stint_option_t s_table [] = {
    {"config", STINT_OPTION_PATH, NULL, 0, 0, NULL, "config", 'c', NULL, false, "FILE",
     "also read settings from this file"},
    {"check-config", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "check-config", 0, NULL, false,
     NULL, "check the settings, print errors, and exit"},
    {"print-config", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "print-config", 0, NULL, false,
     NULL, "print all settings in configuration file format, and exit"},
    {"ephemeral", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "ephemeral", 0, NULL, false, NULL,
     "keep tasks and results in memory only"},
    {"leave-cluster", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "leave-cluster", 0, NULL,
     false, NULL, "run as a single broker on the store of a former cluster member"},
    {"restore", STINT_OPTION_PATH, NULL, 1, 0, NULL, "restore", 0, NULL, false, "FILE",
     "restore the store from this backup (-: standard input), and exit"},
    {"replace", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "replace", 0, NULL, false, NULL,
     "with --restore: replace a store that has tasks; the old store is kept in a "
     "subdirectory"},
    {"accept-loss", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "accept-loss", 0, NULL, false,
     NULL, "rebuild an incomplete store from the data that remains, and exit"},
    {"help", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "help", 'h', NULL, false, NULL,
     "print this help"},
    {"version", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "version", 'V', NULL, false, NULL,
     "print the version"},

    {"broker/listen", STINT_OPTION_LIST, NULL, 0, 0, NULL, "listen", 'l', NULL, false,
     "ENDPOINT", "endpoint to listen on; can be repeated"},
    {"broker/keys", STINT_OPTION_PATH, NULL, 1, 0, NULL, "keys", 0, NULL, false, "DIR",
     "directory of access keys for tcp connections; see stint help key"},
    {"broker/keys_from", STINT_OPTION_PATH, NULL, 1, 0, NULL, "keys-from", 0, NULL, false,
     "DIR", "import access keys from this read-only directory, such as a mounted secret"},
    {"broker/insecure", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "insecure", 0, NULL, false,
     NULL, "accept tcp connections without keys, on loopback addresses only"},
    {"broker/socket_group", STINT_OPTION_TEXT, NULL, 1, 64, NULL, "socket-group", 0, NULL,
     false, "GROUP",
     "Unix group that may use the broker's socket, in addition to its owner and root"},
    {"broker/cluster", STINT_OPTION_TEXT, NULL, 1, 0, NULL, "cluster", 0, NULL, false,
     "LIST", "comma-separated addresses of all cluster members; use the same list on each"},
    {"broker/heartbeat", SPAN, "1s", 100, 30000, NULL, "heartbeat", 0, NULL, false, "TIME",
     "heartbeat interval"},
    {"broker/liveness", COUNT, "3", 2, 100, NULL, "liveness", 0, NULL, false, "COUNT",
     "heartbeats that a client or worker may miss before it counts as lost"},
    {"broker/heartbeats", COUNT, "2000", 0, 1000000, NULL, NULL, 0, NULL, false, "COUNT",
     "maximum heartbeats per second in each direction; the interval grows to stay below "
     "it; 0: no limit"},
    {"broker/drain", SPAN, "5s", 0, STINT_YEAR_MS, NULL, "drain", 0, NULL, false, "TIME",
     "how long a graceful shutdown waits for running tasks"},
    {"broker/spin", STINT_OPTION_BOOLEAN, "yes", 0, 0, NULL, NULL, 0, NULL, false, NULL,
     "busy-poll for 0.2 ms between frequent messages, which lowers latency but uses more "
     "CPU time"},
    {"broker/direct_sockets", STINT_OPTION_BOOLEAN, "yes", 0, 0, NULL, NULL, 0, NULL, false,
     NULL, "let local peers bypass ZeroMQ over a Unix socket, which lowers latency"},
    {"broker/shared_memory", STINT_OPTION_BOOLEAN, "yes", 0, 0, NULL, NULL, 0, NULL, false,
     NULL,
     "pass large payloads of local peers in shared memory instead of through the socket"},

    {"store/dir", STINT_OPTION_PATH, NULL, 1, 0, NULL, "store", 0, NULL, false, "DIR",
     "directory for tasks and results"},
    {"store/sync", STINT_OPTION_CHOICE, "always", 0, 0, "always|interval|none", "sync", 0,
     NULL, false, "WHEN",
     "fsync policy: always (before a task is accepted), interval or none"},
    {"store/sync_interval", SPAN, "100ms", 1, 60000, NULL, NULL, 0, NULL, false, "TIME",
     "fsync interval, for sync = interval"},
    {"store/stall_after", SPAN, "5s", 100, STINT_YEAR_MS, NULL, NULL, 0, NULL, false,
     "TIME", "duration of a write after which the disk is reported as stalled"},
    {"store/size_max", SIZE, "64G", 1 << 20, 64 * STINT_TERA, NULL, NULL, 0, NULL, false,
     "SIZE", "maximum size of the store on disk; pushes are refused at half of this size"},

    {"limits/tasks", COUNT, "4000000", 1, 1000000000, NULL, NULL, 0, NULL, false, "COUNT",
     "maximum number of tasks, including ended ones; if set, also of reserved keys"},
    {"limits/groups", COUNT, "10000", 1, 1000000, NULL, NULL, 0, NULL, false, "COUNT",
     "maximum number of groups"},
    {"limits/batches", COUNT, "65536", 1, 10000000, NULL, NULL, 0, NULL, false, "COUNT",
     "maximum number of batches"},
    {"limits/producers", COUNT, "65536", 1, 10000000, NULL, NULL, 0, NULL, false, "COUNT",
     "maximum number of clients tracked to deduplicate resent pushes"},
    {"limits/schedules", COUNT, "10000", 1, 100000, NULL, NULL, 0, NULL, false, "COUNT",
     "maximum number of schedules"},
    {"limits/locks", COUNT, "10000", 1, 1000000, NULL, NULL, 0, NULL, false, "COUNT",
     "maximum number of locks, and of clients that hold or wait for one"},
    {"limits/sessions", COUNT, "16384", 1, 1000000, NULL, NULL, 0, NULL, false, "COUNT",
     "maximum number of connected clients and workers"},
    {"limits/memory_budget", SIZE, NULL, MEMORY_LEAST, 64 * STINT_TERA, NULL, NULL, 0, NULL,
     false, "SIZE",
     "memory limit for the whole broker; default: that of its cgroup, or of the machine"},
    {"limits/memory", SIZE, "256M", 1 << 20, 64 * STINT_TERA, NULL, "memory", 0, NULL,
     false, "SIZE", "memory limit for payloads and results"},
    {"limits/waiting", SIZE, "64M", 1 << 20, STINT_TERA, NULL, NULL, 0, NULL, false, "SIZE",
     "maximum data waiting to be written; pushes are refused above this size, and tasks "
     "stop starting above a quarter of it"},

    // clang-format off
    STINT_GROUP_SETTINGS (GROUP_DEFAULT, NO_ROW)
    STINT_GROUP_SETTINGS (OF_GROUP, NO_ROW)
    // clang-format on

    {"log/level", STINT_OPTION_CHOICE, "info", 0, 0, "error|warning|info|debug", "log", 0,
     NULL, true, "LEVEL", "error, warning, info or debug"},
};

//  Writes the default directory of the store for the present user.

static void
s_default_store (char *path, size_t size)
{
    const char *state = getenv ("XDG_STATE_HOME");
    const char *home = getenv ("HOME");
    if (state && *state)
        snprintf (path, size, "%s/stint", state);
    else if (home && *home && geteuid () != 0)
        snprintf (path, size, "%s/.local/state/stint", home);
    else
        snprintf (path, size, "/var/lib/stint");
}

stint_config_t *
settings_new (void)
{
    char store [4096], keys [4096];
    stint_endpoint_t endpoint;
    stint_config_t *config =
        stint_config_new (s_table, sizeof s_table / sizeof s_table [0]);
    s_default_store (store, sizeof store);
    stint_endpoint_default (&endpoint);
    stint_config_set_default (config, "store/dir", store);
    if (stint_key_folder (keys, sizeof keys))
        stint_config_set_default (config, "broker/keys", keys);
    stint_config_set_default (config, "broker/listen", endpoint.address);
    return config;
}

//  Loads the broker's own key.

static stint_status_t
s_load_own (const char *folder, stint_key_t *key, char *error, size_t error_size)
{
    char file [4096];
    snprintf (file, sizeof file, "%s/" AUTH_KEYS_OWN, folder);
    return stint_key_load (key, file, error, error_size);
}

bool
settings_passes_over_key (const broker_options_t *options, char *listen, size_t size)
{
    char error [512];
    stint_key_t key;
    for (size_t index = 0; index < options->endpoint_count; index++) {
        if (listen_is_tcp (options->endpoints [index]))
            return false;
    }
    if (!options->keys || s_load_own (options->keys, &key, error, sizeof error) != STINT_OK)
        return false;
    snprintf (listen, size, "%s", key.listen);
    return listen [0] != 0;
}

const char *
settings_misses_clients (const stint_config_t *config)
{
    const char *told = getenv ("STINT_BROKER");
    stint_endpoint_t clients;
    if (!told || !*told || stint_config_given (config, "broker/listen"))
        return NULL;
    if (stint_endpoint_find (&clients, NULL, NULL) != STINT_OK)
        return told;
    for (size_t at = 0; at < stint_config_list_size (config, "broker/listen"); at++) {
        const char *own = stint_config_list_at (config, "broker/listen", at);
        const char *found = strstr (clients.address, own);
        if (found && (!found [strlen (own)] || found [strlen (own)] == ','))
            return NULL;
    }
    return told;
}

void
settings_listen_by_key (stint_config_t *config)
{
    char error [512];
    stint_key_t key;
    const char *option =
        stint_config_text (config, "broker/keys_from") ? "broker/keys_from" : "broker/keys";
    const char *folder = stint_config_text (config, option);
    if (!folder || stint_config_given (config, "broker/listen"))
        return;
    stint_status_t status = s_load_own (folder, &key, error, sizeof error);
    if (status == STINT_OK && key.listen [0])
        stint_config_set_default (config, "broker/listen", key.listen);
    else if (status != STINT_OK && status != STINT_ERR_NOT_FOUND) {
        //  The error of a closed directory would name a file that may not even exist
        if (access (folder, X_OK) != 0)
            directory_tell_owner (folder, error, sizeof error);
        stint_config_add_fault (config, option, error);
    }
}

static uint64_t
s_number (const stint_config_t *config, const char *path)
{
    return (uint64_t) stint_config_number (config, path);
}

//  Reads the settings of a group from one section of the configuration.

static record_settings_t
s_settings (const stint_config_t *config, const char *section)
{
    record_settings_t settings = {.paused = 0};
    for (size_t index = 0; index < RECORD_SETTINGS; index++) {
        if (group_note_setting (index))
            continue;
        char path [256];
        snprintf (path, sizeof path, "%s/%s", section, record_setting_table [index].name);
        settings.list [index] = s_number (config, path);
    }
    return settings;
}

record_settings_t
settings_defaults (const stint_config_t *config)
{
    return s_settings (config, "group_defaults");
}

state_presets_t
settings_presets (const stint_config_t *config)
{
    return (state_presets_t){!stint_config_given (config, "group_defaults/keep_results"),
                             !stint_config_given (config, "group_defaults/keep_dead")};
}

static broker_group_t
s_group (const stint_config_t *config, const char *name)
{
    char section [128];
    snprintf (section, sizeof section, "groups/%s", name);
    return (broker_group_t){name, s_settings (config, section)};
}

static state_limits_t
s_limits (const stint_config_t *config, bool ephemeral)
{
    state_limits_t limits = {
        .tasks = (uint32_t) s_number (config, "limits/tasks"),
        .groups = (uint32_t) s_number (config, "limits/groups"),
        .batches = (uint32_t) s_number (config, "limits/batches"),
        .producers = (uint32_t) s_number (config, "limits/producers"),
        .schedules = (uint32_t) s_number (config, "limits/schedules"),
        .locks = (uint32_t) s_number (config, "limits/locks"),
        .sessions = (uint32_t) s_number (config, "limits/sessions"),
        .notes = NOTES,
        .pasts = STATE_PASTS,
        .events = EVENTS_MAX,
        .heartbeat_ms = (uint32_t) s_number (config, "broker/heartbeat"),
        .liveness = (uint32_t) s_number (config, "broker/liveness"),
        .heartbeats_max = (uint32_t) s_number (config, "broker/heartbeats"),
        .waiting_max = s_number (config, "limits/waiting"),
        //  Half, to leave space for records copied forward and pages not yet reusable
        .store_max = ephemeral ? 0 : s_number (config, "store/size_max") / 2,
        .memory_max = ephemeral ? UINT64_MAX : s_number (config, "limits/memory"),
        .defaults = settings_defaults (config),
        .presets = settings_presets (config),
    };
    uint64_t budget = s_number (config, "limits/memory_budget");
    budget = budget ? budget : host_memory_limit ("");
    if (stint_config_given (config, "limits/tasks"))
        limits.keys = limits.tasks;
    if (!stint_config_given (config, "limits/waiting")
        && limits.waiting_max > budget / WAITING_SHARE)
        limits.waiting_max = budget / WAITING_SHARE;
    memory_budget_set (&limits, budget);
    return limits;
}

broker_options_t
settings_options (const stint_config_t *config)
{
    bool ephemeral = stint_config_boolean (config, "ephemeral");
    size_t endpoints = stint_config_list_size (config, "broker/listen");
    size_t groups = stint_config_names (config, "groups");
    const char **listen = calloc (endpoints + 1, sizeof *listen);
    broker_group_t *named = calloc (groups + 1, sizeof *named);
    assert (listen && named);
    for (size_t index = 0; index < endpoints; index++)
        listen [index] = stint_config_list_at (config, "broker/listen", index);
    for (size_t index = 0; index < groups; index++)
        named [index] = s_group (config, stint_config_name (config, "groups", index));
    return (broker_options_t){
        .limits = s_limits (config, ephemeral),
        .store = {.engine = ephemeral ? &store_memory : &store_lmdb,
                  .directory = ephemeral ? NULL : stint_config_text (config, "store/dir"),
                  .size_max = s_number (config, "store/size_max"),
                  .sync = (store_sync_t) stint_config_choice (config, "store/sync"),
                  .sync_interval_ms = stint_config_number (config, "store/sync_interval")},
        .endpoints = listen,
        .endpoint_count = endpoints,
        .keys = stint_config_text (config, "broker/keys"),
        .insecure = stint_config_boolean (config, "broker/insecure"),
        .socket_group = stint_config_text (config, "broker/socket_group"),
        .cluster = stint_config_text (config, "broker/cluster"),
        .leaves_cluster = stint_config_boolean (config, "leave-cluster"),
        .groups = named,
        .group_count = groups,
        .drain_ms = stint_config_number (config, "broker/drain"),
        .spins = stint_config_boolean (config, "broker/spin"),
        .no_direct = !stint_config_boolean (config, "broker/direct_sockets"),
        .no_memory = !stint_config_boolean (config, "broker/shared_memory"),
    };
}

void
settings_clear (broker_options_t *options)
{
    free ((void *) (uintptr_t) options->endpoints);
    free ((void *) (uintptr_t) options->groups);
    *options = (broker_options_t){0};
}

bool
settings_cluster_key (const broker_options_t *options, stint_key_t *key, char *error,
                      size_t error_size, int *code)
{
    discovery_t discovery;
    if (!discovery_read_list (&discovery, options->cluster, error, error_size))
        *code = STINT_PROGRAM_USAGE;
    bool away = false;
    for (uint32_t index = 0; index < discovery.count; index++)
        away |= !listen_is_local (discovery.list [index])
                && listen_is_tcp (discovery.list [index]);
    if (*code || !away)
        return false;
    char file [4096];
    snprintf (file, sizeof file, "%s/" AUTH_KEYS_OWN, options->keys);
    char fault [512];
    if (stint_key_load (key, file, fault, sizeof fault) != STINT_OK) {
        snprintf (error, error_size,
                  "a cluster on several machines needs a directory of keys that all of its "
                  "brokers share: %s (stint key makes one)",
                  fault);
        *code = STINT_PROGRAM_CONFIG;
    }
    return *code == 0;
}
