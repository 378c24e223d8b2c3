//  test_memory_budget: the broker stays within its memory, and keys take little of it
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/memory_budget.h"
#include "broker/core/policy/memory_forecast.h"
#include "broker/core/state/footprint.h"
#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"
#include "tests/support/rig_request.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define TABLES 200000  //  Bytes at which pushes are refused
#define DAY_MS 86400000
#define KEY_SIZE 37  //  The length that wastes most

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_sequence = 1;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.tables_max = TABLES;
    limits.keys = 8 * limits.tasks;
    limits.pasts = 4;
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (memory_budget, .init = s_begin, .fini = s_end);

//  Pushes a task with a key of its own as the term `term`; null: without one. Returns the
//  answer.

static const char *
s_push (const char *term, uint64_t unique_for)
{
    char key [KEY_SIZE + 1];
    snprintf (key, sizeof key, "%0*lu", KEY_SIZE, s_sequence);
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', s_sequence);
    if (term) {
        stint_wire_field (&s_rig->header, 'q');
        stint_write_map (&s_rig->header, 2);
        stint_write_text (&s_rig->header, term);
        stint_write_text (&s_rig->header, key);
        stint_write_text (&s_rig->header, "unique_for");
        stint_write_number (&s_rig->header, unique_for);
    }
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    const char *answer = rig_answer (s_rig, s_client);
    s_sequence += strcmp (answer, "ACCEPTED") == 0;
    return answer;
}

//  Pushes until the broker refuses. Returns the number of accepted tasks.

static uint64_t
s_fill (const char *term, uint64_t unique_for)
{
    uint64_t first = s_sequence;
    while (strcmp (s_push (term, unique_for), "ACCEPTED") == 0)
        cr_assert_leq (footprint_of (s_rig->core), TABLES);
    cr_assert_eq (s_rig->core->full.reported, 1);
    cr_assert (s_rig->core->full.tables [STINT_FULL_MEMORY].first);
    return s_sequence - first;
}

static void
s_cancel (uint64_t first, uint64_t count)
{
    for (uint64_t id = first; id < first + count; id++)
        rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
}

static void
s_pass (int64_t span_ms)
{
    rig_pass (s_rig, span_ms);
    s_client = rig_open (s_rig);
}

Test (memory_budget, a_key_of_its_own_takes_at_most_100_bytes_and_its_length)
{
    static const char *const terms [] = {NULL, "unique", "order", "key"};
    uint64_t each [4];
    for (size_t at = 0; at < 4; at++) {
        cr_assert_str_eq (s_push (terms [at], 0), "ACCEPTED");
        uint64_t before = footprint_of (s_rig->core);
        for (int count = 0; count < 50; count++)
            cr_assert_str_eq (s_push (terms [at], 0), "ACCEPTED");
        each [at] = (footprint_of (s_rig->core) - before) / 50;
        cr_assert (at == 0 || each [at] > each [0] + KEY_SIZE);
        cr_assert_leq (each [at], each [0] + 100 + KEY_SIZE, "%s", terms [at]);
    }
}

Test (memory_budget, it_warns_then_evicts_ended_tasks_and_then_refuses)
{
    while (memory_budget_level (s_rig->core) == MEMORY_AMPLE)
        cr_assert_str_eq (s_push (NULL, 0), "ACCEPTED");
    uint64_t ended = s_sequence - 1;
    s_cancel (1, ended);
    s_pass (1000);
    cr_assert_eq (memory_budget_level (s_rig->core), MEMORY_NEAR);
    cr_assert_eq (s_rig->core->totals.evicted, 0);
    uint64_t count = s_fill (NULL, 0);
    cr_assert_eq (s_rig->core->totals.evicted, ended);
    cr_assert_eq (s_rig->core->tasks.tasks.count, count);
    cr_assert_eq (memory_budget_level (s_rig->core), MEMORY_EVICTS);
}

Test (memory_budget, a_full_broker_takes_results_and_then_pushes_again)
{
    uint64_t count = s_fill (NULL, 0);
    uint32_t worker = rig_worker (s_rig, 5, 1);
    rig_result (s_rig, worker, 1, rig_given (s_rig, worker, 1), 0, "done", 0);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DONE);
    rig_request (s_rig, STP_QUERY, "status", "bread");
    cr_assert_str_eq (rig_answer (s_rig, s_client), "STATE");
    s_cancel (2, count - 1);
    s_pass (1000);
    cr_assert_str_eq (s_push (NULL, 0), "ACCEPTED");
}

Test (memory_budget, the_end_of_tasks_adds_nothing_and_the_store_opens_again)
{
    uint64_t count = s_fill ("unique", DAY_MS);
    uint64_t before = footprint_of (s_rig->core);
    s_cancel (1, count);
    cr_assert_eq (s_rig->core->reserved.keys.count, count);
    cr_assert_leq (footprint_of (s_rig->core), before + sizeof (kind_t));
    rig_crash (s_rig, s_rig->sealed);
    cr_assert_eq (s_rig->core->reserved.keys.count, count);
}

Test (memory_budget, reserved_keys_exceed_limits_tasks_unless_a_member_is_older)
{
    s_rig->core->limits.tasks = 10;
    for (uint64_t id = 1; id <= 20; id++) {
        cr_assert_str_eq (s_push ("unique", DAY_MS), "ACCEPTED");
        s_cancel (id, 1);
        s_pass (1000);
    }
    core_tell_records (s_rig->core, RECORD_FOLLOW, "tcp://old:5571");
    cr_assert_str_eq (s_push ("unique", DAY_MS), "FULL");
    s_pass (DAY_MS);
    cr_assert_eq (s_rig->core->reserved.keys.count, 0);
    s_sequence = 1;  //  The broker has forgotten the producer
    cr_assert_str_eq (s_push ("unique", DAY_MS), "ACCEPTED");
}

//  Returns the number of reserved keys that the report of a full memory names.

static uint64_t
s_top_keys (void)
{
    stint_bytes_t status = rig_query (s_rig, s_client, "status", "", NULL, NULL);
    return answer_number (answer_first (status, FIELD_FULL_TABLES), FIELD_TOP_KEYS);
}

Test (memory_budget, a_group_is_named_only_if_reserved_keys_take_much_of_the_memory)
{
    cr_assert_str_eq (s_push ("unique", DAY_MS), "ACCEPTED");
    s_cancel (1, 1 + s_fill (NULL, 0));
    cr_assert_eq (s_top_keys (), 0);
    while (s_rig->core->reserved.keys.count * RESERVED_KEY_BYTES < TABLES / 2) {
        uint64_t first = s_sequence;
        s_pass (1000);
        s_cancel (first, s_fill ("unique", DAY_MS));
    }
    cr_assert_eq (s_top_keys (), s_rig->core->reserved.keys.count);
}

Test (memory_budget, the_longest_list_fits_into_the_smallest_budget)
{
    state_limits_t least = rig_limits ();
    memory_budget_set (&least, MEMORY_LEAST);
    s_rig->core->limits.tables_max = least.tables_max;
    cr_assert (memory_budget_has_tasks (s_rig->core, MEMORY_FOR_PUSH, STINT_LIST_MAX, 0));
}

Test (memory_budget, a_process_that_stays_too_large_refuses_at_once_and_evicts_later)
{
    for (int count = 0; count < 100; count++)
        s_push (NULL, 0);
    s_cancel (1, 100);
    int reviews = 0;
    for (; s_rig->core->totals.evicted == 0; reviews++) {
        cr_assert_lt (reviews, 10);
        memory_budget_tell (s_rig->core, s_rig->now, MEMORY_BASE + 2 * TABLES);
        cr_assert_str_eq (s_push (NULL, 0), "FULL");
        s_pass (MEMORY_REVIEW_MS);
    }
    cr_assert_gt ((reviews - 1) * MEMORY_REVIEW_MS, 10000, "a slow peer is dropped before");
    memory_budget_tell (s_rig->core, s_rig->now, MEMORY_BASE);
    cr_assert_str_eq (s_push (NULL, 0), "ACCEPTED");
}

Test (memory_budget, the_cache_gives_way_to_the_tables)
{
    for (int count = 0; count < 100; count++)
        s_push (NULL, 0);
    uint64_t cached = journal_totals (s_rig->core->journal).memory;
    memory_budget_tell (s_rig->core, s_rig->now, 0);
    cr_assert_eq (journal_totals (s_rig->core->journal).memory, cached);
    s_fill (NULL, 0);
    memory_budget_tell (s_rig->core, s_rig->now, 0);
    cr_assert_leq (journal_totals (s_rig->core->journal).memory, TABLES / 16);
}

Test (memory_budget, a_store_that_is_too_large_is_refused_with_a_size_that_suffices)
{
    s_rig->slack = UINT32_MAX;
    s_fill ("unique", DAY_MS);
    state_limits_t limits = s_rig->limits;
    limits.tables_max = TABLES / 4;
    core_t *core = core_new (&limits, 1);
    const char *fault = NULL;
    uint64_t number = s_rig->trimmed;
    while (!fault && ++number <= s_rig->sealed)
        fault = core_replay (
            core, number,
            (stint_bytes_t){s_rig->blocks [number].data, s_rig->blocks [number].size});
    cr_assert_str_eq (fault, MEMORY_FAULT);
    memory_forecast_t forecast = memory_forecast_begin (core);
    for (; number <= s_rig->sealed; number++)
        memory_forecast_add (&forecast, (stint_bytes_t){s_rig->blocks [number].data,
                                                        s_rig->blocks [number].size});
    cr_assert_geq (forecast.bytes, footprint_of (s_rig->core));
    cr_assert_leq (forecast.bytes, footprint_of (s_rig->core) * 5 / 4);
    core_destroy (&core);
}

Test (memory_budget, one_gibibyte_remembers_100_keys_a_second_for_a_day)
{
    state_limits_t limits = {.pasts = STATE_PASTS};
    memory_budget_set (&limits, 1 << 30);
    cr_assert_geq (limits.keys / 4 * 3, 8640000);
    cr_assert_eq (limits.pasts, STATE_PASTS);
    cr_assert_leq (memory_budget_for (8640000 * RESERVED_KEY_BYTES), 1 << 30);
}

Test (memory_budget, preferred_words_take_at_most_a_sixteenth)
{
    state_limits_t limits = rig_limits ();
    limits.budget = MEMORY_LEAST;
    limits.tables_max = TABLES;
    rig_destroy (&s_rig);
    s_rig = rig_new (&limits);
    for (unsigned count = 0; count < 100; count++) {
        prefers_t *prefers = &s_rig->core->groups.prefers;
        uint32_t word =
            prefers_open (prefers, 1, (stint_bytes_t){(void *) &count, sizeof count});
        cr_assert_eq (word != 0, (count + 1u) * sizeof (prefer_word_t) <= TABLES / 16);
    }
    rig_destroy (&s_rig);
    s_begin ();
}
