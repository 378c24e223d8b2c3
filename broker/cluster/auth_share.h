//  auth_share: keeps the folders of keys the same at all brokers of a cluster
//  SPDX-License-Identifier: MPL-2.0
//
//  On each machine, the folder is the interface to the keys: commands and people change its
//  files. A broker that finds a change offers it to the leader. The leader decides
//  (core_access.h), and each broker then changes its own folder as the table of keys says
//  (access.h). So each broker checks clients with the files of its own folder, whether it
//  leads, restarts, or leaves the cluster.
//
//  If two machines change a key, the later change counts. A revoked key pair stays revoked:
//  its file is renamed from NAME.key to NAME.revoked, whatever the folder had before.

#ifndef BROKER_AUTH_SHARE_H
#define BROKER_AUTH_SHARE_H

#include "broker/core/state/access.h"

typedef struct auth_share auth_share_t;

//  Receives a change that the table lacks. The record is valid during the call.
typedef void (auth_share_offer_fn) (void *argument, const record_access_t *change);

//  Watches a folder of keys.
auth_share_t *auth_share_new (const char *folder);
void auth_share_destroy (auth_share_t **self_p);

//  Compares the folder with the table, if one of them has changed or an offer has not been
//  taken for a while. Changes the files that are outdated, and calls `offer` for each
//  change that the table lacks. `now` is in milliseconds. Returns false when the folder has
//  no key of a broker: then it is not used, and its missing files say nothing.
bool auth_share_turn (auth_share_t *self, int64_t now, const access_t *access,
                      auth_share_offer_fn *offer, void *argument);

//  Returns the number of the last change that the folder has: access.h, `revision`.
uint64_t auth_share_has (const auth_share_t *self);

#endif
