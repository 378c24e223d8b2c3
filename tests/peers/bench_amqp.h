//  bench_amqp: a minimal AMQP 0-9-1 client for RabbitMQ
//  SPDX-License-Identifier: MPL-2.0
//
//  One connection has two channels, which the server can process in parallel: AMQP_OUT
//  for publishing and confirmations, and AMQP_IN for consuming. The body of each message
//  is sent in a single frame, so the server's frame_max must be large enough. If the
//  server refuses a request or answers unexpectedly, the process ends by bench_fail.

#ifndef TESTS_BENCH_AMQP_H
#define TESTS_BENCH_AMQP_H

#include "tests/bench/bench_stream.h"

#define AMQP_OUT 1
#define AMQP_IN 2
#define AMQP_HEAD_MAX 512

typedef struct {
    bench_stream_t stream;  //  Connection to the server
    double patient;         //  Time until which refusals are retried, on the monotonic
                            //  clock
} bench_amqp_t;

//  A received message of the consumed queue, or a confirmation of published messages. The
//  bytes of a message are valid until the next message is read.

typedef struct {
    bool confirms;        //  Confirmation of published messages, whose tags count from 1
    bool multiple;        //  All earlier messages are confirmed, too
    uint64_t tag;         //  Tag of the message
    const uint8_t *data;  //  Body of a received message
    size_t size;          //  Size of the body
} amqp_message_t;

//  The bytes that precede the body of a message. They are created once for all messages
//  of the same size.

typedef struct {
    uint8_t data [AMQP_HEAD_MAX];
    size_t size;
} amqp_head_t;

//  Connects as the default user "guest", and opens both channels. Retries while the
//  server refuses the connection and, unless `queue` is null, until this queue exists.
void bench_amqp_open (bench_amqp_t *self, const bench_t *bench, const char *queue);

//  Enables confirmations of published messages.
void bench_amqp_confirm (bench_amqp_t *self);

//  Declares a queue: a durable quorum queue, or a classic queue in memory.
void bench_amqp_declare (bench_amqp_t *self, const char *queue, bool quorum);

//  Subscribes to a queue, with the given limit of unacknowledged messages.
void bench_amqp_consume (bench_amqp_t *self, const char *queue, uint32_t prefetch);

//  Creates the head of messages for a queue with bodies of the given size; `durable` makes
//  the messages persistent.
void bench_amqp_head (amqp_head_t *head, const char *queue, size_t body, bool durable);

//  Queues a message, and returns the place where the caller must write its body.
uint8_t *bench_amqp_publish (bench_amqp_t *self, const amqp_head_t *head, size_t body);

//  Queues an acknowledgement of the message with the given tag, and of all earlier ones if
//  `multiple`.
void bench_amqp_acknowledge (bench_amqp_t *self, uint64_t tag, bool multiple);

//  Takes the next received message. Returns false if no complete message has arrived.
bool bench_amqp_next (bench_amqp_t *self, amqp_message_t *message);

//  Sends all queued data, and waits for the next message.
void bench_amqp_wait (bench_amqp_t *self, amqp_message_t *message);

#endif
