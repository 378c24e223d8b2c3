//  cluster_keys: shares the keys of clients between the brokers of a cluster
//  SPDX-License-Identifier: MPL-2.0
//
//  A standby sends the changes in its folder of keys to the leader, again and again until
//  the table of keys has them. The leader writes them into the journal. Every broker tells
//  the others in its hellos which changes its own folder has.

#ifndef BROKER_CLUSTER_KEYS_H
#define BROKER_CLUSTER_KEYS_H

#include "broker/cluster/cluster.h"

typedef struct cluster_keys cluster_keys_t;

//  Watches a folder of keys; null: the brokers use no keys.
cluster_keys_t *cluster_keys_new (const char *folder);
void cluster_keys_destroy (cluster_keys_t **self_p);

//  Returns the number of the last change that the folder has.
uint64_t cluster_keys_has (const cluster_keys_t *self);

//  Takes a message of another broker if it is a change of a key.
bool cluster_take_key (cluster_t *cluster, stint_bytes_t header);

//  Makes the folder and the table of keys in this core the same, as far as this broker can.
//  `now` is the time of the core if this broker serves; a standby passes 0.
void cluster_share_keys (cluster_t *cluster, core_t *core, int64_t now);

#endif
