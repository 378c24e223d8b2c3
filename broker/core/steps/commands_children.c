//  steps/commands_children: operations for a step whose work is done by other tasks
//  SPDX-License-Identifier: MPL-2.0
//
//  The operation `children` gives a step its batch, and the same one in each attempt. The
//  program pushes the tasks that are missing, seals the batch, and waits with `join`. When
//  all tasks have ended, it reads their results and records those of the step with `end`.

#include "broker/core/steps/commands_ask.h"

#include "broker/core/journal/word.h"
#include "broker/core/steps/policy.h"

#define NAME_SHOWN 24  //  Most bytes of the name of a step in that of its batch

//  Records that a step owns a batch. The value of the step is the name of the batch.

static void
s_record_batch (core_t *core, int64_t at, step_ask_t *ask, step_kind_t kind, uint32_t batch)
{
    const step_t *step = steps_row (&core->steps, ask->step);
    record_step_t record = RECORD (STEP, .batch = row_batch (core, batch)->id);
    record.sum = step->of_batch ? step->sum : (uint32_t) ask->sum;
    record.until = kind == STEP_CHILDREN ? 0 : STEPS_NEVER;
    ask->value = stint_bytes_of (row_batch (core, batch)->name);
    ask_record (core, at, ask, kind, &record);
}

//  Returns true when the task was retried after the last record of the step. Children that
//  have failed before are then to be retried, too.

static bool
s_is_retried (const core_t *core, const step_ask_t *ask)
{
    return steps_row (&core->steps, ask->step)->at < row_task (core, ask->task)->at;
}

//  Refuses a step whose children cannot give it a result any more.

static void
s_refuse_batch (core_t *core, const step_ask_t *ask, const char *why, effects_t *out)
{
    char name [STINT_GROUP_MAX + 1];
    word_copy (name, sizeof name, ask->name);
    core->words.size = 0;
    stint_words_add (&core->words, why);
    stint_words_add (&core->words, "; to push new ones: stint retry ");
    stint_words_number (&core->words, ask->id);
    stint_words_add (&core->words, " --from ");
    stint_words_add (&core->words, name);
    effects_refuse (out, STINT_ERROR_CHILDREN_GONE, core->words.text)->brief = true;
}

//  Returns the slot of the batch that a step owns; or 0, after a refusal.

static uint32_t
s_own_batch (core_t *core, const step_ask_t *ask, effects_t *out)
{
    uint32_t slot = children_batch (core, steps_row (&core->steps, ask->step));
    const batch_t *batch = row_batch (core, slot);
    if (slot && batch->held >= batch->pushed)
        return slot;
    s_refuse_batch (core, ask, "children of the step were deleted", out);
    return 0;
}

//  Creates the batch "TASK.STEP.BATCH". Returns its slot, or 0 when a table is full.
//  The form of the name must not change: batch_parent_in_name reads the parent from it.

static uint32_t
s_create (core_t *core, const right_t *asker, int64_t now, const step_ask_t *ask)
{
    char step [STINT_GROUP_MAX + 1];
    stint_words_t name = {.size = 0};
    word_copy (step, sizeof step, ask->name);
    step [NAME_SHOWN] = 0;
    stint_words_number (&name, ask->id);
    stint_words_add (&name, ".");
    stint_words_add (&name, step);
    stint_words_add (&name, ".");
    stint_words_number (&name, core->batches.next_id);
    uint32_t group = groups_find (&core->groups, ask->group);
    if (group && batches_find_name (&core->batches, group, stint_bytes_of (name.text))) {
        core->batches.next_id++;  //  A client has chosen this name
        return 0;
    }
    uint32_t slot = core_batch (core, asker, now, ask->group, stint_bytes_of (name.text));
    if (slot)
        children_set_flags (core, slot, BATCH_KEEPS);
    return slot;
}

static void
s_begin_children (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    uint32_t depth = children_depth (core, ask->task);
    if (depth > STEPS_DEPTH) {
        effects_refuse (out, STINT_ERROR_INVALID_VALUE,
                        "children are at most 8 levels deep");
        return;
    }
    if (!ask_may_open (core, ask, out))
        return;
    uint32_t batch =
        children_may_begin (core, depth) ? s_create (core, out->asker, now, ask) : 0;
    if (!batch) {
        effects_refuse (out, STINT_ERROR_FULL_CHILDREN,
                        stint_full_text (STINT_FULL_CHILDREN));
        return;
    }
    s_record_batch (core, now, ask, STEP_CHILDREN, batch);
    ask_tell (core, ask, STINT_RUNNING, out);
}

//  Gives a later attempt the batch. The step keeps the time of its last record, so that an
//  attempt that ends before `join` does not hide a retry of the task.

static void
s_continue (core_t *core, step_ask_t *ask, uint32_t slot, effects_t *out)
{
    const step_t *step = steps_row (&core->steps, ask->step);
    const batch_t *batch = row_batch (core, slot);
    bool retried = s_is_retried (core, ask);
    //  The task may have been cancelled before it had pushed all children
    bool reopens = retried && batch->flags & BATCH_ABORTED;
    bool pushes = reopens || !(batch->flags & BATCH_SEALED);
    if (groups_find (&core->groups, ask->group) != batch->group
        || (pushes && step->sum != (uint32_t) ask->sum)) {
        s_refuse_batch (core, ask, "an earlier attempt has begun to push other children",
                        out);
        return;
    }
    if (batch->flags & BATCH_ABORTING) {
        effects_full (out, REFUSAL (STEP_NOT_READY,
                                    "the children of the step are still being cancelled"));
        return;
    }
    if (reopens)
        children_set_flags (core, slot, batch->flags & ~(BATCH_SEALED | BATCH_ABORTED));
    if (ask->ordered && step->kind == STEP_WATCHED && !retried)
        ask_adopt (core, ask);
    else if (step->kind != STEP_CHILDREN || (retried && step_is_joined (step)))
        s_record_batch (core, step->at, ask, STEP_CHILDREN, slot);
    steps_use (&core->steps, ask->step, ask->use, ask->fence);
    ask_tell (core, ask, retried && !batch_well (batch) ? STINT_READY : STINT_RUNNING, out);
}

void
ask_children (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    if (ask->group.size == 0) {
        effects_refuse (out, STINT_ERROR_INVALID_VALUE, "g is the group of the children");
        return;
    }
    if (!ask_enter (core, ask, out))
        return;
    if (!steps_row (&core->steps, ask->step)->of_batch) {
        s_begin_children (core, now, ask, out);
        return;
    }
    uint32_t batch = s_own_batch (core, ask, out);
    if (batch)
        s_continue (core, ask, batch, out);
}

static void
s_watch (core_t *core, int64_t now, step_ask_t *ask, uint32_t batch, effects_t *out)
{
    const step_t *step = steps_row (&core->steps, ask->step);
    bool joined = step_is_joined (step) && batch_complete (row_batch (core, batch));
    if (s_is_retried (core, ask) || (!joined && step->kind != STEP_WATCHED))
        s_record_batch (core, now, ask, STEP_WATCHED, batch);
    ask_adopt (core, ask);
    settle_waits (core, now, ask->id, ask->fence);
    ask_tell_state (core, now, ask, out);
}

void
ask_join (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    const step_t *step = steps_row (&core->steps, ask->step);
    if (!step->of_batch && !(ask->ordered && step_is_outcome (step->kind))) {
        effects_refuse (out, STINT_ERROR_INVALID_VALUE, "the step has no children");
        return;
    }
    uint32_t batch = ask_enter (core, ask, out) ? s_own_batch (core, ask, out) : 0;
    if (!batch)
        return;
    if (!(row_batch (core, batch)->flags & BATCH_SEALED)) {
        effects_refuse (out, STINT_ERROR_INVALID_VALUE,
                        "the batch of the children is not sealed");
        return;
    }
    if (ask->ordered) {
        s_watch (core, now, ask, batch, out);
        return;
    }
    bool over = batch_complete (row_batch (core, batch));
    step_kind_t kind = over ? STEP_CHILDREN : STEP_WAITS;
    if (step->kind != kind || step->fence != ask->fence || s_is_retried (core, ask))
        s_record_batch (core, now, ask, kind, batch);
    ask_tell (core, ask, over ? STINT_RUNNING : STINT_DELAYED, out);
}
