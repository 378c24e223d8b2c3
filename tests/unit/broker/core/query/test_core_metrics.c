//  test_core_metrics: counters of the broker and its groups, and tasks of a worker
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/disk_reserve.h"
#include "broker/core/query/query_write.h"
#include "broker/store/clock_commits.h"
#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>
#include <stdio.h>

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

TestSuite (core_metrics, .init = s_begin, .fini = s_end);

static stint_bytes_t
s_ask (const char *what)
{
    return rig_query (s_rig, s_client, what, "", NULL, 0);
}

//  Returns a counter of the only group.

static uint64_t
s_count (const char *name)
{
    stint_bytes_t groups = answer_elements (s_ask ("groups"), "groups");
    return answer_number (answer_take (&groups), name);
}

Test (core_metrics, refused_pushes_are_counted_for_their_group_but_not_those_that_follow)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    rig_set (s_rig, s_client, "bread", "max_tasks", 1);
    rig_push (s_rig, s_client, "bread", 2, 1, "flour");
    rig_push (s_rig, s_client, "bread", 3, 1, "flour");
    rig_push (s_rig, s_client, "bread", 2, 2, "flour");
    cr_assert_eq (s_count ("refused"), 2);  //  Full, out of order, and too large
    cr_assert_eq (s_count ("pushed"), 1);
    rig_crash (s_rig, s_rig->sealed);
    s_client = rig_open (s_rig);
    cr_assert_eq (s_count ("refused"), 0);
}

Test (core_metrics, the_status_counts_messages_connections_and_lost_workers)
{
    uint64_t messages = answer_number (s_ask ("status"), "messages");
    uint64_t connections = answer_number (s_ask ("status"), "connections");
    cr_assert_eq (messages, 1);
    cr_assert_eq (connections, 1);
    uint32_t left = rig_worker (s_rig, 7, 1);
    rig_worker (s_rig, 8, 1);
    rig_begin (s_rig, STP_BYE);
    rig_send (s_rig, left);
    rig_pass (s_rig, 60000);
    s_client = rig_open (s_rig);
    stint_bytes_t status = s_ask ("status");
    cr_assert_eq (answer_number (status, "lost_workers"), 1);
    cr_assert_eq (answer_number (status, "connections"), 4);
    cr_assert_eq (answer_number (status, "messages"), 6);
    cr_assert_eq (answer_number (status, "malformed") + answer_number (status, "denied"),
                  0);
}

Test (core_metrics, the_status_tells_what_the_disk_has_room_for)
{
    disk_measure (s_rig->core, 5000, 70000);
    stint_bytes_t store = answer_value (s_ask ("status"), "store");
    cr_assert_eq (answer_number (store, "size"), 5000);
    cr_assert_eq (answer_number (store, "free"), 70000);
    cr_assert_eq (answer_number (store, "needed"), disk_reserve (s_rig->core));
    cr_assert_eq (answer_number (store, "bytes_max"), s_rig->limits.store_max);
    cr_assert_eq (answer_number (store, "full"), 0);
    disk_note (s_rig->core, 0, 0);
    store = answer_value (s_ask ("status"), "store");
    cr_assert_eq (answer_number (store, "full"), 1);
}

//  Lists tasks of a worker, and checks that their numbers are `first`, `first` + `step` and
//  so on. Returns the whole answer.

static stint_bytes_t
s_check_held (uint64_t worker, uint64_t after, uint64_t count, uint64_t first,
              uint64_t step)
{
    const uint64_t numbers [] = {worker, after, 1000};
    stint_bytes_t map = rig_query (s_rig, s_client, "tasks", "wac", numbers, 0);
    stint_bytes_t tasks = answer_elements (map, "tasks");
    cr_assert_eq (answer_count (map, "tasks"), count);
    for (uint64_t index = 0; index < count; index++)
        cr_assert_eq (answer_number (answer_take (&tasks), "task"), first + index * step);
    return map;
}

Test (core_metrics, the_tasks_of_a_worker_are_listed_in_pages)
{
    rig_push (s_rig, s_client, "bread", 1, 2600, "flour");
    rig_worker (s_rig, 7, 2500);
    rig_worker (s_rig, 8, 50);
    rig_turn (s_rig);
    uint64_t after = 0, count = 0, pages = 0;
    for (uint64_t last = 1; after < last; pages++) {
        stint_bytes_t map = rig_query (s_rig, s_client, "tasks", "wac",
                                       (const uint64_t []){7, after, 1000}, 0);
        count += answer_count (map, "tasks");
        after = answer_number (map, "after");
        last = answer_number (map, "last");
    }
    cr_assert_eq (count, 2500);
    cr_assert_eq (pages, 3);
    s_check_held (8, 0, 50, 2501, 1);
    s_check_held (8, 2540, 10, 2541, 1);
    s_check_held (9, 0, 0, 0, 0);
    s_check_held (0, 0, 0, 0, 0);
}

Test (core_metrics, tasks_that_a_worker_got_out_of_order_are_listed_in_order)
{
    rig_push (s_rig, s_client, "bread", 1, 4, "flour");
    uint32_t worker = rig_worker (s_rig, 7, 4);
    for (uint64_t id = 1; id <= 3; id += 2)  //  Both return to the worker behind the others
        rig_result (s_rig, worker, id, rig_task (s_rig, id)->fence, 1, "burnt", 1);
    rig_pass (s_rig, 10);
    const task_t *tasks = s_rig->core->tasks.tasks.pool;
    cr_assert_eq (tasks [s_rig->core->sessions.sessions.pool [worker].held.head].id, 2);
    stint_bytes_t map = s_check_held (7, 0, 4, 1, 1);
    cr_assert_eq (answer_number (map, "after"), answer_number (map, "last"));
}

//  ---------------------------------------------------------------------------------
//  Histograms

//  Returns the range in which a histogram has counted its only duration, from 0; -1 unless
//  there is exactly one.

static int
s_range (stint_bytes_t map, const char *name)
{
    int found = -1;
    uint64_t sum = 0;
    stint_bytes_t counts = answer_elements (map, name);
    for (uint32_t range = 0; range < answer_count (map, name); range++) {
        stint_bytes_t value = answer_take (&counts);
        stint_reader_t reader = stint_reader_of (value);
        uint64_t count = stint_read_number (&reader);
        sum += count;
        found = count > 0 ? (int) range : found;
    }
    return sum == 1 ? found : -1;
}

static stint_bytes_t
s_histogram (void)
{
    stint_bytes_t groups = answer_elements (s_ask ("histograms"), "groups");
    return answer_take (&groups);
}

Test (core_metrics, first_starts_and_ended_attempts_are_in_the_histograms)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    cr_assert_eq (answer_count (s_ask ("histograms"), "groups"), 0);
    rig_pass (s_rig, 250);
    uint32_t worker = rig_worker (s_rig, 7, 1);
    cr_assert_eq (s_range (s_histogram (), "waited"), 5);  //  Above 100 ms, up to 300 ms
    cr_assert_eq (answer_number (s_histogram (), "waited_sum"), 250);
    cr_assert_eq (s_range (s_histogram (), "ran"), -1);
    rig_pass (s_rig, 1000);
    rig_result (s_rig, worker, 1, rig_task (s_rig, 1)->fence, 1, "burnt", 10);
    cr_assert_eq (s_range (s_histogram (), "ran"), 6);
    cr_assert_eq (answer_number (s_histogram (), "ran_sum"), 1000);
    rig_pass (s_rig, 100);
    cr_assert_eq (rig_task (s_rig, 1)->attempts, 2);
    cr_assert_eq (s_range (s_histogram (), "waited"), 5);
}

Test (core_metrics, a_delay_is_no_waiting)
{
    rig_worker (s_rig, 7, 1);
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 9);
    rig_number (s_rig, 's', 1);
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.delay = 500});
    rig_send (s_rig, s_client);
    rig_pass (s_rig, 502);
    cr_assert_eq (s_range (s_histogram (), "waited"), 1);  //  2 ms
}

Test (core_metrics, durations_are_counted_up_to_their_bound)
{
    histogram_t histogram = {0};
    for (uint32_t range = 0; range < HISTOGRAM_BOUNDS; range++) {
        int64_t bound = (int64_t) histogram_of_tasks.bounds [range];
        histogram_add (&histogram, &histogram_of_tasks, bound);
        histogram_add (&histogram, &histogram_of_tasks, bound + 1);
    }
    histogram_add (&histogram, &histogram_of_tasks, -5);
    cr_assert_eq (histogram.counts [0], 2);
    for (uint32_t range = 1; range < HISTOGRAM_BOUNDS; range++)
        cr_assert_eq (histogram.counts [range], 2, "%u", range);
    cr_assert_eq (histogram.counts [HISTOGRAM_BOUNDS], 1);
}

//  Compares the range of each duration with the first bound that is not below it.

Test (core_metrics, the_range_of_a_duration_is_found_at_once)
{
    const histogram_ranges_t *const all [] = {&histogram_of_tasks, &histogram_of_commits};
    for (size_t which = 0; which < 2; which++) {
        for (uint64_t value = 0; value < UINT64_C (1) << 50; value += 1 + value / 64) {
            histogram_t histogram = {0};
            uint32_t range = 0;
            while (value > all [which]->bounds [range])
                range++;
            histogram_add (&histogram, all [which], (int64_t) value);
            cr_assert_eq (histogram.counts [range], 1, "%lu", value);
        }
    }
}

Test (core_metrics, each_commit_of_the_store_is_measured_once)
{
    commits_t commits = {0};
    commits_look (&commits, s_rig->core, false, 3);
    commits_look (&commits, s_rig->core, true, 3);
    commits_look (&commits, s_rig->core, true, 3);
    cr_assert_eq (s_range (s_ask ("histograms"), "synced"), -1);
    commits_look (&commits, s_rig->core, false, 4);
    commits_look (&commits, s_rig->core, false, 4);
    cr_assert_geq (s_range (s_ask ("histograms"), "synced"), 0);
    commits_look (&commits, s_rig->core, true, 4);
    commits_look (&commits, s_rig->core, true, 5);
    commits_look (&commits, s_rig->core, false, 6);
    uint64_t count = 0;
    for (uint32_t range = 0; range <= HISTOGRAM_BOUNDS; range++)
        count += s_rig->core->disk.commits.counts [range];
    cr_assert_eq (count, 3);
}

//  ---------------------------------------------------------------------------------
//  Golden answers: later versions may add names, but must keep these

static void
s_check_octets (const char *what, const char *octets)
{
    char hex [4096] = "";
    stint_bytes_t map = s_ask (what);
    cr_assert_lt (2 * map.size, sizeof hex);
    for (size_t at = 0; at < map.size; at++)
        snprintf (hex + 2 * at, 3, "%02x", map.data [at]);
    cr_expect_str_eq (hex, octets, "%s", what);
}

Test (core_metrics, the_answers_have_the_golden_octets)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    uint32_t worker = rig_worker (s_rig, 7, 1);
    rig_pass (s_rig, 40);
    rig_result (s_rig, worker, 1, rig_task (s_rig, 1)->fence, 3, "burnt 7 times", 0);
    rig_pass (s_rig, 60);
    FILE *file = fopen ("tests/unit/golden/answers.txt", "r");
    cr_assert (file);
    char line [4096], what [32], octets [4096];
    int count = 0;
    while (fgets (line, sizeof line, file)) {
        if (*line == '#')
            continue;
        cr_assert_eq (sscanf (line, "%31s %4095s", what, octets), 2);
        s_check_octets (what, octets);
        count++;
    }
    fclose (file);
    cr_assert_eq (count, 2);
}
