//  core_batch: the commands BATCH and COLLECT, and the delivery of outcomes
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/apply.h"
#include "broker/core/commands/core_events.h"
#include "broker/core/journal/word.h"
#include "broker/core/policy/dependency.h"
#include "broker/core/policy/dependency_end.h"
#include "broker/core/policy/evictable.h"
#include "broker/core/policy/gone.h"
#include "broker/core/policy/lease.h"
#include "broker/core/policy/memory_budget.h"
#include "broker/core/policy/needed.h"
#include "broker/core/policy/permission.h"
#include "broker/core/policy/quota_left.h"
#include "broker/core/policy/room.h"
#include "broker/core/policy/scope.h"
#include "broker/core/policy/undecided.h"
#include "broker/core/policy/unique_key.h"
#include "broker/core/state/batch.h"
#include "broker/core/state/task_meta.h"
#include "broker/core/steps/policy.h"

#define ABORT_LOOKS (1 << 14)  //  Task numbers checked in one turn to abort a batch
#define ABORT_MAX 256          //  Tasks cancelled in one turn to abort a batch
#define READ_LOOKS (1 << 17)   //  Task numbers checked for one answer with results
#define READ_MAX 1000          //  Most results in one answer
#define READ_BYTES (1 << 18)   //  Bytes of results after which an answer ends

static void
s_forget_batch (core_t *core, uint32_t slot)
{
    apply_now (core, &RECORD (BATCH_GONE, .batch = row_batch (core, slot)->id).head);
}

//  Returns true when keep_results is over for all tasks of a batch, and no task depends on
//  the batch.

static bool
s_is_spent (const core_t *core, const batch_t *batch)
{
    return batch->held == batch->old_dead && batch->pushed > 0
           && !depends_source (&core->depends, after_key (batch->id, true));
}

//  Deletes a spent batch with its old dead tasks, so that its name is free. Returns false
//  if it has more of them than one request deletes.

static bool
s_replace_spent (core_t *core, int64_t now, uint32_t slot)
{
    const batch_t *batch = row_batch (core, slot);
    for (int count = 0; batch->held > 0; count++) {
        uint32_t task = batch->passed.head ? batch->passed.head : batch->outcomes.head;
        if (count == EVICTABLE_TASKS || needed_task (core, now, row_task (core, task)))
            return false;
        gone_delete (core, now, task, GONE_DROPPED);
    }
    s_forget_batch (core, slot);
    return true;
}

//  The changes of a batch that a BATCH message asks for.

typedef struct {
    uint32_t set;    //  Flags to set
    uint32_t clear;  //  Flags to clear
    bool anew;       //  A batch of this name without tasks is replaced by a new one
    bool limits;     //  The message sets a limit of dead tasks
    uint64_t most;   //  Limit of dead tasks, plus 1
    bool labelled;   //  The message sets labels
    stint_bytes_t labels;
    stint_bytes_t by;      //  User that pauses the batch
    stint_bytes_t reason;  //  Reason for the pause
} s_wishes_t;

static const char *
s_read_operation (stint_bytes_t operation, s_wishes_t *wishes)
{
    wishes->set = word_is (operation, "seal")    ? BATCH_SEALED
                  : word_is (operation, "pause") ? BATCH_PAUSED
                                                 : 0;
    wishes->clear = word_is (operation, "resume") ? BATCH_PAUSED : 0;
    wishes->anew = word_is (operation, "anew");
    return operation.size == 0 || wishes->set || wishes->clear || wishes->anew
               ? NULL
               : "o of a batch is \"seal\", \"anew\", \"pause\" or \"resume\", or is left "
                 "out";
}

//  Reads the value of one setting of a batch. Returns false when the name of the setting is
//  unknown.

static bool
s_take_wish (s_wishes_t *wishes, stint_bytes_t name, stint_reader_t *reader)
{
    if (word_is (name, "max_failures")) {
        wishes->limits = true;
        uint64_t most = stint_read_number (reader);
        reader->bad |= most >= UINT32_MAX;
        wishes->most = most + 1;
    }
    else if (word_is (name, "labels")) {
        wishes->labelled = true;
        wishes->labels = stint_read_bytes (reader);
    }
    else if (word_is (name, "keep"))
        wishes->set |= stint_read_number (reader) > 0 ? BATCH_KEEPS : 0;
    else if (word_is (name, "by"))
        wishes->by = stint_read_bytes (reader);
    else if (word_is (name, "reason"))
        wishes->reason = stint_read_bytes (reader);
    else
        return false;
    return true;
}

static const char s_unknown [] =
    "f of a batch has keep, max_failures, labels, by and reason, and nothing else";

static const char *
s_read_wishes (const stint_message_t *message, s_wishes_t *wishes)
{
    if (message->fields.size == 0)
        return NULL;
    stint_reader_t reader = stint_reader_of (message->fields);
    uint32_t pairs = stint_read_map (&reader);
    for (uint32_t pair = 0; pair < pairs && !reader.bad; pair++) {
        stint_bytes_t name = stint_read_bytes (&reader);
        if (!s_take_wish (wishes, name, &reader))
            return s_unknown;
    }
    if ((wishes->by.size > 0 || wishes->reason.size > 0) && !(wishes->set & BATCH_PAUSED))
        return "by and reason of a batch have an effect only with a pause";
    if (wishes->by.size > STINT_GROUP_MAX || !group_note_valid (wishes->by)
        || !group_note_valid (wishes->reason))
        return GROUP_NOTE_LIMITS;
    if (wishes->labels.size > BATCH_LABELS_MAX || !group_note_valid (wishes->labels))
        return "labels of a batch are at most 128 bytes of UTF-8 without control "
               "characters";
    return reader.bad ? "max_failures of a batch is a number, and its labels are a text"
                      : NULL;
}

//  Records who pauses a batch and why, or clears both when the batch resumes. A repeated
//  pause without a user and a reason keeps the recorded ones. Returns false when the batch
//  is already in this state.

static bool
s_note_pause (int64_t now, const s_wishes_t *wishes, record_kept_batch_t *record)
{
    bool paused = record->flags & BATCH_PAUSED;
    bool says = wishes->by.size > 0 || wishes->reason.size > 0;
    if (wishes->clear & BATCH_PAUSED) {
        record->paused_at = 0;
        record->by = record->reason = (stint_bytes_t){NULL, 0};
        return paused;
    }
    if (!(wishes->set & BATCH_PAUSED) || (paused && !says))
        return false;
    record->paused_at = now;
    record->by = wishes->by;
    record->reason = wishes->reason;
    return true;
}

//  Lets clients collect a restored batch again, under an alias. Brokers of a cluster that
//  are too old for aliases would lose it; then the number of the batch has to do.

static void
s_reopen_batch (core_t *core, int64_t now, record_kept_batch_t *record)
{
    record->at = now;
    if (!core_may_write (core, RECORD_BATCH_ALIAS))
        return;
    record->head.kind = RECORD_BATCH_ALIAS;
    record->alias = core->batches.next_id;
}

//  Changes a batch as requested, unless the batch is in that state already. The first
//  client that opens a batch after a restore makes it usable again.

static void
s_fulfil (core_t *core, int64_t now, uint32_t slot, const s_wishes_t *wishes)
{
    record_kept_batch_t record = RECORD (KEPT_BATCH);
    batches_describe (&core->batches, slot, &record);
    uint64_t flags = (record.flags | wishes->set) & ~(uint64_t) wishes->clear;
    bool same =
        !s_note_pause (now, wishes, &record) && flags == record.flags
        && record.at != BATCH_RESTORED && (!wishes->limits || wishes->most == record.most)
        && (!wishes->labelled || word_is (wishes->labels, row_batch (core, slot)->labels));
    if (same)
        return;
    if (wishes->limits && wishes->most != record.most) {
        record.most = wishes->most;
        flags &= ~(uint64_t) (BATCH_ABORTING | BATCH_ABORTED);
    }
    if (wishes->labelled)
        record.labels = wishes->labels;
    if (record.at == BATCH_RESTORED)
        s_reopen_batch (core, now, &record);
    record.flags = flags;
    dependency_reserve (core, 0);
    apply_now (core, &record.head);
    dependency_batch_ended (core, slot);
    wait_batch_ended (core, now, slot);
}

//  A batch that is refused must not create a group, and must not cause deletions.

uint32_t
core_batch (core_t *core, const right_t *asker, int64_t now, stint_bytes_t group,
            stint_bytes_t name)
{
    record_batch_t record = RECORD (BATCH, .batch = core->batches.next_id, .at = now);
    record.group = room_has_batch (core, now) ? core_group (core, group) : 0;
    if (!record.group || !room_for_batch (core, now))
        return 0;
    record.name = name;
    record.owner = permission_who (asker, (stint_bytes_t){NULL, 0});
    apply_now (core, &record.head);
    return batches_find (&core->batches, record.batch);
}

//  Creates a batch for a client. It skips a number with which the name would make the batch
//  that of a step, because a client could then delay the tasks of other keys.

static uint32_t
s_create (core_t *core, const right_t *asker, int64_t now, const stint_message_t *message)
{
    if (batch_parent_in_name (message->name, core->batches.next_id))
        core->batches.next_id++;
    return core_batch (core, asker, now, message->group, message->name);
}

void
core_on_batch (core_t *core, int64_t now, stint_message_t *message, effects_t *out)
{
    s_wishes_t wishes = {.set = 0};
    const char *unknown = s_read_operation (message->operation, &wishes);
    const char *fault = unknown ? unknown : s_read_wishes (message, &wishes);
    if (fault) {
        effects_refuse (out,
                        unknown              ? STINT_ERROR_UNKNOWN_OPERATION
                        : fault == s_unknown ? STINT_ERROR_UNKNOWN_OPTION
                                             : STINT_ERROR_INVALID_VALUE,
                        fault);
        return;
    }
    wishes.by = permission_who (out->asker, wishes.by);
    uint32_t group = groups_find (&core->groups, message->group);
    uint32_t slot = group ? batches_find_name (&core->batches, group, message->name) : 0;
    refusal_t full =
        slot ? REFUSAL_NONE
             : refusal_if (STINT_ERROR_QUOTA, quota_left_full_batch (core, out->asker));
    if (!slot && !memory_budget_has (core, MEMORY_FOR_REST))
        full = refusal_of_table (STINT_FULL_MEMORY);
    if (full.cause) {
        effects_full (out, full);
        return;
    }
    if (slot && wishes.anew && s_is_spent (core, row_batch (core, slot))) {
        if (!s_replace_spent (core, now, slot)) {
            effects_full (
                out, REFUSAL (FULL_BATCHES, "the batch of this name still has dead tasks"));
            return;
        }
        slot = 0;
    }
    if (!slot)
        slot = s_create (core, out->asker, now, message);
    if (!slot) {
        bool groups = !groups_find (&core->groups, message->group)
                      && core->groups.groups.count >= core->limits.groups;
        effects_full (out,
                      refusal_of_table (groups ? STINT_FULL_GROUPS : STINT_FULL_BATCHES));
        return;
    }
    s_fulfil (core, now, slot, &wishes);
    batch_t *batch = row_batch (core, slot);
    uint64_t most = groups_settings (&core->groups, batch->group).max_tasks;
    if (most > core->limits.tasks)
        most = core->limits.tasks;
    reply_t *reply = effects_accept (out);
    reply->id = most < STINT_LIST_MAX ? most : STINT_LIST_MAX;
    reply->batch = batch_alias (batch);
    reply->count = batch->pushed;
    reply->cursor = batch->collected;
    reply->state = batch->flags & BATCH_SEALED;
    reply->number = batch->again < UINT32_MAX ? (uint32_t) batch->again : UINT32_MAX;
}

bool
core_read_alias (const core_t *core, stint_message_t *message)
{
    uint32_t slot = batch_alias_find (&core->batches, message->batch);
    const batch_t *batch = row_batch (core, slot);
    bool outdated =
        slot && (batch->at == BATCH_RESTORED || message->batch != batch_alias (batch));
    if (slot)
        message->batch = batch->id;
    return outdated;
}

static void
s_collect_batch (core_t *core, int64_t now, uint32_t session,
                 const stint_message_t *message, bool outdated, effects_t *out)
{
    uint32_t slot = batches_find (&core->batches, message->batch);
    if (!slot || outdated) {
        //  A client from before may have outcomes that the backup does not have
        effects_refuse (out, slot ? STINT_ERROR_RESTORED : STINT_ERROR_NO_BATCH,
                        slot ? "the broker was restored from a backup: open the batch again"
                             : "no such batch");
        return;
    }
    batch_t *batch = row_batch (core, slot);
    if (message->count < 1 || message->count > CORE_WINDOW_MAX
        || message->cursor > batch_places (batch)) {
        effects_refuse (
            out, STINT_ERROR_INVALID_VALUE,
            "the window is not from 1 to 65536, or the cursor is ahead of the batch");
        return;
    }
    batches_collect (&core->batches, slot, session, message->request, message->count);
    if (message->cursor > batch->collected) {
        record_collected_t record = RECORD (COLLECTED, .batch = batch->id, .at = now);
        record.cursor = message->cursor;
        record.stays = (batch->flags & BATCH_KEEPS)
                       || dependency_keeps_batch (core, batch, message->cursor);
        if (!record.stays
            && (word_is (message->operation, "keep")
                || undecided_in_batch (core, batch, message->cursor)))
            record.stays = BATCH_FAILED_STAY;
        apply_now (core, &record.head);
    }
}

static void
s_outcome (const task_t *task, reply_t *reply)
{
    reply->durable = true;
    reply->id = task->id;
    reply->number = task->number;
    reply->state = task->state;
    reply->attempts = task->attempts;
    reply->place = task->result;
}

//  Selects the results of a batch, or the payloads of a group's tasks.

typedef struct {
    uint32_t batch;  //  Slot of the batch; 0: payloads
    uint32_t group;  //  Slot of the group
    uint64_t state;  //  State of the tasks with these payloads; 0: all that have not ended
} s_choice_t;

static bool
s_is_chosen (const core_t *core, const right_t *asker, const s_choice_t *choice,
             uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    if (!slot || choice->batch)
        return slot && task->batch == choice->batch && task_ended (task->state);
    return task->group == choice->group && scope_task (core, asker, slot)
           && (choice->state ? task->state == choice->state : !task_ended (task->state));
}

//  Returns true when an element with these bytes must wait for the disk.

static bool
s_waits (const core_t *core, journal_place_t place)
{
    reply_t reply = {.command = STP_OUTCOME, .durable = true, .place = place};
    return effects_waits (&reply, core->journal, 0);
}

//  Sends results or payloads in the order of task numbers, as many as time and room allow.
//  An empty element at the end tells the client up to which task number the broker has
//  looked, and whether more remain. The answer must be one message, so either all elements
//  wait for the disk behind the first, or it ends before the first that would wait.

static void
s_read_chosen (core_t *core, const stint_message_t *message, const s_choice_t *choice,
               effects_t *out)
{
    uint64_t end = core->next_id;
    uint64_t after = message->after < end ? message->after : end - 1;
    const batch_t *batch = row_batch (core, choice->batch);
    uint64_t id = batch_skip (batch, &core->tasks, after + 1, end);
    uint64_t last = 0;  //  Block of the last element
    size_t rows = 0;
    size_t bytes = 0;
    bool waits = false;
    for (int count = 0;
         id < end && count < READ_LOOKS && rows < READ_MAX && bytes < READ_BYTES; count++) {
        uint32_t slot = tasks_find (&core->tasks, id);
        const task_t *task = row_task (core, slot);
        id = batch_skip (batch, &core->tasks, id + 1, end);
        if (!s_is_chosen (core, out->asker, choice, slot))
            continue;
        journal_place_t place = choice->batch ? task->result : task_payload (task);
        if (!waits && s_waits (core, place)) {
            if (rows > 0) {
                id = task->id;
                break;
            }
            waits = true;
        }
        reply_t *reply = effects_answer (out, STP_OUTCOME);
        s_outcome (task, reply);
        reply->place = place;
        last = place.block;
        bytes += place.size;
        rows++;
    }
    reply_t *reply = effects_answer (out, STP_OUTCOME);
    reply->id = id - 1;
    reply->number = id < end;
    reply->durable = rows > 0;  //  Send the end with the results
    reply->place.block = last;
}

//  Answers a QUERY for the results of a batch, or for the payloads of a group.

static void
s_read_many (core_t *core, const stint_message_t *message, bool payloads, effects_t *out)
{
    s_choice_t choice = {.state = message->state};
    if (payloads)
        choice.group = groups_find (&core->groups, message->group);
    else
        choice.batch = batches_find (&core->batches, message->batch);
    if (choice.group || choice.batch)
        s_read_chosen (core, message, &choice, out);
    else
        effects_refuse (out, payloads ? STINT_ERROR_NO_GROUP : STINT_ERROR_NO_BATCH,
                        payloads ? "no such group" : "no such batch");
}

//  Returns the slot of the task that a request for an outcome names, or 0. With a key in
//  `m`, that is the key's present task, if the task `i` was replaced or is gone.

static uint32_t
s_find_task (const core_t *core, const right_t *asker, const stint_message_t *message)
{
    uint32_t slot = tasks_find (&core->tasks, message->id);
    if (message->text.size == 0 || message->group.size == 0)
        return slot;
    if (slot)
        return unique_key_successor (core, asker, slot);
    uint32_t group = groups_find (&core->groups, message->group);
    return tasks_find (&core->tasks, unique_key_task (core, asker, group, message->text));
}

//  Answers a QUERY for the value of a step or a checkpoint, once that value is durable.

static void
s_read_step (core_t *core, const stint_message_t *message, effects_t *out)
{
    uint32_t slot = tasks_find (&core->tasks, message->id);
    const task_t *task = row_task (core, slot);
    if (!slot) {
        gone_refuse (core, message->id, "no such task", out);
        return;
    }
    const step_t *step =
        steps_row (&core->steps, steps_find (&core->steps, task->id, message->name));
    if (step->kind != STEP_RESULT && step->kind != STEP_CHECKPOINT) {
        effects_refuse (out, STINT_ERROR_NO_STEP,
                        task->state == STINT_DONE
                            ? "the task is done, and no step has its whole value any more"
                            : "no step or checkpoint of this name has a value");
        return;
    }
    reply_t *reply = effects_answer (out, STP_OUTCOME);
    s_outcome (task, reply);
    reply->place = step_value (step);
}

bool
core_on_read (core_t *core, const stint_message_t *message, effects_t *out)
{
    bool payloads = word_is (message->operation, "payloads");
    if (payloads || word_is (message->operation, "results")) {
        s_read_many (core, message, payloads, out);
        return true;
    }
    if (word_is (message->operation, "step")) {
        s_read_step (core, message, out);
        return true;
    }
    bool payload = word_is (message->operation, "payload");
    if (!payload && !word_is (message->operation, "result"))
        return false;
    uint32_t slot = s_find_task (core, out->asker, message);
    const task_t *task = row_task (core, slot);
    if (!slot) {
        gone_refuse (core, message->id, "no such task", out);
        return true;
    }
    reply_t *reply = effects_answer (out, STP_OUTCOME);
    s_outcome (task, reply);
    reply->place = payload ? task_input (core, task) : task->result;
    return true;
}

//  Deletes the wait of a client for one task. `id` is that task, or 0 for any. There is no
//  answer.

static void
s_forget_wait (core_t *core, uint32_t session, uint64_t request, uint64_t id)
{
    uint32_t slot = watches_find (&core->watches, session, request, id);
    if (slot)
        watches_remove (&core->watches, slot);
}

//  Makes a client wait for the end of one task. When the task has already ended, answers at
//  once.

static void
s_collect_task (core_t *core, uint32_t session, const stint_message_t *message,
                effects_t *out)
{
    uint32_t slot = s_find_task (core, out->asker, message);
    if (!slot) {
        gone_refuse (core, message->id,
                     "no such task; it may have been collected or evicted, or be too old",
                     out);
        return;
    }
    task_t *task = row_task (core, slot);
    if (task_ended (task->state)) {
        reply_t *reply = effects_answer (out, STP_OUTCOME);
        s_outcome (task, reply);
        return;
    }
    if (task->watched)  //  Clients repeat the request while they wait
        s_forget_wait (core, session, message->request, task->id);
    if (core->watches.rows.count == core->watches.rows.capacity) {
        effects_full (out, refusal_of_table (STINT_FULL_WATCHES));
        return;
    }
    watch_t watch = {.id = task->id, .request = message->request, .session = session};
    watch.follows = message->text.size > 0 && message->group.size > 0;
    watches_add (&core->watches, &watch);
    task->watched = true;
}

void
core_on_collect (core_t *core, int64_t now, stint_message_t *message, bool outdated,
                 effects_t *out)
{
    uint32_t session = out->session;
    row_session (core, session)->attached = true;
    if (stint_wire_has (message, 'b'))
        s_collect_batch (core, now, session, message, outdated, out);
    else if (word_is (message->operation, "forget"))
        s_forget_wait (core, session, message->request, 0);
    else
        s_collect_task (core, session, message, out);
}

//  Records that the abort of a batch, which cancels its remaining tasks, has begun or
//  ended. Also seals the batch, so that tasks that depend on the batch do not wait for
//  ever.

static void
s_mark_abort (core_t *core, uint32_t batch, uint32_t flag)
{
    record_kept_batch_t record = RECORD (KEPT_BATCH);
    batches_describe (&core->batches, batch, &record);
    uint64_t lasting = BATCH_KEEPS | BATCH_PAUSED;
    record.flags = (record.flags & lasting) | BATCH_SEALED | flag;
    dependency_reserve (core, 0);
    apply_now (core, &record.head);
    if (flag == BATCH_ABORTING)
        dependency_batch_ended (core, batch);
}

//  Aborts batches. To find the tasks of an aborted batch, task numbers are checked
//  once, some at a time. The beginning of the abort is recorded, so that a retry cannot
//  stop the abort, and its end is recorded as well.

bool
core_abort (core_t *core, int64_t now, effects_t *out)
{
    uint32_t batch = core->batches.aborts.head;
    uint64_t end = core->next_id;
    if (!batch)
        return false;
    if (core->aborted != row_batch (core, batch)->id)
        core->aborted_to = 0;
    core->aborted = row_batch (core, batch)->id;
    if (!(row_batch (core, batch)->flags & BATCH_ABORTING))
        s_mark_abort (core, batch, BATCH_ABORTING);
    const batch_t *row = row_batch (core, batch);
    uint64_t id = batch_skip (row, &core->tasks, core->aborted_to + 1, end);
    for (int count = 0, done = 0; id < end && count < ABORT_LOOKS && done < ABORT_MAX;
         count++) {
        uint32_t slot = tasks_find (&core->tasks, id);
        const task_t *task = row_task (core, slot);
        id = batch_skip (row, &core->tasks, id + 1, end);
        if (!slot || task->batch != batch || task_ended (task->state))
            continue;
        lease_cancel (core, now, slot,
                      row->parent ? "its parent does not wait for it any more"
                                  : "too many tasks of its batch died",
                      out);
        done++;
    }
    core->aborted_to = id < end ? id - 1 : 0;
    if (id >= end)
        s_mark_abort (core, batch, BATCH_ABORTED);
    wait_batch_ended (core, now, batch);
    return true;
}

bool
core_tell (core_t *core, effects_t *out)
{
    watches_t *watches = &core->watches;
    while (watches->told.head && !effects_due (out)) {
        watch_t watch = watches->rows.pool [watches->told.head];
        watches_remove (watches, watches->told.head);
        uint32_t task = tasks_find (&core->tasks, watch.id);
        if (task && watch.follows)
            task = unique_key_successor (core, core->rights [watch.session], task);
        if (task && !task_ended (row_task (core, task)->state)) {
            //  The task was replaced, or retried before the client was told
            watch.id = row_task (core, task)->id;
            watches_add (watches, &watch);
            row_task (core, task)->watched = true;
        }
        else if (task) {
            reply_t *reply = effects_add (out, STP_OUTCOME, watch.session);
            reply->request = watch.request;
            s_outcome (row_task (core, task), reply);
        }
        else
            effects_error (out, watch.session, watch.request, STINT_ERROR_NO_TASK,
                           "the task is gone");
    }
    return watches->told.head != 0;
}

bool
core_deliver (core_t *core, effects_t *out)
{
    batches_t *batches = &core->batches;
    while (batches->news.head && !effects_due (out)) {
        uint32_t slot = batches->news.head;
        const batch_t *batch = &batches->batches.pool [slot];
        uint32_t task;
        while (!effects_due (out)
               && batches_deliver (batches, core->tasks.tasks.pool, slot, &task)) {
            reply_t *reply = effects_add (out, STP_OUTCOME, batch->collector);
            reply->batch = batch_alias (batch);
            reply->again = batch->again;
            reply->cursor = batch->delivered;
            if (task)
                s_outcome (row_task (core, task), reply);
            else
                reply->durable = true;
        }
        batches_update (batches, slot);
    }
    return batches->news.head != 0;
}
