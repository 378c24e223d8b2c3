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

//  Returns the slots that a group had when a worker was dismissed. The check follows the
//  whole run of the core, which may have dismissed further workers.

static uint64_t
s_slots_left (const sim_t *self, const reply_t *dismissal, uint32_t group)
{
    const core_t *core = self->broker.core;
    const effects_t *effects = &self->broker.effects;
    uint64_t slots = row_group (core, group)->slots;
    for (const reply_t *later = effects->replies + effects->count - 1;
         later->command != STP_DRAIN || later->session != dismissal->session; later--) {
        const session_t *session = row_session (core, later->session);
        const subscription_t *own =
            sessions_subscriptions (&core->sessions, later->session);
        for (uint32_t at = 0; later->command == STP_DRAIN && at < session->groups; at++)
            slots += own [at].group == group ? session->capacity : 0;
    }
    return slots;
}

//  Checks a worker that the core has dismissed because too many workers are idle. The
//  worker must have no tasks and must have been connected for its idle time. The others
//  must have slots for all running tasks, unless this worker had no task in all that time
//  (PROTOCOL.md, "Requested workers").

void
sim_scale_spared (sim_t *self, const reply_t *reply)
{
    const core_t *core = self->broker.core;
    const session_t *session = &core->sessions.sessions.pool [reply->session];
    const subscription_t *own = sessions_subscriptions (&core->sessions, reply->session);
    int64_t idle = sim_scale_idle (session->worker);
    sim_predict (self, session->held.count == 0, "S12",
                 "a worker that holds %u tasks is told to leave", session->held.count);
    sim_promise (self,
                 idle > 0 && self->broker.now - s_known [reply->session].since >= idle,
                 "S12", "a worker is told to leave after %ld ms",
                 self->broker.now - s_known [reply->session].since);
    bool unused = self->broker.now - session->busy_at >= idle;
    for (uint32_t index = 0; !unused && index < session->groups; index++) {
        const group_t *group = &core->groups.groups.pool [own [index].group];
        uint64_t slots = s_slots_left (self, reply, own [index].group);
        sim_predict (self, group->counts [STINT_RUNNING] <= slots, "S12",
                     "%u tasks of %s run, and a worker that leaves lets them %lu slots",
                     group->counts [STINT_RUNNING], group->name, slots);
    }
    sim_seen (self, RARE_SPARED);
}
