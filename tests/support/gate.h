//  gate: a fake broker at a tcp endpoint that accepts only one key
//  SPDX-License-Identifier: MPL-2.0
//
//  This fake broker (fake_broker.h) has a key of its own, and a handler for
//  authentication (ZAP, ZeroMQ RFC 27) that accepts the client key "beta" as long as the
//  test allows it.

#ifndef TESTS_GATE_H
#define TESTS_GATE_H

#include "common/net/stint_key.h"
#include "tests/support/fake_broker.h"

#include <stdatomic.h>

typedef struct {
    fake_t fake;         //  Fake broker
    stint_key_t own;     //  Key of the broker
    stint_key_t beta;    //  Contents of the key file; at first the accepted key
    uint8_t known [32];  //  Accepted public key
    char file [128];     //  Name of the key file
    atomic_bool knows;   //  The key is accepted
    void *handler;       //  REP socket of the ZAP handler
    pthread_t thread;    //  Thread of the ZAP handler
} gate_t;

//  Creates a fake broker that accepts the client key "beta", and writes the key file for
//  the client. If `script` is null, the broker listens only after gate_open.
void gate_start (gate_t *self, fake_fn *script);

//  Binds the fake broker to its previous port, or to a free port the first time, and
//  writes the port into the key file.
void gate_open (gate_t *self);

//  Writes the key file of the client again after the test has changed the key `beta`.
void gate_write (gate_t *self);

//  Waits until the script of the fake broker has ended, and removes its socket and files.
void gate_stop (gate_t *self);

#endif
