//  core_access: the leader's decisions about the keys that all brokers of a cluster accept
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_CORE_ACCESS_H
#define BROKER_CORE_ACCESS_H

#include "broker/core/state/access.h"
#include "broker/core/state/state_limits.h"

//  Returns the keys of the cluster, as of the last record.
const access_t *core_access (const core_t *core);

//  Handles a change of a key that a broker has found in its folder: writes the records that
//  make it valid for all brokers, unless the table has it or a newer file of the key. A key
//  pair that loses its validity is revoked. Does nothing while the cluster has a broker
//  that cannot read the records.
void core_offer_access (core_t *core, int64_t now, const record_access_t *offer);

//  Forgets all valid keys after a restore: a backup may have keys that were revoked later,
//  so the files in the folder decide. Halves that the backup knows as revoked remain so.
void core_forget_access (core_t *core);

#endif
