//  test_access: the keys that all brokers of a cluster accept
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/core_access.h"
#include "broker/core/policy/own_clock.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint8_t s_halves [8][2 * ACCESS_HALF];

static void
s_begin (void)
{
    const stint_clocks_t clocks = {.boot = 1, .up = 5000, .wall = 70000};
    s_rig = rig_new (NULL);
    own_clock_tell (s_rig->core, s_rig->now, &clocks);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (access, .init = s_begin, .fini = s_end);

//  Returns the record of a key with this public half and, unless it is 0, a former one.

static record_access_t
s_key (const char *name, uint8_t half, uint8_t former, int64_t changed, const char *text)
{
    uint8_t *halves = s_halves [half % 8];
    memset (halves, half, ACCESS_HALF);
    memset (halves + ACCESS_HALF, former, ACCESS_HALF);
    record_access_t record = RECORD (ACCESS, .name = stint_bytes_of (name), .at = changed);
    record.halves = (stint_bytes_t){halves, ACCESS_HALF * (former ? 2u : 1u)};
    record.text = stint_bytes_of (text);
    record.state = *text ? ACCESS_VALID : ACCESS_REVOKED;
    return record;
}

static void
s_offer (record_access_t record)
{
    core_offer_access (s_rig->core, s_rig->now, &record);
    rig_turn (s_rig);
}

//  Expects that a public half is valid (1), revoked (0), or unknown (-1).

static void
s_expect (uint8_t half, int state)
{
    uint8_t bytes [ACCESS_HALF];
    memset (bytes, half, sizeof bytes);
    const access_t *access = core_access (s_rig->core);
    int found = access_find (access, bytes, true)    ? 0
                : access_find (access, bytes, false) ? 1
                                                     : -1;
    cr_expect_eq (found, state, "half %u is %d, not %d", half, found, state);
}

Test (access, a_revoked_pair_stays_revoked_and_its_name_can_be_used_again)
{
    s_offer (s_key ("beta", 1, 0, 100, "one"));
    s_expect (1, 1);
    s_offer (s_key ("beta", 1, 0, 100, ""));
    s_expect (1, 0);
    //  A broker that was off comes back with the old file
    s_offer (s_key ("beta", 1, 0, 900, "one"));
    s_expect (1, 0);
    s_offer (s_key ("beta", 2, 0, 200, "two"));
    s_expect (2, 1);
    s_expect (1, 0);
}

Test (access, a_pair_that_was_replaced_is_revoked_when_the_new_one_does_not_name_it)
{
    s_offer (s_key ("beta", 1, 0, 100, "one"));
    s_offer (s_key ("beta", 2, 1, 200, "two after one"));
    s_expect (2, 1);
    s_expect (1, -1);
    s_offer (s_key ("beta", 2, 0, 300, "two"));
    s_expect (2, 1);
    s_expect (1, 0);
    s_offer (s_key ("beta", 2, 0, 300, ""));
    s_expect (2, 0);
}

Test (access, an_outdated_file_changes_nothing_and_its_pair_never_returns)
{
    s_offer (s_key ("beta", 2, 0, 200, "two"));
    s_offer (s_key ("beta", 1, 0, 100, "one"));
    s_expect (2, 1);
    s_expect (1, 0);
}

//  Two machines change the same state of a key, by clocks that are behind. Each repeats its
//  change until it sees an answer.

Test (access, of_two_changes_of_one_state_only_one_remains)
{
    const access_t *access = core_access (s_rig->core);
    s_offer (s_key ("beta", 1, 0, 200, "one"));
    record_access_t first =
        s_key ("beta", 1, 0, access_time (150, 200), "one, first change");
    record_access_t second =
        s_key ("beta", 1, 0, access_time (160, 200), "one, second change");
    cr_expect_eq (access_judge (access, &first), ACCESS_NEWER);
    s_offer (first);
    for (int count = 0; count < 2; count++) {
        s_offer (second);
        s_offer (first);
        cr_expect_eq (access_judge (access, &first), ACCESS_SAME);
        cr_expect_eq (access_judge (access, &second), ACCESS_OLDER);
    }
    cr_expect_eq (access_time (900, 200), 900);
}

Test (access, a_copied_file_is_revoked_with_the_key)
{
    s_offer (s_key ("beta", 1, 0, 100, "one"));
    s_offer (s_key ("gamma", 1, 0, 100, "one as gamma"));
    s_offer (s_key ("beta", 1, 0, 100, ""));
    s_expect (1, 0);
    cr_expect_eq (access_named (core_access (s_rig->core), stint_bytes_of ("gamma")), 0);
}

Test (access, keys_survive_a_crash_and_the_end_of_their_block)
{
    s_offer (s_key ("beta", 1, 0, 100, "one"));
    s_offer (s_key ("gone", 3, 0, 100, "three"));
    s_offer (s_key ("gone", 3, 0, 100, ""));
    uint32_t client = rig_open (s_rig);
    for (uint64_t push = 1; push < 200; push++) {
        rig_push (s_rig, client, "bread", push, 1, "flour");
        rig_ask (s_rig, client, STP_DROP, "t", push, 0, 0);
    }
    rig_crash (s_rig, s_rig->durable);
    s_expect (1, 1);
    s_expect (3, 0);
}

Test (access, a_key_is_in_no_last_block_so_that_standbys_apply_it)
{
    s_offer (s_key ("beta", 1, 0, 100, "one"));
    uint64_t block = core_access (s_rig->core)->rows.pool [1].kept.block;
    cr_expect_lt (block, s_rig->sealed);
}

Test (access, a_restored_backup_knows_only_which_pairs_are_revoked)
{
    s_offer (s_key ("beta", 1, 0, 100, "one"));
    s_offer (s_key ("gone", 3, 0, 100, "three"));
    s_offer (s_key ("gone", 3, 0, 100, ""));
    core_forget_access (s_rig->core);
    rig_turn (s_rig);
    s_expect (1, -1);
    s_expect (3, 0);
}

Test (access, an_older_broker_of_the_cluster_gets_no_record_of_a_key)
{
    core_tell_records (s_rig->core, RECORD_ACCESS - 1, "tcp://old:5571");
    s_offer (s_key ("beta", 1, 0, 100, "one"));
    s_expect (1, -1);
}

//  A store with such a record could not be opened again.

Test (access, a_change_with_an_impossible_time_or_name_is_refused)
{
    s_offer (s_key ("beta", 1, 0, -1, "one"));
    s_offer (s_key ("gamma", 2, 0, ACCESS_TIME_MAX + 1, "two"));
    s_offer (s_key ("broker", 3, 0, 100, "three"));
    s_offer (s_key ("../beta", 4, 0, 100, "four"));
    for (uint8_t half = 1; half <= 4; half++)
        s_expect (half, -1);
    s_offer (s_key ("beta", 1, 0, ACCESS_TIME_MAX, "one"));
    rig_crash (s_rig, s_rig->durable);
    s_expect (1, 1);
}

Test (access, the_oldest_revoked_pairs_make_room)
{
    const access_t *access = core_access (s_rig->core);
    uint8_t half [ACCESS_HALF] = {0};
    s_offer (s_key ("beta", 1, 0, 100, "one"));
    for (uint32_t number = 1; number < ACCESS_MAX + 10; number++) {
        record_access_t record = s_key ("gone", 3, 0, 100, "");
        memcpy (half, &number, sizeof number);
        record.halves.data = half;
        core_offer_access (s_rig->core, s_rig->now, &record);
        if (number % 100 == 0)
            rig_turn (s_rig);
    }
    rig_turn (s_rig);
    cr_expect_leq (access->rows.count, ACCESS_MAX);
    s_expect (1, 1);
    cr_expect (access_find (access, half, true), "the newest one is known");
    memset (half, 0, sizeof half);
    half [0] = 1;
    cr_expect_not (access_find (access, half, true), "the oldest one is forgotten");
}
