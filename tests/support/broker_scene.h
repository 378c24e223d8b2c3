//  broker_scene: a broker in its own thread, and peers that exchange single frames with it
//  SPDX-License-Identifier: MPL-2.0
//
//  If the broker does not do what a function expects, the test fails.

#ifndef TESTS_BROKER_SCENE_H
#define TESTS_BROKER_SCENE_H

#include "broker/broker.h"
#include "common/proto/stint_wire.h"
#include "tests/support/check.h"

#include <pthread.h>
#include <zmq.h>

#define SILENCE_MS 300  //  Time to wait for something that must not happen

//  A broker without a store, and the socket of a well-behaved peer.

typedef struct {
    char folder [64];     //  Temporary folder
    char endpoint [128];  //  Endpoint in this folder
    const char *endpoints [2];
    broker_options_t options;
    broker_t *broker;
    int control;            //  Eventfd; its value is a broker command plus 1
    pthread_t thread;       //  Thread of the broker
    int code;               //  Exit code of the broker
    void *context;          //  Context of the peers' sockets
    void *friend;           //  Socket of the well-behaved peer
    uint64_t request;       //  Last request number of the friend
    stint_writer_t writer;  //  Buffer for headers
} scene_t;

//  scene_prepare creates a folder and the options of a broker without a store.
//  scene_start starts the broker and connects the "friend", a well-behaved client.
//  scene_begin does both.
void scene_prepare (scene_t *self);
void scene_start (scene_t *self);
void scene_begin (scene_t *self);

//  Gives the broker a command, as its main program would.
void scene_command (scene_t *self, broker_command_t command);

//  scene_end stops the broker, which must exit successfully, and removes everything.
//  scene_clear only deletes the folder.
void scene_end (scene_t *self);
void scene_clear (scene_t *self);

//  Returns the exit code with which a broker at the endpoint refuses to start, or 0.
int scene_try (scene_t *self, const char *endpoint, bool insecure, char *error,
               size_t error_size);

//  Returns the DEALER socket of a new client of the broker.
void *scene_peer (scene_t *self);

//  Receives one message and decodes its header, which the caller must close. Returns
//  false if no message arrives in time.
bool scene_hear (void *peer, int timeout_ms, zmq_msg_t *header, stint_message_t *message);

//  Waits for a message other than a heartbeat. Writes the error code if the message is an
//  ERROR, otherwise the name of its command, or "" if no message arrives in time.
void scene_answer (void *peer, int timeout_ms, char text [32]);

//  scene_send sends the message that `writer` contains, and scene_ask sends a QUERY.
void scene_send (scene_t *self, void *peer);
void scene_ask (scene_t *self, void *peer, const char *what);

//  Checks that the broker answers a query of the well-behaved client (friend). If this
//  client was silent for too long, its session has ended, and it first starts a new
//  session.
void scene_expect_service (scene_t *self, const char *after);

#endif
