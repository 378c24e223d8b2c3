//  stint_error: the codes and causes with which the broker refuses a request
//  SPDX-License-Identifier: MPL-2.0
//
//  ERROR has a code in its field `e`, which selects the status of the library. ERROR and
//  FULL also have a cause in `o`, which tells programs what has happened. Their text is for
//  people alone. Columns of the codes:
//
//    code     word in the protocol
//    status   what the functions of the library return for it
//    meaning  explanation for PROTOCOL.md

#ifndef STINT_ERROR_H
#define STINT_ERROR_H

#include "common/stint.h"

#define STINT_REFUSALS(REFUSAL)                                                            \
    REFUSAL (version, STINT_ERR_PROTOCOL,                                                  \
             "the peer uses another protocol version; `m` names both versions")            \
    REFUSAL (malformed, STINT_ERR_INVALID,                                                 \
             "the message is STP/1, but invalid or over a limit")                          \
    REFUSAL (command, STINT_ERR_PROTOCOL, "unknown command")                               \
    REFUSAL (unknown, STINT_ERR_NOT_FOUND,                                                 \
             "there is no such task, group, batch, schedule, producer or worker, or the "  \
             "lock has no holder")                                                         \
    REFUSAL (denied, STINT_ERR_DENIED,                                                     \
             "the connection's access key lacks the permission, or was revoked")           \
    REFUSAL (held, STINT_ERR_TAKEN, "other clients hold the lock")                         \
    REFUSAL (stale, STINT_ERR_STALE,                                                       \
             "this token no longer holds the lock, this attempt of a task has ended, or "  \
             "the group does not have the version `v`")                                    \
    REFUSAL (sequence, STINT_ERR_PROTOCOL,                                                 \
             "the push is out of sequence for its producer; `s` is the expected number")   \
    REFUSAL (ended, STINT_ERR_INVALID,                                                     \
             "the task or the attempt to be moved has already ended, or the children of "  \
             "the step are gone")                                                          \
    REFUSAL (occupied, STINT_ERR_INVALID,                                                  \
             "the group still has tasks or reserved unique keys, or a batch that other "   \
             "tasks wait for")                                                             \
    REFUSAL (sealed, STINT_ERR_INVALID, "the batch accepts no more tasks")                 \
    REFUSAL (moved, STINT_ERR_TAKEN,                                                       \
             "the batch size differs from what the push expects, because another client "  \
             "is pushing to it")                                                           \
    REFUSAL (aborted, STINT_ERR_INVALID,                                                   \
             "the batch has exceeded `max_failures` and accepts no more tasks")            \
    REFUSAL (draining, STINT_ERR_FULL,                                                     \
             "the group is draining and accepts no tasks until it is resumed")             \
    REFUSAL (taken, STINT_ERR_TAKEN,                                                       \
             "another task of the group has the unique key or the token; `i` is its id")   \
    REFUSAL (used, STINT_ERR_INVALID, "the attempt has already used this step name")       \
    REFUSAL (begun, STINT_ERR_TAKEN, "an earlier attempt started this at-most-once step")  \
    REFUSAL (later, STINT_ERR_PENDING,                                                     \
             "the broker has no capacity for the step or its children now; the program "   \
             "defers its task")                                                            \
    REFUSAL (invalid, STINT_ERR_INVALID,                                                   \
             "a value is out of range, a name is not valid, or the push alone exceeds a "  \
             "limit of its group or of the store")                                         \
    REFUSAL (stopping, STINT_ERR_PROTOCOL, "the broker is stopping")

//  ERROR (CAUSE, name, code, meaning) is a cause of ERROR. FULL is a cause of FULL, and of
//  ERROR if it has a code. `make tables` writes the constants STINT_ERROR_CAUSE into the
//  public stint.h, in this order, so a new row goes to the end.

// clang-format off
#define STINT_ERROR_CAUSES(ERROR, FULL)                                                    \
    ERROR (OTHER_PROTOCOL, "other_protocol", "version",                                    \
        "the sender uses another version of the protocol")                                 \
    ERROR (MALFORMED, "malformed", "malformed",                                            \
        "the message breaks the rule that `m` names")                                      \
    ERROR (UNKNOWN_COMMAND, "unknown_command", "command",                                  \
        "the broker does not know the command")                                            \
    ERROR (UNKNOWN_OPERATION, "unknown_operation", "invalid",                              \
        "the broker does not know this `o`")                                               \
    ERROR (UNKNOWN_OPTION, "unknown_option", "invalid",                                    \
        "the broker does not know a name in `f` or in the terms")                          \
    ERROR (INVALID_VALUE, "invalid_value", "invalid",                                      \
        "a value is missing, out of range or contradicts another one")                     \
    ERROR (PUSH_TOO_LARGE, "push_too_large", "invalid",                                    \
        "the push alone exceeds a limit; smaller pushes may fit")                          \
    ERROR (DEPENDENCY, "dependency", "invalid",                                            \
        "a task cannot wait for the task or batch that it names")                          \
    ERROR (TASK_STATE, "task_state", "invalid",                                            \
        "the state of the task does not allow the change")                                 \
    ERROR (RETRY_BARRED, "retry_barred", "invalid",                                        \
        "a dependency, a clean-up or a failed step rules out the retry")                   \
    ERROR (NO_TASK, "no_task", "unknown", "there is no such task")                         \
    ERROR (NO_GROUP, "no_group", "unknown", "there is no such group")                      \
    ERROR (NO_BATCH, "no_batch", "unknown", "there is no such batch")                      \
    ERROR (NO_STEP, "no_step", "unknown", "the task has no step of this name")             \
    ERROR (NO_SCHEDULE, "no_schedule", "unknown", "there is no such schedule")             \
    ERROR (NO_WORKER, "no_worker", "unknown", "no such worker is connected")               \
    ERROR (NO_HOLDER, "no_holder", "unknown", "the lock has no such holder")               \
    ERROR (NO_MARK, "no_mark", "unknown", "there is no such mark")                         \
    ERROR (NO_TOKEN, "no_token", "unknown", "no push to the group has this token")         \
    ERROR (NO_PRODUCER, "no_producer", "unknown", "the broker has forgotten the producer") \
    ERROR (RESTORED, "restored", "unknown",                                                \
        "the number of the batch is from before a restore")                                \
    ERROR (NO_RIGHT, "no_right", "denied", "the access key does not allow the request")    \
    ERROR (LOCK_HELD, "lock_held", "held", "other clients hold the lock")                  \
    ERROR (LOCK_LOST, "lock_lost", "stale", "the token no longer holds the lock")          \
    ERROR (ATTEMPT_ENDED, "attempt_ended", "stale", "the attempt has ended")               \
    ERROR (GROUP_VERSION, "group_version", "stale",                                        \
        "the group does not have the version `v`")                                         \
    ERROR (OUT_OF_SEQUENCE, "out_of_sequence", "sequence",                                 \
        "the push is not the next one of its producer")                                    \
    ERROR (TASK_ENDED, "task_ended", "ended",                                              \
        "the task, or the attempt to be moved, has ended")                                 \
    ERROR (CHILDREN_GONE, "children_gone", "ended",                                        \
        "the children of the step were deleted, or have changed")                          \
    ERROR (GROUP_HAS_TASKS, "group_has_tasks", "occupied",                                 \
        "the group has tasks, workers, or a batch that tasks wait for")                    \
    ERROR (GROUP_HAS_SCHEDULE, "group_has_schedule", "occupied",                           \
        "a schedule pushes to the group")                                                  \
    ERROR (GROUP_HAS_KEYS, "group_has_keys", "occupied",                                   \
        "the group has reserved unique keys")                                              \
    ERROR (GROUP_DRAINING, "group_draining", "draining",                                   \
        "the group accepts no tasks until it is resumed")                                  \
    ERROR (BATCH_SEALED, "batch_sealed", "sealed", "the batch is sealed")                  \
    ERROR (BATCH_MOVED, "batch_moved", "moved", "another client pushes to the batch")      \
    ERROR (BATCH_ABORTED, "batch_aborted", "aborted",                                      \
        "the batch has exceeded `max_failures`")                                           \
    ERROR (KEY_TAKEN, "key_taken", "taken", "the task `i` has the unique key")             \
    ERROR (TOKEN_TAKEN, "token_taken", "taken", "the push of the task `i` has the token")  \
    ERROR (STEP_USED, "step_used", "used", "the attempt has already used this name")       \
    ERROR (STEP_BEGUN, "step_begun", "begun",                                              \
        "an earlier attempt may have run this at-most-once step")                          \
    ERROR (OLD_WORKER, "old_worker", "later",                                              \
        "the program is too old to read the recorded failure of the step")                 \
    ERROR (STOPPING, "stopping", "stopping", "the broker is stopping")                     \
    FULL (OLD_CLUSTER, "old_cluster", "invalid",                                           \
        "a broker of the cluster is too old for the request")                              \
    FULL (MAX_TASKS, "max_tasks", "", "the group is at its `max_tasks`")                   \
    FULL (MAX_BYTES, "max_bytes", "", "the group is at its `max_bytes`")                   \
    FULL (KEY_TASKS, "key_tasks", "", "a key is at the group's `key_tasks`")               \
    FULL (KEY_BYTES, "key_bytes", "", "a key is at the group's `key_bytes`")               \
    FULL (QUOTA, "quota", "invalid", "the access key is at one of its quotas")             \
    FULL (MANY_NEEDS, "many_needs", "invalid", "the tasks have too many different needs")  \
    FULL (STORE_SIZE, "store_size", "", "the store is near `store/size_max`")              \
    FULL (STORE_MISSING, "store_missing", "", "the store was deleted or moved")            \
    FULL (STORE_UNREADABLE, "store_unreadable", "",                                        \
        "the broker cannot read from its store now")                                       \
    FULL (DISK_FULL, "disk_full", "", "the disk has no room for the request")              \
    FULL (DISK_SLOW, "disk_slow", "", "the disk is too slow for the pushes")               \
    FULL (DISK_STALLED, "disk_stalled", "", "the disk does not respond")                   \
    FULL (STEP_NOT_READY, "step_not_ready", "",                                            \
        "the step waits for an old program, its worker or the end of its children")        \
    FULL (FULL_TASKS, "full_tasks", "", "the table of tasks is full")                      \
    FULL (FULL_KEYS, "full_keys", "", "the table of unique keys is full")                  \
    FULL (FULL_DEPENDENCIES, "full_dependencies", "", "the table of dependencies is full") \
    FULL (FULL_STEPS, "full_steps", "later", "the table of steps is full")                 \
    FULL (FULL_CHILDREN, "full_children", "later",                                         \
        "there is no room for the batch of the children")                                  \
    FULL (FULL_GROUPS, "full_groups", "invalid", "the table of groups is full")            \
    FULL (FULL_BATCHES, "full_batches", "", "the table of batches is full")                \
    FULL (FULL_PRODUCERS, "full_producers", "", "the table of producers is full")          \
    FULL (FULL_SCHEDULES, "full_schedules", "", "the table of schedules is full")          \
    FULL (FULL_LOCKS, "full_locks", "", "the table of locks is full")                      \
    FULL (FULL_SESSIONS, "full_sessions", "", "the table of connections is full")          \
    FULL (FULL_WORKERS, "full_workers", "invalid", "the table of workers is full")         \
    FULL (FULL_WATCHES, "full_watches", "", "the table of waits for single tasks is full") \
    FULL (FULL_TAKES, "full_takes", "", "the table of waiting takes is full")              \
    FULL (FULL_MEMORY, "full_memory", "later", "the memory budget is used up")             \
    ERROR (KEY_PASSED, "key_passed", "ended",                                              \
        "the task has ended, and an unfinished one has its unique key")
// clang-format on

//  Return the name of a cause, "" for STINT_ERROR_NONE, and the code of its ERROR.
const char *stint_error_name (stint_error_cause_t cause);
const char *stint_error_code (stint_error_cause_t cause);

//  Returns the cause with this name; STINT_ERROR_NONE if it is that of a newer broker.
stint_error_cause_t stint_error_find (stint_bytes_t name);

//  Returns the status for the code of an ERROR; STINT_ERR_PROTOCOL if a newer broker has
//  sent a code that is not in the table.
stint_status_t stint_error_status (stint_bytes_t code);

#endif
