//  steps/policy_rewind: what a person decides about steps when a task is retried
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/policy_rewind.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/clean_up.h"

bool
rewind_has_step (const core_t *core, const task_t *task, stint_bytes_t name)
{
    uint32_t step = steps_find (&core->steps, task->id, name);
    return steps_row (&core->steps, step)->place.block > 0;
}

//  Each life of a store has a range of its own for the numbers of tasks.

static bool
s_is_restored (const core_t *core, const task_t *task)
{
    return core->life.fence
           && task->id >> TASK_RANGE_BITS < core->next_id >> TASK_RANGE_BITS;
}

//  Returns the record that a person has decided about the steps of a task in this life.

static record_t
s_decision (const core_t *core, const task_t *task)
{
    return (record_t){.kind = RECORD_STEP,
                      .id = task->id,
                      .state = STEP_DECIDED,
                      .fence = core->life.fence,
                      .number = steps_next (&core->steps, task->id),
                      .name = stint_bytes_of ("retry")};
}

static const step_t *
s_decided (const core_t *core, const task_t *task)
{
    record_t record = s_decision (core, task);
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
    return s_is_restored (core, task) && s_decided (core, task)->fence != core->life.fence;
}

static void
s_write_mark (const step_t *mark, stint_words_t *out)
{
    stint_words_add (out, STEP_CLEANED_NAME);
    stint_words_number (out, mark->use);
}

//  The mark is deleted last: after a crash in between, the task must not simply go on.

void
rewind_to (core_t *core, int64_t now, const task_t *task, stint_bytes_t name, uint64_t use)
{
    const step_t *step =
        steps_row (&core->steps, steps_find (&core->steps, task->id, name));
    record_t gone = {.kind = RECORD_STEPS_GONE, .id = task->id, .number = step->number};
    if (step->kind != STEP_CLEANED) {
        apply_now (core, &gone);
        record_t decision = s_decision (core, task);
        decision.at = now;
        decision.sequence = use;
        bool matters = use || s_is_restored (core, task);
        if (matters && steps_ensure_record (&core->steps, &decision))
            apply_now (core, &decision);
    }
    uint32_t mark = clean_up_find (core, task);
    if (!mark)
        return;
    stint_words_t words = {.size = 0};
    s_write_mark (steps_row (&core->steps, mark), &words);
    gone.name = stint_bytes_of (words.text);
    apply_now (core, &gone);
}

void
rewind_say (const core_t *core, const task_t *task, stint_words_t *out)
{
    const step_t *mark = steps_row (&core->steps, clean_up_find (core, task));
    stint_words_add (out, "task ");
    stint_words_number (out, mark->use);
    stint_words_add (out,
                     " cleans up after it, and may undo its steps: retry it --from the "
                     "first step that must run again, or keep all with --from ");
    s_write_mark (mark, out);
}
