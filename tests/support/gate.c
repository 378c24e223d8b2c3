//  gate: a fake broker at a tcp endpoint that accepts only one key
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/gate.h"
#include "tests/support/check.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define FRAME_MAX 256
#define VERSION 1  //  Frames of a ZAP request: version and request number
#define REQUEST 2  //
#define KEY 7      //  Frame with the public key, for the mechanism CURVE
#define ANSWERS 8  //  Most frames of a request; the first is empty

//  Reads one authentication request (ZAP). Returns false when the ZeroMQ context ends.

static bool
s_read (void *socket, char frames [ANSWERS][FRAME_MAX], int sizes [ANSWERS])
{
    int more = 1;
    size_t size = sizeof more;
    for (int index = 1; more; index++) {
        fake_assert (index < ANSWERS);
        sizes [index] = zmq_recv (socket, frames [index], FRAME_MAX, 0);
        if (sizes [index] < 0)
            return false;
        zmq_getsockopt (socket, ZMQ_RCVMORE, &more, &size);
    }
    return true;
}

static void *
s_handle (void *argument)
{
    gate_t *self = argument;
    char frames [ANSWERS][FRAME_MAX];
    int sizes [ANSWERS] = {0};
    while (s_read (self->handler, frames, sizes)) {
        bool good =
            atomic_load (&self->knows) && memcmp (frames [KEY], self->known, 32) == 0;
        zmq_send (self->handler, frames [VERSION], (size_t) sizes [VERSION], ZMQ_SNDMORE);
        zmq_send (self->handler, frames [REQUEST], (size_t) sizes [REQUEST], ZMQ_SNDMORE);
        zmq_send (self->handler, good ? "200" : "400", 3, ZMQ_SNDMORE);
        zmq_send (self->handler, "", 0, ZMQ_SNDMORE);
        zmq_send (self->handler, "beta", 4, ZMQ_SNDMORE);
        zmq_send (self->handler, "", 0, 0);
    }
    zmq_close (self->handler);
    return NULL;
}

void
gate_write (gate_t *self)
{
    char error [512];
    fake_assert (stint_key_save (&self->beta, self->file, error, sizeof error) == STINT_OK);
}

void
gate_open (gate_t *self)
{
    fake_t *fake = &self->fake;
    int one = 1;
    int patience = PATIENCE_MS;
    size_t size = sizeof fake->endpoint;
    fake->socket = zmq_socket (fake->context, ZMQ_ROUTER);
    zmq_setsockopt (fake->socket, ZMQ_RCVTIMEO, &patience, sizeof patience);
    zmq_setsockopt (fake->socket, ZMQ_CURVE_SERVER, &one, sizeof one);
    zmq_setsockopt (fake->socket, ZMQ_CURVE_SECRETKEY, self->own.secret_key,
                    STINT_KEY_SIZE);
    zmq_setsockopt (fake->socket, ZMQ_ZAP_DOMAIN, "stint", 5);
    fake_assert (zmq_bind (fake->socket, fake->endpoint) == 0);
    zmq_getsockopt (fake->socket, ZMQ_LAST_ENDPOINT, fake->endpoint, &size);
    snprintf (self->beta.broker, sizeof self->beta.broker, "%s", fake->endpoint);
    gate_write (self);
}

void
gate_start (gate_t *self, fake_fn *script)
{
    memset (self, 0, sizeof *self);
    fake_start (&self->fake, NULL);
    snprintf (self->fake.endpoint, sizeof self->fake.endpoint, "tcp://127.0.0.1:*");
    snprintf (self->file, sizeof self->file, "%s/beta.key", self->fake.folder);
    snprintf (self->beta.name, sizeof self->beta.name, "beta");
    stint_key_renew (&self->own);
    stint_key_renew (&self->beta);
    memcpy (self->beta.broker_key, self->own.public_key, STINT_KEY_SIZE);
    zmq_z85_decode (self->known, self->beta.public_key);
    atomic_init (&self->knows, true);
    self->handler = zmq_socket (self->fake.context, ZMQ_REP);
    fake_assert (zmq_bind (self->handler, "inproc://zeromq.zap.01") == 0);
    fake_assert (pthread_create (&self->thread, NULL, s_handle, self) == 0);
    if (!script)
        return;
    gate_open (self);
    fake_run (&self->fake, script);
}

void
gate_stop (gate_t *self)
{
    fake_join (&self->fake);
    unlink (self->file);
    fake_stop (&self->fake);
    pthread_join (self->thread, NULL);
}
