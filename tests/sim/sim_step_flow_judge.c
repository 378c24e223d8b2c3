//  sim_step_flow_judge: checks that a program has the effects of a run without a crash
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_step_flow.h"

#include <stdlib.h>
#include <string.h>

int64_t
flow_end (const flow_t *self, const flow_step_t *step, int64_t since)
{
    uint32_t words = step->kind == FLOW_FIRST ? 2 : step->kind == FLOW_RECEIVE;
    for (const flow_post_t *post = self->posts; post < self->posts + self->post_count;
         post++) {
        if (post->at > since && post->at <= step->until && post->word >= step->word
            && post->word < step->word + words)
            return post->at;
    }
    return step->until;
}

//  Checks the result of a wait, and returns when the wait ended.

static int64_t
s_judge_wait (flow_t *self, const flow_step_t *step)
{
    bool first = step->kind == FLOW_FIRST;
    if (strcmp (self->body, first ? "late\n" : "late") == 0) {
        sim_promise (self->sim, step->until <= self->sim->broker.now, "S9",
                     "wait %s ends early", step->name);
        return step->until;
    }
    char *rest = self->body;
    uint64_t word = first ? strtoul (rest, &rest, 10) : step->word;
    uint64_t index = strtoul (rest, &rest, 10);
    sim_promise (self->sim,
                 !*rest && index < self->post_count && self->posts [index].word == word,
                 "S2", "wait %s has a message that nobody has sent to it", step->name);
    flow_post_t *post = &self->posts [index];
    sim_promise (self->sim, !post->taken, "S4", "wait %s has the message of another",
                 step->name);
    sim_promise (self->sim, post->at <= step->until, "S9",
                 "wait %s takes a message that came too late", step->name);
    post->taken = true;
    return post->at;
}

static void
s_judge_open (flow_t *self, const flow_step_t *step)
{
    int64_t now = self->sim->broker.now;
    bool waits = self->reply.state == STINT_DELAYED;
    bool backs_off = step->kind == FLOW_WORK && step->failures > 0;
    sim_promise (self->sim, !step->ended, "S5", "step %s has lost its outcome", step->name);
    sim_promise (self->sim, self->reply.attempts == step->failures, "S7",
                 "step %s has failed %u times, not %u", step->name, step->failures,
                 self->reply.attempts);
    sim_promise (self->sim, !waits || step->until > now, "L1", "step %s waits for too long",
                 step->name);
    sim_promise (self->sim,
                 waits || step->until <= now || (step->kind == FLOW_WORK && !backs_off),
                 "S9", "step %s goes on early", step->name);
}

void
flow_judge_answer (flow_t *self, flow_step_t *step)
{
    bool failed = self->reply.state == STINT_DEAD;
    sim_story (self->sim, "broker", 0, "%s is %s, number %u: %s", step->name,
               stint_state_name ((stint_state_t) self->reply.state), self->reply.step.order,
               self->body);
    if (!failed && self->reply.state != STINT_DONE)
        s_judge_open (self, step);
    else if (step->ended)
        sim_promise (self->sim,
                     failed == step->failed && strcmp (step->value, self->body) == 0, "S4",
                     "step %s has another outcome", step->name);
    else {
        sim_promise (self->sim,
                     !failed && step->kind != FLOW_WORK && step->kind != FLOW_CHILD, "S2",
                     "step %s has an outcome that nobody has recorded", step->name);
        step->ended = s_judge_wait (self, step);
        memcpy (step->value, self->body, FLOW_TEXT);
    }
}

//  The waits of an undecided stage are the newest for their messages, so each gets the
//  first one that comes after it was opened, or an earlier one.

static int64_t
s_latest (const flow_t *self, const flow_step_t *step)
{
    if (step->kind == FLOW_WORK || step->kind == FLOW_NONE)
        return step->ended ? step->ended : CORE_NEVER;
    return flow_end (self, step, step->opened);
}

void
flow_judge_winner (flow_t *self, flow_step_t *step, const flow_step_t *rival)
{
    sim_promise (self->sim, !rival->won, "S4", "both %s and %s have won their race",
                 step->name, rival->name);
    sim_promise (self->sim, step->ended <= s_latest (self, step), "S1",
                 "wait %s has missed a message", step->name);
    sim_promise (self->sim, step->won || step->ended <= s_latest (self, rival), "S9",
                 "%s wins, and %s has ended before", step->name, rival->name);
    if (step->won && rival->ended)
        sim_seen (self->sim, RARE_FLOW_RACE);
    if (step->won && step->failed)
        sim_seen (self->sim, RARE_FLOW_CATCH);
    step->won = true;
}
