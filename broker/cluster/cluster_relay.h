//  cluster_relay: passes a handover from a standby on to the leader
//  SPDX-License-Identifier: MPL-2.0
//
//  An operator who cannot reach the leader can still move it this way. The leader does not
//  answer; the operator sees the outcome in the query `cluster`.

#ifndef BROKER_CLUSTER_RELAY_H
#define BROKER_CLUSTER_RELAY_H

#include "broker/cluster/cluster.h"

//  Asks the leader to let the member with an address lead. Returns null, or why not.
const char *cluster_relay_handover (cluster_t *self, stint_bytes_t address);

//  Takes a message of another broker if it is such a request.
bool cluster_take_handover (cluster_t *self, stint_bytes_t header);

#endif
