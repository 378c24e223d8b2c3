//  steps/commands: the command STEP: what the program of a task has recorded
//  SPDX-License-Identifier: MPL-2.0
//
//  A program asks for a step before it does the work, and gets the result of an earlier
//  attempt, or is told to do it. Its result is durable before the program hears of it. The
//  fence of the attempt protects all of this from attempts that were given up.

#include "broker/core/commands/core_events.h"

#include "broker/core/apply/apply.h"
#include "broker/core/journal/word.h"
#include "broker/core/policy/lease.h"
#include "broker/core/policy/revoke.h"
#include "broker/core/policy/unique_key.h"
#include "broker/core/schedules/state.h"
#include "broker/core/steps/apply.h"
#include "broker/core/steps/policy.h"

//  A STEP message.

typedef struct {
    uint32_t task;         //  Slot of the task
    uint32_t step;         //  Slot of the step; 0: there is none
    uint64_t id;           //  Number of the task
    uint64_t use;          //  Random number of the command that uses the step
    uint64_t fence;        //  Attempt that uses it; 0: a person
    uint64_t once;         //  Not 0: the step may run only once
    stint_bytes_t name;    //  Name of the step or message
    stint_bytes_t value;   //  Its result, value or default
    uint64_t delay;        //  `wait`: milliseconds, or UINT64_MAX for no limit
    stint_bytes_t event;   //  `wait`: name of the message
    stint_bytes_t group;   //  `children`: their group; `send`: group of the task with `key`
    uint64_t sum;          //  `children`: checksum of their payloads
    stint_bytes_t key;     //  `send`: unique key of the task
    stint_bytes_t line;    //  `wait`: line of a time, as of a schedule
    stint_bytes_t zone;    //  `wait`: its time zone
    stint_bytes_t rule;    //  `wait`: rule of a time zone that is given by name
    stint_bytes_t unique;  //  `send`: unique key of the message
} step_ask_t;

//  Reads the name, the value and the map `f` of a message. Returns null, or an error
//  message.

static const char *
s_read (const core_t *core, const right_t *asker, stint_message_t *message, step_ask_t *ask)
{
    *ask = (step_ask_t){.id = message->id, .use = message->worker, .name = message->name};
    ask->delay = UINT64_MAX;
    ask->group = message->group;
    const struct {
        const char *name;
        uint64_t *number;
        stint_bytes_t *text;
    } fields [] = {
        {"fence", &ask->fence, NULL}, {"once", &ask->once, NULL},
        {"delay", &ask->delay, NULL}, {"message", NULL, &ask->event},
        {"line", NULL, &ask->line},   {"zone", NULL, &ask->zone},
        {"rule", NULL, &ask->rule},   {"unique", NULL, &ask->unique},
        {"task", NULL, &ask->key},    {"sum", &ask->sum, NULL},
    };
    stint_reader_t reader = stint_reader_of (message->fields);
    uint32_t pairs = message->fields.size > 0 ? stint_read_map (&reader) : 0;
    for (uint32_t pair = 0; pair < pairs && !reader.bad; pair++) {
        stint_bytes_t name = stint_read_bytes (&reader);
        size_t index = 0;
        while (index < sizeof fields / sizeof *fields
               && !word_is (name, fields [index].name))
            index++;
        if (index == sizeof fields / sizeof *fields)
            return "f of a step has an unknown field";
        if (fields [index].number)
            *fields [index].number = stint_read_number (&reader);
        else
            *fields [index].text = stint_read_bytes (&reader);
    }
    stint_item_t item = {.id = 0};
    if (stint_wire_next (message, &item))
        ask->value = item.body;
    if (reader.bad || message->list.bad || message->list_count > 1)
        return "the step is not as PROTOCOL.md says";
    if (!stint_wire_name_valid (message->name))
        return "the name of a step is 1 to 64 of A-Z a-z 0-9 . _ -, not beginning with . "
               "or -";
    if (ask->key.size > 0 && word_is (message->operation, "send"))
        ask->id = unique_key_task (core, asker, groups_find (&core->groups, ask->group),
                                   ask->key);
    ask->task = tasks_find (&core->tasks, ask->id);
    ask->step = steps_find (&core->steps, ask->id, message->name);
    return NULL;
}

//  Answers with the recorded value of a step, or with another state: the program has to run
//  the step now, or to end because the step waits. An answer with a value waits until its
//  record is durable, because another attempt may have written it a moment ago.

static void
s_step_tell (const core_t *core, const step_ask_t *ask, stint_state_t state, effects_t *out)
{
    const task_t *task = row_task (core, ask->task);
    reply_t *reply = effects_answer (out, STP_OUTCOME);
    reply->id = task->id;
    reply->number = steps_of (&core->steps, ask->id)->left == 0;
    reply->attempts = task->attempts;
    reply->state = (uint16_t) state;
    //  Also the order to run: a task whose push is lost comes again with another number
    reply->durable = true;
    const step_t *step = steps_row (&core->steps, ask->step);
    if (state == STINT_DONE || step->kind == STEP_CHILDREN)
        reply->place = step_value (step);
}

//  Returns true when a further step of an attempt may wait or have children. Otherwise
//  refuses the message.

static bool
s_step_may_open (const core_t *core, const step_ask_t *ask, effects_t *out)
{
    const step_t *pool = core->steps.steps.pool;
    uint32_t slot = steps_of (&core->steps, ask->id)->open.head;
    uint32_t count = 0;
    for (; slot; slot = pool [slot].node.next)
        count += step_is_own (pool [slot].kind) && pool [slot].fence == ask->fence;
    if (count >= STEPS_OPEN)
        effects_refuse (out, "invalid", "at most 100 steps of a task wait at once");
    return count < STEPS_OPEN;
}

//  Returns true when this attempt makes progress with its first new record: it has used the
//  step that was recorded last before it. A program whose names change with each attempt
//  makes none, however many steps it records.

static bool
s_advances (const core_t *core, const step_ask_t *ask)
{
    if (row_task (core, ask->task)->failures == 0 || !ask->fence
        || steps_of (&core->steps, ask->id)->recorded)
        return false;
    uint32_t last = steps_last (&core->steps, ask->id);
    return !last || steps_row (&core->steps, last)->fence == ask->fence;
}

//  Ends the alert about a program without the right, when its attempt gets to new work.

static void
s_note_allowed (core_t *core, const step_ask_t *ask)
{
    group_t *group = row_group (core, row_task (core, ask->task)->group);
    if (ask->fence && group->denied == ask->id)
        group->denied = 0;
}

//  Marks the last step of a task if an attempt records a new one without having used it.

static void
s_note_skipped (core_t *core, const step_ask_t *ask)
{
    if (steps_of (&core->steps, ask->id)->recorded || !ask->fence)
        return;
    uint32_t last = steps_last (&core->steps, ask->id);
    if (!last || steps_row (&core->steps, last)->fence == ask->fence)
        return;
    steps_row (&core->steps, last)->skipped = true;
    row_group (core, row_task (core, ask->task)->group)->skipped = last;
}

//  Writes the record of a step with the value of the message. The caller may set further
//  members of the record before.

static void
s_step_record (core_t *core, int64_t now, const step_ask_t *ask, step_kind_t kind,
               record_t *record)
{
    const step_t *step = steps_row (&core->steps, ask->step);
    bool first = !step->place.block;
    if (!record->batch)
        children_cancel (core, step);
    if (first)
        s_note_skipped (core, ask);
    s_note_allowed (core, ask);
    record->kind = RECORD_STEP;
    record->id = ask->id;
    record->fence = ask->fence;
    record->sequence = ask->use;
    record->number = steps_next (&core->steps, ask->id);
    record->state = kind | (first && s_advances (core, ask) ? STEP_PROGRESS : 0);
    record->at = now;
    record->name = ask->name;
    record->payload = ask->value;
    apply_now (core, record);
    steps_of (&core->steps, ask->id)->recorded |= first;
}

static void
s_record (core_t *core, int64_t now, const step_ask_t *ask, step_kind_t kind)
{
    record_t record = {.kind = RECORD_STEP};
    s_step_record (core, now, ask, kind, &record);
}

//  Makes room for a step that nothing is known of. Refuses it when there is none.

static bool
s_step_add (core_t *core, step_ask_t *ask, effects_t *out)
{
    if (steps_of (&core->steps, ask->id)->steps.count >= STEPS_OF_TASK) {
        effects_refuse (
            out, "invalid",
            "a task has at most 100000 steps: write a checkpoint in a long loop");
        return false;
    }
    ask->step = steps_ensure (&core->steps, ask->id, ask->name);
    if (!ask->step)
        effects_full (out, "the number of steps has reached limits/tasks");
    else {
        apply_steps_join (core, ask->task);
        steps_of (&core->steps, ask->id)->fence = ask->fence;
    }
    return ask->step != 0;
}

//  Returns true when the table has room for a step to begin. The last rows are for tasks
//  that have steps already, because only their end makes room, and then for results.

static bool
s_has_room (const core_t *core, const step_ask_t *ask)
{
    const step_pool_t *steps = &core->steps.steps;
    uint32_t kept = steps->capacity / (steps_of (&core->steps, ask->id)->id ? 64 : 16);
    return steps->capacity - steps->count > kept;
}

//  Enters a step in an attempt. Answers with its result if it has one, or refuses the
//  message. Returns true when the step has still to be done; it then has a slot.

static bool
s_step_enter (core_t *core, step_ask_t *ask, effects_t *out)
{
    if (!ask->step && !s_has_room (core, ask)) {
        //  A program that waited here would keep its worker from tasks that can end
        effects_refuse (out, "later",
                        "the broker holds nearly as many steps as its limits/tasks allows");
        return false;
    }
    if (!ask->step && !s_step_add (core, ask, out))
        return false;
    const step_t *step = steps_row (&core->steps, ask->step);
    bool here = step->fence == ask->fence;
    if (step->kind == STEP_CHECKPOINT)
        effects_refuse (out, "invalid", "a checkpoint of the task has this name");
    else if (here && step->use != ask->use)
        effects_refuse (
            out, "used",
            "the program has used this name before: number the steps of a loop");
    else if (step->kind == STEP_BEGUN && !here)
        effects_refuse (
            out, "begun",
            "an earlier attempt has begun this step, and may have done its work");
    else if (step->kind != STEP_RESULT) {
        s_note_allowed (core, ask);
        return true;
    }
    else {
        steps_use (&core->steps, ask->step, ask->use, ask->fence);
        s_step_tell (core, ask, STINT_DONE, out);
    }
    return false;
}

//  ---------------------------------------------------------------------------------
//  Operations

//  Deletes a wait whose name new code uses for a step that runs. Otherwise a failure of
//  this step would make the task wait again.

static void
s_forget_wait (core_t *core, step_ask_t *ask)
{
    steps_use (&core->steps, ask->step, ask->use, ask->fence);
    children_cancel (core, steps_row (&core->steps, ask->step));
    apply_now (core,
               &(record_t){.kind = RECORD_STEPS_GONE, .id = ask->id, .name = ask->name});
    ask->step = steps_ensure (&core->steps, ask->id, ask->name);
    apply_steps_join (core, ask->task);
    steps_of (&core->steps, ask->id)->fence = ask->fence;
}

static void
s_begin (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    if (!s_step_enter (core, ask, out))
        return;
    if (steps_row (&core->steps, ask->step)->kind == STEP_WAITS)
        s_forget_wait (core, ask);
    bool begins = ask->once && steps_row (&core->steps, ask->step)->kind != STEP_BEGUN;
    if (begins && rewind_doubts (core, row_task (core, ask->task))) {
        ask->fence = 0;
        s_record (core, now, ask, STEP_BEGUN);
        effects_refuse (out, "begun",
                        "the broker was restored from a backup, and the step may have run "
                        "after it was taken");
        return;
    }
    if (begins)
        s_record (core, now, ask, STEP_BEGUN);
    steps_use (&core->steps, ask->step, ask->use, ask->fence);
    s_step_tell (core, ask, STINT_RUNNING, out);
}

//  Records the result of a step. The same command may send it again, because it missed the
//  answer.

static void
s_end (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    const step_t *step = steps_row (&core->steps, ask->step);
    bool own = step->fence == ask->fence && step->use == ask->use;
    //  A new broker does not know that this attempt has continued the children of an
    //  earlier one
    bool continues = step->of_batch && step->fence != ask->fence;
    if (ask->step && step->kind != STEP_ASKED && !own && !continues)
        effects_refuse (out, "used", "another command has recorded something by this name");
    else if (ask->step || s_step_add (core, ask, out)) {
        if (steps_row (&core->steps, ask->step)->kind != STEP_RESULT)
            s_record (core, now, ask, STEP_RESULT);
        effects_accept (out);
    }
}

//  Takes back the beginning of a step that has done nothing.

static void
s_undo (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    const step_t *step = steps_row (&core->steps, ask->step);
    (void) now;
    if (step->kind == STEP_BEGUN && step->fence == ask->fence && step->use == ask->use)
        apply_now (
            core, &(record_t){.kind = RECORD_STEPS_GONE, .id = ask->id, .name = ask->name});
    effects_accept (out);
}

static void
s_read_value (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    bool known = steps_row (&core->steps, ask->step)->kind == STEP_CHECKPOINT;
    (void) now;
    if (ask->step && !known) {
        effects_refuse (out, "invalid", "a step of the task has this name");
        return;
    }
    if (known)
        steps_use (&core->steps, ask->step, ask->use, ask->fence);
    s_step_tell (core, ask, known ? STINT_DONE : STINT_RUNNING, out);
}

static void
s_write_value (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    if (ask->step && steps_row (&core->steps, ask->step)->kind != STEP_CHECKPOINT)
        effects_refuse (out, "invalid", "a step of the task has this name");
    else if (ask->step || s_step_add (core, ask, out)) {
        s_record (core, now, ask, STEP_CHECKPOINT);
        effects_accept (out);
    }
}

//  Records a result that a person gives, because the work was done in another way, or the
//  wait is to end.

static void
s_give (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    const task_t *task = row_task (core, ask->task);
    bool waits = wait_holds (core, ask->task);
    if (task->state == STINT_DONE)
        effects_refuse (out, "ended", "the task has ended well, and has no steps any more");
    else if (task->state == STINT_RUNNING)
        effects_refuse (out, "invalid", "the task is running: cancel it before that");
    else if (ask->step || s_step_add (core, ask, out)) {
        bool checkpoint = steps_row (&core->steps, ask->step)->kind == STEP_CHECKPOINT;
        s_record (core, now, ask, checkpoint ? STEP_CHECKPOINT : STEP_RESULT);
        if (waits)
            wait_renew (core, now, ask->task);
        effects_accept (out);
    }
}

//  ---------------------------------------------------------------------------------
//  Steps that wait for a time or a message, and the messages
//
//  A step that waits ends the attempt of its task, which then holds no worker. The broker
//  starts the task again when all waits of this attempt are over. The program asks again,
//  and only then is the result recorded: so a message that comes at any time is found.

#define MESSAGE_MAX ((size_t) 1 << 20)  //  Most bytes of a message

//  Decides when a new wait ends without a message. Returns null, or an error message.

static const char *
s_decide (const core_t *core, int64_t now, const step_ask_t *ask, int64_t *until)
{
    cron_t cron;
    record_t line = {.name = ask->name, .result = ask->line};
    line.zone = ask->zone;
    line.rule = ask->rule;
    *until = STEPS_NEVER;
    if (ask->line.size > 0) {
        const char *fault = timetable_check (&line, &cron);
        if (fault)
            return fault;
        if (cron.every_ms > 0)
            return "a step waits for a time of day or for a delay, and not for an interval";
        *until = cron_next (&cron, now + core->timetable.ahead) - core->timetable.ahead;
    }
    else if (ask->delay != UINT64_MAX) {
        if (ask->delay > RECORD_SPAN_MAX)
            return "the step would wait for too long";
        *until = now + (int64_t) ask->delay;
    }
    else if (ask->event.size == 0)
        return "a step waits for a delay, for a time or for a message";
    return ask->event.size == 0 || stint_wire_name_valid (ask->event)
               ? NULL
               : "the name of a message is 1 to 64 of A-Z a-z 0-9 . _ -, not beginning "
                 "with . or -";
}

//  Copies the value of a message, because the record of the step may move the block that it
//  lies in. Returns false when it cannot be read.

static bool
s_copy (core_t *core, uint32_t message, stint_bytes_t *value)
{
    journal_place_t place = step_value (steps_row (&core->steps, message));
    stint_bytes_t bytes = journal_bytes (core->journal, place);
    if (!bytes.data && core->fetch)
        bytes = core->fetch (place, core->fetch_argument);
    if (!bytes.data)
        return false;
    core->state.size = 0;
    stint_writer_reserve (&core->state, bytes.size);
    stint_write_raw (&core->state, bytes);
    *value = stint_writer_bytes (&core->state);
    return true;
}

//  Records the message as the result of the step, or its default when there is none.

static void
s_finish (core_t *core, int64_t now, step_ask_t *ask, uint32_t message, effects_t *out)
{
    record_t record = {.kind = RECORD_STEP};
    if (message && !s_copy (core, message, &ask->value)) {
        effects_full (out, "the message cannot be read from the disk now");
        return;
    }
    if (message)
        record.further = steps_row (&core->steps, message)->number;
    s_step_record (core, now, ask, STEP_RESULT, &record);
    s_step_tell (core, ask, STINT_DONE, out);
}

static void
s_step_wait (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    record_t record = {.by = ask->event};
    const char *fault = s_decide (core, now, ask, &record.until);
    if (fault) {
        effects_refuse (out, "invalid", fault);
        return;
    }
    if (!s_step_enter (core, ask, out))
        return;
    const step_t *step = steps_row (&core->steps, ask->step);
    bool known = step->kind == STEP_WAITS && !step->of_batch;
    uint32_t message =
        ask->event.size > 0 ? steps_message (&core->steps, ask->id, ask->event) : 0;
    if (known)
        record.until = step->until;
    if (message || record.until <= now)
        s_finish (core, now, ask, message, out);
    else if (known || s_step_may_open (core, ask, out)) {
        ask->value.size = 0;
        if (!known || step->fence != ask->fence)
            s_step_record (core, now, ask, STEP_WAITS, &record);
        s_step_tell (core, ask, STINT_DELAYED, out);
    }
}

//  ---------------------------------------------------------------------------------
//  Messages

//  Returns null when a task accepts a message, or an error message.

static const char *
s_refusal (const core_t *core, const step_ask_t *ask)
{
    const step_task_t *entry = steps_of (&core->steps, ask->id);
    if (ask->value.size > MESSAGE_MAX)
        return "a message has at most 1 MiB: send the name of a file";
    if (ask->unique.size > STINT_GROUP_MAX)
        return "the unique key of a message has at most 64 bytes";
    if (entry->open.count >= STEPS_MESSAGES + STEPS_OPEN)
        return "1000 messages wait at the task already";
    return NULL;
}

static void
s_step_send (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    const task_t *task = row_task (core, ask->task);
    const char *fault = s_refusal (core, ask);
    record_t record = {.kind = RECORD_STEP, .id = ask->id, .state = STEP_MESSAGE};
    record.by = ask->unique;
    record.sequence = ask->unique.size > 0;
    record.number = steps_next (&core->steps, ask->id);
    record.at = now;
    record.name = ask->name;
    record.payload = ask->value;
    if (task->state == STINT_DONE || task->state == STINT_CANCELLED)
        effects_refuse (out, "ended", "the task has ended, and takes no messages");
    else if (fault)
        effects_refuse (out, "invalid", fault);
    else if (ask->unique.size > 0 && steps_find_record (&core->steps, &record))
        effects_accept (out)->state = EFFECTS_FOUND;
    else if (!steps_ensure_record (&core->steps, &record))
        effects_full (out, "the number of steps has reached limits/tasks");
    else {
        apply_now (core, &record);
        if (wait_holds (core, ask->task))
            wait_renew (core, now, ask->task);
        effects_accept (out);
    }
}

//  ---------------------------------------------------------------------------------
//  Steps whose work is done by a batch of other tasks
//
//  The operation `children` gives a step its batch, and the same one in each attempt. The
//  program pushes the tasks that are missing, seals the batch, and waits with `join`. When
//  all tasks have ended, it reads their results and records those of the step with `end`.

#define NAME_SHOWN 24  //  Most bytes of the name of a step in that of its batch

//  Records that a step owns a batch. The value of the step is the name of the batch.

static void
s_record_batch (core_t *core, int64_t at, step_ask_t *ask, step_kind_t kind, uint32_t batch)
{
    const step_t *step = steps_row (&core->steps, ask->step);
    record_t record = {.batch = row_batch (core, batch)->id};
    record.position = step->of_batch ? step->sum : (uint32_t) ask->sum;
    record.until = kind == STEP_WAITS ? STEPS_NEVER : 0;
    ask->value = stint_bytes_of (row_batch (core, batch)->name);
    s_step_record (core, at, ask, kind, &record);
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
    effects_refuse (out, "ended", core->words.text)->brief = true;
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
        effects_refuse (out, "invalid", "children are at most 8 levels deep");
        return;
    }
    if (!s_step_may_open (core, ask, out))
        return;
    uint32_t batch =
        children_may_begin (core, depth) ? s_create (core, out->asker, now, ask) : 0;
    if (!batch) {
        effects_refuse (out, "later",
                        "the broker has no room for the batch of the children: see its "
                        "limits/batches and limits/groups");
        return;
    }
    s_record_batch (core, now, ask, STEP_CHILDREN, batch);
    s_step_tell (core, ask, STINT_RUNNING, out);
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
        effects_full (out, "the children of the step are still being cancelled");
        return;
    }
    if (reopens)
        children_set_flags (core, slot, batch->flags & ~(BATCH_SEALED | BATCH_ABORTED));
    if (step->kind != STEP_CHILDREN)
        s_record_batch (core, step->at, ask, STEP_CHILDREN, slot);
    steps_use (&core->steps, ask->step, ask->use, ask->fence);
    s_step_tell (core, ask, retried && !batch_well (batch) ? STINT_READY : STINT_RUNNING,
                 out);
}

static void
s_step_children (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    if (ask->group.size == 0) {
        effects_refuse (out, "invalid", "g is the group of the children");
        return;
    }
    if (!s_step_enter (core, ask, out))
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
s_step_join (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    const step_t *step = steps_row (&core->steps, ask->step);
    if (!step->of_batch) {
        effects_refuse (out, "invalid", "the step has no children");
        return;
    }
    uint32_t batch = s_step_enter (core, ask, out) ? s_own_batch (core, ask, out) : 0;
    if (!batch)
        return;
    if (!(row_batch (core, batch)->flags & BATCH_SEALED)) {
        effects_refuse (out, "invalid", "the batch of the children is not sealed");
        return;
    }
    bool over = batch_complete (row_batch (core, batch));
    step_kind_t kind = over ? STEP_CHILDREN : STEP_WAITS;
    if (step->kind != kind || step->fence != ask->fence || s_is_retried (core, ask))
        s_record_batch (core, now, ask, kind, batch);
    s_step_tell (core, ask, over ? STINT_RUNNING : STINT_DELAYED, out);
}

//  ---------------------------------------------------------------------------------
//  The command

typedef void (s_on_fn) (core_t *core, int64_t now, step_ask_t *ask, effects_t *out);

static const struct {
    const char *name;
    s_on_fn *on;
    bool person;  //  Clients that run no attempt of the task may send it
} s_operations [] = {
    {"begin", s_begin, false},
    {"end", s_end, false},
    {"undo", s_undo, false},
    {"read", s_read_value, false},
    {"write", s_write_value, false},
    {"wait", s_step_wait, false},
    {"children", s_step_children, false},
    {"join", s_step_join, false},
    {"give", s_give, true},
    {"send", s_step_send, true},
};

#define OPERATIONS (sizeof s_operations / sizeof *s_operations)

//  Notes that an attempt uses the steps of its task. Refuses the message of an attempt that
//  does not run. After a restart of the broker, an attempt runs only when its worker has
//  reconnected.

static bool
s_admit (core_t *core, step_ask_t *ask, effects_t *out)
{
    const task_t *task = row_task (core, ask->task);
    if (ask->use == 0)
        effects_refuse (out, "invalid", "w is a random number, and not 0");
    else if (task->state == STINT_RUNNING && task->fence == ask->fence
             && revoke_runs (core, after_key (task->id, false)))
        effects_full (out, "a cancelled program of this task has not ended yet");
    else if (task->state == STINT_RUNNING && task->fence == ask->fence) {
        steps_begin (&core->steps, ask->id, ask->fence);
        ask->step = steps_find (&core->steps, ask->id, ask->name);
        return true;
    }
    else if (lease_unrecorded (core, ask->task, ask->fence))
        effects_full (out, "the worker of this task has not reconnected yet");
    else
        effects_refuse (out, "stale", "this attempt of the task has ended");
    return false;
}

void
core_on_step (core_t *core, int64_t now, stint_message_t *message, effects_t *out)
{
    step_ask_t ask;
    size_t index = 0;
    const char *fault = s_read (core, out->asker, message, &ask);
    while (index < OPERATIONS && !word_is (message->operation, s_operations [index].name))
        index++;
    if (index == OPERATIONS)
        fault = "o of a step is unknown";
    if (fault)
        effects_refuse (out, "invalid", fault);
    else if (!ask.task)
        effects_refuse (out, "unknown",
                        ask.key.size > 0
                            ? "no unfinished task of the group has this unique key"
                            : "no such task");
    else if (s_operations [index].person || s_admit (core, &ask, out))
        s_operations [index].on (core, now, &ask, out);
}
