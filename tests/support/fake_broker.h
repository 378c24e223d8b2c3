//  fake_broker: a broker with scripted answers, for tests of the client
//  SPDX-License-Identifier: MPL-2.0
//
//  A fake broker is a ROUTER socket in a thread, at an ipc endpoint in a temporary
//  folder. The thread runs a function of the test, the script, which waits for messages
//  of a client and answers them. If an expected message does not arrive within
//  PATIENCE_MS, the test is aborted. Tests with a fake broker run on the idle clock.

#ifndef TESTS_FAKE_BROKER_H
#define TESTS_FAKE_BROKER_H

#include "common/proto/stint_wire.h"
#include "tests/support/check.h"

#include <pthread.h>
#include <semaphore.h>
#include <zmq.h>

#define FAKE_FRAMES 64

typedef struct fake fake_t;
typedef void (fake_fn) (fake_t *self);

struct fake {
    char folder [64];      //  Folder of the endpoint
    char endpoint [128];   //  Endpoint for the client
    void *context;         //  Context of libzmq
    void *socket;          //  ROUTER socket; null while there is no broker
    pthread_t thread;      //  Thread of the script
    fake_fn *script;       //  Function with the script
    sem_t go;              //  Counts the calls of fake_go
    uint8_t peer [64];     //  Routing id of the last sender
    size_t peer_size;      //  Size of the routing id
    uint32_t heartbeats;   //  Heartbeats received just before the last message
    stint_message_t last;  //  Last received message

    zmq_msg_t frames [FAKE_FRAMES];     //  Frames of the last message
    stint_bytes_t bytes [FAKE_FRAMES];  //  Contents of these frames
    size_t count;                       //  Number of frames
    stint_writer_t out;                 //  Answer that is being written
};

//  Creates the temporary folder of a fake broker and the name of its endpoint. If
//  `script` is not null, also binds the socket and runs the script in a thread.
void fake_start (fake_t *self, fake_fn *script);

//  Starts the script of a fake broker that fake_start has created without a script. This
//  script must bind the socket itself.
void fake_run (fake_t *self, fake_fn *script);

//  Waits until the script of the fake broker has ended.
void fake_join (fake_t *self);

//  Waits until the script of the fake broker has ended, and removes its socket and
//  folder.
void fake_stop (fake_t *self);

//  fake_wait makes the script of the fake broker wait until the test calls fake_go.
void fake_wait (fake_t *self);
void fake_go (fake_t *self);

//  fake_die closes the socket, as when a broker is killed, and fake_bind binds a new
//  socket to the same endpoint.
void fake_die (fake_t *self);
void fake_bind (fake_t *self);

//  Waits for the next message other than a HEARTBEAT, and checks that it has the given
//  command. The decoded message is then in `last`, and its bytes are in `bytes`.
void fake_expect (fake_t *self, stp_command_t command);

//  Waits until the given number of heartbeats has arrived.
void fake_expect_heartbeats (fake_t *self, uint32_t count);

//  Sends message frames to the client whose message has arrived last.
void fake_send (fake_t *self, const stint_bytes_t *frames, size_t count);

//  Sends the message in `out` to the client whose message has arrived last.
void fake_send_out (fake_t *self);

//  Answer the last message, or the request with the given number.
void fake_greet (fake_t *self, uint64_t heartbeat_ms, uint64_t liveness);
void fake_bye (fake_t *self);
void fake_accept (fake_t *self, uint64_t request, uint64_t id, uint64_t count);
void fake_open (fake_t *self, uint64_t batch, uint64_t count, uint64_t cursor);
void fake_full (fake_t *self, uint64_t request, uint64_t delay_ms, const char *text);
void fake_error (fake_t *self, uint64_t request, const char *code, const char *text);
void fake_sequence (fake_t *self, uint64_t request, uint64_t sequence);

//  Answers stint_client_ping with the map {"epoch": 7}.
void fake_pong (fake_t *self);

//  Sends the outcomes `from` to `to` of a batch. Outcome n says that task 100 + n has
//  succeeded with the result "result n".
void fake_outcomes (fake_t *self, uint64_t batch, uint64_t from, uint64_t to);

//  Returns true if the bytes are equal to the text.
bool fake_is (stint_bytes_t bytes, const char *text);

//  Aborts the test if the condition is false.
#define fake_assert(condition) fake_check ((condition), #condition, __LINE__)
void fake_check (bool condition, const char *text, int line);

#endif
