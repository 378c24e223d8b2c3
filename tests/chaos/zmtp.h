//  zmtp: a minimal implementation of ZMTP 3.0, for behaviour that libzmq does not allow
//  SPDX-License-Identifier: MPL-2.0
//
//  A DEALER socket without security, over ipc or tcp (ZeroMQ RFC 23). The socket never
//  blocks and needs only one file descriptor, so that one thread can simulate ten
//  thousand clients or workers. It can also misbehave: send nothing, never read, or start
//  a message without ending it.

#ifndef TESTS_ZMTP_H
#define TESTS_ZMTP_H

#include "common/stint.h"

#define ZMTP_FRAMES 64  //  Most frames of a received message

typedef struct {
    int file;                            //  Descriptor of the socket; -1: closed
    bool greeted;                        //  The peer's greeting has arrived
    bool ready;                          //  The peer's READY has arrived: messages can be
                                         //  sent
    size_t early;                        //  Bytes in `out` that may be sent before
    uint8_t *in;                         //  Received bytes
    size_t in_size;                      //  Number of bytes in `in`
    size_t in_room;                      //  Size of the buffer `in`
    size_t taken;                        //  Bytes at the start of `in` that were processed
    uint8_t *out;                        //  Bytes to send
    size_t out_size;                     //  Number of bytes in `out`
    size_t out_room;                     //  Size of the buffer `out`
    stint_bytes_t frames [ZMTP_FRAMES];  //  Frames of the last message
    size_t frame_count;                  //  Number of frames
} zmtp_t;

//  Initializes a connection object, which is not connected yet.
void zmtp_init (zmtp_t *self);

//  Starts to connect to ipc://PATH or tcp://ADDRESS:PORT. Returns 0, or -1 with errno set
//  and no open socket: ECONNREFUSED, ENOENT, EAGAIN (ipc: the backlog is full), EMFILE.
int zmtp_connect (zmtp_t *self, const char *endpoint);

//  Queues the greeting and the READY command of ZMTP for sending. Frames that are queued
//  after them are sent when the other side is ready.
void zmtp_greet (zmtp_t *self);

//  Closes the socket, and discards all queued and received data.
void zmtp_close (zmtp_t *self);

//  Closes the socket, and frees the memory of the connection object.
void zmtp_clear (zmtp_t *self);

//  Queues a copy of a message frame for sending.
void zmtp_send (zmtp_t *self, stint_bytes_t frame, bool more);

//  Sends as much queued data as possible. Returns 0, or -1 if the connection has ended.
int zmtp_flush (zmtp_t *self);

//  Returns the number of bytes that are queued and not sent yet.
size_t zmtp_waiting (const zmtp_t *self);

//  Reads the data that has arrived, without waiting. Returns 0, or -1 if the connection
//  has ended.
int zmtp_read (zmtp_t *self);

//  Takes the next received message, whose `frames` are valid until the next call of
//  zmtp_read. Returns false if no complete message has arrived yet. If the message has
//  more frames than `frames` can hold, the rest is discarded.
bool zmtp_next (zmtp_t *self);

#endif
