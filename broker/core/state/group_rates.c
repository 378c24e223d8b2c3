//  group_rates: the token buckets of groups and of their keys
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/group_rates.h"

#include "broker/core/state/group_prefers.h"

rate_limit_t
groups_rate (const groups_t *self, uint32_t slot)
{
    return rate_limit (GROUPS_SETTING (self, slot, rate),
                       GROUPS_SETTING (self, slot, burst));
}

rate_limit_t
groups_key_rate (const groups_t *self, uint32_t slot)
{
    return rate_limit (GROUPS_SETTING (self, slot, key_rate),
                       GROUPS_SETTING (self, slot, key_burst));
}

uint64_t
groups_tokens (const groups_t *self, uint32_t lane, int64_t now)
{
    uint32_t slot = self->lanes.lanes.pool [lane].group;
    uint32_t key = self->lanes.lanes.pool [lane].key;
    const group_t *group = &self->groups.pool [slot];
    if (!group->rated)
        return UINT64_MAX;
    uint64_t tokens = rate_tokens (&group->bucket, groups_rate (self, slot), now);
    if (!key)
        return tokens;
    uint64_t of_key =
        rate_tokens (lanes_bucket (&self->lanes, key), groups_key_rate (self, slot), now);
    return of_key < tokens ? of_key : tokens;
}

void
groups_renew_group (groups_t *self, uint32_t slot)
{
    group_t *pool = self->groups.pool;
    rate_t *bucket = &pool [slot].bucket;
    if (bucket->dry)
        group_dry_remove (&self->dry, pool, slot);
    bucket->wake = rate_next (bucket, groups_rate (self, slot));
    bucket->dry = bucket->wake > bucket->at;
    if (bucket->dry)
        group_dry_push (&self->dry, pool, slot);
    groups_update (self, slot);
}

void
groups_renew_key (groups_t *self, uint32_t key)
{
    lane_bucket_t *pool = self->lanes.buckets.pool;
    uint32_t slot = lanes_find_bucket (&self->lanes, key);
    uint32_t group = self->lanes.keys.pool [key].head.group;
    rate_t *bucket = &pool [slot].bucket;
    bool was_dry = bucket->dry;
    assert (slot);
    if (was_dry)
        lane_bucket_dry_remove (&self->dry_keys, pool, slot);
    bucket->wake = rate_next (bucket, groups_key_rate (self, group));
    bucket->dry = bucket->wake > bucket->at;
    if (bucket->dry)
        lane_bucket_dry_push (&self->dry_keys, pool, slot);
    else if (was_dry)
        groups_rest_no_more (self);
    groups_update_key (self, key);
}

void
groups_renew_rated (groups_t *self, uint32_t slot)
{
    self->groups.pool [slot].rated =
        groups_rate (self, slot).hourly > 0 || groups_key_rate (self, slot).hourly > 0;
    groups_renew_group (self, slot);
}

void
groups_renew_rates (groups_t *self, uint32_t slot)
{
    const group_t *group = &self->groups.pool [slot];
    const lane_t *pool = self->lanes.lanes.pool;
    groups_renew_rated (self, slot);
    for (uint32_t lane = group->lanes.all.head; lane; lane = pool [lane].group_node.next) {
        uint32_t key = pool [lane].key;
        if (lanes_find_bucket (&self->lanes, key))
            groups_renew_key (self, key);
    }
}

static bool
s_wake_group (groups_t *self, int64_t now)
{
    group_t *pool = self->groups.pool;
    uint32_t slot = self->dry.count > 0 ? self->dry.slots [0] : 0;
    if (!slot || pool [slot].bucket.wake > now)
        return false;
    group_dry_remove (&self->dry, pool, slot);
    pool [slot].bucket.dry = false;
    groups_update (self, slot);
    return true;
}

static bool
s_wake_key (groups_t *self, int64_t now)
{
    lane_bucket_t *pool = self->lanes.buckets.pool;
    uint32_t slot = self->dry_keys.count > 0 ? self->dry_keys.slots [0] : 0;
    if (!slot || pool [slot].bucket.wake > now)
        return false;
    lane_bucket_dry_remove (&self->dry_keys, pool, slot);
    pool [slot].bucket.dry = false;
    groups_update_key (self, (uint32_t) pool [slot].key);
    groups_rest_no_more (self);
    return true;
}

bool
groups_wake (groups_t *self, int64_t now)
{
    for (int count = 0; count < 1024; count++) {
        bool group = s_wake_group (self, now);
        bool key = s_wake_key (self, now);
        if (!group && !key)
            return false;
    }
    return true;
}

int64_t
groups_wake_at (const groups_t *self)
{
    int64_t at = INT64_MAX;
    if (self->dry.count > 0)
        at = self->groups.pool [self->dry.slots [0]].bucket.wake;
    if (self->dry_keys.count > 0) {
        int64_t key = self->lanes.buckets.pool [self->dry_keys.slots [0]].bucket.wake;
        at = key < at ? key : at;
    }
    return at;
}

uint32_t
groups_look (groups_t *self, int64_t now, bool any)
{
    const lanes_t *lanes = &self->lanes;
    if (lanes->kept.count == 0)
        return 0;
    self->hand = self->hand % lanes->buckets.used + 1;
    const lane_bucket_t *row = &lanes->buckets.pool [self->hand];
    rate_limit_t limit = groups_key_rate (self, lanes->keys.pool [row->key].head.group);
    return any || rate_level (&row->bucket, limit, now) == 0 ? (uint32_t) row->key : 0;
}
