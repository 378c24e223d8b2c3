//  Tests of web_limit: requests of each address
//  SPDX-License-Identifier: MPL-2.0

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdio.h>

#include "client/web/web_limit.h"

static struct in6_addr
s_address (const char *text)
{
    struct in6_addr address;
    cr_assert_eq (inet_pton (AF_INET6, text, &address), 1);
    return address;
}

//  Sends requests at one time, and returns how many are permitted.

static uint32_t
s_send (web_limit_t *limit, const char *from, uint32_t count, int64_t now)
{
    struct in6_addr address = s_address (from);
    uint32_t permitted = 0;
    while (count-- > 0)
        permitted += web_limit_take (limit, &address, now);
    return permitted;
}

Test (web_limit, after_a_burst_requests_are_permitted_at_the_rate)
{
    web_limit_t limit = {.due = {0}};
    cr_expect_eq (s_send (&limit, "::ffff:10.0.0.1", 5000, 7000), WEB_LIMIT_BURST);
    cr_expect_eq (s_send (&limit, "::ffff:10.0.0.1", 5000, 8000), WEB_LIMIT_RATE);
    cr_expect_eq (s_send (&limit, "::ffff:10.0.0.1", 5000, 900000), WEB_LIMIT_BURST);
}

Test (web_limit, an_address_is_not_refused_because_of_others)
{
    web_limit_t limit = {.due = {0}};
    s_send (&limit, "::ffff:10.0.0.1", 5000, 7000);
    cr_expect_eq (s_send (&limit, "::ffff:10.0.0.2", 1, 7000), 1);
    cr_expect_eq (s_send (&limit, "::ffff:10.0.0.1", 1, 7000), 0);
}

Test (web_limit, a_network_of_ipv6_is_one_address)
{
    web_limit_t limit = {.due = {0}};
    s_send (&limit, "2001:db8:1:2::3", 5000, 7000);
    cr_expect_eq (s_send (&limit, "2001:db8:1:2:ffff::4", 1, 7000), 0);
    cr_expect_eq (s_send (&limit, "2001:db8:1:3::3", 1, 7000), 1);
}

Test (web_limit, the_address_with_the_fewest_requests_is_forgotten)
{
    web_limit_t limit = {.due = {0}};
    char text [32];
    s_send (&limit, "::ffff:10.0.0.1", 5000, 7000);
    for (int at = 0; at < 10 * WEB_LIMIT_ADDRESSES; at++) {
        snprintf (text, sizeof text, "::ffff:10.1.%d.%d", at / 250, at % 250);
        cr_expect_eq (s_send (&limit, text, 1, 7000), 1);
    }
    cr_expect_eq (s_send (&limit, "::ffff:10.0.0.1", 1, 7000), 0);
}
