//  sim_needs: checks that tasks go only to workers that offer what they need
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/word.h"
#include "common/proto/stint_cause.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#include <stdio.h>
#include <string.h>

#define SSD 1
#define EUROPE 2
#define OFFERS 5  //  The last set of offers satisfies all needs
#define HOSTS 3   //  Names of machines, including none

typedef struct {
    const char *text;  //  Text in messages, and its meaning:
    uint32_t gpu;
    uint32_t mem;
    uint32_t labels;
} s_words_t;

static const s_words_t s_needs [SIM_NEEDS] = {{"", 0, 0, 0},
                                              {"gpu=1", 1, 0, 0},
                                              {"gpu=2 ssd", 2, 0, SSD},
                                              {"mem=3", 0, 3, 0},
                                              {"zone=eu mem=1 gpu=0", 0, 1, EUROPE},
                                              {"ssd", 0, 0, SSD}};

static const s_words_t s_offers [OFFERS] = {
    {"", 0, 0, 0},
    {"gpu=1 mem=2 ssd=fast zone=asia", 1, 2, SSD},
    {"ssd mem=4 gpu=3", 3, 4, SSD},
    {"mem=6 zone=eu", 0, 6, EUROPE},
    {"gpu=4 mem=8 ssd zone=eu", 4, 8, SSD | EUROPE}};

//  The resources that the worker in each session has offered last, and the machine that it
//  offers besides, times OFFERS. They depend on the number of the worker; after the last
//  simulated fault, each worker offers everything.

static uint8_t s_known [SIM_LEASES + 1];

const char *
sim_needs_text (uint8_t needs)
{
    return s_needs [needs].text;
}

const char *
sim_needs_offered (uint8_t offers)
{
    static const char *const hosts [HOSTS] = {"", "host=ares", "host=hera"};
    static char text [80];
    const char *own = s_offers [offers % OFFERS].text;
    const char *host = hosts [offers / OFFERS];
    snprintf (text, sizeof text, "%s%s%s", host, *host && *own ? " " : "", own);
    return text;
}

uint8_t
sim_needs_known (uint32_t session)
{
    return s_known [session];
}

uint8_t
sim_needs_of_worker (const sim_t *self, uint64_t worker)
{
    //  Every second worker offers nothing but its machine
    uint64_t chance = stint_index_mix (worker);
    uint64_t offers = self->calm ? OFFERS - 1 : chance % 2 ? 0 : chance / 2 % OFFERS;
    if (self->plan.scarce && !self->calm)
        offers = 2;
    return (uint8_t) (offers + (chance >> 32) % HOSTS * OFFERS);
}

void
sim_needs_ready (sim_t *self, const sim_message_t *message, uint32_t session)
{
    const effects_t *effects = &self->broker.effects;
    for (size_t index = self->before.replies; index < effects->count; index++) {
        if (effects->replies [index].command == STP_ERROR)
            return;
    }
    s_known [session] = message->setting;
}

//  Returns true if the worker of a session has enough unreserved resources for a task. If
//  `among` is true, the worker already runs this task, and the resources reserved for it
//  count as free.

static bool
s_fits (sim_t *self, uint32_t session, uint8_t needs, bool among)
{
    const core_t *core = self->broker.core;
    const s_words_t *offers = &s_offers [s_known [session] % OFFERS];
    const s_words_t *need = &s_needs [needs];
    uint32_t gpu = among ? 0 : need->gpu;
    uint32_t mem = among ? 0 : need->mem;
    uint32_t slot = core->sessions.sessions.pool [session].held.head;
    for (; slot; slot = core->tasks.tasks.pool [slot].node.next) {
        const sim_truth_t *truth = sim_truth_of (self, core->tasks.tasks.pool [slot].id);
        gpu += truth ? s_needs [truth->terms.needs].gpu : 0;
        mem += truth ? s_needs [truth->terms.needs].mem : 0;
    }
    return (need->labels & ~offers->labels) == 0 && (!need->gpu || gpu <= offers->gpu)
           && (!need->mem || mem <= offers->mem);
}

bool
sim_needs_room (sim_t *self, uint32_t session, uint8_t needs)
{
    const s_words_t *need = &s_needs [needs];
    //  A reserved worker may refuse other tasks that take an amount (PROTOCOL.md,
    //  "Reservations")
    bool reserved = self->broker.core->sessions.offers [session].kept_for > 0;
    return s_fits (self, session, needs, false) && !(reserved && (need->gpu || need->mem));
}

void
sim_needs_given (sim_t *self, const sim_truth_t *truth, const reply_t *reply)
{
    uint8_t needs = truth->terms.needs;
    sim_promise (self, !needs || s_fits (self, reply->session, needs, true), "S12",
                 "task %lu needs %s of a worker that offers %s", reply->id,
                 s_needs [needs].text, sim_needs_offered (s_known [reply->session]));
}

//  Returns a bit for each need that the tasks of a group have.

static uint32_t
s_needs_of (const core_t *core, uint32_t group, bool with_ended)
{
    uint32_t found = 0;
    for (uint32_t slot = 1; slot <= core->tasks.tasks.used; slot++) {
        const task_t *task = row_task (core, slot);
        if (!task->id || task->group != group || (task_ended (task->state) && !with_ended))
            continue;
        stint_bytes_t text = kinds_terms (&core->groups.kinds, task->kind)->needs;
        for (uint32_t need = 1; need < SIM_NEEDS; need++)
            found |= (uint32_t) word_is (text, s_needs [need].text) << need;
    }
    return found;
}

void
sim_needs_full (sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    const core_t *core = self->broker.core;
    if (strcmp (reply->text, stint_cause_words (STINT_CAUSE_GROUP_NEEDS)) != 0)
        return;
    uint32_t group =
        groups_find (&core->groups, stint_bytes_of (sim_groups [message->group]));
    int count = __builtin_popcount (
        (s_needs_of (core, group, false) | 1u << message->terms.needs) >> 1);
    sim_predict (self, core->limits.needs && count > (int) core->limits.needs, "S12",
                 "a push is refused, and its group would have %d different needs", count);
}

void
sim_needs_fit_old (sim_t *self)
{
    const core_t *core = self->broker.core;
    int count = 0;
    for (uint32_t group = 1; core->limits.needs && group <= core->groups.groups.used;
         group++)
        count += __builtin_popcount (s_needs_of (core, group, true));
    sim_audit (self, count <= (int) core->limits.needs, "C4",
               "tasks have %d different needs, which a broker cannot hold", count);
}

//  Records the rare event that tasks wait for a suitable worker while other workers are
//  idle.

void
sim_needs_run (sim_t *self)
{
    const groups_t *groups = &self->broker.core->groups;
    for (uint32_t slot = 1; slot <= groups->needs.rows.used; slot++) {
        const need_row_t *row = &groups->needs.rows.pool [slot];
        if (row->levels && !row->workers && groups->groups.pool [row->group].waiting.count)
            sim_seen (self, RARE_NEEDS);
    }
    if (groups->needs.reserved > 0)
        sim_seen (self, RARE_RESERVED);
}
