//  test_core_lock_lease: a timed holder has its lock for a lease, whatever its session does
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/apply.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

#define LEASE_MS 20000  //  Much longer than the time-out of a session

static rig_t *s_rig;
static right_t s_ann = {.name = "ann", .groups = {"*"}};
static right_t s_bob = {.name = "bob", .groups = {"*"}};

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_lock_lease, .init = s_begin, .fini = s_end);

//  The fields of a LOCK message, and the key of its sender.

typedef struct {
    const char *what;
    uint64_t owner;
    uint64_t token;
    uint64_t lease_ms;
    uint64_t count;
    right_t *key;
} s_ask_t;

//  Sends a message over a new session, which it returns. The second turn starts the leases
//  that have become durable.

static uint32_t
s_send (s_ask_t ask)
{
    uint32_t session = core_open (s_rig->core, s_rig->now, ask.key);
    s_rig->peers [session]++;
    rig_begin (s_rig, STP_LOCK);
    rig_number (s_rig, 'r', 7);
    rig_text (s_rig, 'o', ask.what);
    rig_text (s_rig, 'n', "crane");
    rig_number (s_rig, 'w', ask.owner);
    rig_number (s_rig, 'i', ask.token);
    rig_number (s_rig, 'd', ask.lease_ms);
    rig_number (s_rig, 'c', ask.count);
    rig_deaf (s_rig);
    rig_send (s_rig, session);
    rig_turn (s_rig);
    rig_turn (s_rig);
    return session;
}

//  Returns the code of the error that answers a message, or "accepted", or "".

static const char *
s_answer (s_ask_t ask)
{
    uint32_t session = s_send (ask);
    const rig_said_t *said = rig_hear (s_rig, session, STP_ERROR);
    return said ? said->body : rig_hear (s_rig, session, STP_ACCEPTED) ? "accepted" : "";
}

static uint64_t
s_token (uint32_t session)
{
    const rig_said_t *said = rig_hear (s_rig, session, STP_ACCEPTED);
    return said ? said->reply.id : 0;
}

static uint64_t
s_lease (uint64_t owner, right_t *key)
{
    return s_token (s_send ((s_ask_t){"lease", owner, .lease_ms = LEASE_MS, .key = key}));
}

static const char *
s_change (const char *what, uint64_t token, right_t *key)
{
    return s_answer ((s_ask_t){what, .token = token, .key = key});
}

//  Expects the only holder to lose the lock after exactly this time.

static void
s_ends_in (int64_t span_ms)
{
    rig_pass (s_rig, span_ms - 1);
    cr_assert_eq (s_rig->core->locks.kept.count, 1);
    cr_assert_eq (core_deadline (s_rig->core), s_rig->now + 1);
    rig_pass (s_rig, 1);
    cr_assert_eq (s_rig->core->locks.kept.count, 0);
}

static void
s_restart (void)
{
    rig_crash (s_rig, s_rig->sealed);
    rig_turn (s_rig);
}

Test (core_lock_lease, a_lock_outlasts_the_session_and_ends_with_the_lease)
{
    uint32_t session = s_send ((s_ask_t){"lease", 1, .lease_ms = LEASE_MS});
    uint64_t token = s_token (session);
    rig_begin (s_rig, STP_BYE);
    rig_send (s_rig, session);
    s_ends_in (LEASE_MS);
    cr_assert_str_eq (s_change ("renew", token, NULL), "stale");
    cr_assert_str_eq (s_change ("release", token, NULL), "stale");
    cr_assert_gt (s_lease (2, NULL), token);
}

Test (core_lock_lease, a_renewal_and_a_repeated_request_give_a_whole_lease)
{
    uint64_t token = s_lease (1, NULL);
    rig_pass (s_rig, LEASE_MS - 1);
    cr_assert_str_eq (s_change ("renew", token, NULL), "accepted");
    rig_pass (s_rig, LEASE_MS - 1);
    cr_assert_eq (s_lease (1, NULL), token);
    s_ends_in (LEASE_MS);
}

Test (core_lock_lease, a_renewal_is_confirmed_and_counted_when_it_is_durable)
{
    uint64_t token = s_lease (1, NULL);
    s_rig->keeps_up = false;
    cr_assert_str_eq (s_change ("renew", token, NULL), "");
    rig_pass (s_rig, (int64_t) 2 * LEASE_MS);
    s_rig->keeps_up = true;
    rig_turn (s_rig);
    rig_turn (s_rig);
    s_ends_in (LEASE_MS);
}

Test (core_lock_lease, only_the_key_that_took_a_lock_renews_and_releases_it)
{
    uint64_t token = s_lease (1, &s_ann);
    s_restart ();
    cr_assert_str_eq (s_change ("renew", token, &s_bob), "stale");
    cr_assert_str_eq (s_change ("release", token, &s_bob), "stale");
    cr_assert_str_eq (s_change ("release", token, NULL), "stale");
    cr_assert_str_eq (s_change ("renew", token, &s_ann), "accepted");
    cr_assert_str_eq (s_change ("release", token, &s_ann), "accepted");
    cr_assert_eq (s_rig->core->locks.lockers.count, 0);
}

Test (core_lock_lease, a_revoked_key_keeps_the_lease_that_it_was_told)
{
    uint64_t token = s_lease (1, &s_ann);
    s_ann.refused = "the key was revoked";
    s_ann.changed = true;
    core_rights_changed (s_rig->core);
    rig_pass (s_rig, 1000);
    cr_assert_str_eq (s_change ("renew", token, &s_ann), "denied");
    s_ends_in (LEASE_MS - 1000);
}

Test (core_lock_lease, the_token_alone_does_not_change_the_lock_of_a_session)
{
    uint64_t token = s_token (s_send ((s_ask_t){"take", .owner = 1}));
    cr_assert_str_eq (s_change ("renew", token, NULL), "stale");
    cr_assert_str_eq (s_change ("release", token, NULL), "stale");
    cr_assert_str_eq (s_answer ((s_ask_t){"lease", 1, .lease_ms = 5}), "invalid");
    cr_assert_eq (s_rig->core->locks.kept.count, 1);
}

Test (core_lock_lease, a_restart_gives_a_whole_lease_and_compaction_gives_none)
{
    s_lease (1, NULL);
    uint64_t block = s_rig->sealed;
    rig_pass (s_rig, LEASE_MS - 1);
    s_restart ();
    rig_pass (s_rig, 1000);
    s_rig->slack = 0;
    journal_set_slack (core_journal (s_rig->core), 0);
    uint32_t session = rig_open (s_rig);
    for (uint64_t count = 1; count < 100 && s_rig->trimmed < block; count++)
        rig_set (s_rig, session, "bread", "backoff", count);
    cr_assert_geq (s_rig->trimmed, block);
    s_ends_in (LEASE_MS - 1000);
}

Test (core_lock_lease, a_restart_tells_a_repeated_release_from_a_late_one)
{
    uint64_t expired = s_lease (1, NULL);
    s_ends_in (LEASE_MS);
    uint64_t released = s_lease (2, NULL);
    cr_assert_str_eq (s_change ("release", released, NULL), "accepted");
    s_restart ();
    cr_assert_str_eq (s_change ("release", released, NULL), "accepted");
    cr_assert_str_eq (s_change ("renew", released, NULL), "stale");
    cr_assert_str_eq (s_change ("release", expired, NULL), "stale");
}

Test (core_lock_lease, timed_holders_share_the_places_and_the_queue_with_others)
{
    uint64_t first = s_token (s_send ((s_ask_t){"lease", 1, .lease_ms = 100, .count = 2}));
    cr_assert (s_token (s_send ((s_ask_t){"take", 2, .count = 2})));
    uint32_t gone = s_send ((s_ask_t){"lease", 3, .lease_ms = 100, .count = 2});
    uint32_t next = s_send ((s_ask_t){"lease", 4, .lease_ms = 100, .count = 2});
    core_cut_off (s_rig->core, s_rig->now, gone);
    rig_pass (s_rig, 99);
    cr_assert_eq (s_token (next), 0);
    rig_pass (s_rig, 1);
    cr_assert_gt (s_token (next), first);
    cr_assert_eq (s_rig->core->locks.lockers.count, 2);
}

Test (core_lock_lease, a_client_that_missed_its_token_releases_by_its_number)
{
    uint64_t token = s_lease (1, NULL);
    cr_assert_str_eq (s_answer ((s_ask_t){"keep", 1, .token = token}), "invalid");
    cr_assert_str_eq (s_answer ((s_ask_t){"release", .owner = 1}), "accepted");
    cr_assert_eq (s_rig->core->locks.lockers.count, 0);
}

Test (core_lock_lease, a_lease_has_bounds_and_waits_for_the_upgrade_of_a_cluster)
{
    cr_assert_str_eq (s_answer ((s_ask_t){"lease", .owner = 1}), "invalid");
    cr_assert_str_eq (
        s_answer ((s_ask_t){"lease", 1, .lease_ms = STINT_LOCK_DELAY_MAX + 1}), "invalid");
    core_tell_records (s_rig->core, RECORD_ACCESS, "tcp://old:5571");
    uint32_t session = s_send ((s_ask_t){"lease", 1, .lease_ms = LEASE_MS});
    const rig_said_t *said = rig_hear (s_rig, session, STP_FULL);
    cr_assert (said && strstr (said->body, "tcp://old:5571 is too old"));
    cr_assert (s_token (s_send ((s_ask_t){"take", .owner = 2})));
}

Test (core_lock_lease, a_holder_that_an_older_version_has_lost_keeps_its_place)
{
    s_lease (1, &s_ann);
    record_lock_t record = RECORD (LOCK);
    locks_describe (&s_rig->core->locks, s_rig->core->locks.kept.head, &record);
    record.until = s_rig->now + 500;
    cr_assert (apply_check (s_rig->core, &record.head), "a timed holder is never lost");
    record.timed = record.owner.size = 0;
    apply_now (s_rig->core, &record.head);
    rig_turn (s_rig);
    s_restart ();
    s_ends_in (record.until - s_rig->now);
}
