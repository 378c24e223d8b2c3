//  Tests of launches: the decisions of a pool, in simulated time
//  SPDX-License-Identifier: MPL-2.0

#include "worker/pool/launches.h"
#include <criterion/criterion.h>
#include <stdio.h>

#define LIMIT_MS 60000

static launches_t *s_pool;
static survey_t s_survey = {.planned = true};
static int64_t s_now;

static void
s_tear_down (void)
{
    launches_destroy (&s_pool);
}

TestSuite (launches, .fini = s_tear_down);

static void
s_begin (uint32_t min, uint32_t max, bool recalls)
{
    s_pool = launches_new (&(launches_settings_t){.min = min,
                                                  .max = max,
                                                  .slots = 1,
                                                  .idle_ms = 60000,
                                                  .limit_ms = LIMIT_MS,
                                                  .remote = true,
                                                  .recalls = recalls});
}

//  Returns the actions that are due, such as "start 1 recall 2".

static const char *
s_actions (void)
{
    static const char *const verbs [] = {"",     "start", "recall", "term",
                                         "kill", "drain", "expired"};
    static char text [256];
    size_t size = 0;
    text [1] = 0;
    for (launches_action_t action; (action = launches_next (s_pool, s_now)).verb;)
        size +=
            (size_t) snprintf (text + size, sizeof text - size, " %s %u",
                               action.stays ? "keep" : verbs [action.verb], action.number);
    return text + 1;
}

//  Runs a turn in which the broker has the last report.

static const char *
s_turn (int64_t now, uint64_t wanted)
{
    s_now = now;
    s_survey.report = launches_report (s_pool)->serial;
    s_survey.wanted = wanted;
    launches_see (s_pool, &s_survey, now);
    return s_actions ();
}

static int64_t
s_exit (uint32_t number, int code)
{
    return launches_ended (s_pool, number, code == 0, s_now);
}

static void
s_queue_one (bool recalls)
{
    s_begin (0, 1, recalls);
    cr_assert_str_eq (s_turn (0, 1), "start 1");
    cr_assert_eq (launches_state (s_pool, 1), STINT_LAUNCH_REQUESTED);
    s_exit (1, 0);
    cr_assert_eq (launches_state (s_pool, 1), STINT_LAUNCH_QUEUED);
}

Test (launches, a_pool_starts_its_minimum_at_once_and_then_doubles_up_to_its_maximum)
{
    s_begin (2, 7, false);
    cr_assert_str_eq (s_actions (), "", "the broker has not said which workers exist");
    cr_assert_str_eq (s_turn (0, 99), "keep 1 keep 2");
    cr_assert_str_eq (s_turn (249, 99), "");
    cr_assert_eq (launches_deadline (s_pool, s_now), 250);
    cr_assert_str_eq (s_turn (250, 99), "start 3 start 4");
    cr_assert_str_eq (s_turn (500, 4), "");
    cr_assert_str_eq (s_turn (500, 99), "start 5 start 6 start 7");
}

Test (launches, a_pool_watches_the_demand_while_its_first_worker_starts)
{
    s_begin (0, 2, false);
    cr_assert_str_eq (s_turn (0, 1), "start 1");
    s_turn (10, 1);
    cr_assert_eq (launches_deadline (s_pool, s_now), s_now + LAUNCHES_PACE_MS);
}

Test (launches, a_local_pool_tells_its_draining_worker_from_that_of_an_earlier_pool)
{
    s_pool = launches_new (&(launches_settings_t){.max = 2, .slots = 1});
    s_survey.places [0] = (survey_place_t){.presence = SURVEY_DRAINING, .arrived = 7};
    cr_assert_str_eq (s_turn (0, 1), "start 1");
    cr_assert_str_eq (s_turn (1000, 1), "");
    s_survey.places [0].arrived = 8;
    cr_assert_str_eq (s_turn (2000, 1), "start 2");
}

Test (launches, a_local_worker_that_reconnects_still_counts_for_the_minimum)
{
    s_pool = launches_new (&(launches_settings_t){.min = 1, .max = 2, .slots = 1});
    cr_assert_str_eq (s_turn (0, 0), "keep 1");
    s_survey.places [0] = (survey_place_t){SURVEY_SERVING, .stays = true, .arrived = 7};
    cr_assert_str_eq (s_turn (1000, 0), "");
    s_survey.places [0].presence = SURVEY_ABSENT;
    cr_assert_str_eq (s_turn (2000, 0), "");
}

Test (launches, a_launch_is_connected_then_draining_then_gone)
{
    static const survey_presence_t seen [] = {SURVEY_SERVING, SURVEY_DRAINING,
                                              SURVEY_ABSENT};
    static const stint_launch_state_t states [] = {
        STINT_LAUNCH_CONNECTED, STINT_LAUNCH_DRAINING, STINT_LAUNCH_GONE};
    s_queue_one (true);
    for (size_t at = 0; at < 3; at++) {
        s_survey.places [0].presence = seen [at];
        s_survey.places [0].left = seen [at] == SURVEY_ABSENT;
        cr_assert_str_eq (s_turn (1000, 0), "");
        cr_assert_eq (launches_state (s_pool, 1), states [at]);
    }
}

Test (launches, a_worker_that_came_and_went_between_two_surveys_frees_its_place)
{
    s_queue_one (true);
    s_survey.places [0] = (survey_place_t){.arrived = 77, .left = true};
    cr_assert_str_eq (s_turn (1000, 1), "start 1");
    s_exit (1, 0);
    cr_assert_str_eq (s_turn (2000, 1), "");
}

Test (launches, each_place_backs_off_alone_and_the_minimum_moves_to_a_live_one)
{
    s_begin (1, 2, false);
    cr_assert_str_eq (s_turn (0, 0), "keep 1");
    cr_assert_eq (s_exit (1, 255), 1000);
    cr_assert_str_eq (s_turn (5000, 0), "keep 2");
    s_survey.places [1].presence = SURVEY_SERVING;
    cr_assert_str_eq (s_turn (6000, 1), "start 1");
    static const int64_t backoffs [] = {2000, 4000, 8000, 16000, 32000, 60000, 60000};
    for (size_t at = 0; at < 7; at++) {
        cr_assert_eq (s_exit (1, 255), backoffs [at]);
        cr_assert_str_eq (s_turn (s_now + backoffs [at] - 1, 1), "");
        cr_assert_str_eq (s_turn (s_now + 1, 1), "start 1");
    }
}

//  Fills a submit limit of two jobs, and has the next two launches refused.

static void
s_reach_submit_limit (void)
{
    s_begin (2, 100, false);
    s_turn (0, 99);
    s_survey.places [0].presence = s_survey.places [1].presence = SURVEY_SERVING;
    cr_assert_str_eq (s_turn (1000, 2), "start 3 start 4");
    cr_assert_eq (s_exit (3, 1), 1000);
    cr_assert_eq (s_exit (4, 1), 2000);
}

Test (launches, a_refused_pool_backs_off_as_a_whole_by_a_second_for_each_failure)
{
    s_reach_submit_limit ();
    for (uint32_t failures = 2; failures < 70; failures++) {
        int64_t until = s_now + (failures < 60 ? failures : 60) * 1000;
        cr_assert_str_eq (s_turn (until - 1, 99), "");
        cr_assert_eq (launches_report (s_pool)->room, 0, "other pools get the tasks");
        s_turn (until, 99);
        cr_assert_eq (launches_count (s_pool).pending, 1);
        s_exit (failures + 3, 1);
    }
    cr_assert_eq (launches_report (s_pool)->launched, 72);
    cr_assert_eq (launches_report (s_pool)->failed, 70);
}

Test (launches, a_worker_that_exits_ends_the_backoff_and_the_pool_doubles_from_one)
{
    s_reach_submit_limit ();
    s_survey.places [1] = (survey_place_t){.left = true};
    s_exit (2, 0);
    cr_assert_str_eq (s_turn (1250, 99), "keep 2");
    s_survey.places [1].presence = SURVEY_SERVING;
    cr_assert_str_eq (s_turn (2250, 99), "start 5");
    cr_assert_str_eq (s_turn (2500, 99), "start 6 start 7");
}

Test (launches, a_refusal_from_before_the_exit_of_a_worker_causes_no_backoff_of_the_pool)
{
    s_reach_submit_limit ();
    cr_assert_str_eq (s_turn (3000, 1), "start 5");
    s_survey.places [1] = (survey_place_t){.left = true};
    s_exit (2, 0);
    s_turn (3100, 1);
    s_exit (5, 1);
    cr_assert_str_eq (s_turn (4000, 1), "keep 2");
}

Test (launches, a_late_launch_is_not_replaced_before_the_broker_knows_of_the_failure)
{
    s_begin (0, 9, false);
    s_turn (0, 1);
    s_exit (1, 0);
    cr_assert_str_eq (s_turn (LIMIT_MS, 1), "expired 1");
}

Test (launches, failures_are_forgotten_after_ten_launch_limits)
{
    s_begin (0, 1, false);
    s_turn (0, 1);
    int64_t until = s_exit (1, 1) + 10 * LIMIT_MS;
    s_turn (until - 1, 0);
    cr_assert_eq (launches_report (s_pool)->failures, 1);
    s_turn (until, 0);
    cr_assert_eq (launches_report (s_pool)->failures, 0);
}

Test (launches, a_late_launch_keeps_its_place_until_its_recall_succeeds)
{
    s_queue_one (true);
    cr_assert_str_eq (s_turn (LIMIT_MS - 1, 1), "");
    cr_assert_str_eq (s_turn (LIMIT_MS, 1), "expired 1", "the broker does not know it yet");
    cr_assert_str_eq (s_turn (LIMIT_MS, 1), "recall 1");
    cr_assert_eq (s_exit (1, 1), 1000);
    cr_assert_str_eq (s_turn (s_now + 1000, 1), "recall 1");
    cr_assert_str_eq (s_turn (s_now + 60000, 1), "term 1");
    cr_assert_str_eq (s_turn (s_now + 10000, 1), "kill 1");
    cr_assert_eq (s_exit (1, 137), 2000);
    cr_assert_str_eq (s_turn (s_now + 2000, 1), "recall 1");
    s_exit (1, 0);
    cr_assert_str_eq (s_turn (s_now, 1), "start 1");
}

Test (launches, the_newest_launch_is_recalled_when_it_has_been_unneeded_for_a_while)
{
    s_begin (0, 2, true);
    s_turn (0, 2);
    s_turn (1000, 2);
    s_exit (1, 0);
    s_exit (2, 0);
    s_turn (2000, 1);
    s_turn (11000, 0);
    cr_assert_eq (launches_count (s_pool).pending, 2);
    s_turn (12000, 0);
    cr_assert_str_eq (s_turn (12000, 0), "recall 2");
}

Test (launches, a_new_launch_for_the_minimum_costs_an_older_one_not_its_place_in_the_queue)
{
    s_begin (1, 2, true);
    cr_assert_str_eq (s_turn (0, 2), "keep 1");
    cr_assert_str_eq (s_turn (1000, 2), "start 2");
    s_exit (1, 0);
    s_exit (2, 0);
    s_survey.places [0] = (survey_place_t){.arrived = 77, .left = true};
    cr_assert_str_eq (s_turn (2000, 1), "keep 1");
    s_exit (1, 0);
    for (int64_t now = 3000; now < 20000; now += 1000)
        cr_assert_str_eq (s_turn (now, 1), "", "at %ld", now);
    for (int64_t now = 20000; now < 45000 && launches_count (s_pool).pending == 2;
         now += 1000)
        s_turn (now, 0);
    cr_assert_eq (launches_state (s_pool, 1), STINT_LAUNCH_QUEUED);
    cr_assert_eq (launches_state (s_pool, 2), STINT_LAUNCH_RECALLED);
}

Test (launches, a_worker_that_connects_before_its_recall_is_drained_instead)
{
    s_queue_one (true);
    launches_stop (s_pool, s_now);
    cr_assert_str_eq (s_turn (1000, 0), "");
    s_survey.places [0].presence = SURVEY_SERVING;
    cr_assert_str_eq (s_turn (1000, 0), "drain 1");
    cr_assert_not (launches_finished (s_pool));
}

Test (launches, a_stopping_pool_recalls_without_a_broker_and_gives_up_after_three_tries)
{
    s_queue_one (true);
    launches_stop (s_pool, s_now);
    s_actions ();
    launches_report (s_pool);
    launches_see (s_pool, NULL, s_now = 9999);
    cr_assert_str_eq (s_actions (), "", "the worker may have a task of a restarted broker");
    s_now++;
    for (int tries = 0; tries < 3; tries++) {
        cr_assert_not (launches_finished (s_pool));
        launches_report (s_pool);
        launches_see (s_pool, NULL, s_now);
        cr_assert_str_eq (s_actions (), "recall 1");
        s_now += s_exit (1, 1);
    }
    cr_assert (launches_finished (s_pool));
}

//  Runs a turn without an answer of the broker, and returns whether the pool has finished.

static bool
s_finishes_alone (int64_t now, const char *actions)
{
    launches_report (s_pool);
    launches_see (s_pool, NULL, s_now = now);
    cr_assert_str_eq (s_actions (), actions);
    return launches_finished (s_pool);
}

Test (launches, a_stopping_pool_waits_30_seconds_for_news_of_its_launches)
{
    s_begin (3, 3, false);
    s_turn (0, 0);
    s_survey.places [0].presence = SURVEY_SERVING;
    s_survey.places [1].presence = SURVEY_DRAINING;
    for (uint32_t number = 1; number <= 3; number++)
        s_exit (number, 0);
    s_turn (1000, 0);
    launches_stop (s_pool, s_now);
    cr_assert_not (s_finishes_alone (30999, ""));
    cr_assert (s_finishes_alone (31000, ""));
}

Test (launches, a_pool_that_is_stopped_at_the_end_of_an_outage_still_drains_its_workers)
{
    s_begin (2, 2, true);
    s_turn (0, 0);
    s_exit (1, 0);
    s_exit (2, 0);
    s_survey.places [0].presence = SURVEY_SERVING;
    s_turn (0, 0);
    cr_assert_not (s_finishes_alone (40000, ""));
    launches_stop (s_pool, s_now);
    cr_assert_not (launches_gives_up (s_pool));
    cr_assert_not (s_finishes_alone (40000, ""));
    cr_assert_not (s_finishes_alone (49999, ""), "the queued worker may have a task");
    s_survey.places [1].presence = SURVEY_SERVING;
    cr_assert_str_eq (s_turn (49999, 0), "drain 1 drain 2");
}

Test (launches, a_pool_that_gives_up_its_broker_ends_no_worker_and_completes_its_recalls)
{
    s_begin (2, 2, true);
    s_turn (0, 0);
    s_exit (2, 0);
    s_survey.places [0].presence = SURVEY_SERVING;
    s_turn (0, 0);
    launches_stop (s_pool, s_now);
    cr_assert_not (s_finishes_alone (LIMIT_MS, ""));
    cr_assert_not (s_finishes_alone (LIMIT_MS, "recall 2"));
    s_exit (2, 0);
    cr_assert_not (s_finishes_alone (10 * LIMIT_MS, ""), "a launch command is running");
    s_exit (1, 69);
    cr_assert (s_finishes_alone (s_now, ""));
}

Test (launches, without_a_recall_command_a_queued_launch_is_awaited)
{
    s_queue_one (false);
    launches_stop (s_pool, s_now);
    cr_assert_str_eq (s_turn (LIMIT_MS - 1, 0), "");
    cr_assert_not (launches_finished (s_pool));
    cr_assert_str_eq (s_turn (LIMIT_MS, 0), "expired 1");
    cr_assert (launches_finished (s_pool));
}

Test (launches, a_command_that_outlives_its_lost_worker_is_ended)
{
    s_begin (0, 2, false);
    s_turn (0, 1);
    s_survey.places [0].presence = SURVEY_SERVING;
    s_turn (1000, 0);
    s_survey.places [0].presence = SURVEY_ABSENT;
    cr_assert_str_eq (s_turn (2000, 1), "start 2");
    s_survey.places [1].presence = SURVEY_SERVING;
    cr_assert_str_eq (s_turn (2000 + LIMIT_MS, 0), "term 1");
}

Test (launches, the_job_of_a_lost_worker_is_recalled_unless_it_reconnects)
{
    s_queue_one (true);
    for (int losses = 0; losses < 2; losses++) {
        s_survey.places [0].presence = SURVEY_SERVING;
        s_turn (s_now, 0);
        s_survey.places [0].presence = SURVEY_ABSENT;
        cr_assert_str_eq (s_turn (s_now, 1), "");
        cr_assert_str_eq (s_turn (s_now + 29999, 1), "");
    }
    s_turn (s_now + 1, 1);
    cr_assert_str_eq (s_turn (s_now, 1), "recall 1");
}

Test (launches, adopted_workers_get_time_to_reconnect_to_a_restarted_broker)
{
    s_begin (0, 3, false);
    s_survey.places [1].presence = s_survey.places [2].presence = SURVEY_SERVING;
    s_turn (0, 0);
    launches_see (s_pool, NULL, 1000);
    s_survey.places [1].presence = s_survey.places [2].presence = SURVEY_ABSENT;
    s_turn (10999, 0);
    cr_assert_eq (launches_count (s_pool).occupied, 2);
    s_turn (11000, 0);
    cr_assert_eq (launches_count (s_pool).occupied, 0);
}

Test (launches, a_smaller_successor_drains_standing_workers_above_its_minimum)
{
    s_begin (1, 1, false);
    s_survey.count = 2;
    s_survey.places [0] = s_survey.places [1] =
        (survey_place_t){SURVEY_SERVING, .stays = true};
    cr_assert_str_eq (s_turn (0, 0), "drain 2");
}

//  Starts a successor whose predecessor has two draining workers, and stays or is gone.

static void
s_surge (uint32_t surge, stint_place_claim_t claim)
{
    s_pool = launches_new (&(launches_settings_t){
        .max = 2, .surge = surge, .slots = 1, .limit_ms = LIMIT_MS, .remote = true});
    s_survey.places [0] = s_survey.places [1] =
        (survey_place_t){SURVEY_DRAINING, .claim = claim};
    cr_assert_str_eq (s_turn (0, 9), "start 3");
}

Test (launches, a_successor_exceeds_its_maximum_by_its_surge_until_the_old_workers_exit)
{
    s_surge (1, STINT_PLACE_TAKEN);
    cr_assert_str_eq (s_turn (1000, 9), "");
    s_survey.places [0] = s_survey.places [1] = (survey_place_t){.left = true};
    cr_assert_str_eq (s_turn (2000, 9), "start 1");
    cr_assert_str_eq (s_turn (3000, 9), "");
}

Test (launches, the_surge_also_covers_adopted_workers_but_no_more_than_these)
{
    s_surge (STINT_PLACES_MAX, STINT_PLACE_FREE);
    cr_assert_str_eq (s_turn (1000, 9), "start 4");
    s_survey.places [2].presence = SURVEY_DRAINING;
    cr_assert_str_eq (s_turn (2000, 9), "", "its own draining worker counts");
}

Test (launches, a_pool_whose_workers_cannot_run_their_program_stops_at_two)
{
    s_begin (0, 9, false);
    s_survey.places [0].presence = SURVEY_UNABLE;
    cr_assert_str_eq (s_turn (0, 1), "start 2");
    s_survey.places [1].presence = SURVEY_UNABLE;
    cr_assert_str_eq (s_turn (1000, 1), "");
    cr_assert_eq (launches_report (s_pool)->room, 0, "other pools get the tasks");
}

Test (launches, a_failed_command_may_have_queued_its_job)
{
    s_begin (0, 1, true);
    s_turn (0, 1);
    for (int tries = 0; tries < 3; tries++) {
        s_exit (1, 1);
        cr_assert_str_eq (s_turn (s_now + LIMIT_MS, 1), "recall 1");
    }
    s_exit (1, 0);
    s_turn (s_now, 0);
    cr_assert_not (launches_at_rest (s_pool), "a pool without room is given no tasks");
    s_turn (s_now, 0);
    cr_assert (launches_at_rest (s_pool));
}

Test (launches, a_new_pool_lets_workers_reconnect_to_a_restarted_broker_first)
{
    s_begin (0, 2, true);
    s_survey.recovering = true;
    cr_assert_str_eq (s_turn (0, 1), "");
    s_survey.places [0].presence = SURVEY_SERVING;
    s_survey.recovering = false;
    cr_assert_str_eq (s_turn (1000, 1), "start 2");
    s_survey.places [0].presence = SURVEY_ABSENT;
    s_turn (2000, 1);
    cr_assert_eq (launches_report (s_pool)->states [0], STINT_LAUNCH_LOST);
}

Test (launches,
      a_successor_waits_for_its_predecessor_after_an_unnoticed_restart_of_the_broker)
{
    s_begin (0, 2, true);
    s_survey.standby = true;
    s_survey.places [0].claim = STINT_PLACE_TAKEN;
    s_turn (0, 2);
    s_survey = (survey_t){.planned = true, .recovering = true};
    cr_assert_str_eq (s_turn (1000, 2), "");
    s_survey.recovering = false;
    cr_assert_str_eq (s_turn (2000, 2), "start 1", "the predecessor has not come back");
}

//  Stops a pool without a broker, whose two children have not been seen yet.

static void
s_stop_children (void)
{
    s_pool = launches_new (&(launches_settings_t){.min = 2,
                                                  .max = 2,
                                                  .slots = 1,
                                                  .limit_ms = LIMIT_MS,
                                                  .remote = true,
                                                  .children = true});
    cr_assert_str_eq (s_turn (0, 0), "keep 1 keep 2");
    launches_stop (s_pool, s_now);
    launches_see (s_pool, NULL, 0);
    cr_assert_str_eq (s_actions (), "term 1 term 2");
}

Test (launches, without_a_broker_children_get_one_signal_and_any_time_to_finish)
{
    s_stop_children ();
    s_now = 10 * LIMIT_MS;
    cr_assert_str_eq (s_actions (), "");
    s_exit (1, 0);
    cr_assert_not (launches_finished (s_pool));
    s_exit (2, 0);
    cr_assert (launches_finished (s_pool));
}

Test (launches, an_abort_sends_children_their_second_signal_and_then_kills_them)
{
    s_stop_children ();
    launches_abort (s_pool);
    cr_assert_str_eq (s_actions (), "term 1 term 2");
    s_exit (1, 0);
    s_now = 9999;
    cr_assert_str_eq (s_actions (), "");
    s_now = 10000;
    cr_assert_str_eq (s_actions (), "kill 2");
    s_exit (2, 1);
    cr_assert (launches_finished (s_pool));
}
