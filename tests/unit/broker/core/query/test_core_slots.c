//  test_core_slots: the slots of workers, apart from the tasks that they prefetch
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>

static uint64_t
s_slots (rig_t *rig, uint32_t client, const char *list)
{
    stint_bytes_t map = rig_query (rig, client, list, "", NULL, NULL);
    return answer_number (answer_first (map, list), "slots");
}

Test (core_slots, prefetch_is_no_slot_and_an_older_worker_has_its_capacity)
{
    rig_t *rig = rig_new (NULL);
    uint32_t client = rig_open (rig);
    uint32_t worker = rig_open (rig);
    rig_begin_ready (rig, 1, "bread", 18);
    rig_number (rig, 'z', 2);
    rig_send (rig, worker);
    rig_turn (rig);
    rig_push (rig, client, "bread", 1, 20, "flour");
    cr_assert_eq (s_slots (rig, client, "workers"), 2);
    stint_bytes_t map = rig_query (rig, client, "explain", "i", (uint64_t []){20}, NULL);
    cr_assert (answer_is (answer_first (map, "gates"), "text",
                          "its worker is full: 2 of 2 slots in use"));

    rig_worker (rig, 2, 5);
    cr_assert_eq (s_slots (rig, client, "groups"), 2 + 5);
    rig_begin (rig, STP_CREDIT);
    rig_number (rig, 'c', 0);
    rig_send (rig, worker);
    cr_assert_eq (s_slots (rig, client, "workers"), 2);
    cr_assert_eq (s_slots (rig, client, "groups"), 5);
    rig_destroy (&rig);
}
