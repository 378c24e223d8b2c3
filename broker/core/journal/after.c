//  after: the dependencies of a task, in a push and in the journal
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/after.h"

#include "broker/core/journal/word.h"

static const char *const s_whens [] = {"success", "failure", "any"};

#define WHENS (sizeof s_whens / sizeof s_whens [0])

bool
after_is_name (stint_bytes_t name)
{
    return word_is (name, "after") || word_is (name, "after_batches")
           || word_is (name, "when");
}

bool
after_names (const after_ask_t *self, uint64_t task)
{
    stint_reader_t reader = stint_reader_of (self->tasks);
    uint32_t left = self->tasks.size > 0 ? stint_read_array (&reader) : 0;
    while (left > 0 && stint_read_signed (&reader) != (int64_t) task)
        left--;
    return left > 0;
}

const char *
after_when (uint64_t when)
{
    return when < WHENS ? s_whens [when] : "?";
}

//  Reads an array of numbers and borrows its bytes. Returns false when the array is
//  malformed.

static bool
s_take (stint_bytes_t *list, stint_reader_t *reader)
{
    if (stint_read_type (reader) != STINT_TYPE_ARRAY)
        return false;
    *list = stint_read_skip (reader);
    stint_reader_t numbers = stint_reader_of (*list);
    uint32_t count = stint_read_array (&numbers);
    for (uint32_t index = 0; index < count; index++)
        stint_read_signed (&numbers);
    if (count == 0)
        *list = (stint_bytes_t){NULL, 0};
    return !numbers.bad;
}

const char *
after_read (after_ask_t *self, stint_bytes_t map)
{
    stint_reader_t reader = stint_reader_of (map);
    if (stint_read_type (&reader) != STINT_TYPE_MAP)
        return NULL;
    uint32_t pairs = stint_read_map (&reader);
    bool good = true;
    for (uint32_t pair = 0; pair < pairs && good; pair++) {
        stint_bytes_t name = stint_read_bytes (&reader);
        if (word_is (name, "after"))
            good = s_take (&self->tasks, &reader);
        else if (word_is (name, "after_batches"))
            good = s_take (&self->batches, &reader);
        else if (word_is (name, "when")) {
            stint_bytes_t word = stint_read_bytes (&reader);
            for (self->when = 0; self->when < WHENS; self->when++) {
                if (word_is (word, s_whens [self->when]))
                    break;
            }
        }
        else
            stint_read_skip (&reader);
    }
    if (!good || reader.bad)
        return "after and after_batches of a task are lists of numbers";
    if (self->when >= WHENS)
        return "when of a task is success, failure or any";
    if (self->when && !after_any (self))
        return "when of a task has no effect without after or after_batches";
    return NULL;
}

const char *
after_unpack (after_t *self, stint_bytes_t bytes)
{
    stint_reader_t reader = stint_reader_of (bytes);
    uint32_t count = stint_read_array (&reader);
    uint64_t when = stint_read_number (&reader);
    uint64_t broken = stint_read_number (&reader);
    uint64_t waiting = stint_read_number (&reader);
    if (reader.bad || count < 4 || count > AFTER_MAX + 3 || when >= WHENS
        || waiting > count - 3)
        return "it has a task with an invalid dependency";
    *self = (after_t){when, broken, (uint32_t) waiting, count - 3, reader};
    for (uint32_t index = 0; index < self->count; index++) {
        if (stint_read_number (&reader) <= 1)
            reader.bad = true;
    }
    return reader.bad ? "it has a task with a dependency without a number" : NULL;
}

void
after_pack (const after_t *self, stint_writer_t *out)
{
    stint_write_array (out, self->count + 3);
    stint_write_number (out, self->when);
    stint_write_number (out, self->broken);
    stint_write_number (out, self->waiting);
}
