//  steps/policy: decides about the children, waits and retries of steps
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/policy.h"

#include "broker/core/apply/apply.h"
#include "broker/core/journal/word.h"
#include "broker/core/policy/dependency_end.h"

uint32_t
children_parent (const core_t *core, uint32_t batch)
{
    const batch_t *row = row_batch (core, batch);
    const step_t *pool = core->steps.steps.pool;
    uint32_t slot = row->parent ? steps_of (&core->steps, row->parent)->open.head : 0;
    while (slot && (!pool [slot].of_batch || pool [slot].word != row->id))
        slot = pool [slot].node.next;
    return slot ? tasks_find (&core->tasks, row->parent) : 0;
}

uint32_t
children_batch (const core_t *core, const step_t *step)
{
    return step->of_batch ? batches_find (&core->batches, step->word) : 0;
}

//  Returns the slot of the parent of a task, or 0.

static uint32_t
s_above (const core_t *core, uint32_t task)
{
    return children_parent (core, row_task (core, task)->batch);
}

uint32_t
children_depth (const core_t *core, uint32_t task)
{
    uint32_t depth = 0;
    for (; task; task = s_above (core, task))
        depth++;
    return depth;
}

//  ---------------------------------------------------------------------------------
//  Room

//  The first level gets half of the batches, and each further one a sixteenth more.

bool
children_may_begin (const core_t *core, uint32_t depth)
{
    uint64_t sixteenths = STEPS_DEPTH - 1 + depth;
    return (uint64_t) core->steps.parents * 2 * STEPS_DEPTH
           < core->limits.batches * sixteenths;
}

bool
children_of_group (const core_t *core, uint32_t batch, uint32_t group)
{
    uint32_t task = children_parent (core, batch);
    while (task && row_task (core, task)->group != group)
        task = s_above (core, task);
    return task != 0;
}

//  A full group without ready tasks may hold only results that parents need, and parents.

bool
children_pass (const core_t *core, uint32_t batch, uint32_t group)
{
    return children_parent (core, batch)
           && (row_group (core, group)->counts [STINT_READY] == 0
               || children_of_group (core, batch, group));
}

static bool
s_has_order (const record_pushed_t *push, const char *order)
{
    for (uint32_t index = 0; index < push->item_count; index++) {
        bool own = push->tasks && push->tasks [index].own;
        if (word_is ((own ? &push->tasks [index].terms : &push->terms)->order, order))
            return true;
    }
    return false;
}

bool
children_wait_for_parent (const core_t *core, uint32_t batch, uint32_t group,
                          const record_pushed_t *push)
{
    for (uint32_t slot = children_parent (core, batch); slot; slot = s_above (core, slot)) {
        const task_t *task = row_task (core, slot);
        const order_t *order = groups_order (&core->groups, task);
        if (task->group == group && order
            && s_has_order (push, groups_order_text (&core->groups, order).text))
            return true;
    }
    return false;
}

//  ---------------------------------------------------------------------------------
//  The end of a parent

void
children_set_flags (core_t *core, uint32_t batch, uint32_t flags)
{
    record_kept_batch_t record = RECORD (KEPT_BATCH);
    batches_describe (&core->batches, batch, &record);
    record.flags = flags;
    apply_now (core, &record.head);
}

//  Returns the batch of a step's children if they can still be cancelled, or 0.

static uint32_t
s_open_children (const core_t *core, const step_t *step)
{
    uint32_t slot = children_batch (core, step);
    const batch_t *batch = row_batch (core, slot);
    return slot && !batch_complete (batch) && !batch_aborted (batch) ? slot : 0;
}

//  Marks the batch as if too many of its tasks were dead: core_abort then cancels the
//  others, some at a time.

void
children_cancel (core_t *core, const step_t *step, size_t more)
{
    uint32_t slot = s_open_children (core, step);
    if (!slot)
        return;
    dependency_reserve (core, more);
    children_set_flags (core, slot,
                        row_batch (core, slot)->flags | BATCH_SEALED | BATCH_ABORTING);
    dependency_batch_ended (core, slot);
}

void
children_cancel_all (core_t *core, uint64_t task, size_t more)
{
    const step_t *pool = core->steps.steps.pool;
    uint32_t first = steps_of (&core->steps, task)->open.head;
    size_t count = 0;
    for (uint32_t slot = first; slot && count < CHILDREN_AT_ONCE;
         slot = pool [slot].node.next)
        count += s_open_children (core, &pool [slot]) != 0;
    if (count > 0)
        journal_begin (core->journal, count * 2 * RECORD_FIELDS_MAX + more);
    for (uint32_t slot = first; slot; slot = pool [slot].node.next)
        children_cancel (core, &pool [slot], 0);
}

//  ---------------------------------------------------------------------------------
//  Counts of waiting tasks

tally_kind_t
wait_kind (const step_t *step)
{
    if (step->of_batch)
        return TALLY_CHILDREN;
    if (!step->word)
        return TALLY_TIME;
    return step->until < STEPS_NEVER ? TALLY_MESSAGE : TALLY_ENDLESS;
}

bool
wait_is_over (const core_t *core, int64_t now, const step_t *step)
{
    uint32_t slot = (uint32_t) (step - core->steps.steps.pool);
    if (step->kind == STEP_WATCHED)
        return settle_time (core, now, step) <= now;
    if (!step->of_batch)
        return step->until <= now || (step->word && steps_has_message (&core->steps, slot));
    uint32_t batch = children_batch (core, step);
    return !batch || batch_complete (row_batch (core, batch));
}

const step_t *
wait_next (const core_t *core, int64_t now, uint32_t task, const step_t *before)
{
    const task_t *row = row_task (core, task);
    const step_t *pool = core->steps.steps.pool;
    uint32_t slot =
        before ? before->node.next : steps_of (&core->steps, row->id)->open.head;
    while (slot
           && (!step_waits (&pool [slot]) || pool [slot].fence != row->fence
               || wait_is_over (core, now, &pool [slot])))
        slot = pool [slot].node.next;
    return slot ? &pool [slot] : NULL;
}

//  Returns true when a step says more about its task than another one: it may end later,
//  has a higher kind, or was recorded earlier.

static bool
s_outranks (const step_t *step, const step_t *other)
{
    if (step->until != other->until)
        return step->until > other->until;
    return wait_kind (step) != wait_kind (other) ? wait_kind (step) > wait_kind (other)
                                                 : step->number < other->number;
}

const step_t *
wait_main (const core_t *core, int64_t now, uint32_t task)
{
    const step_t *best = wait_next (core, now, task, NULL);
    for (const step_t *step = best; step; step = wait_next (core, now, task, step))
        best = s_outranks (step, best) ? step : best;
    return best;
}

//  Puts a task on the right tally, or on none, after a change of its waits.

static void
s_wait_tally (core_t *core, int64_t now, uint32_t task)
{
    const task_t *row = row_task (core, task);
    tallies_take (&core->tallies, row->group, task);
    if (row->state != STINT_DELAYED || row->until <= now)
        return;
    const step_t *step = wait_main (core, now, task);
    if (step)
        tallies_put (&core->tallies, row->group, task, wait_kind (step), step->title,
                     step->at);
    //  The time of a wait does not count as one in which the program puts the task off
    if (row->tried)
        task_past_arrange (&core->past, row->id, 0, now);
}

//  ---------------------------------------------------------------------------------
//  Resuming a task whose steps wait

bool
wait_holds (const core_t *core, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    return task->state == STINT_DELAYED && task->steps
           && steps_wait (&core->steps, task->id, task->fence);
}

//  Returns true while a step of a task waits for children that have not all ended.

static bool
s_has_children (const core_t *core, const task_t *task)
{
    const step_t *pool = core->steps.steps.pool;
    uint32_t slot = steps_of (&core->steps, task->id)->open.head;
    for (; slot; slot = pool [slot].node.next) {
        uint32_t batch = children_batch (core, &pool [slot]);
        if (batch && pool [slot].kind == STEP_WAITS && pool [slot].fence == task->fence
            && !batch_complete (row_batch (core, batch)))
            return true;
    }
    return false;
}

//  Returns when the first wait of a suspended attempt ends.

static int64_t
s_first_end (const core_t *core, int64_t now, const task_t *task)
{
    const step_t *pool = core->steps.steps.pool;
    int64_t wake = steps_left (&core->steps, task->id)->until;
    uint32_t slot = steps_of (&core->steps, task->id)->open.head;
    for (; slot; slot = pool [slot].node.next) {
        if (!step_waits (&pool [slot]) || pool [slot].fence != task->fence)
            continue;
        int64_t end = settle_time (core, now, &pool [slot]);
        wake = end < wake ? end : wake;
    }
    return wake;
}

void
wait_renew (core_t *core, int64_t now, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    int64_t wake = leave_is_suspended (core, task) ? s_first_end (core, now, task)
                   : s_has_children (core, task)
                       ? STEPS_NEVER
                       : steps_wake (&core->steps, task->id, task->fence);
    bool due = wake <= now;
    if (task->state != STINT_DELAYED || (due ? task->until > now : task->until != wake))
        apply_now (core, &RECORD (WAITING, .id = task->id, .fence = task->fence, .at = now,
                                  .until = due ? now : wake)
                              .head);
    s_wait_tally (core, now, slot);
}

bool
wait_may_restart (const core_t *core, int64_t now, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    return wait_holds (core, slot) && task->until > now
           && !steps_of (&core->steps, task->id)->given
           && core_may_write (core, RECORD_MANY_NEEDS);
}

bool
wait_restart (core_t *core, int64_t now, uint32_t slot)
{
    if (!leave_suspend (core, now, row_task (core, slot), now))
        return false;
    wait_renew (core, now, slot);
    return true;
}

//  Records when the children of a watched step have ended, for its place among other waits.

static void
s_note_end (core_t *core, int64_t now, const batch_t *batch)
{
    const step_t *pool = core->steps.steps.pool;
    const step_t *step = &pool [steps_of (&core->steps, batch->parent)->open.head];
    while (!step->of_batch || step->word != batch->id)
        step = &pool [step->node.next];
    if (step->kind != STEP_WATCHED || step->until < STEPS_NEVER || !core->fetch)
        return;
    record_step_t record = step_describe (core, step);
    record.until = now;
    step_rewrite (core, step, &record);
}

void
wait_batch_ended (core_t *core, int64_t now, uint32_t batch)
{
    uint32_t slot = children_parent (core, batch);
    if (!slot || !batch_complete (row_batch (core, batch)))
        return;
    s_note_end (core, now, row_batch (core, batch));
    if (wait_holds (core, slot))
        wait_renew (core, now, slot);
}

void
wait_recovered (core_t *core, int64_t now)
{
    const step_task_pool_t *tasks = &core->steps.tasks;
    for (uint32_t entry = 1; entry <= tasks->used; entry++) {
        uint32_t slot = tasks_find (&core->tasks, tasks->pool [entry].id);
        const task_t *task = row_task (core, slot);
        if (!slot)
            continue;
        if (wait_holds (core, slot)
            || (task->state == STINT_DELAYED && task->until == STEPS_NEVER))
            wait_renew (core, now, slot);
        else if (task_ended (task->state))
            children_cancel_all (core, task->id, 0);
    }
}

//  ---------------------------------------------------------------------------------
//  Unread messages

void
unread_count (core_t *core, const task_t *task, uint32_t count)
{
    record_unread_t record = RECORD (UNREAD, .group = task->group, .id = task->id);
    record.count = row_group (core, task->group)->unread + count;
    apply_now (core, &record.head);
}

//  ---------------------------------------------------------------------------------
//  The end of a program

bool
leave_is_suspended (const core_t *core, const task_t *task)
{
    const step_t *mark = steps_left (&core->steps, task->id);
    return mark->kind == STEP_LEFT && mark->fence == task->fence && !mark->fatal;
}

static bool
s_mark_end (core_t *core, int64_t now, const task_t *task, record_step_t *record)
{
    record->kind = STEP_LEFT;
    record->id = task->id;
    record->fence = task->fence;
    record->number = steps_next (&core->steps, task->id);
    record->name = stint_bytes_of ("left");
    record->at = now;
    if (!steps_ensure_record (&core->steps, record))
        return false;
    apply_now (core, &record->head);
    return true;
}

bool
leave_suspend (core_t *core, int64_t now, const task_t *task, int64_t until)
{
    return s_mark_end (core, now, task, &RECORD (STEP, .until = until));
}

void
leave_note_progress (core_t *core, const task_t *task)
{
    const step_t *pool = core->steps.steps.pool;
    uint32_t slot = task->failures > 0 ? steps_of (&core->steps, task->id)->steps.head : 0;
    while (slot
           && (pool [slot].kind != STEP_CHECKPOINT
               || pool [slot].changer != step_changer (task->fence)))
        slot = pool [slot].node.next;
    if (!slot)
        return;
    record_step_t record = step_describe (core, &pool [slot]);
    record.kind |= STEP_PROGRESS;
    step_rewrite (core, &pool [slot], &record);
}

bool
leave_note_failure (core_t *core, int64_t now, const task_t *task, stint_bytes_t text)
{
    if (!word_is (step_split (&text, ' '), "step"))
        return false;
    const step_t *step = steps_row (
        &core->steps, steps_find (&core->steps, task->id, step_split (&text, ':')));
    return step->kind == STEP_FAILED
           && s_mark_end (core, now, task, &RECORD (STEP, .fatal = step->number));
}

void
leave_discard_failures (core_t *core, const task_t *task, stint_bytes_t text)
{
    if (!word_is (step_split (&text, ' '), "repeat")
        || !word_is (step_split (&text, ' '), "step"))
        return;
    for (stint_bytes_t names = step_split (&text, ':'); names.size > 0;) {
        record_steps_gone_t gone =
            RECORD (STEPS_GONE, .id = task->id, .name = step_split (&names, ' '));
        uint32_t slot = steps_find (&core->steps, task->id, gone.name);
        if (steps_row (&core->steps, slot)->kind == STEP_FAILED)
            apply_now (core, &gone.head);
    }
}

const step_t *
leave_failure (const core_t *core, const task_t *task)
{
    const step_t *pool = core->steps.steps.pool;
    const step_t *mark = steps_left (&core->steps, task->id);
    if (task->state != STINT_DEAD || mark->fence != task->fence || !mark->fatal)
        return NULL;
    uint32_t slot = steps_of (&core->steps, task->id)->steps.head;
    while (slot && (pool [slot].kind != STEP_FAILED || pool [slot].number != mark->fatal))
        slot = pool [slot].node.next;
    return slot ? &pool [slot] : NULL;
}

//  ---------------------------------------------------------------------------------
//  Retrying a task from a chosen step

bool
rewind_is_needed (const core_t *core, const task_t *task)
{
    const step_t *step = leave_failure (core, task);
    return step && step != steps_row (&core->steps, steps_last (&core->steps, task->id));
}

void
rewind_say_failure (const core_t *core, const task_t *task, stint_words_t *out)
{
    char name [STINT_GROUP_MAX + 1];
    word_copy (name, sizeof name,
               task_fetch (core, step_name (leave_failure (core, task))));
    stint_words_add (out, "its program went on after step \"");
    stint_words_add (out, name);
    stint_words_add (out, "\" had failed, and may have undone earlier steps: retry it "
                          "--from the first step that must run again");
}

void
rewind_failure (core_t *core, const task_t *task)
{
    char name [STINT_GROUP_MAX + 1];
    const step_t *step = leave_failure (core, task);
    if (!step || rewind_is_needed (core, task))
        return;
    word_copy (name, sizeof name, task_fetch (core, step_name (step)));
    apply_now (core,
               &RECORD (STEPS_GONE, .id = task->id, .name = stint_bytes_of (name)).head);
}

bool
rewind_has_step (const core_t *core, const task_t *task, stint_bytes_t name)
{
    uint32_t step = steps_find (&core->steps, task->id, name);
    return steps_row (&core->steps, step)->place.block > 0;
}

//  Returns the record that a person has decided about the steps of a task in this life.

static record_step_t
s_decision (const core_t *core, const task_t *task)
{
    return RECORD (STEP, .id = task->id, .kind = STEP_DECIDED, .fence = core->life.fence,
                   .number = steps_next (&core->steps, task->id),
                   .name = stint_bytes_of ("retry"));
}

static const step_t *
s_decided (const core_t *core, const task_t *task)
{
    record_step_t record = s_decision (core, task);
    return steps_row (&core->steps, steps_find_record (&core->steps, &record));
}

bool
rewind_is_repeated (const core_t *core, const task_t *task, uint64_t use)
{
    return use && task->steps && s_decided (core, task)->use == use;
}

bool
rewind_doubts (const core_t *core, const task_t *task)
{
    return task->id < life_first_id (core)
           && s_decided (core, task)->fence != core->life.fence;
}

static void
s_write_mark (const step_t *mark, stint_words_t *out)
{
    stint_words_add (out, STEP_CLEANED_NAME);
    stint_words_number (out, mark->use);
}

uint32_t
clean_up_find (const core_t *core, const task_t *task)
{
    const step_t *pool = core->steps.steps.pool;
    uint32_t slot = task->steps ? steps_of (&core->steps, task->id)->open.head : 0;
    while (slot && pool [slot].kind != STEP_CLEANED)
        slot = pool [slot].node.next;
    return slot;
}

//  The mark is deleted last: after a crash in between, the task must not simply go on.

void
rewind_to (core_t *core, int64_t now, const task_t *task, stint_bytes_t name, uint64_t use)
{
    const step_t *step =
        steps_row (&core->steps, steps_find (&core->steps, task->id, name));
    record_steps_gone_t gone = RECORD (STEPS_GONE, .id = task->id, .from = step->number);
    if (step->kind != STEP_CLEANED) {
        apply_now (core, &gone.head);
        record_step_t decision = s_decision (core, task);
        decision.at = now;
        decision.use = use;
        bool matters = use || task->id < life_first_id (core);
        if (matters && steps_ensure_record (&core->steps, &decision))
            apply_now (core, &decision.head);
    }
    uint32_t mark = clean_up_find (core, task);
    if (!mark)
        return;
    stint_words_t words = {.size = 0};
    s_write_mark (steps_row (&core->steps, mark), &words);
    gone.name = stint_bytes_of (words.text);
    apply_now (core, &gone.head);
}

void
rewind_say (const core_t *core, const task_t *task, stint_words_t *out)
{
    const step_t *mark = steps_row (&core->steps, clean_up_find (core, task));
    stint_words_add (out, "task ");
    stint_words_number (out, mark->use);
    stint_words_add (out, " cleans up after it, and may undo its steps: once that task "
                          "has ended, retry --from the first step that must run again, "
                          "or keep all with --from ");
    s_write_mark (mark, out);
}
