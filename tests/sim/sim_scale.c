//  sim_scale: checks that a simulated broker dismisses only workers that are not needed
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_terms.h"

//  The worker in each session, and the time of its first registration.

static struct {
    uint64_t worker;
    int64_t since;
} s_known [SIM_LEASES + 1];

int64_t
sim_scale_idle (uint64_t worker)
{
    static const int64_t idle [] = {0, 0, 1000, 4000};
    return idle [stint_index_mix (worker * 2 + 1) % 4];
}

void
sim_scale_ready (sim_t *self, const sim_message_t *message, uint32_t session)
{
    if (s_known [session].worker != message->id || message->sequence == 0)
        s_known [session].since = self->broker.now;
    s_known [session].worker = message->id;
}

//  Returns true if this run of the core has dismissed a worker that had no task for its
//  idle time. Such a worker leaves although its slots may look needed.

static bool
s_has_dismissed_unused (const sim_t *self)
{
    const effects_t *effects = &self->broker.effects;
    for (size_t index = 0; index < effects->count; index++) {
        const reply_t *reply = &effects->replies [index];
        const session_t *session =
            &self->broker.core->sessions.sessions.pool [reply->session];
        if (reply->command == STP_DRAIN
            && self->broker.now - session->busy_at >= sim_scale_idle (session->worker))
            return true;
    }
    return false;
}

//  Checks a worker that the core has dismissed because too many workers are idle. The
//  worker must have no tasks and must have been connected for its idle time, and unless
//  an unused worker leaves, the others must have slots for all running tasks.

void
sim_scale_spared (sim_t *self, const reply_t *reply)
{
    const core_t *core = self->broker.core;
    const session_t *session = &core->sessions.sessions.pool [reply->session];
    const subscription_t *own = sessions_subscriptions (&core->sessions, reply->session);
    int64_t idle = sim_scale_idle (session->worker);
    sim_check (self, session->held.count == 0, "S12",
               "a worker that holds %u tasks is told to leave", session->held.count);
    sim_check (self, idle > 0 && self->broker.now - s_known [reply->session].since >= idle,
               "S12", "a worker is told to leave after %ld ms",
               self->broker.now - s_known [reply->session].since);
    bool unused = s_has_dismissed_unused (self);
    for (uint32_t index = 0; !unused && index < session->groups; index++) {
        const group_t *group = &core->groups.groups.pool [own [index].group];
        sim_check (self, group->counts [STINT_RUNNING] <= group->slots, "S12",
                   "%u tasks of %s run, and a worker that leaves lets them %lu slots",
                   group->counts [STINT_RUNNING], group->name, group->slots);
    }
    sim_seen (self, RARE_SPARED);
}
