//  Tests of serve: the number of tasks that it requests
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/serve.h"
#include <criterion/criterion.h>

Test (serve, spare_tasks_are_for_quick_programs_only)
{
    cr_assert (serve_capacity (4, -1, 0) == 4, "nothing is known");
    cr_assert (serve_capacity (4, 1, 0) == 8);
    cr_assert (serve_capacity (4, 49.9, 0) == 8);
    cr_assert (serve_capacity (4, 50, 0) == 4);
    cr_assert (serve_capacity (1, 3600000, 0) == 1);
    cr_assert (serve_capacity (4, 0.2, 0) == 4 * 65, "answers of a resident program");
}

Test (serve, a_distant_worker_holds_the_tasks_of_two_round_trips)
{
    cr_assert (serve_capacity (4, -1, 20) == 4, "nothing is known");
    cr_assert (serve_capacity (4, 10, 1.5) == 8, "as near as a local worker");
    cr_assert (serve_capacity (4, 10, 20) == 4 + 17);
    cr_assert (serve_capacity (4, 100, 20) == 4 + 2);
    cr_assert (serve_capacity (4, 200, 20) == 4, "a slot loses little");
    cr_assert (serve_capacity (4, 500, 300) == 4, "a waiting task might be returned");
    cr_assert (serve_capacity (4, 1, 1e12) == 4 * 65, "no more than there is room for");
}
