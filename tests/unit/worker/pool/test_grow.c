//  test_grow: the number of workers that a pool starts, in simulated time
//  SPDX-License-Identifier: MPL-2.0

#include "worker/pool/grow.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

static const grow_limits_t s_limits = {.least = 1, .most = 16, .slots = 4};

//  Returns how many workers a pool starts at once in a given situation.

static uint32_t
s_grow (grow_limits_t limits, grow_view_t view)
{
    grow_pace_t pace = {0};
    return grow_by (&limits, &view, &pace, 0);
}

Test (grow, starts_with_the_least_at_once)
{
    grow_limits_t limits = {.least = 5, .most = 16, .slots = 1};
    cr_assert_eq (s_grow (limits, (grow_view_t){0}), 5);
    cr_assert_eq (s_grow (limits, (grow_view_t){.members = 3}), 2);
    cr_assert_eq (s_grow (limits, (grow_view_t){.others = 50}), 5,
                  "the least is the pool's own");
    limits.least = 0;
    cr_assert_eq (s_grow (limits, (grow_view_t){0}), 0);
    cr_assert_eq (s_grow (limits, (grow_view_t){.wanted = 1}), 1);
}

Test (grow, has_as_many_workers_as_there_are_slots_asked_for)
{
    cr_assert_eq (s_grow (s_limits, (grow_view_t){.members = 4, .wanted = 16}), 0);
    cr_assert_eq (s_grow (s_limits, (grow_view_t){.members = 4, .wanted = 17}), 1);
    cr_assert_eq (s_grow (s_limits, (grow_view_t){.members = 4, .wanted = 24}), 2);
    cr_assert_eq (s_grow (s_limits, (grow_view_t){.members = 4, .wanted = UINT64_MAX}), 4);
    cr_assert_eq (s_grow (s_limits, (grow_view_t){.members = 16, .wanted = 1000}), 0);
}

Test (grow, leaves_to_others_what_they_have)
{
    grow_view_t view = {.members = 2, .wanted = 16, .others = 8};
    cr_assert_eq (s_grow (s_limits, view), 0);
    view.others = 7;
    cr_assert_eq (s_grow (s_limits, view), 1);
    view.others = 100;
    cr_assert_eq (grow_target (&s_limits, &view), 1);
}

Test (grow, at_most_doubles_within_a_second)
{
    static const uint32_t expected [] = {1, 2, 4, 8, 16, 32, 50, 50};
    grow_limits_t limits = {.least = 0, .most = 100, .slots = 1};
    grow_pace_t pace = {0};
    grow_view_t view = {.wanted = 50};
    for (int64_t now = 0; now < 8000; now += 100) {
        view.members += grow_by (&limits, &view, &pace, now);
        cr_assert_eq (view.members, expected [now / 1000]);
    }
}

//  Simulates a day of bursts, in which the broker dismisses workers that were not needed
//  for a minute. The limits must always hold, and each burst must change the pool's size
//  only once in each direction.

Test (grow, goes_up_once_and_down_once_a_burst)
{
    const char *text = getenv ("SEED");
    uint64_t seed = text ? strtoull (text, NULL, 10) : 20221123;
    fprintf (stderr, "SEED=%llu\n", (unsigned long long) seed);
    uint64_t state = seed * 2 + 1;
    grow_limits_t limits = {.least = 0, .most = 16, .slots = 4};
    grow_pace_t pace = {0};
    grow_view_t view = {0};
    uint32_t turns = 0, bursts = 0;
    int64_t needed_at = 0;
    bool rises = false;
    for (int64_t now = 0; now < 86400000; now += 250) {
        if (now % 600000 == 0) {
            state = state * 6364136223846793005ULL + 1442695040888963407ULL;
            view.wanted = 1 + (state >> 32) % 10000;
            bursts++;
        }
        uint64_t done = (uint64_t) view.members * limits.slots / 4;
        view.wanted -= done < view.wanted ? done : view.wanted;
        if (grow_target (&limits, &view) >= view.members)
            needed_at = now;
        uint32_t more = grow_by (&limits, &view, &pace, now);
        bool fewer = now - needed_at >= 60000 && view.members > 0;
        cr_assert (!(more && fewer), "up and down at once");
        if ((more && !rises) || (fewer && rises)) {
            rises = more > 0;
            turns++;
        }
        view.members = view.members + more - fewer;
        cr_assert (view.members <= limits.most);
    }
    cr_assert_eq (view.members, 0);
    cr_assert (turns <= 2 * bursts, "%u turns in %u bursts", turns, bursts);
}
