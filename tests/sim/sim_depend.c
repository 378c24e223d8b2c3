//  sim_depend: checks that tasks start only after the tasks and batches they wait for
//  SPDX-License-Identifier: MPL-2.0
//
//  When the core accepts a push, the simulator records the dependencies of its tasks.
//  When the core sends a task to a worker, and again after each crash, the simulator
//  checks that the dependencies of the task have ended. A dependency that was retried
//  since then is not checked, because its earlier end is no longer known (PROTOCOL.md,
//  "Dependencies").

#include "tests/sim/sim_depend.h"

#include "tests/sim/sim_restore.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

#define RECENT 30  //  Tasks wait only for some of the last so many tasks

//  What the simulator knows of each batch.

static struct {
    uint64_t id;
    uint64_t sealing;  //  Request that seals the batch
    bool sealed;       //  The answer to `sealing` was sent
    bool complete;     //  Complete since the last start of the broker
    uint64_t again;    //  Number of retried ends when it was complete
} s_sets [SIM_ACKED];

//  ---------------------------------------------------------------------------------
//  Pushes

static uint64_t
s_any_accepted (const sim_t *self, uint64_t *chance)
{
    uint32_t recent = self->truth_count < RECENT ? self->truth_count : RECENT;
    if (recent == 0)
        return 0;
    const sim_truth_t *truth =
        &self->truths [self->truth_count - 1 - sim_random (chance, recent)];
    return truth->accepted ? truth->id : 0;
}

sim_after_t
sim_depend_draw (const sim_t *self, uint64_t *chance, uint64_t batch)
{
    sim_after_t after = {.when = (uint8_t) sim_random (chance, 3)};
    if (sim_random (chance, 100) >= self->plan.terms)
        return (sim_after_t){0};
    if (sim_random (chance, 2))
        after.tasks [0] = s_any_accepted (self, chance);
    if (sim_random (chance, 4) == 0)
        after.tasks [1] = s_any_accepted (self, chance);
    if (sim_random (chance, 3) == 0)
        after.batch = self->peers [sim_random (chance, self->plan.clients)].client.batch;
    if (after.batch == batch && sim_random (chance, 8) > 0)
        after.batch = 0;
    after.chain = sim_random (chance, 3) == 0;
    return after;
}

uint32_t
sim_depend_count (const sim_after_t *after, uint32_t index)
{
    return 0u + (after->tasks [0] > 0) + (after->tasks [1] > 0) + (after->batch > 0)
           + (after->chain && index > 0);
}

void
sim_depend_write (const sim_after_t *after, uint32_t index, stint_writer_t *out)
{
    bool chained = after->chain && index > 0;
    stint_write_text (out, "when");
    stint_write_text (out, after_when (after->when));
    stint_write_text (out, "after_batches");
    stint_write_array (out, after->batch > 0);
    if (after->batch)
        stint_write_number (out, after->batch);
    stint_write_text (out, "after");
    stint_write_array (out, sim_depend_count (after, index) - (after->batch > 0));
    for (size_t at = 0; at < 2; at++) {
        if (after->tasks [at])
            stint_write_number (out, after->tasks [at]);
    }
    if (chained)
        stint_write_signed (out, -1);
}

void
sim_depend_taken (sim_t *self, const sim_message_t *message, uint64_t first)
{
    uint64_t at = sim_place (message->batch);
    sim_promise (self,
                 !message->batch || s_sets [at].id != message->batch || !s_sets [at].sealed,
                 "S22", "batch %lu was sealed and takes task %lu", message->batch, first);
    for (uint32_t index = 0; index < message->item_count; index++) {
        sim_truth_t *truth = &self->truths [message->items [index].body.of];
        truth->set = message->batch;
        truth->after = message->terms.after;
        truth->previous = truth->after.chain && index > 0 ? first + index - 1 : 0;
    }
}

//  ---------------------------------------------------------------------------------
//  Starts

//  Number of a task's dependencies by how they have ended.

typedef struct {
    uint32_t well;     //  Dependencies that have succeeded
    uint32_t badly;    //  Dependencies that have ended otherwise
    uint32_t unknown;  //  Dependencies retried, or deleted as allowed
    uint64_t open;     //  An unfinished dependency; 0: none
    uint64_t gone;     //  A missing dependency that should exist; 0: none
} s_ends_t;

bool
sim_depend_waits (const sim_truth_t *truth)
{
    return sim_depend_count (&truth->after, truth->previous > 0) > 0 || truth->follows;
}

static void
s_look_at_task (sim_t *self, uint64_t id, s_ends_t *ends)
{
    const sim_truth_t *truth = sim_truth_of (self, id);
    const task_t *task = sim_task (self, id);
    if (!truth || truth->retried || truth->dropped)
        ends->unknown++;
    else if (!task)
        ends->gone = id;
    else if (!task_ended (task->state))
        ends->open = id;
    else if (task->state == STINT_DONE)
        ends->well++;
    else
        ends->badly++;
    if (task && task_ended (task->state)
        && task->until + 2 * CORE_SWEEP_MS < self->broker.now)
        sim_seen (self, RARE_AFTER_KEPT);
}

//  Counts how the tasks of a batch have ended, as dependencies of a later task. Tasks
//  that a client had collected before the later task was pushed may be missing
//  (PROTOCOL.md, "Collecting outcomes").

static void
s_look_at_batch (sim_t *self, uint64_t batch, s_ends_t *ends)
{
    uint32_t badly = ends->badly;
    for (uint32_t index = 0; index < self->truth_count; index++) {
        const sim_truth_t *truth = &self->truths [index];
        const task_t *task =
            truth->set == batch && truth->id ? sim_task (self, truth->id) : NULL;
        if (truth->set == batch && truth->id && (truth->retried || !task))
            ends->unknown++;
        else if (task && !task_ended (task->state))
            ends->open = task->id;
        else if (task && task->state != STINT_DONE)
            ends->badly++;
    }
    ends->well += ends->badly == badly;
}

static s_ends_t
s_look (sim_t *self, const sim_truth_t *truth)
{
    s_ends_t ends = {0};
    for (size_t at = 0; at < 2; at++) {
        if (truth->after.tasks [at])
            s_look_at_task (self, truth->after.tasks [at], &ends);
    }
    if (truth->previous)
        s_look_at_task (self, truth->previous, &ends);
    if (truth->follows)
        s_look_at_task (self, truth->follows, &ends);
    if (truth->after.batch)
        s_look_at_batch (self, truth->after.batch, &ends);
    return ends;
}

bool
sim_depend_bars (sim_t *self, const sim_truth_t *truth)
{
    if (!sim_depend_waits (truth) || truth->after.when == AFTER_ANY)
        return false;
    s_ends_t ends = s_look (self, truth);
    return truth->after.when == AFTER_SUCCESS ? ends.badly + ends.unknown > 0
                                              : !ends.open && ends.badly == 0;
}

//  Counts how the dependencies of a task have ended, and checks that none is unfinished
//  or missing.

static s_ends_t
s_judge (sim_t *self, const sim_truth_t *truth)
{
    s_ends_t ends = s_look (self, truth);
    sim_promise (self, !ends.open, "S21",
                 "task %lu begins, and task %lu that it waits for has not ended", truth->id,
                 ends.open);
    sim_promise (self, !ends.gone, "S21",
                 "task %lu begins, and task %lu that it waits for is forgotten", truth->id,
                 ends.gone);
    return ends;
}

void
sim_depend_given (sim_t *self, const sim_truth_t *truth, const reply_t *reply)
{
    if (!sim_depend_waits (truth))
        return;
    s_ends_t ends = s_judge (self, truth);
    //  A task that follows its key runs after any outcome (PROTOCOL.md, "Terms")
    sim_promise (self,
                 truth->after.when == AFTER_ANY || truth->follows || ends.unknown > 0
                     || (truth->after.when == AFTER_SUCCESS) == (ends.badly == 0),
                 "S21", "task %lu was to run behind %s: %u ended well, %u did not",
                 truth->id, after_when (truth->after.when), ends.well, ends.badly);
    sim_seen (self, truth->after.batch ? RARE_AFTER_BATCH : RARE_AFTER_TASK);
    if (reply->durable)
        sim_seen (self, RARE_AFTER_GATE);
}

//  Checks a task that the core has cancelled because a dependency did not end as
//  required. A task that may start regardless of how its dependencies end must not be
//  cancelled.

void
sim_depend_doomed (sim_t *self, uint64_t id)
{
    const sim_truth_t *truth = sim_truth_of (self, id);
    sim_seen (self, RARE_AFTER_DOOMED);
    sim_promise (self, truth && sim_depend_waits (truth) && truth->after.when != AFTER_ANY,
                 "S21", "task %lu was cancelled because of others and waits for none", id);
    s_ends_t ends = s_look (self, truth);
    bool known = ends.unknown == 0 && !ends.gone && !ends.open;
    sim_promise (self, !known || (truth->after.when == AFTER_SUCCESS) == (ends.badly > 0),
                 "S21",
                 "task %lu was to run behind %s and was cancelled: %u did not end well", id,
                 after_when (truth->after.when), ends.badly);
}

//  ---------------------------------------------------------------------------------
//  Batches

//  Returns true if a batch keeps tasks from ever ending: a paused batch must be resumed,
//  and a batch on which other tasks depend must be sealed.

static bool
s_holds_up (const core_t *core, const batch_t *batch, bool paused)
{
    return paused ? batch->flags & BATCH_PAUSED
                  : !(batch->flags & BATCH_SEALED)
                        && depends_source (&core->depends, after_key (batch->id, true));
}

static void
s_pick_batch (const sim_t *self, sim_message_t *message)
{
    const core_t *core = self->broker.core;
    for (uint32_t slot = 1; core && slot <= core->batches.batches.used; slot++) {
        const batch_t *batch = &core->batches.batches.pool [slot];
        if (!batch->id || !s_holds_up (core, batch, message->cursor > 0))
            continue;
        const char *group = core_group_name (core, batch->group);
        for (uint8_t name = 0; name < SIM_GROUPS; name++) {
            message->group = strcmp (group, sim_groups [name]) ? message->group : name;
            message->setting =
                strcmp (batch->name, sim_groups [name]) ? message->setting : name;
        }
    }
}

//  Returns a random BATCH message, which may pause, resume or seal a batch, or limit the
//  number of its dead tasks.

sim_message_t
sim_depend_draw_batch (const sim_t *self, uint64_t *chance)
{
    sim_message_t message = {.command = STP_BATCH};
    uint8_t which = self->peers [sim_random (chance, self->plan.clients)].client.batch_name;
    message.group = which % SIM_GROUPS;
    message.setting = which / SIM_GROUPS;
    if (sim_random (chance, 2))
        message.cursor = self->calm ? SIM_RESUMES : 1 + sim_random (chance, SIM_RESUMES);
    else
        message.more = self->calm || sim_random (chance, 2);
    if (!self->calm && sim_random (chance, 2))
        message.count = 1 + sim_random (chance, 2);
    if (!self->calm && sim_random (chance, 2))
        message.sequence =
            !message.more && !message.cursor && sim_random (chance, 2) == 0 ? 2 : 1;
    if (self->calm)
        s_pick_batch (self, &message);
    return message;
}

void
sim_depend_set (const sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    uint64_t batch = sim_restore_batch (self, reply->batch);
    uint64_t at = sim_place (batch);
    if (s_sets [at].id != batch) {
        s_sets [at].id = batch;
        s_sets [at].sealed = false;
        s_sets [at].complete = false;
    }
    if (message->more)
        s_sets [at].sealing = message->request;
}

void
sim_depend_leaves (sim_t *self, const reply_t *reply)
{
    uint64_t batch = sim_restore_batch (self, reply->batch);
    uint64_t at = sim_place (batch);
    if (s_sets [at].id != batch || s_sets [at].sealing != reply->request || !reply->request)
        return;
    s_sets [at].sealed = true;
    sim_seen (self, RARE_SEALED);
}

//  Checks a task that the core has cancelled because its batch has too many dead tasks:
//  the batch must have a limit of dead tasks.

void
sim_depend_aborted (sim_t *self, uint64_t id)
{
    const sim_truth_t *truth = sim_truth_of (self, id);
    const batches_t *batches = &self->broker.core->batches;
    uint32_t slot = truth ? batches_find (batches, truth->set) : 0;
    sim_seen (self, RARE_ABORTED);
    sim_promise (self, slot && batches->batches.pool [slot].most > 0, "S22",
                 "task %lu was cancelled with its batch, which has no limit", id);
}

//  Checks that a batch with too many dead tasks has no unfinished tasks, except tasks
//  that were retried afterwards (PROTOCOL.md, "Batches").

static void
s_judge_aborted (sim_t *self, const batch_t *batch)
{
    for (uint32_t index = 0; index < self->truth_count; index++) {
        const sim_truth_t *truth = &self->truths [index];
        const task_t *task = truth->set == batch->id ? sim_task (self, truth->id) : NULL;
        sim_promise (self, !task || truth->retried || task_ended (task->state), "S22",
                     "%lu tasks of batch %lu died, and task %lu is %s", batch->dead,
                     batch->id, truth->id, stint_state_name ((stint_state_t) task->state));
    }
}

//  Checks that a batch completes only once, unless one of its tasks is retried
//  (PROTOCOL.md, "Batches").

static void
s_judge_complete (sim_t *self, const batch_t *batch)
{
    uint64_t at = sim_place (batch->id);
    if (s_sets [at].id != batch->id)
        return;
    bool complete = batch_complete (batch);
    sim_promise (self,
                 !s_sets [at].complete || complete || batch->again > s_sets [at].again,
                 "S22", "batch %lu was complete and is not", batch->id);
    s_sets [at].complete = complete;
    s_sets [at].again = batch->again;
}

void
sim_depend_run (sim_t *self, bool done)
{
    const core_t *core = self->broker.core;
    const batch_pool_t *batches = &core->batches.batches;
    for (uint32_t slot = 1; done && slot <= batches->used; slot++) {
        const batch_t *batch = &batches->pool [slot];
        if (batch->id && batch->most > 0 && batch->dead >= batch->most)
            s_judge_aborted (self, batch);
        if (batch->id)
            s_judge_complete (self, batch);
    }
}

//  ---------------------------------------------------------------------------------
//  Crashes

void
sim_depend_forget (void)
{
    memset (s_sets, 0, sizeof s_sets);
}

void
sim_depend_remember (bool back)
{
    static uint8_t copy [sizeof s_sets];
    memcpy (back ? (void *) s_sets : copy, back ? copy : (void *) s_sets, sizeof copy);
}

//  Checks the broker after a crash: if a worker was told to start a task, the ends of its
//  dependencies must have survived, and a batch that was reported as sealed must still be
//  sealed.

void
sim_depend_recovered (sim_t *self)
{
    const batches_t *batches = &self->broker.core->batches;
    for (uint32_t index = 0; index < self->truth_count; index++) {
        const sim_truth_t *truth = &self->truths [index];
        const task_t *task = truth->begun ? sim_task (self, truth->id) : NULL;
        if (task && !task_ended (task->state) && !truth->retried
            && sim_depend_waits (truth))
            s_judge (self, truth);
    }
    for (size_t at = 0; at < SIM_ACKED; at++) {
        uint32_t slot = batches_find (batches, s_sets [at].id);
        s_sets [at].complete = false;
        if (!slot)
            s_sets [at].id = 0;  //  The batch was deleted, and its number may be reused
        sim_promise (self,
                     !slot || !s_sets [at].sealed
                         || batches->batches.pool [slot].flags & BATCH_SEALED,
                     "S22", "batch %lu was sealed and is not after a restart",
                     s_sets [at].id);
    }
}
