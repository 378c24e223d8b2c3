//  pools/query: writes the launches of a pool, and the plan that the pool asks for
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/permission.h"
#include "broker/core/pools/policy.h"
#include "broker/core/pools/policy_demand.h"
#include "broker/core/query/fields_lists.h"
#include "broker/core/query/query_inside.h"
#include "common/net/stint_peer.h"

static void
s_launches (const pool_row_t *pool, int64_t now, stint_writer_t *out)
{
    uint32_t count = 0;
    size_t list = stint_write_array_open (out);
    for (uint32_t place = 0; place < pool->report.places; place++) {
        if (pool->report.states [place] == STINT_LAUNCH_GONE)
            continue;
        size_t map = stint_write_map_open (out);
        query_number (out, FIELD_NUMBER, place + 1);
        query_text (out, FIELD_STATE, stint_launch_name (pool->report.states [place]));
        query_number (out, FIELD_SINCE, query_span (pool->since [place], now));
        stint_write_map_close (out, map);
        count++;
    }
    stint_write_array_close (out, list, count);
}

void
query_pool (core_t *core, const pool_row_t *pool, int64_t now)
{
    stint_writer_t *out = &core->state;
    QUERY_WRITE (FIELDS_OF_POOL)
}

static void
s_places (const core_t *core, const pool_row_t *pool, stint_writer_t *out)
{
    stint_place_claim_t claims [STINT_PLACES_MAX];
    pool_claims (core, pool, claims);
    uint32_t count = STINT_PLACES_MAX;
    while (count > 0 && !claims [count - 1] && !pool->arrived [count - 1])
        count--;
    stint_write_array (out, count);
    for (uint32_t place = 0; place < count; place++) {
        stint_write_array (out, 3);
        stint_write_number (out, claims [place]);
        stint_write_number (out, pool->arrived [place]);
        stint_write_number (out, pool->left [place]);
    }
}

//  Returns true if another pool of this name has registered, and not reported yet.

static bool
s_lacks_report (const core_t *core, const pool_row_t *pool)
{
    for (uint32_t slot = core->sessions.starters.head; slot;
         slot = row_session (core, slot)->starter_node.next) {
        const session_t *session = row_session (core, slot);
        if (!session->pool && strcmp (session->name, pool->name) == 0)
            return true;
    }
    return false;
}

static bool
s_recovers (const core_t *core, const pool_row_t *pool, int64_t now)
{
    return now - core->started_at < STINT_RECONNECTED_MS
           && (core->roster.awaited > 0 || core->pools.missed
               || s_lacks_report (core, pool));
}

void
query_plan (core_t *core, const right_t *asker, uint64_t worker, int64_t now)
{
    stint_writer_t *out = &core->state;
    const pool_row_t *pool = pools_find (&core->pools, worker);
    if (pool && pool->session
        && permission_sees_name (asker, stint_bytes_of (pool->group))) {
        QUERY_WRITE (FIELDS_OF_PLAN)
    }
    else if (pool || core->pools.count < POOLS_MAX)
        query_number (out, FIELD_REPORT, 0);  //  The report is still on its way
}
