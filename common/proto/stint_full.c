//  stint_full: the broker's refusals for a full table, and what makes room in each table
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_full.h"

#include <assert.h>
#include <string.h>

#define MANAGE ", for which an access key needs --manage"
#define PURGE "stint group purge GROUP"
#define REMOVE "stint group remove --force GROUP"

static const stint_full_row_t s_rows [STINT_FULL_NONE] = {
    [STINT_FULL_TASKS] = {STINT_ERROR_FULL_TASKS, "tasks", "limits/tasks",
                          "the broker holds as many tasks as its limits/tasks allows", NULL,
                          "start workers, or delete the tasks of a group" MANAGE, PURGE},
    [STINT_FULL_KEYS] =
        {STINT_ERROR_FULL_KEYS, "keys", "limits/tasks",
         "the broker keeps as many unique keys as its limits/tasks allows", NULL,
         "wait until the unique_for of keys is over, or stop the workers of a group and "
         "delete the whole group with its tasks and keys" MANAGE,
         REMOVE},
    [STINT_FULL_DEPENDENCIES] =
        {STINT_ERROR_FULL_DEPENDENCIES, "dependencies", "limits/tasks",
         "tasks wait for as much as the broker's limits/tasks allows", NULL,
         "delete the tasks of a group that has blocked tasks" MANAGE, PURGE},
    [STINT_FULL_STEPS] =
        {STINT_ERROR_FULL_STEPS, "steps", "limits/tasks",
         "the number of steps has reached limits/tasks",
         "the broker holds nearly as many steps as its limits/tasks allows",
         "delete the tasks of a group whose tasks have steps" MANAGE, PURGE " --running"},
    [STINT_FULL_CHILDREN] =
        {STINT_ERROR_FULL_CHILDREN, "children", "limits/batches and limits/groups",
         "the broker has no room for the batch of the children: see its limits/batches and "
         "limits/groups",
         NULL, "let other tasks and their children finish", ""},
    [STINT_FULL_GROUPS] = {STINT_ERROR_FULL_GROUPS, "groups", "limits/groups",
                           "the broker has as many groups as its limits/groups allows",
                           NULL,
                           "delete a group that has no workers, with its tasks" MANAGE,
                           REMOVE},
    [STINT_FULL_BATCHES] = {STINT_ERROR_FULL_BATCHES, "batches", "limits/batches",
                            "the broker has as many batches as its limits/batches allows",
                            NULL,
                            "delete the tasks of a batch that no client awaits" MANAGE,
                            "stint batch cancel NAME && stint batch drop NAME"},
    [STINT_FULL_PRODUCERS] =
        {STINT_ERROR_FULL_PRODUCERS, "producers", "limits/producers",
         "the broker remembers as many producers as its limits/producers allows", NULL,
         "close clients that have pushed, or let them be silent for a minute", ""},
    [STINT_FULL_SCHEDULES] =
        {STINT_ERROR_FULL_SCHEDULES, "schedules", "limits/schedules",
         "the broker has as many schedules as its limits/schedules allows", NULL,
         "remove a schedule", "stint schedule remove NAME"},
    [STINT_FULL_LOCKS] =
        {STINT_ERROR_FULL_LOCKS, "locks", "limits/locks",
         "the number of locks, or of clients that use them, has reached limits/locks", NULL,
         "stop clients that use locks, or delete the value of a lock that nobody holds",
         "stint lock NAME -- stint lock put NAME ''"},
    [STINT_FULL_SESSIONS] =
        {STINT_ERROR_FULL_SESSIONS, "sessions", "limits/sessions",
         "the broker has as many connections as its limits/sessions allows", NULL,
         "stop clients or workers", ""},
    [STINT_FULL_WORKERS] =
        {STINT_ERROR_FULL_WORKERS, "workers", "limits/sessions",
         "the broker knows as many workers as its limits/sessions allows", NULL,
         "stop workers, or wait until the broker has given up the lost ones", ""},
    [STINT_FULL_WATCHES] =
        {STINT_ERROR_FULL_WATCHES, "watches", "limits/sessions",
         "as many clients wait for single tasks as the broker's limits/sessions allows",
         NULL, "stop clients that wait for single tasks", ""},
    [STINT_FULL_TAKES] = {STINT_ERROR_FULL_TAKES, "takes", "limits/sessions",
                          "as many takes wait as the broker's limits/sessions allows", NULL,
                          "stop consumers that wait for tasks over HTTP or SQS", ""},
    [STINT_FULL_MEMORY] =
        {STINT_ERROR_FULL_MEMORY, "memory", "limits/memory_budget",
         "a request does not fit into what is left of the broker's limits/memory_budget",
         NULL,
         "push fewer tasks at once, start workers, or delete a group with its tasks and "
         "reserved keys" MANAGE,
         REMOVE},
};

const stint_full_row_t *
stint_full_row (stint_full_t table)
{
    assert (table < STINT_FULL_NONE);
    return &s_rows [table];
}

const char *
stint_full_text (stint_full_t table)
{
    return stint_full_row (table)->text;
}

stint_full_t
stint_full_of (stint_error_cause_t cause)
{
    stint_full_t table = 0;
    while (table < STINT_FULL_NONE && s_rows [table].cause != cause)
        table++;
    return table;
}

stint_full_t
stint_full_named (const char *name)
{
    stint_full_t table = 0;
    while (table < STINT_FULL_NONE && strcmp (s_rows [table].name, name) != 0)
        table++;
    return table;
}

void
stint_full_advise (stint_words_t *out, stint_full_t table, const char *between)
{
    const stint_full_row_t *row = stint_full_row (table);
    stint_words_add (out, row->remedy);
    stint_words_add (out, *row->command ? ": " : "");
    stint_words_add (out, row->command);
    stint_words_add (out, between);
    stint_words_add (out, "or ");
    stint_full_advise_raise (out, row->setting);
}

void
stint_full_advise_raise (stint_words_t *out, const char *setting)
{
    stint_words_add (out, "raise ");
    stint_words_add (out, setting);
    stint_words_add (out, " in the broker's configuration, and restart it");
}
