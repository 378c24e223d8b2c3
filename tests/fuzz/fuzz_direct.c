//  fuzz_direct: bytes that a peer writes into its direct connection
//  SPDX-License-Identifier: MPL-2.0
//
//  The input arrives in two parts. What the connection makes of it must be the messages
//  that a simple reading of the whole input finds, and nothing after the first invalid
//  frame.

#include "common/net/stint_direct.h"
#include "common/proto/stint_stp.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define MOST ((size_t) 64 << 10)  //  Bytes of an input, which fit into the socket

//  The simple reading.

typedef struct {
    stint_bytes_t left;  //  Bytes after the messages so far
    bool valid;          //  No invalid frame was found so far
} s_plain_t;

//  Finds the next complete message. Returns the number of its frames, or 0.

static size_t
s_next (s_plain_t *self, stint_bytes_t *frames)
{
    stint_bytes_t left = self->left;
    for (size_t count = 0; self->valid;) {
        uint32_t head;
        if (left.size < sizeof head)
            return 0;
        memcpy (&head, left.data, sizeof head);
        uint32_t size = head & INT32_MAX;
        self->valid = size <= STINT_PAYLOAD_MAX;
        left = (stint_bytes_t){left.data + sizeof head, left.size - sizeof head};
        if (!self->valid || left.size < size)
            return 0;
        if (count <= STINT_FRAMES_MAX)
            frames [count++] = (stint_bytes_t){left.data, size};
        left = (stint_bytes_t){left.data + size, left.size - size};
        if (head == size) {
            self->left = left;
            return count;
        }
    }
    return 0;
}

//  Compares the messages that have arrived with those of the simple reading.

static void
s_compare (stint_direct_t *direct, s_plain_t *plain)
{
    static stint_bytes_t wanted [STINT_FRAMES_MAX + 1];
    zmq_msg_t *frames;
    size_t count;
    while ((count = stint_direct_receive (direct, &frames)) > 0) {
        must (count == s_next (plain, wanted), "another number of frames");
        for (size_t index = 0; index < count; index++) {
            must (zmq_msg_size (&frames [index]) == wanted [index].size
                      && memcmp (zmq_msg_data (&frames [index]), wanted [index].data,
                                 wanted [index].size)
                             == 0,
                  "another frame");
            zmq_msg_close (&frames [index]);
        }
    }
}

int
fuzz_direct (const uint8_t *data, size_t size)
{
    int files [2];
    if (size == 0 || size > MOST)
        return 0;
    must (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, files) == 0, "no socket");
    stint_direct_t *direct = stint_direct_new (files [0]);
    size_t first = data [0] * size / 256;
    s_plain_t plain = {{data, size}, true};
    must (write (files [1], data, first) == (ssize_t) first, "the socket is full");
    s_compare (direct, &plain);
    if (!stint_direct_ended (direct)) {
        must (write (files [1], data + first, size - first) == (ssize_t) (size - first),
              "the socket is full");
        s_compare (direct, &plain);
    }
    stint_bytes_t rest [STINT_FRAMES_MAX + 1];
    must (s_next (&plain, rest) == 0, "a message is missing");
    must (stint_direct_ended (direct) == !plain.valid, "an invalid frame is unnoticed");
    close (files [1]);
    stint_direct_destroy (&direct);
    return 0;
}
