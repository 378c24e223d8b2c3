//  stint_client_dealer_tools: clock, random numbers, packets and socket options
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_dealer.h"

#include <assert.h>
#include <sys/random.h>

#include "common/os/stint_clock.h"

//  After this many consecutive unreadable answers to repeated requests, the call fails.
#define UNREADABLE_MAX 5

#define SPARE_MAX 64  //  Limit of packets kept for reuse

//  The client limits the number of unanswered messages itself, so it never reaches this
//  limit of the socket.
#define HWM 20000

//  libzmq reconnects by itself, first after this time and later less often.
#define RETRY_MS 100
#define RETRY_MAX_MS 2000

uint64_t
stint_dealer_random (void)
{
    uint64_t number = 0;
    while (number == 0) {
        if (getrandom (&number, sizeof number, 0) != (ssize_t) sizeof number)
            number = 0;
    }
    return number;
}

void
stint_dealer_unreadable (stint_dealer_t *self)
{
    int64_t now = stint_clock_ms ();
    if (self->renew_at != 0)
        return;
    self->renew_at = now + self->peer.heartbeat_ms;
    if (now > self->renewed_at + 2 * (int64_t) self->peer.heartbeat_ms)
        self->unreadable = 0;
    self->unreadable++;
}

bool
stint_dealer_garbled (const stint_dealer_t *self)
{
    return self->unreadable > UNREADABLE_MAX;
}

//  ---------------------------------------------------------------------------------
//  Large payloads

bool
stint_dealer_add (stint_dealer_t *self, stint_packet_t *packet, stint_bytes_t payload)
{
    const stint_bytes_t nothing = {NULL, 0};
    if (stint_packet_share (packet, &self->route.shm, payload))
        return true;
    if (payload.size <= STINT_INLINE_MAX)
        return false;
    stint_packet_add (packet, payload, nothing);
    return true;
}

//  ---------------------------------------------------------------------------------
//  Packets for reuse

stint_packet_t *
stint_dealer_packet (stint_dealer_t *self)
{
    stint_packet_t *packet = self->spare;
    if (!packet)
        return stint_packet_new (self->buffers);
    self->spare = packet->next;
    self->spare_count--;
    packet->next = NULL;
    return packet;
}

void
stint_dealer_release (stint_dealer_t *self, stint_packet_t **packet_p)
{
    stint_packet_t *packet = *packet_p;
    if (!packet)
        return;
    if (self->spare_count == SPARE_MAX)
        stint_packet_destroy (&packet);
    else {
        stint_packet_empty (packet);
        packet->next = self->spare;
        self->spare = packet;
        self->spare_count++;
    }
    *packet_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  The socket

//  ZMTP's own heartbeats stay off: they would close a connection while a large frame is
//  transferred.

void
stint_dealer_set_options (void *socket)
{
    static const struct {
        int option;
        int value;
    } options [] = {
        {ZMQ_IMMEDIATE, 1},
        {ZMQ_LINGER, 0},
        {ZMQ_SNDHWM, HWM},
        //  No limit: windows bound the received messages, and libzmq may abort at a limit
        {ZMQ_RCVHWM, 0},
        {ZMQ_RECONNECT_IVL, RETRY_MS},
        {ZMQ_RECONNECT_IVL_MAX, RETRY_MAX_MS},
        {ZMQ_HANDSHAKE_IVL, 5000},
        //  Detects a cut link even while the program does not call the client
        {ZMQ_TCP_KEEPALIVE, 1},
        {ZMQ_TCP_KEEPALIVE_IDLE, 10},
        {ZMQ_TCP_KEEPALIVE_INTVL, 5},
        {ZMQ_TCP_KEEPALIVE_CNT, 3},
    };
    for (size_t index = 0; index < sizeof options / sizeof options [0]; index++) {
        int rc = zmq_setsockopt (socket, options [index].option, &options [index].value,
                                 sizeof (int));
        assert (rc == 0);
    }
    int64_t size_max = (int64_t) (STINT_PAYLOAD_MAX + STINT_CURVE_SIZE);
    int rc = zmq_setsockopt (socket, ZMQ_MAXMSGSIZE, &size_max, sizeof size_max);
    assert (rc == 0);
}
