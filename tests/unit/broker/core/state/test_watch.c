//  test_watch: the watches of a task and of a session, compared with a search of all
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/watch.h"

#include <criterion/criterion.h>

#define SESSIONS 40
#define TASKS 6

//  Counts the watches of a task or, with task 0, of a session.

static uint32_t
s_count (const watches_t *watches, uint64_t id, uint32_t session)
{
    uint32_t count = 0;
    for (uint32_t slot = 1; slot <= watches->rows.used; slot++) {
        const watch_t *watch = &watches->rows.pool [slot];
        count += watch->id && (id ? watch->id == id : watch->session == session);
    }
    return count;
}

Test (watch, each_watch_is_found_by_its_task_and_by_its_session)
{
    watches_t watches;
    watches_init (&watches, SESSIONS);
    for (uint64_t step = 1; step < 5000; step++) {
        uint64_t random = stint_index_mix (step), id = 1 + random % TASKS;
        uint32_t session = 1 + (uint32_t) (random >> 8) % SESSIONS;
        if (watches.rows.count < SESSIONS) {
            watches_add (&watches, &(watch_t){id, step, session, .follows = false});
            uint32_t slot = watches_find (&watches, session, step, id);
            cr_assert_eq (watches.rows.pool [slot].request, step);
            cr_assert_eq (watches_find (&watches, session, step, 0), slot);
            cr_assert_eq (watches_find (&watches, session, step, id % TASKS + 1), 0);
        }
        uint32_t count = s_count (&watches, id, 0);
        cr_assert_eq (watches_of_task (&watches, id) != 0, count > 0);
        cr_assert_eq (watches.sessions [session].count, s_count (&watches, 0, session));
        if (random >> 60 == 0) {
            watches_tell (&watches, id);
            cr_assert_eq (watches.told.count, count);
            while (watches.told.head)
                watches_remove (&watches, watches.told.head);
            cr_assert_eq (s_count (&watches, id, 0), 0);
        }
        else if (watches.sessions [session].head)
            watches_remove (&watches, watches.sessions [session].head);
    }
    watches_clear (&watches);
}
