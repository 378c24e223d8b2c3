//  test_auth: a tcp connection needs a key that the broker knows
//  SPDX-License-Identifier: MPL-2.0

#include "broker/auth/auth_keys.h"
#include "broker/net/listen.h"
#include "common/net/stint_key.h"
#include "common/os/stint_clock.h"
#include "tests/support/broker_scene.h"
#include "tests/support/check.h"
#include "tests/support/idle_clock.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static scene_t s_scene;
static char s_folder [128];
static stint_key_t s_broker;

//  Writes the public key of a client into the folder in which the broker looks for
//  permitted keys.

static void
s_keep (const stint_key_t *key)
{
    char file [256], error [512];
    snprintf (file, sizeof file, "%s/%s.key", s_folder, key->name);
    cr_assert_eq (stint_key_save (key, file, error, sizeof error), STINT_OK, "%s", error);
}

//  Creates a client key. If `known` is true, the broker accepts this key.

static stint_key_t
s_key (const char *name, bool known)
{
    stint_key_t key = {.role = STINT_ROLE_CLIENT}, half;
    snprintf (key.name, sizeof key.name, "%s", name);
    stint_key_renew (&key);
    memcpy (key.broker_key, s_broker.public_key, STINT_KEY_SIZE);
    half = key;
    half.secret_key [0] = 0;
    if (known)
        s_keep (&half);
    return key;
}

static void
s_begin (void)
{
    scene_prepare (&s_scene);
    snprintf (s_folder, sizeof s_folder, "%s/keys", s_scene.folder);
    cr_assert_eq (mkdir (s_folder, 0700), 0);
    s_broker = (stint_key_t){.name = "broker", .role = STINT_ROLE_BROKER};
    stint_key_renew (&s_broker);
    s_keep (&s_broker);
    s_scene.endpoints [1] = "tcp://127.0.0.1:*";
    s_scene.options.endpoint_count = 2;
    s_scene.options.keys = s_folder;
}

static void
s_remove (const char *name)
{
    char file [256];
    snprintf (file, sizeof file, "%s/%s.key", s_folder, name);
    unlink (file);
}

static void
s_end (void)
{
    s_remove ("broker");
    s_remove ("ann");
    rmdir (s_folder);
    scene_clear (&s_scene);
}

TestSuite (auth, .init = s_begin, .fini = s_end);

//  Connects a client to the broker over TCP, with or without a key.

static void *
s_connect (const stint_key_t *key)
{
    void *dealer = zmq_socket (s_scene.context, ZMQ_DEALER);
    const int none = 0;
    zmq_setsockopt (dealer, ZMQ_LINGER, &none, sizeof none);
    if (key)
        cr_assert (stint_key_use (key, dealer));
    cr_assert_eq (zmq_connect (dealer, broker_endpoint (s_scene.broker, 1)), 0);
    return dealer;
}

static void
s_expect (const stint_key_t *key, const char *answer)
{
    char text [32];
    void *dealer = s_connect (key);
    scene_ask (&s_scene, dealer, "ping");
    scene_answer (dealer, *answer ? PATIENCE_MS : SILENCE_MS, text);
    cr_expect_str_eq (text, answer);
    zmq_close (dealer);
}

Test (auth, who_has_a_key_that_is_known_gets_in_and_nobody_else_does)
{
    stint_key_t ann = s_key ("ann", true);
    stint_key_t eve = s_key ("eve", false);
    scene_start (&s_scene);
    s_expect (&ann, "STATE");
    s_expect (&eve, "");
    s_expect (NULL, "");
    //  The name of a known key does not help an unknown key
    snprintf (eve.name, sizeof eve.name, "ann");
    s_expect (&eve, "");
    scene_expect_service (&s_scene, "strangers");
    scene_end (&s_scene);
}

Test (auth, a_key_that_is_revoked_is_refused_on_the_connection_that_it_has)
{
    stint_key_t ann = s_key ("ann", true);
    char text [32];
    scene_start (&s_scene);
    void *dealer = s_connect (&ann);
    scene_ask (&s_scene, dealer, "ping");
    scene_answer (dealer, PATIENCE_MS, text);
    cr_assert_str_eq (text, "STATE");
    s_remove ("ann");
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    do {
        scene_ask (&s_scene, dealer, "ping");
        scene_answer (dealer, PATIENCE_MS, text);
        //  A BYE may come first, when the session ends
    } while ((strcmp (text, "STATE") == 0 || strcmp (text, "BYE") == 0)
             && idle_clock_nap (until));
    cr_expect_str_eq (text, "denied");
    zmq_close (dealer);
    scene_end (&s_scene);
}

Test (auth, a_pair_that_was_replaced_ends_with_the_connection_that_it_has)
{
    stint_key_t ann = s_key ("ann", true);
    stint_key_t next = s_key ("ann", false);
    char text [32];
    scene_start (&s_scene);
    void *dealer = s_connect (&ann);
    scene_ask (&s_scene, dealer, "ping");
    scene_answer (dealer, PATIENCE_MS, text);
    cr_assert_str_eq (text, "STATE");
    //  A replaced key stays valid as long as the new one lists it as the former key
    memcpy (next.former_key, ann.public_key, STINT_KEY_SIZE);
    next.secret_key [0] = 0;
    s_keep (&next);
    scene_ask (&s_scene, dealer, "ping");
    scene_answer (dealer, PATIENCE_MS, text);
    cr_expect_str_eq (text, "STATE");
    next.former_key [0] = 0;
    s_keep (&next);
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    do {
        scene_ask (&s_scene, dealer, "ping");
        scene_answer (dealer, PATIENCE_MS, text);
    } while (strcmp (text, "STATE") == 0 && idle_clock_nap (until));
    cr_expect_str_eq (text, "denied");
    zmq_close (dealer);
    scene_end (&s_scene);
}

//  A broker of a cluster may be unable to rename the file of a key that was revoked
//  elsewhere.

Test (auth, a_key_that_the_cluster_has_revoked_is_refused_although_its_file_is_there)
{
    stint_key_t ann = s_key ("ann", true);
    char error [512];
    uint8_t half [AUTH_KEYS_SIZE];
    access_t access = {.revision = 0};
    record_access_t record = RECORD (ACCESS, .name = stint_bytes_of ("ann"), .revision = 1);
    record.state = ACCESS_REVOKED;
    record.halves = (stint_bytes_t){half, sizeof half};
    zmq_z85_decode (half, ann.public_key);
    auth_keys_t *keys = auth_keys_new (s_folder);
    auth_keys_heed (keys, &access);
    cr_assert (auth_keys_read (keys, error, sizeof error), "%s", error);
    const right_t *right = auth_keys_right (keys, auth_keys_find (keys, half));
    cr_assert (right && !right->refused);
    access_set (&access, &record);
    cr_assert (auth_keys_read (keys, error, sizeof error), "%s", error);
    cr_expect_eq (auth_keys_find (keys, half), 0, "no new connection");
    cr_expect (right->refused, "and no message on an old one");
    auth_keys_destroy (&keys);
    access_clear (&access);
}

//  Sends a message whose second frame has the given size, and writes the broker's answer
//  into a text.

static void
s_send_large (void *dealer, size_t size, int patience_ms, char text [32])
{
    zmq_msg_t frame;
    cr_assert_eq (zmq_msg_init_size (&frame, size), 0);
    memset (zmq_msg_data (&frame), 'x', size);
    cr_assert_gt (zmq_send (dealer, "STP\1\6\200", 6, ZMQ_SNDMORE), 0);
    cr_assert_eq (zmq_msg_send (&frame, dealer, 0), (int) size);
    scene_answer (dealer, patience_ms, text);
}

//  CURVE makes frames longer, and libzmq checks their size before decryption.

Test (auth, the_largest_payload_arrives_encrypted_and_a_larger_one_does_not)
{
    stint_key_t ann = s_key ("ann", true);
    char text [32];
    scene_start (&s_scene);
    void *dealer = s_connect (&ann);
    s_send_large (dealer, STINT_PAYLOAD_MAX, PATIENCE_MS, text);
    cr_expect_str_eq (text, "malformed", "it has arrived: '%s'", text);
    zmq_close (dealer);
    dealer = s_connect (&ann);
    s_send_large (dealer, STINT_PAYLOAD_MAX + 1, SILENCE_MS, text);
    cr_expect_str_eq (text, "");
    scene_expect_service (&s_scene, "large payloads");
    zmq_close (dealer);
    scene_end (&s_scene);
}

//  Clients need no key over ipc, even while the broker's socket has a key for TCP.

Test (auth, a_socket_whose_file_was_removed_is_made_again_and_asks_for_no_key)
{
    stint_key_t ann = s_key ("ann", true);
    struct stat known;
    scene_start (&s_scene);
    scene_expect_service (&s_scene, "the start");
    const char *path = s_scene.endpoint + strlen ("ipc://");
    cr_assert_eq (unlink (path), 0);
    int tries = 0;
    while (stat (path, &known) != 0 && ++tries < PATIENCE_MS / 10)
        poll (NULL, 0, 10);
    cr_assert_eq (known.st_mode & 0777, 0600, "for its user only");
    void *peer = scene_peer (&s_scene);
    char text [32];
    scene_ask (&s_scene, peer, "ping");
    scene_answer (peer, PATIENCE_MS, text);
    cr_expect_str_eq (text, "STATE");
    zmq_close (peer);
    s_expect (&ann, "STATE");
    s_expect (NULL, "");
    scene_expect_service (&s_scene, "a removed file, on the old connection");
    scene_end (&s_scene);
    cr_expect_eq (stat (path, &known), -1, "and it is removed at the end");
}

//  If no handler for keys is running, libzmq accepts all keys, unless a domain is enforced.

Test (auth, without_anybody_who_knows_the_keys_nobody_gets_in)
{
    s_scene.context = listen_context ();
    void *router = listen_socket (s_scene.context, 1);
    cr_assert (listen_use_key (router, &s_broker));
    cr_assert_eq (zmq_bind (router, "tcp://127.0.0.1:*"), 0);
    char endpoint [128];
    size_t size = sizeof endpoint;
    zmq_getsockopt (router, ZMQ_LAST_ENDPOINT, endpoint, &size);
    stint_key_t eve = s_key ("eve", false);
    void *dealer = zmq_socket (s_scene.context, ZMQ_DEALER);
    const int none = 0;
    zmq_setsockopt (dealer, ZMQ_LINGER, &none, sizeof none);
    cr_assert (stint_key_use (&eve, dealer));
    cr_assert_eq (zmq_connect (dealer, endpoint), 0);
    zmq_send (dealer, "hello", 5, ZMQ_DONTWAIT);
    zmq_pollitem_t item = {router, 0, ZMQ_POLLIN, 0};
    cr_expect_eq (zmq_poll (&item, 1, SILENCE_MS), 0);
    zmq_close (dealer);
    zmq_close (router);
    zmq_ctx_term (s_scene.context);
}

Test (auth, a_broker_that_has_no_key_does_not_listen_on_tcp)
{
    char error [512];
    int code = 0;
    s_remove ("broker");
    cr_expect_null (broker_new (&s_scene.options, error, sizeof error, &code));
    cr_expect_eq (code, 78);
    cr_expect (strstr (error, "stint key init"), "%s", error);
}

Test (auth, a_folder_that_others_may_write_to_lets_nobody_in)
{
    char error [512];
    int code = 0;
    chmod (s_folder, 0770);
    cr_expect_null (broker_new (&s_scene.options, error, sizeof error, &code));
    cr_expect_eq (code, 78);
    cr_expect (strstr (error, "other users can write"), "%s", error);
}
