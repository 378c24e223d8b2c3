//  test_alert_table: alerts for full tables, at a broker with a simulated clock
//  SPDX-License-Identifier: MPL-2.0
//
//  e2e_full_tables.sh tests the tables whose remedy is a command.

#include "client/shared/alerts/alert_fold.h"
#include "client/shared/alerts/alert_table.h"
#include "client/shared/print/answer.h"
#include "common/proto/stint_full.h"
#include "tests/support/rig_query.h"
#include "tests/support/rig_request.h"

#include <criterion/criterion.h>
#include <string.h>

#define SESSIONS 3

static rig_t *s_rig;
static uint32_t s_client;
static alerts_t s_alerts;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = 4;
    limits.groups = limits.producers = 2;
    limits.sessions = SESSIONS;
    limits.liveness = 100;
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
}

static void
s_end (void)
{
    alerts_clear (&s_alerts);
    rig_destroy (&s_rig);
}

TestSuite (alert_table, .init = s_begin, .fini = s_end);

//  Lets time pass, and returns the name of the only full table, or "" if there is none.

static const char *
s_full_after (int64_t span_ms)
{
    rig_pass (s_rig, span_ms);
    alerts_begin (&s_alerts);
    alerts_take_status (&s_alerts, rig_query (s_rig, s_client, "status", "", NULL, NULL));
    const char *name = "";
    for (size_t at = 0; at < s_alerts.count; at++) {
        if (strcmp (s_alerts.list [at].kind, "table_full") != 0)
            continue;
        cr_assert_str_empty (name);
        name = s_alerts.list [at].subject;
    }
    return name;
}

static void
s_close (uint32_t session)
{
    rig_begin (s_rig, STP_BYE);
    rig_send (s_rig, session);
    rig_turn (s_rig);
}

//  Pushes a task as a new producer, and returns the name of the answer.

static const char *
s_push (uint32_t session, const char *group)
{
    rig_request_push (s_rig, group);
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    return rig_answer (s_rig, session);
}

Test (alert_table, an_alert_begins_with_a_refusal_and_lasts_while_the_table_is_full)
{
    rig_push (s_rig, s_client, "bread", 1, 4, "x");
    cr_expect_str_eq (s_full_after (1000), "");
    rig_push (s_rig, s_client, "rolls", 5, 1, "x");
    cr_expect_str_eq (s_full_after (0), "tasks");
    cr_expect_str_eq (s_full_after (20000), "tasks");
    cr_expect_eq (s_alerts.list [0].since_ms, 20000);
    cr_expect_str_eq (s_alerts.list [0].reason, "limits/tasks");

    //  An ended task can be evicted
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 1, 0, 0);
    cr_expect_str_eq (s_full_after (1000), "");
    rig_push (s_rig, s_client, "bread", 5, 1, "x");
    cr_expect_str_eq (s_full_after (1000), "", "full again, but nothing was refused");
}

Test (alert_table, an_alert_lasts_for_10_seconds_after_the_latest_refusal)
{
    rig_push (s_rig, s_client, "bread", 1, 5, "x");
    cr_expect_str_eq (s_full_after (5000), "tasks");
    rig_push (s_rig, s_client, "bread", 1, 5, "x");
    cr_expect_str_eq (s_full_after (9000), "tasks");
    cr_expect_str_eq (s_full_after (1000), "");
}

Test (alert_table, a_refused_group_is_a_part_of_the_alert_for_the_table_of_tasks)
{
    rig_push (s_rig, s_client, "bread", 1, 4, "x");
    rig_push (s_rig, s_client, "bread", 5, 1, "x");
    cr_expect_str_eq (s_full_after (0), "tasks");
    alerts_fold (&s_alerts);
    cr_assert_eq (s_alerts.count, 1);
    cr_expect (alert_includes (&s_alerts.list [0], "full:bread"));
}

Test (alert_table, the_alert_for_a_refused_group_ends_with_that_for_the_table)
{
    rig_push (s_rig, s_client, "bread", 1, 4, "x");
    rig_push (s_rig, s_client, "bread", 5, 1, "x");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 1, 0, 0);
    cr_expect_str_eq (s_full_after (11000), "");
    for (size_t at = 0; at < s_alerts.count; at++)
        cr_expect_str_neq (s_alerts.list [at].kind, "full");
}

Test (alert_table, an_idle_group_is_room_and_is_not_evicted_to_find_that_out)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "x");
    rig_push (s_rig, s_client, "rolls", 2, 1, "x");
    rig_push (s_rig, s_client, "buns", 3, 1, "x");
    cr_expect_str_eq (s_full_after (20000), "groups");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 1, 0, 0);
    cr_expect_str_eq (s_full_after (1000), "");
    cr_expect (rig_task (s_rig, 1));
}

Test (alert_table, a_closed_client_makes_room_for_a_producer)
{
    uint32_t other = rig_open (s_rig);
    cr_assert_str_eq (s_push (other, "bread"), "ACCEPTED");
    cr_assert_str_eq (s_push (s_client, "bread"), "ACCEPTED");
    cr_assert_str_eq (s_push (s_client, "bread"), "FULL");
    cr_expect_str_eq (s_full_after (20000), "producers");
    s_close (other);
    cr_expect_str_eq (s_full_after (1000), "");
    cr_expect_str_eq (s_push (s_client, "bread"), "ACCEPTED");
}

Test (alert_table, a_stopped_client_makes_room_for_a_session)
{
    uint32_t other = rig_open (s_rig);
    rig_open (s_rig);
    cr_assert_eq (core_open (s_rig->core, s_rig->now, NULL), 0);
    cr_expect_str_eq (s_full_after (20000), "sessions");
    s_close (other);
    cr_expect_str_eq (s_full_after (1000), "");
    rig_open (s_rig);
}

Test (alert_table, workers_that_the_broker_gives_up_make_room_for_a_worker)
{
    s_close (s_client);
    for (uint64_t worker = 1; worker <= SESSIONS; worker++)
        rig_worker (s_rig, worker, 1);
    rig_crash (s_rig, s_rig->sealed);
    s_client = rig_open (s_rig);
    uint32_t session = rig_worker (s_rig, 9, 1);
    cr_assert (rig_hear (s_rig, session, STP_ERROR));
    s_close (session);
    cr_expect_str_eq (s_full_after (20000), "workers");
    cr_expect_str_eq (s_full_after (70000), "workers");
    s_full_after (20000);
    cr_expect_str_eq (s_full_after (1000), "");
    cr_expect (rig_hear (s_rig, rig_worker (s_rig, 9, 1), STP_ACCEPTED));
}

//  Asks for the outcome of task 1, or for a task of a group without ready ones. Returns
//  true if the request is refused.

static bool
s_wait (uint32_t session, stp_command_t command, uint64_t request)
{
    rig_deaf (s_rig);
    rig_begin (s_rig, command);
    rig_number (s_rig, 'r', request);
    if (command == STP_COLLECT)
        rig_number (s_rig, 'i', 1);
    else {
        rig_text (s_rig, 'o', "take");
        rig_text (s_rig, 'g', "rolls");
        rig_number (s_rig, 'w', request);
        rig_number (s_rig, 'c', 1);
        rig_number (s_rig, 'd', 3600000);
    }
    rig_send (s_rig, session);
    rig_turn (s_rig);
    cr_assert_null (rig_hear (s_rig, session, STP_ERROR));
    return rig_hear (s_rig, session, STP_FULL) != NULL;
}

static void
s_check_waits (stp_command_t command, const char *table)
{
    uint32_t other = rig_open (s_rig);
    rig_push (s_rig, s_client, "bread", 1, 1, "x");
    rig_set (s_rig, s_client, "rolls", "backoff", 1);
    for (uint64_t request = 1; request <= SESSIONS + 1; request++)
        cr_assert_eq (s_wait (other, command, request), request > SESSIONS);
    cr_expect_str_eq (s_full_after (20000), table);
    s_close (other);
    cr_expect_str_eq (s_full_after (1000), "");
    cr_expect_not (s_wait (s_client, command, 9));
}

Test (alert_table, a_stopped_client_makes_room_for_a_watch)
{
    s_check_waits (STP_COLLECT, "watches");
}

Test (alert_table, a_stopped_consumer_makes_room_for_a_take)
{
    s_check_waits (STP_LEASE, "takes");
}

Test (alert_table, an_unknown_table_of_a_newer_broker_is_reported_with_its_setting)
{
    static const char *const texts [] = {FIELD_TABLE, "ovens",       FIELD_SETTING,
                                         "limits/x",  FIELD_REFUSAL, "no oven is free"};
    stint_writer_t out = {NULL, 0, 0};
    stint_write_map (&out, 3);
    for (size_t at = 0; at < 6; at++)
        stint_write_text (&out, texts [at]);
    alert_table (&s_alerts, stint_writer_bytes (&out));
    stint_writer_clear (&out);
    cr_expect_str_eq (s_alerts.list [0].id, "table_full:ovens");
    cr_expect_str_eq (s_alerts.list [0].text,
                      "no oven is free (to make room, raise limits/x in the broker's "
                      "configuration, and restart it)");
}

Test (alert_table, each_refusal_leads_to_its_own_table_and_names_its_setting)
{
    for (stint_full_t table = 0; table < STINT_FULL_NONE; table++) {
        const stint_full_row_t *row = stint_full_row (table);
        cr_expect_eq (stint_full_of (row->cause), table);
        cr_expect (stint_full_named (row->name) == table);
        cr_expect (strstr (row->text, row->setting), "%s", row->text);
    }
}
