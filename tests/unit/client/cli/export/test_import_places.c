//  test_import_places: an import finds the tasks of earlier lines
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/export/import_places.h"

#include <criterion/criterion.h>

static import_places_t s_places;

//  Returns the group and the place of a task as a number: 2007 is place 7 in group 2.

static uint64_t
s_find (uint64_t origin)
{
    uint32_t group;
    uint64_t place;
    return import_places_find (&s_places, origin, &group, &place) ? group * 1000 + place
                                                                  : 0;
}

Test (import_places, groups_one_after_the_other_have_numbers_in_any_order)
{
    cr_assert_eq (s_find (1), 0);
    for (uint64_t at = 1; at <= 9; at++)
        import_places_add (&s_places, 2 * at, 1, at);
    for (uint64_t at = 1; at <= 9; at++)
        import_places_add (&s_places, 2 * at - 1, 2, at);
    import_places_add (&s_places, 40, 1, 10);
    for (uint64_t at = 1; at <= 9; at++) {
        cr_expect_eq (s_find (2 * at), 1000 + at);
        cr_expect_eq (s_find (2 * at - 1), 2000 + at);
    }
    cr_expect_eq (s_find (40), 1010);
    cr_expect_eq (s_find (0), 0);
    cr_expect_eq (s_find (19), 0);
    cr_expect_eq (s_find (41), 0);
    import_places_clear (&s_places);
}

Test (import_places, a_file_of_one_group_needs_one_entry)
{
    for (uint64_t at = 1; at <= 100000; at++)
        import_places_add (&s_places, 70 + at, 3, at);
    cr_expect_eq (s_places.count, 1);
    cr_expect_eq (s_find (70 + 900), 3900);
    cr_expect_eq (s_find (70), 0);
    import_places_clear (&s_places);
}

Test (import_places, the_last_line_with_a_number_counts)
{
    import_places_add (&s_places, 5, 1, 1);
    import_places_add (&s_places, 5, 1, 2);
    cr_expect_eq (s_find (5), 1002);
    import_places_clear (&s_places);
}
