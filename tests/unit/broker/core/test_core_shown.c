//  test_core_shown: what clients learn of a task whose push is not durable yet
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/core_fixture.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;

//  Pushes a task with a unique key, which is refused if the key is taken.

static void
s_push (uint64_t producer, const char *key)
{
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', producer);
    rig_number (s_rig, 's', 1);
    stint_wire_field (&s_rig->header, 'q');
    stint_write_map (&s_rig->header, 2);
    stint_write_text (&s_rig->header, "unique");
    stint_write_text (&s_rig->header, key);
    stint_write_text (&s_rig->header, "unique_then");
    stint_write_text (&s_rig->header, "refuse");
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

//  Task 1 with the key "early" is durable, and task 2 with the key "late" is not.

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.defaults.max_tasks = limits.tasks = 2 * CORE_ID_AHEAD;
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
    s_push (1, "early");
    s_rig->keeps_up = false;
    s_push (2, "late");
    rig_deaf (s_rig);
}

static void
s_end (void)
{
    rig_destroy (&s_rig);
}

TestSuite (core_shown, .init = s_begin, .fini = s_end);

static void
s_ask (const char *what, uint64_t id, const char *key)
{
    rig_begin (s_rig, STP_QUERY);
    rig_number (s_rig, 'r', 2);
    rig_text (s_rig, 'o', what);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'i', id);
    rig_text (s_rig, 'm', key);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

static bool
s_is_listed (const char *key)
{
    stint_bytes_t list = rig_query (s_rig, s_client, "tasks", "", NULL, NULL);
    return memmem (list.data, list.size, key, strlen (key)) != NULL;
}

Test (core_shown, a_task_is_listed_when_its_push_is_durable)
{
    cr_assert (s_is_listed ("early"));
    cr_assert_not (s_is_listed ("late"));
    rig_seal (s_rig);
    rig_commit (s_rig, s_rig->sealed);
    cr_assert (s_is_listed ("late"));
}

Test (core_shown, a_refusal_names_a_task_when_its_push_is_durable)
{
    s_push (3, "early");
    cr_assert_eq (rig_hear (s_rig, s_client, STP_ERROR)->reply.id, 1);
    s_push (3, "late");
    cr_assert_null (rig_hear (s_rig, s_client, STP_ERROR));
    rig_seal (s_rig);
    rig_commit (s_rig, s_rig->sealed);
    cr_assert_eq (rig_hear (s_rig, s_client, STP_ERROR)->reply.id, 2);
}

Test (core_shown, only_queries_about_the_task_wait_for_its_push)
{
    s_ask ("key", 0, "early");
    s_ask ("task", 1, "");
    s_ask ("explain", 0, "");
    s_ask ("status", 0, "");
    for (int count = 0; count < 4; count++)
        cr_assert (rig_hear (s_rig, s_client, STP_STATE));
    s_ask ("key", 0, "late");
    s_ask ("task", 2, "");
    s_ask ("explain", 2, "");
    cr_assert_null (rig_hear (s_rig, s_client, STP_STATE));
    rig_seal (s_rig);
    rig_commit (s_rig, s_rig->sealed);
    for (int count = 0; count < 3; count++)
        cr_assert (rig_hear (s_rig, s_client, STP_STATE));
}

Test (core_shown, a_crash_skips_all_numbers_that_wait_for_the_disk)
{
    uint64_t sequence = 1;
    for (; !rig_hear (s_rig, s_client, STP_FULL); sequence += STINT_LIST_MAX) {
        cr_assert_leq (sequence, CORE_ID_AHEAD);
        rig_push (s_rig, s_client, "bread", sequence, STINT_LIST_MAX, "");
    }
    uint64_t next = s_rig->core->next_id;
    cr_assert_gt (next, CORE_ID_AHEAD - STINT_LIST_MAX);
    rig_crash (s_rig, s_rig->durable);
    cr_assert_geq (s_rig->core->next_id, next);
}
