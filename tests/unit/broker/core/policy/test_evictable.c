//  test_evictable: no number of needed or small ended tasks keeps a push out for good
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/evictable.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#define PACK 4000                        //  Tasks of one push
#define MANY (5 * PACK)                  //  More than one request may evict
#define NEEDED (EVICTABLE_BURST + 2464)  //  More than one search may skip; whole pushes

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_pushed;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = 2 * NEEDED;
    limits.groups = 2;
    limits.batches = 1;
    limits.liveness = 100000;
    limits.defaults.max_tasks = limits.tasks;
    limits.defaults.max_bytes = 1 << 30;
    s_rig = rig_new (&limits);
    s_rig->never_crashes = true;
    s_client = rig_open (s_rig);
}

static void
s_end (void)
{
    rig_destroy (&s_rig);
}

TestSuite (evictable, .init = s_begin, .fini = s_end);

static bool
s_push (const char *group, uint64_t batch, uint32_t count, const char *payload)
{
    rig_deaf (s_rig);
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 2);
    rig_text (s_rig, 'g', group);
    rig_number (s_rig, 'p', 77);
    rig_number (s_rig, 's', s_pushed + 1);
    if (batch)
        rig_number (s_rig, 'b', batch);
    rig_list (s_rig);
    for (uint32_t index = 0; index < count; index++)
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of (payload)});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    bool accepted = rig_hear (s_rig, s_client, STP_ACCEPTED) != NULL;
    s_pushed += accepted ? count : 0;
    return accepted;
}

static bool
s_ask_batch (const char *name, const char *operation)
{
    rig_deaf (s_rig);
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', name);
    if (operation)
        rig_text (s_rig, 'o', operation);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    return rig_hear (s_rig, s_client, STP_FULL) == NULL;
}

static void
s_end_tasks (uint64_t batch, uint32_t count)
{
    for (uint32_t left = count; left > 0; left -= left < PACK ? left : PACK)
        cr_assert (s_push ("bread", batch, left < PACK ? left : PACK, "flour"));
    for (uint64_t id = s_pushed - count + 1; id <= s_pushed; id++) {
        rig_deaf (s_rig);
        rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
    }
    rig_pass (s_rig, EVICTABLE_FRESH_MS);
}

Test (evictable, a_large_push_displaces_any_number_of_small_results)
{
    s_end_tasks (0, MANY);
    size_t bytes = row_group (s_rig->core, 1)->bytes;
    rig_set (s_rig, s_client, "bread", "max_bytes", bytes);
    char *large = calloc (bytes, 1);
    memset (large, 'x', bytes - bytes / MANY);
    cr_assert (s_push ("bread", 0, 1, large) || s_push ("bread", 0, 1, large));
    cr_assert (rig_task (s_rig, MANY) && !rig_task (s_rig, MANY - 1));
    free (large);
}

Test (evictable, a_result_is_found_behind_any_number_of_needed_ones)
{
    cr_assert (s_ask_batch ("open", NULL));
    s_end_tasks (1, NEEDED);
    s_end_tasks (0, 1);
    rig_set (s_rig, s_client, "bread", "max_tasks", s_pushed);
    bool accepted = s_push ("bread", 0, 1, "flour");
    rig_pass (s_rig, 10);
    cr_assert (accepted || s_push ("bread", 0, 1, "flour"));
    cr_assert (!rig_task (s_rig, NEEDED + 1) && rig_task (s_rig, 1));
    cr_assert_not (s_push ("bread", 0, 1, "flour"));

    s_ask_batch ("open", "seal");
    cr_assert (s_push ("bread", 0, 1, "flour"), "spared results stay for good");
}

Test (evictable, an_idle_group_makes_room_however_many_results_it_has)
{
    s_end_tasks (0, MANY);
    cr_assert (s_push ("cake", 0, 1, "sugar"));
    cr_assert (s_push ("soup", 0, 1, "salt") || s_push ("soup", 0, 1, "salt"));
    cr_assert_not (groups_find (&s_rig->core->groups, stint_bytes_of ("bread")));
}

Test (evictable, an_ended_batch_makes_room_however_many_results_it_has)
{
    cr_assert (s_ask_batch ("large", NULL));
    s_end_tasks (1, MANY);
    s_ask_batch ("large", "seal");
    cr_assert (s_ask_batch ("next", NULL) || s_ask_batch ("next", NULL));
    cr_assert_eq (s_rig->core->tasks.tasks.count, 0);
}
