//  Tests of peers_foreign: what the broker tells about peers of other protocols
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <string.h>

#include "broker/net/peers_foreign.h"

Test (peers_foreign, programs_of_the_guide_are_recognized)
{
    static const struct {
        const char *frames [3];
        size_t count;
        const char *speaks;
        const char *hint;
    } messages [] = {
        {{"", "MDPC01", "echo"}, 3, "client", "stint-door"},
        {{"", "MDPW01", "\1"}, 3, "worker", "stint-door"},
        {{"MDPC02", "\1", "echo"}, 3, "client", "stint-door"},
        {{"\1"}, 1, "Paranoid Pirate", "stint-door"},
        {{"HEARTBEAT"}, 1, "Paranoid Pirate", "stint-door"},
        {{"", "17"}, 2, "REQ", "stint-door"},
        {{"hello"}, 1, "another protocol", ""},
        {{NULL}, 0, "another protocol", ""},
    };
    for (size_t at = 0; at < sizeof messages / sizeof messages [0]; at++) {
        stint_bytes_t frames [3];
        const char *hint;
        for (size_t frame = 0; frame < messages [at].count; frame++)
            frames [frame] = stint_bytes_of (messages [at].frames [frame]);
        const char *speaks = peers_foreign_guess (frames, messages [at].count, &hint);
        cr_assert (strstr (speaks, messages [at].speaks), "%zu: %s", at, speaks);
        cr_assert (strstr (hint, messages [at].hint), "%zu: %s", at, hint);
        cr_assert_eq (!*hint, !*messages [at].hint);
    }
}
