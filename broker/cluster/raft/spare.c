//  spare: how many more brokers a cluster may lose
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/spare.h"

//  Returns how many members of `left` this leader hears, and how many of them store its
//  blocks.

static uint32_t
s_heard (const spare_member_t *list, uint32_t count, uint32_t left, uint32_t leader,
         uint32_t *storing)
{
    uint32_t heard = 0;
    *storing = 0;
    for (uint32_t index = 0; index < count; index++) {
        const spare_member_t *member = &list [index];
        if (!(left & list [leader].hears & 1u << index) || !member->votes || !member->runs)
            continue;
        heard++;
        *storing += member->able && member->hears >> leader & 1;
    }
    return heard;
}

bool
spare_goes_on (const spare_member_t *list, uint32_t count, uint32_t left)
{
    uint32_t voters = 0, leaders = 0, storing;
    for (uint32_t index = 0; index < count; index++)
        voters += list [index].votes;
    for (uint32_t leader = 0; leader < count; leader++) {
        //  A leader that cannot store blocks lets another one lead
        if (!(left >> leader & 1) || !list [leader].votes || !list [leader].able
            || s_heard (list, count, left, leader, &storing) <= voters / 2)
            continue;
        if (storing <= voters / 2)
            return false;
        leaders++;
    }
    return leaders > 0;
}

//  Returns the members of `among` that exchange messages with a majority of all voters
//  within `among`.

static uint32_t
s_linked (const spare_member_t *list, uint32_t count, uint32_t among)
{
    uint32_t voters = 0, linked = 0;
    for (uint32_t index = 0; index < count; index++) {
        voters += list [index].votes;
        among &= list [index].votes && list [index].runs ? ~0U : ~(1u << index);
    }
    for (uint32_t one = 0; one < count; one++) {
        uint32_t votes = 0;
        for (uint32_t other = 0; other < count; other++) {
            bool hears = among & list [one].hears & (1u << other);
            bool is_heard = list [other].hears & (1u << one);
            votes += hears && is_heard;
        }
        linked |= (uint32_t) (votes > voters / 2) << one;
    }
    return linked & among;
}

//  A member that cannot win an election may have the longest log, and then refuses its vote
//  to all others. So the candidates need a majority among themselves.

bool
spare_recovers (const spare_member_t *list, uint32_t count, uint32_t left)
{
    uint32_t candidates = s_linked (list, count, left);
    return candidates && s_linked (list, count, candidates) == candidates
           && spare_goes_on (list, count, left);
}

uint32_t
spare_count (const spare_member_t *list, uint32_t count)
{
    const uint32_t all = (1u << count) - 1;
    uint32_t least = count;  //  Members whose loss stops the cluster
    for (uint32_t lost = 0; lost <= all; lost++) {
        uint32_t size = 0;
        for (uint32_t rest = lost; rest; rest &= rest - 1)
            size++;
        if (size < least && !spare_recovers (list, count, all & ~lost))
            least = size;
    }
    return least > 0 ? least - 1 : 0;
}
