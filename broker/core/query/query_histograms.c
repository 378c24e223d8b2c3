//  query_histograms: writes how long tasks wait and run, and commits take, for QUERY
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/query_inside.h"

#include "broker/core/policy/permission.h"

static void
s_bounds (stint_writer_t *out, const char *name, const uint64_t *bounds)
{
    stint_write_text (out, name);
    stint_write_array (out, HISTOGRAM_BOUNDS);
    for (uint32_t index = 0; index < HISTOGRAM_BOUNDS; index++)
        stint_write_number (out, bounds [index]);
}

static void
s_counts (stint_writer_t *out, const char *name, const char *sum,
          const histogram_t *histogram)
{
    stint_write_text (out, name);
    stint_write_array (out, HISTOGRAM_BOUNDS + 1);
    for (uint32_t range = 0; range <= HISTOGRAM_BOUNDS; range++)
        stint_write_number (out, histogram->counts [range]);
    query_number (out, sum, histogram->sum);
}

//  Returns true when a histogram has counted anything.

static bool
s_any (const histogram_t *histogram)
{
    uint64_t count = 0;
    for (uint32_t range = 0; range <= HISTOGRAM_BOUNDS; range++)
        count += histogram->counts [range];
    return count > 0;
}

static uint32_t
s_group (core_t *core, const group_t *group)
{
    stint_writer_t *out = &core->state;
    if (!s_any (&group->waited) && !s_any (&group->ran))
        return 0;
    stint_write_map (out, 5);
    query_text (out, "group", group->name);
    s_counts (out, "waited", "waited_sum", &group->waited);
    s_counts (out, "ran", "ran_sum", &group->ran);
    return 1;
}

//  Lists groups in the order of their slots, beginning after slot `a`. Groups whose tasks
//  have not started since the broker did are omitted.

void
query_histograms (core_t *core, uint32_t group, const stint_message_t *message)
{
    const group_pool_t *groups = &core->groups.groups;
    stint_writer_t *out = &core->state;
    stint_write_map (out, 8);
    query_number (out, "epoch", core->epoch);
    s_bounds (out, "synced_bounds", histogram_of_commits.bounds);
    s_counts (out, "synced", "synced_sum", &core->disk.commits);
    s_bounds (out, "bounds", histogram_of_tasks.bounds);
    query_rows_t rows = query_open (out, "groups", message->after, groups->used);
    for (uint32_t slot; (slot = query_next (&rows));) {
        if (groups->pool [slot].used && (!group || slot == group)
            && permission_sees (core, slot))
            rows.count += s_group (core, &groups->pool [slot]);
    }
    query_close (&rows);
}
