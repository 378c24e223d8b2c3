//  origin: moves tasks between groups, and vouches for the sender and the source of a task
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/origin.h"

#include "broker/core/journal/word.h"
#include "broker/core/policy/lease.h"
#include "broker/core/policy/permission.h"
#include "broker/core/state/task_meta.h"

//  Most bytes of the metadata of one task while it is rewritten.
#define STAMPED_MAX (2 * STINT_META_SIZE_MAX)

static const task_t *
s_original (const core_t *core, const stint_message_t *message)
{
    return row_task (core, tasks_find (&core->tasks, message->after));
}

bool
origin_refuse (const core_t *core, const stint_message_t *message, effects_t *out)
{
    if (!message->after)
        return false;
    const task_t *task = s_original (core, message);
    if (message->list_count != 1)
        effects_refuse (out, STINT_ERROR_INVALID_VALUE,
                        "a push that moves a task has only that one");
    else if (task->state != STINT_RUNNING || task->fence != message->worker
             || !permission_claims (core, out->session, task->id))
        effects_refuse (
            out, STINT_ERROR_TASK_ENDED,
            "the attempt of the task to be moved is over, or not one of this key");
    else if (message->state
             && row_group (core, task->group)->dead_letters
                    != groups_key (&core->groups, message->group))
        effects_refuse (out, STINT_ERROR_NO_RIGHT,
                        "the description of the task's group does not name this group for "
                        "dead letters");
    else
        return false;
    return true;
}

void
origin_cancel (core_t *core, int64_t now, const stint_message_t *message, uint64_t copy,
               effects_t *out)
{
    stint_words_t words = {.size = 0};
    stint_words_add (&words, "moved to group ");
    stint_words_add (&words,
                     row_group (core, groups_find (&core->groups, message->group))->name);
    stint_words_add (&words, " as task ");
    stint_words_number (&words, copy);
    lease_cancel (core, now, tasks_find (&core->tasks, message->after), words.text, out);
}

//  ---------------------------------------------------------------------------------
//  The metadata

bool
origin_is_claimed (const right_t *asker, stint_bytes_t meta)
{
    return asker
           && (stint_meta_find (meta, STINT_META_SENDER).data
               || stint_meta_find (meta, STINT_META_SOURCE).data)
           && !right_has (asker, RIGHT_MANAGE, stint_bytes_of ("*"));
}

//  Appends a copy of metadata, and returns it. The copy has `source` as its source, or none
//  if that is null, and `sender` in the place of its sender, unless that is null.

static stint_bytes_t
s_rewrite (stint_writer_t *out, stint_bytes_t meta, const char *sender, const char *source)
{
    uint32_t count;
    size_t from = out->size;
    stint_reader_t reader = stint_meta_open (meta, &count);
    uint32_t kept = count - (stint_meta_find (meta, STINT_META_SOURCE).data != NULL);
    if (kept == 0 && !source)
        return (stint_bytes_t){NULL, 0};
    stint_write_map (out, kept + (source != NULL));
    for (; count > 0; count--) {
        stint_bytes_t name = stint_read_bytes (&reader);
        stint_bytes_t value = stint_read_bytes (&reader);
        if (word_is (name, STINT_META_SOURCE))
            continue;
        if (sender && word_is (name, STINT_META_SENDER))
            value = stint_bytes_of (sender);
        stint_write_string (out, name);
        stint_write_string (out, value);
    }
    if (source) {
        stint_write_text (out, STINT_META_SOURCE);
        stint_write_text (out, source);
    }
    return (stint_bytes_t){out->data + from, out->size - from};
}

//  Gives a copy the metadata of its original, and its source. A copy of a copy keeps the
//  number of the first task, and adds up the attempts.

static const char *
s_stamp_copy (core_t *core, const task_t *original, record_task_t *copy)
{
    stint_bytes_t payload = task_bytes (core, task_payload (original));
    if (payload.size != task_payload (original).size || payload.size != copy->body.size
        || (payload.size > 0 && memcmp (payload.data, copy->body.data, payload.size) != 0))
        return "a task with " STINT_META_SOURCE " must have the payload of its original";
    stint_bytes_t meta = task_meta (core, original);
    if (meta.size != original->meta)
        return "the broker cannot read the metadata of the original from its store now";
    stint_source_t source;
    if (!stint_meta_source (meta, &source))
        source = (stint_source_t){.task = original->id};
    stint_words_t words = {.size = 0};
    char remark [STINT_META_BYTES + 1];
    word_copy (remark, sizeof remark, stint_meta_find (copy->meta, STINT_META_SOURCE));
    stint_words_add (&words, row_group (core, original->group)->name);
    stint_words_add (&words, " ");
    stint_words_number (&words, source.task);
    stint_words_add (&words, " ");
    stint_words_number (&words, source.attempts + original->attempts - 1);
    stint_words_add (&words, " ");
    stint_words_add (&words, remark);
    copy->meta = s_rewrite (&core->stamped, meta, NULL, words.text);
    return NULL;
}

const char *
origin_stamp (core_t *core, const right_t *asker, const stint_message_t *message,
              record_pushed_t *push, uint64_t *bytes)
{
    core->stamped.size = 0;
    for (uint32_t index = 0; index < push->item_count; index++) {
        record_task_t *task = &push->tasks [index];
        size_t before = task->meta.size;
        bool copy = message->after && stint_meta_find (task->meta, STINT_META_SOURCE).data;
        if (!copy && !origin_is_claimed (asker, task->meta))
            continue;
        //  The buffer must not move, because the tasks point into it
        if (core->stamped.size == 0)
            stint_writer_reserve (&core->stamped, (size_t) push->item_count * STAMPED_MAX);
        const char *fault =
            copy ? s_stamp_copy (core, s_original (core, message), task) : NULL;
        if (!copy)
            task->meta = s_rewrite (&core->stamped, task->meta, asker->name, NULL);
        if (!fault && task->meta.size > 0)
            fault = stint_meta_check (task->meta);
        if (fault)
            return fault;
        *bytes += task->meta.size > before ? task->meta.size - before : 0;
    }
    return NULL;
}
