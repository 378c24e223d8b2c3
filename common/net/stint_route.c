//  stint_route: the way of a client's or worker's messages to its broker, and back
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_route.h"
#include "common/containers/stint_memory.h"
#include "common/net/stint_shm_pass.h"
#include "common/net/stint_socket.h"

#include <poll.h>
#include <unistd.h>

#define DIRECT_FROM 8     //  Messages after which a direct connection is worth its costs
#define PATIENCE_MS 1000  //  Longest wait for a broker that does not read

//  Drops a message that came behind an ACCEPTED, and was not taken.

static void
s_drop_behind (stint_route_t *self)
{
    for (; self->behind > 0; self->behind--)
        zmq_msg_close (&self->frames [self->behind]);
}

void
stint_route_begin (stint_route_t *self, void *socket, const char *endpoint, uint64_t salt)
{
    s_drop_behind (self);  //  After a fork, it belongs to the parent
    self->salt = salt;
    self->socket = socket;
    self->endpoint = endpoint;
    if (strncmp (endpoint, "tcp://", 6) == 0)
        stint_socket_set_property (socket, STINT_ROUTE_RIDERS ":1");
    if (!self->frames)
        self->frames = stint_resize (NULL, (STINT_FRAMES_MAX + 1) * sizeof *self->frames);
}

void
stint_route_begin_plain (stint_route_t *self, stint_direct_t *plain, const char *endpoint,
                         uint64_t salt)
{
    stint_route_begin (self, NULL, endpoint, salt);
    self->plain = plain;
}

void
stint_route_reset (stint_route_t *self)
{
    stint_shm_link_reset (&self->shm);
    stint_direct_destroy (&self->direct);
    if (self->state == STINT_ROUTE_ASKED)
        close (self->passing);
    self->state = STINT_ROUTE_SOCKET;
    self->sent = 0;
}

void
stint_route_end (stint_route_t *self)
{
    stint_route_reset (self);
    stint_direct_destroy (&self->plain);
    s_drop_behind (self);
    free (self->frames);
    self->frames = NULL;
    self->socket = NULL;
}

//  Returns the connection that carries the messages, or null if libzmq's socket does.

static stint_direct_t *
s_stream (const stint_route_t *self)
{
    return self->state == STINT_ROUTE_DIRECT ? self->direct : self->plain;
}

//  ---------------------------------------------------------------------------------
//  Agreeing on a direct connection

//  Connects to the second socket of the broker, and asks for a direct connection over the
//  first one. No other process can name the number, and get the connection.

static bool
s_ask (stint_route_t *self)
{
    self->token = ~self->salt ? ~self->salt : 1;
    self->passing = stint_socket_has_room ()
                        ? stint_shm_pass_request (self->endpoint, self->token)
                        : -1;
    self->state = self->passing >= 0 ? STINT_ROUTE_ASKED : STINT_ROUTE_NONE;
    if (self->passing < 0)
        return true;
    stint_writer_t out = {NULL, 0, 0};
    stint_wire_begin (&out, STP_DIRECT);
    stint_wire_number (&out, 'w', self->token);
    bool sent = stint_route_send_bytes (self, stint_writer_bytes (&out));
    stint_writer_clear (&out);
    return sent;
}

//  Handles the answer of the broker, which has passed a direct connection if it repeats the
//  number. Confirms that, as the last message over libzmq's socket.

static void
s_on_direct (stint_route_t *self, const stint_message_t *message)
{
    static const uint8_t confirmation [] = {'S', 'T', 'P', STINT_WIRE_VERSION, STP_DIRECT};
    if (self->state != STINT_ROUTE_ASKED)
        return;
    bool passed = message->worker == self->token;
    int file = passed ? stint_shm_pass_receive (self->passing) : -1;
    close (self->passing);
    self->state = passed ? STINT_ROUTE_LOST : STINT_ROUTE_NONE;
    if (file < 0)
        return;
    self->direct = stint_direct_new (file);
    if (stint_route_send_bytes (self, (stint_bytes_t){confirmation, sizeof confirmation}))
        self->state = STINT_ROUTE_DIRECT;
}

void
stint_route_hear (stint_route_t *self, const stint_message_t *message)
{
    if (message->command == STP_DIRECT) {
        s_on_direct (self, message);
        return;
    }
    stint_shm_link_hear (&self->shm, self->endpoint, message);
    if (message->command != STP_MEMORY && self->shm.from > 0 && message->state > 0
        && self->state == STINT_ROUTE_SOCKET)
        self->state = STINT_ROUTE_OFFERED;
}

bool
stint_route_agree (stint_route_t *self)
{
    if (self->state == STINT_ROUTE_OFFERED && self->sent >= DIRECT_FROM)
        return s_ask (self);
    if (!stint_shm_link_wants (&self->shm))
        return true;
    stint_writer_t out = {NULL, 0, 0};
    bool sent = !stint_shm_link_offer (&self->shm, self->salt, &out)
                || stint_route_send_bytes (self, stint_writer_bytes (&out));
    stint_writer_clear (&out);
    return sent;
}

bool
stint_route_is_lost (stint_route_t *self)
{
    if (self->state == STINT_ROUTE_DIRECT && stint_direct_ended (self->direct))
        self->state = STINT_ROUTE_LOST;
    return self->state == STINT_ROUTE_LOST;
}

int
stint_route_file (const stint_route_t *self)
{
    return s_stream (self) ? stint_direct_file (s_stream (self)) : -1;
}

//  ---------------------------------------------------------------------------------
//  Sending

bool
stint_route_flush (stint_route_t *self)
{
    //  The broker reads the direct connection only after the last message of the plain one
    if (self->plain && stint_direct_flush (self->plain) > 0)
        return false;
    return self->state != STINT_ROUTE_DIRECT || stint_direct_flush (self->direct) == 0;
}

//  Sends the frames that were added to the stream. If the broker does not read,
//  waits, unless messages waited already, and leaves the rest to stint_route_flush.

static void
s_push (stint_route_t *self, bool waits)
{
    while (!stint_route_flush (self) && waits) {
        bool behind = self->plain && stint_direct_unsent (self->plain) > 0;
        struct pollfd item = {stint_direct_file (behind ? self->plain : self->direct),
                              POLLOUT, 0};
        waits = poll (&item, 1, PATIENCE_MS) == 1;
    }
}

//  Sends a copy of a frame. Returns false if libzmq refuses.

static bool
s_add (stint_route_t *self, zmq_msg_t *frame, bool more)
{
    if (s_stream (self)) {
        stint_direct_share (s_stream (self), frame, more);
        return true;
    }
    zmq_msg_t copy;
    zmq_msg_init (&copy);
    zmq_msg_copy (&copy, frame);
    int rc =
        stint_socket_send (self->socket, &copy, ZMQ_DONTWAIT | (more ? ZMQ_SNDMORE : 0));
    if (rc < 0)
        zmq_msg_close (&copy);
    return rc >= 0;
}

//  Sends a MEMORY with the places of the payloads. Returns false if libzmq refuses.

static bool
s_add_places (stint_route_t *self, zmq_msg_t *payloads, size_t count)
{
    stint_writer_t out = {NULL, 0, 0};
    zmq_msg_t places;
    bool added = true;
    if (stint_shm_fold (self->shm.memory, payloads, count, &out)) {
        if (zmq_msg_init_size (&places, out.size) != 0)
            abort ();
        memcpy (zmq_msg_data (&places), out.data, out.size);
        added = s_add (self, &places, true);
        zmq_msg_close (&places);
    }
    stint_writer_clear (&out);
    return added;
}

//  Sends all frames of a message, except for payloads in the shared memory.

static stint_sent_t
s_add_all (stint_route_t *self, zmq_msg_t *header, zmq_msg_t *payloads, size_t count)
{
    size_t left = 0;  //  Payloads that are not in the shared memory
    for (size_t index = 0; index < count; index++)
        left += !stint_shm_link_has (&self->shm, &payloads [index]);
    bool folded = left < count;
    if (folded && !s_add_places (self, payloads, count))
        return STINT_UNSENT;
    if (!s_add (self, header, left > 0))
        return folded ? STINT_TORN : STINT_UNSENT;
    for (size_t index = 0; left > 0; index++) {
        if (folded && stint_shm_link_has (&self->shm, &payloads [index]))
            continue;
        if (!s_add (self, &payloads [index], --left > 0))
            return STINT_TORN;
    }
    return STINT_SENT;
}

stint_sent_t
stint_route_send (stint_route_t *self, zmq_msg_t *header, zmq_msg_t *payloads, size_t count)
{
    bool waits = !self->lazy && stint_route_flush (self);
    stint_sent_t sent = s_add_all (self, header, payloads, count);
    if (self->state != STINT_ROUTE_DIRECT)
        self->sent++;
    if (s_stream (self) && !self->lazy)
        s_push (self, waits);
    return sent;
}

bool
stint_route_send_bytes (stint_route_t *self, stint_bytes_t bytes)
{
    if (self->state != STINT_ROUTE_DIRECT)
        self->sent++;
    if (s_stream (self)) {
        bool waits = stint_route_flush (self);
        stint_direct_add (s_stream (self), bytes, false);
        s_push (self, waits);
        return true;
    }
    return stint_socket_send_bytes (self->socket, bytes.data, bytes.size, ZMQ_DONTWAIT)
           >= 0;
}

//  ---------------------------------------------------------------------------------
//  Receiving

//  Receives a message from libzmq's socket.

static size_t
s_receive (stint_route_t *self)
{
    zmq_msg_t beyond = {0};
    size_t count = 0;
    bool more = true;
    while (more) {
        bool fits = count <= STINT_FRAMES_MAX;
        zmq_msg_t *frame = fits ? &self->frames [count] : &beyond;
        zmq_msg_init (frame);
        int rc = stint_socket_receive (self->socket, frame, ZMQ_DONTWAIT);
        more = rc >= 0 && zmq_msg_more (frame);
        if (rc < 0 || !fits)
            zmq_msg_close (frame);
        else
            count++;
    }
    return count;
}

//  Separates an ACCEPTED from the message behind it, which has been received completely:
//  libzmq may abort if a connection ends between two frames. Returns the frames that
//  remain.

static size_t
s_separate (stint_route_t *self, size_t count)
{
    static const uint8_t accepted [] = {'S', 'T', 'P', STINT_WIRE_VERSION, STP_ACCEPTED};
    if (count < 2 || zmq_msg_size (&self->frames [0]) < sizeof accepted
        || memcmp (zmq_msg_data (&self->frames [0]), accepted, sizeof accepted) != 0)
        return count;
    self->behind = count - 1;
    return 1;
}

bool
stint_route_has_more (const stint_route_t *self)
{
    if (s_stream (self))
        return self->unread;
    return self->behind > 0 || (stint_socket_events (self->socket) & ZMQ_POLLIN);
}

size_t
stint_route_receive (stint_route_t *self, zmq_msg_t **frames)
{
    size_t count = self->behind;
    self->behind = 0;
    if (count > 0)
        memmove (self->frames, self->frames + 1, count * sizeof *self->frames);
    else if (s_stream (self)) {
        zmq_msg_t *direct;
        count = stint_direct_receive (s_stream (self), &direct);
        if (count > 0)
            memcpy (self->frames, direct, count * sizeof *direct);
    }
    else
        count = s_separate (self, s_receive (self));
    if (count > 0 && stint_shm_frames (&self->frames [0]) > 0) {
        size_t all =
            stint_shm_unfold (self->shm.memory, self->frames, count, STINT_FRAMES_MAX);
        count = all > 0 ? all : count;
    }
    self->unread = count > 0;
    *frames = self->frames;
    return count;
}
