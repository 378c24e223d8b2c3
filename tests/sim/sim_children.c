//  sim_children: simulated programs that push children, and the tasks above a child
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_children.h"
#include "tests/sim/sim_restore.h"

#include "tests/sim/sim_peer.h"
#include "tests/sim/sim_truth.h"

#include <stdlib.h>
#include <string.h>

#define BATCHES_MAX 48  //  Batches of a life after which no step gets one: see sim_place

static const batch_t *
s_batch (const sim_t *self, uint64_t number)
{
    const batches_t *batches = &self->broker.core->batches;
    return &batches->batches.pool [batches_find (batches, number)];
}

//  ---------------------------------------------------------------------------------
//  Families

const task_t *
sim_children_owner (const sim_t *self, uint64_t batch)
{
    const steps_t *steps = &self->broker.core->steps;
    uint64_t task = batch ? strtoull (s_batch (self, batch)->name, NULL, 10) : 0;
    if (!task)
        return NULL;
    const step_t *step = steps_row (
        steps, steps_find (steps, task, stint_bytes_of (sim_step_text (SIM_PAGES))));
    return step->of_batch && step->word == batch ? sim_task (self, task) : NULL;
}

const task_t *
sim_children_parent (const sim_t *self, const task_t *task)
{
    return sim_children_owner (self,
                               self->broker.core->batches.batches.pool [task->batch].id);
}

bool
sim_children_needed (const sim_t *self, const sim_message_t *push)
{
    const task_t *task = sim_children_owner (self, push->batch);
    while (task
           && strcmp (core_group_name (self->broker.core, task->group),
                      sim_groups [push->group])
                  != 0)
        task = sim_children_parent (self, task);
    return task != NULL;
}

//  ---------------------------------------------------------------------------------
//  Programs

//  Most children have the group of their parent. Seldom an attempt has other children than
//  the one before.

bool
sim_children_draw (sim_t *self, sim_message_t *message)
{
    const core_t *core = self->broker.core;
    const sim_truth_t *truth = sim_truth_of (self, message->id);
    uint64_t number = stint_index_mix (message->id);
    message->groups = truth && number % 4 > 0 ? truth->group : (number >> 8) % SIM_GROUPS;
    message->before = message->producer % 64 == 1;
    bool top = !truth || !truth->set || !core || !sim_children_owner (self, truth->set);
    if (self->plan.programs == SIM_DEEP && top && (number >> 16) % 8 > 0)
        return false;
    return core && sim_restore_batches (core->batches.next_id) < BATCHES_MAX;
}

//  Pushes the children that the batch lacks. Seldom they have the order of their parent.

static void
s_push (sim_t *self, uint32_t peer, const sim_step_ask_t *ask, uint64_t *chance)
{
    const sim_truth_t *truth = sim_truth_of (self, ask->id);
    uint64_t wanted =
        self->plan.programs == SIM_DEEP ? 1 : 1 + stint_index_mix (~ask->id) % 3;
    if (ask->sealed || ask->pushed >= wanted)
        return;
    sim_push_t push = {.group = ask->group, .batch = ask->batch, .before = ask->pushed + 1};
    push.count = (uint32_t) (wanted - ask->pushed);
    push.terms.priority = (uint8_t) (sim_random (chance, 2) * TERMS_PRIORITIES);
    if (truth && truth->group == ask->group && sim_random (chance, 4) == 0)
        push.terms.order = truth->terms.order;
    sim_client_push (self, peer, &push);
}

//  The program does not wait for answers, so that more programs reach their end.

bool
sim_children_push (sim_t *self, uint32_t peer, const sim_step_ask_t *ask, bool retries)
{
    uint64_t *chance = &self->peers [peer].chance;
    s_push (self, peer, ask, chance);
    if (self->plan.programs < SIM_DEEP && sim_random (chance, 8) == 0)
        return false;
    sim_message_t seal = {.command = STP_BATCH, .more = true, .group = ask->group};
    seal.request = sim_step_request ();
    seal.id = ask->id;
    seal.producer = ask->batch;
    sim_link_send (self, peer, &seal);
    sim_message_t retry = {.command = STP_RETRY, .more = true, .group = ask->group};
    retry.request = sim_step_request ();
    retry.batch = ask->batch;
    if (retries)
        sim_link_send (self, peer, &retry);
    return true;
}
