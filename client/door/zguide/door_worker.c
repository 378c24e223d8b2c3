//  door_worker: the workers behind the door, and the tasks that they have
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_worker.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/door/zguide/door_body.h"
#include "client/door/zguide/door_link.h"
#include "client/door/zguide/door_name.h"
#include "common/containers/stint_index.h"
#include "common/containers/stint_memory.h"
#include "common/containers/stint_pool.h"
#include "common/net/stint_peer.h"
#include "common/os/stint_log.h"

#define TOKEN_SIZE 18  //  Bytes of an address as workers see it, with its null
#define SWEEP_MS 20    //  Shortest time between two looks at all workers
#define PROBES 5       //  Heartbeats that look for a lost worker, one after the other
#define RETRY_MS 1     //  Another worker gets the task of a lost worker at once

typedef struct {
    uint64_t key;              //  Hash of socket and routing id
    stint_node_t node;         //  In the list of idle workers of its group
    uint32_t group;            //  Number of its group; 0: it was told to connect again
    stint_attempt_t *attempt;  //  Its task, or null
    int64_t silent_at;         //  When it is lost, if it is idle and silent until then
    int64_t beat_at;           //  When to send the next heartbeat
    int64_t began_at;          //  When it got its task
    int64_t limit_at;          //  When its task reaches its time limit; INT64_MAX: never
    int fd;                    //  Descriptor of its connection
    uint8_t probes;            //  How many of the next heartbeats follow quickly
    uint8_t side;              //  Number of its socket
    uint8_t dialect;           //  Dialect, as in door_speech.h
    uint8_t id_size;           //  Bytes of the routing id
    uint8_t id [255];          //  Routing id
    char token [TOKEN_SIZE];   //  Address of the client, as the worker sees it
} peer_t;

STINT_POOL_DEFINE (peers, peer_t);
STINT_LIST_DEFINE (idle, peer_t, node);
STINT_INDEX_DEFINE (ids, peer_t, key, stint_index_mix);

struct door_workers {
    door_workers_settings_t settings;         //  Copied
    peers_t peers;                            //  All workers
    ids_t ids;                                //  Workers by their keys
    door_link_t links [DOOR_GROUPS_MAX + 1];  //  Groups, from 1
    uint32_t link_count;                      //  Number of groups
    uint64_t tokens;                          //  State of the generator of tokens
    int64_t sweep_at;                         //  When to look at all workers
};

static uint64_t
s_key (const door_workers_t *self, int side, stint_bytes_t id)
{
    return stint_index_text (id.data, id.size, self->settings.seed + (uint64_t) side);
}

static uint32_t
s_find (const door_workers_t *self, int side, stint_bytes_t id)
{
    return ids_find (&self->ids, self->peers.pool, s_key (self, side, id));
}

bool
door_workers_pirate (const door_workers_t *self, int side, stint_bytes_t id)
{
    uint32_t slot = self->ids.count > 0 ? s_find (self, side, id) : 0;
    return slot && (self->peers.pool [slot].dialect & DOOR_PIRATE);
}

//  ---------------------------------------------------------------------------------
//  Messages to workers

static int
s_send (door_workers_t *self, peer_t *peer, const stint_bytes_t *frames, size_t count)
{
    return door_socket_send (self->settings.routers [peer->side], frames, count, false);
}

static stint_bytes_t
s_id (const peer_t *peer)
{
    return (stint_bytes_t){peer->id, peer->id_size};
}

//  Sends a command without a body: 4 is HEARTBEAT, 5 DISCONNECT. Pirate workers know only
//  the heartbeat. A REQ socket would end its connection at any message that is no request.

static int
s_command (door_workers_t *self, peer_t *peer, const char *command)
{
    if ((peer->dialect & DOOR_LOCKED) || (peer->dialect && *command != 4))
        return 0;
    const char *beat = peer->dialect & DOOR_WORDS ? "HEARTBEAT" : "\2";
    stint_bytes_t frames [4] = {s_id (peer), stint_bytes_of (beat)};
    if (peer->dialect)
        return s_send (self, peer, frames, 2);
    frames [1] = stint_bytes_of ("");
    frames [2] = stint_bytes_of (DOOR_MDP_WORKER);
    frames [3] = stint_bytes_of (command);
    return s_send (self, peer, frames, 4);
}

//  Sends a task. The worker gets a new address to answer to. Pirate workers of the guide
//  ignore a body of several frames, and would keep the task for ever. So they get the
//  payload as it is.

static int
s_request (door_workers_t *self, peer_t *peer, stint_bytes_t payload)
{
    stint_bytes_t frames [6 + DOOR_BODY_MAX];
    size_t count = 0;
    self->tokens++;
    snprintf (peer->token, sizeof peer->token, "T%016" PRIx64,
              stint_index_mix (self->tokens ^ self->settings.seed));
    frames [count++] = s_id (peer);
    if (!peer->dialect || (peer->dialect & DOOR_LOCKED))
        frames [count++] = stint_bytes_of ("");
    if (!peer->dialect) {
        frames [count++] = stint_bytes_of (DOOR_MDP_WORKER);
        frames [count++] = stint_bytes_of ("\2");
    }
    frames [count++] = stint_bytes_of (peer->token);
    frames [count++] = stint_bytes_of ("");
    if (peer->dialect)
        frames [count++] = payload;
    else
        count += door_body_split (payload, frames + count);
    return s_send (self, peer, frames, count);
}

//  ---------------------------------------------------------------------------------
//  Workers come and go

//  Returns the number of a group, which is created if necessary, or 0 if there are too
//  many.

static uint32_t
s_link (door_workers_t *self, const char *group)
{
    for (uint32_t at = 1; at <= self->link_count; at++)
        if (strcmp (self->links [at].group, group) == 0)
            return at;
    if (self->link_count == DOOR_GROUPS_MAX)
        return 0;
    door_link_t *link = &self->links [++self->link_count];
    snprintf (link->group, sizeof link->group, "%s", group);
    return self->link_count;
}

//  Ends the attempt of a worker that is lost, or has no more time.

static void
s_fail (peer_t *peer, door_link_t *link, const char *why)
{
    char text [128];
    if (!peer->attempt)
        return;
    snprintf (text, sizeof text, "the worker behind stint-door %s", why);
    stint_attempt_fail (&peer->attempt, STINT_RETRY, RETRY_MS, stint_bytes_of (text));
    link->busy--;
}

//  Removes a worker from its group. Its task goes to another worker.

static void
s_leave (door_workers_t *self, uint32_t slot, const char *why)
{
    peer_t *peer = &self->peers.pool [slot];
    if (!peer->group)
        return;
    door_link_t *link = &self->links [peer->group];
    stint_log (
        STINT_LOG_INFO, "worker.left", stint_field_text ("group", link->group),
        stint_field_text ("why", why),
        stint_field_number ("task", peer->attempt ? stint_attempt_id (peer->attempt) : 0),
        stint_field_number ("workers", link->count - 1));
    s_fail (peer, link, why);
    if (idle_linked (self->peers.pool, slot))
        idle_remove (&link->idle, self->peers.pool, slot);
    peer->group = 0;
    door_link_resize (link, self->settings.broker, link->count - 1);
}

static void
s_remove (door_workers_t *self, uint32_t slot, const char *why)
{
    s_leave (self, slot, why);
    ids_drop (&self->ids, self->peers.pool, slot);
    peers_remove (&self->peers, slot);
}

static int64_t
s_interval (const door_workers_t *self, const peer_t *peer)
{
    return peer->dialect ? STINT_HEARTBEAT_MS : self->settings.heartbeat_ms;
}

//  Tells an MDP worker to connect again and to send READY. The worker is remembered for a
//  while: a worker that ignores this is not told again and again, which would keep it
//  alive.

static void
s_disconnect (door_workers_t *self, int64_t now, uint32_t slot, const char *why)
{
    peer_t *peer = &self->peers.pool [slot];
    s_leave (self, slot, why);
    s_command (self, peer, "\5");
    peer->silent_at = now + STINT_LIVENESS * s_interval (self, peer);
}

//  Adds the sender of a message. Returns 0 if there are too many workers.

static uint32_t
s_add (door_workers_t *self, int side, stint_bytes_t id)
{
    if (self->peers.count == DOOR_WORKERS_MAX || id.size > UINT8_MAX) {
        stint_log (STINT_LOG_WARNING, "worker.refused",
                   stint_field_text ("why", "there are too many workers"));
        return 0;
    }
    uint32_t slot = peers_add (&self->peers);
    peer_t *peer = &self->peers.pool [slot];
    peer->key = s_key (self, side, id);
    peer->side = (uint8_t) side;
    peer->id_size = (uint8_t) id.size;
    peer->limit_at = INT64_MAX;
    peer->fd = -1;
    memcpy (peer->id, id.data, id.size);
    ids_put (&self->ids, self->peers.pool, slot);
    return slot;
}

//  Finds the group of a worker. Returns 0, after a log line, if it cannot be served.

static uint32_t
s_find_group (door_workers_t *self, const door_speech_t *speech)
{
    char group [DOOR_NAME_SIZE];
    const char *why = "there are too many services";
    uint32_t number = 0;
    if (speech->named)
        door_name_group (speech->service, group);
    else
        snprintf (group, sizeof group, "%s", self->settings.pirates);
    if (!door_name_listed (self->settings.broker->groups, group))
        why = "--groups does not name the group";
    else if (speech->named && speech->service.size >= 4
             && memcmp (speech->service.data, "mmi.", 4) == 0)
        why = "the door itself answers services that begin with mmi.";
    else
        number = s_link (self, group);
    if (!number)
        stint_log (STINT_LOG_WARNING, "worker.refused",
                   stint_field_bytes ("service", speech->service),
                   stint_field_text ("why", why));
    return number;
}

//  Registers a worker. A worker that is already known has started again.

static void
s_ready (door_workers_t *self, int64_t now, uint32_t slot, const door_speech_t *speech)
{
    peer_t *peer = &self->peers.pool [slot];
    s_leave (self, slot, "has started again");
    peer->dialect = (uint8_t) speech->dialect;
    uint32_t group = s_find_group (self, speech);
    if (!group) {
        s_disconnect (self, now, slot, "");
        return;
    }
    door_link_t *link = &self->links [group];
    peer->group = group;
    peer->beat_at = now + s_interval (self, peer);
    idle_append (&link->idle, self->peers.pool, slot);
    door_link_resize (link, self->settings.broker, link->count + 1);
    stint_log (STINT_LOG_INFO, "worker.ready", stint_field_text ("group", link->group),
               stint_field_text ("protocol", peer->dialect ? "Paranoid Pirate" : "MDP/0.1"),
               stint_field_number ("workers", link->count));
}

//  ---------------------------------------------------------------------------------
//  Messages from workers

static void
s_reply (door_workers_t *self, int64_t now, uint32_t slot, const door_speech_t *speech)
{
    peer_t *peer = &self->peers.pool [slot];
    if (!peer->attempt || speech->token.size != strlen (peer->token)
        || memcmp (speech->token.data, peer->token, speech->token.size) != 0) {
        stint_log (
            STINT_LOG_WARNING, "worker.stale",
            stint_field_text ("why", "a reply to a request that the worker does not have"));
        return;
    }
    door_link_t *link = &self->links [peer->group];
    size_t size;
    uint8_t *joined = door_body_join (speech->body, speech->body_count, &size);
    stint_bytes_t result = {joined, size};
    if (peer->dialect && speech->body_count == 1)
        result = speech->body [0];
    if (size > STINT_PAYLOAD_MAX)
        stint_attempt_fail (&peer->attempt, STINT_REFUSE, 0,
                            stint_bytes_of ("the reply is larger than 64 MiB"));
    else
        stint_attempt_done (&peer->attempt, result);
    free (joined);
    link->busy--;
    door_link_learn (link, now - peer->began_at);
    peer->limit_at = INT64_MAX;
    idle_append (&link->idle, self->peers.pool, slot);
}

//  Processes HEARTBEAT or REPLY of a worker that the door does not know, for example after
//  a restart of the door. A pirate worker is ready; an MDP worker must introduce itself
//  again.

static void
s_stranger (door_workers_t *self, int64_t now, uint32_t slot, const door_speech_t *speech)
{
    peer_t *peer = &self->peers.pool [slot];
    bool told = peer->silent_at != 0;
    peer->dialect = (uint8_t) speech->dialect;
    if (speech->dialect)
        s_ready (self, now, slot, speech);
    else if (!told)
        s_disconnect (self, now, slot, "");
}

void
door_workers_hear (door_workers_t *self, int64_t now, int side, door_message_t *message,
                   const door_speech_t *speech)
{
    uint32_t slot = s_find (self, side, message->id);
    if (speech->kind == DOOR_DISCONNECT) {
        if (slot)
            s_remove (self, slot, "has left");
        return;
    }
    slot = slot ? slot : s_add (self, side, message->id);
    if (!slot)
        return;
    peer_t *peer = &self->peers.pool [slot];
    if (speech->kind != DOOR_REPLY || !peer->group)
        peer->fd = door_socket_fd (message);
    if (speech->kind == DOOR_READY)
        s_ready (self, now, slot, speech);
    else if (!peer->group)
        s_stranger (self, now, slot, speech);
    else if (speech->kind == DOOR_REPLY)
        s_reply (self, now, slot, speech);
    if (peer->group)
        peer->silent_at = now + STINT_LIVENESS * s_interval (self, peer);
}

//  A descriptor may already belong to another connection. So the workers that had it are
//  sent heartbeats, which fail if the worker is gone.

void
door_workers_end (door_workers_t *self, int64_t now, int fd)
{
    for (uint32_t slot = 1; slot <= self->peers.used; slot++) {
        peer_t *peer = &self->peers.pool [slot];
        if (!peer->group || peer->fd != fd)
            continue;
        if (peer->dialect & DOOR_LOCKED)
            s_remove (self, slot, "was lost: its connection has ended");
        else {
            peer->probes = PROBES;
            peer->beat_at = self->sweep_at = now;
        }
    }
}

//  ---------------------------------------------------------------------------------
//  Work that is due

//  Sends a heartbeat. Returns false if the worker is gone.

static bool
s_beat (door_workers_t *self, int64_t now, peer_t *peer)
{
    peer->beat_at = now + (peer->probes > 0 ? SWEEP_MS : s_interval (self, peer) * 9 / 10);
    if (peer->probes > 0)
        peer->probes--;
    //  A worker that does not read its heartbeats may be busy
    return s_command (self, peer, "\4") != EHOSTUNREACH;
}

//  Looks at one worker. Returns when it has to be looked at again.

static int64_t
s_look (door_workers_t *self, int64_t now, uint32_t slot)
{
    peer_t *peer = &self->peers.pool [slot];
    bool silent =
        now >= peer->silent_at && !peer->attempt && !(peer->dialect & DOOR_LOCKED);
    if (!peer->group && now < peer->silent_at)
        return peer->silent_at;
    if (!peer->group || (silent && peer->dialect))
        s_remove (self, slot, "was lost: it is silent");
    else if (silent)
        s_disconnect (self, now, slot, "was lost: it is silent");
    else if (now >= peer->limit_at)
        s_disconnect (self, now, slot, "has reached the time limit of the task");
    else if (now >= peer->beat_at && !s_beat (self, now, peer))
        s_remove (self, slot, "was lost: its connection has ended");
    else
        return peer->beat_at < peer->limit_at ? peer->beat_at : peer->limit_at;
    return now + SWEEP_MS;
}

static void
s_sweep (door_workers_t *self, int64_t now)
{
    int64_t next = now + STINT_HEARTBEAT_MS;
    for (uint32_t slot = 1; slot <= self->peers.used; slot++) {
        if (!self->peers.pool [slot].key)
            continue;
        int64_t at = s_look (self, now, slot);
        next = at < next ? at : next;
    }
    self->sweep_at = next > now + SWEEP_MS ? next : now + SWEEP_MS;
}

//  Hands a task to a worker. If the worker is gone, the task remains.

static void
s_hand_out (door_workers_t *self, int64_t now, door_link_t *link)
{
    uint32_t slot = link->idle.head;
    peer_t *peer = &self->peers.pool [slot];
    stint_attempt_t *attempt = door_link_next (link);
    if (s_request (self, peer, stint_attempt_payload (attempt)) != 0) {
        door_link_put_back (link, attempt);
        s_remove (self, slot, "was lost: its connection has ended");
        return;
    }
    int64_t limit = stint_attempt_time_limit (attempt);
    idle_remove (&link->idle, self->peers.pool, slot);
    peer->attempt = attempt;
    peer->began_at = link->handed_at = now;
    peer->limit_at = limit > 0 ? now + limit : INT64_MAX;
    if (peer->limit_at < self->sweep_at)
        self->sweep_at = peer->limit_at;
    link->busy++;
}

//  Makes all idle workers of a group connect again, after the broker has told the door to
//  drain.

static void
s_drain (door_workers_t *self, int64_t now, door_link_t *link)
{
    while (link->idle.head)
        s_disconnect (self, now, link->idle.head,
                      "has to leave: the broker drains the door");
    if (link->busy == 0)
        door_link_close (link);
}

int64_t
door_workers_turn (door_workers_t *self, int64_t now)
{
    if (now >= self->sweep_at)
        s_sweep (self, now);
    int64_t due = INT64_MAX;
    for (uint32_t at = 1; at <= self->link_count; at++) {
        door_link_t *link = &self->links [at];
        bool drains = door_link_turn (link, now);
        while (link->attempt_count > 0 && link->idle.head)
            s_hand_out (self, now, link);
        if (drains)
            s_drain (self, now, link);
        //  The next turn returns tasks for which no worker is left
        if (link->attempt_count > 0)
            due = link->count > 0 ? now + SWEEP_MS : now;
    }
    return due < self->sweep_at ? due : self->sweep_at;
}

size_t
door_workers_items (const door_workers_t *self, zmq_pollitem_t *items)
{
    size_t count = 0;
    for (uint32_t at = 1; at <= self->link_count; at++)
        if (self->links [at].worker)
            items [count++] = (zmq_pollitem_t){NULL, self->links [at].fd, ZMQ_POLLIN, 0};
    return count;
}

//  ---------------------------------------------------------------------------------
//  Beginning and end

door_workers_t *
door_workers_new (const door_workers_settings_t *settings)
{
    door_workers_t *self = stint_make (1, sizeof *self);
    self->settings = *settings;
    peers_init (&self->peers, DOOR_WORKERS_MAX);
    stint_index_init (&self->ids, DOOR_WORKERS_MAX, settings->seed);
    return self;
}

void
door_workers_destroy (door_workers_t **self_p)
{
    door_workers_t *self = *self_p;
    if (!self)
        return;
    for (uint32_t slot = 1; slot <= self->peers.used; slot++) {
        peer_t *peer = &self->peers.pool [slot];
        if (peer->attempt)
            stint_attempt_return (&peer->attempt);
        if (peer->group)
            s_command (self, peer, "\5");
    }
    for (uint32_t at = 1; at <= self->link_count; at++)
        door_link_close (&self->links [at]);
    peers_clear (&self->peers);
    stint_index_clear (&self->ids);
    free (self);
    *self_p = NULL;
}
