//  victim: chooses the group that loses an ended task at a limit of the whole broker
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/victim.h"

#define GROUPS_PER_EVICTION 8  //  Groups that are measured for each eviction, on average
#define USE_MAX ((uint64_t) 1 << 62)  //  More than any group can use

static uint32_t
s_group (uint32_t rank)
{
    return rank / 2;
}

static bool
s_is_dead (uint32_t rank)
{
    return rank % 2 == 1;
}

static uint64_t
s_key (const core_t *core, ranking_by_t by, uint32_t rank)
{
    const group_t *group = row_group (core, s_group (rank));
    uint64_t use = group_ended (group);
    if (by == RANKING_BYTES)
        use = use * JOURNAL_OVERHEAD + group->bytes - group->unfinished_bytes;
    if (by == RANKING_DETAILS)
        use = group->ends.detail_bytes;
    return (s_is_dead (rank) ? 2 * USE_MAX : USE_MAX) - use;
}

static void
s_add (core_t *core, ranking_by_t by, uint32_t rank)
{
    ranking_t *self = &core->rankings [by];
    self->ranks [rank].key = s_key (core, by, rank);
    rank_heap_push (&self->heap, self->ranks, rank);
}

static void
s_measure_all (core_t *core, int64_t now, ranking_by_t by)
{
    ranking_t *self = &core->rankings [by];
    uint32_t groups = core->groups.groups.used;
    self->ranks = stint_resize (self->ranks, 2 * ((size_t) groups + 1) * sizeof (rank_t));
    self->heap.count = 0;
    self->ranked_at = now;
    self->left = groups / GROUPS_PER_EVICTION;
    for (uint32_t slot = 1; slot <= groups; slot++) {
        const group_t *group = row_group (core, slot);
        if (group_ended (group) > group->counts [STINT_DEAD])
            s_add (core, by, 2 * slot);
        if (group->counts [STINT_DEAD] > 0 && by != RANKING_DETAILS)
            s_add (core, by, 2 * slot + 1);
    }
}

//  Returns true if the groups must be measured again. Before a dead task goes or the search
//  fails, a group that had nothing to give earlier gets another chance.

static bool
s_is_outdated (const ranking_t *self, int64_t now)
{
    bool is_last_resort = self->heap.count == 0 || s_is_dead (self->heap.slots [0]);
    return now >= self->ranked_at + (is_last_resort ? 1 : CORE_SWEEP_MS);
}

uint32_t
victim_choose (core_t *core, int64_t now, ranking_by_t by, victim_find_fn *find)
{
    ranking_t *self = &core->rankings [by];
    if (self->left == 0)
        s_measure_all (core, now, by);
    for (;;) {
        if (s_is_outdated (self, now))
            s_measure_all (core, now, by);
        if (self->heap.count == 0)
            return 0;
        uint32_t rank = self->heap.slots [0];
        bool has_changed = self->ranks [rank].key != s_key (core, by, rank);
        uint32_t task =
            has_changed ? 0 : find (core, now, s_group (rank), s_is_dead (rank));
        if (task) {
            self->left -= self->left > 0;
            return task;
        }
        rank_heap_remove (&self->heap, self->ranks, rank);
        if (has_changed)
            s_add (core, by, rank);
    }
}
