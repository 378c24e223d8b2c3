//  pools/policy_demand: computes how many more workers a pool should have
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/pools/policy_demand.h"

#include "broker/core/policy/backlog.h"
#include "broker/core/state/breaker.h"
#include "common/containers/stint_memory.h"

#define GROUPS_MAX (4 * STINT_GROUPS_MAX)  //  Most groups in a plan

//  The startable tasks of one group with one need.

typedef struct {
    uint32_t need;    //  Slot of the need; 0: none
    int64_t tasks;    //  Tasks that are not packed yet
    int64_t lacking;  //  Further slots that these tasks alone need to meet the goal
} s_class_t;

typedef struct {
    uint32_t slot;       //  Slot of the group
    int64_t lacking;     //  Further slots that the whole group needs, with its flow
    s_class_t *classes;  //  Classes that have tasks to pack
    uint32_t count;      //  Number of classes
} s_group_t;

typedef struct {
    const core_t *core;                   //  The state that is planned for
    int64_t now;                          //  Current time
    const pool_row_t *asker;              //  The pool that asks
    const pool_row_t *pools [POOLS_MAX];  //  Pools that share a group with it, in order
    uint32_t pool_count;                  //  Number of pools
    s_group_t groups [GROUPS_MAX];        //  Groups of these pools
    uint32_t group_count;                 //  Number of groups
} s_plan_t;

static const offers_t *
s_offers (const core_t *core, uint32_t session)
{
    static const offers_t none;
    return row_session (core, session)->offers ? &core->sessions.offers [session] : &none;
}

static bool
s_serves (const core_t *core, uint32_t session, uint32_t group)
{
    return breaker_slot (&core->sessions, session, group) != 0;
}

//  Returns true if an idle worker with the offers of a session could run such tasks.

static bool
s_fits (const core_t *core, uint32_t session, uint32_t group, uint32_t need)
{
    return s_serves (core, session, group)
           && sessions_need_room (&core->sessions, &core->groups, session, need, true) > 0;
}

//  ---------------------------------------------------------------------------------
//  The pools

static bool
s_fails (const pool_row_t *pool)
{
    return pool->report.failures > 0;
}

//  Failing pools take turns, because any of them may have recovered.

static bool
s_goes_before (const core_t *core, const pool_row_t *one, const pool_row_t *other)
{
    if (s_fails (one) != s_fails (other))
        return s_fails (other);
    if (s_fails (one) && one->failed_at != other->failed_at)
        return one->failed_at < other->failed_at;
    if (one->report.remote != other->report.remote)
        return !one->report.remote;
    return s_offers (core, one->session)->all.count
           < s_offers (core, other->session)->all.count;
}

static bool
s_competes (const s_plan_t *self, const pool_row_t *pool)
{
    if (!pool->session || pool->report.stopping || pool->pending + pool->report.room == 0)
        return false;
    const subscription_t *own =
        sessions_subscriptions (&self->core->sessions, pool->session);
    for (uint32_t at = 0; at < row_session (self->core, pool->session)->groups; at++) {
        if (s_serves (self->core, self->asker->session, own [at].group))
            return true;
    }
    return false;
}

static void
s_list_pools (s_plan_t *self)
{
    for (uint32_t row = 0; row < self->core->pools.count; row++) {
        const pool_row_t *pool = self->core->pools.rows [row];
        if (!s_competes (self, pool))
            continue;
        uint32_t at = self->pool_count++;
        for (; at > 0 && s_goes_before (self->core, pool, self->pools [at - 1]); at--)
            self->pools [at] = self->pools [at - 1];
        self->pools [at] = pool;
    }
}

//  ---------------------------------------------------------------------------------
//  The tasks

static bool
s_has_worker (const core_t *core, uint32_t group, uint32_t need)
{
    if (!need || row_group (core, group)->workers == 0)
        return row_group (core, group)->workers > 0;
    for (uint32_t slot = core->sessions.heard.tail; slot;
         slot = session_heard_before (core->sessions.sessions.pool, slot)) {
        if (row_session (core, slot)->counted && s_fits (core, slot, group, need))
            return true;
    }
    return false;
}

static bool
s_has_pool (const s_plan_t *self, uint32_t group, uint32_t need)
{
    for (uint32_t at = 0; at < self->pool_count; at++) {
        if (s_fits (self->core, self->pools [at]->session, group, need))
            return true;
    }
    return false;
}

//  Returns how many more slots some tasks of a group need than they occupy.

static int64_t
s_lacking (const s_plan_t *self, uint32_t group, uint64_t ready, uint64_t running)
{
    uint64_t wanted =
        demand_slots (&row_group (self->core, group)->demand, ready + running, running,
                      GROUPS_SETTING (&self->core->groups, group, goal), self->now);
    return (int64_t) wanted - (int64_t) running;
}

//  Adds the tasks with one need, and returns their number. A class has a claim of its own,
//  so that a group with enough slots of the wrong kind still grows. That claim is rounded
//  down if some worker fits, or many small classes would ask for a slot each.

static uint64_t
s_add_class (const s_plan_t *self, s_group_t *group, backlog_t *backlog, uint32_t need)
{
    uint64_t tasks = backlog_take (backlog, need);
    if (tasks == 0)
        return 0;
    uint64_t running = need ? row_need (self->core, need)->running
                            : row_group (self->core, group->slot)->counts [STINT_RUNNING];
    int64_t lacking = s_lacking (self, group->slot, tasks, running) - 1;
    if (lacking <= 0)
        lacking = !s_has_worker (self->core, group->slot, need);
    group->classes [group->count++] = (s_class_t){need, (int64_t) tasks, lacking};
    return tasks;
}

typedef enum {
    OWN_UNSERVED,  //  The asker fits the need, and no connected worker does
    OWN_SERVED,    //  The asker and a connected worker fit it
    FOREIGN        //  Only other pools fit it
} s_needs_t;

static bool
s_is_among (const s_plan_t *self, uint32_t group, uint32_t need, s_needs_t needs)
{
    bool own = s_fits (self->core, self->asker->session, group, need);
    if (needs == FOREIGN)
        return !own && s_has_pool (self, group, need);
    return own && s_has_worker (self->core, group, need) == (needs == OWN_SERVED);
}

static uint64_t
s_add_needs (const s_plan_t *self, s_group_t *group, backlog_t *backlog, s_needs_t needs)
{
    uint64_t tasks = 0;
    for (uint32_t need = self->core->groups.needs.lists [group->slot].head;
         need && backlog->room > 0; need = row_need (self->core, need)->group_node.next) {
        if (s_is_among (self, group->slot, need, needs))
            tasks += s_add_class (self, group, backlog, need);
    }
    return tasks;
}

//  The asker's tasks use up the group's limits first: with max_running=1, a task whose
//  launch is stuck in another pool must not hold up all others. Among them, those that
//  no worker fits go first, or they would get none while the others wait for a busy one.

static void
s_add_group (s_plan_t *self, uint32_t slot)
{
    for (uint32_t at = 0; at < self->group_count; at++) {
        if (self->groups [at].slot == slot)
            return;
    }
    backlog_t backlog;
    backlog_open (&backlog, self->core, self->now, slot);
    if (backlog.room == 0 || self->group_count == GROUPS_MAX)
        return;
    s_group_t *group = &self->groups [self->group_count++];
    size_t classes = (size_t) self->core->groups.needs.lists [slot].count + 1;
    *group = (s_group_t){.slot = slot, .classes = stint_make (classes, sizeof (s_class_t))};
    uint64_t tasks = s_add_needs (self, group, &backlog, OWN_UNSERVED);
    tasks += s_add_needs (self, group, &backlog, OWN_SERVED);
    tasks += s_add_class (self, group, &backlog, 0);
    tasks += s_add_needs (self, group, &backlog, FOREIGN);
    const group_t *row = row_group (self->core, slot);
    uint64_t running = row->counts [STINT_RUNNING];
    uint64_t wanted =
        demand_with_flow (&row->demand, tasks, running,
                          GROUPS_SETTING (&self->core->groups, slot, goal), self->now);
    group->lacking = (int64_t) wanted - (int64_t) running;
}

static void
s_add_groups (s_plan_t *self, uint32_t session)
{
    const subscription_t *own = sessions_subscriptions (&self->core->sessions, session);
    for (uint32_t at = 0; at < row_session (self->core, session)->groups; at++)
        s_add_group (self, own [at].group);
}

//  ---------------------------------------------------------------------------------
//  Packing

//  A worker, real or planned.

typedef struct {
    uint64_t slots;   //  Free slots
    offers_t offers;  //  Its offers, and how much of them is taken
} s_bin_t;

static void
s_pack_class (const core_t *core, s_group_t *group, s_class_t *class, s_bin_t *bin)
{
    const stint_need_t *need = &row_need (core, class->need)->need;
    int64_t wanted = group->lacking > class->lacking ? group->lacking : class->lacking;
    wanted = wanted < class->tasks ? wanted : class->tasks;
    if (wanted <= 0)
        return;
    uint64_t count = offers_room_beside (&bin->offers, need);
    count = count < bin->slots ? count : bin->slots;
    count = count < (uint64_t) wanted ? count : (uint64_t) wanted;
    offers_take (&bin->offers, need, count);
    bin->slots -= count;
    class->tasks -= (int64_t) count;
    class->lacking -= (int64_t) count;
    group->lacking -= (int64_t) count;
}

//  Packs the tasks of a group that have needs, or those that have none.

static void
s_pack_group (const core_t *core, s_group_t *group, bool needs, s_bin_t *bin)
{
    for (uint32_t at = 0; at < group->count && bin->slots > 0; at++) {
        if ((group->classes [at].need != 0) == needs)
            s_pack_class (core, group, &group->classes [at], bin);
    }
}

//  Fills a worker with the groups and offers of a session, first with the tasks that not
//  every worker can run. Returns false if the worker gets no task.

static bool
s_pack (s_plan_t *self, uint32_t session, uint64_t slots)
{
    s_bin_t bin = {slots, *s_offers (self->core, session)};
    for (int needs = 1; needs >= 0; needs--) {
        for (uint32_t at = 0; at < self->group_count; at++) {
            uint32_t own =
                breaker_slot (&self->core->sessions, session, self->groups [at].slot);
            if (own && !self->core->sessions.subscriptions [own].held_back)
                s_pack_group (self->core, &self->groups [at], needs, &bin);
        }
    }
    return bin.slots < slots;
}

static void
s_pack_connected (s_plan_t *self)
{
    for (uint32_t slot = 1; slot <= self->core->sessions.sessions.used; slot++) {
        const session_t *session = row_session (self->core, slot);
        if (session->used && session->waiting)
            s_pack (self, slot, session->capacity - session->held.count);
    }
}

//  Fills up to `most` new workers of a pool, and returns how many of them get a task.

static uint32_t
s_pack_pool (s_plan_t *self, const pool_row_t *pool, uint64_t most)
{
    uint32_t count = 0;
    while (count < most && s_pack (self, pool->session, pool->report.slots))
        count++;
    return count;
}

//  Fills the pending launches of the failing pools, or of the others. Returns how many
//  launches of the asker get a task. A failing asker goes first: it must not recall a
//  launch in favour of one that is no more likely to start.

static uint32_t
s_pack_pending (s_plan_t *self, bool failing)
{
    uint32_t count = failing ? s_pack_pool (self, self->asker, self->asker->pending) : 0;
    for (uint32_t at = 0; at < self->pool_count; at++) {
        const pool_row_t *pool = self->pools [at];
        if (failing && pool == self->asker)
            continue;
        uint32_t used =
            s_fails (pool) == failing ? s_pack_pool (self, pool, pool->pending) : 0;
        count += pool == self->asker ? used : 0;
    }
    return count;
}

static uint32_t
s_pack_all (s_plan_t *self)
{
    s_pack_connected (self);
    uint32_t count = s_fails (self->asker) ? s_pack_pending (self, true) : 0;
    count += s_pack_pending (self, false);
    for (uint32_t at = 0; at < self->pool_count && self->pools [at] != self->asker; at++)
        s_pack_pool (self, self->pools [at], self->pools [at]->report.room);
    return count + s_pack_pool (self, self->asker, self->asker->report.room);
}

uint32_t
pool_demand (const core_t *core, int64_t now, const pool_row_t *pool)
{
    s_plan_t plan = {.core = core, .now = now, .asker = pool};
    if (!s_competes (&plan, pool))
        return 0;
    s_list_pools (&plan);
    s_add_groups (&plan, pool->session);
    if (plan.group_count == 0)
        return 0;
    for (uint32_t at = 0; at < plan.pool_count; at++)
        s_add_groups (&plan, plan.pools [at]->session);
    uint32_t count = s_pack_all (&plan);
    for (uint32_t at = 0; at < plan.group_count; at++)
        free (plan.groups [at].classes);
    return count;
}
