//  event_kind: the kinds of events, one row for each
//  SPDX-License-Identifier: MPL-2.0
//
//  The journal stores the place of a row, so a new kind goes to the end. Columns:
//
//    KIND     the kind is EVENT_KIND
//    name     name in the answers to QUERY
//    burst    events of one series in an hour before further ones are folded
//    readers  keys that may read it, besides a right to see its groups: ANY; TASKS, keys
//             that see the tasks of others; or MANAGERS of all groups
//    meaning  explanation for PROTOCOL.md

#ifndef BROKER_EVENT_KIND_H
#define BROKER_EVENT_KIND_H

#define EVENT_KINDS(ROW)                                                                   \
    ROW (STARTED, broker_started, 10, ANY, "the broker started after a clean shutdown")    \
    ROW (CRASHED, broker_crashed, 10, ANY, "the broker started after an unclean shutdown") \
    ROW (STOPPED, broker_stopped, 10, ANY, "the broker was shut down")                     \
    ROW (STALLED, broker_stalled, 3, ANY, "the broker stalled for several seconds")        \
    ROW (RESTORED, broker_restored, 10, ANY, "the store was restored from a backup")       \
    ROW (LEADER, leader, 10, ANY, "a broker became the cluster leader")                    \
    ROW (CAME, worker_came, 10, ANY, "a worker connected")                                 \
    ROW (LEFT, worker_left, 10, ANY, "a worker disconnected cleanly")                      \
    ROW (LOST, worker_lost, 50, TASKS,                                                     \
         "a worker missed its heartbeats or lost its connection")                          \
    ROW (ORPHAN, attempt_lost, 1, TASKS, "no worker claimed an attempt after a restart")   \
    ROW (DEAD, task_dead, 3, TASKS, "a task became dead")                                  \
    ROW (LIMIT, limit, 1, TASKS, "a push was refused with FULL")                           \
    ROW (GROUP, group, 10, ANY, "a group was created by GROUP, or removed")                \
    ROW (PAUSED, paused, 20, ANY, "a group was paused, or began to drain")                 \
    ROW (RESUMED, resumed, 20, ANY, "a group was resumed")                                 \
    ROW (SETTINGS, settings, 20, ANY, "settings of a group, or their defaults, changed")   \
    ROW (KEY, key, 20, MANAGERS, "a key was added, changed or revoked")                    \
    ROW (ORDER, order, 10, TASKS,                                                          \
         "an administrative command for workers, the cluster, a schedule, a lock or a "    \
         "paused batch; a change in the state of a pool's launch; or its worker's death")  \
    ROW (MARK, mark, 20, TASKS, "an acknowledgement, note or silence was set or removed")  \
    ROW (BEGAN, alert_began, 3, TASKS, "a client reported that an alert began")            \
    ROW (ENDED, alert_ended, 3, TASKS, "a client reported that an alert ended")

#define EVENT_CONSTANT(kind, ...) EVENT_##kind,

typedef enum {
    EVENT_KINDS (EVENT_CONSTANT) EVENT_KIND_COUNT
} event_kind_t;

#endif
