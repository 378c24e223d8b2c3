//  test_spare: how many more brokers a cluster may lose
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/spare.h"

#include <criterion/criterion.h>

#define ALL 0x7fu  //  Hears every member

Test (spare, only_members_that_can_store_count)
{
    spare_member_t list [] = {
        {true, true, true, ALL}, {true, true, true, ALL}, {true, true, true, ALL}};
    cr_assert_eq (spare_count (list, 3), 1);
    list [2].able = false;
    cr_assert_eq (spare_count (list, 3), 0, "the full one cannot take over");
    cr_assert (spare_goes_on (list, 3, ALL));
    list [1].able = false;
    cr_assert_not (spare_goes_on (list, 3, ALL));
    cr_assert_eq (spare_count (list, 3), 0);
}

Test (spare, members_that_do_not_hear_each_other_are_no_majority)
{
    //  The leader, 0, hears both, but the others do not hear each other in one direction
    spare_member_t list [] = {
        {true, true, true, ALL}, {true, true, true, ALL}, {true, true, true, ALL & ~2u}};
    cr_assert (spare_goes_on (list, 3, ALL));
    cr_assert_eq (spare_count (list, 3), 0,
                  "the others could not go on without the leader");
}

Test (spare, a_majority_that_only_one_member_connects_may_elect_no_leader)
{
    spare_member_t list [5];
    for (int index = 0; index < 5; index++)
        list [index] = (spare_member_t){true, true, true, ALL};
    list [0].hears &= ~4u;
    list [2].hears &= ~1u;
    cr_assert (spare_goes_on (list, 5, 7), "member 1 could lead");
    cr_assert_not (spare_recovers (list, 5, 7), "member 0 may have a longer log");
    cr_assert_eq (spare_count (list, 5), 1);
}

Test (spare, five_survive_two_and_a_member_without_a_vote_is_none)
{
    spare_member_t list [6] = {{false, true, true, ALL}};
    for (int index = 1; index < 6; index++)
        list [index] = (spare_member_t){true, true, true, ALL};
    cr_assert_eq (spare_count (list, 6), 2);
    list [5].able = false;
    cr_assert_eq (spare_count (list, 6), 1);
    cr_assert_eq (spare_count (&list [1], 1), 0);
}
