//  peers_local: shared memory and direct connections for peers of this machine
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/peers_local.h"

#include "common/net/stint_shm_pass.h"

#include <unistd.h>

//  Answers a peer with a token.

static void
s_tell (const peers_local_t *self, uint64_t peer, stp_command_t command, uint64_t token)
{
    stint_writer_t out = {NULL, 0, 0};
    stint_wire_begin (&out, command);
    stint_wire_number (&out, 'w', token);
    peers_tell (self->peers, self->door->router, peer, stint_writer_bytes (&out));
    stint_writer_clear (&out);
}

//  Answers with the token of a memory, or with 0 if there is none. Messages to the peer may
//  use the memory from then on, because they arrive after the answer; but if the peer must
//  receive the memory first, only after it has confirmed that. A peer that offers a memory
//  no longer has an earlier one.

static void
s_answer (peers_local_t *self, uint64_t peer, stint_shm_t *memory, uint64_t token,
          bool confirms)
{
    uint32_t session = peers_session (self->peers, peer);
    s_tell (self, peer, STP_MEMORY, memory ? token : 0);
    if (session)
        peers_share (self->peers, session, memory, confirms ? token : 0);
}

//  Opens the memory that a peer offers. The broker can do so if the peer belongs to the
//  same user.

static stint_shm_t *
s_open (peers_local_t *self, peers_message_t *message, const stint_message_t *decoded)
{
    uid_t user;
    pid_t process = peers_process (self->peers, message, &user);
    stint_shm_offer_t offer = {.file = decoded->id, .token = decoded->worker};
    return !self->no_memory && process > 0 && user == geteuid ()
               ? stint_shm_open (process, &offer, &self->budget)
               : NULL;
}

//  Returns the connection to the second socket on which the sender of a message has sent
//  this token, or -1.

static int
s_connection (const peers_local_t *self, peers_message_t *message, uint64_t token)
{
    uid_t user = (uid_t) -1;
    pid_t process = peers_process (self->peers, message, &user);
    return user != (uid_t) -1 ? listen_all_find (self->door, user, process, token) : -1;
}

//  Creates a memory, and passes it over this connection.

static stint_shm_t *
s_create (peers_local_t *self, peers_message_t *message, uint64_t token)
{
    int file = -1;
    int connection = s_connection (self, message, token);
    if (connection < 0)
        return NULL;
    stint_shm_t *memory =
        self->no_memory ? NULL : stint_shm_serve (token, &self->budget, &file);
    if (memory && !stint_shm_pass_send (connection, file))
        stint_shm_close (&memory);
    if (memory)
        stint_shm_settle (memory);
    close (connection);
    return memory;
}

static void
s_on_offer (peers_local_t *self, peers_message_t *message, const stint_message_t *decoded)
{
    uint64_t token = decoded->worker;
    uint32_t session = peers_session (self->peers, message->peer);
    bool offers = stint_wire_has (decoded, 'i');
    stint_shm_t *memory = NULL;
    if (!offers && session && peers_confirm (self->peers, session, token))
        return;
    if (session)
        memory = offers ? s_open (self, message, decoded) : s_create (self, message, token);
    s_answer (self, message->peer, memory, token, !offers);
}

//  Passes a direct connection to the peer, which has asked for it. The answer is the last
//  message to the peer over the ROUTER. The peer confirms it by a DIRECT without a token,
//  which is its own last message there.

static void
s_on_direct (peers_local_t *self, peers_message_t *message, const stint_message_t *decoded)
{
    uint32_t session = peers_session (self->peers, message->peer);
    directs_t *directs = peers_directs (self->peers);
    if (!session || message->direct)
        return;
    if (!stint_wire_has (decoded, 'w')) {
        directs_listen (directs, session);
        return;
    }
    int connection = s_connection (self, message, decoded->worker);
    int file = connection >= 0 && !self->no_direct ? directs_make (directs, session) : -1;
    bool passed = file >= 0 && stint_shm_pass_send (connection, file);
    s_tell (self, message->peer, STP_DIRECT, passed ? decoded->worker : 0);
    if (passed)
        directs_begin (directs, session);
    else
        directs_drop (directs, session);
    if (connection >= 0)
        close (connection);
    if (file >= 0)
        close (file);
}

//  Adds the payloads in the memory to a message. If that fails, usually because the session
//  of the peer has ended, BYE makes the peer repeat its message through the socket.

static bool
s_unfold (peers_local_t *self, peers_message_t *message)
{
    static const uint8_t bye [] = {'S', 'T', 'P', STINT_WIRE_VERSION, STP_BYE};
    uint32_t session = peers_session (self->peers, message->peer);
    stint_shm_t *memory = session ? peers_memory (self->peers, session) : NULL;
    size_t count =
        stint_shm_unfold (memory, message->frames, message->count, STINT_FRAMES_MAX);
    if (count == 0) {
        peers_share (self->peers, session, NULL, 0);
        peers_tell (self->peers, self->door->router, message->peer,
                    (stint_bytes_t){bye, sizeof bye});
        return false;
    }
    message->count = count;
    for (size_t index = 0; index < count; index++)
        message->bytes [index] = (stint_bytes_t){zmq_msg_data (&message->frames [index]),
                                                 zmq_msg_size (&message->frames [index])};
    return true;
}

bool
peers_local_receive (peers_local_t *self, peers_message_t *message)
{
    stint_message_t decoded;
    if (message->count == 0 || message->peer == 0 || message->bytes [0].size < 5)
        return true;
    uint8_t command = message->bytes [0].data [4];
    if ((command != STP_MEMORY && command != STP_DIRECT)
        || stint_wire_decode (&decoded, message->bytes, 1) != STINT_WIRE_OK)
        return true;
    if (decoded.list_count > 0)
        return s_unfold (self, message);
    (command == STP_DIRECT ? s_on_direct : s_on_offer) (self, message, &decoded);
    return false;
}
