//  door_speech: reads messages of the protocols in the ZeroMQ guide
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_speech.h"

#include <string.h>

#define NOWHERE SIZE_MAX

static bool
s_is (stint_bytes_t frame, const char *text)
{
    size_t size = strlen (text);
    return frame.size == size && memcmp (frame.data, text, size) == 0;
}

static bool
s_begins (stint_bytes_t frame, const char *text)
{
    size_t size = strlen (text);
    return frame.size >= size && memcmp (frame.data, text, size) == 0;
}

//  Returns the place of the first empty frame, or NOWHERE.

static size_t
s_find_empty (const stint_bytes_t *frames, size_t count)
{
    for (size_t at = 0; at < count && at <= DOOR_HOPS_MAX; at++)
        if (frames [at].size == 0)
            return at;
    return NOWHERE;
}

static void
s_fail (door_speech_t *self, const char *fault)
{
    self->kind = DOOR_NOTHING;
    self->fault = fault;
}

//  Reads what follows "MDPC01".

static void
s_read_client (door_speech_t *self, const stint_bytes_t *frames, size_t count)
{
    if (count == 0 || frames [0].size == 0) {
        s_fail (self, "an MDP request without a service");
        return;
    }
    self->kind = DOOR_REQUEST;
    self->named = true;
    self->service = frames [0];
    self->body = frames + 1;
    self->body_count = count - 1;
}

//  Reads the token and the body of a reply. Some workers omit the empty frame between them.

static void
s_read_reply (door_speech_t *self, const stint_bytes_t *frames, size_t count)
{
    if (count == 0) {
        s_fail (self, "a reply without the address of its request");
        return;
    }
    size_t skipped = count > 1 && frames [1].size == 0 ? 2 : 1;
    self->kind = DOOR_REPLY;
    self->token = frames [0];
    self->body = frames + skipped;
    self->body_count = count - skipped;
}

//  Reads what follows "MDPW01".

static void
s_read_worker (door_speech_t *self, const stint_bytes_t *frames, size_t count)
{
    uint8_t command = count > 0 && frames [0].size == 1 ? frames [0].data [0] : 0;
    if (command == 1 && count > 1 && frames [1].size > 0) {
        self->kind = DOOR_READY;
        self->named = true;
        self->service = frames [1];
    }
    else if (command == 3)
        s_read_reply (self, frames + 1, count - 1);
    else if (command == 4)
        self->kind = DOOR_HEARTBEAT;
    else if (command == 5)
        self->kind = DOOR_DISCONNECT;
    else
        s_fail (self, command == 1 ? "an MDP worker without a service"
                                   : "an unknown command of an MDP worker");
}

//  Reads READY and HEARTBEAT of a pirate worker. Returns false for any other frame.

static bool
s_read_control (door_speech_t *self, stint_bytes_t frame)
{
    bool word = s_is (frame, "READY") || s_is (frame, "HEARTBEAT");
    bool byte = s_is (frame, "\1") || s_is (frame, "\2");
    if (!word && !byte)
        return false;
    self->kind = s_is (frame, "READY") || s_is (frame, "\1") ? DOOR_READY : DOOR_HEARTBEAT;
    self->dialect = DOOR_PIRATE | (word ? DOOR_WORDS : 0);
    return true;
}

static void
s_read_pirate (door_speech_t *self, const stint_bytes_t *frames, size_t count)
{
    if (count == 1 && s_read_control (self, frames [0]))
        return;
    bool locked = frames [0].size == 0;
    if (locked && count == 2 && s_read_control (self, frames [1])) {
        self->dialect |= DOOR_LOCKED;
        return;
    }
    self->dialect = DOOR_PIRATE | (locked ? DOOR_LOCKED : 0);
    if (count - locked < 2)
        s_fail (self, "neither a command nor a reply of a pirate worker");
    else
        s_read_reply (self, frames + locked, count - locked);
}

//  Returns what a message without any known form seems to be.

static const char *
s_guess (stint_bytes_t frame)
{
    if (s_begins (frame, "STP"))
        return "a program of stint, which must connect to stint-broker and not to the door";
    if (s_begins (frame, "MDPC0") || s_begins (frame, "MDPW0"))
        return "another version of MDP, and the door speaks MDP/0.1";
    return "a request without an empty frame before it, which a REQ socket adds by itself";
}

//  Reads a message with an MDP header in the frame `first`. Returns false if there is none.

static bool
s_read_mdp (door_speech_t *self, const stint_bytes_t *frames, size_t count, size_t first)
{
    if (first >= count)
        return false;
    if (s_is (frames [first], DOOR_MDP_CLIENT))
        s_read_client (self, frames + first + 1, count - first - 1);
    else if (first <= 1 && s_is (frames [first], DOOR_MDP_WORKER))
        s_read_worker (self, frames + first + 1, count - first - 1);
    else
        return false;
    return true;
}

void
door_speech_read (door_speech_t *self, const stint_bytes_t *frames, size_t count,
                  bool pirate)
{
    memset (self, 0, sizeof *self);
    if (count == 0) {
        s_fail (self, "a message without frames");
        return;
    }
    size_t empty = s_find_empty (frames, count);
    size_t first = empty == NOWHERE ? 0 : empty + 1;
    self->envelope = first;
    //  The reply of a pirate worker begins with the address, and may have any body
    bool mdp = !(pirate && frames [0].size > 0) && s_read_mdp (self, frames, count, first);
    if (mdp || (!pirate && count == 1 && s_read_control (self, frames [0])))
        return;
    if (pirate)
        s_read_pirate (self, frames, count);
    else if (first == 0 || first == count || s_begins (frames [first], "MDPC0")
             || s_begins (frames [first], "MDPW0"))
        s_fail (self, s_guess (frames [first == count ? 0 : first]));
    else {
        self->kind = DOOR_REQUEST;
        self->body = frames + first;
        self->body_count = count - first;
    }
}
