//  stint_client_packet: a message of several frames, kept for resending or for reading
//  SPDX-License-Identifier: MPL-2.0
//
//  The client keeps each push until the broker has answered it, so that it can send the
//  same bytes again. The client keeps each received message while the caller uses results
//  that point into it. Frames are zmq_msg_t, which libzmq can often send without a copy.

#ifndef STINT_CLIENT_PACKET_H
#define STINT_CLIENT_PACKET_H

#include "common/net/stint_buffers.h"
#include "common/net/stint_route.h"

#include <zmq.h>

typedef struct stint_packet {
    struct stint_packet *next;  //  Next packet in a queue or in the list of spare packets
    stint_buffers_t *buffers;   //  Memory for large frames; borrowed
    zmq_msg_t *frames;          //  The header, then payloads
    stint_bytes_t *bytes;       //  Contents of the frames, after decoding
    size_t count;               //  Number of frames
    size_t capacity;            //  Number of frames that fit into the array
    stint_message_t message;    //  The decoded message, which points into the frames
} stint_packet_t;

//  Creates a packet without frames. Borrows the buffers.
stint_packet_t *stint_packet_new (stint_buffers_t *buffers);

//  Frees the packet and its frames, and sets the caller's pointer to null.
void stint_packet_destroy (stint_packet_t **self_p);

//  Removes and frees all frames.
void stint_packet_empty (stint_packet_t *self);

//  Appends a frame with the bytes of `first`, followed by the bytes of `second`. Copies
//  both.
void stint_packet_add (stint_packet_t *self, stint_bytes_t first, stint_bytes_t second);

//  Appends a payload as a frame in the memory that the client shares with its broker.
//  Returns false if the payload must be sent in another way.
bool stint_packet_share (stint_packet_t *self, stint_shm_link_t *shm,
                         stint_bytes_t payload);

//  Replaces the first frame by the bytes of `first`, followed by the bytes of `second`.
void stint_packet_head (stint_packet_t *self, stint_bytes_t first, stint_bytes_t second);

//  Decodes the frames with stint_wire_decode.
stint_wire_status_t stint_packet_decode (stint_packet_t *self);

//  Returns the total size of all frames.
size_t stint_packet_size (const stint_packet_t *self);

//  Sends all frames, as stint_route_send does. The packet keeps its frames.
stint_sent_t stint_packet_send (const stint_packet_t *self, stint_route_t *route);

//  Receives the next message without waiting. Returns false if no message has arrived. A
//  message with too many frames, or with wrong places in the shared memory, cannot be
//  decoded.
bool stint_packet_receive (stint_packet_t *self, stint_route_t *route);

#endif
