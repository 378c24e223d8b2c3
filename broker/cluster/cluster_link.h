//  cluster_link: connections to the other brokers of a cluster
//  SPDX-License-Identifier: MPL-2.0
//
//  Carries messages between brokers, and may lose any message: the replicas (replica.h)
//  repeat what is necessary. A broker is identified by the address at which it listens for
//  other brokers. Urgent messages, such as heartbeats and votes, are small and soon
//  outdated; bulk messages carry blocks.

#ifndef BROKER_CLUSTER_LINK_H
#define BROKER_CLUSTER_LINK_H

#include "common/net/stint_key.h"

#define CLUSTER_LINK_FRAMES 1024                      //  Most frames of a message
#define CLUSTER_LINK_WAITING_MAX ((size_t) 16 << 20)  //  Bytes that may wait for a broker
#define CLUSTER_LINK_URGENT_MAX 64                    //  Urgent messages that may wait

typedef struct cluster_link cluster_link_t;

//  Binds `address` ("tcp://HOST:PORT" or "ipc://PATH") for the other brokers. With a key
//  all traffic is encrypted with CURVE, and only peers that have the same secret key are
//  accepted; without a key (null) the address has to be on the loopback or ipc. Copies all.
//  Returns null with one line in `error` and the exit code in `code`: 69 when the address
//  is in use or not on this machine, 78 when it is invalid or not allowed.
cluster_link_t *cluster_link_new (const char *address, const stint_key_t *key, char *error,
                                  size_t error_size, int *code);

//  Lowers the limit of bytes that may wait for a broker below CLUSTER_LINK_WAITING_MAX.
void cluster_link_limit (cluster_link_t *self, uint64_t bytes);

//  Closes all connections, and sets the caller's pointer to null. Messages that were not
//  sent yet are dropped.
void cluster_link_destroy (cluster_link_t **self_p);

//  Sends a message of 1 to CLUSTER_LINK_FRAMES frames to the broker at an address. Bulk
//  messages use a connection of their own, so that urgent messages never wait behind them.
//  Never blocks. Returns false when the message was dropped, because that broker is not
//  connected or too much is waiting for it. The first urgent messages to a broker wait
//  until the connection is established. A single bulk message may exceed the limit of
//  waiting bytes (cluster_link_limit).
bool cluster_link_send (cluster_link_t *self, const char *address, bool bulk,
                        const stint_bytes_t *frames, size_t count);

//  Returns true if the last bulk message to an address was dropped, and would be dropped
//  again. The caller can then skip reading its blocks.
bool cluster_link_is_congested (cluster_link_t *self, const char *address);

//  Notes regularly whether messages to an address arrive. `progress` is any number that
//  changes only if they do. If neither shows that for some seconds, looks up the host name
//  again: an outdated answer may have led to another member, which keeps the connections
//  open. `now` is in milliseconds.
void cluster_link_confirm (cluster_link_t *self, const char *address, int64_t now,
                           bool arrive, uint64_t progress);

//  Returns true when the broker at an address refuses this one, because its key is another
//  one. It takes some attempts to connect to find that out.
bool cluster_link_has_other_key (const cluster_link_t *self, const char *address);

//  Receives the next message, urgent ones first. Returns the number of frames in the
//  message; 0 when no message has arrived. The received frames are valid until the next
//  call.
size_t cluster_link_receive (cluster_link_t *self, const stint_bytes_t **frames);

//  Returns a descriptor that is readable when a message may have arrived. When the
//  descriptor is readable, call cluster_link_receive until it returns 0, before waiting for
//  the descriptor again.
int cluster_link_fd (const cluster_link_t *self);

#endif
