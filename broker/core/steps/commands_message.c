//  steps/commands_message: operations that send a message, or pass messages on to a new
//  task SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/commands_ask.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/memory_budget.h"
#include "broker/core/policy/quota.h"
#include "broker/core/policy/token.h"
#include "broker/core/steps/policy.h"
#include "broker/core/steps/policy_successor.h"
#include "broker/core/steps/query_recap.h"
#include "common/text/stint_text.h"

#define MESSAGE_MAX ((size_t) 1 << 20)  //  Most bytes of a message
#define WAKING_MAX 1024  //  Most bytes of one that wakes a task of a key without room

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

//  Returns true for a small message that a task waits for. A key whose tasks all wait could
//  never make room without it.

static bool
s_wakes (const core_t *core, int64_t now, const step_ask_t *ask)
{
    if (ask->value.size > WAKING_MAX || !wait_holds (core, ask->task)
        || steps_message (&core->steps, ask->id, ask->name))
        return false;
    const step_t *wait = NULL;
    while ((wait = wait_next (core, now, ask->task, wait))) {
        stint_bytes_t names = step_awaited (core, wait);
        while (names.data && names.size > 0) {
            stint_bytes_t name = step_split (&names, ' ');
            if (name.size == ask->name.size
                && memcmp (name.data, ask->name.data, name.size) == 0)
                return true;
        }
    }
    return false;
}

static bool
s_exceeds_quota (const core_t *core, int64_t now, const step_ask_t *ask, uint64_t bytes,
                 effects_t *out)
{
    return out->asker && out->asker->max_bytes
           && quota_refuse_step (core, row_task (core, ask->task), bytes, 0,
                                 !s_wakes (core, now, ask), out);
}

static bool
s_has_had (const core_t *core, const task_t *task, const record_step_t *record)
{
    if (steps_find_record (&core->steps, record))
        return true;
    return successor_lists (task->state == STINT_DONE ? query_recap_received (core, task)
                                                      : successor_inherited (core, task),
                            record->unique);
}

//  Returns true if the task has had the message of a record. Otherwise limits the unique
//  key of the record to the sender, in `scoped`. Older brokers store unique keys as they
//  were sent, and so does a cluster in which such a broker can still become the leader.

static bool
s_is_repeated (const core_t *core, const right_t *asker, const task_t *task,
               record_step_t *record, token_t *scoped)
{
    if (record->unique.size == 0 || record->unique.size > STINT_GROUP_MAX)
        return false;
    if (s_has_had (core, task, record))
        return true;
    if (!core_may_write (core, RECORD_TOKEN))
        return false;
    record->unique = token_of_message (scoped, asker, record->unique);
    return s_has_had (core, task, record);
}

static void
s_refuse_ended (const core_t *core, const task_t *task, effects_t *out)
{
    const kinds_t *kinds = &core->groups.kinds;
    if (uniques_find (&kinds->uniques, task->group, kinds_unique (kinds, task))
            ->holders.head)
        effects_refuse (
            out, STINT_ERROR_KEY_PASSED,
            "the task has ended, and takes no messages: send to GROUP/KEY, which "
            "a later task has");
    else
        effects_refuse (out, STINT_ERROR_TASK_ENDED,
                        "the task has ended, and takes no messages");
}

//  Records a new message, and the payload with which its sender would create the task.

static void
s_store (core_t *core, int64_t now, const step_ask_t *ask, record_step_t *record,
         stint_bytes_t payload, effects_t *out)
{
    const task_t *task = row_task (core, ask->task);
    const step_pool_t *table = &core->steps.steps;
    stint_bytes_t owner = stint_bytes_of (out->asker ? out->asker->name : "");
    bool notes = record->creates && successor_differs (core, task, payload, owner);
    uint64_t bytes = ask->name.size + record->unique.size + ask->value.size;
    if (s_exceeds_quota (core, now, ask, bytes + (notes ? payload.size : 0), out))
        return;
    bool has_memory = memory_budget_has (core, MEMORY_FOR_FIRST_STEP);
    if (!has_memory || table->capacity - table->count <= notes) {
        effects_full (out,
                      refusal_of_table (has_memory ? STINT_FULL_STEPS : STINT_FULL_MEMORY));
        return;
    }
    if (notes)
        successor_note_create (core, now, task, payload, owner);
    record->number = steps_next (&core->steps, ask->id);
    if (task->state == STINT_DEAD)
        record_reserve (&record->head, core->journal, RECORD_FIELDS_MAX);
    apply_now (core, &record->head);
    if (task->state == STINT_DEAD)
        unread_count (core, task, 1);
    if (wait_holds (core, ask->task))
        wait_renew (core, now, ask->task);
    effects_accept (out);
}

//  A message may end its task before the sender has the acknowledgement. So an ended task
//  must still recognize a repeated message.

void
ask_send (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    const task_t *task = row_task (core, ask->task);
    bool creates = ask->create != UINT64_MAX;
    if (creates && (ask->create > ask->value.size || ask->unique.size == 0)) {
        effects_refuse (
            out, STINT_ERROR_INVALID_VALUE,
            "create of a message needs unique, and is the number of bytes that a "
            "payload takes at the end of t");
        return;
    }
    stint_bytes_t payload = {NULL, 0};
    if (creates) {
        payload = stint_text_skip (ask->value, ask->value.size - ask->create);
        ask->value.size -= payload.size;
    }
    token_t scoped;
    record_step_t record = RECORD (STEP, .id = ask->id, .kind = STEP_MESSAGE, .at = now,
                                   .name = ask->name, .value = ask->value);
    record.unique = ask->unique;
    record.keyed = ask->unique.size > 0;
    record.creates = creates;
    bool ended = task->state == STINT_DONE || task->state == STINT_CANCELLED;
    const char *fault = s_refusal (core, ask);
    if (s_is_repeated (core, out->asker, task, &record, &scoped))
        effects_accept (out)->state = EFFECTS_FOUND;
    else if (ended)
        s_refuse_ended (core, task, out);
    else if (fault)
        effects_refuse (out, STINT_ERROR_INVALID_VALUE, fault);
    else
        s_store (core, now, ask, &record, payload, out);
}

void
ask_continue (core_t *core, int64_t now, step_ask_t *ask, effects_t *out)
{
    const task_t *task = row_task (core, ask->task);
    if (!core_may_write (core, SUCCESSOR_VERSION))
        effects_refuse (out, STINT_ERROR_UNKNOWN_OPERATION, "o of a step is unknown");
    else if (children_parent (core, task->batch))
        effects_refuse (
            out, STINT_ERROR_INVALID_VALUE,
            "a child cannot continue as a new task, because its parent waits for "
            "its result");
    else if (successor_note_continue (core, now, task, ask->value))
        effects_accept (out);
    else
        effects_refuse (out, STINT_ERROR_FULL_STEPS, stint_full_text (STINT_FULL_STEPS));
}
