//  sim_step_judge: checks the answers of the broker to requests about steps
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/policy.h"
#include "tests/sim/sim_children.h"
#include "tests/sim/sim_clean_up.h"
#include "tests/sim/sim_part.h"
#include "tests/sim/sim_resume.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

//  The state of the task and the step before the core handles a STEP message.

static struct {
    uint16_t failures;  //  Failures of the task
    uint32_t number;    //  Number of the step's record
    bool recorded;      //  The step had a record
    bool result;        //  This record was a result
    bool waits;         //  This record was a wait of the same attempt
} s_before;

static bool
s_same (const sim_body_t *one, const sim_body_t *other)
{
    return one->of == other->of && one->fence == other->fence && one->nonce == other->nonce;
}

static const step_t *
s_step (const sim_t *self, const sim_message_t *message)
{
    const steps_t *steps = &self->broker.core->steps;
    stint_bytes_t name = stint_bytes_of (sim_step_text (message->group));
    return steps_row (steps, steps_find (steps, message->id, name));
}

//  Returns a number that is another one after each restore.

static uint64_t
s_life (const sim_t *self)
{
    return 1 + self->broker.core->life.first_id;
}

//  Returns true if a task may have run steps after the backup that it was restored from,
//  and nobody has decided about that (PROTOCOL.md, "Steps").

static bool
s_is_doubted (const sim_t *self, const sim_steps_t *known)
{
    return known->id <= self->past.task && known->decided != s_life (self);
}

//  Notes that the value of a step may change.

static void
s_change (sim_step_t *step)
{
    step->version++;
    step->value.size = step->order = 0;
    step->use = step->batch = step->once = step->waits = 0;
    step->told = false;
}

//  ---------------------------------------------------------------------------------
//  Answers of the core

static void
s_before_step (sim_t *self, const sim_message_t *message, uint32_t session)
{
    (void) session;
    if (message->command != STP_STEP || message->setting == SIM_SEND)
        return;
    const task_t *task = sim_task (self, message->id);
    const step_t *step = s_step (self, message);
    s_before.number = step->number;
    s_before.failures = task ? task->failures : 0;
    s_before.recorded = step->place.block > 0;
    s_before.result = step->kind == STEP_RESULT;
    s_before.waits = step->kind == STEP_WAITS && step->fence == message->items [0].fence;
}

//  Checks that an attempt whose request was accepted is the one that runs, and that no
//  other command of it has used the step.

static void
s_judge_attempt (sim_t *self, const sim_step_t *step, const sim_step_ask_t *ask)
{
    const sim_truth_t *truth = sim_truth_of (self, ask->id);
    const task_t *task = sim_task (self, ask->id);
    bool newest = truth->begun_id != ask->id || truth->begun_fence <= ask->fence;
    bool enters = ask->what == SIM_BEGIN || ask->what >= SIM_WAIT;
    sim_promise (
        self, newest && task && task->state == STINT_RUNNING && task->fence == ask->fence,
        "S4", "attempt %lx of task %lu uses step %s and is over", ask->fence, ask->id,
        sim_step_text (ask->name));
    sim_promise (
        self, !enters || step->used != ask->fence || !step->use || step->use == ask->use,
        "S4", "two commands of task %lu use step %s", ask->id, sim_step_text (ask->name));
    sim_promise (self, !sim_clean_up_runs (self, ask->id), "S4",
                 "task %lu uses step %s, and its cancelled program may still run", ask->id,
                 sim_step_text (ask->name));
}

//  Checks that the failures of a task are reset by the first new record of an attempt that
//  has used what was recorded last before it, and by nothing else.

static void
s_judge_progress (sim_t *self, sim_steps_t *known, const sim_step_ask_t *ask, bool records)
{
    uint16_t failures = sim_task (self, known->id)->failures;
    bool first = records && !s_before.recorded && ask->fence;
    bool used = known->last == 0
                || (known->last != SIM_LAST_UNKNOWN
                    && known->steps [known->last - 1].used == ask->fence);
    bool resets = first && known->recorded != ask->fence && used;
    sim_predict (self,
                 known->last == SIM_LAST_UNKNOWN
                     || failures == (resets ? 0 : s_before.failures),
                 "S7", "task %lu had %u failures before step %s, and has %u", known->id,
                 s_before.failures, sim_step_text (ask->name), failures);
    if (failures < s_before.failures)
        sim_seen (self, RARE_STEP_PROGRESS);
    if (first)
        known->recorded = ask->fence;
    if (records)
        known->last = ask->name + 1u;
}

//  Checks an answer without a result: the step has none, and has not begun in another
//  attempt if it runs only once.

static void
s_judge_none (sim_t *self, const sim_step_t *step, const sim_step_ask_t *ask)
{
    sim_promise (self, !step->value.size, "S5", "step %s of task %lu had a result",
                 sim_step_text (ask->name), ask->id);
    sim_promise (self, !step->once || step->once == ask->fence, "S4",
                 "step %s of task %lu begins again", sim_step_text (ask->name), ask->id);
}

//  Checks that a program is told to wait only as long as there is a reason, and notes when
//  the wait will end. While the record of the wait may be lost, another one can follow
//  (PROTOCOL.md, "Steps").

static void
s_judge_wait (sim_t *self, sim_steps_t *known, sim_step_t *step,
              const sim_message_t *message)
{
    int64_t now = self->broker.now;
    const char *name = sim_step_text (message->group);
    int64_t until = message->count > 0 ? now + (int64_t) message->count - 1 : STEPS_NEVER;
    sim_promise (self, !sim_post_first (known, sim_step_word (known->id, message->group)),
                 "S1", "step %s of task %lu waits, and its message was accepted", name,
                 known->id);
    sim_promise (self, !step->told || step->until > now, "L1",
                 "step %s of task %lu waits for too long", name, known->id);
    step->told = step->told && step->waits == message->items [0].fence;
    step->waits = message->items [0].fence;
    if (step->told)
        return;
    step->from = step->from && step->from < until ? step->from : until;
    step->until = step->until > until ? step->until : until;
}

//  Checks the result of a step. A wait has ended with a message, or in time without one.

static void
s_judge_result (sim_t *self, sim_steps_t *known, sim_step_t *step, sim_step_ask_t *ask)
{
    const char *name = sim_step_text (ask->name);
    bool waits = ask->what == SIM_WAIT;
    bool message = waits && ask->value.nonce % (1 << SIM_NAME_BITS) >= SIM_STEPS;
    sim_promise (self, ask->value.size > 0 && ask->value.of == known->id, "S5",
                 "the result of step %s of task %lu is gone", name, known->id);
    sim_promise (self, !step->value.size || s_same (&step->value, &ask->value), "S4",
                 "step %s of task %lu has another result", name, known->id);
    step->waits = 0;
    step->told = false;
    if (s_before.result || !waits) {
        sim_seen (self, RARE_STEP_SHOWN);
        return;
    }
    ask->fresh = true;
    if (message) {
        const sim_post_t *taken = sim_post_find (known, ask->value.nonce);
        sim_promise (self, !taken || !s_before.recorded || taken->at <= step->until, "S9",
                     "step %s of task %lu takes a message that came too late", name,
                     known->id);
        sim_post_taken (self, known, ask);
        return;
    }
    sim_promise (self, self->broker.now >= step->from, "S9",
                 "step %s of task %lu waits no longer, %ld ms early", name, known->id,
                 step->from - self->broker.now);
    const sim_post_t *post = sim_post_first (known, sim_step_word (known->id, ask->name));
    sim_promise (self, !post || (step->from && post->at > step->from), "S1",
                 "step %s of task %lu has not got its message", name, known->id);
}

//  Checks that no result remains when a program is told so: it would run that step again.

static void
s_judge_all (sim_t *self, const sim_steps_t *known, const sim_step_ask_t *ask)
{
    for (uint8_t name = 0; name < (uint8_t) SIM_STEPS; name++) {
        const sim_step_t *step = &known->steps [name];
        if (!step->value.size)
            continue;
        //  A higher fence is that of an attempt that a crash has undone (PROTOCOL.md, "One
        //  result for each task")
        sim_promise (self, step->used >= ask->fence, "S5",
                     "task %lu has all its results, and not that of %s", known->id,
                     sim_step_text (name));
        sim_seen (self, RARE_STEP_ALL);
    }
}

static void
s_judge_outcome (sim_t *self, sim_steps_t *known, const sim_message_t *message,
                 const reply_t *reply, sim_step_ask_t *ask)
{
    sim_step_t *step = &known->steps [ask->name];
    bool waits = reply->state == STINT_DELAYED;
    bool children = ask->name == SIM_PAGES && reply->state != STINT_DONE;
    if (children)
        sim_children_told (self, step, reply, ask);
    else if (waits)
        s_judge_wait (self, known, step, message);
    if (reply->state == STINT_DONE) {
        stint_bytes_t bytes = sim_broker_fetch (reply->place, self);
        sim_promise (self, sim_body_read (self, bytes, false, &ask->value), "S2",
                     "the result of step %s of task %lu is not what was sent",
                     sim_step_text (ask->name), known->id);
        s_judge_result (self, known, step, ask);
    }
    else
        s_judge_none (self, step, ask);
    bool begins = ask->what == SIM_BEGIN && ask->name == SIM_TRANSFER
                  && reply->state == STINT_RUNNING && !s_before.recorded;
    sim_promise (self, !begins || !s_is_doubted (self, known), "S4",
                 "task %lu may have run its step %s before the restore", known->id,
                 sim_step_text (ask->name));
    bool records = children ? s_step (self, message)->number != s_before.number
                            : (waits && !s_before.waits) || begins || ask->fresh;
    s_judge_progress (self, known, ask, records);
    step->used = ask->fence;
    step->use = ask->use;
    if (reply->number == 1)
        s_judge_all (self, known, ask);
}

static void
s_judge_accepted (sim_t *self, sim_steps_t *known, const sim_message_t *message,
                  sim_step_ask_t *ask)
{
    sim_step_t *step = &known->steps [ask->name];
    ask->value = message->items [0].body;
    ask->fresh = ask->what == SIM_END && !s_before.result;
    if (ask->what == SIM_END)
        sim_promise (self, !step->value.size || s_same (&step->value, &ask->value), "S4",
                     "step %s of task %lu gets a second result", sim_step_text (ask->name),
                     known->id);
    else
        s_change (step);
    step->waits = 0;
    step->told = false;
    if (ask->what == SIM_WRITE && s_before.recorded)
        known->changed = step_changer (ask->fence);
    if (ask->what == SIM_GIVE) {
        sim_seen (self, RARE_STEP_GIVEN);
        sim_resume_refused (self, known->id, sim_task (self, known->id)->fence);
    }
    s_judge_progress (self, known, ask,
                      ask->fresh || ask->what == SIM_WRITE || ask->what == SIM_GIVE);
    if (ask->what == SIM_UNDO)
        known->last = SIM_LAST_UNKNOWN;
    step->used = ask->fence;
    step->use = ask->what == SIM_UNDO ? 0 : ask->use;
}

//  Checks that a step which runs only once may have begun. After a restore, the refusal
//  records that.

static void
s_judge_begun (sim_t *self, sim_steps_t *known, const sim_message_t *message)
{
    sim_seen (self, RARE_STEP_BEGUN);
    if (s_before.recorded)
        return;
    sim_promise (self, s_is_doubted (self, known) || known->undecided, "L1",
                 "step %s of task %lu has not begun, and is refused",
                 sim_step_text (message->group), known->id);
    sim_seen (self, RARE_STEP_DOUBTED);
    known->last = SIM_LAST_UNKNOWN;
    known->recorded = message->items [0].fence;
}

static void
s_judge_refusal (sim_t *self, sim_steps_t *known, const sim_message_t *message,
                 const reply_t *reply)
{
    const task_t *task = sim_task (self, message->id);
    bool stale = strcmp (reply->code, "stale") == 0;
    sim_promise (self,
                 !stale || !task || task->state != STINT_RUNNING
                     || task->fence != message->items [0].fence,
                 "L2", "task %lu runs, and cannot use its steps", message->id);
    if (stale)
        sim_seen (self, RARE_STEP_STALE);
    if (stale && task && !leave_is_suspended (self->broker.core, task))
        sim_resume_refused (self, message->id, message->items [0].fence);
    if (strcmp (reply->code, "used") == 0)
        sim_seen (self, RARE_STEP_USED);
    if (strcmp (reply->code, "begun") == 0)
        s_judge_begun (self, known, message);
    if (message->group == SIM_PAGES && message->setting != SIM_SEND)
        sim_children_refused (self, message, reply);
}

static void
s_after_step (sim_t *self, const sim_message_t *message)
{
    const reply_t *reply = sim_answer (self, message);
    sim_steps_t *known = reply ? sim_steps_of (self, message->id) : NULL;
    if (!known)
        return;
    sim_step_ask_t *ask = sim_step_note (message->request);
    *ask = (sim_step_ask_t){.request = message->request,
                            .id = message->id,
                            .fence = message->items [0].fence,
                            .use = message->producer,
                            .what = message->setting,
                            .name = message->group,
                            .group = message->groups};
    if (reply->command == STP_ERROR)
        s_judge_refusal (self, known, message, reply);
    if (reply->command == STP_ERROR || reply->command == STP_FULL)
        return;
    if (ask->what == SIM_SEND) {
        sim_post_sent (self, known, message, reply, ask);
        return;
    }
    if (ask->fence)
        s_judge_attempt (self, &known->steps [ask->name], ask);
    if (reply->command == STP_OUTCOME)
        s_judge_outcome (self, known, message, reply, ask);
    else
        s_judge_accepted (self, known, message, ask);
    ask->version = known->steps [ask->name].version;
}

//  Notes that a task was retried from a step: this step and all later ones are forgotten.

static void
s_after_retry (sim_t *self, const sim_message_t *message)
{
    const reply_t *reply = sim_answer (self, message);
    sim_steps_t *known = reply ? sim_steps_of (self, message->id) : NULL;
    if (!known || reply->command != STP_ACCEPTED || reply->count == 0)
        return;
    uint32_t order = known->steps [message->sequence - 1].order;
    for (uint8_t name = 0; name < (uint8_t) SIM_STEPS; name++) {
        sim_step_t *step = &known->steps [name];
        if (!order || !step->order || step->order >= order)
            s_change (step);
    }
    known->last = SIM_LAST_UNKNOWN;
    known->forgot = true;
    known->decided = s_life (self);
    known->undecided = false;
    for (uint32_t index = 0; index < known->post_count; index++) {
        if (known->posts [index].taker || known->posts [index].unsure)
            known->posts [index].unique = 0;
    }
    sim_seen (self, RARE_STEP_FROM);
}

static void
s_after (sim_t *self, const sim_message_t *message, uint32_t session)
{
    if (message->broken)
        return;
    if (message->command == STP_RESULT)
        sim_step_results (self, message, session);
    else if (message->command == STP_STEP)
        s_after_step (self, message);
    else if (message->command == STP_RETRY && message->sequence)
        s_after_retry (self, message);
}

const sim_part_t sim_step_part = {.begin = sim_step_begin,
                                  .command = STP_STEP,
                                  .write = sim_step_write,
                                  .before = s_before_step,
                                  .after = s_after,
                                  .ran = sim_step_ran,
                                  .leaves = sim_step_leaves,
                                  .recovered = sim_step_recovered};
