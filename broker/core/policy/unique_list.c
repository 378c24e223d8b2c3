//  unique_list: handles pushes of several tasks that have unique keys
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/unique_list.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/unique_key.h"
#include "common/proto/stint_fields.h"

#include <string.h>

//  The elements of a list so far. Their keys are in a hash table with linear probing.

typedef struct {
    const record_task_t *tasks;  //  All elements
    uint64_t salt;               //  Salt of the hashes
    uint32_t size;               //  Entries of `places` that are in use
    bool replaces;               //  An element may cancel a task, which can free other keys
    uint16_t places [2 * STINT_LIST_MAX];  //  Place of an element from 1; 0: free
} s_seen_t;

//  Notes the key of an element. Returns true if an earlier element has the same key.

static bool
s_repeats (s_seen_t *seen, uint32_t index)
{
    stint_bytes_t key = seen->tasks [index].terms.unique;
    uint64_t at = stint_index_text (key.data, key.size, seen->salt) % seen->size;
    for (; seen->places [at]; at = (at + 1) % seen->size) {
        stint_bytes_t other = seen->tasks [seen->places [at] - 1].terms.unique;
        if (other.size == key.size && memcmp (other.data, key.data, key.size) == 0)
            return true;
    }
    seen->places [at] = (uint16_t) (index + 1);
    return false;
}

//  Returns true if an element with a key needs a push of its own, because its outcome
//  depends on the elements before it, changes a task, or is an error.

static bool
s_is_alone (const core_t *core, s_seen_t *seen, uint32_t index, uint64_t holder)
{
    uint64_t then = seen->tasks [index].terms.unique_then;
    bool alone = s_repeats (seen, index)
                 || (holder && (then != TERMS_FIRST || seen->replaces))
                 || (then == TERMS_FOLLOW && !core_may_write (core, RECORD_FOLLOW));
    seen->replaces |= alone && (then == TERMS_REPLACE || then == TERMS_FOLLOW);
    return alone;
}

static bool
s_has_key (const record_task_t *task)
{
    return task->own && task->terms.unique.size > 0;
}

unique_list_t
unique_list_look (core_t *core, int64_t now, uint32_t group, const record_pushed_t *push)
{
    unique_list_t self = {.keys = 0};
    uint32_t count = push->tasks && push->item_count > 1 ? push->item_count : 0;
    for (uint32_t index = 0; index < count; index++)
        self.keys += s_has_key (&push->tasks [index]);
    if (self.keys == 0)
        return self;
    s_seen_t seen = {.tasks = push->tasks, .salt = core->groups.salt};
    seen.size = 2 * self.keys;
    core->state.size = 0;
    stint_write_map (&core->state, 1);
    stint_write_text (&core->state, FIELD_HOLDERS);
    stint_write_array (&core->state, count);
    for (uint32_t index = 0; index < count; index++) {
        const record_task_t *task = &push->tasks [index];
        bool keyed = s_has_key (task);
        uint64_t holder =
            keyed ? unique_key_holder (core, now, group, task->terms.unique) : 0;
        if (keyed && s_is_alone (core, &seen, index, holder)) {
            self.alone++;
            stint_write_nil (&core->state);
            continue;
        }
        self.found += holder > 0;
        stint_write_number (&core->state, holder);
    }
    return self;
}

bool
unique_list_taken (const unique_list_t *self)
{
    return self->found > 0 || self->alone > 0;
}

//  The client does not push a task that was found, so the answer waits for a record that
//  changes nothing. The tasks that it names are then durable, and a leader that was
//  replaced cannot name a task whose key is free at its successor.

void
unique_list_answer (core_t *core, const unique_list_t *self, refusal_t full, effects_t *out)
{
    if (self->found > 0 && full.cause) {
        effects_full (out, full);
        return;
    }
    if (self->found > 0)
        apply_now (core, &RECORD (DROPPED, .id = RECORD_NO_TASK).head);
    reply_t *reply = effects_answer (out, STP_STATE);
    reply->fields = stint_writer_bytes (&core->state);
    reply->durable = self->found > 0;
}
