//  stint_client_dealer_hear: handles the broker's messages about the connection itself
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_dealer.h"
#include "common/os/stint_clock.h"

//  One call of stint_dealer_receive skips at most this many messages.
#define BURST 256

//  Handles a heartbeat. The broker greets each connection once; a second greeting means
//  that the broker has forgotten this client and its requests.

static void
s_on_heartbeat (stint_dealer_t *self, const stint_message_t *message)
{
    if (!stint_wire_has (message, 'u'))
        return;
    stint_peer_adopt (&self->peer, message->heartbeat, message->liveness);
    stint_route_hear (&self->route, message);
    if (self->greeted)
        self->greeting++;
    self->greeted = true;
}

//  Handles an answer about shared memory or a direct connection. A MEMORY with places is
//  still there if they are wrong, so that a message with outcomes is lost.

static void
s_on_route (stint_dealer_t *self, const stint_message_t *message)
{
    if (message->list_count > 0)
        stint_dealer_unreadable (self);
    else
        stint_route_hear (&self->route, message);
}

//  Handles BYE, which the broker sends if it does not know this client, or when it stops.
//  After the first BYE the client repeats all requests immediately; after a second BYE in a
//  row it reconnects.

static void
s_on_bye (stint_dealer_t *self)
{
    self->greeted = false;
    stint_route_reset (&self->route);
    if (self->byes++ == 0)
        stint_dealer_renew (self);
    else
        stint_dealer_lose (self);
}

//  Handles a BYE that says that the broker is a standby, which has ignored all requests of
//  this client. Returns false for all other messages.

static bool
s_on_standby (stint_dealer_t *self, const stint_message_t *message)
{
    if (message->command != STP_BYE
        || !stint_brokers_bye (&self->brokers, message, self->cause, sizeof self->cause,
                               self->hint, sizeof self->hint))
        return false;
    self->status = STINT_ERR_UNREACHABLE;
    self->kept = true;
    stint_dealer_lose (self);
    return true;
}

//  Resets the back-off if the message shows that the broker serves this client. If the
//  client has a list of brokers, a greeting or a refusal does not reset the back-off:
//  otherwise brokers that are stopping would be tried again without a pause.

static void
s_on_service (stint_dealer_t *self, stp_command_t command)
{
    bool serves = command == STP_HEARTBEAT ? self->greeted
                                           : command != STP_BYE && command != STP_ERROR;
    if (serves || self->brokers.count == 1)
        stint_brokers_serve (&self->brokers);
}

//  Returns true if the caller must process the message, false if this function has done so.

static bool
s_on_message (stint_dealer_t *self, stint_packet_t *packet)
{
    stint_wire_status_t status = stint_packet_decode (packet);
    if (status == STINT_WIRE_VERSION_BAD)
        self->version = packet->bytes [0].data [3];
    if (status == STINT_WIRE_MALFORMED)
        stint_dealer_unreadable (self);
    if (status != STINT_WIRE_OK) {
        self->ignored++;
        return false;
    }
    if (s_on_standby (self, &packet->message))
        return false;
    self->heard = true;
    self->alive = true;
    self->kept = false;
    s_on_service (self, packet->message.command);
    stint_peer_heard (&self->peer, stint_clock_ms ());
    if (packet->message.command == STP_HEARTBEAT)
        s_on_heartbeat (self, &packet->message);
    else if (packet->message.command == STP_BYE)
        s_on_bye (self);
    else if (packet->message.command == STP_MEMORY || packet->message.command == STP_DIRECT)
        s_on_route (self, &packet->message);
    else {
        self->byes = 0;
        return true;
    }
    return false;
}

//  Uses libzmq's socket again if the direct connection has ended, and repeats all requests.
//  Returns false if it has not ended.

static bool
s_falls_back (stint_dealer_t *self)
{
    if (!stint_route_is_lost (&self->route))
        return false;
    self->greeted = false;
    stint_route_reset (&self->route);
    stint_dealer_renew (self);
    return true;
}

stint_packet_t *
stint_dealer_receive (stint_dealer_t *self)
{
    for (size_t index = 0; self->socket && index < BURST; index++) {
        stint_packet_t *packet = stint_dealer_packet (self);
        bool received = stint_packet_receive (packet, &self->route);
        if (received && s_on_message (self, packet))
            return packet;
        stint_dealer_release (self, &packet);
        if (!received && !s_falls_back (self))
            break;
    }
    return NULL;
}
