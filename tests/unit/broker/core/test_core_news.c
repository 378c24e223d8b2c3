//  test_core_news: dead tasks and lost workers are logged once each
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;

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

TestSuite (core_news, .init = s_begin, .fini = s_end);

Test (core_news, a_dead_task_is_told_with_its_reason)
{
    uint32_t client = rig_open (s_rig);
    rig_set (s_rig, client, "bread", "max_attempts", 1);
    rig_push (s_rig, client, "bread", 1, 2, "flour");
    uint32_t worker = rig_worker (s_rig, 7, 1);
    uint64_t fence = rig_given (s_rig, worker, 1);
    rig_result (s_rig, worker, 1, fence, 1, "burnt\nblack", 0);
    const news_t *news = news_next (s_rig->core);
    cr_assert (news);
    cr_assert_eq (news->task, 1);
    cr_assert_eq (news->count, 1);
    cr_assert_str_eq (news->reason, "black");
    cr_assert_null (news_next (s_rig->core));
}

Test (core_news, a_worker_that_is_not_heard_is_told_and_one_that_leaves_is_not)
{
    uint32_t client = rig_open (s_rig);
    rig_push (s_rig, client, "bread", 1, 1, "flour");
    uint32_t worker = rig_worker (s_rig, 7, 1);
    rig_given (s_rig, worker, 1);
    uint32_t other = rig_worker (s_rig, 8, 1);
    rig_begin (s_rig, STP_BYE);
    rig_send (s_rig, other);
    rig_turn (s_rig);
    cr_assert_null (news_next (s_rig->core));
    rig_pass (s_rig, 60000);
    const news_t *news = news_next (s_rig->core);
    cr_assert (news);
    cr_assert_eq (news->task, 0);
    cr_assert_eq (news->count, 1);
    cr_assert_null (news_next (s_rig->core));
}

Test (core_news, what_there_is_no_room_for_is_counted)
{
    uint32_t client = rig_open (s_rig);
    rig_set (s_rig, client, "bread", "max_attempts", 1);
    rig_push (s_rig, client, "bread", 1, NEWS_MAX + 5, "flour");
    uint32_t worker = rig_worker (s_rig, 7, 1);
    for (uint64_t id = 1; id <= NEWS_MAX + 5; id++)
        rig_result (s_rig, worker, id, rig_given (s_rig, worker, id), 3, "no", 0);
    const news_t *news;
    uint64_t told = 0;
    while ((news = news_next (s_rig->core)))
        told += 1 + news->further;
    cr_assert_eq (told, NEWS_MAX + 5);
}
