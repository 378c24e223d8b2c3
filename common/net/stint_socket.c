//  stint_socket: calls of libzmq that are repeated after a signal
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_socket.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define ROOM 16      //  Free descriptors needed; a context with socket and monitor has 11
#define METADATA 95  //  ZMQ_METADATA, which zmq.h hides as a draft

//  Returns true if a call failed only because of a signal.

static bool
s_interrupted (int rc)
{
    return rc == -1 && zmq_errno () == EINTR;
}

bool
stint_socket_has_room (void)
{
    int taken [ROOM];
    int count = 0;
    while (count < ROOM && (taken [count] = eventfd (0, EFD_CLOEXEC)) >= 0)
        count++;
    for (int index = 0; index < count; index++)
        close (taken [index]);
    return count == ROOM;
}

int
stint_socket_connect (void *socket, const char *endpoint, bool six)
{
    int rc, wanted = six || strchr (endpoint, '[');
    zmq_setsockopt (socket, ZMQ_IPV6, &wanted, sizeof wanted);
    do
        rc = zmq_connect (socket, endpoint);
    while (s_interrupted (rc));
    return rc;
}

bool
stint_socket_set_property (void *socket, const char *property)
{
    return zmq_setsockopt (socket, METADATA, property, strlen (property)) == 0;
}

int
stint_socket_tell (void *socket, const char *endpoint)
{
    int rc;
    do
        rc = zmq_socket_monitor (socket, endpoint, ZMQ_EVENT_ALL);
    while (s_interrupted (rc));
    return rc;
}

int
stint_socket_send_bytes (void *socket, const void *bytes, size_t size, int flags)
{
    int rc;
    do
        rc = zmq_send (socket, bytes, size, flags);
    while (s_interrupted (rc));
    return rc;
}

int
stint_socket_send (void *socket, zmq_msg_t *frame, int flags)
{
    int rc;
    do
        rc = zmq_msg_send (frame, socket, flags);
    while (s_interrupted (rc));
    return rc;
}

int
stint_socket_receive (void *socket, zmq_msg_t *frame, int flags)
{
    int rc;
    do
        rc = zmq_msg_recv (frame, socket, flags);
    while (s_interrupted (rc));
    return rc;
}

int
stint_socket_events (void *socket)
{
    int events = 0;
    int rc;
    do {
        size_t size = sizeof events;
        rc = zmq_getsockopt (socket, ZMQ_EVENTS, &events, &size);
    } while (s_interrupted (rc));
    return rc == 0 ? events : 0;
}

void
stint_socket_end_context (void *context)
{
    int rc;
    do
        rc = zmq_ctx_term (context);
    while (s_interrupted (rc));
}

int
stint_socket_file (void *socket)
{
    int file = -1;
    size_t size = sizeof file;
    int rc = zmq_getsockopt (socket, ZMQ_FD, &file, &size);
    assert (rc == 0);
    (void) rc;
    return file;
}
