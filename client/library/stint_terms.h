//  stint_terms: options of a task besides its payload
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_TERMS_H
#define STINT_TERMS_H

#include "stint.h"

//  Zero and null mean that an option is not set. Times are in milliseconds. The broker
//  refuses invalid and contradictory values, and stint_client_error has the reason.

typedef struct {
    int64_t delay;         //  Shortest time from the push to the start of the task
    int64_t priority;      //  1 to 9, default 5; tasks with a higher priority start first
    int64_t max_attempts;  //  Failures until the task is dead; replaces the group setting
    int64_t time_limit;    //  Longest duration of an attempt; replaces the group setting
    int64_t expires;       //  Cancel the task if not started this long after its push
    int64_t deadline;      //  Cancel the task if not ended this long after its push
    int64_t backoff;       //  Wait before the second attempt; doubles with each attempt
    int64_t backoff_max;   //  Longest wait between two attempts

    //  Tasks with different values of `key` take turns. The group setting key_running
    //  limits the running tasks of one key. A key has at most 64 bytes.
    const char *key;

    //  Name of a sequence of tasks, at most 64 bytes. Tasks of a group with the same
    //  `order` run one after the other, in the sequence of their pushes.
    const char *order;

    //  Unique key, at most 64 bytes: a group has at most one unfinished task with each
    //  unique key. The key stays reserved for the time `unique_for` after the task has
    //  ended. If another task has the key, `unique_then` selects the effect of a push:
    //  "first" or null returns the number of the existing task, "replace" replaces the
    //  existing task if it has not started, and "refuse" fails with STINT_ERR_TAKEN.
    //  "follow" is like "replace", but runs after an existing task that has started. Tasks
    //  of batches cannot have a unique key.
    const char *unique;
    int64_t unique_for;
    const char *unique_then;

    //  Resources that the task needs, such as "gpu=1 mem=4 zone=eu ssd", at most 128 bytes.
    //  Only a worker that offers them (stint_worker_set_offers) gets the task, which
    //  occupies the given amounts while the worker has it.
    const char *needs;

    //  The task starts after the tasks in `after` and the batches in `after_batches` have
    //  ended, at most 256 together. In `after`, -1 is the previous task of the batch, -2
    //  the task before that, and so on down to -256. A task given as -1 to -256 must not
    //  have had its result fetched yet. A batch has ended when it is sealed and all of its
    //  tasks have ended. stint_client_set_terms copies both arrays.
    const int64_t *after;
    size_t after_count;
    const uint64_t *after_batches;
    size_t after_batches_count;

    //  How the tasks in `after` and the batches in `after_batches` must end; otherwise the
    //  new task is cancelled. "success" or null: all must succeed; "failure": at least one
    //  must not succeed; "any": no condition.
    const char *when;

    //  Workers that should get the task, such as those near its data: "host=alpha
    //  host=beta". A worker that offers one of these words gets the task before others. The
    //  task waits up to `prefers_for` for such a worker, and then any worker gets it. It
    //  does not wait when no connected worker offers any of the words. At most 8 words and
    //  256 bytes. `prefers_for` 0 means 3 seconds; 1 means that the task does not wait, and
    //  gets such a worker only if one is free.
    const char *prefers;
    int64_t prefers_for;
} stint_terms_t;

struct stint_client;

//  Works like stint_client_set_terms, for terms of which the caller knows this many bytes.
//  Later releases add options at the end of stint_terms_t.
STINT_EXPORT void stint_client_set_sized_terms (struct stint_client *self,
                                                const stint_terms_t *terms, size_t size);

//  Copies the terms and applies them to all later pushes; null resets them.
static inline void
stint_client_set_terms (struct stint_client *self, const stint_terms_t *terms)
{
    stint_client_set_sized_terms (self, terms, sizeof *terms);
}

//  Returns true if the last stint_client_push created no task because an existing task has
//  the unique key. In a batch, a push with a unique key fails with STINT_ERR_INVALID.
STINT_EXPORT bool stint_client_found (const struct stint_client *self);

#endif
