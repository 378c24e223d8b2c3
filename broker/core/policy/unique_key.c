//  unique_key: handles pushes whose unique key is taken, and the reservation of such keys
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/unique_key.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/lease.h"
#include "broker/core/policy/scope.h"
#include "broker/core/policy/token.h"
#include "common/proto/stint_task_options.h"
#include "common/text/stint_words.h"

#define SWEEP_MAX 256    //  Most keys released at a time
#define LOOKS_MAX 256    //  Most ended tasks of a key that are searched for a later change
#define GROUP_MAX 16384  //  Most keys released for one request that removes their group

//  Records that a unique key is no longer reserved.

static void
s_free (core_t *core, uint32_t slot)
{
    const unique_t *key = &core->uniques.keys.pool [slot];
    apply_now (core, &(record_t){.kind = RECORD_UNIQUE_GONE,
                                 .group = key->group,
                                 .name = stint_bytes_of (key->text)});
}

//  ---------------------------------------------------------------------------------
//  Pushes

//  Returns the terms of the task when a push has only one task, or null when it has
//  several.

static const terms_t *
s_only_terms (const record_t *record)
{
    bool own = record->item_count == 1 && record->tasks && record->tasks->own;
    return record->item_count != 1 ? NULL : own ? &record->tasks->terms : &record->terms;
}

//  Returns the slot of an unfinished task that the sender may see; otherwise 0.

static uint32_t
s_visible (const core_t *core, const right_t *asker, uint64_t id)
{
    uint32_t slot = tasks_find (&core->tasks, id);
    bool may = slot && scope_task (core, asker, slot);
    return may && !task_ended (row_task (core, slot)->state) ? slot : 0;
}

//  Returns the slot of a task that the sender may replace, because the task has not begun;
//  otherwise 0.

static uint32_t
s_waiting (const core_t *core, const right_t *asker, uint64_t id)
{
    uint32_t slot = s_visible (core, asker, id);
    const task_t *task = row_task (core, slot);
    return task->state != STINT_RUNNING && task->attempts == 0 ? slot : 0;
}

//  Finds the task that a push with TERMS_FOLLOW replaces, and the one that it follows.
//  Finds neither if the sender may not see one of them, or if the end of the task ahead
//  reserves the key. A task on which the push depends anyway, as in an import, is followed
//  even if it has not begun. So is a task whose start may have been lost in a crash.

static void
s_follow (const core_t *core, const right_t *asker, int64_t now, const after_ask_t *ask,
          unique_key_t *self)
{
    const unique_t *key = &core->uniques.keys.pool [self->slot];
    bool named = key->uses == 1 && after_names (ask, key->task);
    uint32_t waiting = named ? 0 : s_waiting (core, asker, key->task);
    if (waiting && lease_may_have_begun (core, now, waiting))
        waiting = 0;
    uint64_t ahead = waiting ? key->ahead : key->task;
    const task_t *task = row_task (core, s_visible (core, asker, ahead));
    bool may = task->id && !kinds_terms (&core->groups.kinds, task->kind)->unique_for;
    if (key->uses != (waiting > 0) + (ahead > 0 ? 1u : 0u) || (ahead && !may))
        return;
    self->task = waiting;
    self->ahead = ahead;
}

unique_key_t
unique_key_look (const core_t *core, const right_t *asker, int64_t now, uint32_t group,
                 const record_t *push)
{
    const terms_t *terms = push ? s_only_terms (push) : NULL;
    unique_key_t self = {.asks = terms && terms->unique.size > 0};
    if (!self.asks)
        return self;
    self.then = terms->unique_then;
    self.slot = group ? uniques_find (&core->uniques, group, terms->unique) : 0;
    const unique_t *key = &core->uniques.keys.pool [self.slot];
    //  An expired reservation of a unique key does not count. The next sweep
    //  records its end, because a push that is refused must not change anything
    if (self.slot && key->uses == 0 && key->until <= now)
        self.slot = 0;
    if (self.slot && self.then == TERMS_REPLACE && key->uses == 1)
        self.task = s_waiting (core, asker, key->task);
    if (self.slot && self.then == TERMS_FOLLOW)
        s_follow (core, asker, now, &push->tasks->ask, &self);
    return self;
}

bool
unique_key_taken (const unique_key_t *self)
{
    return self->slot && !self->task && !self->ahead;
}

void
unique_key_answer (core_t *core, const unique_key_t *self, int64_t now,
                   const stint_message_t *message, const char *full, effects_t *out)
{
    uint64_t task = core->uniques.keys.pool [self->slot].task;
    if (self->then == TERMS_REFUSE || self->then == TERMS_FOLLOW) {
        effects_refuse (out, "taken", "another task of the group has this unique key")->id =
            task;
        return;
    }
    if (full) {
        effects_full (out, full);
        return;
    }
    record_t record = {.kind = RECORD_PUSHED, .id = task, .at = now};
    record.producer = message->producer;
    record.sequence = message->sequence;
    apply_now (core, &record);
    reply_t *reply = effects_accept (out);
    reply->id = task;
    reply->count = 1;
    reply->state = EFFECTS_FOUND;
}

void
unique_key_replace (core_t *core, const unique_key_t *self, int64_t now, uint64_t bytes,
                    effects_t *out)
{
    stint_words_t words = {.size = 0};
    if (core->uniques.keys.pool [self->slot].until > 0)
        s_free (core, self->slot);
    stint_words_add (&words, STINT_REPLACED_BY);
    stint_words_number (&words, core->next_id);
    assert (words.size <= UNIQUE_KEY_REPLACED_MAX);
    journal_begin (core->journal, bytes * 2 + AFTER_SIZE_MAX + RECORD_FIELDS_MAX * 3);
    lease_replace (core, now, self->task, words.text, out);
}

uint64_t
unique_key_task (const core_t *core, const right_t *asker, uint32_t group,
                 stint_bytes_t text)
{
    uint32_t key = group ? uniques_find (&core->uniques, group, text) : 0;
    uint32_t slot = tasks_find (&core->tasks, core->uniques.keys.pool [key].task);
    if (slot && scope_task (core, asker, slot))
        return row_task (core, slot)->id;
    uint64_t newest = 0;
    for (slot = ended_keys_last (&core->ended_keys, group, text); slot;
         slot = ended_tasks_before (core->ended_keys.tasks, slot)) {
        if (row_task (core, slot)->id > newest && scope_task (core, asker, slot))
            newest = row_task (core, slot)->id;
    }
    return newest;
}

//  ---------------------------------------------------------------------------------
//  Retries of ended tasks

//  Returns the number of a later task with the same unique key that has run to its end, or
//  0.

static uint64_t
s_later (const core_t *core, const task_t *task, stint_bytes_t text)
{
    uint32_t slot = ended_keys_last (&core->ended_keys, task->group, text);
    for (int looks = 0; slot && looks < LOOKS_MAX; looks++) {
        const task_t *other = row_task (core, slot);
        if (other->id > task->id && other->state != STINT_CANCELLED)
            return other->id;
        slot = ended_tasks_before (core->ended_keys.tasks, slot);
    }
    return 0;
}

//  Returns the number of another task that has the unique key of an ended task, or for
//  which the key is still reserved; 0 when the key is free. With TERMS_FOLLOW, a later task
//  counts also after its end, so that an old change does not undo a newer one.

static uint64_t
s_other (const core_t *core, int64_t now, const task_t *task)
{
    const terms_t *terms = kinds_terms (&core->groups.kinds, task->kind);
    stint_bytes_t text = terms->unique;
    if (text.size == 0)
        return 0;
    uint32_t slot = uniques_find (&core->uniques, task->group, text);
    const unique_t *key = &core->uniques.keys.pool [slot];
    bool taken = slot && (key->uses > 0 || (key->task != task->id && key->until > now));
    if (taken)
        return key->task;
    return terms->unique_then == TERMS_FOLLOW ? s_later (core, task, text) : 0;
}

bool
unique_key_may_retry (const core_t *core, int64_t now, const task_t *task)
{
    return s_other (core, now, task) == 0
           && uniques_room (&core->uniques, task->group,
                            kinds_terms (&core->groups.kinds, task->kind)->unique);
}

void
unique_key_refuse_retry (const core_t *core, int64_t now, const task_t *task,
                         effects_t *out)
{
    uint64_t other = s_other (core, now, task);
    if (!other) {
        effects_full (out,
                      "the broker keeps as many unique keys as its limits/tasks allows");
        return;
    }
    effects_refuse (out, "taken",
                    "another task of the group has the unique key of this one")
        ->id = other;
}

//  ---------------------------------------------------------------------------------
//  Reservation of keys after the end of their task

bool
unique_key_sweep (core_t *core, int64_t now)
{
    const unique_t *pool = core->uniques.keys.pool;
    for (int count = 0; count < SWEEP_MAX; count++) {
        uint32_t slot = uniques_first (&core->uniques);
        if (!slot || pool [slot].until > now)
            return false;
        if (!token_renew (core, now, slot))
            s_free (core, slot);
    }
    return true;
}

uint64_t
unique_key_free_group (core_t *core, uint32_t group, uint64_t after)
{
    const unique_pool_t *keys = &core->uniques.keys;
    for (uint32_t count = 0; core->uniques.groups [group] > 0 && count < GROUP_MAX;) {
        after = after < keys->used ? after + 1 : 1;
        if (keys->pool [after].group != group || keys->pool [after].until == 0)
            continue;
        s_free (core, (uint32_t) after);
        count++;
    }
    return after;
}
