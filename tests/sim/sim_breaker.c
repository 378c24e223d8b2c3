//  sim_breaker: checks that a simulated broker holds back failing workers only, never all
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/lease.h"
#include "broker/core/state/breaker.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

#define ENOUGH 11       //  No breaker opens with fewer failures
#define BROKEN_MS 2000  //  A machine is broken for this time, or up to 8 times as long

//  Recent results of a worker in a group, and whether its circuit breaker holds it back.

typedef struct {
    uint64_t number;  //  Connection of the worker
    uint32_t failed;  //  Failed attempts of the worker
    bool held_back;   //  The broker has announced that the worker is held back
    int64_t until;    //  Time until which the worker gets no task
    uint64_t trial;   //  Fence of the trial task after that time; 0: none
} s_known_t;

static s_known_t s_known [SIM_LEASES + 1][SIM_GROUPS + 2];

static s_known_t *
s_of (const sim_t *self, uint32_t session, uint32_t group)
{
    s_known_t *known = &s_known [session][group];
    uint64_t number = self->broker.sessions [session].number;
    if (known->number != number)
        *known = (s_known_t){.number = number};
    return known;
}

void
sim_breaker_forget (void)
{
    memset (s_known, 0, sizeof s_known);
}

//  Returns true while the simulated machine of a worker is broken, so that the worker
//  fails all new tasks.

bool
sim_breaker_is_broken (const sim_t *self, uint64_t worker)
{
    uint64_t span = (uint64_t) self->now / (UINT64_C (1000) * BROKEN_MS << worker % 4);
    return !self->calm && self->plan.fails > 0
           && stint_index_mix (worker << 32 ^ span) % 4 == 0;
}

void
sim_breaker_results (sim_t *self, const sim_message_t *message, uint32_t session)
{
    for (uint32_t index = 0; index < message->item_count; index++) {
        const task_t *task = sim_task (self, message->items [index].id);
        if (task && self->before.tasks [index].matches
            && message->items [index].verdict == LEASE_RETRY)
            s_of (self, session, task->group)->failed++;
    }
}

static void
s_take_news (sim_t *self)
{
    breaker_news_t news;
    while (core_next_news (self->broker.core, &news)) {
        if (!self->broker.sessions [news.session].number)
            continue;  //  The connection was cut in the meantime
        s_known_t *known = s_of (self, news.session, news.group);
        sim_story (self, "broker", 0, "session %u, group %u: %s, for %ld ms", news.session,
                   news.group, news.why, news.hold_ms);
        if (news.hold_ms > 0)
            sim_predict (self, known->failed >= ENOUGH, "S26",
                         "a worker is held back after %u failures", known->failed);
        if (news.hold_ms > 0)
            sim_seen (self, known->held_back ? RARE_HELD_LONGER : RARE_HELD_BACK);
        else if (strcmp (news.why, "it has finished a task successfully") == 0)
            sim_seen (self, RARE_LET_IN);
        known->held_back = news.hold_ms > 0;
        known->until = self->broker.now + news.hold_ms;
        known->trial = 0;
    }
}

//  Checks a task that the core has sent to a worker: a worker that is held back after
//  failures must get no task at first, and then a single trial task.

void
sim_breaker_given (sim_t *self, const reply_t *reply)
{
    s_take_news (self);
    const core_t *core = self->broker.core;
    s_known_t *known = s_of (self, reply->session, reply->group);
    if (!known->held_back)
        return;
    sim_predict (self, self->broker.now >= known->until, "S26",
                 "task %lu is given to a worker that is held back for %ld ms more",
                 reply->id, known->until - self->broker.now);
    const task_t *tasks = core->tasks.tasks.pool;
    uint32_t slot = core->sessions.sessions.pool [reply->session].held.head;
    for (; slot; slot = tasks [slot].node.next)
        sim_predict (self, !known->trial || tasks [slot].fence != known->trial, "S26",
                     "task %lu is given to a worker that is tried with task %lu", reply->id,
                     tasks [slot].id);
    known->trial = reply->fence;
}

//  Checks that circuit breakers hold back at most half of the workers of a group.

void
sim_breaker_run (sim_t *self)
{
    s_take_news (self);
    const groups_t *groups = &self->broker.core->groups;
    for (uint32_t slot = 1; slot <= groups->groups.used; slot++) {
        const group_t *group = &groups->groups.pool [slot];
        sim_predict (self, group->held_back.count * 2 <= group->workers, "S26",
                     "%s holds back %u of %u workers", group->name, group->held_back.count,
                     group->workers);
    }
}
