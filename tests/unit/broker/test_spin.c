//  test_spin: the broker spins only between quick messages, and not on a busy machine
//  SPDX-License-Identifier: MPL-2.0

#include "broker/spin.h"

#include <criterion/criterion.h>
#include <unistd.h>

Test (spin, only_a_short_wait_is_followed_by_a_spin)
{
    spin_t spin = {0, 0};
    spin_note (&spin, 1000, 1000, 1000 + SPIN_US - 1);
    cr_assert_eq (spin_until (&spin, 5000), 5000 + SPIN_US);
    spin_note (&spin, 5000, 5000 + SPIN_US, 6000);
    cr_assert_eq (spin_until (&spin, 7000), 7000);
}

Test (spin, a_busy_processor_costs_a_hundredth_of_the_time)
{
    spin_t spin = {0, 0};
    spin_note (&spin, 0, 3000, 3000);
    spin_note (&spin, 4000, 4000, 4010);
    cr_assert_eq (spin_until (&spin, 302999), 302999);
    cr_assert_gt (spin_until (&spin, 303000), 303000);
}

Test (spin, a_wait_ends_with_an_event_or_its_time)
{
    int ends [2];
    spin_t spin = {0, 0};
    cr_assert_eq (pipe (ends), 0);
    struct pollfd item = {ends [0], POLLIN, 0};
    spin_poll (&spin, &item, 1, 2);
    cr_assert (!item.revents && spin.last_us >= 2000);
    cr_assert_eq (write (ends [1], "x", 1), 1);
    spin_poll (&spin, &item, 1, -1);
    cr_assert (item.revents & POLLIN);
    close (ends [0]);
    close (ends [1]);
}
