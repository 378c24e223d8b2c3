//  test_direct: direct connections carry the same messages, whatever the socket takes at
//  once SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_index.h"
#include "common/net/stint_direct.h"
#include "common/proto/stint_stp.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static stint_direct_t *s_one, *s_other;
static int s_raw;  //  Descriptor of `s_other`

static void
s_begin (void)
{
    int files [2];
    cr_assert_eq (socketpair (AF_UNIX, SOCK_STREAM, 0, files), 0);
    s_one = stint_direct_new (files [0]);
    s_other = stint_direct_new (files [1]);
    s_raw = files [1];
}

static void
s_end (void)
{
    stint_direct_destroy (&s_one);
    stint_direct_destroy (&s_other);
}

TestSuite (direct, .init = s_begin, .fini = s_end);

//  Frame `index` of a message: its size and all of its bytes follow from the two numbers.

static stint_bytes_t
s_frame (uint64_t message, uint64_t index)
{
    static uint8_t bytes [1 << 20];
    static const size_t sizes [] = {0, 1, 40, 3000, 16383, 16384, 33000, 300000, 1 << 20};
    uint64_t number = stint_index_mix (message * 8 + index);
    size_t size = sizes [number % (sizeof sizes / sizeof sizes [0])];
    memset (bytes, (int) (number >> 32 & 0xff), size);
    return (stint_bytes_t){bytes, size};
}

static size_t
s_count (uint64_t message)
{
    return stint_index_mix (message) % 4 + 1;
}

//  Receives the next message, if it is complete, and compares it.

static bool
s_receive (uint64_t message)
{
    zmq_msg_t *frames;
    size_t count = stint_direct_receive (s_other, &frames);
    if (count == 0)
        return false;
    cr_assert_eq (count, s_count (message));
    for (size_t index = 0; index < count; index++) {
        stint_bytes_t wanted = s_frame (message, index);
        cr_assert_eq (zmq_msg_size (&frames [index]), wanted.size);
        cr_assert_eq (memcmp (zmq_msg_data (&frames [index]), wanted.data, wanted.size), 0);
        zmq_msg_close (&frames [index]);
    }
    return true;
}

Test (direct, messages_arrive_whole_and_in_order)
{
    uint64_t received = 0;
    for (uint64_t sent = 0; sent < 300; sent++) {
        for (size_t index = 0; index < s_count (sent); index++)
            stint_direct_add (s_one, s_frame (sent, index), index + 1 < s_count (sent));
        if (stint_index_mix (sent) % 3 == 0)
            stint_direct_flush (s_one);
        while (stint_index_mix (sent) % 5 == 0 && s_receive (received))
            received++;
    }
    while (received < 300) {
        stint_direct_flush (s_one);
        while (s_receive (received))
            received++;
    }
    cr_assert_not (stint_direct_ended (s_other));
}

Test (direct, messages_before_the_end_are_still_received)
{
    for (uint64_t sent = 0; sent < 2; sent++)
        stint_direct_add (s_one, (stint_bytes_t){(const uint8_t *) "hello", 5}, false);
    stint_direct_flush (s_one);
    stint_direct_destroy (&s_one);
    stint_direct_add (s_other, (stint_bytes_t){(const uint8_t *) "hello", 5}, false);
    stint_direct_flush (s_other);
    zmq_msg_t *frames;
    for (uint64_t received = 0; received < 2; received++) {
        cr_assert_eq (stint_direct_receive (s_other, &frames), 1);
        zmq_msg_close (&frames [0]);
    }
    cr_assert_eq (stint_direct_receive (s_other, &frames), 0);
    cr_assert (stint_direct_ended (s_other));
}

Test (direct, a_frame_above_the_limit_ends_the_connection)
{
    uint32_t head = (uint32_t) STINT_PAYLOAD_MAX + 1;
    zmq_msg_t *frames;
    cr_assert_eq (write (s_raw, &head, sizeof head), (ssize_t) sizeof head);
    cr_assert_eq (stint_direct_receive (s_one, &frames), 0);
    cr_assert (stint_direct_ended (s_one));
}

Test (direct, frames_beyond_the_limit_are_dropped)
{
    for (size_t index = 0; index < STINT_FRAMES_MAX + 10; index++)
        stint_direct_add (s_one, (stint_bytes_t){(const uint8_t *) "x", 1},
                          index < STINT_FRAMES_MAX + 9);
    stint_direct_flush (s_one);
    zmq_msg_t *frames;
    size_t count = stint_direct_receive (s_other, &frames);
    cr_assert_eq (count, STINT_FRAMES_MAX + 1);
    for (size_t index = 0; index < count; index++)
        zmq_msg_close (&frames [index]);
}

Test (direct, sent_messages_leave_a_backlog_that_is_never_empty)
{
    static const uint8_t bytes [10000];
    size_t added = 0;
    for (size_t received = 0; received < 3000;) {
        zmq_msg_t *frames;
        for (; stint_direct_flush (s_one) < 10 * sizeof bytes; added++)
            stint_direct_add (s_one, (stint_bytes_t){bytes, sizeof bytes}, false);
        cr_assert_geq (stint_direct_unsent (s_one), 10);
        cr_assert_leq (stint_direct_unsent (s_one), added - received);
        if (stint_direct_receive (s_other, &frames) == 0)
            continue;
        zmq_msg_close (frames);
        received++;
    }
}
