//  sim_step_wait: checks that tasks wait for messages and times, and not longer
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/revoke.h"
#include "tests/sim/sim_children.h"
#include "tests/sim/sim_truth.h"

//  ---------------------------------------------------------------------------------
//  Messages to tasks

static sim_post_t *
s_same_key (sim_steps_t *known, uint64_t unique, const right_t *sender)
{
    for (uint32_t index = 0; unique && index < known->post_count; index++) {
        if (known->posts [index].unique == unique && known->posts [index].sender == sender)
            return &known->posts [index];
    }
    return NULL;
}

//  Only a message with a known unique key of the same access key may have come before. A
//  RETRY from a step deletes messages that later steps have taken (steps.md, "Inspect and
//  repair steps").

void
sim_post_sent (sim_t *self, sim_steps_t *known, const sim_message_t *message,
               const reply_t *reply, sim_step_ask_t *ask)
{
    const right_t *sender = core_right (self->broker.core, reply->session);
    sim_post_t *before = s_same_key (known, message->cursor, sender);
    ask->value = message->items [0].body;
    if (reply->state == EFFECTS_FOUND) {
        sim_promise (self, before || known->many || known->forgot, "S1",
                     "a new message to task %lu is taken for an old one", known->id);
        sim_seen (self, RARE_MESSAGE_AGAIN);
        ask->value.nonce = before ? before->nonce : 0;
        return;
    }
    sim_promise (self, !before || !before->acked, "S3",
                 "a message to task %lu is accepted twice", known->id);
    if (before)
        before->unique = 0;  //  A crash has lost it
    if (known->post_count == SIM_MESSAGES) {
        known->many = true;
        return;
    }
    known->posts [known->post_count++] = (sim_post_t){.nonce = ask->value.nonce,
                                                      .at = self->broker.now,
                                                      .word = message->group,
                                                      .sender = sender,
                                                      .unique = (uint8_t) message->cursor};
}

//  No other step may have the message, and no earlier one with its name may be left.

void
sim_post_taken (sim_t *self, sim_steps_t *known, const sim_step_ask_t *ask)
{
    uint8_t word = sim_step_word (known->id, ask->name);
    const char *name = sim_step_text (ask->name);
    sim_post_t *taken = sim_post_find (known, ask->value.nonce);
    const sim_post_t *first = sim_post_first (known, word);
    sim_promise (self, taken ? taken->word == word : known->many, "S2",
                 "step %s of task %lu has a message that nobody has sent to it", name,
                 known->id);
    if (!taken)
        return;
    sim_promise (self, !taken->taker, "S4", "steps %s and %s of task %lu have one message",
                 sim_step_text ((uint8_t) (taken->taker - 1)), name, known->id);
    sim_promise (self, !first || first >= taken, "S9",
                 "step %s of task %lu has passed over a message", name, known->id);
    taken->taker = ask->name + 1u;
    sim_seen (self, RARE_MESSAGE_TAKEN);
}

//  ---------------------------------------------------------------------------------
//  The end of attempts

uint16_t
sim_step_failures (sim_t *self, const task_t *task)
{
    const sim_steps_t *known = sim_steps_find (self, task->id);
    return known && known->changed == step_changer (task->fence) ? 0 : task->failures;
}

void
sim_step_ended (sim_t *self, uint32_t index, const task_t *task)
{
    sim_promise (self,
                 task->state == STINT_DELAYED
                     && task->failures == self->before.tasks [index].failures
                     && task->attempts == self->before.tasks [index].attempts,
                 "S7", "task %lu waits, and is %s after %u failures and %u attempts",
                 task->id, stint_state_name ((stint_state_t) task->state), task->failures,
                 task->attempts);
    sim_seen (self, RARE_WAITED);
}

//  Notes at the worker that its attempt did not end the task.

static void
s_note_worker (sim_t *self, uint32_t session, const sim_item_t *item, bool waits)
{
    uint32_t peer = self->broker.sessions [session].link / 2;
    sim_worker_t *worker = &self->peers [peer].worker;
    for (uint32_t index = 0; index < worker->held_count; index++) {
        if (worker->held [index].id == item->id
            && worker->held [index].fence == item->fence)
            worker->held [index].waits = waits;
    }
}

void
sim_step_results (sim_t *self, const sim_message_t *message, uint32_t session)
{
    for (uint32_t index = 0; index < message->item_count; index++) {
        const sim_item_t *item = &message->items [index];
        bool matches = self->before.tasks [index].matches;
        sim_steps_t *known = matches ? sim_steps_find (self, item->id) : NULL;
        bool waits = self->before.tasks [index].waits;
        if (!known)
            continue;
        for (uint8_t name = 0; name < (uint8_t) SIM_STEPS; name++) {
            const sim_step_t *step = &known->steps [name];
            sim_promise (self, waits || !step->told || step->waits != item->fence, "S1",
                         "step %s of task %lu was told to wait, and does not",
                         sim_step_text (name), item->id);
        }
        known->parted = waits ? item->fence : 0;
        known->heard = false;
        s_note_worker (self, session, item, waits);
    }
}

void
sim_step_parted (sim_t *self, uint64_t task, uint64_t fence)
{
    sim_steps_t *known = sim_steps_find (self, task);
    if (known)
        known->heard = known->parted == fence;
}

//  ---------------------------------------------------------------------------------
//  The end of waits

static bool
s_waits_for (const sim_steps_t *known, uint8_t name, uint8_t word)
{
    return known->steps [name].waits == known->parted
           && sim_step_word (known->id, name) == word;
}

//  A message counts unless a program has seen it.

void
sim_step_given (sim_t *self, const reply_t *reply)
{
    sim_steps_t *known = sim_steps_find (self, reply->id);
    if (!known || !known->parted)
        return;
    //  A retried task starts at once (PROTOCOL.md, "From a client")
    bool excused = known->many || sim_truth_of (self, reply->id)->retried;
    for (uint8_t word = 0; word <= SIM_WORDS; word++) {
        uint32_t messages = 0;
        uint32_t waits = 0;
        for (uint32_t index = 0; index < known->post_count; index++)
            messages += known->posts [index].word == word && !known->posts [index].shown;
        for (uint8_t name = SIM_ASK; name < (uint8_t) SIM_STEPS; name++)
            waits += s_waits_for (known, name, word) && known->steps [name].told
                     && known->steps [name].from > self->broker.now;
        sim_promise (self, excused || waits <= messages, "S9",
                     "task %lu begins, and %u of its steps still wait", known->id, waits);
    }
    if (!sim_truth_of (self, reply->id)->retried)
        sim_children_given (self, known);
    known->parted = 0;
    known->unsure = false;
    sim_seen (self, RARE_WAIT_OVER);
}

//  Returns true if some step of a waiting task may still have to wait: its time has not
//  come, and there may be too few messages for all steps that wait for the same one.

static bool
s_may_wait (const sim_t *self, const sim_steps_t *known, uint8_t word)
{
    uint32_t waits = 0;
    bool open = false;
    for (uint8_t name = SIM_ASK; name < (uint8_t) SIM_STEPS; name++) {
        bool one = s_waits_for (known, name, word);
        waits += one;
        open |= one && known->steps [name].until > self->broker.now;
    }
    return open && waits > sim_post_count (known, word);
}

void
sim_step_ran (sim_t *self, bool done)
{
    const step_task_pool_t *tasks = &self->broker.core->steps.tasks;
    if (!done || tasks->count == 0)
        return;
    uint64_t id = tasks->pool [1 + sim_random (&self->chance, tasks->used)].id;
    const task_t *task = id ? sim_task (self, id) : NULL;
    const sim_steps_t *known = task ? sim_steps_find (self, id) : NULL;
    //  A task may also wait for the retry budget (retries.md, "How long retries last")
    if (!known || known->unsure || !known->parted || known->parted != task->fence
        || task->state != STINT_DELAYED || task->apart)
        return;
    //  A retry is also postponed while a cancelled child runs, and shortly after that
    //  (PROTOCOL.md, "Cancelled attempts")
    const core_t *core = self->broker.core;
    bool postponed = task->failures > 0 && !steps_wait (&core->steps, id, task->fence)
                     && (revoke_find (core, id) || task->until - self->broker.now <= 1000);
    bool waits = postponed || sim_children_run (self, task);
    for (uint8_t word = 0; word <= SIM_WORDS; word++)
        waits |= s_may_wait (self, known, word);
    sim_predict (self, waits, "L1", "task %lu waits, and its steps have all", id);
}
