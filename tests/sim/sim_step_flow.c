//  sim_step_flow: a world of generated programs that branch, catch, race and have children
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_step_flow.h"

#include "tests/sim/sim_truth.h"

#include <stdio.h>
#include <string.h>

#define PROGRAMS 4  //  Programs of a world, one after the other
#define TICK_MS 20
#define TICKS_MAX 50000  //  Ticks in which a program must end
#define DELAY_MS 600     //  Longest wait for a time

//  The state of a step in the running attempt.

typedef enum {
    IDLE,     //  The program has not reached it, or is through with it
    ASKS,     //  The program has to ask the broker
    JOINS,    //  Its child has ended, and the program has to record the result
    CANCELS,  //  It has lost, and the program has to record that
    RUNS,
    WAITS,
    ENDED  //  Its outcome has yet to be delivered
} s_state_t;

//  The memory of the program, which is lost with each attempt.

static struct {
    uint64_t fence;
    s_state_t states [FLOW_STEPS];
    uint32_t numbers [FLOW_STEPS];    //  Numbers of the outcomes
    bool known [FLOW_STEPS];          //  The broker has said that the step waits
    uint32_t stages [FLOW_BRANCHES];  //  Stage of each branch
    uint32_t delivered;               //  Highest number of a delivered outcome
    uint32_t settled;                 //  Highest `a` of any answer
    int64_t left_at;  //  When it left for its waits; 0: it has not, or the task has woken
} s_run;

typedef struct {
    char text [24];
} s_digits_t;

static s_digits_t
s_digits (uint64_t number)
{
    s_digits_t digits;
    snprintf (digits.text, sizeof digits.text, "%lu", number);
    return digits;
}

static bool
s_one_in (flow_t *self, uint32_t count)
{
    return sim_random (&self->chance, count) == 0;
}

//  Begins the next stage of a branch, which follows from the outcome of the last one.

static void
s_enter (flow_t *self, uint32_t branch, const char *outcome)
{
    uint32_t stage = s_run.stages [branch];
    for (uint32_t side = 0; stage < FLOW_STAGES && side < 2; side++) {
        uint32_t index = (branch * FLOW_STAGES + stage) * 2 + side;
        uint64_t chance = stint_index_text ((const uint8_t *) outcome, strlen (outcome),
                                            stint_index_mix (self->shape + index));
        flow_step_t *step = &self->steps [index];
        if (side == 1 && sim_random (&chance, 4) == 0)
            return;
        s_run.states [index] = ASKS;
        if (step->kind != FLOW_NONE)
            continue;
        step->kind =
            (flow_kind_t) (1 + sim_random (&chance, FLOW_KINDS) % (FLOW_KINDS - 1));
        snprintf (step->name, FLOW_TEXT, "%c%u.%u", 'a' + (int) branch, stage, side);
        step->word = branch * 4 + side * 2;
        step->tries = 1 + (uint32_t) sim_random (&chance, 3);
        bool endless = step->kind == FLOW_CHILD
                       || (step->kind == FLOW_RECEIVE && sim_random (&chance, 2));
        step->delay = endless ? 0 : 1 + (uint32_t) sim_random (&chance, DELAY_MS);
        step->cancels = step->kind != FLOW_WORK && sim_random (&chance, 3) == 0;
        step->until = CORE_NEVER;
    }
}

//  ---------------------------------------------------------------------------------
//  Requests of the program

static void
s_hear (flow_t *self, uint32_t index)
{
    const reply_t *reply = &self->reply;
    flow_step_t *step = &self->steps [index];
    flow_judge_answer (self, step);
    if (reply->step.settled > s_run.settled) {
        s_run.settled = reply->step.settled;
        for (uint32_t other = 0; other < FLOW_STEPS; other++) {
            if (s_run.states [other] == WAITS)
                s_run.states [other] = ASKS;
        }
    }
    s_run.numbers [index] = reply->step.order;
    s_run.known [index] = reply->state == STINT_DELAYED;
    s_run.states [index] = reply->state == STINT_DELAYED   ? WAITS
                           : reply->state != STINT_RUNNING ? ENDED
                           : step->kind == FLOW_CHILD      ? JOINS
                                                           : RUNS;
}

static void
s_write_cases (const flow_step_t *step, stint_writer_t *out)
{
    stint_write_text (out, "first");
    stint_write_array (out, 4);
    for (uint32_t at = 0; at < 2; at++) {
        s_digits_t word = s_digits (step->word + at);
        stint_write_map (out, 2);
        flow_text ("name", word.text);
        flow_text ("message", word.text);
        stint_write_map (out, 2);
        flow_text ("name", at == step->delay % 2 ? "late" : "later");
        flow_number ("delay", step->delay + (at != step->delay % 2));
    }
}

static void
s_spawn (flow_t *self, flow_step_t *step)
{
    char batch [FLOW_TEXT];
    flow_ask (self, "spawn", step->name);
    flow_send (self, "");
    if (step->child.id)
        return;
    memcpy (batch, self->body, FLOW_TEXT);
    flow_push (self, flow_batch (self, batch, ""), &step->child);
    flow_batch (self, batch, "seal");
}

static void
s_ask (flow_t *self, uint32_t index)
{
    flow_step_t *step = &self->steps [index];
    bool works = step->kind == FLOW_WORK;
    if (step->kind == FLOW_CHILD && !s_run.known [index])
        s_spawn (self, step);
    if (!step->opened && !works) {
        step->opened = self->sim->broker.now;
        step->until = step->delay ? step->opened + step->delay : CORE_NEVER;
    }
    stint_writer_t *out = flow_ask (self, works ? "open" : "watch", step->name);
    s_digits_t word = s_digits (step->word);
    if (step->kind == FLOW_FIRST)
        s_write_cases (step, out);
    else if (step->delay && !works)
        flow_number ("delay", step->delay);
    if (step->kind == FLOW_RECEIVE)
        flow_text ("message", word.text);
    flow_number ("after", s_run.delivered);
    flow_send (self, "late");
    s_hear (self, index);
}

//  Records an outcome that is unlike any other.

static void
s_record (flow_t *self, uint32_t index, bool fails)
{
    flow_step_t *step = &self->steps [index];
    snprintf (step->value, FLOW_TEXT, "%lx", sim_random (&self->chance, 0));
    step->failed = fails;
    step->ended = s_run.states [index] == JOINS ? step->until : self->sim->broker.now;
    flow_ask (self, fails ? "fail" : "close", step->name);
    flow_number ("try", step->failures + 1);
    flow_send (self, step->value);
    if (!fails)
        memcpy (self->body, step->value, FLOW_TEXT);
    s_hear (self, index);
}

static void
s_finish_try (flow_t *self, uint32_t index)
{
    flow_step_t *step = &self->steps [index];
    bool fails = s_one_in (self, 2);
    if (!fails || step->failures + 1 == step->tries) {
        s_record (self, index, fails);
        return;
    }
    step->until = self->sim->broker.now + step->delay;
    flow_ask (self, "fail", step->name);
    flow_number ("try", ++step->failures);
    flow_number ("delay", step->delay);
    flow_send (self, "busy");
    s_hear (self, index);
}

static void
s_cancel (flow_t *self, uint32_t index)
{
    flow_ask (self, "abandon", self->steps [index].name);
    flow_send (self, "");
    s_run.states [index] = s_one_in (self, 2) ? CANCELS : IDLE;
    s_run.known [index] = false;
}

static void
s_suspend (flow_t *self, uint32_t index)
{
    stint_words_t names = {.size = 0};
    for (uint32_t other = 0; other < FLOW_STEPS; other++) {
        if (other == index || !s_run.known [other])
            continue;
        stint_words_add (&names, names.size > 0 ? " " : "");
        stint_words_add (&names, self->steps [other].name);
    }
    if (s_one_in (self, 2)) {  //  A poll whose answer comes too late
        bool known [FLOW_STEPS];
        memcpy (known, s_run.known, sizeof known);
        s_ask (self, index);
        memcpy (s_run.known, known, sizeof known);
    }
    flow_ask (self, "suspend", self->steps [index].name);
    flow_send (self, names.text);
    flow_result (self, &self->task, (uint32_t) sim_random (&self->chance, 4), 0);
    s_run.left_at = self->sim->broker.now;
}

//  ---------------------------------------------------------------------------------
//  The event loop of the program

//  Finds a random step in a state.

static bool
s_find (flow_t *self, s_state_t state, uint32_t *index)
{
    uint32_t start =
        (uint32_t) sim_random (&self->chance, sizeof self->steps / sizeof *self->steps);
    for (uint32_t count = 0; count < FLOW_STEPS; count++) {
        *index = (start + count) % FLOW_STEPS;
        if (s_run.states [*index] == state)
            return true;
    }
    return false;
}

//  Defers the task because of a failure, so that its step runs again. The reason also names
//  another step, which must keep its result or its wait.

static void
s_defer (flow_t *self, flow_step_t *step)
{
    char reason [3 * FLOW_TEXT];
    const flow_step_t *other =
        &self->steps [sim_random (&self->chance, (uint64_t) FLOW_STEPS)];
    snprintf (reason, sizeof reason, "repeat step %s %s: busy",
              other->failed ? "none" : other->name, step->name);
    step->failed = false;
    step->ended = 0;
    step->failures = 0;
    step->until = CORE_NEVER;
    sim_story (self->sim, "worker", 0, "defers the task: %s", reason);
    sim_seen (self->sim, RARE_FLOW_DEFER);
    flow_request (STP_RESULT);
    flow_call (self, STP_RESULT,
               &(stint_item_t){.id = self->task.id,
                               .fence = self->task.fence,
                               .verdict = 2,
                               .delay = 1 + sim_random (&self->chance, DELAY_MS),
                               .body = stint_bytes_of (reason)});
    self->task.fence = 0;
}

//  Delivers the outcome with the lowest number. `index` is any step that has ended.

static void
s_deliver (flow_t *self, uint32_t index)
{
    for (uint32_t other = 0; other < FLOW_STEPS; other++) {
        if (s_run.states [other] == ENDED && s_run.numbers [other] < s_run.numbers [index])
            index = other;
    }
    uint32_t branch = index / 2 / FLOW_STAGES;
    const flow_step_t *rival = &self->steps [index ^ 1];
    s_run.states [index] = IDLE;
    if (s_run.numbers [index] > s_run.delivered)
        s_run.delivered = s_run.numbers [index];
    if (s_run.stages [branch] != index / 2 % FLOW_STAGES)
        return;
    flow_step_t *step = &self->steps [index];
    if (step->kind == FLOW_WORK && step->failed && !step->won && s_one_in (self, 3)) {
        s_defer (self, step);
        return;
    }
    flow_judge_winner (self, step, rival);
    if (rival->cancels && !rival->failed)
        s_cancel (self, index ^ 1);
    s_run.stages [branch]++;
    s_enter (self, branch, self->steps [index].value);
}

static bool
s_has_returned (void)
{
    uint32_t stages = 0;
    for (uint32_t branch = 0; branch < FLOW_BRANCHES; branch++)
        stages += s_run.stages [branch];
    return stages == FLOW_BRANCHES * FLOW_STAGES;
}

//  Lets the program do one thing. Returns false if time has to pass.

static bool
s_act (flow_t *self)
{
    uint32_t index;
    if (s_find (self, CANCELS, &index))
        s_record (self, index, true);
    else if (s_find (self, ASKS, &index))
        s_ask (self, index);
    else if (s_find (self, JOINS, &index))
        s_record (self, index, false);
    else if (s_find (self, ENDED, &index))
        s_deliver (self, index);
    else if (s_one_in (self, 6) && s_find (self, RUNS, &index))
        s_finish_try (self, index);
    else if (s_one_in (self, 6) && s_find (self, WAITS, &index))
        s_run.states [index] = ASKS;
    else
        return false;
    return true;
}

static void
s_run_program (flow_t *self)
{
    uint32_t index;
    if (s_run.fence != self->task.fence) {
        if (!s_one_in (self, 4))
            return;  //  The worker is slow to start it
        memset (&s_run, 0, sizeof s_run);
        s_run.fence = self->task.fence;
        for (uint32_t branch = 0; branch < FLOW_BRANCHES; branch++)
            s_enter (self, branch, "");
    }
    while (s_act (self)) {
        if (!self->task.fence)
            return;
        if (!s_one_in (self, self->kills))
            continue;
        flow_result (self, &self->task, 1, 1 + sim_random (&self->chance, DELAY_MS));
        return;
    }
    if (s_find (self, RUNS, &index))
        return;
    if (s_has_returned ())
        flow_result (self, &self->task, 0, 0);
    else if (s_one_in (self, 3) && s_find (self, WAITS, &index))
        s_suspend (self, index);
}

//  ---------------------------------------------------------------------------------
//  The world around the program

//  Checks that a task whose program has left wakes when any wait ends, and only then.

static void
s_judge_sleep (flow_t *self, const task_t *task)
{
    int64_t now = self->sim->broker.now;
    bool sleeps = task->state == STINT_DELAYED && task->until > now;
    bool may_wake = false;
    for (uint32_t index = 0; index < FLOW_STEPS; index++) {
        const flow_step_t *step = &self->steps [index];
        if (!s_run.known [index])
            continue;
        sim_promise (self->sim,
                     !sleeps
                         || (!step->ended && flow_end (self, step, s_run.left_at) > now),
                     "L1", "the task sleeps, and its wait %s has ended", step->name);
        may_wake |= flow_end (self, step, step->opened) <= now;
    }
    sim_promise (self->sim, sleeps || may_wake, "S9",
                 "the task wakes, and no wait has ended");
    if (!sleeps)
        s_run.left_at = 0;
}

static void
s_send (flow_t *self, uint32_t post)
{
    s_digits_t word = s_digits (self->posts [post].word), value = s_digits (post);
    flow_ask (self, "send", word.text);
    flow_text ("unique", value.text);
    flow_send (self, value.text);
}

//  Repeats the messages that the task has read, like senders that have missed the answer.

static void
s_repeat_messages (flow_t *self)
{
    for (uint32_t post = 0; post < self->post_count; post++) {
        if (!self->posts [post].taken)
            continue;
        s_send (self, post);
        sim_promise (self->sim,
                     self->reply.command == STP_ACCEPTED
                         && self->reply.state == EFFECTS_FOUND,
                     "S3", "the ended task does not recognize message %u", post);
    }
}

static void
s_disturb (flow_t *self)
{
    int64_t now = self->sim->broker.now;
    if (self->post_count < FLOW_POSTS && s_one_in (self, 6)) {
        flow_post_t post = {
            .at = now,
            .word = (uint32_t) sim_random (&self->chance, (uint64_t) FLOW_WORDS)};
        self->posts [self->post_count++] = post;
        s_send (self, self->post_count - 1);
    }
    for (uint32_t index = 0; index < FLOW_STEPS; index++) {
        flow_step_t *step = &self->steps [index];
        if (!step->child.fence || !s_one_in (self, 12))
            continue;
        flow_result (self, &step->child, 0, 0);
        step->until = now;
    }
}

static void
s_live (flow_t *self)
{
    flow_start (self);
    flow_push (self, 0, &self->task);
    for (uint32_t tick = 0; !task_ended (sim_task (self->sim, self->task.id)->state);
         tick++) {
        sim_promise (self->sim, tick < TICKS_MAX, "L1", "the program does not end");
        flow_pass (self, TICK_MS);
        s_disturb (self);
        if (s_run.left_at)
            s_judge_sleep (self, sim_task (self->sim, self->task.id));
        if (self->task.fence)
            s_run_program (self);
    }
    sim_promise (self->sim, s_has_returned (), "S1",
                 "the task has ended before its program");
    s_repeat_messages (self);
    flow_stop ();
}

void
flow_live (sim_t *sim)
{
    static flow_t self;
    uint64_t chance = sim->plan.seed;
    sim->broker.now = 1000000;
    for (int count = 0; count < PROGRAMS; count++) {
        self = (flow_t){.sim = sim, .chance = sim_random (&chance, 0)};
        self.shape = sim_random (&chance, 0);
        self.crashes = 20u << sim_random (&chance, 4);
        self.kills = 40u << sim_random (&chance, 4);
        memset (&s_run, 0, sizeof s_run);
        s_live (&self);
    }
}
