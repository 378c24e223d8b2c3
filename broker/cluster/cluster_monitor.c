//  cluster_monitor: notices why another broker cannot be reached: its host name, or its key
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_monitor.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <zmq.h>

#define CLOSED_MAX 3  //  Closed handshakes that mean another key

void
cluster_monitor_watch (cluster_monitor_t *self, void *context, void *socket)
{
    const int none = 0, kinds = ZMQ_EVENT_CONNECT_DELAYED | ZMQ_EVENT_CONNECTED
                                | ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED
                                | ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL
                                | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;
    char name [64];
    *self = (cluster_monitor_t){.events = zmq_socket (context, ZMQ_PAIR)};
    snprintf (name, sizeof name, "inproc://names-%p", self->events);
    if (!self->events || zmq_setsockopt (self->events, ZMQ_LINGER, &none, sizeof none) != 0
        || zmq_socket_monitor (socket, name, kinds) != 0
        || zmq_connect (self->events, name) != 0)
        cluster_monitor_leave (self, socket);
}

//  An attempt to connect to an address begins with one of the other events.

bool
cluster_monitor_lacks_host (cluster_monitor_t *self)
{
    bool again = false;
    uint8_t frame [6];
    char address [256];
    while (self->events
           && zmq_recv (self->events, frame, sizeof frame, ZMQ_DONTWAIT) >= 0) {
        uint16_t event;
        memcpy (&event, frame, sizeof event);
        zmq_recv (self->events, address, sizeof address, ZMQ_DONTWAIT);
        again |= event == ZMQ_EVENT_CONNECT_RETRIED;
        self->begun |= event != ZMQ_EVENT_CONNECT_RETRIED;
        self->entered |= event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED;
        self->closed += event == ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL;
        if (event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH)
            self->closed = CLOSED_MAX;
        else if (event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED)
            self->closed = 0;
    }
    return again && !self->begun;
}

bool
cluster_monitor_refused (const cluster_monitor_t *self)
{
    return self->closed >= CLOSED_MAX;
}

void
cluster_monitor_leave (cluster_monitor_t *self, void *socket)
{
    if (!self->events)
        return;
    zmq_socket_monitor (socket, NULL, 0);
    zmq_close (self->events);
    self->events = NULL;
}
