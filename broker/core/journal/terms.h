//  terms: the options of a task, such as its priority and deadline
//  SPDX-License-Identifier: MPL-2.0
//
//  In messages, the terms of a task (its options, such as key and priority) are a map of
//  names. In the journal, the terms of a task are an array: first a number with a bit for
//  each term that is set, then the values of these terms. A new term needs a new version.
//  For a task without terms, the array is empty. Many tasks have a key and no other terms;
//  in this case the key is written without a map or array. Zero and empty always mean that
//  a term is not set.

#ifndef BROKER_TERMS_H
#define BROKER_TERMS_H

#include "common/proto/stint_pack.h"
#include "common/proto/stint_task_options.h"

#define TERMS_TEXT_MAX 64  //  Most bytes of a key, an order and a unique key

//  The end of the error message for a span above RECORD_SPAN_MAX.
#define TERMS_TOO_LONG " too long: at most 26687997791d"

#define TERMS_UNIQUE_ALONE "a task with a unique key needs a push of its own"

#define TERMS_PRIORITIES 9     //  Priorities from 1, the lowest, to 9
#define TERMS_PRIORITY 5       //  Default priority
#define TERMS_PREFERS_MS 3000  //  Default of prefers_for

//  The effect of a push whose unique key belongs to another task.

typedef enum {
    TERMS_FIRST = 0,    //  The push gets the number of the task that has the key
    TERMS_REPLACE = 1,  //  The push replaces that task, unless the task has begun
    TERMS_REFUSE = 2,   //  The push is refused
    TERMS_FOLLOW = 3    //  As TERMS_REPLACE, but waits for the end of a task that has begun
} terms_then_t;

//  The options of stint_task_options.h, and the API key that pushed the task, which is in
//  the journal and never in a message.
#define TERMS_ROWS(NUMBER, TEXT, CHOICE)                                                   \
    STINT_TASK_OPTIONS (NUMBER, TEXT, CHOICE)                                              \
    TEXT (by, 13, BYTES, "", "", 1, 64, 64, "by", "", "", "")

#define TERMS_NUMBER(name, ...) uint64_t name;
#define TERMS_TEXT(name, ...) stint_bytes_t name;

typedef struct {
    //  A member for each row. Texts are borrowed, and a choice is the place of its word
    TERMS_ROWS (TERMS_NUMBER, TERMS_TEXT, TERMS_NUMBER)
    bool after;  //  The map also has dependencies: see after.h
    bool meta;   //  The map also has metadata: see terms_read_meta
    bool steps;  //  The map also has the size of imported steps: see record_task_t
    bool token;  //  The map also has the token of a push: see token.h
} terms_t;

//  Returns a number with the bit of each term that is set.
uint64_t terms_bits (const terms_t *self);

//  terms_more returns true when any term but the key is set, terms_any when any term is
//  set.
bool terms_more (const terms_t *self);

static inline bool
terms_any (const terms_t *self)
{
    return self->key.size > 0 || terms_more (self);
}

//  Reads the terms of a task from a message, where they are a well-formed map or only a
//  key. Terms that the map lacks keep their present value, so that the terms of a task
//  override the terms of its push. Borrows. Returns null, or an error message.
const char *terms_read (terms_t *self, stint_bytes_t map);

//  Returns the cause of an error message from terms_read, or from any other check of terms.
stint_error_cause_t terms_cause (const char *fault);

//  Reads the metadata from the terms of a message, which terms_read has accepted. The
//  metadata is no member of terms_t, because tasks share their terms, but seldom their
//  metadata. If the map has none, *meta keeps its present value; an empty map removes it.
//  Borrows. Returns null, or an error message.
const char *terms_read_meta (stint_bytes_t *meta, stint_bytes_t map);

//  Returns true for a text that is valid as a key: at most TERMS_TEXT_MAX bytes, no control
//  characters.
bool terms_is_text (stint_bytes_t text);

//  Returns an error message when terms are out of range, or contradict each other or the
//  delay in milliseconds; otherwise null.
const char *terms_check (const terms_t *self, uint64_t delay);

//  Write and read terms in the format of the journal. Texts in terms that are read are
//  borrowed.
void terms_pack (const terms_t *self, stint_writer_t *out);
void terms_unpack (terms_t *self, stint_reader_t *reader);

//  Returns an upper limit of the bytes that terms_pack writes: a number has up to 9, and
//  the length of a text up to 3.
#define TERMS_NUMBER_SIZE(...) +9
#define TERMS_TEXT_SIZE(name, ...) +3 + self->name.size

static inline size_t
terms_size (const terms_t *self)
{
    return 12 TERMS_ROWS (TERMS_NUMBER_SIZE, TERMS_TEXT_SIZE, TERMS_NUMBER_SIZE);
}

//  terms_hash returns a hash of all terms but the key. terms_digest returns a hash of all
//  terms, or 0 without any.
uint64_t terms_hash (const terms_t *self, uint64_t salt);

#endif
