//  sim_step_known: what the simulator knows of the steps of each task, and of its messages
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_step_known.h"

#include "tests/sim/sim_truth.h"

#include <string.h>

#define ASKS 512  //  Answered requests that are known

static sim_steps_t s_tasks [SIM_TRUTHS];
static sim_step_ask_t s_asks [ASKS];

void
sim_step_begin (sim_t *self)
{
    (void) self;
    sim_step_restart ();
    for (size_t index = 0; index < SIM_TRUTHS; index++)
        s_tasks [index].id = 0;
    for (size_t index = 0; index < ASKS; index++)
        s_asks [index].request = 0;
}

void
sim_step_remember (bool back)
{
    static sim_steps_t copy [SIM_TRUTHS];
    memcpy (back ? s_tasks : copy, back ? copy : s_tasks, sizeof copy);
}

sim_step_ask_t *
sim_step_note (uint64_t request)
{
    return &s_asks [request % ASKS];
}

const sim_step_ask_t *
sim_step_asked (uint64_t request)
{
    const sim_step_ask_t *ask = &s_asks [request % ASKS];
    return ask->request == request ? ask : NULL;
}

sim_steps_t *
sim_steps_find (sim_t *self, uint64_t task)
{
    const sim_truth_t *truth = sim_truth_of (self, task);
    sim_steps_t *known = truth ? &s_tasks [truth - self->truths] : NULL;
    return known && known->id == task ? known : NULL;
}

sim_steps_t *
sim_steps_of (sim_t *self, uint64_t task)
{
    const sim_truth_t *truth = sim_truth_of (self, task);
    sim_steps_t *known = truth ? &s_tasks [truth - self->truths] : NULL;
    if (known && known->id != task)
        *known = (sim_steps_t){.id = task};
    return known;
}

//  ---------------------------------------------------------------------------------
//  Messages to tasks

sim_post_t *
sim_post_find (sim_steps_t *known, uint32_t nonce)
{
    for (uint32_t index = 0; index < known->post_count; index++) {
        if (known->posts [index].nonce == nonce)
            return &known->posts [index];
    }
    return NULL;
}

//  Returns true if a message waits at its task for certain.

static bool
s_waits (const sim_post_t *post, uint8_t word)
{
    return post->word == word && post->acked && !post->taker && !post->unsure;
}

sim_post_t *
sim_post_first (sim_steps_t *known, uint8_t word)
{
    for (uint32_t index = 0; index < known->post_count; index++) {
        if (s_waits (&known->posts [index], word))
            return &known->posts [index];
    }
    return NULL;
}

uint32_t
sim_post_count (const sim_steps_t *known, uint8_t word)
{
    uint32_t count = 0;
    for (uint32_t index = 0; index < known->post_count; index++)
        count += s_waits (&known->posts [index], word);
    return count;
}

//  ---------------------------------------------------------------------------------
//  Answers that leave the broker, and crashes

void
sim_step_leaves (sim_t *self, const sim_said_t *said)
{
    const reply_t *reply = &said->reply;
    const sim_step_ask_t *ask =
        reply->request >> 56 == SIM_STEP_REQUEST ? sim_step_asked (reply->request) : NULL;
    sim_steps_t *known = ask ? sim_steps_find (self, ask->id) : NULL;
    bool accepted = reply->command == STP_ACCEPTED;
    if (!known || (!accepted && reply->command != STP_OUTCOME))
        return;
    known->begun |= ask->fence > 0;
    sim_post_t *post = sim_post_find (known, ask->value.nonce);
    if (post && ask->what == SIM_SEND)
        post->acked = true;
    else if (post && post->taker == ask->name + 1u)
        post->shown = true;
    if (ask->what == SIM_SEND || ask->version != known->steps [ask->name].version)
        return;
    sim_step_t *step = &known->steps [ask->name];
    if (!accepted && reply->state == STINT_DELAYED)
        step->told = step->waits == ask->fence;
    else if (ask->what == SIM_CHILDREN && reply->state != STINT_DONE)
        step->batch = ask->batch;
    else if (!accepted && reply->state == STINT_RUNNING)
        step->once = ask->name == SIM_TRANSFER ? ask->fence : 0;
    else if (ask->what != SIM_UNDO) {
        if (!step->value.size && accepted && ask->fresh)
            step->order = ++known->orders;
        step->value = ask->value;
    }
}

static void
s_look_at (sim_t *self, sim_steps_t *known)
{
    const steps_t *steps = &self->broker.core->steps;
    const task_t *task = sim_task (self, known->id);
    if (!task || task->state == STINT_DONE)
        return;
    //  The last write may or may not have reached the disk
    uint32_t line =
        steps_find (steps, known->id, stint_bytes_of (sim_step_text (SIM_LINE)));
    known->changed = steps_row (steps, line)->changer;
    for (uint8_t name = 0; name < (uint8_t) SIM_STEPS; name++) {
        const char *text = sim_step_text (name);
        uint32_t slot = steps_find (steps, known->id, stint_bytes_of (text));
        sim_promise (
            self, !known->steps [name].value.size || steps_row (steps, slot)->place.block,
            "S5", "step %s of task %lu is lost", text, known->id);
        sim_promise (self,
                     !known->steps [name].batch || steps_row (steps, slot)->place.block,
                     "S5", "task %lu has lost its children", known->id);
    }
    for (uint8_t word = 0; word < SIM_WORDS; word++)
        sim_promise (
            self,
            !sim_post_first (known, word)
                || steps_message (steps, known->id, stint_bytes_of (sim_step_words [word])),
            "S1", "a message to task %lu is lost", known->id);
}

//  Forgets what only the last broker knew, or what a crash may have undone: only answers
//  are durable (PROTOCOL.md, "Steps").

static void
s_forget (sim_steps_t *known)
{
    for (uint8_t name = 0; name < (uint8_t) SIM_STEPS; name++) {
        sim_step_t *step = &known->steps [name];
        step->use = 0;
        known->unsure |= step->from > 0 && !step->told && !step->value.size;
    }
    for (uint32_t index = 0; index < known->post_count; index++) {
        sim_post_t *post = &known->posts [index];
        post->unsure |= post->taker && !post->shown;
        post->taker = post->shown ? post->taker : 0;
    }
    known->last = SIM_LAST_UNKNOWN;
    known->recorded = 0;
    known->undecided = known->decided > 0;
    known->parted = known->heard ? known->parted : 0;
}

void
sim_step_recovered (sim_t *self)
{
    for (size_t index = 0; index < self->truth_count; index++) {
        sim_steps_t *known = &s_tasks [index];
        if (!known->id || known->id != self->truths [index].id)
            continue;
        s_forget (known);
        s_look_at (self, known);
    }
}

void
sim_step_undone (sim_t *self, uint64_t task)
{
    const sim_steps_t *known = sim_steps_find (self, task);
    sim_promise (self, !known || !known->begun, "S3",
                 "task %lu has begun a step, and comes again with another number", task);
}
