//  test_core_unable: a worker tells the broker why it can run no task
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/answer.h"
#include "tests/sim/core_audit.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>

static rig_t *s_rig;
static uint32_t s_worker;
static char s_text [200];

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_worker = rig_worker (s_rig, 5, 2);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_unable, .init = s_begin, .fini = s_end);

static void
s_say (uint64_t capacity, const char *why)
{
    rig_begin (s_rig, STP_CREDIT);
    rig_number (s_rig, 'c', capacity);
    if (why)
        rig_text (s_rig, 'm', why);
    rig_send (s_rig, s_worker);
    rig_turn (s_rig);
}

//  Expects the reason that the broker tells, and since when; null: the worker is well.

static void
s_expect (const char *why, uint64_t since)
{
    stint_bytes_t rows = answer_elements (
        rig_query (s_rig, rig_open (s_rig), "workers", "", NULL, NULL), "workers");
    stint_bytes_t row = answer_take (&rows);
    cr_assert_eq (answer_has_number (row, "unable_for"), why != NULL);
    cr_assert_eq (answer_number (row, "unable_for"), since);
    cr_assert_str_eq (answer_text (row, "unable", s_text, sizeof s_text), why ? why : "");
}

Test (core_unable, the_reason_stays_while_the_worker_tries_again)
{
    s_expect (NULL, 0);
    s_say (0, "no program");
    rig_pass (s_rig, 500);
    s_say (1, "no program");
    s_expect ("no program", 500);
    s_say (0, "no disk");
    s_expect ("no disk", 500);
    s_say (2, NULL);
    s_expect (NULL, 0);
}

Test (core_unable, a_text_that_could_control_a_terminal_is_ignored)
{
    s_say (0, "\033[2J");
    s_expect (NULL, 0);
}

//  Returns true if the explanation of the group "bread" has the text.

static bool
s_explains (uint32_t session, const char *text)
{
    rig_begin (s_rig, STP_QUERY);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'o', "explain");
    rig_text (s_rig, 'g', "bread");
    rig_send (s_rig, session);
    const rig_said_t *said = rig_hear (s_rig, session, STP_STATE);
    cr_assert (said);
    return memmem (said->body, said->size, text, strlen (text)) != NULL;
}

Test (core_unable, the_reason_is_hidden_from_keys_that_do_not_see_all_tasks_of_the_worker)
{
    static right_t rights [] = {{.name = "ann", .groups = {"", "", "bread"}},
                                {.name = "eve", .groups = {"*", "", ""}, .own = true}};
    const char *groups [] = {"bread", "secrets"};
    uint32_t worker = rig_open (s_rig);
    session_end (s_rig->core, s_worker);
    rig_begin (s_rig, STP_READY);
    rig_number (s_rig, 'r', 1);
    rig_number (s_rig, 'w', 6);
    rig_number (s_rig, 'c', 2);
    rig_groups (s_rig, groups, 2);
    rig_send (s_rig, s_worker = worker);
    s_say (0, "no program");
    cr_expect (s_explains (rig_open (s_rig), "no program"));
    for (size_t at = 0; at < 2; at++) {
        uint32_t session = core_open (s_rig->core, s_rig->now, &rights [at]);
        s_rig->peers [session]++;
        cr_expect (!s_explains (session, "no program"));
        cr_expect (s_explains (session, "worker"));
    }
}

Test (core_unable, a_pool_says_why_it_starts_no_worker)
{
    uint32_t client = rig_open (s_rig);
    s_say (0, NULL);
    cr_expect (s_explains (client, "1 worker serves the group and takes no tasks"));
    session_end (s_rig->core, s_worker);
    s_worker = rig_worker (s_rig, 6, 0);
    cr_expect (s_explains (client, "starts workers on demand, and none has connected yet"));
    s_say (0, "exit 1: invalid account");
    cr_expect (s_explains (client, " cannot start any: exit 1: invalid account"));
}
