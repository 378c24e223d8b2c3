//  stint_key: key files for the authentication of brokers, clients and workers
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_key.h"
#include "common/net/stint_socket.h"

#include "common/config/stint_config.h"
#include "common/containers/stint_memory.h"
#include "common/net/stint_brokers.h"
#include "common/os/stint_folder.h"
#include "common/os/stint_secret.h"
#include "common/os/stint_write.h"
#include "common/proto/stint_wire.h"
#include "common/text/stint_path.h"
#include "common/text/stint_units.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#define HALF (STINT_KEY_SIZE - 1)
#define OWNER_PART 9  //  Bytes that an owner has behind the name of its key: ".4f1a9c07"

#define MOUNT_ADVICE                                                                       \
    "give it mode 0440 and a group of this process (in Kubernetes: defaultMode and "       \
    "fsGroup)"

#define ROW(path, type, least, most, argument, help)                                       \
    {                                                                                      \
        path, STINT_OPTION_##type, NULL, least, most, NULL, NULL, 0, NULL, false,          \
            argument, help                                                                 \
    }

static const stint_option_t s_table [] = {
    ROW ("key/name", TEXT, 1, STINT_KEY_NAME_MAX, "NAME", "name of the key"),
    {"key/role", STINT_OPTION_CHOICE, "client", 0, 0,
     "client|worker|operator|broker|viewer", NULL, 0, NULL, false, "ROLE",
     "role of the key"},
    ROW ("key/broker", TEXT, 1, STINT_BROKERS_SIZE - 1, "ENDPOINT",
         "endpoint of the broker"),
    ROW ("key/listen", TEXT, 1, STINT_ENDPOINT_MAX, "ENDPOINT", "where the broker listens"),
    ROW ("key/push", TEXT, 0, STINT_KEY_NAMES_MAX, "GROUPS", "groups that it may push to"),
    ROW ("key/serve", TEXT, 0, STINT_KEY_NAMES_MAX, "GROUPS", "groups that it may serve"),
    ROW ("key/manage", TEXT, 0, STINT_KEY_NAMES_MAX, "GROUPS", "groups that it may manage"),
    ROW ("key/see", TEXT, 0, STINT_KEY_NAMES_MAX, "GROUPS",
         "groups that it may see without changing anything"),
    {"key/scope", STINT_OPTION_CHOICE, "all", 0, 0, "all|own", NULL, 0, NULL, false,
     "SCOPE", "which tasks the key may see, cancel and retry"},
    ROW ("key/max_tasks", COUNT, 0, INT64_MAX, "COUNT",
         "maximum number of unfinished tasks"),
    ROW ("key/max_bytes", SIZE, 0, INT64_MAX, "SIZE",
         "maximum bytes of unfinished tasks and their steps"),
    ROW ("key/max_connections", COUNT, 0, INT64_MAX, "COUNT",
         "maximum concurrent connections"),
    ROW ("curve/public-key", TEXT, HALF, HALF, "KEY", "public key"),
    ROW ("curve/secret-key", TEXT, HALF, HALF, "KEY", "secret key"),
    ROW ("curve/former-key", TEXT, HALF, HALF, "KEY", "previous public key"),
    ROW ("curve/broker-key", TEXT, HALF, HALF, "KEY", "public key of the broker"),
};

//  The member of stint_key_t that holds each text of a key file.

static const struct {
    const char *path;
    size_t offset;
    size_t size;
} s_texts [] = {
#define MEMBER(path, name)                                                                 \
    {                                                                                      \
        path, offsetof (stint_key_t, name), sizeof ((stint_key_t *) NULL)->name            \
    }
    MEMBER ("key/name", name),
    MEMBER ("key/broker", broker),
    MEMBER ("key/listen", listen),
    MEMBER ("key/push", push),
    MEMBER ("key/serve", serve),
    MEMBER ("key/manage", manage),
    MEMBER ("key/see", see),
    MEMBER ("curve/public-key", public_key),
    MEMBER ("curve/secret-key", secret_key),
    MEMBER ("curve/former-key", former_key),
    MEMBER ("curve/broker-key", broker_key),
#undef MEMBER
};

#define TEXTS (sizeof s_texts / sizeof s_texts [0])

static bool
s_is_half (const char *text)
{
    uint8_t key [32];
    return zmq_z85_decode (key, text) != NULL;
}

bool
stint_key_is_list (const char *text)
{
    static const char between [] = ", \t";
    for (text += strspn (text, between); *text; text += strspn (text, between)) {
        size_t size = strcspn (text, between);
        bool open = text [size - 1] == '*';
        stint_bytes_t name = {(const uint8_t *) text, size - open};
        if (!(open && name.size == 0) && !stint_wire_name_valid (name))
            return false;
        text += size;
    }
    return true;
}

stint_key_groups_t
stint_key_groups (const stint_key_t *self)
{
    static const stint_key_groups_t usual [] = {[STINT_ROLE_CLIENT] = {"*", "", "", ""},
                                                [STINT_ROLE_WORKER] = {"", "*", "", ""},
                                                [STINT_ROLE_OPERATOR] = {"*", "*", "*", ""},
                                                [STINT_ROLE_BROKER] = {"", "", "", ""},
                                                [STINT_ROLE_VIEWER] = {"", "", "", "*"}};
    if (self->listed || self->push [0] || self->serve [0] || self->manage [0]
        || self->see [0])
        return (stint_key_groups_t){self->push, self->serve, self->manage, self->see};
    return usual [self->role];
}

//  Checks a list of brokers. Returns null, or a description of the error, which it writes
//  into error.

static const char *
s_fault_of_brokers (const char *text, char *error, size_t size)
{
    stint_brokers_t brokers;
    const char *item = text;
    stint_brokers_start (&brokers, text);
    const char *fault = stint_brokers_fault (&brokers, &item);
    snprintf (error, size, "\"%.100s\" %s", item, fault ? fault : "");
    stint_brokers_stop (&brokers);
    return fault ? error : NULL;
}

//  Checks a text of a key file. Returns null if the text is valid, or else a description of
//  the error, which may be written into `error`.

static const char *
s_fault_of (const char *path, const char *text, char *error, size_t size)
{
    if (strncmp (path, "curve/", 6) == 0)
        return s_is_half (text) ? NULL : "it is not a CURVE key";
    if (strcmp (path, "key/name") == 0)
        return stint_wire_name_valid (stint_bytes_of (text)) ? NULL
                                                             : "it is not a valid name";
    if (strcmp (path, "key/broker") == 0)
        return s_fault_of_brokers (text, error, size);
    if (strcmp (path, "key/listen") == 0)
        return strpbrk (text, "\"' \t") ? "it is not an endpoint" : NULL;
    return stint_key_is_list (text) ? NULL
                                    : "it is not a list of groups, such as: thumbs, etl-*";
}

//  Returns true for a text that names no group, such as "" or " ".

static bool
s_is_empty_list (const char *text)
{
    return text [strspn (text, ", \t")] == '\0';
}

//  Notes whether the key file lists groups, maybe none, and clears lists without a name.

static void
s_take_lists (stint_key_t *self, const stint_config_t *config)
{
    static const char *const paths [] = {"key/push", "key/serve", "key/manage", "key/see"};
    char *const lists [] = {self->push, self->serve, self->manage, self->see};
    for (size_t index = 0; index < sizeof lists / sizeof lists [0]; index++) {
        self->listed |= stint_config_text (config, paths [index]) != NULL;
        if (s_is_empty_list (lists [index]))
            lists [index][0] = '\0';
    }
}

//  Copies the values of a key file into the key. Each invalid value adds a fault to the
//  configuration.

static void
s_take (stint_key_t *self, stint_config_t *config)
{
    for (size_t index = 0; index < TEXTS; index++) {
        const char *text = stint_config_text (config, s_texts [index].path);
        char error [256];
        const char *fault =
            text ? s_fault_of (s_texts [index].path, text, error, sizeof error) : NULL;
        if (fault)
            stint_config_add_fault (config, s_texts [index].path, fault);
        if (text)
            snprintf ((char *) self + s_texts [index].offset, s_texts [index].size, "%s",
                      text);
    }
    s_take_lists (self, config);
    self->role = (stint_role_t) stint_config_choice (config, "key/role");
    self->own = stint_config_choice (config, "key/scope") == 1;
    self->max_tasks = stint_config_number (config, "key/max_tasks");
    self->max_bytes = stint_config_number (config, "key/max_bytes");
    self->max_connections = stint_config_number (config, "key/max_connections");
    if (!self->public_key [0])
        stint_config_add_fault (config, "curve/public-key",
                                "the file has no public-key: it is not a key file");
}

//  Explains why a key file cannot be used. One that root has created for a service often
//  belongs to the wrong user.

static void
s_tell_fault (const char *file, const char *fault, char *error, size_t error_size)
{
    char names [1024];
    struct stat known;
    struct passwd entry, *user = NULL;
    bool denied = access (file, R_OK) != 0 && errno == EACCES;
    if (denied && stat (file, &known) == 0 && stint_secret_is_mounted (file, &known)
        && !(known.st_mode & S_IWUSR))
        snprintf (error, error_size, "%s; " MOUNT_ADVICE, fault);
    else if (denied && getpwuid_r (geteuid (), &entry, names, sizeof names, &user) == 0
             && user)
        snprintf (error, error_size, "%s; it must belong to the user %s: chown %s %s",
                  fault, user->pw_name, user->pw_name, file);
    else
        snprintf (error, error_size, "%s", fault);
}

stint_status_t
stint_key_load (stint_key_t *self, const char *file, char *error, size_t error_size)
{
    *self = (stint_key_t){.role = STINT_ROLE_CLIENT};
    struct stat known;
    char path [PATH_MAX];
    if (stint_path_expand (file, path, sizeof path))
        file = path;
    if (stat (file, &known) != 0) {
        snprintf (error, error_size, "cannot read the key file %s: %s", file,
                  strerror (errno));
        return errno == ENOENT ? STINT_ERR_NOT_FOUND : STINT_ERR_INVALID;
    }
    stint_config_t *config =
        stint_config_new (s_table, sizeof s_table / sizeof s_table [0]);
    stint_config_load_secret_file (config, file);
    if (stint_config_faults (config) == 0)
        s_take (self, config);
    stint_status_t status = STINT_OK;
    if (stint_config_faults (config) > 0) {
        status = STINT_ERR_INVALID;
        s_tell_fault (file, stint_config_fault (config, 0), error, error_size);
    }
    else if (self->secret_key [0] && S_ISREG (known.st_mode)
             && !stint_secret_is_private (file, &known)) {
        status = STINT_ERR_DENIED;
        snprintf (error, error_size,
                  "other users can read the key file %s and may have copied the key: %s, "
                  "or create a new key",
                  file,
                  stint_secret_is_mounted (file, &known) ? MOUNT_ADVICE : "chmod 600 it");
    }
    stint_config_destroy (&config);
    return status;
}

//  ---------------------------------------------------------------------------------
//  Writing

static void
s_put_text (FILE *stream, const char *name, const char *text)
{
    if (*text)
        fprintf (stream, "    %s = \"%s\"\n", name, text);
}

//  Writes the groups of a right. If the key lists its groups, an empty list is written,
//  too: when the last name is removed from the file, the key must not get all groups of its
//  role. Version 0.1.0 reads " " as an empty list, but not "".

static void
s_put_groups (FILE *stream, const char *name, const char *groups, bool listed)
{
    s_put_text (stream, name, *groups || !listed ? groups : " ");
}

static void
s_put_count (FILE *stream, const char *name, int64_t count)
{
    if (count > 0)
        fprintf (stream, "    %s = %lld\n", name, (long long) count);
}

void
stint_key_write (const stint_key_t *self, FILE *stream)
{
    char size [STINT_UNITS_SIZE];
    if (self->secret_key [0])
        fputs ("#   This file contains a secret key. Do not share it.\n", stream);
    fputs ("key\n", stream);
    s_put_text (stream, "name", self->owner [0] ? self->owner : self->name);
    s_put_text (stream, "role", stint_key_role (self->role));
    s_put_text (stream, "broker", self->broker);
    s_put_text (stream, "listen", self->listen);
    s_put_groups (stream, "push", self->push, self->listed);
    s_put_groups (stream, "serve", self->serve, self->listed);
    s_put_groups (stream, "manage", self->manage, self->listed);
    s_put_text (stream, "see", self->see);
    s_put_text (stream, "scope", self->own ? "own" : "");
    s_put_count (stream, "max_tasks", self->max_tasks);
    if (self->max_bytes > 0)
        fprintf (stream, "    max_bytes = %s\n",
                 stint_units_format_size (self->max_bytes, size));
    s_put_count (stream, "max_connections", self->max_connections);
    fputs ("curve\n", stream);
    s_put_text (stream, "public-key", self->public_key);
    s_put_text (stream, "secret-key", self->secret_key);
    s_put_text (stream, "former-key", self->former_key);
    s_put_text (stream, "broker-key", self->broker_key);
}

//  Writes the text into a new file that only this user may read. Returns an errno.

static int
s_write_new (stint_bytes_t text, const char *file)
{
    unlink (file);
    int handle = open (file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (handle < 0)
        return errno;
    int code = stint_write (handle, text.data, text.size);
    if (!code && fsync (handle) != 0)
        code = errno;
    return close (handle) != 0 && !code ? errno : code;
}

//  Without this sync, the old key file could reappear after a power failure, and the broker
//  would accept a key that was replaced.

static int
s_sync_folder_of (const char *file)
{
    char folder [PATH_MAX] = ".";
    const char *end = strrchr (file, '/');
    if (end)
        snprintf (folder, sizeof folder, "%.*s", end > file ? (int) (end - file) : 1, file);
    return stint_folder_sync (folder);
}

int
stint_key_replace (const char *file, stint_bytes_t text)
{
    char fresh [PATH_MAX];
    if (snprintf (fresh, sizeof fresh, "%s.new", file) >= (int) sizeof fresh)
        return ENAMETOOLONG;
    int code = s_write_new (text, fresh);
    if (!code && rename (fresh, file) != 0)
        code = errno;
    if (!code)
        return s_sync_folder_of (file);
    unlink (fresh);
    return code;
}

char *
stint_key_text (const stint_key_t *self)
{
    char *text = NULL;
    size_t size;
    FILE *stream = stint_open_text (&text, &size);
    stint_key_write (self, stream);
    if (fclose (stream) != 0)
        abort ();
    return text;
}

stint_status_t
stint_key_save (const stint_key_t *self, const char *file, char *error, size_t error_size)
{
    int code = 0;
    if (file) {
        char *text = stint_key_text (self);
        code = stint_key_replace (file, stint_bytes_of (text));
        free (text);
    }
    else {
        stint_key_write (self, stdout);
        code = fflush (stdout) != 0 ? errno : 0;
    }
    if (!code)
        return STINT_OK;
    snprintf (error, error_size, "cannot write the key to %s: %s",
              file ? file : "standard output", strerror (code));
    return STINT_ERR_INVALID;
}

//  ---------------------------------------------------------------------------------

const char *
stint_key_find_broker (stint_endpoint_t *found, const char **file)
{
    stint_key_t key;
    char error [256];
    const char *named = getenv ("STINT_KEY_FILE");
    *file = named && *named ? named : NULL;
    bool loaded = *file && stint_key_load (&key, *file, error, sizeof error) == STINT_OK;
    bool valid = stint_endpoint_find (found, NULL, loaded ? key.broker : NULL) == STINT_OK;
    const char *given = getenv ("STINT_BROKER");
    return !valid && given && *given ? given : found->address;
}

void
stint_key_renew (stint_key_t *self)
{
    int rc = zmq_curve_keypair (self->public_key, self->secret_key);
    if (rc != 0)
        abort ();
}

void
stint_key_call (stint_key_t *self, const char *name)
{
    size_t size = strlen (name);
    const char *rest = self->name + size;
    bool owns = strncmp (self->name, name, size) == 0 && *rest == '.'
                && strlen (rest) == OWNER_PART
                && strspn (rest + 1, "0123456789abcdef") == 8;
    snprintf (self->owner, sizeof self->owner, "%s", owns ? self->name : "");
    snprintf (self->name, sizeof self->name, "%s", name);
}

bool
stint_key_succeed (stint_key_t *self)
{
    uint8_t key [32] = {0};
    if (strlen (self->name) + OWNER_PART > STINT_KEY_NAME_MAX)
        return false;
    zmq_z85_decode (key, self->public_key);
    snprintf (self->owner, sizeof self->owner, "%.55s.%02x%02x%02x%02x", self->name,
              key [0], key [1], key [2], key [3]);
    return true;
}

bool
stint_key_folder (char *path, size_t size)
{
    const char *named = getenv ("STINT_KEYS");
    const char *config = getenv ("XDG_CONFIG_HOME");
    const char *home = getenv ("HOME");
    int length = -1;
    if (named && *named)
        return stint_path_expand (named, path, size);
    else if (geteuid () == 0)
        length = snprintf (path, size, "/etc/stint/keys");
    else if (config && config [0] == '/')
        length = snprintf (path, size, "%s/stint/keys", config);
    else if (home && home [0] == '/')
        length = snprintf (path, size, "%s/.config/stint/keys", home);
    return length >= 0 && (size_t) length < size;
}

const char *
stint_key_file (const char *given)
{
    const char *variable = getenv ("STINT_KEY_FILE");
    if (given && *given)
        return given;
    return variable && *variable ? variable : NULL;
}

void
stint_key_export (const char *file)
{
    char path [PATH_MAX];
    if (file && stint_path_absolute (file, path, sizeof path))
        setenv ("STINT_KEY_FILE", path, 1);
}

bool
stint_key_use (const stint_key_t *self, void *socket)
{
    return self->secret_key [0] && self->broker_key [0]
           && zmq_setsockopt (socket, ZMQ_CURVE_SERVERKEY, self->broker_key, STINT_KEY_SIZE)
                  == 0
           && zmq_setsockopt (socket, ZMQ_CURVE_PUBLICKEY, self->public_key, STINT_KEY_SIZE)
                  == 0
           && zmq_setsockopt (socket, ZMQ_CURVE_SECRETKEY, self->secret_key, STINT_KEY_SIZE)
                  == 0;
}

//  Makes a socket name the key when it connects over ipc.

static bool
s_name (const stint_key_t *self, void *socket)
{
    char text [sizeof STINT_KEY_PROPERTY + STINT_KEY_SIZE];
    snprintf (text, sizeof text, STINT_KEY_PROPERTY ":%s", self->public_key);
    return stint_socket_set_property (socket, text);
}

stint_status_t
stint_key_apply (stint_key_t *self, const char *file, const char *endpoint, void *socket,
                 char *error, size_t error_size)
{
    *self = (stint_key_t){.role = STINT_ROLE_CLIENT};
    if (!file)
        return STINT_OK;
    bool local = strncmp (endpoint, "ipc://", 6) == 0;
    stint_status_t status = stint_key_load (self, file, error, error_size);
    if (status != STINT_OK || (local ? s_name : stint_key_use) (self, socket))
        return status;
    if (local) {
        snprintf (error, error_size,
                  "this libzmq cannot name the key %s over ipc: it needs libzmq 4.3", file);
        return STINT_ERR_INVALID;
    }
    snprintf (error, error_size,
              "the key file %s has no %s: it cannot be used to connect; create a suitable "
              "file with: stint key new NAME",
              file, self->secret_key [0] ? "broker-key" : "secret-key");
    return STINT_ERR_INVALID;
}

const char *
stint_key_print (const char *public_key, char *text)
{
    uint8_t key [32] = {0};
    if (strlen (public_key) == HALF && zmq_z85_decode (key, public_key))
        snprintf (text, STINT_KEY_PRINT_SIZE, "%02x:%02x:%02x:%02x", key [0], key [1],
                  key [2], key [3]);
    else
        snprintf (text, STINT_KEY_PRINT_SIZE, "?");
    return text;
}

const char *
stint_key_role (stint_role_t role)
{
    static const char *const names [] = {"client", "worker", "operator", "broker",
                                         "viewer"};
    assert ((size_t) role < sizeof names / sizeof names [0]);
    return names [role];
}
