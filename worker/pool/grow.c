//  grow: decides how many workers a pool starts
//  SPDX-License-Identifier: MPL-2.0

#include "worker/pool/grow.h"
#include <assert.h>

uint32_t
grow_target (const grow_limits_t *limits, const grow_view_t *view)
{
    assert (limits->slots > 0 && limits->least <= limits->most);
    uint64_t missing = view->wanted > view->others ? view->wanted - view->others : 0;
    uint64_t target = missing / limits->slots + (missing % limits->slots ? 1 : 0);
    if (target < limits->least)
        return limits->least;
    return target < limits->most ? (uint32_t) target : limits->most;
}

uint32_t
grow_by (const grow_limits_t *limits, const grow_view_t *view, grow_pace_t *pace,
         int64_t now)
{
    if (!pace->begun || now - pace->since >= GROW_PACE_MS)
        *pace = (grow_pace_t){.begun = true, .since = now, .members = view->members};

    uint32_t target = grow_target (limits, view);
    uint32_t twice = pace->members ? 2 * pace->members : 1;
    if (target > twice)
        target = twice > limits->least ? twice : limits->least;
    return target > view->members ? target - view->members : 0;
}
