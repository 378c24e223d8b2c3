//  stint-broker: the main function: options, signals and exit codes
//  SPDX-License-Identifier: MPL-2.0

#include "broker/auth/auth_import.h"
#include "broker/backup/restore.h"
#include "broker/cluster/cluster.h"
#include "broker/cluster/hard_state_file.h"
#include "broker/cluster/raft/replica.h"
#include "broker/cluster/standby.h"
#include "broker/core/core.h"
#include "broker/net/host.h"
#include "broker/net/listen.h"
#include "broker/net/socket_file.h"
#include "broker/service.h"
#include "broker/settings.h"
#include "broker/store/store_cow.h"
#include "broker/store/store_directory.h"
#include "broker/store/store_network.h"
#include "broker/store/store_watchdog.h"
#include "common/net/stint_key_news.h"
#include "common/os/stint_exit.h"
#include "common/os/stint_log.h"
#include "common/os/stint_process.h"
#include "common/os/stint_say.h"

#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#define OWN_FILES 64         //  Open files of the broker besides connections
#define OWN_DATA (80 << 20)  //  Writable address space at the start, besides connections
#define SESSION_DATA 3072    //  The same for each of limits/sessions
#define QUICK_LOOKUP_MS 200  //  Time after which a broker without an address answers probes

#define USAGE_HEAD                                                                         \
    "usage: stint-broker [--store DIR | --ephemeral] [--listen ENDPOINT ...] [flags]\n\n"  \
    "Queues tasks in named groups, dispatches them to workers and stores their\n"          \
    "results. By default the broker serves only the current user on this machine.\n\n"     \
    "    stint-broker &\n"                                                                 \
    "    stint-broker --store /srv/stint --listen ipc:///srv/stint.sock\n"                 \
    "    stint-broker --config broker.cfg --check-config\n\n"

//  The state of the control function.

typedef struct {
    int argc;                 //  Number of arguments
    char **argv;              //  Arguments, read again at a reload
    stint_config_t *config;   //  Configuration at the start; the broker borrows its texts
    stint_config_t *latest;   //  Last configuration that was reloaded; null: none
    service_t service;        //  Signals and systemd
    bool draining;            //  A first signal to stop was received
    listen_options_t listen;  //  Where a standby listens
    standby_t *standby;       //  Answers clients while this broker does not lead; or null
} s_main_t;

//  Adds a fault for each invalid endpoint. Otherwise the fault would show only after
//  opening the store, and libzmq would take a port modulo 65536.

static void
s_check_endpoints (stint_config_t *config)
{
    char fault [512];
    const char *group = stint_config_text (config, "broker/socket_group");
    for (size_t at = 0; at < stint_config_list_size (config, "broker/listen"); at++) {
        const char *endpoint = stint_config_list_at (config, "broker/listen", at);
        const char *unshared = group ? socket_file_share_fault (endpoint, group) : NULL;
        if (unshared) {
            snprintf (fault, sizeof fault, "\"%.64s\" for %.128s: %s", group, endpoint,
                      unshared);
            stint_config_add_fault (config, "broker/socket_group", fault);
            group = NULL;
        }
        if (listen_is_endpoint (endpoint))
            continue;
        snprintf (fault, sizeof fault, "cannot listen on \"%.128s\": " LISTEN_ENDPOINTS,
                  endpoint);
        stint_config_add_fault (config, "broker/listen", fault);
    }
}

//  Reads all settings from file, environment and flags.

static stint_config_t *
s_load (int argc, char **argv)
{
    stint_config_t *config = settings_new ();
    stint_config_load_environment (config);
    stint_config_load_flags (config, argc, argv);
    const char *file = stint_config_text (config, "config");
    stint_config_load_file (config, file ? file : "/etc/stint/broker.zpl", file != NULL);
    for (size_t index = 0; index < stint_config_names (config, "groups"); index++) {
        const char *name = stint_config_name (config, "groups", index);
        if (!stint_wire_name_valid (stint_bytes_of (name)))
            stint_config_add_fault (config, "config",
                                    "a group's name is 1 to 64 letters, digits, '.', '_' "
                                    "and '-', not beginning with '.' or '-'");
    }
    if (stint_config_text (config, "broker/cluster") && !replica_available)
        stint_config_add_fault (
            config, "broker/cluster",
            "this broker was built without libraft, so it cannot join a "
            "cluster; install libraft and run make again");
    else if (stint_config_text (config, "broker/cluster") && !replica_knows_library ())
        stint_config_add_fault (
            config, "broker/cluster",
            "the installed libraft differs from the release 0.22.1 in a way "
            "that the broker cannot use; install that release");
    if (stint_config_text (config, "broker/cluster")
        && stint_config_boolean (config, "ephemeral"))
        stint_config_add_fault (
            config, "ephemeral",
            "a broker of a cluster needs a store; leave --ephemeral out");
    if (stint_config_text (config, "restore") && stint_config_boolean (config, "ephemeral"))
        stint_config_add_fault (config, "ephemeral",
                                "a restore makes a store; leave --ephemeral out");
    if (stint_config_boolean (config, "replace") && !stint_config_text (config, "restore"))
        stint_config_add_fault (config, "replace", "it requires --restore FILE");
    if (stint_config_boolean (config, "accept-loss")
        && (stint_config_text (config, "restore")
            || stint_config_boolean (config, "ephemeral")))
        stint_config_add_fault (config, "accept-loss",
                                "it cannot be combined with --restore or --ephemeral");
    if (stint_config_text (config, "broker/keys_from")
        && !stint_config_text (config, "broker/keys"))
        stint_config_add_fault (config, "broker/keys_from",
                                "it needs a directory to import into; set $STINT_KEYS");
    if (stint_config_faults (config) == 0)
        settings_listen_by_key (config);
    s_check_endpoints (config);
    return config;
}

static int
s_tell_faults (const stint_config_t *config)
{
    for (size_t index = 0; index < stint_config_faults (config); index++)
        stint_say ("stint-broker: %s", stint_config_fault (config, index));
    return stint_config_exit_code (config);
}

//  ---------------------------------------------------------------------------------
//  Keys from a read-only directory

//  Applies the changes in the directory of --keys-from. Returns false after logging an
//  error.

static bool
s_import_keys (const s_main_t *self)
{
    char error [1024];
    const char *source = stint_config_text (self->config, "broker/keys_from");
    if (!source
        || auth_import (source, stint_config_text (self->config, "broker/keys"), error,
                        sizeof error))
        return true;
    stint_log (STINT_LOG_ERROR, "key.not_imported", stint_field_text ("why", error));
    return false;
}

static void
s_watch_keys (s_main_t *self)
{
    const char *source = stint_config_text (self->config, "broker/keys_from");
    if (!source || service_watch_folder (&self->service, source) || errno == ENOENT)
        return;
    const char *why = strerror (errno);
    stint_log (STINT_LOG_WARNING, "keys.unwatched", stint_field_text ("folder", source),
               stint_field_text ("why", why),
               stint_field_text ("do", "send SIGHUP after a change of these keys"));
}

//  ---------------------------------------------------------------------------------
//  Signals

static void
s_on_change (const char *path, const char *before, const char *after, bool reloadable,
             void *argument)
{
    (void) argument;
    if (reloadable)
        stint_log (STINT_LOG_INFO, "config.changed", stint_field_text ("path", path),
                   stint_field_text ("before", before ? before : ""),
                   stint_field_text ("after", after ? after : ""));
}

static void
s_on_restart (const char *path, const char *before, const char *after, bool reloadable,
              void *argument)
{
    (void) argument;
    if (!reloadable)
        stint_log (STINT_LOG_ERROR, "config.needs_restart", stint_field_text ("path", path),
                   stint_field_text ("running", before ? before : ""),
                   stint_field_text ("file", after ? after : ""),
                   stint_field_text ("do", "restart to apply"));
}

//  Logs why a changed configuration cannot be applied. Returns false when it can.

static bool
s_refuse_reload (const stint_config_t *before, const stint_config_t *config)
{
    size_t faults = stint_config_faults (config);
    for (size_t index = 0; index < faults; index++)
        stint_log (STINT_LOG_ERROR, "config.fault",
                   stint_field_text ("what", stint_config_fault (config, index)));
    size_t restarts =
        faults ? 0 : stint_config_compare (before, config, s_on_restart, NULL);
    if (faults || restarts)
        stint_log (STINT_LOG_ERROR, "config.kept",
                   stint_field_text ("why", faults ? "nothing was changed: see the faults"
                                                   : "nothing was changed: there are "
                                                     "settings that need a restart"));
    return faults || restarts;
}

//  Applies a changed configuration, if it has no fault and no change needs a restart.

static void
s_reload (s_main_t *self, broker_t *broker)
{
    const stint_config_t *before = self->latest ? self->latest : self->config;
    stint_config_t *config = s_load (self->argc, self->argv);
    if (s_refuse_reload (before, config)) {
        stint_config_destroy (&config);
        return;
    }
    stint_config_compare (before, config, s_on_change, NULL);
    record_settings_t defaults = settings_defaults (config);
    if (broker)
        broker_set_defaults (broker, &defaults, settings_presets (config));
    stint_log_set_level (stint_log_level (stint_config_text (config, "log/level")));
    stint_log (STINT_LOG_INFO, "config.reloaded");
    stint_config_destroy (&self->latest);
    self->latest = config;
}

static broker_command_t
s_control (broker_t *broker, void *argument)
{
    s_main_t *self = argument;
    int number = service_next (&self->service, broker);
    if (service_folder_changed (&self->service) || number == SIGHUP)
        s_import_keys (self);
    if (number == 0)
        return BROKER_GO_ON;
    if (number == SIGHUP) {
        service_tell (&self->service, "RELOADING=1", broker);
        s_reload (self, broker);
        service_tell (&self->service, "READY=1", broker);
        return BROKER_RELOAD;
    }
    if (number == SIGUSR1 && broker) {
        totals_t totals = broker_totals (broker);
        stint_log (STINT_LOG_INFO, "broker.state",
                   stint_field_number ("tasks", totals.tasks),
                   stint_field_number ("running", totals.running),
                   stint_field_number ("orphans", totals.orphans),
                   stint_field_number ("workers", totals.workers),
                   stint_field_number ("sessions", totals.sessions),
                   stint_field_number ("adopted", totals.adopted),
                   stint_field_number ("stale", totals.stale),
                   stint_field_number ("lost", totals.lost),
                   stint_field_number ("malformed", totals.malformed),
                   stint_field_number ("forgotten", totals.forgotten));
        return BROKER_GO_ON;
    }
    if (number == SIGUSR1)
        return BROKER_GO_ON;
    service_tell (&self->service, "STOPPING=1", broker);
    if (self->draining)
        return BROKER_STOP;
    self->draining = true;
    return BROKER_DRAIN;
}

//  ---------------------------------------------------------------------------------

static void
s_say_ready (const broker_t *broker, const broker_options_t *options)
{
    for (size_t index = 0; index < options->endpoint_count; index++) {
        if (options->insecure && strncmp (broker_endpoint (broker, index), "tcp", 3) == 0)
            stint_log (STINT_LOG_WARNING, "broker.insecure",
                       stint_field_text ("endpoint", broker_endpoint (broker, index)),
                       stint_field_text ("why", "no keys: every user of this machine may "
                                                "run programs on the workers"));
        stint_log (
            STINT_LOG_INFO, "broker.ready", stint_field_text ("version", STINT_VERSION),
            stint_field_text ("endpoint", broker_endpoint (broker, index)),
            stint_field_text ("store",
                              options->store.directory ? options->store.directory : "none"),
            stint_field_number ("tasks", broker_totals (broker).tasks),
            stint_field_number ("running", broker_totals (broker).orphans));
    }
}

//  Raises glibc's thresholds for returning memory. Messages of a hundred kilobytes are
//  allocated and freed all the time. By default, glibc returns their pages each time and
//  requests new ones, which the kernel clears: a third of all page faults under load. With
//  these thresholds it keeps at most this much memory in each arena.

static void
s_keep_pages (void)
{
#ifdef M_TRIM_THRESHOLD
    mallopt (M_TRIM_THRESHOLD, 8 << 20);
    mallopt (M_MMAP_THRESHOLD, 4 << 20);
#endif
}

//  Logs settings that may be mistakes but do not keep the broker from serving.

static void
s_warn (const stint_config_t *config, const broker_options_t *options, uint64_t files)
{
    const char *clients = settings_misses_clients (config);
    if (clients)
        stint_log (
            STINT_LOG_WARNING, "broker.elsewhere",
            stint_field_text ("why", "$STINT_BROKER points clients to another endpoint"),
            stint_field_text ("STINT_BROKER", clients),
            stint_field_text ("do", "unset STINT_BROKER, or give --listen with an "
                                    "endpoint in it"));
    if (files < options->limits.sessions + (uint64_t) OWN_FILES)
        stint_log (STINT_LOG_WARNING, "broker.few_files",
                   stint_field_number ("files", files),
                   stint_field_number ("sessions", options->limits.sessions),
                   stint_field_text ("do", "raise ulimit -Hn (LimitNOFILE) if so many are "
                                           "to connect"));
    if (options->store.directory && directory_is_open (options->store.directory))
        stint_log (STINT_LOG_WARNING, "store.open_to_all",
                   stint_field_text ("store", options->store.directory),
                   stint_field_text ("why", "any user can replace the store"),
                   stint_field_text ("do", "chmod o-w"));
    char listen [STINT_ENDPOINT_MAX + 1];
    if (settings_passes_over_key (options, listen, sizeof listen))
        stint_log (STINT_LOG_WARNING, "broker.local_only",
                   stint_field_text (
                       "why", "the broker has a key for remote access, but --listen or "
                              "the configuration has no tcp endpoint"),
                   stint_field_text ("do", "also listen on this endpoint"),
                   stint_field_text ("listen", listen));
    const char *network =
        options->store.directory ? store_network (options->store.directory) : NULL;
    if (network)
        stint_log (STINT_LOG_WARNING, "store.on_network",
                   stint_field_text ("store", options->store.directory),
                   stint_field_text ("type", network),
                   stint_field_text ("why", "file locks and fsync may be unreliable there"),
                   stint_field_text ("do", "choose a directory on a local disk"));
}

//  Returns true when there is enough address space for the tables. Under a limit of address
//  space, the table of keys may be no larger than that of tasks.

static bool
s_has_space (state_limits_t *limits)
{
    if (limits->keys > limits->tasks && !host_has_space (2 * core_size (limits), false))
        limits->keys = limits->tasks;
    size_t bytes = core_size (limits);
    size_t data = OWN_DATA + limits->sessions * (size_t) SESSION_DATA;
    if (host_has_space (bytes, false) && host_has_space (data, true))
        return true;
    if (host_has_space (bytes, false)) {
        stint_say ("stint-broker: no room for %zu MB of stacks and small tables; raise "
                   "LimitDATA (ulimit -d)",
                   data >> 20);
        return false;
    }
    fprintf (stderr,
             "stint-broker: no address space for the tables, %zu MB, of which only what is "
             "used takes memory; lower limits/tasks (%u), or raise ulimit -v\n",
             bytes >> 20, limits->tasks);
    return false;
}

//  Ends the membership of a store that leaves its cluster, before its broker accepts tasks.
//  As a member again, it would have to delete them: the other brokers have other blocks.
//  Returns an exit code.

static int
s_leave_cluster (const broker_options_t *options)
{
    const char *directory = options->store.directory;
    bool leaves = options->leaves_cluster && directory && !options->store.cluster;
    int rc = leaves ? hard_state_remove (directory) : 0;
    if (rc == 0 || rc == ENOENT)
        return 0;
    stint_say ("stint-broker: store %s cannot leave its cluster: %s", directory,
               strerror (rc));
    return STINT_PROGRAM_FILE;
}

//  Serves until the broker stops, or another one of the cluster leads. Returns the exit
//  code, or BROKER_REPLACED.

static int
s_serve_clients (s_main_t *self, const broker_options_t *options, uint64_t files)
{
    char error [1024];
    int code = 0;
    broker_t *broker = broker_new (options, error, sizeof error, &code);
    if (!broker && options->store.cluster && !cluster_leads (options->store.cluster))
        return BROKER_REPLACED;
    if (!broker) {
        stint_say ("stint-broker: %s", error);
        return code;
    }
    if (self->latest) {
        record_settings_t defaults = settings_defaults (self->latest);
        broker_set_defaults (broker, &defaults, settings_presets (self->latest));
    }
    code = s_leave_cluster (options);
    if (!code) {
        s_say_ready (broker, options);
        s_warn (self->config, options, files);
        service_tell (&self->service, "READY=1", broker);
        code = broker_run (broker, self->service.file, s_control, self);
    }
    broker_destroy (&broker);
    return code;
}

//  Returns true when a store belongs to a cluster. A store that has left its cluster, or
//  waits for its first one, has a state without one.

static bool
s_has_joined (const char *directory, hard_state_t *hard_state)
{
    char error [1024];
    bool restart;
    return hard_state_read (directory, hard_state, NULL, &restart, error, sizeof error) < 0
           || hard_state->cluster;
}

//  Serves without other brokers.

static int
s_serve_alone (s_main_t *self, broker_options_t *options, uint64_t files)
{
    char error [1024];
    hard_state_t hard_state;
    options->jumps = options->leaves_cluster && options->store.directory
                     && s_has_joined (options->store.directory, &hard_state);
    if (options->store.directory
        && !hard_state_leave (&options->store, options->leaves_cluster, error,
                              sizeof error)) {
        stint_say ("stint-broker: %s", error);
        return STINT_PROGRAM_CONFIG;
    }
    if (options->keys)
        stint_key_news_remove (options->keys);
    return s_serve_clients (self, options, files);
}

//  Begins to answer clients as a standby, unless the broker does so already. Returns 0 or
//  an exit code.

static int
s_open_standby (s_main_t *self)
{
    char error [1024];
    int code = 0;
    if (self->standby)
        return 0;
    self->standby =
        standby_new (&self->listen, self->service.file, error, sizeof error, &code);
    if (self->standby) {
        service_tell (&self->service, "READY=1", NULL);
        stint_systemd_watch (&self->service.systemd, true);  //  s_restart may have ended it
    }
    else
        stint_say ("stint-broker: %s", error);
    return code;
}

//  Answers probes and signals while the broker waits for its name: see cluster_wait_fn. A
//  quick lookup opens no socket, so that a broker that then fails was never reported as
//  started.

static bool
s_await_name (void *argument, int file, const char *why, int *code)
{
    s_main_t *self = argument;
    struct pollfd items [] = {{file, POLLIN, 0}, {-1, POLLIN, 0}};
    if (!self->standby && poll (items, 1, QUICK_LOOKUP_MS) > 0)
        return true;
    int failure = s_open_standby (self);
    while (!failure && !self->draining) {
        if (items [0].revents)
            return true;
        items [1].fd = standby_fd (self->standby);
        poll (items, 2, -1);
        standby_answer (self->standby, why, NULL);
        s_control (NULL, self);
    }
    *code = failure;
    return false;
}

//  Follows the leader of a cluster until this broker leads or is told to stop. Meanwhile it
//  tells clients that it is a standby. Returns 0 or an exit code.

static int
s_stand_by (s_main_t *self, cluster_t *cluster)
{
    int code = s_open_standby (self);
    while (!code && !self->draining
           && !cluster_follow (cluster, standby_fd (self->standby))) {
        standby_answer (self->standby, cluster_standby_reason (cluster), cluster);
        s_control (NULL, self);
    }
    standby_destroy (&self->standby);
    return code;
}

//  Starts this program anew in the same process, so that no supervisor is needed.
//  Everything in memory is lost, as when the broker is killed. Returns when the program is
//  to end.

static void
s_restart (void *argument)
{
    s_main_t *self = argument;
    if (self->draining)
        return;
    stint_systemd_watch (&self->service.systemd, false);
    close_range (STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
    execv ("/proc/self/exe", self->argv);
}

//  Follows the leader of a cluster, and serves whenever this broker leads.

static int
s_serve_in_cluster (s_main_t *self, broker_options_t *options, uint64_t files)
{
    char error [1024];
    int code = 0;
    stint_key_t key;
    cluster_options_t cluster = {.list = options->cluster,
                                 .keys = options->insecure ? NULL : options->keys,
                                 .endpoints = options->endpoints,
                                 .endpoint_count = options->endpoint_count,
                                 .store = options->store,
                                 .limits = options->limits,
                                 .seed = options->seed,
                                 .restart = s_restart,
                                 .wait = s_await_name,
                                 .argument = self};
    self->listen = (listen_options_t){options->endpoints, options->endpoint_count,
                                      options->keys,      options->insecure,
                                      options->seed,      options->socket_group};
    if (settings_cluster_key (options, &key, error, sizeof error, &code))
        cluster.key = &key;
    options->store.cluster =
        code ? NULL : cluster_new (&cluster, error, sizeof error, &code);
    if (code && *error)
        stint_say ("stint-broker: %s", error);
    //  A leader that loses its place while it ends does not wait for another term
    while (code == 0 && !self->draining) {
        code = s_stand_by (self, options->store.cluster);
        if (code || self->draining)
            break;
        options->core = cluster_take_core (options->store.cluster);
        code = s_serve_clients (self, options, files);
        if (code != BROKER_REPLACED)
            break;
        //  A leader that stops has let another broker lead
        if (!self->draining)
            stint_log (STINT_LOG_WARNING, "broker.replaced",
                       stint_field_text ("now", "following the new leader"));
        code = 0;
    }
    standby_destroy (&self->standby);
    if (code == 0 && options->store.cluster)
        cluster_transfer_leadership (options->store.cluster);
    cluster_destroy (&options->store.cluster);
    return code;
}

static void
s_tell_loss (const restore_t *restore)
{
    char time [32];
    struct tm parts;
    time_t seconds = restore->written_at / 1000;
    if (restore->written_at > 0 && gmtime_r (&seconds, &parts)
        && strftime (time, sizeof time, "%FT%T", &parts))
        printf ("The last remaining change was written at %s.%03dZ.\n", time,
                (int) (restore->written_at % 1000));
    puts ("Later changes are lost: push those tasks again. Tasks that ended later run "
          "again.\n"
          "All locks are released. No task number or fencing token is used twice.");
}

//  Makes the store from a backup or an incomplete store, for a broker that is started
//  afterwards.

static int
s_restore (const stint_config_t *config, const broker_options_t *options)
{
    char error [1024];
    const char *directory = options->store.directory;
    hard_state_t hard_state;
    restore_t restore = {.file = stint_config_text (config, "restore"),
                         .replace = stint_config_boolean (config, "replace"),
                         .store = options->store,
                         .limits = &options->limits,
                         .seed = options->seed};
    restore.joined = s_has_joined (directory, &hard_state);
    if (!restore.file && options->leaves_cluster) {
        restore.joined = false;
        restore.store.epoch = hard_state.current_term;
    }
    int code = restore_store (&restore, error, sizeof error);
    if (code) {
        stint_say ("stint-broker: %s", error);
        return code;
    }
    if (!restore.file && !restore.aside [0]) {
        printf ("Store %s is complete. Start the broker without --accept-loss.\n",
                directory);
        return 0;
    }
    if (!restore.file)
        s_tell_loss (&restore);
    if (restore.aside [0])
        printf ("The earlier store is kept in %s.\n", restore.aside);
    printf ("Restored %llu task%s into %s. Start the broker as usual.\n",
            (unsigned long long) restore.tasks, restore.tasks == 1 ? "" : "s", directory);
    return 0;
}

static int
s_run (s_main_t *self)
{
    broker_options_t options = settings_options (self->config);
    if (!s_has_space (&options.limits)) {
        settings_clear (&options);
        return STINT_PROGRAM_CONFIG;
    }
    uint64_t files = host_raise_files ();
    if (getrandom (&options.seed, sizeof options.seed, 0) != sizeof options.seed)
        options.seed = (uint64_t) getpid ();
    options.store.seed = options.seed;
    if (stint_config_text (self->config, "restore")
        || stint_config_boolean (self->config, "accept-loss")) {
        int rc = s_restore (self->config, &options);
        settings_clear (&options);
        return rc;
    }
    s_watch_keys (self);
    if (!s_import_keys (self)) {
        settings_clear (&options);
        return STINT_PROGRAM_CONFIG;
    }
    options.store.watchdog = watchdog_new (
        options.store.directory, stint_config_number (self->config, "store/stall_after"));
    int code = options.cluster ? s_serve_in_cluster (self, &options, files)
                               : s_serve_alone (self, &options, files);
    watchdog_destroy (&options.store.watchdog);
    if (code == 0)
        stint_log (STINT_LOG_INFO, "broker.stopped",
                   stint_field_text (
                       "why", options.store.directory
                                  ? "shutdown requested; all accepted tasks are stored"
                                  : "shutdown requested; tasks were in memory only"));
    settings_clear (&options);
    stint_log_repeats (true);
    return code;
}

//  Continues when lock.mdb has no space. Otherwise ends the broker with a message. The log
//  takes no lock and allocates nothing, so a signal handler may use it.

static void
s_on_bus_error (int number, siginfo_t *fault, void *context)
{
    static atomic_flag busy = ATOMIC_FLAG_INIT;
    (void) number;
    (void) context;
    if (atomic_flag_test_and_set (&busy))
        return;  //  Another thread is in this handler; the access is repeated
    if (cow_detach_lock_table (fault->si_addr)) {
        atomic_flag_clear (&busy);
        return;
    }
    stint_log (
        STINT_LOG_ERROR, "store.failed",
        stint_field_text ("why", "a mapped file (data.mdb or lock.mdb) was truncated, "
                                 "or its disk has failed or is full"),
        stint_field_text (
            "do", "start the broker again; it checks whether the store is complete"));
    _exit (STINT_PROGRAM_FILE);
}

static int
s_serve (s_main_t *self)
{
    stint_log_start (stint_log_level (stint_config_text (self->config, "log/level")));
    s_keep_pages ();
    sigaction (SIGBUS,
               &(struct sigaction){.sa_sigaction = s_on_bus_error, .sa_flags = SA_SIGINFO},
               NULL);
    service_start (&self->service);
    stint_systemd_tell (&self->service.systemd, "", "Reading the store");
    int code = s_run (self);
    service_stop (&self->service);
    return code;
}

int
main (int argc, char **argv)
{
    stint_process_guard_fds ();
    s_main_t self = {
        .argc = argc, .argv = argv, .config = s_load (argc, argv), .service = {.file = -1}};
    int code = 0;
    if (stint_config_boolean (self.config, "help")) {
        fputs (USAGE_HEAD, stdout);
        stint_config_print_help (self.config, stdout);
    }
    else if (stint_config_boolean (self.config, "version"))
        puts ("stint-broker " STINT_VERSION);
    else if (stint_config_faults (self.config) > 0)
        code = s_tell_faults (self.config);
    else if (stint_config_positionals (self.config) > 0) {
        stint_say ("stint-broker: what is \"%s\"? only flags are accepted; to read a "
                   "configuration file, use --config FILE",
                   stint_config_positional (self.config, 0));
        code = STINT_PROGRAM_USAGE;
    }
    else if (stint_config_boolean (self.config, "print-config"))
        stint_config_print (self.config, stdout);
    else if (!stint_config_boolean (self.config, "check-config"))
        code = s_serve (&self);
    if (code == 0)
        code = stint_config_end_print ("stint-broker");
    stint_config_destroy (&self.latest);
    stint_config_destroy (&self.config);
    return code;
}
