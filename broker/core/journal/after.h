//  after: the dependencies of a task, in a push and in the journal
//  SPDX-License-Identifier: MPL-2.0
//
//  A task may depend on tasks and batches. `when` selects the condition under which the
//  task runs: all dependencies have succeeded; all have ended, at least one of them without
//  success; or all have ended. On the wire, dependencies are three names in the map of
//  terms: `after`, `after_batches` and `when`. In the journal, the dependencies of a task
//  are an array of numbers, [when, broken, waiting, keys...]. The first `waiting` keys
//  stand for dependencies that had not ended when the record was written, and the other
//  keys for dependencies that had ended. `broken` is the key of the first dependency that
//  did not succeed.

#ifndef BROKER_AFTER_H
#define BROKER_AFTER_H

#include "common/proto/stint_pack.h"
#include "common/proto/stint_stp.h"

#define AFTER_MAX STINT_AFTER_MAX            //  Most dependencies of one task
#define AFTER_PUSH_MAX (1 << 16)             //  Most dependencies of all tasks of one push
#define AFTER_SIZE_MAX (AFTER_MAX * 9 + 32)  //  Bytes of the array in the journal

typedef enum {
    AFTER_SUCCESS = 0,  //  Run when all dependencies succeeded; cancelled otherwise
    AFTER_FAILURE = 1,  //  Run when a dependency did not succeed; cancelled otherwise
    AFTER_ANY = 2       //  Run in any case
} after_when_t;

//  The dependencies that a push message names for a task. A negative task number counts
//  back from the task itself within its push: -1 is the task before it.

typedef struct {
    stint_bytes_t tasks;    //  Array of task numbers; empty: none
    stint_bytes_t batches;  //  Array of batch numbers; empty: none
    uint64_t when;          //  Condition, an after_when_t
} after_ask_t;

//  Returns the key of a task or batch that others depend on: one number made of its number
//  and its type.
static inline uint64_t
after_key (uint64_t number, bool batch)
{
    return number << 1 | (uint64_t) batch;
}

static inline bool
after_is_batch (uint64_t key)
{
    return key & 1;
}

//  Returns true for the names `after`, `after_batches` and `when` in a map of terms. The
//  functions in terms.h skip these names.
bool after_is_name (stint_bytes_t name);

//  Reads the dependencies from the terms of a message, which are a well-formed map or a
//  key. A dependency that the map lacks keeps its present value. Borrows. Returns null, or
//  an error message.
const char *after_read (after_ask_t *self, stint_bytes_t map);

//  Returns true when a push message names dependencies.
static inline bool
after_any (const after_ask_t *self)
{
    return self->tasks.size > 0 || self->batches.size > 0;
}

//  Returns true when a push message names the task with this number as a dependency.
bool after_names (const after_ask_t *self, uint64_t task);

//  Returns the name of an after_when_t, as used in messages.
const char *after_when (uint64_t when);

//  The dependencies of a task, parsed from their array in the journal.

typedef struct {
    uint64_t when;        //  Condition, an after_when_t
    uint64_t broken;      //  Key of the first dependency that did not succeed; 0: none
    uint32_t waiting;     //  Dependencies that have not ended
    uint32_t count;       //  All dependencies
    stint_reader_t keys;  //  Keys of all dependencies, unfinished ones first
} after_t;

//  Parses the array. Returns null, or an error message.
const char *after_unpack (after_t *self, stint_bytes_t bytes);

//  Writes the array of dependencies except for its keys, which the caller writes next.
void after_pack (const after_t *self, stint_writer_t *out);

#endif
