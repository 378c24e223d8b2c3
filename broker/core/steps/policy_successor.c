//  steps/policy_successor: starts the task that takes over from one that succeeds
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/policy_successor.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/dependency.h"
#include "broker/core/policy/disk_reserve.h"
#include "broker/core/policy/lease.h"
#include "broker/core/policy/room.h"
#include "broker/core/steps/policy.h"
#include "common/text/stint_text.h"

//  The names of the notes.

#define NOTE_CONTINUE "continue"
#define NOTE_CREATE "create"
#define NOTE_RECEIVED "received"

#define KEY_BYTES sizeof (uint64_t)  //  Bytes of a key in a list
#define ROW_BYTES 64                 //  Most bytes of a record beside the texts of its row
#define END_BYTES                                                                          \
    (8 * RECORD_FIELDS_MAX)  //  Room for the other records of an end and a push

//  ---------------------------------------------------------------------------------
//  Notes

static record_step_t
s_note (uint64_t task, const char *name)
{
    return RECORD (STEP, .id = task, .kind = STEP_NOTE, .name = stint_bytes_of (name),
                   .note = 1);
}

//  Returns a note of a task, which is all zero if there is none.

static const step_t *
s_find (const core_t *core, const task_t *task, const char *name)
{
    record_step_t record = s_note (task->id, name);
    return steps_row (&core->steps, steps_find_record (&core->steps, &record));
}

static void
s_write_note (core_t *core, int64_t now, record_step_t *record, stint_bytes_t value)
{
    record->number = steps_next (&core->steps, record->id);
    record->at = now;
    record->value = value;
    apply_now (core, &record->head);
}

//  Returns the unique key of a message, or the owner in a note. It is valid like the result
//  of task_fetch.

static stint_bytes_t
s_unique (const core_t *core, const step_t *row)
{
    journal_place_t place = row->place;
    place.offset += row->name_size;
    place.size = (uint32_t) (row->value_at - row->name_size);
    stint_reader_t reader = stint_reader_of (task_fetch (core, place));
    return stint_read_bytes (&reader);
}

static bool
s_is_same (stint_bytes_t one, stint_bytes_t other)
{
    return one.size == other.size
           && (one.size == 0 || memcmp (one.data, other.data, one.size) == 0);
}

//  Return the payload and the owner with which the last sender would have created a task.

static journal_place_t
s_create_payload (const core_t *core, const task_t *task)
{
    const step_t *note = s_find (core, task, NOTE_CREATE);
    return note->kind ? step_value (note) : task_payload (task);
}

static stint_bytes_t
s_create_owner (const core_t *core, const task_t *task)
{
    const step_t *note = s_find (core, task, NOTE_CREATE);
    return note->kind ? s_unique (core, note)
                      : kinds_terms (&core->groups.kinds, task->kind)->by;
}

bool
successor_differs (const core_t *core, const task_t *task, stint_bytes_t payload,
                   stint_bytes_t owner)
{
    journal_place_t known = s_create_payload (core, task);
    return core_may_write (core, SUCCESSOR_VERSION)
           && (known.size != payload.size || !s_is_same (s_create_owner (core, task), owner)
               || !s_is_same (task_bytes (core, known), payload));
}

void
successor_note_create (core_t *core, int64_t now, const task_t *task, stint_bytes_t payload,
                       stint_bytes_t owner)
{
    record_step_t record = s_note (task->id, NOTE_CREATE);
    record.owner = owner;
    s_write_note (core, now, &record, payload);
}

bool
successor_note_continue (core_t *core, int64_t now, const task_t *task,
                         stint_bytes_t payload)
{
    record_step_t record = s_note (task->id, NOTE_CONTINUE);
    record.fence = task->fence;
    if (!steps_ensure_record (&core->steps, &record))
        return false;
    s_write_note (core, now, &record, payload);
    return true;
}

//  ---------------------------------------------------------------------------------
//  Lists of received messages

static void
s_hash (stint_bytes_t unique, uint8_t key [KEY_BYTES])
{
    uint64_t hash = stint_index_text (unique.data, unique.size, 0);
    for (size_t index = 0; index < KEY_BYTES; index++)
        key [index] = (uint8_t) (hash >> 8 * index);
}

bool
successor_lists (stint_bytes_t list, stint_bytes_t unique)
{
    uint8_t key [KEY_BYTES];
    s_hash (unique, key);
    for (size_t at = 0; at + KEY_BYTES <= list.size; at += KEY_BYTES) {
        if (memcmp (list.data + at, key, KEY_BYTES) == 0)
            return true;
    }
    return false;
}

stint_bytes_t
successor_inherited (const core_t *core, const task_t *task)
{
    return task_bytes (core, step_value (s_find (core, task, NOTE_RECEIVED)));
}

//  Inserts a row into `count` rows, the newest first, and keeps at most `most`. Returns
//  their new number. Few must be moved if a list is walked from its tail.

static uint32_t
s_insert (const step_t **rows, uint32_t count, uint32_t most, const step_t *row)
{
    if (count == most && rows [count - 1]->number > row->number)
        return count;
    uint32_t at = count < most ? count++ : count - 1;
    for (; at > 0 && rows [at - 1]->number < row->number; at--)
        rows [at] = rows [at - 1];
    rows [at] = row;
    return count;
}

static void
s_add_keys (successor_t *self, const step_t **rows, uint32_t count)
{
    for (uint32_t index = 0; index < count; index++) {
        uint8_t key [KEY_BYTES];
        s_hash (s_unique (self->core, rows [index]), key);
        stint_write_raw (&self->keys, (stint_bytes_t){key, KEY_BYTES});
    }
}

static void
s_list_keys (successor_t *self)
{
    const step_t *pool = self->core->steps.steps.pool;
    const step_t *taken [SUCCESSOR_RECEIVED];
    uint32_t count = 0;
    uint32_t slot = steps_of (&self->core->steps, self->task->id)->steps.tail;
    for (; slot; slot = step_list_before (pool, slot)) {
        if (pool [slot].kind == STEP_TAKEN)
            count = s_insert (taken, count, SUCCESSOR_RECEIVED, &pool [slot]);
    }
    s_add_keys (self, self->passed, self->passed_count);
    s_add_keys (self, taken, count);
    size_t own = self->keys.size;
    stint_write_raw (&self->keys, successor_inherited (self->core, self->task));
    //  The key names the last task of a chain, which must answer for its predecessors
    self->received = (stint_bytes_t){self->keys.data, self->id ? own : self->keys.size};
}

//  Returns the list that the successor inherits. It has the passed messages themselves.

static stint_bytes_t
s_bequest (const successor_t *self)
{
    stint_bytes_t list =
        stint_text_skip (stint_writer_bytes (&self->keys), self->passed_count * KEY_BYTES);
    if (list.size > SUCCESSOR_RECEIVED * KEY_BYTES)
        list.size = SUCCESSOR_RECEIVED * KEY_BYTES;
    return list;
}

//  ---------------------------------------------------------------------------------
//  The plan

//  Finds the unread messages that a successor would get.

static void
s_choose (successor_t *self)
{
    const step_t *pool = self->core->steps.steps.pool;
    uint32_t slot = steps_of (&self->core->steps, self->task->id)->open.tail;
    self->passed = calloc (self->unread, sizeof (const step_t *));
    assert (self->passed);
    for (; slot; slot = step_list_before (pool, slot)) {
        if (pool [slot].kind == STEP_MESSAGE && (self->continues || pool [slot].creates))
            self->passed_count =
                s_insert (self->passed, self->passed_count, self->unread, &pool [slot]);
    }
}

//  Returns true if the task has read a message with the name of a chosen one.

static bool
s_has_read_one (const successor_t *self)
{
    const step_t *pool = self->core->steps.steps.pool;
    uint32_t slot = steps_of (&self->core->steps, self->task->id)->steps.tail;
    for (; slot; slot = step_list_before (pool, slot)) {
        uint32_t count = pool [slot].kind == STEP_TAKEN ? self->passed_count : 0;
        for (uint32_t index = 0; index < count; index++) {
            if (self->passed [index]->word == pool [slot].word)
                return true;
        }
    }
    return false;
}

//  Lets the successor wait for a task that follows its predecessor, because two tasks with
//  one key must not run at once. Returns false if the table of dependencies is full.

static bool
s_line_up (successor_t *self)
{
    core_t *core = self->core;
    const kinds_t *kinds = &core->groups.kinds;
    const unique_t *key =
        uniques_find (&kinds->uniques, self->task->group, kinds_unique (kinds, self->task));
    if (key->holders.count < 2)
        return true;
    dependency_t depend = {.core = core, .first = self->id};
    depend.follows = row_task (core, key->holders.tail)->id;
    self->item.ask.when = AFTER_ANY;
    return !dependency_resolve (
        &depend, &RECORD (PUSHED, .id = self->id, .item_count = 1, .tasks = &self->item),
        &self->after);
}

//  A successor takes the place of its predecessor, so only the broker's own tables and its
//  disk can keep it out.

static const char *
s_lack (successor_t *self, size_t result_bytes)
{
    const core_t *core = self->core;
    const step_pool_t *steps = &core->steps.steps;
    uint64_t bytes = result_bytes + s_create_payload (core, self->task).size + END_BYTES
                     + s_find (core, self->task, NOTE_CONTINUE)->place.size;
    for (uint32_t index = 0; index < self->passed_count; index++)
        bytes += self->passed [index]->place.size + ROW_BYTES;
    if (disk_is_stalled (core) || !core_has_ids (core, 1)
        || bytes > disk_left_for_results (core))
        return "its successor waits for the broker's disk, which is full or slow";
    if (core->tasks.tasks.count == core->tasks.tasks.capacity
        || steps->capacity - steps->count < self->passed_count + 2 || !s_line_up (self))
        return "its successor waits for room in the broker: raise limits/tasks";
    return NULL;
}

const char *
successor_plan (successor_t *self, core_t *core, uint32_t slot, size_t result_bytes)
{
    const task_t *task = row_task (core, slot);
    const kinds_t *kinds = &core->groups.kinds;
    bool keyed = kinds_unique (kinds, task).size > 0;
    *self = (successor_t){.task = task, .core = core};
    self->continues = s_find (core, task, NOTE_CONTINUE)->fence == task->fence;
    self->unread = steps_unread (&core->steps, task->id);
    //  No sender could create a task while the key stays reserved
    bool is_free = keyed && !kinds_terms (kinds, task->kind)->unique_for;
    if (self->unread > 0 && (self->continues || is_free))
        s_choose (self);
    if (self->continues || (self->passed_count > 0 && s_has_read_one (self)))
        self->id = core->next_id;
    else
        self->passed_count = 0;
    self->unread -= self->passed_count;
    const char *lack = self->id ? s_lack (self, result_bytes) : NULL;
    if (!lack && !disk_is_stalled (core))
        s_list_keys (self);
    return lack;
}

void
successor_clear (successor_t *self)
{
    free ((void *) self->passed);
    stint_writer_clear (&self->keys);
    stint_writer_clear (&self->after);
}

//  ---------------------------------------------------------------------------------
//  The records. Bytes are copied before they are recorded, because a record may move their
//  block.

//  Returns the record of a passed message, whose texts are in `copy`.

static record_step_t
s_copy_message (const successor_t *self, uint32_t index, stint_writer_t *copy)
{
    const step_t *message = self->passed [index];
    record_step_t record = step_describe (self->core, message);
    record.id = self->id;
    record.number = self->passed_count - index;
    copy->size = 0;
    stint_write_raw (copy, task_fetch (self->core, message->place));
    stint_bytes_t bytes = stint_writer_bytes (copy);
    stint_reader_t unique = stint_reader_of (stint_text_skip (bytes, message->name_size));
    record.name = (stint_bytes_t){bytes.data, message->name_size};
    record.unique = stint_read_bytes (&unique);
    record.value = stint_text_skip (bytes, message->value_at);
    return record;
}

//  A task that continues may later end with the passed messages, as in case 2.

static void
s_copy_create (const successor_t *self, int64_t now, stint_writer_t *copy)
{
    bool creates = false;
    for (uint32_t index = 0; index < self->passed_count; index++)
        creates |= self->passed [index]->creates > 0;
    if (!creates || !self->continues)
        return;
    record_step_t record = s_note (self->id, NOTE_CREATE);
    copy->size = 0;
    stint_writer_reserve (copy, 1);
    stint_write_raw (copy, s_create_owner (self->core, self->task));
    size_t owner = copy->size;
    stint_write_raw (copy,
                     task_bytes (self->core, s_create_payload (self->core, self->task)));
    record.owner = (stint_bytes_t){copy->data, owner};
    s_write_note (self->core, now, &record,
                  stint_text_skip (stint_writer_bytes (copy), owner));
}

//  Gives the successor its terms, metadata and payload, which are in `copy`. The metadata
//  may vouch for the owner, so it does not pass to another one.

static void
s_describe (successor_t *self, stint_writer_t *copy)
{
    const core_t *core = self->core;
    const task_t *task = self->task;
    terms_t terms = groups_terms (&core->groups, task);
    stint_bytes_t owner = self->continues ? terms.by : s_create_owner (core, task);
    bool same_owner = s_is_same (owner, terms.by);
    terms.by = owner;
    if (self->item.after.size > 0)
        terms.unique_then = TERMS_FOLLOW;
    terms_pack (&terms, copy);
    stint_write_bytes (copy,
                       same_owner ? task_meta (core, task) : (stint_bytes_t){NULL, 0});
    stint_write_bytes (
        copy,
        task_bytes (core, self->continues ? step_value (s_find (core, task, NOTE_CONTINUE))
                                          : s_create_payload (core, task)));
    stint_reader_t reader = stint_reader_of (stint_writer_bytes (copy));
    self->item.own = true;
    terms_unpack (&self->item.terms, &reader);
    self->item.meta = stint_read_bytes (&reader);
    self->item.body = stint_read_bytes (&reader);
}

//  Records the success and the count of unread messages, with room for `more` bytes behind
//  them in the same block.

static void
s_end (const successor_t *self, int64_t now, const lease_success_t *success, size_t more)
{
    core_t *core = self->core;
    if (self->id || self->unread > 0) {
        size_t bytes = lease_success_size (success) + END_BYTES + more;
        children_cancel_all (core, self->task->id, bytes);
        journal_begin (core->journal, bytes);
    }
    lease_done (core, now, (uint32_t) (self->task - core->tasks.tasks.pool), success,
                self->continues);
    if (self->unread > 0)
        unread_count (core, self->task, self->unread);
}

//  A push does not look for earlier steps of its tasks, but the record of a step finds its
//  task. So the newest message follows the push.

static void
s_hand_over (successor_t *self, int64_t now, const lease_success_t *success)
{
    core_t *core = self->core;
    stint_writer_t row = {NULL, 0, 0}, copy = {NULL, 0, 0};
    record_pushed_t push = RECORD (PUSHED, .id = self->id, .group = self->task->group,
                                   .at = now, .item_count = 1, .tasks = &self->item);
    record_step_t message = RECORD (STEP);
    for (uint32_t index = self->passed_count; index-- > 1;) {
        message = s_copy_message (self, index, &row);
        apply_now (core, &message.head);
    }
    s_copy_create (self, now, &row);
    if (self->passed_count > 0) {
        message = s_copy_message (self, 0, &row);
        message.number = steps_next (&core->steps, self->id);
    }
    s_describe (self, &copy);
    apply_push_bodies (core, &push, true);
    stint_bytes_t list = s_bequest (self);
    s_end (self, now, success, message.value.size + list.size);
    apply_now (core, &push.head);
    if (self->passed_count > 0)
        apply_now (core, &message.head);
    record_step_t received = s_note (self->id, NOTE_RECEIVED);
    if (list.size > 0 && core_may_write (core, SUCCESSOR_VERSION))
        s_write_note (core, now, &received, list);
    room_make (core, now, (uint32_t) push.group);
    stint_writer_clear (&row);
    stint_writer_clear (&copy);
}

void
successor_succeed (successor_t *self, int64_t now, const lease_success_t *success)
{
    if (self->id)
        s_hand_over (self, now, success);
    else
        s_end (self, now, success, 0);
}
