//  stint_cause: why work waits or is refused, in one wording for all programs
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker says it in the answer to `explain`, and when it refuses a push. `stint
//  alerts` and its notifications, `stint status`, `stint top`, the notices of commands and
//  the page of stint-web say it in the same words, and advise the same commands. Sentences
//  that only `explain` says are in broker/core/query/.

#ifndef STINT_CAUSE_H
#define STINT_CAUSE_H

#include <stdbool.h>

#include "common/text/stint_words.h"

//  X (CAUSE, name, words, advice)
//
//  name: of the reason in the answer to `explain` (PROTOCOL.md), or of the alert
//  words: what is said behind a subject such as: group "mail"; "": only `explain` says it
//  advice: the command that helps. %s stands for the group, GROUP/BATCH or the number of
//  the task, which the name of a message or "--step NAME" may follow. The user replaces
//  words in capitals

#define STINT_CAUSES(X)                                                                    \
    X (NO_WORKER, "no_worker", "no worker serves the group",                               \
       "stint-worker %s --exec COMMAND")                                                   \
    X (FULL, "full", "", "stint-worker %s --exec COMMAND")                                 \
    X (RESERVED, "reserved", "", "stint-worker %s --exec COMMAND")                         \
    X (HELD_BACK, "held_back", "held back for failing more than the others",               \
       "stint ls --state delayed %s")                                                      \
    X (UNABLE, "unable", "cannot run its program", "")                                     \
    X (PAUSED, "paused", "is paused", "stint group resume %s")                             \
    X (DRAINING, "draining", "drains and accepts no tasks, requested",                     \
       "stint group resume %s")                                                            \
    X (BATCH_PAUSED, "batch_paused", "is paused", "stint batch resume %s")                 \
    X (PUT_OFF, "put_off", "been deferred repeatedly", "stint show %s")                    \
    X (FUNCTION, "function", "", "stint show %s")                                          \
    X (MESSAGE, "message", "", "stint send %s VALUE")                                      \
    X (SLEEP, "sleep", "", "stint retry %s=")                                              \
    X (CHILDREN, "children", "", "stint explain %s")                                       \
    X (STEPS, "steps", "", "stint show %s")                                                \
    X (WAITS, "waits", "", "stint explain %s")                                             \
    X (RENAMED, "renamed", "a step may have been renamed, and has then run again",         \
       "stint show %s")                                                                    \
    X (RETRY_BUDGET, "retry_budget", "", "stint ls --state delayed %s")                    \
    X (MAX_RUNNING, "max_running", "", "stint group set %s max_running=N")                 \
    X (RATE, "rate", "", "stint group set %s rate=N/s burst=N")                            \
    X (KEY_RATE, "key_rate", "", "stint group set %s key_rate=N/s key_burst=N")            \
    X (KEY_TASKS, "key_tasks", "", "stint group set %s key_tasks=N")                       \
    X (KEY_BYTES, "key_bytes", "", "stint group set %s key_bytes=N")                       \
    X (GROUP_NEEDS, "group_needs",                                                         \
       "the unfinished tasks of a group can have at most 256 different needs: round the "  \
       "amounts, so that tasks share them",                                                \
       "")                                                                                 \
    X (BROKER_NEEDS, "broker_needs",                                                       \
       "the unfinished tasks of all groups can have at most 32768 different needs: round " \
       "the amounts, so that tasks share them",                                            \
       "")                                                                                 \
    X (CLUSTER_NEEDS, "cluster_needs",                                                     \
       "an older broker of the cluster holds at most 256 different needs of all groups, "  \
       "including dead and cancelled tasks: upgrade it, or round the amounts",             \
       "")                                                                                 \
    X (SLOW_DISK, "disk", "the broker's disk is too slow for the pushes", "")              \
    X (DISK_FULL, "disk_full",                                                             \
       "the disk of the broker's store is full, or too many disks of its cluster: it "     \
       "accepts no tasks until there is space",                                            \
       "")                                                                                 \
    X (DISK_STALLED, "disk_stalled",                                                       \
       "the disk of the broker's store does not respond, or too many disks of its "        \
       "cluster: no task is accepted or started",                                          \
       "")                                                                                 \
    X (STORE_MISSING, "store_missing",                                                     \
       "the broker's store was deleted or moved: it accepts no tasks until the store is "  \
       "back",                                                                             \
       "stint backup FILE")

typedef enum {
#define X(cause, name, words, advice) STINT_CAUSE_##cause,
    STINT_CAUSES (X)
#undef X
} stint_cause_t;

//  Return the name and the words of a cause.
const char *stint_cause_name (stint_cause_t cause);
const char *stint_cause_words (stint_cause_t cause);

//  If the reason of a worker that can run no task begins with these words, the fault lies
//  with the web application of --post. Such a reason replaces the words of the cause
//  UNABLE.
#define STINT_CAUSE_APPLICATION "its application "
bool stint_cause_is_application (const char *reason);

//  Adds the command that helps against the first cause with this name, or nothing.
void stint_cause_advise (stint_words_t *out, const char *name, const char *subject);

//  Completes a sentence about something that was paused or drained: ` by ann, for 2 min:
//  "moving disks"`. Leaves out what is empty or 0.
void stint_cause_stopped (stint_words_t *out, const char *by, uint64_t since_ms,
                          const char *reason);

//  Writes how many tasks are put off by their program, and for how long the first one has
//  been. `group` is null where the sentence is about one group anyway.
void stint_cause_put_off (stint_words_t *out, uint64_t count, const char *group,
                          uint64_t longest_ms);

//  Writes how many attempts have failed and succeeded in a time in which nearly all failed.
void stint_cause_failing (stint_words_t *out, uint64_t failed, uint64_t done,
                          uint64_t span_ms);

#endif
