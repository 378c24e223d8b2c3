//  terms: the options of a task, such as its priority and deadline
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/terms.h"

#include "broker/core/journal/after.h"
#include "broker/core/journal/word.h"
#include "common/containers/stint_index.h"
#include "common/proto/stint_meta.h"
#include "common/proto/stint_need.h"

#define NO_ROW(...)

//  ---------------------------------------------------------------------------------
//  Which terms are set: a number with a bit for each of them, as in the journal

#define BIT_OF(name, bit, ...) BIT_##name = bit,
#define NUMBER_BIT(name, bit, ...) | (uint64_t) (self->name > 0) << bit
#define TEXT_BIT(name, bit, ...) | (uint64_t) (self->name.size > 0) << bit

enum {
    TERMS_ROWS (BIT_OF, BIT_OF, BIT_OF)
};

#define KEY ((uint64_t) 1 << BIT_key)

static inline uint64_t
s_asked (const terms_t *self)
{
    return 0 TERMS_ROWS (NUMBER_BIT, TEXT_BIT, NUMBER_BIT);
}

uint64_t
terms_bits (const terms_t *self)
{
    return s_asked (self);
}

static uint32_t
s_count (uint64_t asked)
{
    uint32_t count = 0;
    for (; asked; asked &= asked - 1)
        count++;
    return count;
}

#define MORE_NUMBER(name, ...) | self->name
#define MORE_TEXT(name, ...) | (BIT_##name == BIT_key ? 0 : self->name.size)

bool
terms_more (const terms_t *self)
{
    return (0 TERMS_ROWS (MORE_NUMBER, MORE_TEXT, MORE_NUMBER)) != 0;
}

//  ---------------------------------------------------------------------------------
//  Terms in a message

#define TAKE(name, value)                                                                  \
    if (word_is (word, #name)) {                                                           \
        self->name = value;                                                                \
        return true;                                                                       \
    }
#define TAKE_NUMBER(name, ...) TAKE (name, stint_read_number (reader))
#define TAKE_TEXT(name, ...) TAKE (name, stint_read_bytes (reader))
#define TAKE_CHOICE(name, bit, words, ...)                                                 \
    TAKE (name, word_place (stint_read_bytes (reader), words))

//  Reads the value of a term. Returns false when its name is unknown.

static bool
s_take (terms_t *self, stint_bytes_t word, stint_reader_t *reader)
{
    STINT_TASK_OPTIONS (TAKE_NUMBER, TAKE_TEXT, TAKE_CHOICE)
    return false;
}

//  When all amounts in a valid text of --needs are 0, the task needs nothing, and the text
//  is stored as empty.

static void
s_simplify_needs (terms_t *self)
{
    stint_need_t needs;
    if (!stint_need_read (&needs, self->needs, 0) && needs.count == 0)
        self->needs = (stint_bytes_t){NULL, 0};
}

#define LISTED(name, ...) #name ", "
#define NAMES STINT_TASK_OPTIONS (LISTED, LISTED, LISTED)
#define TEXTS STINT_TASK_OPTIONS (NO_ROW, LISTED, LISTED)

static const char s_unknown [] =
    "a task can ask for " NAMES "after, after_batches, when and meta, and nothing else";
static const char s_bad_type [] =
    "of what a task asks for, " TEXTS "and when are texts, and all else are numbers";

stint_error_cause_t
terms_cause (const char *fault)
{
    return fault == s_unknown ? STINT_ERROR_UNKNOWN_OPTION : STINT_ERROR_INVALID_VALUE;
}

const char *
terms_read (terms_t *self, stint_bytes_t map)
{
    stint_reader_t reader = stint_reader_of (map);
    if (stint_read_type (&reader) != STINT_TYPE_MAP) {
        self->key = stint_read_bytes (&reader);
        return NULL;
    }
    const uint8_t *needs = self->needs.data;
    uint32_t pairs = stint_read_map (&reader);
    for (uint32_t pair = 0; pair < pairs; pair++) {
        stint_bytes_t name = stint_read_bytes (&reader);
        if (s_take (self, name, &reader))
            continue;
        if (after_is_name (name))
            self->after = true;
        else if (word_is (name, "meta"))
            self->meta = true;
        else if (word_is (name, "steps"))
            self->steps = true;
        else if (word_is (name, "token"))
            self->token = true;
        else
            return s_unknown;
        stint_read_skip (&reader);
    }
    if (self->needs.data != needs)
        s_simplify_needs (self);
    return reader.bad ? s_bad_type : NULL;
}

const char *
terms_read_meta (stint_bytes_t *meta, stint_bytes_t map)
{
    stint_reader_t reader = stint_reader_of (map);
    if (stint_read_type (&reader) != STINT_TYPE_MAP)
        return NULL;
    uint32_t pairs = stint_read_map (&reader);
    for (uint32_t pair = 0; pair < pairs; pair++) {
        bool found = word_is (stint_read_bytes (&reader), "meta");
        stint_bytes_t value = stint_read_skip (&reader);
        if (!found)
            continue;
        const char *fault = stint_meta_check (value);
        if (fault)
            return fault;
        uint32_t count;
        stint_meta_open (value, &count);
        *meta = count > 0 ? value : (stint_bytes_t){NULL, 0};
    }
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  Limits

static bool
s_is_text (stint_bytes_t text, size_t most)
{
    for (size_t index = 0; index < text.size; index++) {
        if (text.data [index] < ' ' || text.data [index] == 0x7f)
            return false;
    }
    return text.size <= most;
}

bool
terms_is_text (stint_bytes_t text)
{
    return s_is_text (text, TERMS_TEXT_MAX);
}

#define RANGE_COUNT(name, least, largest) #name " is " #least " to " #largest
#define RANGE_DURATION(name, least, largest) #name " is" TERMS_TOO_LONG
#define CHECK_NUMBER(name, bit, unit, flag, value, least, most, largest, ...)              \
    if (self->name > (uint64_t) largest)                                                   \
        return "a term of a task is out of range: " RANGE_##unit (name, least, largest);
#define CHECK_TEXT(name, bit, unit, flag, value, least, most, largest, ...)                \
    if (!s_is_text (self->name, largest))                                                  \
        return #name                                                                       \
            " of a task is at most " #largest                                              \
            " bytes of text without control characters; for another text, use its hash";

static const char *
s_check_ranges (const terms_t *self)
{
    TERMS_ROWS (CHECK_NUMBER, CHECK_TEXT, NO_ROW)
    return NULL;
}

static const char *
s_check_unique (const terms_t *self)
{
    if (self->unique_then > TERMS_FOLLOW)
        return "unique_then of a task is first, replace, refuse or follow";
    if (self->unique_then == TERMS_FOLLOW && self->unique_for)
        return "unique_then follow contradicts unique_for, which would keep the last push "
               "from running: to collect pushes for a time, use a delay";
    if (self->unique.size == 0 && (self->unique_for || self->unique_then))
        return "unique_for and unique_then of a task have no effect without unique";
    return NULL;
}

static const char *
s_check_needs (stint_bytes_t text)
{
    stint_need_t needs;
    const char *fault = stint_need_read (&needs, text, 0);
    return fault || needs.count > 0 ? fault : "needs of a task contains no word";
}

static const char *
s_check_prefers (const terms_t *self)
{
    stint_prefers_t prefers;
    if (self->prefers.size == 0)
        return self->prefers_for ? "prefers_for of a task has no effect without prefers"
                                 : NULL;
    return stint_prefers_read (&prefers, self->prefers);
}

static const char *
s_check_times (const terms_t *self, uint64_t delay)
{
    if (self->backoff_max && self->backoff > self->backoff_max)
        return "the backoff of a task is longer than its backoff_max";
    if (self->expires && self->deadline && self->expires > self->deadline)
        return "the deadline of a task is before its expires";
    if (delay
        && ((self->expires && self->expires <= delay)
            || (self->deadline && self->deadline <= delay)))
        return "a task would never run: its delay is as long as its expires or deadline, "
               "or longer";
    return NULL;
}

const char *
terms_check (const terms_t *self, uint64_t delay)
{
    if (self->token)
        return "a token belongs to q of a push, and not to a task";
    if (!terms_more (self) && terms_is_text (self->key))
        return NULL;
    const char *fault = self->needs.size > 0 ? s_check_needs (self->needs) : NULL;
    if (!fault)
        fault = s_check_prefers (self);
    if (!fault)
        fault = s_check_unique (self);
    if (!fault)
        fault = s_check_times (self, delay);
    return fault ? fault : s_check_ranges (self);
}

//  ---------------------------------------------------------------------------------
//  Terms in the journal

#define PACK_NUMBER(name, bit, ...)                                                        \
    case bit:                                                                              \
        stint_write_number (out, self->name);                                              \
        break;
#define PACK_TEXT(name, bit, ...)                                                          \
    case bit:                                                                              \
        stint_write_bytes (out, self->name);                                               \
        break;

void
terms_pack (const terms_t *self, stint_writer_t *out)
{
    if (self->key.size > 0 && !terms_more (self)) {
        stint_write_bytes (out, self->key);
        return;
    }
    uint64_t asked = s_asked (self);
    stint_write_array (out, asked ? 1 + s_count (asked) : 0);
    if (asked)
        stint_write_number (out, asked);
    for (; asked; asked &= asked - 1) {
        switch (__builtin_ctzll (asked)) {
            TERMS_ROWS (PACK_NUMBER, PACK_TEXT, PACK_NUMBER)
        }
    }
}

#define UNPACK_NUMBER(name, bit, ...)                                                      \
    case bit:                                                                              \
        self->name = stint_read_number (reader);                                           \
        break;
#define UNPACK_TEXT(name, bit, ...)                                                        \
    case bit:                                                                              \
        self->name = stint_read_bytes (reader);                                            \
        break;

void
terms_unpack (terms_t *self, stint_reader_t *reader)
{
    *self = (terms_t){.after = false};
    if (stint_read_is_short (reader)) {
        self->key = stint_read_bytes (reader);
        return;
    }
    uint32_t count = stint_read_array (reader);
    uint64_t asked = count > 0 ? stint_read_number (reader) : 0;
    if (count > 0 && count != 1 + s_count (asked))
        reader->bad = true;
    for (; asked && !reader->bad; asked &= asked - 1) {
        switch (__builtin_ctzll (asked)) {
            TERMS_ROWS (UNPACK_NUMBER, UNPACK_TEXT, UNPACK_NUMBER)
            default:
                stint_read_skip (reader);
        }
    }
}

//  ---------------------------------------------------------------------------------
//  Hashes

#define HASH_NUMBER(name, ...)                                                             \
    if (self->name > 0)                                                                    \
        hash = stint_index_mix (hash ^ self->name);
#define HASH_TEXT(name, bit, ...)                                                          \
    if (self->name.size > 0 && BIT_##name != BIT_key)                                      \
        hash = stint_index_text (self->name.data, self->name.size, hash);

//  The bits come first, so that the same value in two terms has two hashes.

uint64_t
terms_hash (const terms_t *self, uint64_t salt)
{
    uint64_t hash = stint_index_mix (salt ^ (s_asked (self) & ~KEY));
    TERMS_ROWS (HASH_NUMBER, HASH_TEXT, HASH_NUMBER)
    return hash;
}
