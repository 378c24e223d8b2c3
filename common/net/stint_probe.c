//  stint_probe: a separate connection that finds out why libzmq cannot connect
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_probe.h"

#include "common/os/stint_write.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define WAIT_MS 500  //  Longest wait for the connection, and again for its first byte

typedef struct {
    struct sockaddr_storage name;  //  Address for connect
    socklen_t size;                //  Size of the address; 0 if there is none
} address_t;

//  Returns 0 or an errno.

static int
s_set_ipc (address_t *self, const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t size = strlen (path);
    if (size >= sizeof address.sun_path)
        return ENAMETOOLONG;
    memcpy (address.sun_path, path, size);
    bool is_abstract = path [0] == '@';
    if (is_abstract)
        address.sun_path [0] = '\0';
    memcpy (&self->name, &address, sizeof address);
    self->size = (socklen_t) (offsetof (struct sockaddr_un, sun_path) + size
                              + (is_abstract ? 0 : 1));
    return 0;
}

static void
s_set_tcp (address_t *self, const char *address, int flags)
{
    const char *colon = strrchr (address, ':');
    char host [256];
    if (!colon || (size_t) (colon - address) >= sizeof host)
        return;
    bool bracketed = address [0] == '[' && colon > address + 1 && colon [-1] == ']';
    snprintf (host, sizeof host, "%.*s", (int) (colon - address) - (bracketed ? 2 : 0),
              address + (bracketed ? 1 : 0));
    struct addrinfo hints = {.ai_flags = flags | AI_NUMERICSERV,
                             .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    if (getaddrinfo (host, colon + 1, &hints, &found) != 0)
        return;
    memcpy (&self->name, found->ai_addr, found->ai_addrlen);
    self->size = found->ai_addrlen;
    freeaddrinfo (found);
}

//  Starts to connect. Returns 0 or an errno, and the descriptor or -1.

static int
s_connect (const char *endpoint, int flags, int *handle)
{
    address_t address = {.size = 0};
    int error = 0;
    *handle = -1;
    if (strncmp (endpoint, "ipc://", 6) == 0)
        error = s_set_ipc (&address, endpoint + 6);
    else if (strncmp (endpoint, "tcp://", 6) == 0)
        s_set_tcp (&address, endpoint + 6, flags);
    if (error || !address.size)
        return error;
    *handle =
        socket (address.name.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (*handle < 0)
        return errno;
    int rc = connect (*handle, (struct sockaddr *) &address.name, address.size);
    return rc == 0 || errno == EINPROGRESS ? 0 : errno;
}

int
stint_probe_connect (const char *endpoint)
{
    int handle;
    int error = s_connect (endpoint, AI_NUMERICHOST, &handle);
    stint_close (&handle);
    return error;
}

int
stint_probe_open_local (const char *endpoint)
{
    int handle = -1;
    if (strncmp (endpoint, "ipc://", 6) == 0 && s_connect (endpoint, 0, &handle) != 0)
        stint_close (&handle);
    return handle;
}

//  Waits until the connection is established. Returns 0 or an errno.

static int
s_stand (int handle)
{
    struct pollfd item = {handle, POLLOUT, 0};
    int error = 0;
    socklen_t size = sizeof error;
    if (poll (&item, 1, WAIT_MS) <= 0)
        return ETIMEDOUT;
    return getsockopt (handle, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

//  Exchanges greetings. A ZeroMQ connection begins with a greeting (ZMTP 3, ZeroMQ RFC 23):
//  a signature of ten octets, a version of two, and the name of a security mechanism, of
//  twenty. The peer sends its mechanism only after it has received our version.

static int
s_greet (int handle, char mechanism [STINT_PROBE_MECHANISM])
{
    static const uint8_t ours [] = {0xff, 0, 0, 0, 0, 0, 0, 0, 1, 0x7f, 3, 0};
    uint8_t theirs [sizeof ours + STINT_PROBE_MECHANISM - 1] = {0};
    struct pollfd item = {handle, POLLIN, 0};
    size_t size = 0;
    ssize_t got = 1;
    send (handle, ours, sizeof ours, MSG_NOSIGNAL);
    while (size < sizeof theirs && got > 0 && poll (&item, 1, WAIT_MS) > 0) {
        got = recv (handle, theirs + size, sizeof theirs - size, MSG_DONTWAIT);
        size += got > 0 ? (size_t) got : 0;
    }
    snprintf (mechanism, STINT_PROBE_MECHANISM, "%.20s",
              (const char *) theirs + sizeof ours);
    if (size > 0 && theirs [0] != ours [0])
        return EPROTO;
    if (size == sizeof theirs)
        return 0;
    return got > 0 ? ETIMEDOUT : ECONNRESET;
}

int
stint_probe_greeting (const char *endpoint, char mechanism [STINT_PROBE_MECHANISM])
{
    int handle;
    int error = s_connect (endpoint, 0, &handle);
    if (!error && handle < 0)
        error = EHOSTUNREACH;
    if (!error)
        error = s_stand (handle);
    if (!error)
        error = s_greet (handle, mechanism);
    stint_close (&handle);
    return error;
}
