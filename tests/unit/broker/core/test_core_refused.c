//  test_core_refused: a refused message changes nothing
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint64_t s_digest;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.groups = 2;
    limits.batches = 1;
    s_rig = rig_new (&limits);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_refused, .init = s_begin, .fini = s_end);

//  Records a digest of the core's durable state before the next message.

static void
s_note (void)
{
    rig_deaf (s_rig);
    s_digest = core_digest (s_rig->core);
}

//  Expects that the core has refused the last message with the given error code, and that
//  its durable state has not changed since s_note.

static void
s_expect_refused (uint32_t session, stp_command_t command)
{
    cr_expect_eq (core_digest (s_rig->core), s_digest, "something has changed");
    cr_expect (rig_hear (s_rig, session, command), "it was not refused");
}

static void
s_ready (uint32_t session, const char *const *groups, uint32_t count, const char *offers)
{
    rig_begin (s_rig, STP_READY);
    rig_number (s_rig, 'r', 1);
    rig_number (s_rig, 'w', 5);
    rig_number (s_rig, 'c', 1);
    rig_groups (s_rig, groups, count);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "offers");
    stint_write_text (&s_rig->header, offers);
    rig_send (s_rig, session);
}

Test (core_refused, a_worker_that_serves_too_many_groups_makes_none)
{
    static const char *const groups [] = {"bread", "cheese", "dates"};
    uint32_t session = rig_open (s_rig);
    s_note ();
    s_ready (session, groups, 3, "");
    s_expect_refused (session, STP_ERROR);
    s_ready (session, groups, 2, "");
    cr_expect (rig_hear (s_rig, session, STP_ACCEPTED));
}

Test (core_refused, a_group_that_is_named_twice_is_one)
{
    static const char *const groups [] = {"bread", "cheese", "bread", "cheese"};
    uint32_t session = rig_open (s_rig);
    s_ready (session, groups, 4, "");
    cr_expect (rig_hear (s_rig, session, STP_ACCEPTED));
}

Test (core_refused, a_worker_with_malformed_offers_serves_nothing)
{
    static const char *const groups [] = {"bread"};
    uint32_t session = rig_open (s_rig);
    s_note ();
    s_ready (session, groups, 1, "gpu==");
    s_expect_refused (session, STP_ERROR);
}

Test (core_refused, results_before_a_malformed_one_are_not_recorded)
{
    uint32_t client = rig_open (s_rig);
    rig_push (s_rig, client, "bread", 1, 2, "flour");
    uint32_t worker = rig_worker (s_rig, 5, 2);
    uint64_t fence = rig_given (s_rig, worker, 1);
    rig_given (s_rig, worker, 2);
    s_note ();
    rig_begin (s_rig, STP_RESULT);
    rig_number (s_rig, 'r', 9);
    rig_list (s_rig);
    rig_item (s_rig, STP_RESULT, &(stint_item_t){.id = 1, .fence = fence});
    rig_item (s_rig, STP_RESULT,
              &(stint_item_t){.id = 2, .fence = fence + 1, .verdict = 9});
    rig_send (s_rig, worker);
    s_expect_refused (worker, STP_ERROR);
    rig_result (s_rig, worker, 1, fence, 0, "loaf", 0);
    cr_expect_eq (rig_task (s_rig, 1)->state, STINT_DONE);
}

Test (core_refused, a_batch_without_room_makes_no_group)
{
    uint32_t client = rig_open (s_rig);
    for (uint64_t index = 0; index < 2; index++) {
        if (index > 0)
            s_note ();
        rig_begin (s_rig, STP_BATCH);
        rig_number (s_rig, 'r', 1);
        rig_text (s_rig, 'g', index > 0 ? "cheese" : "bread");
        rig_text (s_rig, 'n', "list");
        rig_send (s_rig, client);
        if (index == 0)  //  Prevents its eviction
            rig_ask (s_rig, client, STP_COLLECT, "bkc", 1, 0, 5);
    }
    s_expect_refused (client, STP_FULL);
}

Test (core_refused, a_push_whose_second_task_is_refused_makes_no_group)
{
    uint32_t client = rig_open (s_rig);
    s_note ();
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "cheese");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', 1);
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("milk")});
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.delay = RECORD_SPAN_MAX + 1});
    rig_send (s_rig, client);
    s_expect_refused (client, STP_ERROR);
    rig_push (s_rig, client, "cheese", 1, 1, "milk");
    cr_expect (rig_hear (s_rig, client, STP_ACCEPTED));
}
