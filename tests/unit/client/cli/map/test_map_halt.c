//  Tests of map_halt: conditions that stop a map before its end
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stdio.h>

#include "client/cli/call/command.h"
#include "client/cli/map/map_halt.h"

//  Returns true if a map with the given stop condition stops when the given numbers of
//  tasks have ended and failed.

static bool
s_stops (const char *text, uint64_t ended, uint64_t failed, uint64_t total, bool exact)
{
    map_halt_t halt;
    progress_counts_t counts = {
        .pushed = ended, .ended = ended, .failed = failed, .total = total, .exact = exact};
    cr_assert_eq (map_halt_read (text, &halt), COMMAND_OK, "%s", text);
    return map_halt_due (&halt, &counts);
}

Test (map_halt, a_number_counts_what_it_names)
{
    cr_expect (!s_stops ("now,fail=2", 9, 1, 10, true));
    cr_expect (s_stops ("now,fail=2", 9, 2, 10, true));
    cr_expect (!s_stops ("soon,success=8", 9, 2, 10, true));
    cr_expect (s_stops ("soon,success=7", 9, 2, 10, true));
    cr_expect (!s_stops ("soon,done=10", 9, 2, 10, true));
    cr_expect (s_stops ("soon,done=9", 9, 2, 10, true));
}

Test (map_halt, a_percentage_is_one_of_all_tasks)
{
    cr_expect (!s_stops ("soon,fail=10%", 100, 19, 200, true));
    cr_expect (s_stops ("soon,fail=10%", 100, 20, 200, true));
    cr_expect (s_stops ("soon,fail=10%", 1, 1, 4, true));
    cr_expect (!s_stops ("soon,fail=1%", 4, 0, 4, true));
}

Test (map_halt, while_nobody_knows_the_total_a_percentage_is_of_a_hundred_at_least)
{
    cr_expect (!s_stops ("soon,fail=10%", 10, 9, 0, false));
    cr_expect (s_stops ("soon,fail=10%", 10, 10, 0, false));
    cr_expect (!s_stops ("soon,fail=10%", 1000, 99, 0, false));
    cr_expect (s_stops ("soon,fail=10%", 1000, 100, 0, false));
}

Test (map_halt, without_it_or_with_never_nothing_stops)
{
    cr_expect (!s_stops (NULL, 10, 10, 10, true));
    cr_expect (!s_stops ("never", 10, 10, 10, true));
}

Test (map_halt, it_is_told_when_now_it_is_and_what_is_not_understood)
{
    static const char *const bad [] = {"",
                                       "now",
                                       "now,fail",
                                       "now,fail=",
                                       "now,fail=0",
                                       "now,fail=x",
                                       "now,fail=-1",
                                       "later,fail=1",
                                       "soon,lost=1",
                                       "soon,fail=101%",
                                       "soon,fail=%",
                                       "soon,fail=5%%",
                                       "soon,fail=1,2"};
    map_halt_t halt;
    cr_expect (map_halt_read ("now,fail=1", &halt) == COMMAND_OK && halt.now);
    cr_expect (map_halt_read ("soon,fail=1", &halt) == COMMAND_OK && !halt.now);
    cr_redirect_stderr ();
    for (size_t at = 0; at < sizeof bad / sizeof bad [0]; at++)
        cr_expect_eq (map_halt_read (bad [at], &halt), COMMAND_USAGE, "%s", bad [at]);
}
