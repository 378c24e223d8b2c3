//  pools/policy: takes the reports of pools, and keeps pools of one name from fighting
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/pools/policy.h"

#include "broker/core/history/policy_messages.h"

#define IN_FLIGHT_MS 1000  //  A worker's last message may follow the report of its death

static const char *
s_first_group (const core_t *core, uint32_t session)
{
    return row_group (core, sessions_subscriptions (&core->sessions, session)->group)->name;
}

//  Anybody can choose any name. A name therefore connects a session only with pools and
//  workers whose tasks its key could take anyway.

static bool
s_may_serve (const core_t *core, uint32_t session, const char *group)
{
    const right_t *right = core->rights [session];
    return !right || right_has (right, RIGHT_SERVE, stint_bytes_of (group));
}

static bool
s_is_namesake (const core_t *core, const pool_row_t *pool, const pool_row_t *other)
{
    return other != pool && pool->report.remote && other->report.remote
           && strcmp (pool->name, other->name) == 0
           && (other->session ? s_may_serve (core, other->session, pool->group)
                              : s_may_serve (core, pool->session, other->group));
}

//  Returns the row of a session's pool, which may be left from an earlier session, or null.

static pool_row_t *
s_attach (core_t *core, uint32_t slot)
{
    session_t *session = row_session (core, slot);
    pool_row_t *pool = pools_find (&core->pools, session->worker);
    if (!pool)
        pool = pools_add (&core->pools, session->worker);
    if (!pool)
        return NULL;
    row_session (core, pool->session)->pool = NULL;
    session->pool = pool;
    pool->session = slot;
    memcpy (pool->name, session->name, sizeof pool->name);
    memcpy (pool->group, s_first_group (core, slot), sizeof pool->group);
    return pool;
}

//  Forgets the abandoned launches in the places that a pool has taken over.

static void
s_inherit (core_t *core, const pool_row_t *pool)
{
    for (uint32_t at = core->pools.count; at-- > 0;) {
        pool_row_t *lost = core->pools.rows [at];
        if (lost->session || !s_is_namesake (core, pool, lost))
            continue;
        for (uint32_t place = 0; place < lost->report.places; place++) {
            if (stint_launch_occupies (pool->report.states [place]))
                lost->report.states [place] = STINT_LAUNCH_GONE;
        }
        pools_lose (&core->pools, lost);
    }
}

static void
s_note_death (core_t *core, int64_t now, uint32_t pool, const stint_launch_death_t *death)
{
    uint64_t task = 0;
    for (uint32_t slot = 1; slot <= core->sessions.sessions.used; slot++) {
        session_t *worker = row_session (core, slot);
        if (!worker->held.head || worker->gone || strcmp (worker->name, death->name) != 0
            || pool_saw_death (worker)
            || !s_may_serve (core, pool, s_first_group (core, slot)))
            continue;
        worker->died_at = now;
        worker->exit = death->exit;
        task = row_task (core, worker->held.head)->id;
    }
    history_death (core, now, pool, death, task);
}

static void
s_note_deaths (core_t *core, int64_t now, const pool_row_t *pool,
               const stint_launch_report_t *report)
{
    for (uint32_t at = STINT_DEATHS_MAX; at-- > 0;) {
        if (*report->deaths [at].name && report->died > pool->report.died + at)
            s_note_death (core, now, pool->session, &report->deaths [at]);
    }
}

bool
pool_saw_death (const session_t *worker)
{
    return worker->died_at && worker->heard_at <= worker->died_at + IN_FLIGHT_MS;
}

void
pool_report (core_t *core, int64_t now, uint32_t session, stint_bytes_t map)
{
    stint_launch_report_t report;
    pool_row_t *pool = stint_launch_read (&report, map) ? s_attach (core, session) : NULL;
    if (!pool)
        return;
    bool known = pool->report.slots > 0;  //  After a restart, the states are not news
    if (known)
        s_note_deaths (core, now, pool, &report);
    if (report.failures != pool->report.failures)
        pool->failed_at = now;
    pool->pending = 0;
    for (uint32_t place = 0; place < report.places || place < pool->report.places;
         place++) {
        stint_launch_state_t before = pool->report.states [place];
        pool->pending += stint_launch_is_pending (report.states [place]);
        if (report.states [place] == before)
            continue;
        pool->since [place] = now;
        bool outdated =
            report.states [place] == STINT_LAUNCH_DRAINING && pool->left [place];
        if (known && report.remote && !outdated)
            history_launch (core, now, session, place + 1, before, report.states [place]);
    }
    pool->report = report;
    s_inherit (core, pool);
}

bool
pool_admit (core_t *core, uint32_t session)
{
    const session_t *worker = row_session (core, session);
    bool admitted = true;
    for (uint32_t at = 0; at < core->pools.count; at++) {
        pool_row_t *pool = core->pools.rows [at];
        uint32_t number = stint_launch_place (pool->name, stint_bytes_of (worker->name));
        if (!number || !s_may_serve (core, session, pool->group))
            continue;
        pool->arrived [number - 1] = worker->worker;
        pool->left [number - 1] = false;
        if (pool->session && pool->report.states [number - 1] == STINT_LAUNCH_RECALLED
            && s_may_serve (core, pool->session, s_first_group (core, session)))
            admitted = false;
    }
    return admitted;
}

bool
pool_stands_by (const core_t *core, const pool_row_t *pool)
{
    for (uint32_t at = 0; core->pools.rows [at] != pool; at++) {
        const pool_row_t *older = core->pools.rows [at];
        if (older->session && !older->report.stopping && s_is_namesake (core, pool, older))
            return true;
    }
    return false;
}

void
pool_claims (const core_t *core, const pool_row_t *pool,
             stint_place_claim_t claims [STINT_PLACES_MAX])
{
    memset (claims, 0, STINT_PLACES_MAX * sizeof *claims);
    for (uint32_t at = 0; at < core->pools.count; at++) {
        const pool_row_t *other = core->pools.rows [at];
        if (!s_is_namesake (core, pool, other))
            continue;
        for (uint32_t place = 0; place < other->report.places; place++) {
            if (other->session && stint_launch_occupies (other->report.states [place]))
                claims [place] = STINT_PLACE_TAKEN;
            else if (claims [place] == STINT_PLACE_FREE
                     && pool_has_abandoned (other, place))
                claims [place] = STINT_PLACE_ABANDONED;
        }
    }
}
