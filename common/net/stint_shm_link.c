//  stint_shm_link: how a client or a worker agrees with its broker on shared memory
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_shm_link.h"
#include "common/net/stint_shm_pass.h"

#include <string.h>
#include <unistd.h>

static void
s_disconnect (stint_shm_link_t *self)
{
    if (self->state == STINT_SHM_REFUSED || self->state == STINT_SHM_ASKED)
        close (self->connection);
}

void
stint_shm_link_reset (stint_shm_link_t *self)
{
    s_disconnect (self);
    stint_shm_close (&self->memory);
    *self = (stint_shm_link_t){.largest = self->largest, .count = self->count};
}

//  The broker could not open the memory of this process. Connects to the second socket of
//  the broker, if there is one. No other process can name the token, and get the memory.

static void
s_on_refusal (stint_shm_link_t *self, const char *endpoint)
{
    stint_shm_close (&self->memory);
    self->connection = stint_shm_pass_request (endpoint, self->offer.token);
    self->state = self->connection >= 0 ? STINT_SHM_REFUSED : STINT_SHM_NONE;
}

//  The broker has passed a memory, or none.

static void
s_on_memory (stint_shm_link_t *self, bool passed)
{
    int file = passed ? stint_shm_pass_receive (self->connection) : -1;
    s_disconnect (self);
    self->memory = file >= 0 ? stint_shm_join (file, self->offer.token) : NULL;
    self->state = self->memory ? STINT_SHM_JOINED : STINT_SHM_NONE;
}

void
stint_shm_link_hear (stint_shm_link_t *self, const char *endpoint,
                     const stint_message_t *message)
{
    if (message->command != STP_MEMORY) {
        if (stint_wire_has (message, 'l') && strncmp (endpoint, "ipc://", 6) == 0)
            self->from = message->bytes;
        return;
    }
    bool agrees = message->worker == self->offer.token;
    if (self->state == STINT_SHM_ASKED)
        s_on_memory (self, agrees);
    else if (self->state == STINT_SHM_OFFERED && !agrees)
        s_on_refusal (self, endpoint);
    else if (self->state == STINT_SHM_OFFERED) {
        stint_shm_settle (self->memory);
        self->state = STINT_SHM_AGREED;
    }
}

void
stint_shm_link_measure (stint_shm_link_t *self, size_t payload)
{
    if (payload > self->largest)
        self->largest = payload;
}

bool
stint_shm_link_wants (const stint_shm_link_t *self)
{
    if (self->state == STINT_SHM_NEW)
        return self->from > 0 && self->largest >= self->from;
    return self->state == STINT_SHM_REFUSED || self->state == STINT_SHM_JOINED;
}

//  Creates a memory that the broker may be able to open.

static bool
s_create (stint_shm_link_t *self, uint64_t salt)
{
    //  The broker may open a memory after the connection has ended, when its descriptor
    //  already belongs to the next one: then the token is wrong
    uint64_t token = salt + ++self->count;
    token += token == 0;
    self->memory = stint_shm_new (token, &self->offer);
    self->state = self->memory ? STINT_SHM_OFFERED : STINT_SHM_NONE;
    return self->memory != NULL;
}

bool
stint_shm_link_offer (stint_shm_link_t *self, uint64_t salt, stint_writer_t *out)
{
    if (!stint_shm_link_wants (self))
        return false;
    bool opens = self->state == STINT_SHM_NEW;
    if (opens && !s_create (self, salt))
        return false;
    if (!opens)
        self->state = self->state == STINT_SHM_REFUSED ? STINT_SHM_ASKED : STINT_SHM_AGREED;
    stint_wire_begin (out, STP_MEMORY);
    if (opens)
        stint_wire_number (out, 'i', self->offer.file);
    stint_wire_number (out, 'w', self->offer.token);
    return true;
}

bool
stint_shm_link_fill (stint_shm_link_t *self, zmq_msg_t *frame, stint_bytes_t payload)
{
    stint_shm_link_measure (self, payload.size);
    return self->state == STINT_SHM_AGREED && payload.size >= self->from
           && stint_shm_fill (self->memory, frame, payload);
}

bool
stint_shm_link_has (const stint_shm_link_t *self, zmq_msg_t *frame)
{
    return self->state == STINT_SHM_AGREED && stint_shm_has (self->memory, frame);
}
