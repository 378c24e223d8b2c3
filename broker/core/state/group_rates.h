//  group_rates: the token buckets of groups and of their keys
//  SPDX-License-Identifier: MPL-2.0
//
//  Tasks that begin take tokens from the token buckets of their group and their key. A
//  RECORD_RATE stores the new levels of both buckets. So the replay of the journal does not
//  depend on settings, and no token is given out twice after a restart. A group or key
//  without a token is called dry: its tasks cannot start, and it waits in a heap for the
//  time of its next token. A key without tasks keeps its bucket until the bucket is full
//  again. When a new group gets the slot of a deleted one, it inherits the buckets of keys
//  with the same text.

#ifndef BROKER_GROUP_RATES_H
#define BROKER_GROUP_RATES_H

#include "broker/core/state/group_lanes.h"

//  Return the rate limits of a group, and of each of its keys.
rate_limit_t groups_rate (const groups_t *self, uint32_t slot);
rate_limit_t groups_key_rate (const groups_t *self, uint32_t slot);

//  Returns how many tasks of a lane (queue of one key and priority) the rate limits allow
//  to start now; UINT64_MAX without a rate limit.
uint64_t groups_tokens (const groups_t *self, uint32_t lane, int64_t now);

//  Compute when a token bucket gets its next token. groups_renew_rates updates a group and
//  its keys with tasks, after their settings have changed; groups_renew_rated updates a
//  group after its own settings have changed; groups_renew_group and groups_renew_key
//  update one bucket, which the key must have. An empty bucket counts as empty until
//  groups_wake finds that the time of its next token has come.
void groups_renew_rates (groups_t *self, uint32_t slot);
void groups_renew_rated (groups_t *self, uint32_t slot);
void groups_renew_group (groups_t *self, uint32_t slot);
void groups_renew_key (groups_t *self, uint32_t key);

//  Lets groups and keys start tasks again whose token buckets have got their next token.
//  Returns true when more groups or keys have got a token.
bool groups_wake (groups_t *self, int64_t now);

//  Returns when the next token of an empty bucket comes, or INT64_MAX.
int64_t groups_wake_at (const groups_t *self);

//  Checks the token bucket of one key, and of the next key in the next call. Returns the
//  key when its bucket is full, or, with `any`, when the key has a bucket at all; otherwise
//  0.
uint32_t groups_look (groups_t *self, int64_t now, bool any);

#endif
