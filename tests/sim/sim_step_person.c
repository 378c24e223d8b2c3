//  sim_step_person: simulated persons who send messages to tasks, and decide about steps
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_step.h"

#include "tests/sim/sim_peer.h"
#include "tests/sim/sim_truth.h"

#define UNIQUES 3        //  Number of unique keys of messages, including none
#define TRIES 8          //  Most tasks looked at to find a suitable one
#define CALM_MESSAGES 8  //  Most messages that a client sends at once after the last fault

#define WAITING (1u << STINT_DELAYED | 1u << STINT_READY)
#define BEGUN (1u << STINT_DELAYED | 1u << STINT_RUNNING)
#define FAILED (1u << STINT_DEAD | 1u << STINT_CANCELLED)

//  Returns the number of a random task that has steps, preferably one whose state is in a
//  set of bits. Returns 0 for none.

static uint64_t
s_task (const sim_t *self, uint64_t *chance, unsigned states)
{
    const core_t *core = self->broker.core;
    uint32_t used = core ? core->steps.tasks.used : 0;
    uint64_t id = 0;
    for (int tries = 0; used > 0 && tries < TRIES; tries++) {
        uint64_t other = core->steps.tasks.pool [1 + sim_random (chance, used)].id;
        const task_t *task = other ? sim_task (self, other) : NULL;
        id = other ? other : id;
        if (task && states & 1u << task->state)
            return other;
    }
    return id;
}

static void
s_send (sim_t *self, uint32_t peer, uint64_t task, uint64_t *chance)
{
    uint8_t word = (uint8_t) sim_random (chance, SIM_WORDS);
    sim_message_t message = sim_step_message (task, 0, SIM_SEND, word);
    message.cursor = sim_random (chance, UNIQUES);
    message.item_count = 1;
    message.items [0].body = sim_step_value (task, (uint8_t) (SIM_STEPS + word));
    sim_link_send (self, peer, &message);
    if (message.cursor > 0 && sim_random (chance, 2)) {
        message.request = sim_step_request ();
        sim_link_send (self, peer, &message);
    }
}

static void
s_give (sim_t *self, uint32_t peer, uint64_t task, uint64_t *chance)
{
    uint8_t name = (uint8_t) sim_random (chance, SIM_STEPS);
    sim_message_t message = sim_step_message (task, 0, SIM_GIVE, name);
    message.item_count = 1;
    message.items [0].body = sim_step_value (task, name);
    if (name != SIM_LINE)
        sim_link_send (self, peer, &message);
}

//  Retries an ended task, from one of its steps or from its end.

static void
s_retry (sim_t *self, uint32_t peer, uint64_t task, uint64_t *chance)
{
    sim_message_t message = {.command = STP_RETRY, .id = task};
    message.request = sim_step_request ();
    message.sequence = sim_random (chance, 3) ? 1 + sim_random (chance, SIM_ASK) : 0;
    sim_link_send (self, peer, &message);
}

static void
s_change (sim_t *self, uint32_t peer, stp_command_t command, uint64_t task)
{
    sim_message_t message = {.command = command, .id = task};
    message.request = sim_step_request ();
    sim_link_send (self, peer, &message);
}

//  Pushes a task that runs after the failure of another one. The other task is often
//  cancelled right before or after that, and sometimes while the new one is cancelled, too.

static void
s_clean_up (sim_t *self, uint32_t peer, uint64_t task, uint64_t *chance)
{
    const sim_truth_t *truth = sim_truth_of (self, task);
    sim_push_t push = {.count = 1, .terms.after.when = AFTER_FAILURE};
    uint64_t likely = self->broker.core->next_id;
    uint64_t how = sim_random (chance, 6);
    if (!truth || !truth->accepted)
        return;
    push.group = truth->group;
    push.terms.after.tasks [0] = task;
    if (how < 2)
        s_change (self, peer, STP_CANCEL, task);
    sim_client_push (self, peer, &push);
    if (how == 2)
        s_change (self, peer, STP_CANCEL, likely);
    if (how >= 2 && how < 5)
        s_change (self, peer, STP_CANCEL, task);
    if (how == 2)
        s_change (self, peer, STP_RETRY, likely);
}

//  After the last fault, sends messages to the tasks that would wait for ever.

static void
s_act_calmly (sim_t *self, uint32_t peer, uint64_t *chance)
{
    const core_t *core = self->broker.core;
    int sent = 0;
    for (uint32_t slot = 1; core && slot <= core->tasks.tasks.used; slot++) {
        const task_t *task = &core->tasks.tasks.pool [slot];
        if (!task->id || task->state != STINT_DELAYED || task->until < STEPS_NEVER)
            continue;
        s_send (self, peer, task->id, chance);
        if (++sent == CALM_MESSAGES)
            return;
    }
}

void
sim_step_act (sim_t *self, uint32_t peer, uint64_t *chance)
{
    if (self->calm) {
        s_act_calmly (self, peer, chance);
        return;
    }
    //  Programs that begin by themselves need less help
    uint64_t number =
        self->plan.programs ? 7 + sim_random (chance, 15) : sim_random (chance, 16);
    unsigned states = number < 13 ? WAITING : number < 18 ? FAILED : BEGUN;
    uint64_t task = number < 10 ? 0 : s_task (self, chance, states);
    if (!task)
        sim_step_act_as_program (self, peer, chance);
    else if (number < 12)
        s_send (self, peer, task, chance);
    else if (number < 14)
        s_give (self, peer, task, chance);
    else if (number < 18)
        s_retry (self, peer, task, chance);
    else if (number < 21)
        s_clean_up (self, peer, task, chance);
    else
        s_change (self, peer, STP_CANCEL, task);
}
