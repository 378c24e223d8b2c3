//  stint_client_packet: a message of several frames
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_packet.h"
#include "common/containers/stint_memory.h"

#include <assert.h>

stint_packet_t *
stint_packet_new (stint_buffers_t *buffers)
{
    stint_packet_t *self = stint_make (1, sizeof *self);
    self->buffers = buffers;
    return self;
}

void
stint_packet_empty (stint_packet_t *self)
{
    for (size_t index = 0; index < self->count; index++)
        zmq_msg_close (&self->frames [index]);
    self->count = 0;
    self->next = NULL;
}

void
stint_packet_destroy (stint_packet_t **self_p)
{
    stint_packet_t *self = *self_p;
    stint_packet_empty (self);
    free (self->frames);
    free (self->bytes);
    free (self);
    *self_p = NULL;
}

//  A small frame stores its bytes inside zmq_msg_t, so frames must be moved by libzmq,
//  not by realloc.

static void
s_grow (stint_packet_t *self)
{
    size_t capacity = self->capacity ? self->capacity * 2 : 2;
    zmq_msg_t *frames = stint_make (capacity, sizeof *frames);
    for (size_t index = 0; index < self->count; index++) {
        zmq_msg_init (&frames [index]);
        zmq_msg_move (&frames [index], &self->frames [index]);
        zmq_msg_close (&self->frames [index]);
    }
    free (self->frames);
    self->frames = frames;
    self->bytes = stint_resize (self->bytes, capacity * sizeof *self->bytes);
    self->capacity = capacity;
}

//  Appends an empty frame and returns it.

static zmq_msg_t *
s_frame (stint_packet_t *self)
{
    if (self->count == self->capacity)
        s_grow (self);
    zmq_msg_t *frame = &self->frames [self->count++];
    zmq_msg_init (frame);
    return frame;
}

static void
s_fill (const stint_packet_t *self, zmq_msg_t *frame, stint_bytes_t first,
        stint_bytes_t second)
{
    zmq_msg_close (frame);
    stint_buffers_frame (self->buffers, frame, first.size + second.size);
    uint8_t *at = zmq_msg_data (frame);
    if (first.size > 0)
        memcpy (at, first.data, first.size);
    if (second.size > 0)
        memcpy (at + first.size, second.data, second.size);
}

void
stint_packet_add (stint_packet_t *self, stint_bytes_t first, stint_bytes_t second)
{
    s_fill (self, s_frame (self), first, second);
}

bool
stint_packet_share (stint_packet_t *self, stint_shm_link_t *shm, stint_bytes_t payload)
{
    if (!stint_shm_link_fill (shm, s_frame (self), payload)) {
        self->count--;  //  An empty frame needs no zmq_msg_close
        return false;
    }
    return true;
}

void
stint_packet_head (stint_packet_t *self, stint_bytes_t first, stint_bytes_t second)
{
    assert (self->count > 0);
    s_fill (self, &self->frames [0], first, second);
}

stint_wire_status_t
stint_packet_decode (stint_packet_t *self)
{
    for (size_t index = 0; index < self->count; index++) {
        zmq_msg_t *frame = &self->frames [index];
        self->bytes [index] = (stint_bytes_t){zmq_msg_data (frame), zmq_msg_size (frame)};
    }
    return stint_wire_decode (&self->message, self->bytes, self->count);
}

size_t
stint_packet_size (const stint_packet_t *self)
{
    size_t size = 0;
    for (size_t index = 0; index < self->count; index++)
        size += zmq_msg_size (&self->frames [index]);
    return size;
}

stint_sent_t
stint_packet_send (const stint_packet_t *self, stint_route_t *route)
{
    return stint_route_send (route, self->frames, self->frames + 1, self->count - 1);
}

bool
stint_packet_receive (stint_packet_t *self, stint_route_t *route)
{
    assert (self->count == 0);
    zmq_msg_t *frames;
    size_t count = stint_route_receive (route, &frames);
    for (size_t index = 0; index < count; index++)
        zmq_msg_move (s_frame (self), &frames [index]);
    return count > 0;
}
