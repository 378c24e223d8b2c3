//  test_alert_time: when alerts begin and end, at a broker with a simulated clock
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert.h"
#include "client/shared/alerts/alert_group.h"
#include "client/shared/alerts/alert_row.h"
#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>

static rig_t *s_rig;
static uint32_t s_client;
static alerts_t s_alerts;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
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

TestSuite (alert_time, .init = s_begin, .fini = s_end);

//  Lets time pass, and returns the kind of the only alert, or "" if there is none.

static const char *
s_alert_after (int64_t span_ms)
{
    rig_pass (s_rig, span_ms);
    alerts_begin (&s_alerts);
    alerts_take_status (&s_alerts, rig_query (s_rig, s_client, "status", "", NULL, NULL));
    stint_bytes_t map = rig_query (s_rig, s_client, "workers", "", NULL, NULL);
    stint_bytes_t rows = answer_elements (map, "workers");
    for (stint_bytes_t row; answer_next (&rows, &row);)
        alert_worker (&s_alerts, row);
    cr_assert_leq (s_alerts.count, 1);
    return s_alerts.count > 0 ? s_alerts.list [0].kind : "";
}

Test (alert_time, a_task_without_a_worker_is_an_alert_after_30_seconds)
{
    rig_pass (s_rig, 5000);
    rig_push (s_rig, s_client, "bread", 1, 1, "x");
    cr_expect_str_eq (s_alert_after (29999), "");
    cr_expect_str_eq (s_alert_after (1), "no_worker");
}

Test (alert_time, a_worker_without_its_program_is_an_alert_after_30_seconds)
{
    uint32_t worker = rig_worker (s_rig, 5, 1);
    rig_begin (s_rig, STP_CREDIT);
    rig_number (s_rig, 'c', 0);
    rig_text (s_rig, 'm', "no program");
    rig_send (s_rig, worker);
    rig_turn (s_rig);
    cr_expect_str_eq (s_alert_after (29999), "");
    cr_expect_str_eq (s_alert_after (1), "unable");
}

Test (alert_time, the_alert_of_a_worker_whose_application_is_down_names_no_program)
{
    uint32_t worker = rig_worker (s_rig, 5, 1);
    rig_begin (s_rig, STP_CREDIT);
    rig_number (s_rig, 'c', 0);
    rig_text (s_rig, 'm', "its application does not answer: why");
    rig_send (s_rig, worker);
    rig_turn (s_rig);
    cr_assert_str_eq (s_alert_after (30000), "unable");
    cr_expect (strstr (s_alerts.list [0].text, "s: its application does not answer: why"));
    cr_expect_null (strstr (s_alerts.list [0].text, "program"));
    cr_expect_str_eq (s_alerts.list [0].advice, "");
}

Test (alert_time, a_group_with_room_is_full_for_a_minute_after_its_refusal)
{
    rig_set (s_rig, s_client, "bread", "max_tasks", 1);
    rig_push (s_rig, s_client, "bread", 1, 1, "x");
    rig_push (s_rig, s_client, "bread", 2, 1, "x");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 1, 0, 0);
    cr_expect_str_eq (s_alert_after (59999), "full");
    cr_expect_str_eq (s_alert_after (1), "");
}

Test (alert_time, a_broker_is_young_for_90_seconds)
{
    s_alert_after (89999);
    cr_expect (s_alerts.young);
    s_alert_after (1);
    cr_expect_not (s_alerts.young);
}
