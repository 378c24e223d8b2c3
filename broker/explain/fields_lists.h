//  fields_lists: the fields of answers about workers, batches, schedules and locks
//  SPDX-License-Identifier: MPL-2.0
//
//  To add a field, add a row: the answer, `stint status --json` or the like, and
//  PROTOCOL.md (after `make tables`) then have it. Columns: the name, the value, and the
//  meaning. The value is an expression in the function of its list that writes the answer;
//  that of a PART is a call that writes an array or a map. Times are in milliseconds: "ago"
//  means before the answer, "from now" after it.

#ifndef BROKER_FIELDS_LISTS_H
#define BROKER_FIELDS_LISTS_H

//  A worker that can run no task at present.

#define FIELDS_OF_UNABLE(NUMBER, TEXT, PART)                                               \
    TEXT (unable, query_unable (core, slot),                                               \
          "reason; empty if the key does not see all tasks of its groups")                 \
    NUMBER (unable_for, query_span (session->unable.at, now), "since when, ago")

//  A worker.

#define FIELDS_OF_WORKER(NUMBER, TEXT, PART)                                               \
    TEXT (name, session->name, "name of the worker")                                       \
    NUMBER (worker, session->worker, "its number")                                         \
    PART (groups, s_groups_of (core, slot), "names of its groups")                         \
    NUMBER (held, session->held.count, "tasks that it holds")                              \
    NUMBER (capacity, session->capacity, "most tasks that it holds")                       \
    NUMBER (pool, session_starters_linked (core->sessions.sessions.pool, slot),            \
            "1: it is a pool, which starts workers")                                       \
    NUMBER (heard, query_span (session->heard_at, now), "when it was last heard, ago")     \
    NUMBER (done, session->done, "tasks that it has done")                                 \
    NUMBER (reserved, session->reserved_for > 0, "1: it runs a suspect alone")             \
    TEXT (offers, session->offers ? core->sessions.offers [slot].text : "",                \
          "what it offers")                                                                \
    NUMBER (draining, session->draining, "1: it was told to drain")                        \
    NUMBER (held_back, held_back,                                                          \
            "number of groups that send it no tasks, because it fails more than their "    \
            "other workers")                                                               \
    NUMBER (until, until, "when the first of these groups tries it again, from now; 0: now")

//  A batch.

#define FIELDS_OF_BATCH(NUMBER, TEXT, PART)                                                \
    NUMBER (waiters, core->depends.sources.pool [source].waiting.count,                    \
            "tasks that depend on its end")                                                \
    NUMBER (quiet, query_span (s_last_end (core, batch), now),                             \
            "when its last task ended, or it was opened, ago")                             \
    NUMBER (batch, batch->id, "number of the batch")                                       \
    TEXT (name, batch->name, "its name")                                                   \
    TEXT (group, row_group (core, batch->group)->name, "its group")                        \
    NUMBER (pushed, batch->pushed, "tasks that were pushed")                               \
    NUMBER (running, batch->running, "tasks at workers")                                   \
    NUMBER (done, batch->done, "tasks that are done")                                      \
    NUMBER (dead, batch->dead, "tasks that are dead")                                      \
    NUMBER (cancelled, batch->cancelled, "tasks that were cancelled")                      \
    NUMBER (collected, batch->collected, "outcomes that were collected")                   \
    NUMBER (retried, batch->again, "ended tasks that RETRY has reactivated")               \
    NUMBER (opened, query_span (batch->opened, now), "when it was opened, ago")            \
    NUMBER (max_failures, batch->most > 0 ? batch->most - 1 : UINT32_MAX,                  \
            "dead tasks that it may have; 4294967295: any number")                         \
    NUMBER (sealed, (batch->flags & BATCH_SEALED) != 0, "1: it accepts no more tasks")     \
    NUMBER (complete, batch_complete (batch),                                              \
            "1: it is sealed, and all its tasks have ended")                               \
    NUMBER (aborted, batch_aborted (batch), "1: too many of its tasks are dead")           \
    TEXT (labels, batch->labels, "text for people")                                        \
    NUMBER (paused, paused, "1: none of its tasks starts")

//  A schedule.

#define FIELDS_OF_SCHEDULE(NUMBER, TEXT, PART)                                             \
    TEXT (schedule, row->name, "name of the schedule")                                     \
    TEXT (group, row_group (core, row->group)->name, "its group")                          \
    TEXT (line, row->line, "times at which it runs")                                       \
    TEXT (zone, *row->zone ? row->zone : "UTC", "time zone")                               \
    TEXT (rule, row->rule, "rule of the time zone; empty if the zone is not a name")       \
    TEXT (missed, s_missed [state->missed], "what happens to missed runs")                 \
    NUMBER (paused, state->paused, "1: it does not run")                                   \
    TEXT (by, row->by, "user who has set it")                                              \
    NUMBER (next, state->paused ? 0 : query_span (now, row->next),                         \
            "when it runs next, from now; 0: now, or it is paused")                        \
    NUMBER (next_at, state->paused ? 0 : s_next_at (&core->timetable, row),                \
            "the same in ms since 1970")                                                   \
    NUMBER (ran, state->ran ? query_span ((int64_t) state->ran, now) : 0,                  \
            "when it ran last, ago; 0: never")                                             \
    NUMBER (ran_at, s_ran_at (&core->timetable, row), "the same in ms since 1970")         \
    NUMBER (task, state->task, "number of the task that it pushed last")                   \
    TEXT (state, s_last_state (core, state->task),                                         \
          "state of this task; empty if it was deleted or there is none")                  \
    NUMBER (runs, state->runs, "runs that have pushed a task")                             \
    NUMBER (passed, state->passed, "missed runs that have pushed none")                    \
    NUMBER (                                                                               \
        cut, state->cut,                                                                   \
        "how often more than 1000 runs were missed; the runs beyond 1000 are not counted") \
    NUMBER (missed_at, row->missed_at ? query_span (row->missed_at, now) : 0,              \
            "when the broker has skipped missed runs, ago; 0: a later run has pushed a "   \
            "task, or the schedule was paused or resumed since")

//  A schedule that `n` names.

#define FIELDS_OF_NAMED_SCHEDULE(NUMBER, TEXT, PART)                                       \
    PART (then, s_then (core, row),                                                        \
          "times of the three runs after the next one, in ms since 1970; empty while it "  \
          "is paused")                                                                     \
    PART (push, s_push (out, row),                                                         \
          "the task that it pushes, a map: `payload` (bin), its terms, and `meta`, if it " \
          "has any")

//  A lock.

#define FIELDS_OF_LOCK(NUMBER, TEXT, PART)                                                 \
    TEXT (lock, lock->name, "name of the lock")                                            \
    NUMBER (count, lock->most, "most holders")                                             \
    NUMBER (held, lock->holders.count, "clients that hold it")                             \
    NUMBER (waiting, lock->waiters.count, "clients that wait for it")                      \
    NUMBER (token, latest->token, "token of the last holder")                              \
    TEXT (by, latest->by, "name of the last holder")                                       \
    NUMBER (since, latest->token ? query_span (latest->at, now) : 0,                       \
            "since when it holds the lock, ago")                                           \
    NUMBER (longest, first->token ? query_span (first->at, now) : 0,                       \
            "the same for its first holder")                                               \
    NUMBER (usual, usual_mean (usual), "mean time until its last releases; 0: unknown")    \
    NUMBER (usual_most, usual_longest (usual), "longest of these times")                   \
    NUMBER (usual_count, usual->count, "releases that the broker remembers")

//  A lock that `n` names.

#define FIELDS_OF_NAMED_LOCK(NUMBER, TEXT, PART)                                           \
    PART (holders, s_lockers (core, lock->holders.head, now), "list of the holders")       \
    PART (line, s_lockers (core, lock->waiters.head, now),                                 \
          "list of the clients that wait")                                                 \
    PART (value, stint_write_bytes (out, (stint_bytes_t){lock->value, lock->value_size}),  \
          "value of the lock (bin)")                                                       \
    NUMBER (writer, lock->writer,                                                          \
            "token of the client that wrote it; 0: there is no value")                     \
    NUMBER (written, lock->writer ? query_span (lock->written, now) : 0,                   \
            "when it was written, ago")

//  A client in one of these lists.

#define FIELDS_OF_LOCKER(NUMBER, TEXT, PART)                                               \
    TEXT (state, s_state (locker),                                                         \
          "`holds`, `awaited` after a restart, `lost` or `waits`")                         \
    NUMBER (token, locker->token, "its token")                                             \
    TEXT (by, locker->by, "its name")                                                      \
    NUMBER (since, query_span (locker->at, now), "since when, ago")                        \
    NUMBER (until, query_span (now, locker->until),                                        \
            "when the place of a lost holder is free, from now")

#endif
