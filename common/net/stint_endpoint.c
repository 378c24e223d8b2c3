//  stint_endpoint: finds the endpoint of the broker
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_endpoint.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_path.h"
#include "common/text/stint_units.h"
#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define IPC "ipc://"
#define TCP "tcp://"
#define FOLDER_OF_SYSTEM "/run/stint"
#define SOCKET_NAME "broker.sock"

static bool
s_starts_with (const char *text, const char *start)
{
    return strncmp (text, start, strlen (start)) == 0;
}

bool
stint_endpoint_is_valid (const char *address)
{
    if (strlen (address) > STINT_ENDPOINT_MAX)
        return false;
    if (s_starts_with (address, IPC)) {
        size_t size = strlen (address) - strlen (IPC);
        return size > 0 && size < sizeof ((struct sockaddr_un *) NULL)->sun_path;
    }
    if (!s_starts_with (address, TCP))
        return false;
    const char *host = address + strlen (TCP);
    const char *port = strrchr (host, ':');
    int64_t number;
    return port && port != host && stint_units_parse_count (port + 1, &number)
           && number >= 1 && number <= 65535;
}

//  Returns the comma at the end of an endpoint, or null.

static char *
s_separator (char *item)
{
    char *comma = strchr (item, ',');
    while (comma && s_starts_with (item, IPC)) {
        const char *next = comma + 1 + strspn (comma + 1, " ");
        if (s_starts_with (next, IPC) || s_starts_with (next, TCP))
            break;
        comma = strchr (comma + 1, ',');
    }
    return comma;
}

uint32_t
stint_endpoint_split (char *list, const char *items [STINT_BROKERS_MAX + 1])
{
    uint32_t count = 0;
    char *item = list;
    while (item && count <= STINT_BROKERS_MAX) {
        items [count++] = item;
        item = s_separator (item);
        if (item) {
            *item++ = '\0';
            item += strspn (item, " ");
        }
    }
    return count;
}

const char *
stint_endpoint_list_fault (const char *const *items, uint32_t count, const char **item)
{
    for (uint32_t index = 0; index < count; index++) {
        if (index < STINT_BROKERS_MAX && stint_endpoint_is_valid (items [index]))
            continue;
        *item = items [index];
        return index < STINT_BROKERS_MAX ? "is not an endpoint"
                                         : "is one too many: a list has at most 7 brokers";
    }
    return NULL;
}

void
stint_endpoint_tidy (const char *text, size_t length, char *address, size_t size)
{
    struct in6_addr six;
    char host [INET6_ADDRSTRLEN];
    int64_t port;
    while (length > 0 && isspace ((unsigned char) *text))
        text++, length--;
    while (length > 0 && isspace ((unsigned char) text [length - 1]))
        length--;
    snprintf (address, size, "%.*s", (int) length, text);
    if (length >= size || !s_starts_with (address, TCP)
        || !stint_endpoint_is_valid (address))
        return;
    char *start = address + strlen (TCP), *colon = strrchr (start, ':');
    for (char *at = start; at < colon; at++)
        *at = (char) tolower ((unsigned char) *at);
    stint_units_parse_count (colon + 1, &port);
    size_t room = size - (size_t) (colon - address);
    snprintf (colon, room, ":%lld", (long long) port);
    if (*start != '[' || colon [-1] != ']')
        return;
    colon [-1] = '\0';
    bool known = inet_pton (AF_INET6, start + 1, &six) == 1
                 && inet_ntop (AF_INET6, &six, host, sizeof host);
    colon [-1] = ']';
    if (known)
        snprintf (address, size, TCP "[%s]:%lld", host, (long long) port);
}

//  Sets the address and its source. Returns false if the address is too long.

static bool
s_set (stint_endpoint_t *self, const char *source, const char *format, const char *text)
{
    self->source = source;
    int size = snprintf (self->address, sizeof self->address, format, text);
    return size >= 0 && (size_t) size < sizeof self->address;
}

//  Sets an address with the number of this user in it.

static bool
s_set_own (stint_endpoint_t *self, const char *source, const char *format)
{
    char user [32];
    snprintf (user, sizeof user, "%lu", (unsigned long) geteuid ());
    return s_set (self, source, format, user);
}

static bool
s_set_temporary (stint_endpoint_t *self, const char *source)
{
    return s_set_own (self, source, IPC "/tmp/stint-%s/" SOCKET_NAME);
}

static const char *
s_runtime_folder (void)
{
    const char *folder = getenv ("XDG_RUNTIME_DIR");
    return folder && folder [0] == '/' ? folder : NULL;
}

//  Writes the folder of an ipc endpoint's socket. Returns false if the address contains no
//  folder.

static bool
s_folder_of (const char *address, char *path, size_t size)
{
    const char *start = address + strlen (IPC);
    const char *end = strrchr (address, '/');
    if (!s_starts_with (address, IPC) || start [0] == '@' || end <= start)
        return false;
    int length = snprintf (path, size, "%.*s", (int) (end - start), start);
    return length >= 0 && (size_t) length < size;
}

//  Returns true if no other user can have created a socket in the folder.

static bool
s_is_ours (const char *folder)
{
    struct stat state;
    return lstat (folder, &state) == 0 && S_ISDIR (state.st_mode)
           && state.st_uid == geteuid () && !(state.st_mode & (S_IWGRP | S_IWOTH));
}

static bool
s_is_socket (const stint_endpoint_t *self)
{
    struct stat state;
    return stat (self->address + strlen (IPC), &state) == 0 && S_ISSOCK (state.st_mode);
}

//  Returns true if another user shares the system's folder with a group. `member`: and if
//  this user is a member of that group.

static bool
s_is_shared (bool member)
{
    struct stat state;
    return stat (FOLDER_OF_SYSTEM, &state) == 0 && S_ISDIR (state.st_mode)
           && (state.st_mode & S_IXGRP) && !(state.st_mode & S_IXOTH)
           && state.st_uid != geteuid () && geteuid () != 0
           && (access (FOLDER_OF_SYSTEM, X_OK) == 0) == member;
}

//  Searches the default places of the broker's socket, and sets the address to the first
//  socket that exists.

static bool
s_search (stint_endpoint_t *self)
{
    const char *runtime = s_runtime_folder ();
    if (runtime && s_set (self, "found", IPC "%s/stint/" SOCKET_NAME, runtime)
        && s_is_socket (self))
        return true;
    char folder [STINT_ENDPOINT_MAX + 1];
    if (s_set_temporary (self, "found") && s_is_socket (self)
        && s_folder_of (self->address, folder, sizeof folder) && s_is_ours (folder))
        return true;
    //  Programs of cron, for example, have no variables of a session
    if (!runtime && s_set_own (self, "found", IPC "/run/user/%s/stint/" SOCKET_NAME)
        && s_is_socket (self))
        return true;
    return s_set (self, "found", IPC "%s/" SOCKET_NAME, FOLDER_OF_SYSTEM)
           && s_is_socket (self);
}

//  Sets the endpoints of a list, with their paths expanded.

static stint_status_t
s_take (stint_endpoint_t *self, const char *source, const char *list)
{
    const char *items [STINT_BROKERS_MAX + 1];
    char *copy = stint_copy (list);
    uint32_t count = stint_endpoint_split (copy, items);
    *self = (stint_endpoint_t){.source = source};
    size_t size = 0;
    const char *item = NULL;
    if (count > 1)
        self->fault = stint_endpoint_list_fault (items, count, &item);
    for (uint32_t index = 0; index < count && !self->fault; index++) {
        char address [STINT_ENDPOINT_MAX + 1];
        item = items [index];
        if (!stint_path_expand (item, address, sizeof address)
            || !stint_endpoint_is_valid (address))
            self->fault = "is not an endpoint";
        size += (size_t) snprintf (self->address + size, sizeof self->address - size,
                                   "%s%s", index ? "," : "", address);
    }
    if (self->fault)
        snprintf (self->address, STINT_ENDPOINT_MAX + 1, "%s", item);
    free (copy);
    return self->fault ? STINT_ERR_INVALID : STINT_OK;
}

static bool
s_is_one_socket (const char *address)
{
    return s_starts_with (address, IPC) && !strchr (address, ',');
}

bool
stint_endpoint_is_told (const char *given)
{
    const char *variable = getenv ("STINT_BROKER");
    return (given && *given) || (variable && *variable);
}

stint_status_t
stint_endpoint_find (stint_endpoint_t *self, const char *given, const char *named)
{
    if (given && *given)
        return s_take (self, "-b", given);
    const char *variable = getenv ("STINT_BROKER");
    if (variable && *variable)
        return s_take (self, "$STINT_BROKER", variable);
    if (named && *named)
        return s_take (self, "the key file", named);
    if (s_search (self))
        return STINT_OK;

    if (!s_runtime_folder () && s_is_shared (true))
        s_set (self, "default", IPC "%s/" SOCKET_NAME, FOLDER_OF_SYSTEM);
    else
        stint_endpoint_default (self);

    //  If another user owns the folder under /tmp, a socket there could belong to that user
    if (stint_endpoint_make_folder (self->address) == EPERM)
        s_set (self, "default", IPC "%s/" SOCKET_NAME, FOLDER_OF_SYSTEM);
    return STINT_OK;
}

void
stint_endpoint_default (stint_endpoint_t *self)
{
    const char *runtime = s_runtime_folder ();
    const char *variable = getenv ("STINT_BROKER");
    if (variable && *variable && s_take (self, "$STINT_BROKER", variable) == STINT_OK
        && s_is_one_socket (self->address))
        return;
    self->fault = NULL;
    if (runtime && s_set (self, "default", IPC "%s/stint/" SOCKET_NAME, runtime)
        && stint_endpoint_is_valid (self->address))
        return;
    struct stat state;
    if (geteuid () == 0 && stat (FOLDER_OF_SYSTEM, &state) == 0 && S_ISDIR (state.st_mode))
        s_set (self, "default", IPC "%s/" SOCKET_NAME, FOLDER_OF_SYSTEM);
    else
        s_set_temporary (self, "default");
}

int
stint_endpoint_make_folder (const char *address)
{
    char folder [STINT_ENDPOINT_MAX + 1];
    if (!s_folder_of (address, folder, sizeof folder))
        return 0;
    if (mkdir (folder, 0700) == 0)
        return 0;
    if (errno != EEXIST)
        return errno;
    return s_starts_with (folder, "/tmp/stint-") && !s_is_ours (folder) ? EPERM : 0;
}

bool
stint_endpoint_has_file (const char *address)
{
    struct stat state;
    return s_starts_with (address, IPC) && address [strlen (IPC)] != '@'
           && stat (address + strlen (IPC), &state) == 0 && !S_ISSOCK (state.st_mode);
}

//  ---------------------------------------------------------------------------------
//  Advice for users who may not use a socket

//  Writes the advice to join the group of a file.

static void
s_advise_group (const struct stat *state, char *text, size_t size)
{
    char names [2][8192];
    struct group group, *found = NULL;
    struct passwd user, *self = NULL;
    getgrgid_r (state->st_gid, &group, names [0], sizeof names [0], &found);
    getpwuid_r (geteuid (), &user, names [1], sizeof names [1], &self);
    snprintf (
        text, size,
        "it serves members of the group %s: sudo usermod -aG %s %s, then log in again",
        found ? found->gr_name : "of its socket", found ? found->gr_name : "GROUP",
        self ? self->pw_name : "USER");
}

void
stint_endpoint_advise (const char *address, int error, char *text, size_t size)
{
    char folder [STINT_ENDPOINT_MAX + 1];
    struct stat state;
    *text = 0;
    if (!s_folder_of (address, folder, sizeof folder))
        return;
    bool enters = access (folder, X_OK) == 0;
    const char *refused = enters ? address + strlen (IPC) : folder;
    mode_t needed = enters ? S_IWGRP : S_IXGRP;
    if (error == EACCES && stat (refused, &state) == 0 && (state.st_mode & needed))
        s_advise_group (&state, text, size);
    else if (error == EACCES)
        snprintf (text, size,
                  "it serves only its own user; it can serve a group, too: "
                  "stint-broker --socket-group GROUP");
    else if (error == ENOENT && s_is_shared (false)
             && stat (FOLDER_OF_SYSTEM, &state) == 0) {
        int length = snprintf (text, size,
                               "start a broker: stint-broker      or use that of "
                               "this machine: ");
        s_advise_group (&state, text + length, size - (size_t) length);
    }
    else if (error == ENOENT && strcmp (folder, FOLDER_OF_SYSTEM) == 0)
        snprintf (text, size,
                  "start the broker of this machine: systemctl start "
                  "stint-broker");
    else if ((error == ENOENT || error == ECONNREFUSED) && s_is_one_socket (address)) {
        stint_endpoint_t own;
        stint_endpoint_default (&own);
        bool known = strcmp (own.address, address) == 0;
        snprintf (text, size, "start a broker: stint-broker%s%s", known ? "" : " --listen ",
                  known ? "" : address);
    }
}
