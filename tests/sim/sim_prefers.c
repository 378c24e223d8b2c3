//  sim_prefers: checks that tasks go to the workers that they prefer, or wait for them
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

//  The broker may overlook a free worker when more tasks are ready, or for a short time
//  after the worker could not take other tasks that prefer it.
#define LOOKS 16
#define REST_MS 100

//  Words of preferred workers. No simulated worker offers the last one.

static const char *const s_prefers [SIM_PREFERS] = {
    "", "host=ares", "host=hera", "zone=asia host=hera", "host=ares ssd", "host=mars"};

//  A bit for each worker that was free before the current runs of the core. A worker that
//  becomes free in the same moment as the task may be too late for it.
static uint64_t s_free;

const char *
sim_prefers_text (uint8_t prefers)
{
    return s_prefers [prefers];
}

//  Returns true if an offer has the text of a word, or its name if the word has no value.

static bool
s_is_offer (const char *offer, const char *word, size_t size)
{
    return strncmp (offer, word, size) == 0
           && (offer [size] == ' ' || offer [size] == 0
               || (offer [size] == '=' && !memchr (word, '=', size)));
}

//  Returns true if a worker offers one of the words.

static bool
s_offers (uint32_t session, uint8_t prefers)
{
    const char *offers = sim_needs_offered (sim_needs_known (session));
    for (const char *word = s_prefers [prefers]; *word;) {
        size_t size = strcspn (word, " ");
        for (const char *offer = offers; *offer;) {
            if (s_is_offer (offer, word, size))
                return true;
            offer += strcspn (offer, " ");
            offer += strspn (offer, " ");
        }
        word += size;
        word += strspn (word, " ");
    }
    return false;
}

//  Returns true if a worker serves a group and is not held back there.

static bool
s_serves (const core_t *core, uint32_t session, uint32_t group)
{
    const subscription_t *own = sessions_subscriptions (&core->sessions, session);
    for (uint32_t index = 0; index < core->sessions.sessions.pool [session].groups; index++)
        if (own [index].group == group)
            return !own [index].held_back;
    return false;
}

void
sim_prefers_before (const sim_t *self)
{
    const core_t *core = self->broker.core;
    s_free = 0;
    for (uint32_t slot = 1; slot <= core->sessions.sessions.used; slot++)
        s_free |= (uint64_t) (core->sessions.sessions.pool [slot].waiting != 0)
                  << slot % 64;
}

void
sim_prefers_given (sim_t *self, const sim_truth_t *truth, const reply_t *reply)
{
    const core_t *core = self->broker.core;
    const sim_terms_t *terms = &truth->terms;
    const task_t *task = sim_task (self, reply->id);
    if (!terms->prefers || task->failures || task->lost || task->blame)
        return;
    if (s_offers (reply->session, terms->prefers)) {
        sim_seen (self, RARE_PREFERRED);
        return;
    }
    //  After a restart, tasks wait anew
    int64_t since = task->id < core->known_id ? core->started_at : task->at;
    int64_t wait_ms = terms->prefers_for ? terms->prefers_for : 3000;
    bool rested = core->groups.prefers.resting.count > 0
                  || self->broker.now - core->groups.prefers.rested_at <= REST_MS;
    bool many = core->groups.groups.pool [task->group].counts [STINT_READY] >= LOOKS;
    for (uint32_t slot = 1; slot <= core->sessions.sessions.used; slot++) {
        const session_t *session = &core->sessions.sessions.pool [slot];
        if (!session->counted || !s_offers (slot, terms->prefers)
            || !s_serves (core, slot, task->group))
            continue;
        sim_check (self, self->broker.now - since >= wait_ms - (wait_ms == 1), "S9",
                   "task %lu prefers %s and goes to another worker after %ld ms of %ld",
                   reply->id, s_prefers [terms->prefers], self->broker.now - since,
                   wait_ms);
        sim_check (self,
                   many || rested || !session->waiting || !(s_free >> slot % 64 & 1)
                       || !sim_needs_room (self, slot, terms->needs),
                   "S12",
                   "task %lu prefers %s, and goes to another worker while one is free",
                   reply->id, s_prefers [terms->prefers]);
        sim_seen (self, RARE_PREFERRED_LATE);
    }
}

void
sim_prefers_run (sim_t *self)
{
    const prefers_t *prefers = &self->broker.core->groups.prefers;
    if (prefers->waits.count > 0)
        sim_seen (self, RARE_PREFERS_ASIDE);
    if (prefers->resting.count > 0)
        sim_seen (self, RARE_PREFERS_REST);
    if (prefers->left.count > 0)
        sim_seen (self, RARE_PREFERS_LEFT);
}
