//  fields_status: the fields of the answers to QUERY about the broker and its groups
//  SPDX-License-Identifier: MPL-2.0
//
//  To add a field, add a row: the answer, `stint status --json` or the like, and
//  PROTOCOL.md (after `make tables`) then have it. Columns: the name, the value, and the
//  meaning. The value is an expression in the function of query.c that writes the answer;
//  that of a PART is a call that writes an array or a map. Times are in milliseconds: "ago"
//  means before the answer, "from now" after it.

#ifndef BROKER_FIELDS_STATUS_H
#define BROKER_FIELDS_STATUS_H

//  The broker.

#define FIELDS_OF_BROKER(NUMBER, TEXT, PART)                                               \
    TEXT (version, STINT_VERSION, "version of the broker")                                 \
    NUMBER (epoch, core->epoch, "a number that each start of the broker has for itself")   \
    NUMBER (uptime, query_span (core->started_at, now), "when the broker started, ago")    \
    NUMBER (tasks, core->tasks.tasks.count, "tasks, including ended ones")                 \
    NUMBER (sessions, core->sessions.heard.count, "connected clients and workers")         \
    NUMBER (workers, core->sessions.workers, "connected workers")                          \
    NUMBER (heartbeat, core->sessions.pace.told_ms, "interval of heartbeats")              \
    NUMBER (hides, s_hides (core),                                                         \
            "1: there is a group of which the key may not see all tasks")                  \
    PART (store, s_store (core), "the store, a map")

//  Its store.

#define FIELDS_OF_STORE(NUMBER, TEXT, PART)                                                \
    NUMBER (full, disk_is_full (core), "1: all pushes are refused")                        \
    NUMBER (missing, core->disk.missing,                                                   \
            "1: because the store was deleted or moved, not for lack of space")            \
    NUMBER (blocks, journal.blocks, "blocks of the journal")                               \
    NUMBER (bytes, journal.bytes, "bytes of these blocks")                                 \
    NUMBER (live, journal.live, "part of these bytes that is still needed")                \
    NUMBER (memory, journal.memory, "part of these bytes that is in memory")               \
    NUMBER (                                                                               \
        bytes_max, core->limits.store_max,                                                 \
        "bytes from which on pushes are refused: half of `store/size_max`; 0: no limit")   \
    NUMBER (size, core->disk.taken, "bytes of the store on the disk")                      \
    NUMBER (free, core->disk.left, "free bytes on its file system")                        \
    NUMBER (needed, disk_reserve (core),                                                   \
            "free bytes that the broker keeps for accepted tasks")

//  A group. Its states, counters and settings follow from their own tables.

#define FIELDS_OF_GROUP(NUMBER, TEXT, PART)                                                \
    NUMBER (bytes, group->bytes, "bytes of the payloads, results and steps")               \
    NUMBER (aside, group->aside, "ready tasks whose batch is paused")                      \
    NUMBER (oldest, s_oldest (core, slot, now),                                            \
            "how long the first ready task has waited: since its push, the end of its "    \
            "delay, its retry, or the loss of its worker")                                 \
    NUMBER (workers, group->workers, "workers that serve the group")                       \
    NUMBER (slots, group->slots, "most tasks that these workers hold")                     \
    NUMBER (wanted, scale_of_group (core, now, slot).wanted, "slots that the tasks need")  \
    NUMBER (unmet, s_unmet (core, slot),                                                   \
            "ready tasks that need something which no free worker offers")

//  A group with tasks at workers.

#define FIELDS_OF_LONGEST(NUMBER, TEXT, PART)                                              \
    NUMBER (longest_task, seen ? task->id : 0,                                             \
            "number of the task that has run longest; 0: the key may not see it")          \
    NUMBER (longest_ran, query_span (task->until, now), "how long its attempt has run")    \
    NUMBER (usual, usual_mean (&group->usual),                                             \
            "mean time of about the last 32 successful attempts; 0: none is known")        \
    NUMBER (usual_most, usual_longest (&group->usual),                                     \
            "longest time of the last 256 to 512 of them")                                 \
    NUMBER (usual_count, group->usual.count, "successful attempts since the broker started")

//  A group that has refused the last push since a change of its settings for lack of room,
//  or for which a schedule waits for room.

#define FIELDS_OF_FULL(NUMBER, TEXT, PART)                                                 \
    NUMBER (full, query_span (group->full.at, now), "when that happened, ago")             \
    TEXT (full_of, group->full.limit,                                                      \
          "the setting that has refused it: `max_tasks`, `max_bytes`, or `limits/tasks` "  \
          "of the broker; or `disk`")

//  A group with tasks whose program has asked for a later time at least twice since they
//  failed last.

#define FIELDS_OF_PUT_OFF(NUMBER, TEXT, PART)                                              \
    NUMBER (put_off, found->count,                                                         \
            "number of tasks whose program has asked for a later time at least twice "     \
            "since they failed last")                                                      \
    NUMBER (put_off_for, found->longest,                                                   \
            "how long the first of them has been put off, from its first such attempt to " \
            "its last one")                                                                \
    NUMBER (put_off_over, found->over, "by how much that exceeds `put_off_max`")           \
    NUMBER (put_off_task, found->task, "number of this task; 0: the key may not see it")

//  A group with tasks whose steps wait or need a person.

#define FIELDS_OF_WAITS(NUMBER, TEXT, PART)                                                \
    NUMBER (waits, found->count,                                                           \
            "delayed tasks whose steps wait for a time, a message or children")            \
    NUMBER (unanswered, found->endless,                                                    \
            "of these, tasks that wait for a message without a limit")                     \
    NUMBER (unanswered_for, found->longest, "how long the first of them has waited")       \
    NUMBER (unanswered_over, found->over, "by how much that exceeds `put_off_max`")        \
    NUMBER (unanswered_task, found->task,                                                  \
            "number of this task; 0: the key may not see it")                              \
    NUMBER (renamed_task, found->renamed,                                                  \
            "last task that has skipped a step, while it has the gate `renamed`; 0: none " \
            "that the key may see")                                                        \
    NUMBER (denied_task, found->denied,                                                    \
            "last unfinished task whose program had no right to record steps; 0: none "    \
            "that the key may see")

//  A paused or draining group, or a paused batch.

#define FIELDS_OF_PAUSE(NUMBER, TEXT, PART)                                                \
    TEXT (paused_by, note->by, "user who has paused it")                                   \
    TEXT (paused_reason, note->reason, "reason that the user gave")                        \
    NUMBER (paused_at, query_span (note->at, now), "when it was paused, ago")

//  A reason for which tasks of a group are dead.

#define FIELDS_OF_FAILURE(NUMBER, TEXT, PART)                                              \
    TEXT (group, row_group (core, reason->group)->name, "the group")                       \
    TEXT (reason, reason->text, "the reason; see below")                                   \
    TEXT (example, reason->example, "whole line of one of these failures")                 \
    NUMBER (count, reason->tasks.count, "number of the tasks")                             \
    NUMBER (task, row_task (core, reason->tasks.tail)->id, "the one that died last")       \
    NUMBER (first, s_ago (core, reason->tasks.head, now),                                  \
            "when the first of them died, ago")                                            \
    NUMBER (last, s_ago (core, reason->tasks.tail, now), "when the last of them died, ago")

#endif
