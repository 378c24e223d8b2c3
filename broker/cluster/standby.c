//  standby: tells clients and workers that this broker does not lead its cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/standby.h"

#include "broker/auth/auth_peers.h"
#include "broker/cluster/cluster_relay.h"
#include "broker/cluster/cluster_watch.h"
#include "broker/core/journal/word.h"
#include "broker/net/audit.h"
#include "broker/net/peers_foreign.h"
#include "common/containers/stint_memory.h"
#include "common/net/stint_socket.h"
#include "common/proto/stint_error.h"
#include "common/proto/stint_wire.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

struct standby {
    listen_all_t door;         //  Socket for all peers
    int file;                  //  Readable when one of the watched descriptors is
    stint_writer_t text;       //  The BYE
    stint_writer_t answer;     //  Another answer
    listen_options_t options;  //  As given
};

standby_t *
standby_new (const listen_options_t *options, int control_fd, char *error,
             size_t error_size, int *code)
{
    standby_t *self = stint_make (1, sizeof *self);
    self->options = *options;
    self->file = cluster_watch_new ();
    *code = listen_all_start (&self->door, options, error, error_size);
    if (*code) {
        standby_destroy (&self);
        return NULL;
    }
    cluster_watch (self->file, control_fd);
    cluster_watch_socket (self->file, self->door.router);
    if (self->door.foreign)
        cluster_watch_socket (self->file, self->door.foreign);
    if (self->door.auth) {
        cluster_watch_socket (self->file, auth_socket (self->door.auth));
        if (auth_fd (self->door.auth) >= 0)
            cluster_watch (self->file, auth_fd (self->door.auth));
    }
    return self;
}

void
standby_destroy (standby_t **self_p)
{
    standby_t *self = *self_p;
    if (!self)
        return;
    listen_all_stop (&self->door);
    stint_writer_clear (&self->text);
    stint_writer_clear (&self->answer);
    close (self->file);
    free (self);
    *self_p = NULL;
}

int
standby_fd (const standby_t *self)
{
    return self->file;
}

static bool
s_is_for_any_member (const stint_message_t *message)
{
    return message->state == 1
           && (message->command == STP_QUERY
                   ? word_is (message->operation, "cluster")
                   : message->command == STP_CLUSTER
                         && word_is (message->operation, "handover"));
}

//  Carries out a request for any member, and returns the reply.

static reply_t
s_serve (cluster_t *cluster, const right_t *right, const stint_message_t *message)
{
    bool asks = message->command == STP_QUERY;
    reply_t reply = {.command = STP_ERROR, .state = STINT_ERROR_NO_RIGHT};
    if (right && right->refused)
        reply.text = right->refused;
    else if (right && !asks && !right_has (right, RIGHT_MANAGE, stint_bytes_of ("*")))
        reply.text = RIGHT_NO_CLUSTER;
    else if (asks)
        return (reply_t){.command = STP_STATE, .fields = cluster_describe (cluster)};
    else {
        reply.state = STINT_ERROR_INVALID_VALUE;
        reply.text = cluster_relay_handover (cluster, message->name);
    }
    reply.code = stint_error_code (reply.state);
    return reply.text ? reply : (reply_t){.command = STP_ACCEPTED};
}

static void
s_write_reply (stint_writer_t *out, uint64_t request, const reply_t *reply)
{
    stint_wire_begin (out, reply->command);
    stint_wire_number (out, 'r', request);
    if (reply->command == STP_STATE) {
        stint_wire_field (out, 'f');
        stint_write_raw (out, reply->fields);
    }
    if (reply->command == STP_ERROR) {
        stint_wire_text (out, 'm', reply->text);
        stint_wire_text (out, 'o', stint_error_name (reply->state));
        stint_wire_text (out, 'e', reply->code);
    }
}

//  Returns the answer to a header frame. `cluster` is null unless this standby is ready.
//  Such requests are rare, so each one looks up local keys and users anew.

static stint_bytes_t
s_answer_for (standby_t *self, cluster_t *cluster, zmq_msg_t *frame)
{
    stint_message_t message;
    stint_bytes_t header = {zmq_msg_data (frame), zmq_msg_size (frame)};
    if (!cluster || stint_wire_decode (&message, &header, 1) != STINT_WIRE_OK
        || !s_is_for_any_member (&message))
        return stint_writer_bytes (&self->text);
    auth_peers_t peers;
    auth_peers_start (&peers, self->door.auth, self->options.keys, self->options.group);
    bool keyed, admitted = auth_peers_may_connect (&peers, frame);
    if (admitted) {
        const right_t *right = auth_peers_right (&peers, frame, &keyed);
        reply_t reply = s_serve (cluster, right, &message);
        audit_message (right, 0, &message, &reply, 1);
        s_write_reply (&self->answer, message.request, &reply);
    }
    auth_peers_stop (&peers);
    return stint_writer_bytes (admitted ? &self->answer : &self->text);
}

//  Answers one message. Its first frame is the routing id of the peer.

static void
s_answer_one (standby_t *self, cluster_t *cluster)
{
    void *router = self->door.router;
    stint_bytes_t text = stint_writer_bytes (&self->text);
    zmq_msg_t peer, rest;
    zmq_msg_init (&peer);
    zmq_msg_init (&rest);
    bool more = zmq_msg_recv (&peer, router, ZMQ_DONTWAIT) >= 0 && zmq_msg_more (&peer);
    for (bool first = true; more && zmq_msg_recv (&rest, router, ZMQ_DONTWAIT) >= 0;
         first = false) {
        more = zmq_msg_more (&rest);
        if (first && !more)
            text = s_answer_for (self, cluster, &rest);
    }
    zmq_msg_close (&rest);
    if (zmq_msg_send (&peer, router, ZMQ_DONTWAIT | ZMQ_SNDMORE) >= 0)
        zmq_send (router, text.data, text.size, ZMQ_DONTWAIT);
    else
        zmq_msg_close (&peer);
}

void
standby_answer (standby_t *self, const char *why, cluster_t *cluster)
{
    auth_t *auth = self->door.auth;
    const char *leader = cluster ? cluster_leader_endpoint (cluster) : "";
    stint_wire_begin (&self->text, STP_BYE);
    stint_wire_text (&self->text, 'o', "standby");
    stint_wire_text (&self->text, 'm', why ? why : "another broker leads the cluster");
    stint_wire_number (&self->text, 'x', !why);
    if (*leader)
        stint_wire_text (&self->text, 'n', leader);
    struct pollfd keys = {auth ? auth_fd (auth) : -1, POLLIN, 0};
    if (poll (&keys, 1, 0) > 0)
        auth_reload (auth);
    peers_foreign_look (self->door.foreign);
    do {
        while (auth && stint_socket_events (auth_socket (auth)) & ZMQ_POLLIN)
            listen_all_admit (&self->door);
        while (stint_socket_events (self->door.router) & ZMQ_POLLIN)
            s_answer_one (self, why ? NULL : cluster);
    } while (auth && stint_socket_events (auth_socket (auth)) & ZMQ_POLLIN);
}
