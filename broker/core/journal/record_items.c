//  record_items: the tasks of a push, in its message and in the journal
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/record_items.h"

#include "broker/core/journal/word.h"

#define TASK_BYTES 32  //  Bytes of a task without its payload, terms and dependencies

//  Skips a task of a push that has the same bytes in a message and in the journal: a short
//  payload, or [short payload, delay, key]. Returns false for a task that must be written
//  anew.

static bool
s_pass_alike (stint_reader_t *reader, bool keys)
{
    if (stint_read_is_short (reader)) {
        stint_read_bytes (reader);
        return !reader->bad;
    }
    if (!keys || stint_read_array (reader) != 3 || !stint_read_is_short (reader))
        return false;
    stint_read_bytes (reader);
    uint64_t delay = stint_read_number (reader);
    if (!stint_read_is_short (reader))
        return false;
    stint_bytes_t key = stint_read_bytes (reader);
    return !reader->bad && delay <= RECORD_SPAN_MAX && key.size > 0 && terms_is_text (key);
}

//  Tasks with a key of their own are copied only when the push has no terms, which they
//  would inherit.

bool
record_copy_tasks (record_pushed_t *self, const stint_message_t *message)
{
    stint_reader_t reader = message->list;
    bool keys = !terms_any (&self->terms);
    uint32_t count = 0;
    while (reader.at < reader.end && s_pass_alike (&reader, keys))
        count++;
    if (count != message->list_count || reader.at != reader.end || after_any (&self->ask)
        || self->meta.size > 0 || self->terms.unique_then == TERMS_FOLLOW)
        return false;
    self->list =
        (stint_bytes_t){message->list.at, (size_t) (message->list.end - message->list.at)};
    self->item_count = count;
    return true;
}

//  Separates imported steps from the payload before them. Returns null, or an error
//  message.

static const char *
s_split_steps (record_task_t *task, stint_bytes_t terms)
{
    stint_reader_t reader = stint_reader_of (terms);
    uint64_t size = stint_read_find (&reader, "steps") ? stint_read_number (&reader) : 0;
    if (size == 0 || size > task->body.size)
        return "steps of a task is the number of bytes that they take at the end of its "
               "body";
    task->body.size -= size;
    task->steps = (stint_bytes_t){task->body.data + task->body.size, size};
    return NULL;
}

//  Parses one task of a push, which may have a unique key if `keyed`. Returns null, or an
//  error message.

static const char *
s_parse (const record_pushed_t *self, const stint_item_t *item, bool keyed,
         record_task_t *task)
{
    task->body = item->body;
    task->delay = item->delay;
    task->own = item->terms.size > 0;
    task->ask = self->ask;
    task->after = task->steps = (stint_bytes_t){NULL, 0};
    task->meta = self->meta;
    if (!task->own && item->delay > 0) {
        const char *fault = terms_check (&self->terms, item->delay);
        if (fault)
            return fault;
    }
    //  In the journal, dependencies follow the terms of a task, so it needs its own
    bool waits = after_any (&self->ask) || self->terms.unique_then == TERMS_FOLLOW;
    if (task->own || waits)
        task->terms = self->terms;
    if (task->own) {
        const char *fault = terms_read (&task->terms, item->terms);
        if (!fault)
            fault = terms_check (&task->terms, item->delay);
        if (!fault && !keyed && task->terms.unique.size > 0)
            fault = TERMS_UNIQUE_ALONE;
        if (!fault && task->terms.after)
            fault = after_read (&task->ask, item->terms);
        if (!fault && task->terms.meta)
            fault = terms_read_meta (&task->meta, item->terms);
        if (!fault && task->terms.steps)
            fault = s_split_steps (task, item->terms);
        if (fault)
            return fault;
    }
    task->own |= waits;
    if (!task->own || task->terms.unique_then != TERMS_FOLLOW)
        return NULL;
    if (after_any (&task->ask) && task->ask.when != AFTER_ANY)
        return "a task with unique_then follow runs after its dependencies however they "
               "end: set when to any, or leave them out";
    task->ask.when = AFTER_ANY;
    return NULL;
}

bool
record_parse_tasks (record_pushed_t *self, const stint_message_t *message,
                    record_task_t *tasks)
{
    stint_message_t copy = *message;
    stint_item_t item;
    bool keyed = message->list_count == 1 || word_is (message->operation, "unique");
    self->tasks = tasks;
    self->item_count = 0;
    while (stint_wire_next (&copy, &item)) {
        if (item.delay > RECORD_SPAN_MAX) {
            self->fault = "the delay of a task is" TERMS_TOO_LONG;
            return false;
        }
        self->fault = s_parse (self, &item, keyed, &tasks [self->item_count]);
        if (self->fault)
            return false;
        self->terms.meta |= tasks [self->item_count].meta.size > 0;
        self->item_count++;
    }
    return !copy.list.bad;
}

bool
record_is_apart (const record_pushed_t *self, const record_task_t *task)
{
    return task->meta.size > 0 || (self->apart && task->body.size >= RECORD_APART);
}

//  Writes a task of a push: its payload alone, or an array of payload, delay, terms and
//  dependencies. Empty elements at the end of the array are left out.

static void
s_write_task (stint_writer_t *out, const record_pushed_t *self, const record_task_t *task)
{
    if (task->own)
        stint_write_array (out, task->after.size > 0 ? 4 : 3);
    else if (task->delay > 0)
        stint_write_array (out, 2);
    if (record_is_apart (self, task))
        stint_write_nil (out);
    else
        stint_write_bytes (out, task->body);
    if (task->own || task->delay > 0)
        stint_write_number (out, task->delay);
    if (task->own)
        terms_pack (&task->terms, out);
    stint_write_raw (out, task->after);
}

void
record_items_write (record_pushed_t *self, stint_writer_t *out)
{
    if (self->item_count == 0) {
        stint_write_array (out, 0);
        return;
    }
    size_t where = stint_write_array_open (out);
    size_t first = out->size;
    for (uint32_t index = 0; self->tasks && index < self->item_count; index++)
        s_write_task (out, self, &self->tasks [index]);
    stint_write_raw (out, self->list);
    stint_write_array_close (out, where, self->item_count);
    self->items = (stint_reader_t){out->data + first, out->data + out->size, false};
}

size_t
record_items_bound (const record_pushed_t *self)
{
    size_t size = self->list.size;
    for (uint32_t index = 0; self->tasks && index < self->item_count; index++) {
        const record_task_t *task = &self->tasks [index];
        size += TASK_BYTES + task->after.size;
        if (!record_is_apart (self, task))
            size += task->body.size;
        if (task->own)
            size += terms_size (&task->terms);
    }
    return size;
}

//  Reads the payload of a task, or nil when the payload is in a RECORD_BODY.

static void
s_read_payload (stint_reader_t *reader, record_item_t *item)
{
    item->apart = stint_read_type (reader) == STINT_TYPE_NIL;
    item->payload = item->apart ? stint_read_skip (reader) : stint_read_bytes (reader);
}

bool
record_next (stint_reader_t *reader, record_item_t *item)
{
    if (reader->at == reader->end)
        return false;
    item->delay = 0;
    item->own = false;
    item->after = (stint_bytes_t){NULL, 0};
    item->apart = false;
    if (stint_read_is_short (reader)) {
        item->payload = stint_read_bytes (reader);
        return !reader->bad;
    }
    if (stint_read_type (reader) != STINT_TYPE_ARRAY) {
        s_read_payload (reader, item);
        return !reader->bad;
    }
    uint32_t values = stint_read_array (reader);
    s_read_payload (reader, item);
    item->delay = stint_read_signed (reader);
    item->own = values > 2;
    if (item->own)
        terms_unpack (&item->terms, reader);
    if (values > 3)
        item->after = stint_read_skip (reader);
    reader->bad |= item->delay < 0 || item->delay > (int64_t) RECORD_SPAN_MAX
                   || (item->own && terms_check (&item->terms, 0) != NULL);
    return !reader->bad;
}
