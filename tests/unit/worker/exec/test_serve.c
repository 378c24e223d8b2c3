//  Tests of serve: the number of tasks that it requests
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/serve.h"
#include <criterion/criterion.h>

Test (serve, spare_tasks_are_for_quick_programs_only)
{
    cr_assert (serve_capacity (4, -1) == 4, "nothing is known");
    cr_assert (serve_capacity (4, 1) == 8);
    cr_assert (serve_capacity (4, 49.9) == 8);
    cr_assert (serve_capacity (4, 50) == 4);
    cr_assert (serve_capacity (1, 3600000) == 1);
    cr_assert (serve_capacity (4, 0.2) == 4 * 65, "answers of a resident program");
}
