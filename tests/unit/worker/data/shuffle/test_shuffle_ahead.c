//  Tests of the parts that are read ahead from the servers of other workers
//  SPDX-License-Identifier: MPL-2.0

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/support/check.h"
#include "worker/data/share/share_server.h"
#include "worker/data/shuffle/shuffle_ahead.h"
#include "worker/data/source/data_source.h"

#define SIZE 100000  //  Bytes of the file
#define PARTS 300    //  Parts of it that are read

static char s_path [64];
static char s_url [160];
static share_folder_t s_folder;
static share_server_t *s_server;
static uint8_t s_bytes [SIZE];

//  Returns a socket on a free port, and sets *port.

static int
s_listen (unsigned *port)
{
    struct sockaddr_in own = {.sin_family = AF_INET,
                              .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
    socklen_t size = sizeof own;
    int listener = socket (AF_INET, SOCK_STREAM, 0);
    cr_assert_eq (bind (listener, (struct sockaddr *) &own, size), 0);
    cr_assert_eq (getsockname (listener, (struct sockaddr *) &own, &size), 0);
    *port = ntohs (own.sin_port);
    return listener;
}

static void
s_begin (void)
{
    char name [96];
    unsigned port;
    snprintf (s_path, sizeof s_path, "%s/ahead", check_folder ());
    s_folder = (share_folder_t){.limit_bytes = 1 << 20, .keep_s = 100};
    cr_assert (share_folder_open (&s_folder, s_path, name, sizeof name), "%s", name);
    snprintf (name, sizeof name, "%s/stint-a", s_path);
    mkdir (name, 0700);
    snprintf (name, sizeof name, "%s/stint-a/m1.2", s_path);
    FILE *file = fopen (name, "w");
    cr_assert_not_null (file);
    for (size_t at = 0; at < SIZE; at++)
        s_bytes [at] = (uint8_t) (at * at / 7);
    cr_assert_eq (fwrite (s_bytes, 1, SIZE, file), SIZE);
    fclose (file);
    int listener = s_listen (&port);
    cr_assert_eq (listen (listener, 16), 0);
    s_server = share_server_new (&s_folder, listener);
    cr_assert_not_null (s_server);
    snprintf (s_url, sizeof s_url, "http://127.0.0.1:%u/%s/stint-a/m1.2", port,
              s_folder.secret);
    setenv ("STINT_REMOTE_TRIES", "2", 1);
}

static void
s_end (void)
{
    share_server_destroy (&s_server);
    share_folder_drop (&s_folder, "stint-a");
    unlinkat (s_folder.folder, ".secret", 0);
    close (s_folder.folder);
    rmdir (s_path);
}

TestSuite (shuffle_ahead, .init = s_begin, .fini = s_end);

Test (shuffle_ahead, parts_arrive_in_order)
{
    char fault [DATA_FAULT_SIZE];
    const uint8_t *bytes;
    shuffle_place_t places [PARTS];
    for (size_t at = 0; at < PARTS; at++) {
        places [at] = (shuffle_place_t){0, at * 317, 1 + at * 13 % 4000, s_url};
        if (places [at].from + places [at].size > SIZE)
            places [at].size = SIZE - places [at].from;
    }
    shuffle_ahead_t *ahead = shuffle_ahead_new (places, PARTS, 1 << 20);
    for (size_t at = 0; at < PARTS; at++) {
        cr_assert_eq (shuffle_ahead_next (ahead, &bytes, fault), SHUFFLE_AHEAD_READ, "%s",
                      fault);
        cr_assert_arr_eq (bytes, s_bytes + places [at].from, places [at].size, "part %zu",
                          at);
    }
    shuffle_ahead_destroy (&ahead);
}

Test (shuffle_ahead, bad_parts_fail_and_others_are_left_to_the_caller)
{
    char fault [DATA_FAULT_SIZE];
    char missing [200];
    const uint8_t *bytes;
    snprintf (missing, sizeof missing, "%s9", s_url);
    shuffle_place_t places [] = {{0, SIZE - 1, 2, s_url},
                                 {0, 0, 1, missing},
                                 {0, 0, 1, "/data/m1.2"},
                                 {0, 0, 9000, s_url},
                                 {0, 0, 1, s_url}};
    static const shuffle_ahead_end_t wanted [] = {SHUFFLE_AHEAD_FAILED,
                                                  SHUFFLE_AHEAD_FAILED, SHUFFLE_AHEAD_LEFT,
                                                  SHUFFLE_AHEAD_LEFT, SHUFFLE_AHEAD_READ};
    shuffle_ahead_t *ahead = shuffle_ahead_new (places, 5, 8 * 8999);
    for (size_t at = 0; at < 5; at++) {
        cr_expect_eq (shuffle_ahead_next (ahead, &bytes, fault), wanted [at], "part %zu",
                      at);
        cr_expect_eq (*fault != '\0', wanted [at] == SHUFFLE_AHEAD_FAILED, "part %zu", at);
        cr_expect_null (strstr (fault, s_folder.secret), "the message has the secret");
    }
    shuffle_ahead_destroy (&ahead);
}

Test (shuffle_ahead, a_server_that_is_gone_is_not_asked_for_each_part)
{
    char fault [DATA_FAULT_SIZE];
    char url [64];
    unsigned port;
    const uint8_t *bytes;
    shuffle_place_t places [PARTS];
    int listener = s_listen (&port);  //  Refuses connections, because it does not listen
    snprintf (url, sizeof url, "http://127.0.0.1:%u/secret/stint-a/m1.2", port);
    for (size_t at = 0; at < PARTS; at++)
        places [at] = (shuffle_place_t){0, 0, at % 2 ? 9000 : 1, url};
    shuffle_ahead_t *ahead = shuffle_ahead_new (places, PARTS, 8 * 8999);
    size_t said = 0;
    for (size_t at = 0; at < PARTS; at++) {
        shuffle_ahead_end_t end = shuffle_ahead_next (ahead, &bytes, fault);
        cr_assert (end == SHUFFLE_AHEAD_FAILED || at < 2 * SHUFFLE_AHEAD, "part %zu", at);
        said += *fault != '\0';
    }
    cr_expect (said > 0 && said <= SHUFFLE_AHEAD, "%zu messages", said);
    shuffle_ahead_destroy (&ahead);
    close (listener);
}

Test (shuffle_ahead, the_reader_may_stop_early)
{
    char fault [DATA_FAULT_SIZE];
    const uint8_t *bytes;
    shuffle_place_t places [PARTS];
    for (size_t at = 0; at < PARTS; at++)
        places [at] = (shuffle_place_t){0, at, 100, s_url};
    shuffle_ahead_t *ahead = shuffle_ahead_new (places, PARTS, 1 << 20);
    cr_assert_eq (shuffle_ahead_next (ahead, &bytes, fault), SHUFFLE_AHEAD_READ);
    shuffle_ahead_destroy (&ahead);
    cr_expect_null (ahead);
}
