//  sim_prefers: checks that tasks go to the workers that they prefer, or wait for them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/group_prefers.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

#define PREFERRED_LOOKS 16  //  Tasks that the broker tries for a free preferred worker
#define BACKLOG_SEEDS 128   //  One in so many seeds has a backlog of preferring tasks
#define BACKLOG_REST 0      //  Remainder of these seeds

//  Words of preferred workers. No simulated worker offers the last one.

static const char *const s_prefers [SIM_PREFERS] = {
    "", "host=ares", "host=hera", "zone=asia host=hera", "host=ares ssd", "host=mars"};

//  A bit for each worker that was reserved for a suspect before the current run of the
//  core. It gets no other task (PROTOCOL.md, "Lost workers"), and may be free after the
//  run.
static uint64_t s_reserved;

const char *
sim_prefers_text (uint8_t prefers)
{
    return s_prefers [prefers];
}

void
sim_prefers_plan (sim_plan_t *plan)
{
    record_settings_t *settings = &plan->limits.defaults;
    if (plan->seed % BACKLOG_SEEDS != BACKLOG_REST)
        return;
    bool rated = plan->seed / BACKLOG_SEEDS % 2 == 0;
    plan->faults [SIM_CRASH] = plan->faults [SIM_DISK] = plan->faults [SIM_RESTORE] = false;
    settings->max_tasks = plan->limits.tasks = 256;
    plan->limits.sessions = 60;
    plan->workers = SIM_PEERS - 6;
    plan->work_us = 400000;
    plan->terms = 20;
    settings->key_rate = rated ? 14000 : 0;
    settings->key_burst = 1;
    settings->key_running = !rated;
    settings->key_tasks = 0;
    settings->key_bytes = 0;
    settings->max_running = 0;
    settings->rate = 0;
}

void
sim_prefers_draw (const sim_t *self, uint64_t *chance, sim_terms_t *terms)
{
    if (self->plan.seed % BACKLOG_SEEDS != BACKLOG_REST)
        return;
    terms->key = (uint8_t) (sim_random (chance, 2) ? 1 : sim_random (chance, SIM_NAMES));
    terms->needs = (uint8_t) sim_random (chance, 2);
    terms->prefers = (uint8_t) (1 + self->plan.seed / BACKLOG_SEEDS / 2 % 3);
    terms->prefers_for = (uint16_t) (sim_random (chance, 4) == 0);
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

//  Returns true if a worker serves a group and is not held back there (stint-worker.md,
//  "Failing workers").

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
    s_reserved = 0;
    for (uint32_t slot = 1; slot <= core->sessions.sessions.used; slot++)
        s_reserved |= (uint64_t) (row_session (core, slot)->reserved_for != 0) << slot % 64;
}

bool
sim_prefers_is_behind (const core_t *core, const task_t *task)
{
    const prefers_t *prefers = &core->groups.prefers;
    const prefer_task_t *row =
        &prefers->tasks.pool [task->state == STINT_READY ? task->holder : 0];
    bool aside = row->aside && row_task (core, row->task) == task;
    for (uint32_t link = aside ? row->first : 0; link;
         link = prefers->links.pool [link].next) {
        const prefer_word_t *word = &prefers->words.pool [prefers->links.pool [link].word];
        uint32_t count = 0;
        for (uint32_t level = 0; level < TERMS_PRIORITIES; level++)
            count += word->tasks [level].count;
        if (count > PREFERRED_LOOKS)
            return true;
    }
    return false;
}

bool
sim_prefers_waits (sim_t *self, const sim_truth_t *truth, const reply_t *given)
{
    const core_t *core = self->broker.core;
    const effects_t *effects = &self->broker.effects;
    uint8_t prefers = truth->terms.prefers;
    uint32_t slot = tasks_find (&core->tasks, truth->id);
    if (!groups_may_prefer (&core->groups, row_task (core, slot)))
        return false;
    if (s_offers (given->session, prefers))
        return sim_prefers_is_behind (core, row_task (core, slot));
    bool waits = groups_prefers_until (&core->groups, core->tasks.tasks.pool, slot,
                                       self->broker.now);
    for (uint32_t session = 1; session <= core->sessions.sessions.used; session++)
        waits |= row_session (core, session)->waiting && s_offers (session, prefers)
                 && s_serves (core, session, given->group)
                 && sim_needs_room (self, session, truth->terms.needs);
    for (const reply_t *later = effects->replies + effects->count - 1;
         later->command != STP_TASK || later->id != given->id; later--)
        waits |= later->command == STP_TASK && s_offers (later->session, prefers);
    return waits;
}

void
sim_prefers_given (sim_t *self, const sim_truth_t *truth, const reply_t *reply)
{
    const core_t *core = self->broker.core;
    const sim_terms_t *terms = &truth->terms;
    const task_t *task = sim_task (self, reply->id);
    //  After a failure or a loss, any worker gets the task (PROTOCOL.md, "Preferred
    //  workers")
    if (!terms->prefers || task->failures || task->lost)
        return;
    if (s_offers (reply->session, terms->prefers)) {
        sim_seen (self, RARE_PREFERRED);
        return;
    }
    //  After a restart, tasks wait anew (PROTOCOL.md, "Preferred workers")
    int64_t since = task->id < core->known_id ? core->started_at : task->at;
    int64_t wait_ms = terms->prefers_for ? terms->prefers_for : 3000;
    for (uint32_t slot = 1; slot <= core->sessions.sessions.used; slot++) {
        const session_t *session = &core->sessions.sessions.pool [slot];
        if (!session->counted || !s_offers (slot, terms->prefers)
            || !s_serves (core, slot, task->group))
            continue;
        sim_predict (self, self->broker.now - since >= wait_ms - (wait_ms == 1), "S9",
                     "task %lu prefers %s and goes to another worker after %ld ms of %ld",
                     reply->id, s_prefers [terms->prefers], self->broker.now - since,
                     wait_ms);
        sim_predict (self,
                     !session->waiting || s_reserved >> slot % 64 & 1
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
