//  fuzz_zap: authentication requests (ZAP, ZeroMQ RFC 27) that libzmq would not send
//  SPDX-License-Identifier: MPL-2.0
//
//  An input is an authentication request as a list of frames; the first byte of each
//  frame is its size. The broker's handler must send exactly one valid answer to any
//  request, and accept only the one key that it knows. The authentication handler is
//  created once and used for all inputs.

#include "broker/auth/auth.h"
#include "broker/auth/auth_keys.h"
#include "broker/net/listen.h"
#include "common/os/stint_log.h"
#include "tests/fuzz/fuzz.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FRAMES_MAX 16
#define ANSWER 7  //  Frames of an answer, including the empty first one

static void *s_context;
static auth_t *s_auth;
static void *s_asker;  //  Socket that sends the requests, like that of libzmq

static const uint8_t s_known [AUTH_KEYS_SIZE + 1] = "the one and only key that counts";

static void
s_keep (const char *folder, const char *file, const stint_key_t *key)
{
    char path [128], error [512];
    snprintf (path, sizeof path, "%s/%s", folder, file);
    must (stint_key_save (key, path, error, sizeof error) == STINT_OK, "%s", error);
}

static void
s_end (void)
{
    zmq_close (s_asker);
    auth_destroy (&s_auth);
    zmq_ctx_term (s_context);
}

static void
s_begin (void)
{
    char folder [] = "/tmp/stint-fuzz-XXXXXX", path [128], error [512];
    stint_key_t broker = {.name = "broker", .role = STINT_ROLE_BROKER}, ann = broker;
    stint_log_set_level (STINT_LOG_ERROR);
    must (mkdtemp (folder), "no folder");
    stint_key_renew (&broker);
    ann = (stint_key_t){.name = "ann"};
    zmq_z85_encode (ann.public_key, s_known, AUTH_KEYS_SIZE);
    s_keep (folder, AUTH_KEYS_OWN, &broker);
    s_keep (folder, "ann.key", &ann);
    s_context = listen_context ();
    s_auth = auth_new (s_context, folder, error, sizeof error);
    must (s_auth, "%s", error);
    snprintf (path, sizeof path, "%s/" AUTH_KEYS_OWN, folder);
    unlink (path);
    snprintf (path, sizeof path, "%s/ann.key", folder);
    unlink (path);
    rmdir (folder);
    s_asker = zmq_socket (s_context, ZMQ_DEALER);
    must (zmq_connect (s_asker, "inproc://zeromq.zap.01") == 0, "nobody to ask");
    atexit (s_end);
}

//  Returns true if a request with the given frames may be accepted.

static bool
s_is_well (const stint_bytes_t *frames, int count)
{
    return count == 7 && frames [0].size == 3 && memcmp (frames [0].data, "1.0", 3) == 0
           && frames [6].size == AUTH_KEYS_SIZE
           && memcmp (frames [6].data, s_known, AUTH_KEYS_SIZE) == 0;
}

//  Returns true if the request comes from a socket that requires no key. The answer to
//  such a request names no user.

static bool
s_is_open (const stint_bytes_t *frames, int count)
{
    return count == 6 && frames [5].size == 4 && memcmp (frames [5].data, "NULL", 4) == 0;
}

//  Reads the answer. Returns true if the answer accepts a request with a key.

static bool
s_hear (bool open)
{
    char text [ANSWER][256];
    int sizes [ANSWER], more = 1, count = 0;
    size_t size = sizeof more;
    for (; more; count++) {
        must (count < ANSWER, "too many frames");
        sizes [count] = zmq_recv (s_asker, text [count], 256, ZMQ_DONTWAIT);
        must (sizes [count] >= 0, "no answer");
        zmq_getsockopt (s_asker, ZMQ_RCVMORE, &more, &size);
    }
    must (count == ANSWER && sizes [0] == 0 && sizes [1] == 3 && sizes [3] == 3,
          "%d frames of another form", count);
    bool entered = memcmp (text [3], "200", 3) == 0;
    must (entered || memcmp (text [3], "400", 3) == 0, "%.3s", text [3]);
    must (entered == (sizes [5] > 0) || (entered && open), "a user, or none");
    return sizes [5] > 0;
}

int
fuzz_zap (const uint8_t *data, size_t size)
{
    fuzz_input_t input = {data, data + size};
    stint_bytes_t frames [FRAMES_MAX];
    int count = 0;
    if (!s_auth)
        s_begin ();
    do
        frames [count] = fuzz_bytes (&input, fuzz_byte (&input));
    while (++count < FRAMES_MAX && input.at < input.end);

    zmq_send (s_asker, "", 0, ZMQ_SNDMORE);
    for (int index = 0; index < count; index++)
        zmq_send (s_asker, frames [index].data, frames [index].size,
                  index + 1 < count ? ZMQ_SNDMORE : 0);
    bool entered = auth_answer (s_auth) == 1;
    must (s_hear (s_is_open (frames, count)) == entered, "it says something else");
    must (!entered || s_is_well (frames, count), "who was let in?");
    return 0;
}
