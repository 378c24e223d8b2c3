//  libc_accept: replaces accept, to keep the broker running when a connection has no file
//  SPDX-License-Identifier: MPL-2.0
//
//  libzmq aborts when accept fails on an ipc socket for lack of files or memory, so many
//  connections to any endpoint could end the broker. When accept fails on a tcp socket,
//  libzmq tries again without a pause, and the peers that wait for a connection are not
//  notified. So one file is kept open in reserve. When no other file can be opened, it is
//  closed so that the connection can be accepted, the connection is closed, and the reserve
//  is opened again. The refused peer sees that its connection was closed, and libzmq gets
//  ECONNABORTED, which it handles.
//
//  Without this file, 150 ipc connections end a broker that may open 100 files, with libzmq
//  4.3.4 and 4.3.5. No option of libzmq limits the connections of a socket, and its monitor
//  reports a connection only after accept.
//
//  For endpoints with queued handshakes (handshakes.h), libzmq gets its connections from
//  the queue. The reserve and the queue work only if libzmq calls the accept functions of
//  this file, which libc_has_accept tests.

#include "broker/net/handshakes.h"
#include "broker/net/libc.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <zmq.h>

#define LACK_MS 1         //  Pause when the kernel has no memory for a connection
#define PATIENCE_MS 5000  //  Longest wait for libzmq to accept a connection

//  Static, because a function that replaces accept () has no argument for its state.
static atomic_int s_reserve = -1;
static atomic_bool s_called;  //  accept was called since libc_has_accept began

void
libc_reserve (void)
{
    if (atomic_load (&s_reserve) >= 0)
        return;
    int file = open ("/", O_PATH | O_CLOEXEC), none = -1;
    if (file >= 0 && !atomic_compare_exchange_strong (&s_reserve, &none, file))
        close (file);
}

//  Accepts the next connection with the file that was kept in reserve, and closes the
//  connection.

static void
s_turn_away (int file)
{
    int reserve = atomic_exchange (&s_reserve, -1);
    if (reserve < 0)
        return;
    close (reserve);
    int accepted = (int) syscall (SYS_accept4, file, NULL, NULL, SOCK_CLOEXEC);
    if (accepted >= 0)
        close (accepted);
    libc_reserve ();
}

//  Handles a failed accept. Returns the error for libzmq: EAGAIN, EBADF and similar errors
//  are returned unchanged, and any other error becomes ECONNABORTED, a connection that was
//  given up.

static int
s_fail (int file, int error)
{
    switch (error) {
        case EAGAIN:
        case EINTR:
        case EBADF:
        case EFAULT:
        case EINVAL:
        case ENOTSOCK:
            return error;
        case EMFILE:
        case ENFILE:
            s_turn_away (file);
            break;
        case ENOMEM:
        case ENOBUFS:
            poll (NULL, 0, LACK_MS);  //  The connection still waits, and libzmq tries again
            break;
        default:
            break;
    }
    return ECONNABORTED;
}

static int
s_accept (int file, struct sockaddr *address, socklen_t *size, int flags)
{
    handshakes_t *handshakes = handshakes_at (file);
    int accepted = handshakes ? handshakes_next (handshakes)
                              : (int) syscall (SYS_accept4, file, address, size, flags);
    if (accepted >= 0)
        libc_begin_connection (accepted);
    else if (!handshakes)
        errno = s_fail (file, errno);
    atomic_store (&s_called, true);
    return accepted;
}

STINT_EXPORT int
accept (int file, __SOCKADDR_ARG address, socklen_t *restrict size)
{
    return s_accept (file, address.__sockaddr__, size, 0);
}

STINT_EXPORT int
accept4 (int file, __SOCKADDR_ARG address, socklen_t *restrict size, int flags)
{
    return s_accept (file, address.__sockaddr__, size, flags);
}

//  ---------------------------------------------------------------------------------
//  Test whether libzmq calls these functions

//  Sends a message between two sockets over an abstract address, which has no file and is
//  different for each process.

static bool
s_passes (void *server, void *client)
{
    const int none = 0;
    char endpoint [64];
    zmq_pollitem_t item = {server, 0, ZMQ_POLLIN, 0};
    snprintf (endpoint, sizeof endpoint, "ipc://@stint-%d-%p", (int) getpid (), server);
    return zmq_setsockopt (client, ZMQ_LINGER, &none, sizeof none) == 0
           && zmq_bind (server, endpoint) == 0 && zmq_connect (client, endpoint) == 0
           && zmq_send (client, "", 0, 0) == 0 && zmq_poll (&item, 1, PATIENCE_MS) == 1;
}

bool
libc_has_accept (void)
{
    void *context = zmq_ctx_new ();
    void *server = zmq_socket (context, ZMQ_PAIR), *client = zmq_socket (context, ZMQ_PAIR);
    atomic_store (&s_called, false);
    bool ours = server && client && s_passes (server, client) && atomic_load (&s_called);
    zmq_close (server);
    zmq_close (client);
    zmq_ctx_term (context);
    return ours;
}
