//  stint_metrics: the counters that the broker reports, one row for each
//  SPDX-License-Identifier: MPL-2.0
//
//  A new counter needs a row in this file, and the line of code that adds to it. The rows
//  create the members of group_t and totals_t, the answers to QUERY that `stint status
//  --json` prints, the metrics of stint-web and, after `make tables`, their description in
//  PROTOCOL.md. The order of the rows is the order of the answers.

#ifndef STINT_METRICS_H
#define STINT_METRICS_H

//  Counters of each group. The first eight count since the creation of the group, also over
//  restarts of the broker, the others since the broker started. So pushed + reactivated =
//  finished + failed + cancellations + unfinished tasks. Columns:
//
//    name     name in the answers
//    place    place in the metrics of stint-web, from 0
//    metric   name for Prometheus; null: that of the place before
//    label    further label; null: none
//    help     help for Prometheus; null together with the name
//    meaning  explanation for PROTOCOL.md

#define METRICS_OF_GROUP(METRIC)                                                           \
    METRIC (pushed, 0, "stint_tasks_pushed_total", NULL, "Tasks that were accepted.",      \
            "tasks that were accepted")                                                    \
    METRIC (finished, 1, "stint_tasks_ended_total", "end=\"done\"",                        \
            "Ended tasks, by outcome.", "tasks that succeeded")                            \
    METRIC (failed, 2, NULL, "end=\"dead\"", NULL, "tasks that became dead")               \
    METRIC (retried, 6, "stint_attempts_retried_total", NULL,                              \
            "Attempts that failed and were tried again.",                                  \
            "attempts that failed and were tried again")                                   \
    METRIC (lost, 7, "stint_attempts_lost_total", NULL,                                    \
            "Attempts that were lost with their worker.",                                  \
            "attempts that were lost with their worker")                                   \
    METRIC (cancellations, 3, NULL, "end=\"cancelled\"", NULL,                             \
            "tasks that were cancelled")                                                   \
    METRIC (reactivated, 4, "stint_tasks_reactivated_total", NULL,                         \
            "Ended tasks that were retried on request.",                                   \
            "dead and cancelled tasks that were retried on request")                       \
    METRIC (unread, 11, "stint_messages_unread_total", NULL,                               \
            "Messages that were unread when their task ended.",                            \
            "messages that were unread when their task ended, and that no successor got")  \
    METRIC (stale, 8, "stint_results_stale_total", NULL,                                   \
            "Results that came too late and were refused.",                                \
            "results that came too late, since the broker started")                        \
    METRIC (forgotten, 9, "stint_tasks_deleted_total", "reason=\"max_dead\"",              \
            "Ended tasks evicted because a limit was reached.",                            \
            "dead tasks beyond `max_dead` that were deleted, since the broker started")    \
    METRIC (evicted, 10, NULL, "reason=\"room\"", NULL,                                    \
            "ended tasks evicted to free capacity, since the broker started")              \
    METRIC (                                                                               \
        refused, 5, "stint_pushes_refused_total", NULL,                                    \
        "Pushes that were refused, because a limit was reached or for another reason.",    \
        "pushes refused since the broker started, except those out of sequence")

//  Counters of the broker since its start. Columns: the member of totals_t, the name in the
//  answers, the name for Prometheus or null, and the explanation for both. Scripts search
//  the output of `stint status --json` for "tasks", so no counter has that name.

#define METRICS_OF_BROKER(METRIC)                                                          \
    METRIC (evicted, evicted_tasks, NULL, "Ended tasks evicted to free capacity.")         \
    METRIC (evicted_groups, evicted_groups, NULL, "Idle groups evicted to free capacity.") \
    METRIC (evicted_batches, evicted_batches, NULL,                                        \
            "Ended batches evicted to free capacity.")                                     \
    METRIC (evicted_producers, evicted_producers, NULL,                                    \
            "Producers evicted to free capacity.")                                         \
    METRIC (stale, stale, NULL, "Results of outdated attempts that were refused.")         \
    METRIC (lost_workers, lost_workers, "stint_workers_lost_total",                        \
            "Workers that were lost.")                                                     \
    METRIC (interrupted, interrupted, "stint_attempts_interrupted_total",                  \
            "Lost attempts whose worker had been told to stop.")                           \
    METRIC (malformed, malformed, "stint_messages_malformed_total", "Malformed messages.") \
    METRIC (denied, denied, "stint_messages_denied_total",                                 \
            "Messages refused for lack of permission.")                                    \
    METRIC (messages, messages, "stint_messages_total",                                    \
            "Messages that the broker has received.")                                      \
    METRIC (connections, connections, "stint_connections_total",                           \
            "Connections that the broker has accepted.")

#endif
