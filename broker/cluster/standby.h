//  standby: tells clients and workers that this broker does not lead its cluster
//  SPDX-License-Identifier: MPL-2.0
//
//  A broker that follows listens at the endpoints at which it will serve. It answers each
//  message with BYE, so that the peer turns to the next broker of its list at once, and can
//  say why no broker serves it. If it is ready, it also answers an operator who cannot
//  reach the leader, and asks any member for the state of the cluster or for a handover.

#ifndef BROKER_STANDBY_H
#define BROKER_STANDBY_H

#include "broker/cluster/cluster.h"
#include "broker/net/listen_all.h"

typedef struct standby standby_t;

//  Listens, and watches control_fd as well. Returns null with one line in `error` and an
//  exit code.
standby_t *standby_new (const listen_options_t *options, int control_fd, char *error,
                        size_t error_size, int *code);

//  Closes all connections, and sets the caller's pointer to null.
void standby_destroy (standby_t **self_p);

//  Returns a descriptor that is readable when standby_answer has to be called, or
//  control_fd is readable.
int standby_fd (const standby_t *self);

//  Answers all messages that have arrived: this broker is a standby. `why` says for people
//  why it is not ready, or is null if it is. `cluster` is null while the broker starts.
void standby_answer (standby_t *self, const char *why, cluster_t *cluster);

#endif
