//  test_auth_raw: invalid handshakes at a port that requires keys
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_key.h"
#include "common/net/stint_key.h"
#include "tests/support/broker_scene.h"
#include "tests/support/check.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define GREETING 64

//  On the idle clock. After twice this time the broker ends any incomplete handshake.
#define CLOSED_MS 2500

static scene_t s_scene;
static char s_folder [128], s_file [192];

static void
s_path (char *path, size_t size, const char *name)
{
    snprintf (path, size, "%s/%s.key", s_folder, name);
}

static void
s_begin (void)
{
    char path [192], error [512];
    scene_prepare (&s_scene);
    snprintf (s_folder, sizeof s_folder, "%s/keys", s_scene.folder);
    cr_assert_eq (mkdir (s_folder, 0700), 0);
    stint_key_t broker = {.name = "broker", .role = STINT_ROLE_BROKER},
                ann = {.name = "ann"};
    stint_key_renew (&broker);
    stint_key_renew (&ann);
    memcpy (ann.broker_key, broker.public_key, STINT_KEY_SIZE);
    s_path (path, sizeof path, "broker");
    cr_assert_eq (stint_key_save (&broker, path, error, sizeof error), STINT_OK);
    s_path (s_file, sizeof s_file, "ann");
    cr_assert_eq (stint_key_save (&ann, s_file, error, sizeof error), STINT_OK);
    s_scene.endpoints [1] = "tcp://127.0.0.1:*";
    s_scene.options.endpoint_count = 2;
    s_scene.options.keys = s_folder;
    scene_start (&s_scene);
}

static void
s_end (void)
{
    char path [192];
    scene_end (&s_scene);
    s_path (path, sizeof path, "broker");
    unlink (path);
    unlink (s_file);
    rmdir (s_folder);
    scene_clear (&s_scene);
}

TestSuite (auth_raw, .init = s_begin, .fini = s_end);

//  Connects to the broker's port without libzmq.

static int
s_connect (void)
{
    const char *port = strrchr (broker_endpoint (s_scene.broker, 1), ':');
    struct sockaddr_in name = {.sin_family = AF_INET,
                               .sin_port = htons ((uint16_t) strtoul (port + 1, NULL, 10)),
                               .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
    int file = socket (AF_INET, SOCK_STREAM, 0);
    cr_assert_eq (connect (file, (struct sockaddr *) &name, sizeof name), 0);
    return file;
}

//  Waits until the broker closes a connection, and ignores all data that the broker sends
//  before.

static void
s_expect_closed (int file, const char *what)
{
    uint8_t rest [4096];
    struct pollfd item = {file, POLLIN, 0};
    ssize_t got = 1;
    while (got > 0) {
        cr_assert_eq (poll (&item, 1, CLOSED_MS), 1, "%s: the connection stays", what);
        got = recv (file, rest, sizeof rest, 0);
    }
    close (file);
    scene_expect_service (&s_scene, what);
}

//  Sends a greeting of ZMTP 3 with the given mechanism, followed by a frame.

static void
s_greet (int file, const char *mechanism, const uint8_t *frame, size_t size)
{
    uint8_t greeting [GREETING] = {0xff, 0, 0, 0, 0, 0, 0, 0, 1, 0x7f, 3, 0};
    memcpy (greeting + 12, mechanism, strlen (mechanism));
    cr_assert_eq (send (file, greeting, GREETING, MSG_NOSIGNAL), GREETING);
    if (size > 0)
        cr_assert_eq (send (file, frame, size, MSG_NOSIGNAL), (ssize_t) size);
}

Test (auth_raw, no_older_protocol_and_no_other_mechanism_gets_in)
{
    //  A client with ZMTP 1 sends an empty identity and a HEARTBEAT. A client with ZMTP 2
    //  sends a signature, revision, socket type, identity and HEARTBEAT. These versions
    //  do not support keys
    static const uint8_t one [] = {1, 0, 6, 0, 'S', 'T', 'P', 1, 0x41};
    static const uint8_t two [] = {0xff, 0, 0, 0, 0, 0,   0,   0,   1, 0x7f, 1,
                                   5,    0, 0, 0, 5, 'S', 'T', 'P', 1, 0x41};
    int file = s_connect ();
    cr_assert_eq (send (file, one, sizeof one, MSG_NOSIGNAL), (ssize_t) sizeof one);
    s_expect_closed (file, "ZMTP 1");
    file = s_connect ();
    cr_assert_eq (send (file, two, sizeof two, MSG_NOSIGNAL), (ssize_t) sizeof two);
    s_expect_closed (file, "ZMTP 2");
    file = s_connect ();
    s_greet (file, "NULL", NULL, 0);
    s_expect_closed (file, "NULL");
    file = s_connect ();
    s_greet (file, "PLAIN", NULL, 0);
    s_expect_closed (file, "PLAIN");
    cr_expect_eq (broker_totals (s_scene.broker).sessions, 1, "somebody else is in");
}

Test (auth_raw, a_stranger_cannot_announce_a_frame_that_is_larger_than_any)
{
    //  Announce a command of 8 EiB, and one slightly larger than the largest encrypted
    //  payload
    static const uint8_t huge [] = {6, 0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    static const uint8_t large [] = {6, 0, 0, 0, 0, 4, 0, 1, 0};
    int file = s_connect ();
    s_greet (file, "CURVE", huge, sizeof huge);
    s_expect_closed (file, "8 EiB");
    file = s_connect ();
    s_greet (file, "CURVE", large, sizeof large);
    s_expect_closed (file, "64 MiB and 256 bytes");
}

//  ---------------------------------------------------------------------------------
//  A connection with an eavesdropper

typedef struct {
    int listener;          //  Socket that the client connects to
    int client, broker;    //  Both connections
    uint8_t heard [8192];  //  Bytes sent by the client
    size_t size;           //  Number of these bytes
    bool stop;
} s_wire_t;

static void *
s_listen (void *argument)
{
    s_wire_t *self = argument;
    uint8_t bytes [4096];
    self->client = accept (self->listener, NULL, NULL);
    self->broker = s_connect ();
    struct pollfd items [] = {{self->client, POLLIN, 0}, {self->broker, POLLIN, 0}};
    for (;;) {
        poll (items, 2, -1);
        int from = items [0].revents ? self->client : self->broker;
        ssize_t got = recv (from, bytes, sizeof bytes, 0);
        if (got <= 0)
            return NULL;
        if (from == self->client && self->size + (size_t) got <= sizeof self->heard) {
            memcpy (self->heard + self->size, bytes, (size_t) got);
            self->size += (size_t) got;
        }
        send (from == self->client ? self->broker : self->client, bytes, (size_t) got,
              MSG_NOSIGNAL);
    }
}

Test (auth_raw, what_was_overheard_is_of_no_use_a_second_time)
{
    s_wire_t wire = {.listener = socket (AF_INET, SOCK_STREAM, 0)};
    struct sockaddr_in name = {.sin_family = AF_INET,
                               .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
    socklen_t size = sizeof name;
    cr_assert_eq (bind (wire.listener, (struct sockaddr *) &name, sizeof name), 0);
    cr_assert_eq (listen (wire.listener, 1), 0);
    getsockname (wire.listener, (struct sockaddr *) &name, &size);
    pthread_t thread;
    cr_assert_eq (pthread_create (&thread, NULL, s_listen, &wire), 0);

    char endpoint [64];
    uint64_t id;
    snprintf (endpoint, sizeof endpoint, "tcp://127.0.0.1:%u", ntohs (name.sin_port));
    stint_client_t *client = stint_client_new (endpoint);
    stint_client_set_timeout (client, PATIENCE_MS);
    cr_assert_eq (stint_client_set_key (client, s_file), STINT_OK);
    cr_assert_eq (stint_client_push (client, "bread", stint_bytes_of ("once"), &id),
                  STINT_OK, "%s", stint_client_error (client));
    stint_client_destroy (&client);
    pthread_join (thread, NULL);
    close (wire.listener);
    close (wire.client);
    close (wire.broker);
    cr_expect_null (memmem (wire.heard, wire.size, "once", 4), "it is not encrypted");

    int file = s_connect ();
    cr_assert (wire.size > GREETING + 200);
    cr_assert_eq (send (file, wire.heard, wire.size, MSG_NOSIGNAL), (ssize_t) wire.size);
    s_expect_closed (file, "a replay");
    cr_expect_eq (broker_totals (s_scene.broker).tasks, 1);
}
