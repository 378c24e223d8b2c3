//  stint_task_options: the options of a task, one row for each
//  SPDX-License-Identifier: MPL-2.0
//
//  To add an option of tasks, add a row to one of the lists, add a member with the same
//  name at the end of stint_terms_t (stint_terms.h), count it in a new row of
//  RECORD_VERSIONS (record_table.h), run `make tables`, and write the code that uses the
//  option. The rows generate the terms in the journal, the reader of PUSH, the C library's
//  encoder, `stint push` with its help, `stint show`, `stint export` and `stint import`,
//  the options of the packages for Python and Node, and the table in PROTOCOL.md.
//
//  Options that are not terms of the task have code of their own everywhere: delay, after,
//  after_batches, when and meta. Columns:
//
//    name     name in the protocol and in the C library
//    bit      bit of the option in the journal: the next one after all rows; never changes.
//             Bit 13 is the API key that pushed the task (see terms.h)
//    unit     COUNT; DURATION, in milliseconds; BYTES of a text; or the words of a CHOICE
//    flag     option of the command line. Python and Node have this name, too, as
//             backoff_max and backoffMax
//    value    name of the value in the help
//    least    smallest value that users may set; of texts, 1
//    most     largest value that users may set; of texts, the bytes of the longest
//    largest  largest value that the broker accepts from clients and from its journal
//    title    title in the output of `stint show`
//    tail     text after the value there
//    help     one line of help
//    meaning  exact meaning, in Markdown
//
//  Zero and the empty text mean that an option is not set. A CHOICE is one of several
//  words, the first of which is the default; the journal stores its place in the list, from
//  0.

#ifndef STINT_TASK_OPTIONS_H
#define STINT_TASK_OPTIONS_H

#include <stdint.h>

#define STINT_SPAN_MAX (INT64_MAX / 4)  //  Most milliseconds of an option

//  Which tasks and workers come first.

#define STINT_OPTIONS_TURN(NUMBER, TEXT)                                                   \
    NUMBER (priority, 0, COUNT, "priority", "N", 1, 9, 9, "priority", "",                  \
            "1 to 9; higher priorities start first (default 5)",                           \
            "1 to 9, default 5: within a group, tasks with a higher priority start first") \
    TEXT (key, 7, BYTES, "key", "NAME", 1, 64, 64, "key", "",                              \
          "fair-queueing key, such as a tenant",                                           \
          "fair-queueing key: within a group and priority, keys are served round-robin; "  \
          "`key_running` and `key_rate` limit each key")                                   \
    TEXT (order, 8, BYTES, "order", "NAME", 1, 64, 64, "order", "",                        \
          "ordering key: tasks that share it run one at a time, in push order",            \
          "ordering key: tasks that share it run one at a time, in id order. Each starts " \
          "once the outcome of the previous task is durable, whether or not it succeeded") \
    TEXT (needs, 12, BYTES, "needs", "WORDS", 1, 128, 128, "needs", "",                    \
          "resources and labels that the worker must offer, such as 'gpu=1 zone=eu'",      \
          "what a worker must offer; see \"Needs and offers\"")                            \
    TEXT (prefers, 14, BYTES, "prefers", "WORDS", 1, 256, 256, "prefers", "",              \
          "prefer workers with one of these labels, such as 'host=alpha host=beta'",       \
          "offers of workers that get the task first; see \"Preferred workers\"")          \
    NUMBER (                                                                               \
        prefers_for, 15, DURATION, "prefers-for", "TIME", 0, STINT_SPAN_MAX,               \
        STINT_SPAN_MAX, "waits", " at most for such a worker",                             \
        "how long to wait for a preferred worker (default 3s; 0s: do not wait)",           \
        "milliseconds to wait for a preferred worker, 3000 by default; 1: do not wait")

//  Unique keys. Only single tasks can have them.

#define STINT_UNIQUE_THENS "first|replace|refuse|follow"

//  The result of a replaced task is this text and the number of the new task.
#define STINT_REPLACED_BY "replaced by task "

#define STINT_OPTIONS_UNIQUE(NUMBER, TEXT, CHOICE)                                         \
    TEXT (unique, 9, BYTES, "unique", "NAME", 1, 64, 64, "unique", "",                     \
          "deduplication key: push nothing while the group has an unfinished task with "   \
          "this key",                                                                      \
          "a group has at most one unfinished task with this key, and one that follows "   \
          "it. A list can have this term only with `o` = `unique`")                        \
    NUMBER (unique_for, 10, DURATION, "unique-for", "TIME", 1, STINT_SPAN_MAX,             \
            STINT_SPAN_MAX, "kept", " after its end, its unique key",                      \
            "how long the unique key stays reserved after the task has ended",             \
            "milliseconds for which the key stays reserved after the task has ended, "     \
            "with success or not. It holds across restarts, and when the task itself has " \
            "been deleted")                                                                \
    CHOICE (                                                                               \
        unique_then, 11, STINT_UNIQUE_THENS, "unique-then", "WHAT", 1, 16, 3, "if taken",  \
        "",                                                                                \
        "if the unique key is taken: first (return the existing task's id; the "           \
        "default), replace, refuse or follow",                                             \
        "what happens when the key is taken. `first` (default): ACCEPTED `i` `c` 1 "       \
        "`x` 1 with the task that holds the key or held it last. `replace`: the new "      \
        "task takes the place of a task that has not started; the old one is "             \
        "cancelled with the text \"replaced by task N\", and its `unique_for` is "         \
        "ignored; if the old one has started, as `first`. `refuse`: ERROR `taken`. "       \
        "`follow`: as `replace`, but if the old one has started, the new task has the "    \
        "key too, and depends on it with `when` `any`; the next such push replaces the "   \
        "new task. ERROR `invalid` with `unique_for` or another `when`, or while a "       \
        "broker of the cluster is too old. ERROR `taken` if the key is reserved or "       \
        "will be, or belongs to a task that the sender may not see")

//  Attempts and times.

#define STINT_OPTIONS_LIMITS(NUMBER)                                                       \
    NUMBER (max_attempts, 1, COUNT, "attempts", "N", 1, 1000, 65000, "at most",            \
            " attempts", "maximum attempts; overrides the group's max_attempts",           \
            "maximum attempts; overrides the group's setting")                             \
    NUMBER (backoff, 5, DURATION, "backoff", "TIME", 1, STINT_SPAN_MAX, STINT_SPAN_MAX,    \
            "back-off", " before its second attempt, doubling",                            \
            "delay before the first retry; doubles with each retry",                       \
            "milliseconds before the first retry, doubled with each retry; overrides the " \
            "group's setting")                                                             \
    NUMBER (backoff_max, 6, DURATION, "backoff-max", "TIME", 1, STINT_SPAN_MAX,            \
            STINT_SPAN_MAX, "at most", " between two attempts",                            \
            "maximum delay between attempts",                                              \
            "maximum milliseconds between attempts; overrides the group's setting")        \
    NUMBER (time_limit, 2, DURATION, "time-limit", "TIME", 1, STINT_SPAN_MAX,              \
            STINT_SPAN_MAX, "limit", " each attempt", "time limit for each attempt",       \
            "time limit for each attempt in milliseconds, enforced by the worker; "        \
            "overrides the group's setting")                                               \
    NUMBER (expires, 3, DURATION, "expires", "TIME", 1, STINT_SPAN_MAX, STINT_SPAN_MAX,    \
            "expires", " after its push, if it has not begun",                             \
            "cancel the task if it has not started within this time",                      \
            "milliseconds after the push: a task that has not started by then is "         \
            "cancelled")                                                                   \
    NUMBER (deadline, 4, DURATION, "deadline", "TIME", 1, STINT_SPAN_MAX, STINT_SPAN_MAX,  \
            "deadline", " after its push",                                                 \
            "cancel the task if it has not ended within this time",                        \
            "milliseconds after the push: a task that has not ended by then is "           \
            "cancelled, and a worker that runs it gets REVOKE")

//  The outcomes that a task can require of its dependencies.
#define STINT_WHENS "success|failure|any"

//  The help of options that are not terms of the task.
#define STINT_HELP_DELAY "delay the start by this time, such as 5m"
#define STINT_HELP_AFTER "start when these tasks have ended"
#define STINT_HELP_AFTER_BATCH "start when these batches are complete"
#define STINT_HELP_WHEN                                                                    \
    "required outcome of the dependencies: success (default), failure or any"

//  The name of a number in JSON, by its unit.
#define STINT_JSON_COUNT(name) #name
#define STINT_JSON_DURATION(name) #name "_ms"

//  All options above. NUMBER, TEXT and CHOICE are macros with the columns as arguments.

#define STINT_TASK_OPTIONS(NUMBER, TEXT, CHOICE)                                           \
    STINT_OPTIONS_TURN (NUMBER, TEXT)                                                      \
    STINT_OPTIONS_UNIQUE (NUMBER, TEXT, CHOICE)                                            \
    STINT_OPTIONS_LIMITS (NUMBER)

#endif
