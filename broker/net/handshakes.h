//  handshakes: queues tcp connections until their handshakes may begin
//  SPDX-License-Identifier: MPL-2.0
//
//  During a handshake the broker does not know the peer yet. A handshake takes a third of a
//  millisecond of the broker's time, and libzmq begins all handshakes at once. So this
//  module accepts tcp connections itself and passes them to libzmq one by one: one for each
//  handshake that was completed, and in addition a limited number per second, because a
//  peer need not complete its handshake. Limiting the handshakes leaves processor time for
//  peers that are already connected.
//
//  Each source address has a queue of waiting connections, and the queues take turns
//  (Nagle, RFC 970; hashed as in McKenney, Stochastic Fairness Queueing, 1990), so that an
//  address with very many connections does not delay others. Each queue of waiting
//  connections is LIFO: a peer that has waited for long has probably given up (Maurer, Fail
//  at Scale, 2015).
//
//  libzmq listens on a descriptor of this module (ZMQ_USE_FD). This descriptor is readable
//  when a connection may begin its handshake. libc_accept.c redirects libzmq's accept () to
//  handshakes_next.
//
//  Measured with 8000 connections that begin a handshake and stay silent, on two cores:
//  with this queue, a ping of a connected tcp client takes 2 to 5 ms. Without it, 2000
//  pings were not complete after half a minute, and neither four I/O threads nor a
//  ZMQ_HANDSHAKE_IVL of one second changed that; a ZMQ_BACKLOG of 16 helped only at times.
//  A proxy in front of libzmq could do without a replaced accept (), but each ping took
//  0.33 ms instead of 0.19, and each connection three descriptors.

#ifndef BROKER_HANDSHAKES_H
#define BROKER_HANDSHAKES_H

#include <stdint.h>

#define HANDSHAKES_PACE 100      //  Handshakes a second that begin in any case
#define HANDSHAKES_BURST 128     //  Handshakes that begin at once
#define HANDSHAKES_CROWD 256     //  Waiting connections at which the log has a warning
#define HANDSHAKES_MAX 16384     //  Most waiting connections; fewer with few open files
#define HANDSHAKES_BACKLOG 4096  //  Most connections that the kernel queues

typedef struct handshakes handshakes_t;

//  Listens on a tcp endpoint, and writes that endpoint with its actual port into `bound`,
//  of at least 256 bytes. The salt must be random, so that no peer can choose with whom it
//  shares a queue. Returns null with errno, or with a text in `why` when the host has no
//  address.
handshakes_t *handshakes_new (const char *endpoint, uint64_t salt, char *bound,
                              const char **why);

//  Closes the waiting connections, and sets the caller's pointer to null. Call it after
//  libzmq's context has ended, because libzmq closes the descriptor itself.
void handshakes_destroy (handshakes_t **self_p);

//  Returns the descriptor on which libzmq listens.
int handshakes_file (const handshakes_t *self);

//  Returns the handshakes_t with this descriptor, or null for an ordinary socket.
handshakes_t *handshakes_at (int file);

//  Notes that `count` handshakes were completed, so that as many waiting connections may
//  begin theirs. For any thread.
void handshakes_note_entered (handshakes_t *self, uint32_t count);

//  Returns the next connection that may begin its handshake, or -1 with EAGAIN when no
//  connection may. The caller closes it. The descriptor of handshakes_file is readable
//  while a connection may begin. Must not be called by two threads at a time.
int handshakes_next (handshakes_t *self);

#endif
