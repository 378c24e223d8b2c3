//  fuzz_door: messages that programs of the ZeroMQ guide send to stint-door
//  SPDX-License-Identifier: MPL-2.0
//
//  The first byte of an input is odd if the sender is a pirate worker. Then each frame
//  follows after a byte with its length. The body of an accepted message must survive the
//  way through the payload of a task, its service must have a group, and what is refused
//  must have a reason. The whole input is also split as a payload that comes from
//  elsewhere.

#include "client/door/zguide/door_body.h"
#include "client/door/zguide/door_name.h"
#include "client/door/zguide/door_speech.h"
#include "common/proto/stint_wire.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#define FRAMES_MAX 32

static void
s_check_body (const door_speech_t *speech)
{
    size_t size;
    stint_bytes_t frames [DOOR_BODY_MAX];
    uint8_t *bytes = door_body_join (speech->body, speech->body_count, &size);
    uint8_t *copy = fuzz_copy (bytes, size);
    size_t count = door_body_split ((stint_bytes_t){copy, size}, frames);
    size_t sent = speech->body_count;
    must (count == (sent > 0 ? sent : 1), "%zu frames become %zu", sent, count);
    for (size_t at = 0; at < sent; at++)
        must (frames [at].size == speech->body [at].size
                  && (frames [at].size == 0
                      || memcmp (frames [at].data, speech->body [at].data, frames [at].size)
                             == 0),
              "frame %zu has changed", at);
    free (copy);
    free (bytes);
}

static void
s_check (const door_speech_t *speech, size_t count)
{
    char group [DOOR_NAME_SIZE];
    must ((speech->kind == DOOR_NOTHING) == (speech->fault != NULL),
          "refused without a reason");
    must (speech->envelope <= count && speech->envelope <= DOOR_HOPS_MAX + 1,
          "a long envelope");
    if (speech->named) {
        door_name_group (speech->service, group);
        must (stint_wire_name_valid (stint_bytes_of (group)), "\"%s\" is no group", group);
    }
    if (speech->kind == DOOR_REQUEST || speech->kind == DOOR_REPLY)
        s_check_body (speech);
}

int
fuzz_door (const uint8_t *data, size_t size)
{
    fuzz_input_t input = {data, data + size};
    bool pirate = fuzz_byte (&input) & 1;
    uint8_t *copies [FRAMES_MAX];
    stint_bytes_t frames [FRAMES_MAX];
    stint_bytes_t parts [DOOR_BODY_MAX];
    size_t count = 0;
    while (input.at < input.end && count < FRAMES_MAX) {
        stint_bytes_t frame = fuzz_bytes (&input, fuzz_byte (&input));
        copies [count] = fuzz_copy (frame.data, frame.size);
        frames [count] = (stint_bytes_t){copies [count], frame.size};
        count++;
    }
    door_speech_t speech;
    door_speech_read (&speech, frames, count, pirate);
    s_check (&speech, count);
    uint8_t *whole = fuzz_copy (data, size);
    size_t found = door_body_split ((stint_bytes_t){whole, size}, parts);
    must (found >= 1 && found <= DOOR_BODY_MAX, "%zu frames", found);
    for (size_t at = 0; at < found; at++)
        must (parts [at].size == 0
                  || (parts [at].data >= whole
                      && parts [at].data + parts [at].size <= whole + size),
              "a frame outside of its payload");
    free (whole);
    while (count-- > 0)
        free (copies [count]);
    return 0;
}
