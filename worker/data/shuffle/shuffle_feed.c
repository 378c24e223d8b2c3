//  shuffle_feed: divides a stream of bytes into blocks of complete lines
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_feed.h"
#include "common/containers/stint_memory.h"

#include <stdlib.h>
#include <string.h>

#define PART ((size_t) 256 << 10)     //  Smallest room for new bytes
#define PART_MOST ((size_t) 1 << 20)  //  Largest room that is offered

uint8_t *
shuffle_feed_room (shuffle_feed_t *self, size_t *room)
{
    if (self->room - self->size < PART) {
        self->room = self->room ? 2 * self->room : 2 * PART;
        self->bytes = stint_resize (self->bytes, self->room + SHUFFLE_SLACK);
    }
    *room = self->room - self->size;
    if (*room > PART_MOST)
        *room = PART_MOST;
    return self->bytes + self->size;
}

//  Passes all complete lines on, up to a newline in the new bytes. Only the first line can
//  be too long, because the others are in the new bytes.

static bool
s_pass (shuffle_feed_t *self, const uint8_t *added, const uint8_t *last)
{
    const uint8_t *first = rawmemchr (added, '\n');
    size_t done = (size_t) (last + 1 - self->bytes);
    self->too_long = first + 1 - self->bytes > SHUFFLE_LINE_MAX;
    if (self->too_long || !self->take (self->argument, self->bytes, done))
        return false;
    self->size -= done;
    memmove (self->bytes, last + 1, self->size);
    return true;
}

//  Only the new bytes are searched for a newline, so that a long line takes linear time.

bool
shuffle_feed_added (shuffle_feed_t *self, size_t size)
{
    const uint8_t *added = self->bytes + self->size;
    const uint8_t *last = memrchr (added, '\n', size);
    self->size += size;
    if (last)
        self->stopped = !s_pass (self, added, last);
    else if (self->size >= SHUFFLE_LINE_MAX)
        self->stopped = self->too_long = true;
    return !self->stopped;
}

bool
shuffle_feed_copy (shuffle_feed_t *self, const uint8_t *bytes, size_t size)
{
    while (size > 0) {
        size_t room;
        uint8_t *to = shuffle_feed_room (self, &room);
        size_t part = size < room ? size : room;
        memcpy (to, bytes, part);
        if (!shuffle_feed_added (self, part))
            return false;
        bytes += part;
        size -= part;
    }
    return true;
}

bool
shuffle_feed_end (shuffle_feed_t *self)
{
    if (!self->stopped && self->size > 0)
        shuffle_feed_copy (self, (const uint8_t *) "\n", 1);
    free (self->bytes);
    self->bytes = NULL;
    self->size = self->room = 0;
    return !self->stopped;
}
