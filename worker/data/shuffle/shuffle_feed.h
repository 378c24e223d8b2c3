//  shuffle_feed: divides a stream of bytes into blocks of complete lines
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_SHUFFLE_FEED_H
#define WORKER_SHUFFLE_FEED_H

#include "worker/data/shuffle/shuffle_line.h"

//  Receives complete lines, the last of which ends in a newline. SHUFFLE_SLACK bytes behind
//  them are readable. Returns false to stop.
typedef bool (shuffle_lines_fn) (void *argument, const uint8_t *lines, size_t size);

typedef struct {
    shuffle_lines_fn *take;  //  Receives the lines
    void *argument;          //  First argument of take
    uint8_t *bytes;          //  Start of a line, and room for more bytes
    size_t size;             //  Bytes that were not passed on yet
    size_t room;             //  Bytes allocated
    bool stopped;            //  `take` has stopped, or a line is too long
    bool too_long;           //  A line is too long
} shuffle_feed_t;

//  Returns a buffer for the next bytes, and sets *room to its size, at least 256 KiB.
uint8_t *shuffle_feed_room (shuffle_feed_t *self, size_t *room);

//  Takes `size` bytes that were written to this buffer. Returns false if `take` has stopped
//  or a line is too long.
bool shuffle_feed_added (shuffle_feed_t *self, size_t size);

//  Copies bytes from elsewhere.
bool shuffle_feed_copy (shuffle_feed_t *self, const uint8_t *bytes, size_t size);

//  Ends the stream: adds a missing newline to the last line, and frees the buffer. Returns
//  false if the feed has stopped now or before.
bool shuffle_feed_end (shuffle_feed_t *self);

#endif
