//  door_socket: the sockets that programs of the ZeroMQ guide connect to
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_socket.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/net/stint_endpoint.h"
#include "common/net/stint_socket.h"
#include "common/os/stint_require.h"
#include "common/proto/stint_stp.h"

//  Returns true if a process listens at a path. libzmq would take the path from it.

static bool
s_is_taken (const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    if (strlen (path) >= sizeof address.sun_path) {
        close (fd);
        return false;
    }
    memcpy (address.sun_path, path, strlen (path) + 1);
    bool taken = connect (fd, (struct sockaddr *) &address, sizeof address) == 0;
    close (fd);
    return taken;
}

//  A reply to a client that is gone is an error here, and not lost without notice. Peers of
//  before ZMTP 3.0, which door_gate.h does not number, can have the same routing id: the
//  newer connection then gets the messages.

static void
s_set_options (void *router, const char *endpoint)
{
    const int options [][2] = {
        {ZMQ_ROUTER_MANDATORY, 1},
        {ZMQ_ROUTER_HANDOVER, 1},
        {ZMQ_LINGER, 200},
        {ZMQ_HANDSHAKE_IVL, 0},
        {ZMQ_BACKLOG, 1000},
        {ZMQ_IPV6, strchr (endpoint, '[') != NULL},
        {ZMQ_RCVHWM, 0},
        {ZMQ_TCP_KEEPALIVE, 1},
        {ZMQ_TCP_KEEPALIVE_IDLE, 10},
        {ZMQ_TCP_KEEPALIVE_INTVL, 3},
        {ZMQ_TCP_KEEPALIVE_CNT, 3},
    };
    for (size_t at = 0; at < sizeof options / sizeof options [0]; at++) {
        int rc = zmq_setsockopt (router, options [at][0], &options [at][1], sizeof (int));
        assert (rc == 0);
    }
    int64_t most = (int64_t) STINT_PAYLOAD_MAX;
    int rc = zmq_setsockopt (router, ZMQ_MAXMSGSIZE, &most, sizeof most);
    assert (rc == 0);
}

//  libzmq numbers its peers from a value of rand (), and aborts if a peer has chosen the
//  next number as its own routing id. So the first number is random.

void *
door_socket_context (uint64_t seed)
{
    srand ((unsigned) seed);
    void *context = stint_socket_has_room () ? zmq_ctx_new () : NULL;
    stint_require (context, "zmq_ctx_new");
    return context;
}

void *
door_socket_open (void *context, const char *endpoint, char *error, size_t error_size)
{
    bool ipc = strncmp (endpoint, "ipc://", 6) == 0;
    if (!ipc && strncmp (endpoint, "tcp://", 6) != 0) {
        snprintf (error, error_size, "must begin with tcp:// or ipc://");
        return NULL;
    }
    if (stint_endpoint_has_file (endpoint)) {
        snprintf (error, error_size, "a file that is not a socket has this name");
        return NULL;
    }
    if (ipc && s_is_taken (endpoint + 6)) {
        snprintf (error, error_size, "another program listens there");
        return NULL;
    }
    void *router = zmq_socket (context, ZMQ_ROUTER);
    stint_require (router, "zmq_socket");
    s_set_options (router, endpoint);
    if (zmq_bind (router, endpoint) == 0)
        return router;
    snprintf (error, error_size, "%s", zmq_strerror (zmq_errno ()));
    zmq_close (router);
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  Ended connections

void *
door_socket_watch (void *context, void *router, int number)
{
    char endpoint [32];
    snprintf (endpoint, sizeof endpoint, "inproc://ended-%d", number);
    int rc = zmq_socket_monitor (router, endpoint, ZMQ_EVENT_DISCONNECTED);
    void *watch = rc == 0 ? zmq_socket (context, ZMQ_PAIR) : NULL;
    stint_require (watch, "zmq_socket");
    //  With a limit, libzmq would stop serving all peers while many reports are unread
    const int none = 0;
    zmq_setsockopt (watch, ZMQ_RCVHWM, &none, sizeof none);
    rc = zmq_connect (watch, endpoint);
    assert (rc == 0);
    return watch;
}

int
door_socket_ended (void *watch)
{
    struct {
        uint16_t event;
        int32_t value;
    } __attribute__ ((packed)) event;
    char endpoint [256];
    if (zmq_recv (watch, &event, sizeof event, ZMQ_DONTWAIT) < (int) sizeof event)
        return -1;
    zmq_recv (watch, endpoint, sizeof endpoint, ZMQ_DONTWAIT);
    return event.value;
}

//  ---------------------------------------------------------------------------------
//  Messages

//  Receives and drops the rest of a message that has too many frames.

static void
s_drop_rest (void *router)
{
    zmq_msg_t frame;
    bool more = true;
    while (more) {
        zmq_msg_init (&frame);
        more = zmq_msg_recv (&frame, router, ZMQ_DONTWAIT) >= 0 && zmq_msg_more (&frame);
        zmq_msg_close (&frame);
    }
}

bool
door_socket_receive (void *router, door_message_t *message)
{
    bool more = true;
    message->all = 0;
    message->count = 0;
    message->oversized = false;
    while (more && message->all < DOOR_FRAMES_MAX) {
        zmq_msg_t *frame = &message->frames [message->all];
        zmq_msg_init (frame);
        if (zmq_msg_recv (frame, router, ZMQ_DONTWAIT) < 0) {
            zmq_msg_close (frame);
            break;
        }
        stint_bytes_t bytes = {zmq_msg_data (frame), zmq_msg_size (frame)};
        if (message->all++ == 0)
            message->id = bytes;
        else
            message->bytes [message->count++] = bytes;
        more = zmq_msg_more (frame);
    }
    if (message->all == 0)
        return false;
    message->oversized = more && message->all == DOOR_FRAMES_MAX;
    if (message->oversized)
        s_drop_rest (router);
    return true;
}

void
door_socket_done (door_message_t *message)
{
    for (size_t at = 0; at < message->all; at++)
        zmq_msg_close (&message->frames [at]);
    message->all = 0;
}

int
door_socket_fd (door_message_t *message)
{
    //  libzmq makes the frame with the routing id itself
    return message->all > 1 ? zmq_msg_get (&message->frames [1], ZMQ_SRCFD) : -1;
}

int
door_socket_send (void *router, const stint_bytes_t *frames, size_t count, bool more)
{
    for (size_t at = 0; at < count; at++) {
        int flags = ZMQ_DONTWAIT | (more || at + 1 < count ? ZMQ_SNDMORE : 0);
        if (zmq_send (router, frames [at].data, frames [at].size, flags) < 0) {
            //  libzmq refuses a message at its first frame, or takes all of it
            int error = zmq_errno ();
            return error == EHOSTUNREACH || at > 0 ? EHOSTUNREACH : EAGAIN;
        }
    }
    return 0;
}

void
door_socket_send_part (void *router, stint_bytes_t bytes, bool last, zmq_free_fn *gone,
                       void *argument)
{
    zmq_msg_t frame;
    int rc = zmq_msg_init_data (&frame, (void *) (uintptr_t) bytes.data, bytes.size, gone,
                                argument);
    assert (rc == 0);
    if (zmq_msg_send (&frame, router, ZMQ_DONTWAIT | (last ? 0 : ZMQ_SNDMORE)) < 0)
        zmq_msg_close (&frame);
}
