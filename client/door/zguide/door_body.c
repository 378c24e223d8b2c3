//  door_body: keeps the frames of a body in the payload or the result of one task
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_body.h"

#include <stdio.h>
#include <string.h>

#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#define WORD "zmq-frames"
#define WORD_SIZE (sizeof WORD - 1)
#define NUMBER_MAX 21  //  Bytes of a blank and the longest number

static bool
s_has_word (stint_bytes_t bytes)
{
    return bytes.size >= WORD_SIZE && memcmp (bytes.data, WORD, WORD_SIZE) == 0;
}

//  Writes the line with the sizes. Returns its length.

static size_t
s_write_line (uint8_t *out, const stint_bytes_t *frames, size_t count)
{
    char *text = (char *) out;
    size_t size = WORD_SIZE;
    memcpy (text, WORD, WORD_SIZE);
    for (size_t at = 0; at < count; at++)
        size += (size_t) snprintf (text + size, NUMBER_MAX + 1, " %zu", frames [at].size);
    text [size] = '\n';
    return size + 1;
}

uint8_t *
door_body_join (const stint_bytes_t *frames, size_t count, size_t *size)
{
    bool plain = count == 0 || (count == 1 && !s_has_word (frames [0]));
    size_t room = plain ? 1 : WORD_SIZE + count * NUMBER_MAX + 2;
    for (size_t at = 0; at < count; at++)
        room += frames [at].size;
    uint8_t *bytes = stint_resize (NULL, room);
    size_t used = plain ? 0 : s_write_line (bytes, frames, count);
    for (size_t at = 0; at < count; at++) {
        if (frames [at].size > 0)
            memcpy (bytes + used, frames [at].data, frames [at].size);
        used += frames [at].size;
    }
    *size = used;
    return bytes;
}

//  Reads a blank and a number that is at most `most`. Returns the bytes read, or 0.

static size_t
s_read_number (const uint8_t *text, size_t size, size_t most, uint64_t *number)
{
    size_t at = 1;
    while (at < size && text [at] >= '0' && text [at] <= '9')
        at++;
    stint_bytes_t digits = {text + 1, at - 1};
    bool valid = at > 1 && *text == ' ' && stint_text_number (digits, most, number);
    return valid ? at : 0;
}

//  Splits bytes that begin with a line of sizes. Returns 0 if the line is wrong.

static size_t
s_split (stint_bytes_t bytes, stint_bytes_t *frames)
{
    size_t at = WORD_SIZE, count = 0, total = 0;
    while (at < bytes.size && bytes.data [at] != '\n') {
        uint64_t size;
        size_t read = s_read_number (bytes.data + at, bytes.size - at, bytes.size, &size);
        if (read == 0 || count == DOOR_BODY_MAX)
            return 0;
        frames [count++].size = size;
        total += size;
        at += read;
    }
    if (at == bytes.size || count == 0 || total != bytes.size - at - 1)
        return 0;
    const uint8_t *data = bytes.data + at + 1;
    for (size_t index = 0; index < count; index++) {
        frames [index].data = data;
        data += frames [index].size;
    }
    return count;
}

size_t
door_body_split (stint_bytes_t bytes, stint_bytes_t *frames)
{
    size_t count = s_has_word (bytes) ? s_split (bytes, frames) : 0;
    if (count > 0)
        return count;
    frames [0] = bytes;
    return 1;
}
