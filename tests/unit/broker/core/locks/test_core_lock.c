//  test_core_lock: a lock has at most the allowed number of holders, with increasing tokens
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/apply.h"
#include "tests/sim/core_audit.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

#define DELAY_MS 5000

static rig_t *s_rig;
static uint32_t s_ann, s_bob;  //  Sessions of two clients

static void
s_join (void)
{
    s_ann = rig_open (s_rig);
    s_bob = rig_open (s_rig);
}

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_join ();
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_lock, .init = s_begin, .fini = s_end);

//  The fields of a LOCK message. Its owner number is the number of the session.

typedef struct {
    const char *what;
    const char *name;
    uint64_t token;
    uint64_t count;
    bool at_once;
    uint64_t delay;
    uint64_t task;
    uint64_t fence;
} s_ask_t;

static void
s_say (uint32_t session, s_ask_t ask)
{
    rig_begin (s_rig, STP_LOCK);
    rig_number (s_rig, 'r', 7);
    rig_text (s_rig, 'o', ask.what ? ask.what : "take");
    rig_text (s_rig, 'n', ask.name ? ask.name : "crane");
    rig_number (s_rig, 'w', session + 100);
    rig_number (s_rig, 'i', ask.token);
    rig_number (s_rig, 'c', ask.count);
    rig_number (s_rig, 'x', ask.at_once);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 4);
    stint_write_text (&s_rig->header, "delay");
    stint_write_number (&s_rig->header, ask.delay ? ask.delay : DELAY_MS);
    stint_write_text (&s_rig->header, "task");
    stint_write_number (&s_rig->header, ask.task);
    stint_write_text (&s_rig->header, "fence");
    stint_write_number (&s_rig->header, ask.fence);
    stint_write_text (&s_rig->header, "by");
    stint_write_text (&s_rig->header, session == s_ann ? "ann" : "bob");
    rig_send (s_rig, session);
    rig_turn (s_rig);
}

//  Returns the token of a lock that a session has received, or 0 if it has not received a
//  lock.

static uint64_t
s_token (uint32_t session)
{
    const rig_said_t *said = rig_hear (s_rig, session, STP_ACCEPTED);
    return said ? said->reply.id : 0;
}

static uint64_t
s_take (uint32_t session)
{
    s_say (session, (s_ask_t){.what = "take"});
    return s_token (session);
}

//  Expects the core to answer with the given error code.

static void
s_refused (uint32_t session, const char *code)
{
    const rig_said_t *said = rig_hear (s_rig, session, STP_ERROR);
    cr_assert (said, "not refused as %s", code);
    cr_assert_str_eq (said->body, code);
}

//  Advances the time while only the given session sends heartbeats.

static void
s_pass (uint32_t session, int64_t span_ms)
{
    for (int64_t passed = 0; passed < span_ms; passed += 500) {
        rig_pass (s_rig, 500);
        rig_beat (s_rig, session);
    }
}

Test (core_lock, the_next_in_line_has_it_when_the_holder_lets_go)
{
    uint32_t eve = rig_open (s_rig);
    uint64_t first = s_take (s_ann);
    cr_assert (first);
    cr_assert_eq (s_take (s_bob), 0);
    cr_assert_eq (s_take (eve), 0);
    s_say (s_ann, (s_ask_t){.what = "release", .token = first});
    cr_assert (rig_hear (s_rig, s_ann, STP_ACCEPTED));
    uint64_t second = s_token (s_bob);
    cr_assert_gt (second, first);
    cr_assert_eq (s_token (eve), 0);
    s_say (s_bob, (s_ask_t){.what = "release", .token = second});
    cr_assert_gt (s_token (eve), second);
}

Test (core_lock, a_token_is_told_when_it_is_durable)
{
    s_rig->keeps_up = false;
    cr_assert_eq (s_take (s_ann), 0);
    rig_seal (s_rig);
    cr_assert_eq (s_token (s_ann), 0);
    rig_commit (s_rig, s_rig->sealed);
    cr_assert (s_token (s_ann));
}

Test (core_lock, who_asks_again_is_told_the_same_token)
{
    uint64_t token = s_take (s_ann);
    cr_assert_eq (s_take (s_ann), token);
    s_say (s_ann, (s_ask_t){.at_once = true});
    cr_assert_eq (s_token (s_ann), token);
}

Test (core_lock, a_holder_that_was_lost_has_its_place_for_the_delay)
{
    uint64_t token = s_take (s_ann);
    cr_assert_eq (s_take (s_bob), 0);
    s_pass (s_bob, 3000 + DELAY_MS - 500);
    cr_assert_eq (s_token (s_bob), 0);
    s_pass (s_bob, 1000);
    cr_assert_gt (s_token (s_bob), token);
}

Test (core_lock, a_holder_that_leaves_by_its_own_word_frees_the_lock_at_once)
{
    s_take (s_ann);
    s_take (s_bob);
    rig_begin (s_rig, STP_BYE);
    rig_send (s_rig, s_ann);
    rig_turn (s_rig);
    cr_assert (s_token (s_bob));
}

Test (core_lock, who_leaves_the_line_is_passed_over)
{
    uint32_t eve = rig_open (s_rig);
    uint64_t token = s_take (s_ann);
    s_take (s_bob);
    s_take (eve);
    s_say (s_bob, (s_ask_t){.what = "release"});
    cr_assert (rig_hear (s_rig, s_bob, STP_ACCEPTED));
    s_say (s_ann, (s_ask_t){.what = "release", .token = token});
    cr_assert (s_token (eve));
    cr_assert_eq (s_token (s_bob), 0);
}

Test (core_lock, a_crash_leaves_the_lock_with_a_holder_that_names_its_token_in_time)
{
    uint64_t token = s_take (s_ann);
    rig_crash (s_rig, s_rig->sealed);
    s_join ();
    cr_assert_eq (s_take (s_bob), 0);
    s_say (s_ann, (s_ask_t){.what = "keep", .token = token});
    for (int beat = 0; beat < 20; beat++) {
        rig_pass (s_rig, 500);
        rig_beat (s_rig, s_ann);
        rig_beat (s_rig, s_bob);
    }
    cr_assert_eq (s_token (s_bob), 0);
    s_say (s_ann, (s_ask_t){.what = "release", .token = token});
    cr_assert (rig_hear (s_rig, s_ann, STP_ACCEPTED));
    cr_assert_gt (s_token (s_bob), token);
}

Test (core_lock, who_does_not_come_back_after_a_crash_is_waited_for_and_then_lost)
{
    uint64_t token = s_take (s_ann);
    rig_crash (s_rig, s_rig->sealed);
    s_join ();
    cr_assert_eq (s_take (s_bob), 0);
    s_pass (s_bob, 3000 + DELAY_MS - 500);
    cr_assert_eq (s_token (s_bob), 0);
    s_pass (s_bob, 1000);
    cr_assert_gt (s_token (s_bob), token);
    s_say (s_bob, (s_ask_t){.what = "keep", .token = token});
    s_refused (s_bob, "stale");
}

Test (core_lock, a_delay_outlives_a_crash)
{
    s_take (s_ann);
    s_take (s_bob);
    s_pass (s_bob, 3500);
    rig_crash (s_rig, s_rig->sealed);
    s_join ();
    cr_assert_eq (s_take (s_bob), 0);
    s_pass (s_bob, DELAY_MS - 1000);
    cr_assert_eq (s_token (s_bob), 0);
    s_pass (s_bob, 1000);
    cr_assert (s_token (s_bob));
}

Test (core_lock, a_stale_token_lets_nothing_go)
{
    uint64_t old = s_take (s_ann);
    s_say (s_ann, (s_ask_t){.what = "release", .token = old});
    rig_deaf (s_rig);
    uint64_t token = s_take (s_ann);
    cr_assert_gt (token, old);
    s_say (s_ann, (s_ask_t){.what = "release", .token = old});
    cr_assert (rig_hear (s_rig, s_ann, STP_ACCEPTED));
    s_say (s_ann, (s_ask_t){.what = "release", .token = token + 1});
    s_refused (s_ann, "stale");
    s_say (s_bob, (s_ask_t){.what = "release", .token = token});
    s_refused (s_bob, "stale");
    s_say (s_bob, (s_ask_t){.at_once = true});
    s_refused (s_bob, "held");
}

//  The broker's answer to the release of a lock was lost in a crash. When the client
//  repeats the release, the broker must not report the lock as lost.

Test (core_lock, who_lets_go_again_after_a_crash_has_lost_nothing)
{
    uint64_t released = s_take (s_ann);
    s_say (s_ann, (s_ask_t){.what = "release", .token = released});
    uint64_t broken = s_take (s_bob);
    s_say (s_ann, (s_ask_t){.what = "break"});
    rig_crash (s_rig, s_rig->sealed);
    s_join ();
    s_say (s_ann, (s_ask_t){.what = "release", .token = released});
    cr_assert (rig_hear (s_rig, s_ann, STP_ACCEPTED));
    s_pass (s_ann, 3500);
    s_say (s_ann, (s_ask_t){.what = "release", .token = broken});
    s_refused (s_ann, "stale");
}

Test (core_lock, a_holder_that_keeps_it_is_told_when_it_is_broken)
{
    uint64_t token = s_take (s_ann);
    s_say (s_ann, (s_ask_t){.what = "keep", .token = token});
    cr_assert_not (rig_hear (s_rig, s_ann, STP_ERROR));
    s_say (s_bob, (s_ask_t){.what = "break", .token = token + 1});
    s_refused (s_bob, "unknown");
    s_say (s_bob, (s_ask_t){.what = "break", .token = token});
    s_refused (s_ann, "stale");
    const rig_said_t *said = rig_hear (s_rig, s_bob, STP_ACCEPTED);
    cr_assert (said);
    cr_assert_eq (said->reply.count, 1);
    cr_assert_gt (s_take (s_bob), token);
}

//  Lets a worker start task 1, and returns the fence of this attempt.

static uint64_t
s_attempt (void)
{
    uint32_t worker = rig_worker (s_rig, 9, 1);
    rig_push (s_rig, s_bob, "bread", 1, 1, "rye");
    rig_turn (s_rig);
    uint64_t fence = rig_given (s_rig, worker, 1);
    rig_deaf (s_rig);
    return fence;
}

Test (core_lock, one_for_an_attempt_ends_with_it)
{
    uint64_t fence = s_attempt ();
    s_say (s_ann, (s_ask_t){.task = 1, .fence = fence});
    uint64_t token = s_token (s_ann);
    cr_assert (token);
    s_say (s_ann, (s_ask_t){.what = "keep", .token = token});
    cr_assert_eq (s_take (s_bob), 0);
    rig_deaf (s_rig);
    rig_ask (s_rig, s_bob, STP_CANCEL, "i", 1, 0, 0);
    rig_turn (s_rig);
    s_refused (s_ann, "stale");
    rig_deaf (s_rig);
    s_pass (s_bob, 2000);
    rig_beat (s_rig, s_ann);
    s_pass (s_bob, DELAY_MS - 3000);
    cr_assert_eq (s_token (s_bob), 0);
    s_say (s_ann, (s_ask_t){.what = "release", .token = token});
    s_refused (s_ann, "stale");
    cr_assert_gt (s_token (s_bob), token);
}

Test (core_lock, one_for_an_attempt_that_has_ended_is_not_to_be_had)
{
    uint64_t fence = s_attempt ();
    s_say (s_ann, (s_ask_t){.task = 1, .fence = fence + 1});
    s_refused (s_ann, "stale");
    cr_assert_eq (s_rig->core->locks.lockers.count, 0);
}

Test (core_lock, one_for_an_attempt_ends_with_it_behind_a_crash_too)
{
    s_say (s_ann, (s_ask_t){.task = 1, .fence = s_attempt ()});
    uint64_t token = s_token (s_ann);
    rig_crash (s_rig, s_rig->sealed);
    s_join ();
    s_say (s_ann, (s_ask_t){.what = "keep", .token = token});
    rig_deaf (s_rig);
    s_pass (s_ann, 2000);
    cr_assert_not (rig_hear (s_rig, s_ann, STP_ERROR));
    s_pass (s_ann, 1500);
    s_refused (s_ann, "stale");
}

Test (core_lock, as_many_hold_it_as_all_of_them_say)
{
    uint32_t eve = rig_open (s_rig);
    s_say (s_ann, (s_ask_t){.count = 2});
    s_say (s_bob, (s_ask_t){.count = 3});
    s_refused (s_bob, "invalid");
    s_say (s_bob, (s_ask_t){.count = 2});
    s_say (eve, (s_ask_t){.count = 2});
    cr_assert (s_token (s_ann));
    cr_assert (s_token (s_bob));
    cr_assert_eq (s_token (eve), 0);
}

Test (core_lock, there_are_as_many_as_the_limit_allows)
{
    rig_destroy (&s_rig);
    state_limits_t limits = rig_limits ();
    limits.locks = 1;
    s_rig = rig_new (&limits);
    s_join ();
    cr_assert (s_take (s_ann));
    s_say (s_bob, (s_ask_t){.name = "dock"});
    const rig_said_t *said = rig_hear (s_rig, s_bob, STP_FULL);
    cr_assert (said);
    cr_assert (strstr (said->body, "limits/locks"));
}

Test (core_lock, what_is_not_to_be_had_is_refused)
{
    static const s_ask_t asks [] = {{.name = ".crane"},
                                    {.what = "lend"},
                                    {.count = STINT_LOCK_HOLDERS_MAX + 1},
                                    {.delay = STINT_LOCK_DELAY_MAX + 1}};
    for (size_t at = 0; at < sizeof asks / sizeof asks [0]; at++) {
        s_say (s_ann, asks [at]);
        s_refused (s_ann, "invalid");
    }
    cr_assert_eq (s_rig->core->locks.lockers.count, 0);
}

Test (core_lock, holders_survive_what_is_copied_forward)
{
    uint64_t token = s_take (s_ann);
    uint64_t block = s_rig->sealed;
    s_rig->slack = 0;
    journal_set_slack (core_journal (s_rig->core), 0);
    for (uint64_t count = 1; count < 100 && s_rig->trimmed < block; count++)
        rig_set (s_rig, s_bob, "bread", "backoff", count);
    cr_assert_geq (s_rig->trimmed, block);
    rig_crash (s_rig, s_rig->sealed);
    s_join ();
    rig_deaf (s_rig);
    cr_assert_eq (s_take (s_ann), token);
}

//  Changes the value that is stored with the lock "crane". Returns true if the core has
//  accepted the change.

static bool
s_put (uint64_t token, const char *value)
{
    rig_begin (s_rig, STP_LOCK);
    rig_number (s_rig, 'r', 8);
    rig_text (s_rig, 'o', "put");
    rig_text (s_rig, 'n', "crane");
    rig_number (s_rig, 'i', token);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "value");
    stint_write_text (&s_rig->header, value);
    rig_deaf (s_rig);
    rig_send (s_rig, s_bob);
    rig_turn (s_rig);
    return rig_hear (s_rig, s_bob, STP_ACCEPTED) != NULL;
}

static const char *
s_value (void)
{
    const locks_t *locks = &s_rig->core->locks;
    return (const char *) locks->locks.pool [locks_find (locks, stint_bytes_of ("crane"))]
        .value;
}

Test (core_lock, only_who_holds_it_writes_its_value_which_stays)
{
    uint64_t old = s_take (s_ann);
    cr_assert (s_put (old, "at ann's"));
    s_say (s_ann, (s_ask_t){.what = "release", .token = old});
    cr_assert_not (s_put (old, "at nobody's"));
    cr_assert_str_eq (s_value (), "at ann's");
    uint64_t token = s_take (s_ann);
    cr_assert_not (s_put (old, "at ann's of before"));
    cr_assert (s_put (token, "here it is"));
    rig_crash (s_rig, s_rig->sealed);
    s_join ();
    cr_assert_str_eq (s_value (), "here it is");
    cr_assert (s_put (token, ""));
    s_say (s_ann, (s_ask_t){.what = "release", .token = token});
    cr_assert_eq (s_rig->core->locks.locks.count, 0);
}

Test (core_lock, who_was_lost_writes_nothing_in_its_delay)
{
    uint64_t token = s_take (s_ann);
    s_take (s_bob);
    s_pass (s_bob, 3500);
    cr_assert_not (s_put (token, "still here"));
    cr_assert_eq (s_rig->core->locks.values.count, 0);
}

Test (core_lock, a_value_has_a_bound)
{
    char long_one [STINT_LOCK_VALUE_MAX + 2];
    uint64_t token = s_take (s_ann);
    memset (long_one, 'x', sizeof long_one);
    long_one [STINT_LOCK_VALUE_MAX + 1] = 0;
    cr_assert_not (s_put (token, long_one));
    cr_assert (s_put (token, long_one + 1));
}

Test (core_lock, values_survive_what_is_copied_forward)
{
    cr_assert (s_put (s_take (s_ann), "gone north"));
    uint64_t block = s_rig->sealed;
    s_rig->slack = 0;
    journal_set_slack (core_journal (s_rig->core), 0);
    for (uint64_t count = 1; count < 100 && s_rig->trimmed < block; count++)
        rig_set (s_rig, s_bob, "bread", "backoff", count);
    cr_assert_geq (s_rig->trimmed, block);
    rig_crash (s_rig, s_rig->sealed);
    cr_assert_str_eq (s_value (), "gone north");
    s_join ();
}

//  ---------------------------------------------------------------------------------
//  Recovery

static const char *
s_replay (record_lock_t record)
{
    record.head.block = s_rig->sealed;
    const char *fault = apply_check (s_rig->core, &record.head);
    return fault ? fault : apply_record (s_rig->core, &record.head);
}

Test (core_lock, recovery_refuses_what_no_lock_of_ours_says)
{
    uint64_t token = s_take (s_ann);
    record_lock_t good = RECORD (LOCK, .name = stint_bytes_of ("dock"), .client = 5);
    good.most = 1;
    good.token = token + 1;
    record_lock_t bad [9];
    for (size_t at = 0; at < 9; at++)
        bad [at] = good;
    bad [0].name = stint_bytes_of ("-");
    bad [1].token = 0;
    bad [2].token = (uint64_t) 99 << 40;
    bad [3].most = 0;
    bad [4].most = STINT_LOCK_HOLDERS_MAX + 1;
    bad [5].delay = STINT_LOCK_DELAY_MAX + 1;
    bad [6].by = stint_bytes_of ("\n");
    bad [7].client = 0;
    bad [8].name = stint_bytes_of ("crane");
    for (size_t at = 0; at < 9; at++)
        cr_assert (s_replay (bad [at]), "record %zu was taken", at);
    bad [8].token = token;
    bad [8].until = 5;
    cr_assert_not (s_replay (bad [8]));
    bad [8].until = 6;
    cr_assert (s_replay (bad [8]));
}

//  When old journal blocks are deleted, their records are copied to the end of the
//  journal, and are then replayed after newer records.

Test (core_lock, who_was_lost_is_known_though_it_has_another_place_since)
{
    uint64_t token = s_take (s_ann);
    record_lock_t lost = RECORD (LOCK, .name = stint_bytes_of ("dock"), .client = 5);
    lost.most = 2;
    lost.token = token + 1;
    record_lock_t back = lost;
    back.token = token + 2;
    lost.until = 5;
    cr_assert_not (s_replay (back));
    cr_assert_not (s_replay (lost));
    const locks_t *locks = &s_rig->core->locks;
    uint32_t lock = locks_find (locks, lost.name);
    cr_assert_eq (locks->locks.pool [lock].holders.count, 2);
    cr_assert_eq (locks->lockers.pool [locks_locker (locks, lock, 5)].token, token + 2);
}
