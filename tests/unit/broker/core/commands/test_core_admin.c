//  test_core_admin: draining workers, and questions about the cluster
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_admin, .init = s_begin, .fini = s_end);

static uint32_t
s_worker (uint64_t number, const char *name, uint64_t credit)
{
    uint32_t session = rig_open (s_rig);
    rig_begin_ready (s_rig, number, "bread", credit);
    rig_text (s_rig, 'n', name);
    rig_send (s_rig, session);
    rig_turn (s_rig);
    return session;
}

//  Drains workers. Returns their number; 0 if the broker knows none.

static uint64_t
s_drain (const char *name, uint64_t number)
{
    rig_begin (s_rig, STP_WORKER);
    rig_number (s_rig, 'r', 7);
    rig_text (s_rig, 'o', "drain");
    rig_text (s_rig, 'n', name);
    rig_number (s_rig, 'w', number);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, 0);
    cr_assert (said);
    if (said->reply.command == STP_ACCEPTED)
        return said->reply.count;
    cr_assert_eq (said->reply.command, STP_ERROR);
    cr_assert_str_eq (said->body, "unknown");
    return 0;
}

Test (core_admin, a_worker_that_drains_is_given_nothing_and_its_results_count)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    rig_hear (s_rig, s_client, 0);
    uint32_t worker = s_worker (5, "beta/1", 4);
    uint64_t fence = rig_given (s_rig, worker, 1);
    cr_assert_eq (s_drain ("", 5), 1);
    cr_assert (rig_hear (s_rig, worker, STP_DRAIN));
    rig_push (s_rig, s_client, "bread", 2, 3, "flour");
    rig_given_nothing (s_rig, worker);
    uint32_t other = s_worker (6, "beta/2", 4);
    rig_given (s_rig, other, 2);
    rig_result (s_rig, worker, 1, fence, 0, "a loaf", 0);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DONE);
    rig_given_nothing (s_rig, worker);
    cr_assert_eq (core_totals (s_rig->core).workers, 1);
}

Test (core_admin, all_workers_of_a_name_are_told_and_each_of_them_once)
{
    uint32_t one = s_worker (5, "beta", 4), other = s_worker (6, "beta", 4);
    uint32_t third = s_worker (7, "gamma", 4);
    rig_deaf (s_rig);
    cr_assert_eq (s_drain ("beta", 0), 2);
    cr_assert (rig_hear (s_rig, one, STP_DRAIN));
    cr_assert (rig_hear (s_rig, other, STP_DRAIN));
    cr_assert_not (rig_hear (s_rig, third, STP_DRAIN));
    cr_assert_eq (s_drain ("beta", 7), 3);
    cr_assert (rig_hear (s_rig, third, STP_DRAIN));
    cr_assert_not (rig_hear (s_rig, one, STP_DRAIN));
}

Test (core_admin, who_is_not_there_is_unknown)
{
    s_worker (5, "", 4);
    cr_assert_eq (s_drain ("beta", 0), 0);
    cr_assert_eq (s_drain ("", 0), 0);
    cr_assert_eq (s_drain ("", 6), 0);
    rig_ask (s_rig, s_client, STP_WORKER, "", 0, 0, 0);
    cr_assert (rig_hear (s_rig, s_client, STP_ERROR));
}

Test (core_admin, a_worker_that_comes_back_before_it_has_left_is_told_again)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    rig_hear (s_rig, s_client, 0);
    uint32_t worker = s_worker (5, "beta/1", 4);
    uint64_t fence = rig_given (s_rig, worker, 1);
    cr_assert_eq (s_drain ("beta/1", 0), 1);
    cr_assert (rig_hear (s_rig, worker, STP_DRAIN));
    uint32_t again = rig_open (s_rig);
    rig_claim (s_rig, again, 5, "bread", 4, 1, fence);
    cr_assert (rig_hear (s_rig, again, STP_DRAIN));
    rig_push (s_rig, s_client, "bread", 2, 1, "flour");
    rig_given_nothing (s_rig, again);

    //  After it has left, a new worker with the same number is not drained
    rig_begin (s_rig, STP_BYE);
    rig_send (s_rig, again);
    rig_turn (s_rig);
    worker = s_worker (5, "beta/1", 1);
    cr_assert_not (rig_hear (s_rig, worker, STP_DRAIN));
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_RUNNING);
}

//  ---------------------------------------------------------------------------------
//  The cluster

//  Asks for a handover. Returns "" when it was accepted, otherwise the code of the error.

static const char *
s_hand_over (const char *operation)
{
    rig_begin (s_rig, STP_CLUSTER);
    rig_number (s_rig, 'r', 7);
    rig_text (s_rig, 'o', operation);
    rig_text (s_rig, 'n',
              "tcp://a-machine-with-a-name-longer-than-any-group.example.org:5571");
    rig_send (s_rig, s_client);
    const rig_said_t *said = rig_hear (s_rig, s_client, 0);
    cr_assert (said);
    return said->reply.command == STP_ACCEPTED ? "" : said->body;
}

static const char *
s_veto (void *reason, const stint_message_t *message)
{
    cr_assert_eq (message->command, STP_CLUSTER);
    return reason;
}

Test (core_admin, a_handover_needs_a_cluster_and_a_broker_that_can_lead)
{
    static char reason [] = "it does not run";
    cr_assert_str_eq (s_hand_over ("handover"), "invalid");
    core_set_veto (s_rig->core, s_veto, reason);
    cr_assert_str_eq (s_hand_over ("handover"), "invalid");
    core_set_veto (s_rig->core, s_veto, NULL);
    cr_assert_str_eq (s_hand_over ("handover"), "");
    cr_assert_str_eq (s_hand_over ("other"), "invalid");
}

Test (core_admin, an_older_broker_of_the_cluster_meets_no_record_that_it_cannot_read)
{
    core_tell_records (s_rig->core, RECORD_TIMETABLE_GONE, "tcp://old:5571");
    rig_begin (s_rig, STP_SCHEDULE);
    rig_number (s_rig, 'r', 9);
    rig_text (s_rig, 'o', "remove");
    rig_text (s_rig, 'n', "nightly");
    rig_send (s_rig, s_client);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ERROR);
    cr_assert (said);
    cr_assert_str_eq (said->body, "invalid");
    cr_assert_not_null (strstr (s_rig->core->words.text, "tcp://old:5571"));
    //  Other commands go on, and all do after the upgrade
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
    core_tell_records (s_rig->core, RECORD_NEWEST, "tcp://old:5571");
    rig_begin (s_rig, STP_SCHEDULE);
    rig_number (s_rig, 'r', 10);
    rig_text (s_rig, 'o', "remove");
    rig_text (s_rig, 'n', "nightly");
    rig_send (s_rig, s_client);
    said = rig_hear (s_rig, s_client, STP_ERROR);
    cr_assert (said);
    cr_assert_str_eq (said->body, "unknown");
}

static const rig_said_t *
s_query (const char *what)
{
    rig_begin (s_rig, STP_QUERY);
    rig_number (s_rig, 'r', 8);
    rig_text (s_rig, 'o', what);
    rig_send (s_rig, s_client);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_STATE);
    cr_assert (said);
    return said;
}

Test (core_admin, a_query_returns_the_description_of_the_cluster_or_no_members)
{
    static const uint8_t none [] = "\x81\xa7members\x90";
    static const uint8_t map [] = "\x81\xa6leader\xa1z";
    const rig_said_t *said = s_query ("cluster");
    cr_assert_eq (said->size, sizeof none - 1);
    cr_assert_eq (memcmp (said->body, none, said->size), 0);
    said = s_query ("status");
    cr_assert_null (memmem (said->body, said->size, "cluster", 7));
    core_tell_cluster (s_rig->core, (stint_bytes_t){map, sizeof map - 1});
    said = s_query ("cluster");
    cr_assert_eq (said->size, sizeof map - 1);
    cr_assert_eq (memcmp (said->body, map, said->size), 0);
    said = s_query ("status");
    cr_assert (
        stint_pack_valid ((stint_bytes_t){(const uint8_t *) said->body, said->size}, 1000));
    cr_assert (memmem (said->body, said->size,
                       "\xa7"
                       "cluster"
                       "\x81\xa6leader",
                       16));
}
