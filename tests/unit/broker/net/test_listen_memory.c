//  Tests of listen_memory: which processes get a shared memory, and what else may arrive
//  SPDX-License-Identifier: MPL-2.0
//
//  Peer and broker are both in this process.

#include "broker/net/listen_memory.h"
#include "tests/support/check.h"

#include "common/net/stint_shm_link.h"
#include "common/net/stint_shm_pass.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TOKEN ((uint64_t) 77)

static char s_folder [64], s_path [80], s_second [96], s_endpoint [96];
static listen_memory_t *s_listener;

static void
s_begin (void)
{
    const char *why = "";
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_folder));
    snprintf (s_path, sizeof s_path, "%s/broker.sock", s_folder);
    snprintf (s_second, sizeof s_second, "%s%s", s_path, STINT_SHM_PASS_END);
    snprintf (s_endpoint, sizeof s_endpoint, "ipc://%s", s_path);
    close (open (s_path, O_CREAT | O_WRONLY, 0600));
    cr_assert_eq (chmod (s_path, 0660), 0);
    s_listener = listen_memory_new (s_path, &why);
    cr_assert (s_listener, "%s", why);
}

static void
s_end (void)
{
    listen_memory_destroy (&s_listener);
    cr_assert_neq (access (s_second, F_OK), 0, "the file is removed");
    unlink (s_path);
    rmdir (s_folder);
}

TestSuite (listen_memory, .init = s_begin, .fini = s_end);

static int
s_find (uint64_t token)
{
    return listen_memory_find (s_listener, geteuid (), getpid (), token);
}

//  Connects without sending anything.

static int
s_connect (void)
{
    struct sockaddr_un address;
    socklen_t size = stint_shm_pass_address (s_path, &address);
    int file = socket (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    cr_assert (file >= 0 && connect (file, (struct sockaddr *) &address, size) == 0);
    return file;
}

//  Returns true if the other side has closed a connection.

static bool
s_is_closed (int file)
{
    char octet;
    return recv (file, &octet, 1, MSG_DONTWAIT) == 0;
}

Test (listen_memory, only_the_process_that_has_sent_a_number_is_found_by_it)
{
    int peer = stint_shm_pass_request (s_endpoint, TOKEN);
    cr_assert (peer >= 0);
    cr_assert_eq (s_find (TOKEN + 1), -1);
    cr_assert_eq (s_find (0), -1);
    cr_assert_eq (listen_memory_find (s_listener, geteuid () + 1, getpid (), TOKEN), -1);
    cr_assert_eq (listen_memory_find (s_listener, geteuid (), getpid () + 1, TOKEN), -1);
    int found = s_find (TOKEN);
    cr_assert (found >= 0);
    cr_assert_eq (s_find (TOKEN), -1, "it is found once");

    int file = open ("/dev/null", O_RDONLY | O_CLOEXEC);
    cr_assert_eq (stint_shm_pass_receive (peer), -1, "nothing was passed yet");
    cr_assert (stint_shm_pass_send (found, file));
    int received = stint_shm_pass_receive (peer);
    struct stat sent, got;
    cr_assert (received >= 0 && fstat (file, &sent) == 0 && fstat (received, &got) == 0);
    cr_assert_eq (got.st_rdev, sent.st_rdev);
    close (peer);
    cr_assert_not (stint_shm_pass_send (found, file), "the peer has gone");
    close (found);
    close (received);
    close (file);
}

Test (listen_memory, garbage_and_silence_delay_no_other_peer)
{
    static const char long_text [64] = "GET / HTTP/1.1";
    int silent = s_connect (), wrong = s_connect (), zero = s_connect ();
    int device = open ("/dev/null", O_RDONLY | O_CLOEXEC);
    uint64_t none = 0;
    cr_assert_eq (send (wrong, long_text, sizeof long_text, 0), sizeof long_text);
    cr_assert_eq (send (zero, &none, sizeof none, 0), sizeof none);
    int descriptor = s_connect ();
    int rights;
    socklen_t size = sizeof rights;
    bool refuses =
        getsockopt (descriptor, SOL_SOCKET, LISTEN_MEMORY_RIGHTS, &rights, &size) == 0;
    cr_assert_neq (stint_shm_pass_send (descriptor, device), refuses);
    close (s_connect ());

    int peer = stint_shm_pass_request (s_endpoint, TOKEN), found = s_find (TOKEN);
    cr_assert (found >= 0);
    cr_assert (s_is_closed (wrong) && s_is_closed (zero));
    cr_assert_neq (s_is_closed (descriptor), refuses);
    cr_assert_not (s_is_closed (silent));
    uint64_t late = TOKEN + 1;
    cr_assert_eq (send (silent, &late, sizeof late, 0), sizeof late);
    int second = s_find (late);
    cr_assert (second >= 0, "it had only connected earlier");
    const int files [] = {silent, wrong, zero, descriptor, device, peer, found, second};
    for (size_t index = 0; index < sizeof files / sizeof *files; index++)
        close (files [index]);
}

Test (listen_memory, connections_are_limited_in_number_and_time)
{
    check_needs_files (1024);
    int first = stint_shm_pass_request (s_endpoint, TOKEN);
    int silent [LISTEN_MEMORY_WAITING];
    cr_assert_eq (s_find (TOKEN + 1), -1);
    for (size_t index = 0; index < LISTEN_MEMORY_WAITING; index++)
        silent [index] = s_connect ();
    cr_assert_not (s_is_closed (first));
    cr_assert_eq (s_find (TOKEN + 1), -1);
    cr_assert (s_is_closed (first), "the oldest one makes room");
    for (int looks = 1; looks < LISTEN_MEMORY_LOOKS; looks++)
        listen_memory_look (s_listener);
    cr_assert_not (s_is_closed (silent [0]));
    listen_memory_look (s_listener);
    for (size_t index = 0; index < LISTEN_MEMORY_WAITING; index++) {
        cr_assert (s_is_closed (silent [index]));
        close (silent [index]);
    }
    close (first);
}

Test (listen_memory, processes_that_have_ended_do_not_fill_the_queue)
{
    for (int index = 0; index < 3 * LISTEN_MEMORY_WAITING; index++)
        close (s_connect ());
    int peer = stint_shm_pass_request (s_endpoint, TOKEN);
    listen_memory_look (s_listener);
    int found = s_find (TOKEN);
    cr_assert (found >= 0);
    close (found);
    close (peer);
}

Test (listen_memory, the_file_is_like_the_first_one_and_replaces_only_a_socket)
{
    struct stat known;
    const char *why = NULL;
    cr_assert (stat (s_second, &known) == 0 && (known.st_mode & 07777) == 0660);
    listen_memory_t *next = listen_memory_new (s_path, &why);
    cr_assert (next, "as after the death of another broker");
    listen_memory_destroy (&s_listener);
    cr_assert_eq (access (s_second, F_OK), 0, "it belongs to the next one");
    listen_memory_destroy (&next);

    close (open (s_second, O_CREAT | O_WRONLY, 0600));
    cr_assert_null (listen_memory_new (s_path, &why));
    cr_assert_str_eq (why, "Address already in use");
    cr_assert_eq (access (s_second, F_OK), 0);
    unlink (s_second);

    struct sockaddr_un address;
    socklen_t size = stint_shm_pass_address (s_path, &address);
    int other = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert_eq (bind (other, (struct sockaddr *) &address, size), 0);
    cr_assert_eq (listen (other, 1), 0);
    cr_assert_null (listen_memory_new (s_path, &why), "another program listens there");
    cr_assert_eq (access (s_second, F_OK), 0);
    close (other);
    unlink (s_second);

    char path [108];
    memset (path, 'a', sizeof path - 1);
    path [sizeof path - 1] = 0;
    cr_assert_null (listen_memory_new (path, &why));
    cr_assert_str_eq (why, "File name too long");
}

Test (listen_memory, an_abstract_name_needs_no_file_and_belongs_to_one_broker)
{
    char name [64], endpoint [80];
    const char *why = NULL;
    snprintf (name, sizeof name, "@stint-memory-%ld", (long) getpid ());
    snprintf (endpoint, sizeof endpoint, "ipc://%s", name);
    listen_memory_t *first = listen_memory_new (name, &why);
    cr_assert (first, "%s", why);
    cr_assert_null (listen_memory_new (name, &why));
    cr_assert_str_eq (why, "Address already in use");
    int peer = stint_shm_pass_request (endpoint, TOKEN);
    int found = listen_memory_find (first, geteuid (), getpid (), TOKEN);
    cr_assert (peer >= 0 && found >= 0);
    close (found);
    close (peer);
    listen_memory_destroy (&first);
    first = listen_memory_new (name, &why);
    cr_assert (first, "it is free again: %s", why);
    listen_memory_destroy (&first);
}

//  ---------------------------------------------------------------------------------
//  The agreement of a peer with a broker that may not open its memory

static void
s_answer (stint_shm_link_t *link, uint64_t token)
{
    stint_message_t answer = {.command = STP_MEMORY, .worker = token};
    stint_shm_link_hear (link, s_endpoint, &answer);
}

Test (listen_memory, a_refused_peer_requests_a_memory_and_confirms_it)
{
    int file;
    stint_shm_budget_t budget = {0, SIZE_MAX};
    stint_writer_t out = {NULL, 0, 0};
    stint_shm_link_t link = {.from = STINT_SHM_FROM, .largest = STINT_SHM_FROM};
    cr_assert (stint_shm_link_offer (&link, 7, &out));
    s_answer (&link, 0);
    cr_assert (stint_shm_link_offer (&link, 7, &out));
    cr_assert_not (stint_shm_link_wants (&link));

    int connection = s_find (link.offer.token);
    stint_shm_t *memory = stint_shm_serve (link.offer.token, &budget, &file);
    cr_assert (connection >= 0 && memory && stint_shm_pass_send (connection, file));
    stint_shm_settle (memory);
    s_answer (&link, link.offer.token);
    uint8_t *payload = calloc (1, STINT_SHM_FROM);
    zmq_msg_t frame;
    cr_assert_not (
        stint_shm_link_fill (&link, &frame, (stint_bytes_t){payload, STINT_SHM_FROM}),
        "before it has confirmed");
    cr_assert (stint_shm_link_offer (&link, 7, &out));
    cr_assert (
        stint_shm_link_fill (&link, &frame, (stint_bytes_t){payload, STINT_SHM_FROM}));
    zmq_msg_close (&frame);
    free (payload);
    stint_shm_link_reset (&link);
    stint_shm_close (&memory);
    cr_assert_eq (budget.used, 0);
    close (connection);
    stint_writer_clear (&out);
}

Test (listen_memory, a_peer_without_a_memory_uses_the_socket)
{
    stint_writer_t out = {NULL, 0, 0};
    stint_shm_link_t link = {.from = STINT_SHM_FROM, .largest = STINT_SHM_FROM};
    cr_assert (stint_shm_link_offer (&link, 7, &out));
    s_answer (&link, 0);
    cr_assert (stint_shm_link_offer (&link, 7, &out));
    s_answer (&link, 0);
    cr_assert_not (stint_shm_link_wants (&link), "the broker has refused twice");
    stint_shm_link_reset (&link);

    link.from = STINT_SHM_FROM;
    cr_assert (stint_shm_link_offer (&link, 7, &out));
    s_answer (&link, 0);
    cr_assert (stint_shm_link_offer (&link, 7, &out));
    s_answer (&link, link.offer.token);
    cr_assert_not (stint_shm_link_wants (&link), "the broker has passed nothing");
    stint_shm_link_reset (&link);

    listen_memory_destroy (&s_listener);
    link.from = STINT_SHM_FROM;
    cr_assert (stint_shm_link_offer (&link, 7, &out));
    s_answer (&link, 0);
    cr_assert_not (stint_shm_link_wants (&link), "an older broker has no second socket");
    stint_shm_link_reset (&link);
    stint_writer_clear (&out);
}
