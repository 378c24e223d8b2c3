//  stint_group_settings: the settings of a group, one row for each
//  SPDX-License-Identifier: MPL-2.0
//
//  To add a setting of groups, add a row at the end of this table, count it in a new row of
//  RECORD_VERSIONS (record_table.h), and write the code that uses the setting. The rows
//  generate the record in the journal, the broker's configuration, the validation of GROUP,
//  the answer to a query, the command `stint group` with its help and, after `make tables`,
//  the documentation.
//
//  The values of all settings are numbers; 0 stands for the broker's own default. The
//  journal stores the values in the order of the rows, so this order never changes.
//  Columns:
//
//    name     name in the protocol, the configuration and the commands
//    kind     COUNT, SIZE, DURATION, RATE, PERCENT or FLAG, as in stint_units.h
//    least    smallest value that users may set, besides 0
//    most     largest value that users may set
//    largest  largest value that the broker accepts from clients and from its journal
//    preset   default of a broker that is not configured otherwise
//    zero     meaning of 0 as a default; "" if the default must not be 0
//    column   position in the output of stint group, from 0
//    example  an example of a value
//    purpose  one line of help
//
//  The value of a SWITCH row is 0 or 1, and commands of its own change it. Its second
//  column says what 1 means.

#ifndef STINT_GROUP_SETTINGS_H
#define STINT_GROUP_SETTINGS_H

#include <stdint.h>

#define STINT_MANY 1000000000                //  Largest count that users may set
#define STINT_TERA ((int64_t) 1 << 40)       //  Bytes in one TiB
#define STINT_YEAR_MS INT64_C (31536000000)  //  Milliseconds of 365 days
#define STINT_RATE_MAX INT64_C (3600000000)  //  Tasks an hour: a million a second
#define STINT_KILLS_MAX 10                   //  Most workers that may be lost to one task
#define STINT_YES 1                          //  The values of a FLAG
#define STINT_NO 2

#define STINT_GROUP_SETTINGS(NUMBER, SWITCH)                                               \
    NUMBER (max_tasks, COUNT, 1, STINT_MANY, RECORD_SPAN_MAX, "4000000", "", 0, "1000",    \
            "maximum number of tasks in the group, including ended ones")                  \
    NUMBER (max_bytes, SIZE, 1, 64 * STINT_TERA, RECORD_SPAN_MAX, "64G", "", 1, "64M",     \
            "maximum total size of payloads and results in the group")                     \
    NUMBER (max_attempts, COUNT, 1, 1000, RECORD_ATTEMPTS_MAX, "5", "", 2, "5",            \
            "maximum attempts; a task that fails this often is dead")                      \
    NUMBER (backoff, DURATION, 1, STINT_YEAR_MS, RECORD_SPAN_MAX, "1s", "", 3, "500ms",    \
            "delay before the first retry; doubles with each retry, with jitter")          \
    NUMBER (backoff_max, DURATION, 1, STINT_YEAR_MS, RECORD_SPAN_MAX, "5m", "", 4, "5m",   \
            "maximum delay between attempts")                                              \
    NUMBER (keep_results, DURATION, 1000, STINT_YEAR_MS, RECORD_SPAN_MAX, "24h", "", 5,    \
            "1d",                                                                          \
            "retention time of ended tasks and their results; a map deletes the results "  \
            "that it has collected")                                                       \
    NUMBER (max_running, COUNT, 1, STINT_MANY, RECORD_SPAN_MAX, "0", "no limit", 6, "10",  \
            "maximum number of running tasks in the group")                                \
    NUMBER (weight, COUNT, 1, 1000, 1000, "1", "", 7, "3",                                 \
            "relative share of workers that serve several groups: weight 3 gets three "    \
            "times as many tasks as weight 1")                                             \
    SWITCH (paused, "1: no task of the group starts")                                      \
    SWITCH (draining, "1: pushes are refused with `draining`; existing tasks still run")   \
    NUMBER (key_running, COUNT, 1, STINT_MANY, RECORD_SPAN_MAX, "0", "no limit", 8, "2",   \
            "maximum number of running tasks per key")                                     \
    NUMBER (time_limit, DURATION, 1, STINT_YEAR_MS, RECORD_SPAN_MAX, "0", "no limit", 11,  \
            "30s", "time limit for each attempt")                                          \
    NUMBER (rate, RATE, 1, STINT_RATE_MAX, STINT_RATE_MAX, "0", "no limit", 12, "100/s",   \
            "rate limit on task starts, such as 100/s, 10/m or 5/h")                       \
    NUMBER (burst, COUNT, 1, STINT_MANY, STINT_MANY, "0",                                  \
            "the rate per second, at least 1", 13, "20",                                   \
            "number of tasks that may start at once under the rate limit")                 \
    NUMBER (key_rate, RATE, 1, STINT_RATE_MAX, STINT_RATE_MAX, "0", "no limit", 14,        \
            "10/m", "rate limit per key")                                                  \
    NUMBER (key_burst, COUNT, 1, STINT_MANY, STINT_MANY, "0",                              \
            "the key_rate per second, at least 1", 15, "5", "burst size per key")          \
    NUMBER (max_kills, COUNT, 1, STINT_KILLS_MAX, STINT_KILLS_MAX, "3", "no limit", 16,    \
            "3", "worker crashes that a task may cause in isolation before it is dead")    \
    NUMBER (max_dead, COUNT, 1, STINT_MANY, RECORD_SPAN_MAX, "10000", "no limit", 17,      \
            "1000",                                                                        \
            "maximum number of dead tasks kept outside batches; the oldest are deleted")   \
    NUMBER (retry_budget, PERCENT, 1, 100, 100, "0", "no limit", 18, "20%",                \
            "maximum retries per 100 successful tasks; one retry per second is always "    \
            "allowed")                                                                     \
    NUMBER (key_tasks, COUNT, 1, STINT_MANY, RECORD_SPAN_MAX, "0", "no limit", 9, "1000",  \
            "maximum number of unfinished tasks per key; further pushes are refused")      \
    NUMBER (                                                                               \
        key_bytes, SIZE, 1, 64 * STINT_TERA, RECORD_SPAN_MAX, "0", "no limit", 10, "64M",  \
        "maximum payload bytes of unfinished tasks per key; further pushes are refused")   \
    NUMBER (goal, DURATION, 1, STINT_YEAR_MS, RECORD_SPAN_MAX, "1s", "", 19, "10m",        \
            "target time to finish the backlog; pools scale to meet it, and stint status " \
            "shows the slots needed")                                                      \
    NUMBER (put_off_max, DURATION, 1000, STINT_YEAR_MS, RECORD_SPAN_MAX, "24h", "never",   \
            20, "3d",                                                                      \
            "raise an alert when a task is deferred, or waits for a message without a "    \
            "timeout, for longer than this")                                               \
    NUMBER (records, FLAG, STINT_YES, STINT_NO, STINT_NO, "yes", "", 21, "no",             \
            "keep the payload, attempts and log of each successful task")                  \
    NUMBER (late, DURATION, 1000, STINT_YEAR_MS, RECORD_SPAN_MAX, "0", "never", 22, "10m", \
            "raise an alert when a ready task has waited for longer than this")            \
    NUMBER (keep_dead, DURATION, 1000, STINT_YEAR_MS, RECORD_SPAN_MAX, "7d", "", 23,       \
            "30d",                                                                         \
            "retention time of dead tasks; unless it is set, a keep_results that is set "  \
            "holds for them too")

#endif
