//  charge: takes tokens from a group and a key when tasks begin
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/charge.h"

#include "broker/core/apply/apply.h"
#include "broker/core/state/group_rates.h"

#define LOOKS 2           //  Buckets checked for each start: more than a start can add
#define LOOKS_SWEEP 1024  //  Buckets checked in each sweep
#define LOOKS_FULL 64     //  Buckets checked when the table is full

//  Deletes the token buckets of some keys, continuing where the last call stopped: full
//  buckets, or any bucket.

static void
s_forget (core_t *core, int64_t now, int looks, bool any)
{
    for (; looks > 0 && core->groups.lanes.kept.count > 0; looks--) {
        uint32_t found = groups_look (&core->groups, now, any);
        const lane_keys_t *keys = &core->groups.lanes.keys;
        record_rate_t record = RECORD (RATE, .at = now);
        record.group = keys->pool [found].head.group;
        record.key = key_table_text (&keys->table, found);
        if (found)
            apply_now (core, &record.head);
        if (found && any)
            return;
    }
}

//  Returns true when there is room for the token bucket of a key. When the table of token
//  buckets is full, the bucket of another key is deleted.

static bool
s_room (core_t *core, int64_t now, uint32_t key)
{
    const lanes_t *lanes = &core->groups.lanes;
    if (lanes_find_bucket (lanes, key))
        return true;
    if (lanes->kept.count >= lanes->buckets.capacity)
        s_forget (core, now, LOOKS_FULL, true);
    return lanes->kept.count < lanes->buckets.capacity;
}

void
charge_start (core_t *core, int64_t now, const task_t *task, uint32_t count)
{
    const groups_t *groups = &core->groups;
    const group_t *group = &groups->groups.pool [task->group];
    if (!group->rated)
        return;
    s_forget (core, now, LOOKS, false);
    record_rate_t record = RECORD (RATE, .group = task->group, .at = now);
    uint32_t key = groups_task_key (groups, task);
    rate_limit_t limit = groups_rate (groups, task->group);
    rate_limit_t key_limit = groups_key_rate (groups, task->group);
    if (limit.hourly > 0)
        record.level = rate_level (&group->bucket, limit, now) + count * RATE_TOKEN;
    if (key && key_limit.hourly > 0 && s_room (core, now, key)) {
        const rate_t *bucket = lanes_bucket (&groups->lanes, key);
        record.key = key_table_text (&groups->lanes.keys.table, key);
        record.key_level = rate_level (bucket, key_limit, now) + count * RATE_TOKEN;
    }
    if (record.level > 0 || record.key_level > 0)
        apply_now (core, &record.head);
}

void
charge_sweep (core_t *core, int64_t now)
{
    s_forget (core, now, LOOKS_SWEEP, false);
}
