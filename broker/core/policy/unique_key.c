//  unique_key: handles pushes whose unique key is taken, and the reservation of such keys
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/unique_key.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/disk_reserve.h"
#include "broker/core/policy/lease.h"
#include "broker/core/policy/scope.h"
#include "broker/core/policy/token.h"
#include "broker/core/state/reserved_record.h"
#include "broker/core/state/task_meta.h"
#include "common/proto/stint_task_options.h"
#include "common/text/stint_words.h"

#define SWEEP_MAX 256    //  Most keys released at a time
#define LOOKS_MAX 256    //  Most ended tasks of a key that are searched for a later change
#define GROUP_MAX 16384  //  Most keys released for one request that removes their group

//  Records that a unique key is no longer reserved.

static void
s_free (core_t *core, uint64_t group, stint_bytes_t text)
{
    apply_now (core, &RECORD (UNIQUE_GONE, .group = group, .name = text).head);
}

static const unique_t *
s_key (const core_t *core, uint32_t group, stint_bytes_t text)
{
    return uniques_find (&core->groups.kinds.uniques, group, text);
}

//  An expired reservation does not count. The next sweep records its end, because a refused
//  push must not change anything.

uint64_t
unique_key_holder (const core_t *core, int64_t now, uint32_t group, stint_bytes_t text)
{
    uint32_t holder = s_key (core, group, text)->holders.tail;
    if (holder)
        return row_task (core, holder)->id;
    const reserved_t *all = &core->reserved;
    const reserved_key_t *reserved = &all->keys.pool [reserved_find (all, group, text)];
    return reserved->until > now ? reserved->task : 0;
}

//  A broker of the cluster that is too old for RECORD_JUMP has room for limits/tasks keys.

uint64_t
unique_key_most (const core_t *core)
{
    return core_may_write (core, RECORD_JUMP) ? core->limits.keys : core->limits.tasks;
}

bool
unique_key_has_room (const core_t *core, uint64_t count)
{
    return count == 0 || core_keys_taken (core) + count <= unique_key_most (core);
}

//  ---------------------------------------------------------------------------------
//  Pushes

//  Returns the terms of the task when a push has only one task, or null when it has
//  several.

static const terms_t *
s_only_terms (const record_pushed_t *record)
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
          const unique_tasks_t *holders, unique_key_t *self)
{
    bool named = holders->count == 1 && after_names (ask, self->holder);
    uint32_t waiting = named ? 0 : s_waiting (core, asker, self->holder);
    if (waiting && lease_may_have_begun (core, now, waiting))
        waiting = 0;
    uint64_t first = holders->count > 1 ? row_task (core, holders->head)->id : 0;
    uint64_t ahead = waiting ? first : self->holder;
    const task_t *task = row_task (core, s_visible (core, asker, ahead));
    bool may = task->id && !kinds_terms (&core->groups.kinds, task->kind)->unique_for;
    if (holders->count != (waiting > 0) + (ahead > 0 ? 1u : 0u) || (ahead && !may))
        return;
    self->task = waiting;
    self->ahead = ahead;
}

unique_key_t
unique_key_look (const core_t *core, const right_t *asker, int64_t now, uint32_t group,
                 const record_pushed_t *push)
{
    const terms_t *terms = push ? s_only_terms (push) : NULL;
    unique_key_t self = {.asks = terms && terms->unique.size > 0};
    if (!self.asks)
        return self;
    self.then = terms->unique_then;
    self.text = terms->unique;
    self.holder = group ? unique_key_holder (core, now, group, self.text) : 0;
    if (!self.holder)
        return self;
    const unique_tasks_t *holders = &s_key (core, group, self.text)->holders;
    if (self.then == TERMS_REPLACE && holders->count == 1)
        self.task = s_waiting (core, asker, self.holder);
    if (self.then == TERMS_FOLLOW)
        s_follow (core, asker, now, &push->tasks->ask, holders, &self);
    return self;
}

bool
unique_key_taken (const unique_key_t *self)
{
    return self->holder && !self->task && !self->ahead;
}

//  Names the task that has a key, as soon as a crash cannot change its number.

static void
s_refuse (const core_t *core, uint64_t task, const char *text, effects_t *out)
{
    reply_t *reply = effects_refuse (out, STINT_ERROR_KEY_TAKEN, text);
    reply->id = task;
    reply->durable = task >= journal_durable_id (core->journal);
}

void
unique_key_answer (core_t *core, const unique_key_t *self, int64_t now,
                   const stint_message_t *message, refusal_t full, effects_t *out)
{
    uint64_t task = self->holder;
    if (self->then == TERMS_REFUSE || self->then == TERMS_FOLLOW) {
        s_refuse (core, task, "another task of the group has this unique key", out);
        return;
    }
    if (full.cause) {
        effects_full (out, full);
        return;
    }
    record_pushed_t record = RECORD (PUSHED, .id = task, .at = now);
    record.producer = message->producer;
    record.sequence = message->sequence;
    apply_now (core, &record.head);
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
    uint32_t group = row_task (core, self->task)->group;
    if (reserved_find (&core->reserved, group, self->text))
        s_free (core, group, self->text);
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
    uint32_t slot = tasks_find (&core->tasks, unique_key_holder (core, 0, group, text));
    if (slot && !scope_task (core, asker, slot))  //  It may follow a task of the asker
        slot = s_key (core, group, text)->holders.head;
    if (slot && scope_task (core, asker, slot))
        return row_task (core, slot)->id;
    uint64_t newest = 0;
    for (slot = s_key (core, group, text)->others.tail; slot;
         slot = unique_tasks_before (core->groups.kinds.uniques.tasks, slot)) {
        if (row_task (core, slot)->id > newest && scope_task (core, asker, slot))
            newest = row_task (core, slot)->id;
    }
    return newest;
}

//  The stored reason of a cancellation is the only record of a replacement.

static bool
s_is_replaced (const core_t *core, const task_t *task)
{
    if (task->state != STINT_CANCELLED)
        return false;
    stint_bytes_t reason = task_bytes (core, task->result);
    size_t size = strlen (STINT_REPLACED_BY);
    return reason.size >= size && memcmp (reason.data, STINT_REPLACED_BY, size) == 0;
}

uint32_t
unique_key_successor (const core_t *core, const right_t *asker, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    stint_bytes_t key = kinds_unique (&core->groups.kinds, task);
    if (key.size == 0 || (!task->continued && !s_is_replaced (core, task)))
        return slot;
    uint64_t id = unique_key_task (core, asker, task->group, key);
    return id ? tasks_find (&core->tasks, id) : slot;
}

//  ---------------------------------------------------------------------------------
//  Retries of ended tasks

//  Returns the number of a later task with the same unique key that has run to its end, or
//  0.

static uint64_t
s_later (const core_t *core, const task_t *task, stint_bytes_t text)
{
    uint32_t slot = s_key (core, task->group, text)->others.tail;
    for (int looks = 0; slot && looks < LOOKS_MAX; looks++) {
        const task_t *other = row_task (core, slot);
        if (other->id > task->id && other->state != STINT_CANCELLED)
            return other->id;
        slot = unique_tasks_before (core->groups.kinds.uniques.tasks, slot);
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
    stint_bytes_t text = kinds_unique (&core->groups.kinds, task);
    if (text.size == 0)
        return 0;
    uint64_t holder = unique_key_holder (core, now, task->group, text);
    if (holder && holder != task->id)
        return holder;
    return terms->unique_then == TERMS_FOLLOW ? s_later (core, task, text) : 0;
}

bool
unique_key_outdates_dead (const core_t *core, const task_t *task)
{
    stint_bytes_t text = kinds_unique (&core->groups.kinds, task);
    if (text.size == 0)
        return false;
    uint32_t slot = s_key (core, task->group, text)->others.head;
    for (int looks = 0; slot && looks < LOOKS_MAX; looks++) {
        const task_t *other = row_task (core, slot);
        if (other->state == STINT_DEAD && other->id < task->id)
            return s_later (core, task, text) == 0;
        slot = core->groups.kinds.uniques.tasks [slot].node.next;
    }
    return false;
}

bool
unique_key_may_retry (const core_t *core, int64_t now, const task_t *task)
{
    stint_bytes_t text = kinds_unique (&core->groups.kinds, task);
    return s_other (core, now, task) == 0
           && (text.size == 0 || unique_key_has_room (core, 1)
               || core_has_key (core, task->group, text));
}

void
unique_key_refuse_retry (const core_t *core, int64_t now, const task_t *task,
                         effects_t *out)
{
    uint64_t other = s_other (core, now, task);
    if (!other) {
        effects_full (out, refusal_of_table (STINT_FULL_KEYS));
        return;
    }
    s_refuse (core, other, "another task of the group has the unique key of this one", out);
}

//  ---------------------------------------------------------------------------------
//  Reservation of keys after the end of their task

//  A sweep reads records, so it waits while the disk does not respond.

int64_t
unique_key_sweep_at (const core_t *core)
{
    uint32_t slot = reserved_first (&core->reserved);
    bool waits = !slot || !core->fetch || disk_is_stalled (core);
    return waits ? CORE_NEVER : core->reserved.keys.pool [slot].until;
}

bool
unique_key_sweep (core_t *core, int64_t now)
{
    reserved_record_t read;
    for (int count = 0; count < SWEEP_MAX; count++) {
        if (unique_key_sweep_at (core) > now
            || !reserved_record_read (&read, core, reserved_first (&core->reserved)))
            return false;
        if (read.record.head.kind != RECORD_TOKEN
            || !token_renew (core, now, &read.record.token))
            s_free (core, read.key.group, read.key.name);
    }
    return true;
}

uint64_t
unique_key_free_group (core_t *core, uint32_t group, uint64_t after)
{
    const reserved_pool_t *keys = &core->reserved.keys;
    reserved_record_t read;
    for (uint32_t count = 0; core->reserved.groups [group] > 0 && count < GROUP_MAX;) {
        after = after < keys->used ? after + 1 : 1;
        if (keys->pool [after].group != group)
            continue;
        if (!reserved_record_read (&read, core, (uint32_t) after))
            break;
        s_free (core, group, read.key.name);
        count++;
    }
    return after;
}
