//  backfill_plan: estimates when a worker has room for a large task, and at what cost
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/backfill_plan.h"

#include "broker/core/policy/backfill.h"
#include "broker/core/policy/lease.h"
#include "broker/core/policy/preferred.h"
#include "broker/core/state/breaker.h"
#include "broker/core/state/session.h"

#define LOOKS_MAX 4096  //  Most tasks of a worker that are looked at
#define ENDS_MAX 256    //  Most of them whose ends are compared

//  The expected end of a running task.

typedef struct {
    int64_t latest;  //  When it will have ended
    int64_t likely;  //  When it ends on average
    uint32_t need;   //  Slot of its need
    bool foreseen;   //  The times follow from its limit or its like
} s_end_t;

//  The tasks of a worker that take a part of what a large task needs.

typedef struct {
    s_end_t ends [ENDS_MAX];  //  Their ends, the earliest one first
    uint32_t count;           //  Number of ends
    bool lower;               //  All have the group of the large task and a lower priority
} s_way_t;

static int64_t
s_less (int64_t one, int64_t other)
{
    return one < other ? one : other;
}

static int64_t
s_more (int64_t one, int64_t other)
{
    return one > other ? one : other;
}

uint32_t
backfill_lane (const core_t *core, uint32_t need)
{
    const need_row_t *row = row_need (core, need);
    return row->levels ? row->turns [31 - __builtin_clz (row->levels)].head : 0;
}

int64_t
backfill_span (const core_t *core, const task_t *task)
{
    const usual_t *like = &row_need (core, groups_need (&core->groups, task))->usual;
    int64_t limit = (int64_t) lease_time_limit (&core->groups, task);
    int64_t span = s_less ((int64_t) (like->mean_ms + 2 * like->deviation_ms) + 1,
                           (int64_t) usual_longest (like));
    if (like->count == 0)
        return limit > 0 ? limit : BACKFILL_UNKNOWN;
    return limit > 0 ? s_less (span, limit) : span;
}

static s_end_t
s_end (const core_t *core, int64_t now, const task_t *task)
{
    s_end_t end = {.need = groups_need (&core->groups, task), .foreseen = true};
    const usual_t *like = &row_need (core, end.need)->usual;
    int64_t limit = (int64_t) lease_time_limit (&core->groups, task);
    int64_t ran = s_more (now - task->until, 0);
    int64_t span = backfill_span (core, task);
    int64_t mean = like->count > 0 ? s_less ((int64_t) usual_mean (like), span) : span;
    if (span == BACKFILL_UNKNOWN || span < ran) {
        end.foreseen = (int64_t) usual_longest (like) > ran;
        span = end.foreseen ? (int64_t) usual_longest (like) : 2 * ran;
        if (limit >= ran && limit <= span && limit > 0) {
            span = limit;
            end.foreseen = true;
        }
        mean = span;
    }
    end.latest = now + span - ran;
    end.likely = now + s_more (mean - ran, 0);
    return end;
}

//  Lists the tasks of a worker that are in the way of a lane's first task. Tasks end in
//  about the order of their starts, so few entries must be moved.

static void
s_list_way (const core_t *core, int64_t now, uint32_t session, const lane_t *lane,
            s_way_t *way)
{
    const stint_need_t *large = &row_need (core, lane->need)->need;
    uint32_t slot = row_session (core, session)->held.head;
    way->count = 0;
    way->lower = true;
    for (int looks = 0; slot && looks < LOOKS_MAX && way->count < ENDS_MAX; looks++) {
        const task_t *task = row_task (core, slot);
        const lane_t *own = row_lane (core, groups_lane (&core->groups, task));
        slot = task->node.next;
        if (!own->need || !offers_compete (&row_need (core, own->need)->need, large))
            continue;
        way->lower &= own->group == lane->group && own->priority < lane->priority;
        s_end_t end = s_end (core, now, task);
        uint32_t at = way->count++;
        for (; at > 0 && way->ends [at - 1].latest > end.latest; at--)
            way->ends [at] = way->ends [at - 1];
        way->ends [at] = end;
    }
}

//  Returns how many of the listed tasks must end until a need fits.

static uint32_t
s_must_end (const core_t *core, uint32_t session, uint32_t need, const s_way_t *way)
{
    offers_t offers = core->sessions.offers [session];
    uint32_t count = 0;
    while (count < way->count
           && !offers_room (&offers, &row_need (core, need)->need, false))
        offers_count (&offers, &row_need (core, way->ends [count++].need)->need, false);
    return count;
}

//  Returns the shortest run time of the waiting tasks that could fill a gap at a worker. No
//  gap remains that is longer.

static int64_t
s_shortest (const core_t *core, uint32_t session, uint32_t large)
{
    int64_t shortest = BACKFILL_UNKNOWN;
    for (uint32_t need = sessions_next_need (&core->sessions, &core->groups, session, 0);
         need; need = sessions_next_need (&core->sessions, &core->groups, session, need)) {
        const need_row_t *row = row_need (core, need);
        uint32_t lane = backfill_lane (core, need);
        if (need != large && lane && backfill_serves (core, session, need)
            && offers_compete (&row->need, &row_need (core, large)->need)
            && !GROUPS_SETTING (&core->groups, row->group, paused))
            shortest = s_less (
                shortest,
                backfill_span (core, row_task (core, lane_first (row_lane (core, lane)))));
    }
    return shortest;
}

//  Returns the milliseconds until the limits of a group are expected to let a task start.

static int64_t
s_closed_for (const core_t *core, int64_t now, uint32_t slot)
{
    const group_t *group = row_group (core, slot);
    if (groups_room (&core->groups, slot) > 0)
        return 0;
    if (group->bucket.dry)
        return group->bucket.wake - now;
    return s_more ((int64_t) group->demand.mean_ms, now - group->demand.moved_at);
}

bool
backfill_serves (const core_t *core, uint32_t slot, uint32_t need)
{
    const session_t *session = row_session (core, slot);
    if (!session->used || !session_slots (session) || session->reserved_for)
        return false;
    uint32_t own = breaker_slot (&core->sessions, slot, row_need (core, need)->group);
    return own && !core->sessions.subscriptions [own].held_back
           && sessions_need_room (&core->sessions, &core->groups, slot, need, true) > 0;
}

double
backfill_idle (const core_t *core, uint32_t slot, uint32_t need)
{
    const session_t *session = row_session (core, slot);
    double amounts =
        offers_free_part (&core->sessions.offers [slot], &row_need (core, need)->need);
    double slots =
        session->waiting ? 1 - (double) session->held.count / session->capacity : 0;
    return amounts < slots ? amounts : slots;
}

backfill_plan_t
backfill_plan (const core_t *core, int64_t now, uint32_t session, uint32_t need)
{
    const need_row_t *row = row_need (core, need);
    s_way_t way;
    s_list_way (core, now, session, row_lane (core, backfill_lane (core, need)), &way);
    uint32_t count = s_must_end (core, session, need, &way);
    int64_t until = count > 0 ? way.ends [count - 1].latest : now;
    backfill_plan_t plan = {.session = session, .gap_ms = until - now, .foreseen = true};
    plan.urgent = way.lower && row->overtaken.idle_ms <= 0;

    //  The listed tasks have equal shares in the busy part of the worker
    int64_t shortest = s_shortest (core, session, need);
    double part = backfill_idle (core, session, need);
    double idle_ms = part * (double) s_less (plan.gap_ms, shortest);
    for (uint32_t index = 0; index < count; index++) {
        int64_t gap_ms = s_less (until - way.ends [index].likely, shortest);
        idle_ms += (1 - part) / way.count * (double) gap_ms;
        plan.foreseen &= way.ends [index].foreseen;
    }
    int64_t closed_ms = s_more (s_closed_for (core, now, row->group) - plan.gap_ms, 0);
    idle_ms = (plan.urgent ? 0 : idle_ms) + (double) closed_ms + row->overtaken.idle_ms;
    plan.gap_ms += closed_ms;
    plan.reserve_at = row->overtaken.since
                      + s_more ((int64_t) (BACKFILL_PATIENCE * idle_ms), BACKFILL_LEAST_MS);
    return plan;
}

//  Returns true when tasks of a lane's group with a higher priority wait for a worker.

static bool
s_is_outranked (const core_t *core, uint32_t session, const lane_t *lane)
{
    uint32_t levels = row_group (core, lane->group)->levels;
    for (uint32_t need = core->groups.needs.lists [lane->group].head; need;
         need = row_need (core, need)->group_node.next) {
        uint32_t own = row_need (core, need)->levels;
        if (own >> lane->priority > 1 && backfill_serves (core, session, need))
            levels |= own;
    }
    return levels >> lane->priority > 1;
}

backfill_plan_t
backfill_choose (const core_t *core, int64_t now, uint32_t need)
{
    const lane_t *lane = row_lane (core, backfill_lane (core, need));
    backfill_plan_t best = {.session = 0};
    for (uint32_t index = 0; lane->need && index < OVERTAKEN_WORKERS; index++) {
        uint32_t session = row_need (core, need)->overtaken.workers [index];
        if (!backfill_serves (core, session, need)
            || core->sessions.offers [session].kept_for
            || s_is_outranked (core, session, lane)
            || preferred_holds (core, now, lane_first (lane), session))
            continue;
        backfill_plan_t plan = backfill_plan (core, now, session, need);
        if (!best.session
            || s_more (plan.reserve_at, now) + plan.gap_ms
                   < s_more (best.reserve_at, now) + best.gap_ms)
            best = plan;
    }
    return best;
}
