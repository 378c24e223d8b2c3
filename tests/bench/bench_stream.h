//  bench_stream: a buffered connection for the clients of measured systems
//  SPDX-License-Identifier: MPL-2.0
//
//  A buffered connection over a unix socket, or over TCP to 127.0.0.1. Data to send is
//  queued until the next flush, so that few system calls are needed. Incoming data is
//  read in large blocks into a buffer, from which the caller takes it. Functions that
//  wait do so for at most BENCH_PATIENCE_MS; a connection that is silent for longer or
//  has ended ends the process by bench_fail. A server with many connections uses only the
//  two functions that never wait.
//
//  Returned bytes are in the receive buffer of the stream. They are valid until the next
//  call that may read: flush, fill, need, take, line and read.

#ifndef TESTS_BENCH_STREAM_H
#define TESTS_BENCH_STREAM_H

#include "tests/bench/bench.h"

typedef struct {
    uint8_t *data;  //  Memory, grown as needed; null before the first use
    size_t at;      //  Processed bytes at the beginning
    size_t end;     //  End of the data
    size_t room;    //  Size of the memory
} bench_buffer_t;

typedef struct bench_tls bench_tls_t;

typedef struct {
    bench_tls_t *tls;    //  Encrypts the connection; or null
    int file;            //  Socket
    bench_buffer_t in;   //  Received data that was not taken
    bench_buffer_t out;  //  Queued data that was not sent
    const bench_tally_t
        *tally;  //  Optional, of a client: tells the number of missing results in errors
} bench_stream_t;

//  Connects to a unix socket, or to a port of 127.0.0.1 if port is not 0; retries until the
//  server listens. Overwrites the stream.
void bench_stream_connect (bench_stream_t *self, const char *path, uint16_t port);

//  Connects to bench->port, or else to bench->socket. With bench->key it uses TLS.
void bench_stream_open (bench_stream_t *self, const bench_t *bench);

//  Creates a stream for a connected socket. The socket is closed when the stream is
//  destroyed.
void bench_stream_adopt (bench_stream_t *self, int file);

//  Closes the socket, and frees the memory.
void bench_stream_close (bench_stream_t *self);

//  Reserves the given number of bytes at the end of the queued data, and returns a
//  pointer to them. The caller must write these bytes before the next call.
uint8_t *bench_stream_room (bench_stream_t *self, size_t size);

//  Queues a copy of the bytes.
void bench_stream_add (bench_stream_t *self, const void *data, size_t size);

//  Queues a text of up to 511 bytes with the arguments of printf, without its final null.
void bench_stream_print (bench_stream_t *self, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

//  Sends all queued data. Also reads incoming data meanwhile, because two sides that only
//  send to each other would block forever.
void bench_stream_flush (bench_stream_t *self);

//  Waits for at least one more byte.
void bench_stream_fill (bench_stream_t *self);

//  Waits until the given number of bytes can be taken.
void bench_stream_need (bench_stream_t *self, size_t size);

//  Returns the received data that the caller has not taken yet, without waiting.
stint_bytes_t bench_stream_peek (const bench_stream_t *self);

//  Waits for the given number of bytes, and takes them.
const uint8_t *bench_stream_take (bench_stream_t *self, size_t size);

//  Waits for a line, takes it from the received data, and returns it as a text without
//  its CR LF.
stint_bytes_t bench_stream_line (bench_stream_t *self);

//  Reads the available data once, without waiting. Returns false if the connection has
//  ended.
bool bench_stream_read (bench_stream_t *self);

//  Sends as much as possible without waiting. Returns false if the connection has ended.
bool bench_stream_write (bench_stream_t *self);

//  Returns how many tasks to push at a time, so that they need one system call and the
//  window never runs empty: at most 256, a quarter of the window, and 256 KiB; at least 1.
uint32_t bench_stream_chunk (const bench_t *bench);

//  TLS for a connected socket (tests/peers/bench_tls.c), which is linked only into
//  bench_peers, and lasts until the process ends. Both sides have the key and certificate
//  in the file `pem`. Receiving and sending work like recv and send; sending never waits.
bench_tls_t *bench_tls_new (int file, const char *pem) __attribute__ ((weak));
ssize_t bench_tls_receive (bench_tls_t *self, void *bytes, size_t size, int flags)
    __attribute__ ((weak));
ssize_t bench_tls_send (bench_tls_t *self, const void *bytes, size_t size)
    __attribute__ ((weak));

#endif
