//  sim_children_judge: checks that parents wait for their children, and end with them
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_children.h"

#include "tests/sim/sim_part.h"
#include "tests/sim/sim_truth.h"

#include <stdlib.h>
#include <string.h>

//  The effects of requests on the batch of a step.

typedef struct {
    uint64_t id;   //  Number of the batch
    bool loose;    //  Children were retried or pushed when no parent could cancel them
    bool dropped;  //  A child was dropped on request
} s_family_t;

static s_family_t s_families [SIM_ACKED];
static bool s_removed;  //  A group was removed on request, with its empty batches

static s_family_t *
s_family (uint64_t batch)
{
    s_family_t *family = &s_families [sim_place (batch)];
    if (family->id != batch)
        *family = (s_family_t){.id = batch};
    return family;
}

static const step_t *
s_step (const sim_t *self, uint64_t task)
{
    const steps_t *steps = &self->broker.core->steps;
    return steps_row (steps,
                      steps_find (steps, task, stint_bytes_of (sim_step_text (SIM_PAGES))));
}

static const batch_t *
s_batch_of (const sim_t *self, uint64_t task)
{
    const batches_t *batches = &self->broker.core->batches;
    const step_t *step = s_step (self, task);
    return &batches->batches.pool [step->of_batch ? batches_find (batches, step->word) : 0];
}

//  Returns the next task of a batch that has not ended, or null. `last` is null at first.

static const task_t *
s_unfinished (const sim_t *self, const batch_t *batch, const task_t *last)
{
    const task_pool_t *tasks = &self->broker.core->tasks.tasks;
    uint32_t slot = (uint32_t) (batch - self->broker.core->batches.batches.pool);
    const task_t *task = last ? last + 1 : tasks->pool + 1;
    for (; slot && task <= tasks->pool + tasks->used; task++) {
        if (task->id && task->batch == slot && !task_ended (task->state))
            return task;
    }
    return NULL;
}

static uint32_t
s_depth (const sim_t *self, uint64_t id)
{
    uint32_t depth = 0;
    for (const task_t *task = sim_task (self, id); task;
         task = sim_children_parent (self, task))
        depth++;
    return depth;
}

//  ---------------------------------------------------------------------------------
//  Answers to the parent

static void
s_judge_batch (sim_t *self, const sim_step_t *step, const reply_t *reply,
               sim_step_ask_t *ask)
{
    const batch_t *batch = s_batch_of (self, ask->id);
    stint_bytes_t name = sim_broker_fetch (reply->place, self);
    sim_promise (self,
                 batch->id && name.size == strlen (batch->name)
                     && memcmp (name.data, batch->name, name.size) == 0,
                 "S2", "task %lu is not told the batch of its children", ask->id);
    sim_promise (self, !step->batch || step->batch == batch->id, "S3",
                 "task %lu had its children in batch %lu, and gets batch %lu", ask->id,
                 step->batch, batch->id);
    sim_promise (self, s_depth (self, ask->id) <= STEPS_DEPTH, "S12",
                 "the children of task %lu are too deep", ask->id);
    ask->batch = batch->id;
    ask->pushed = batch->pushed;
    ask->sealed = batch->flags & BATCH_SEALED;
    if (reply->state == STINT_READY)
        sim_seen (self, RARE_CHILDREN_AGAIN);
}

void
sim_children_told (sim_t *self, sim_step_t *step, const reply_t *reply, sim_step_ask_t *ask)
{
    bool waits = reply->state == STINT_DELAYED;
    step->told = waits && step->told && step->waits == ask->fence;
    step->waits = waits ? ask->fence : 0;
    if (ask->what == SIM_CHILDREN) {
        s_judge_batch (self, step, reply, ask);
        return;
    }
    const task_t *child = s_unfinished (self, s_batch_of (self, ask->id), NULL);
    sim_promise (self, waits || !child, "S21",
                 "task %lu goes on before its child %lu has ended", ask->id, child->id);
    sim_promise (self, !waits || child, "L1", "task %lu waits for children that have ended",
                 ask->id);
    ask->failed = !batch_well (s_batch_of (self, ask->id));
    if (!waits)
        sim_seen (self, RARE_CHILDREN_JOINED);
}

void
sim_children_refused (sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    const batch_t *batch = s_batch_of (self, message->id);
    if (strstr (reply->text, "levels deep")) {
        sim_promise (self, s_depth (self, message->id) > STEPS_DEPTH, "L1",
                     "task %lu may have children, and gets none", message->id);
        sim_seen (self, RARE_CHILDREN_DEEP);
    }
    //  Only a request deletes children that their parent needs (PROTOCOL.md, "Children")
    if (strstr (reply->text, "were deleted"))
        sim_promise (self, batch->id ? s_family (batch->id)->dropped : s_removed, "S1",
                     "children of task %lu are gone", message->id);
}

//  ---------------------------------------------------------------------------------
//  The end of the wait

bool
sim_children_run (const sim_t *self, const task_t *task)
{
    const step_t *step = s_step (self, task->id);
    return step->kind == STEP_WAITS && step->fence == task->fence
           && s_unfinished (self, s_batch_of (self, task->id), NULL);
}

void
sim_children_given (sim_t *self, const sim_steps_t *known)
{
    const sim_step_t *step = &known->steps [SIM_PAGES];
    const batch_t *batch = s_batch_of (self, known->id);
    if (!step->told || step->waits != known->parted)
        return;
    //  A child that is retried later does not stop its parent (PROTOCOL.md, "Children")
    for (const task_t *child = NULL; (child = s_unfinished (self, batch, child));)
        sim_promise (self, sim_truth_of (self, child->id)->retried, "S21",
                     "task %lu begins before its child %lu has ended", known->id,
                     child->id);
}

//  ---------------------------------------------------------------------------------
//  Children

void
sim_children_changed (sim_t *self, const task_t *before, stp_command_t command)
{
    const batch_t *batch = &self->broker.core->batches.batches.pool [before->batch];
    const task_t *parent = sim_children_owner (self, batch->id);
    if (!batch->id)
        return;
    s_family_t *family = s_family (batch->id);
    family->dropped |= command == STP_DROP;
    family->loose |= command == STP_RETRY
                     && (!parent || task_ended (parent->state) || batch_aborted (batch));
}

static void
s_judge_taken (sim_t *self, const sim_message_t *message, const task_t *parent)
{
    for (; parent; parent = sim_children_parent (self, parent)) {
        const sim_truth_t *truth = sim_truth_of (self, parent->id);
        sim_promise (self,
                     !message->terms.order || !truth || truth->group != message->group
                         || truth->terms.order != message->terms.order,
                     "L1", "a child waits in line behind task %lu, which waits for it",
                     parent->id);
    }
}

//  Checks that no limit of a group keeps the children of its own tasks out.

static void
s_judge_push (sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    const core_t *core = self->broker.core;
    if (core->next_id > self->before.next_task) {
        s_judge_taken (self, message, sim_children_owner (self, message->batch));
        return;
    }
    bool room = core->tasks.tasks.count + message->item_count <= core->limits.tasks;
    bool full =
        reply->command == STP_FULL && room && strstr (reply->text, "the group holds");
    bool drains = reply->command == STP_ERROR && strcmp (reply->code, "draining") == 0;
    sim_promise (self, !(full || drains) || !sim_children_needed (self, message), "L1",
                 "children of a task of %s are refused: %s", sim_groups [message->group],
                 reply->text);
}

static void
s_after (sim_t *self, const sim_message_t *message, uint32_t session)
{
    bool pushes = message->command == STP_PUSH && message->batch;
    bool removes = message->command == STP_GROUP && !message->setting;
    const reply_t *reply = pushes || removes ? sim_answer (self, message) : NULL;
    (void) session;
    if (reply && pushes)
        s_judge_push (self, message, reply);
    s_removed |= reply && removes && reply->command == STP_ACCEPTED;
}

//  Checks that the children of a step are kept and not cancelled while their parent needs
//  them, and that they are cancelled when it does not. A DROP deletes them earlier, a
//  retried parent finds them cancelled, and a child that is retried by itself outlives its
//  parent (PROTOCOL.md, "Children").

static void
s_judge_family (sim_t *self, const batch_t *batch)
{
    const s_family_t *family = s_family (batch->id);
    const task_t *parent = sim_children_owner (self, batch->id);
    sim_promise (self, !parent || family->dropped || batch->held == batch->pushed, "S25",
                 "task %lu needs the results of batch %lu, and some are gone", parent->id,
                 batch->id);
    sim_audit (self, !parent || batch->parent == parent->id, "L1",
               "batch %lu will not wake task %lu", batch->id, parent->id);
    if (parent && !task_ended (parent->state)) {
        const sim_truth_t *truth = sim_truth_of (self, parent->id);
        sim_promise (self, !batch_aborted (batch) || !truth || truth->retried, "S22",
                     "the children of task %lu are cancelled, and it goes on", parent->id);
        return;
    }
    const task_t *child = family->loose ? NULL : s_unfinished (self, batch, NULL);
    sim_promise (self, !child, "S22", "task %lu of batch %s outlives its parent", child->id,
                 batch->name);
}

static bool
s_is_of_step (const batch_t *batch)
{
    return batch->id && batch->name [0] >= '1' && batch->name [0] <= '9';
}

static void
s_ran (sim_t *self, bool done)
{
    const batch_pool_t *batches = &self->broker.core->batches.batches;
    if (!done || batches->used == 0)
        return;
    const batch_t *batch = &batches->pool [1 + self->world_events % batches->used];
    if (s_is_of_step (batch))
        s_judge_family (self, batch);
}

static void
s_begin (sim_t *self)
{
    (void) self;
    memset (s_families, 0, sizeof s_families);
    s_removed = false;
}

const sim_part_t sim_children_part = {.begin = s_begin, .after = s_after, .ran = s_ran};
