//  Tests of web_keeper: how often the broker is asked
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>

#include "client/web/web_keeper.h"

Test (web_keeper, a_broker_with_much_work_is_asked_less_often)
{
    int64_t usual = 0, wait = 0;
    cr_expect_eq (web_keeper_wait (&usual, 1, 5000), 5000);
    for (int looks = 0; looks < 5; looks++)
        wait = web_keeper_wait (&usual, 200, 5000);
    cr_expect_eq (wait, 10000);
    for (int looks = 0; looks < 5; looks++)
        wait = web_keeper_wait (&usual, 3000, 5000);
    cr_expect_eq (wait, WEB_KEEPER_LONGEST_MS);
}

Test (web_keeper, a_broker_that_stood_still_is_asked_again_at_once)
{
    int64_t usual = 0;
    web_keeper_wait (&usual, 1, 1000);
    cr_expect_eq (web_keeper_wait (&usual, 2900, 1000), 1000);
    cr_expect_eq (web_keeper_wait (&usual, 1, 1000), 1000);
}
