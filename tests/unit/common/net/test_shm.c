//  test_shm: payloads in the memory that a peer shares with its broker
//  SPDX-License-Identifier: MPL-2.0
//
//  Peer and broker are both in this process, which opens its own memory through /proc.

#include "common/net/stint_shm_link.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define SIZE ((size_t) 64 << 10)
#define ROOM 8

static stint_shm_budget_t s_budget;
static stint_shm_offer_t s_offer;
static stint_shm_t *s_peer, *s_broker;

static void
s_begin (void)
{
    s_budget = (stint_shm_budget_t){0, SIZE_MAX};
    s_peer = stint_shm_new (7, &s_offer);
    cr_assert (s_peer);
    s_broker = stint_shm_open (getpid (), &s_offer, &s_budget);
    cr_assert (s_broker);
    stint_shm_settle (s_peer);
}

static void
s_end (void)
{
    stint_shm_close (&s_peer);
    stint_shm_close (&s_broker);
    cr_assert_eq (s_budget.used, 0);
}

TestSuite (shm, .init = s_begin, .fini = s_end);

//  Creates a frame in the memory with a payload that consists of the same octet.

static bool
s_fill (stint_shm_t *memory, zmq_msg_t *frame, int octet, size_t size)
{
    uint8_t *payload = malloc (size);
    memset (payload, octet, size);
    bool done = stint_shm_fill (memory, frame, (stint_bytes_t){payload, size});
    free (payload);
    return done;
}

static void
s_check (zmq_msg_t *frame, int octet, size_t size)
{
    const uint8_t *data = zmq_msg_data (frame);
    cr_assert_eq (zmq_msg_size (frame), size);
    for (size_t at = 0; at < size; at++)
        cr_assert_eq (data [at], octet);
}

static void
s_text (zmq_msg_t *frame, const char *text)
{
    zmq_msg_init_size (frame, strlen (text));
    memcpy (zmq_msg_data (frame), text, strlen (text));
}

//  Sends a message from one side to the other, as sockets would do it: its places, a
//  header, and the payloads outside of the memory. Returns the number of received frames.

static size_t
s_pass (stint_shm_t *from, stint_shm_t *to, zmq_msg_t *payloads, size_t count,
        zmq_msg_t got [ROOM])
{
    stint_writer_t out = {NULL, 0, 0};
    cr_assert (stint_shm_fold (from, payloads, count, &out));
    zmq_msg_init_size (&got [0], out.size);
    memcpy (zmq_msg_data (&got [0]), out.data, out.size);
    stint_writer_clear (&out);
    s_text (&got [1], "header");
    size_t sent = 2;
    for (size_t index = 0; index < count; index++) {
        if (stint_shm_has (from, &payloads [index]))
            continue;
        zmq_msg_init (&got [sent]);
        zmq_msg_copy (&got [sent++], &payloads [index]);
    }
    cr_assert_eq (stint_shm_frames (&got [0]), count + 1);
    return stint_shm_unfold (to, got, sent, ROOM);
}

static void
s_close (zmq_msg_t *frames, size_t count)
{
    for (size_t index = 0; index < count; index++)
        zmq_msg_close (&frames [index]);
}

Test (shm, a_message_arrives_with_all_of_its_payloads_in_order)
{
    zmq_msg_t sent [4], got [ROOM];
    cr_assert (s_fill (s_peer, &sent [0], 'a', SIZE));
    s_text (&sent [1], "bb");
    cr_assert (s_fill (s_peer, &sent [2], 'c', 3 * SIZE + 1));
    s_text (&sent [3], "d");
    cr_assert_eq (s_pass (s_peer, s_broker, sent, 4, got), 5);
    s_close (sent, 4);
    cr_assert_eq (memcmp (zmq_msg_data (&got [0]), "header", 6), 0);
    s_check (&got [1], 'a', SIZE);
    s_check (&got [2], 'b', 2);
    s_check (&got [3], 'c', 3 * SIZE + 1);
    s_check (&got [4], 'd', 1);
    s_close (got, 5);

    cr_assert (s_fill (s_broker, &sent [0], 'z', SIZE), "and in the other direction");
    cr_assert_eq (s_pass (s_broker, s_peer, sent, 1, got), 2);
    s_check (&got [1], 'z', SIZE);
    s_close (sent, 1);
    s_close (got, 2);
}

//  The space of a payload is used again only when both sides have closed their frames.

Test (shm, a_payload_stays_while_either_side_reads_it)
{
    zmq_msg_t sent, kept [ROOM], got [ROOM];
    cr_assert (s_fill (s_peer, &sent, 'k', SIZE));
    cr_assert_eq (s_pass (s_peer, s_broker, &sent, 1, kept), 2);
    const void *place = zmq_msg_data (&sent);
    zmq_msg_close (&sent);
    for (int round = 0; round < 5000; round++) {
        cr_assert (s_fill (s_peer, &sent, round & 0xff, SIZE), "round %d", round);
        cr_assert_neq (zmq_msg_data (&sent), place);
        cr_assert_eq (s_pass (s_peer, s_broker, &sent, 1, got), 2);
        zmq_msg_close (&sent);
        s_close (got, 2);
    }
    s_check (&kept [1], 'k', SIZE);
    s_close (kept, 2);
    cr_assert (s_fill (s_peer, &sent, 'n', SIZE));
    cr_assert_eq (zmq_msg_data (&sent), place, "the lowest free space is used first");
    zmq_msg_close (&sent);
}

//  A client repeats a push until it is answered, so a payload may be sent several times.

Test (shm, a_payload_that_was_sent_twice_is_read_twice)
{
    zmq_msg_t sent, next, first [ROOM], second [ROOM];
    cr_assert (s_fill (s_peer, &sent, 't', SIZE));
    const void *place = zmq_msg_data (&sent);
    cr_assert_eq (s_pass (s_peer, s_broker, &sent, 1, first), 2);
    cr_assert_eq (s_pass (s_peer, s_broker, &sent, 1, second), 2);
    zmq_msg_close (&sent);
    s_close (first, 2);
    cr_assert (s_fill (s_peer, &next, 'u', SIZE));
    cr_assert_neq (zmq_msg_data (&next), place);
    s_check (&second [1], 't', SIZE);
    s_close (second, 2);
    zmq_msg_close (&next);
}

Test (shm, random_sizes_never_overlap)
{
    enum {
        HELD = 64
    };
    zmq_msg_t frames [HELD];
    size_t sizes [HELD] = {0};
    unsigned seed = (unsigned) check_seed ();
    for (int round = 0; round < 20000; round++) {
        seed = seed * 1103515245u + 12345u;
        size_t at = seed >> 8 & (HELD - 1);
        if (sizes [at] > 0) {
            const uint8_t *data = zmq_msg_data (&frames [at]);
            cr_assert_eq (data [0], at, "round %d", round);
            cr_assert_eq (data [sizes [at] - 1], at, "round %d", round);
            zmq_msg_close (&frames [at]);
            sizes [at] = 0;
        }
        else {
            size_t size = 1 + (seed >> 14) % (4 * SIZE);
            if (s_fill (s_peer, &frames [at], (int) at, size))
                sizes [at] = size;
        }
    }
    for (size_t at = 0; at < HELD; at++) {
        if (sizes [at] > 0)
            zmq_msg_close (&frames [at]);
    }
    cr_assert (s_fill (s_peer, &frames [0], 'x', STINT_SHM_HALF / 2), "all space is back");
    zmq_msg_close (&frames [0]);
}

Test (shm, what_does_not_fit_is_refused_and_the_broker_has_a_limit)
{
    zmq_msg_t frame, other;
    cr_assert_not (s_fill (s_peer, &frame, 'x', STINT_SHM_HALF));
    cr_assert (s_fill (s_peer, &frame, 'x', STINT_SHM_HALF / 4 * 3));
    cr_assert_not (s_fill (s_peer, &other, 'x', STINT_SHM_HALF / 2));
    zmq_msg_close (&frame);
    s_budget.most = s_budget.used + 4 * SIZE;
    cr_assert (s_fill (s_broker, &frame, 'x', 2 * SIZE));
    cr_assert_not (s_fill (s_broker, &other, 'x', 2 * SIZE));
    zmq_msg_close (&frame);
    cr_assert (s_fill (s_broker, &frame, 'x', 2 * SIZE), "the same space");
    zmq_msg_close (&frame);
}

//  Writes a MEMORY with a place, in front of a header. Returns the number of frames that
//  the broker finds.

static size_t
s_try_often (uint64_t place, uint64_t size, uint32_t times)
{
    zmq_msg_t got [ROOM];
    stint_writer_t out = {NULL, 0, 0};
    stint_item_t item = {.id = place, .fence = size};
    stint_wire_begin (&out, STP_MEMORY);
    size_t list = stint_wire_list (&out);
    for (uint32_t index = 0; index < times; index++)
        stint_wire_put (&out, STP_MEMORY, &item);
    stint_write_array_close (&out, list, times);
    zmq_msg_init_size (&got [0], out.size);
    memcpy (zmq_msg_data (&got [0]), out.data, out.size);
    stint_writer_clear (&out);
    s_text (&got [1], "header");
    size_t count = stint_shm_unfold (s_broker, got, 2, ROOM);
    s_close (got, count > 0 ? count : 2);
    return count;
}

static size_t
s_try (uint64_t place, uint64_t size)
{
    return s_try_often (place, size, 1);
}

Test (shm, a_place_is_not_named_so_often_that_the_message_gets_huge)
{
    cr_assert_eq (s_try_often (4096 + 64, STINT_SHM_HALF / 4, 4), 5);
    cr_assert_eq (s_try_often (4096 + 64, STINT_SHM_HALF / 4 + 1, 4), 0);
}

Test (shm, a_place_outside_of_the_sender_s_half_is_refused)
{
    cr_assert_eq (s_try (4096 + 64, SIZE), 2);
    cr_assert_eq (s_try (4096 + 64, STINT_SHM_HALF - 4096 - 64), 2);
    cr_assert_eq (s_try (4096 + 64, STINT_SHM_HALF - 4096 - 63), 0);
    cr_assert_eq (s_try (64, SIZE), 0, "the page of the token");
    cr_assert_eq (s_try (4096, SIZE), 0);
    cr_assert_eq (s_try (STINT_SHM_HALF + 4096 + 64, SIZE), 0, "the broker's own half");
    cr_assert_eq (s_try (UINT64_MAX - 4031, SIZE), 0);
    cr_assert_eq (s_try (4096 + 64, UINT64_MAX), 0);
    cr_assert_eq (s_try (0, 0), 0, "a frame that was not sent");
}

//  The tables of a memory count, too, so that very many connections have no memory.

Test (shm, a_memory_is_opened_only_within_the_limit)
{
    stint_shm_offer_t offer;
    stint_shm_t *peer = stint_shm_new (7, &offer);
    size_t used = s_budget.used;
    s_budget.most = used + used / 2;
    cr_assert_null (stint_shm_open (getpid (), &offer, &s_budget));
    cr_assert_eq (s_budget.used, used);
    s_budget.most = 2 * used;
    stint_shm_t *broker = stint_shm_open (getpid (), &offer, &s_budget);
    cr_assert (broker);
    stint_shm_close (&broker);
    cr_assert_eq (s_budget.used, used);
    stint_shm_close (&peer);
}

Test (shm, a_program_with_little_address_space_keeps_it)
{
    stint_shm_offer_t offer;
    struct rlimit before;
    getrlimit (RLIMIT_AS, &before);
    struct rlimit space = {(rlim_t) 1 << 46, before.rlim_max};
    cr_assert_eq (setrlimit (RLIMIT_AS, &space), 0);
    cr_assert_null (stint_shm_new (7, &offer));
    setrlimit (RLIMIT_AS, &before);
}

Test (shm, only_a_sealed_memory_with_the_right_token_is_opened)
{
    stint_shm_offer_t offer;
    stint_shm_t *peer = stint_shm_new (7, &offer);
    stint_shm_offer_t wrong = {offer.file, offer.token + 1};
    cr_assert_null (stint_shm_open (getpid (), &wrong, NULL));
    int file = open ("/dev/zero", O_RDWR);
    wrong = (stint_shm_offer_t){(uint64_t) file, 0};
    cr_assert_null (stint_shm_open (getpid (), &wrong, NULL));
    close (file);
    file = memfd_create ("stint", MFD_ALLOW_SEALING);
    cr_assert_eq (ftruncate (file, 2 * STINT_SHM_HALF), 0);
    wrong = (stint_shm_offer_t){(uint64_t) file, 0};
    cr_assert_null (stint_shm_open (getpid (), &wrong, NULL), "it could shrink");
    close (file);
    cr_assert_null (stint_shm_open (getpid (), &wrong, NULL), "no such descriptor");
    stint_shm_close (&peer);
}

//  The program of another user could change a payload while the broker reads it.

Test (shm, a_payload_of_another_user_is_copied_and_does_not_change_later)
{
    int file;
    zmq_msg_t sent, got [ROOM];
    size_t used = s_budget.used;
    stint_shm_t *broker = stint_shm_serve (9, &s_budget, &file);
    cr_assert (broker);
    cr_assert_null (stint_shm_join (dup (file), 8), "the token is wrong");
    stint_shm_t *peer = stint_shm_join (dup (file), 9);
    cr_assert (peer);
    stint_shm_settle (broker);
    cr_assert (s_fill (peer, &sent, 'p', SIZE));
    uint8_t *place = zmq_msg_data (&sent);
    cr_assert_eq (s_pass (peer, broker, &sent, 1, got), 2);
    memset (place, 'x', SIZE);
    s_check (&got [1], 'p', SIZE);
    zmq_msg_close (&sent);
    cr_assert (s_fill (peer, &sent, 'q', SIZE));
    cr_assert_eq (zmq_msg_data (&sent), place, "the broker needs the space no longer");
    zmq_msg_close (&sent);
    s_close (got, 2);

    cr_assert (s_fill (broker, &sent, 'b', SIZE), "and in the other direction");
    cr_assert_eq (s_pass (broker, peer, &sent, 1, got), 2);
    s_check (&got [1], 'b', SIZE);
    zmq_msg_close (&sent);
    s_close (got, 2);
    stint_shm_close (&peer);
    stint_shm_close (&broker);
    cr_assert_eq (s_budget.used, used);
    s_budget.most = used;
    cr_assert_null (stint_shm_serve (9, &s_budget, &file));
    cr_assert_eq (s_budget.used, used);
}

//  A forked process has the frames of its parent, and closes them when it ends.

Test (shm, a_forked_process_neither_writes_nor_ends_the_use_of_a_payload)
{
    zmq_msg_t sent, got [ROOM];
    cr_assert (s_fill (s_peer, &sent, 'f', SIZE));
    const void *place = zmq_msg_data (&sent);
    cr_assert_eq (s_pass (s_peer, s_broker, &sent, 1, got), 2);
    zmq_msg_close (&sent);
    pid_t child = fork ();
    if (child == 0) {
        zmq_msg_close (&got [1]);
        _exit (s_fill (s_peer, &sent, 'w', SIZE));
    }
    int status = -1;
    cr_assert_eq (waitpid (child, &status, 0), child);
    cr_assert_eq (status, 0);
    cr_assert (s_fill (s_peer, &sent, 'n', SIZE));
    cr_assert_neq (zmq_msg_data (&sent), place);
    s_check (&got [1], 'f', SIZE);
    zmq_msg_close (&sent);
    s_close (got, 2);
}

//  The broker may read the offer of a connection that has ended, whose descriptor is now
//  that of the next memory. Two sessions would then write into the same space.

Test (shm, an_earlier_offer_does_not_open_the_next_memory)
{
    stint_writer_t out = {NULL, 0, 0};
    stint_shm_link_t link = {.from = STINT_SHM_FROM, .largest = SIZE};
    cr_assert (stint_shm_link_offer (&link, 7, &out));
    stint_shm_offer_t earlier = link.offer;
    stint_shm_link_reset (&link);
    link.from = STINT_SHM_FROM;
    cr_assert (stint_shm_link_offer (&link, 7, &out));
    cr_assert_eq (link.offer.file, earlier.file);
    cr_assert_null (stint_shm_open (getpid (), &earlier, NULL));
    stint_shm_link_reset (&link);
    stint_writer_clear (&out);
}
