//  test_discovery: which broker founds a cluster, and which brokers may join it
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/discovery.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static discovery_t s_discovery;  //  Of the broker at the first address
static discovery_hello_t s_own;  //  What that broker says of itself
static char s_why [512];         //  Reason of the last verdict

static discovery_hello_t
s_hello (uint32_t index)
{
    discovery_hello_t hello = {
        .id = index + 1, .list = s_discovery.sum, .set = s_discovery.set};
    memcpy (hello.address, s_discovery.list [index], sizeof hello.address);
    return hello;
}

static void
s_begin (void)
{
    char error [256];
    cr_assert (
        discovery_read_list (&s_discovery, "tcp://a:1,tcp://b:1,tcp://c:1", error, 256));
    s_own = s_hello (0);
}

TestSuite (discovery, .init = s_begin);

static discovery_verdict_t
s_decide (int64_t now)
{
    return discovery_decide (&s_discovery, &s_own, now, s_why, sizeof s_why);
}

static void
s_hear (discovery_hello_t hello, int64_t now)
{
    discovery_hear (&s_discovery, &hello, now);
}

Test (discovery, first_broker_founds_once_it_has_heard_all_others)
{
    cr_assert_eq (s_decide (100), DISCOVERY_WAITS);
    cr_assert (strstr (s_why, "waiting for tcp://b:1, tcp://c:1;"), "%s", s_why);
    s_hear (s_hello (1), 100);
    cr_assert_eq (s_decide (100), DISCOVERY_WAITS);
    s_hear (s_hello (2), 100);
    cr_assert_eq (s_decide (100), DISCOVERY_BOOTSTRAPS);
    cr_assert_eq (s_decide (100 + DISCOVERY_LOST_MS), DISCOVERY_WAITS,
                  "a silent broker counts");
}

Test (discovery, broker_with_tasks_founds_in_place_of_the_first)
{
    discovery_hello_t second = s_hello (1);
    second.blocks = 7;
    s_hear (second, 100);
    s_hear (s_hello (2), 100);
    cr_assert_eq (s_decide (100), DISCOVERY_WAITS);
    cr_assert_str_eq (s_why, "tcp://b:1 founds the cluster");
    s_own.blocks = 3;
    cr_assert_eq (s_decide (100), DISCOVERY_REFUSES, "two stores cannot become one");
}

Test (discovery, other_list_or_a_store_with_tasks_is_refused)
{
    discovery_hello_t second = s_hello (1);
    second.list++;
    second.set++;
    s_hear (second, 100);
    s_hear (s_hello (2), 100);
    cr_assert_eq (s_decide (100), DISCOVERY_REFUSES);
    cr_assert_not_null (strstr (s_why, "tcp://b:1 was given another list"));
    second = s_hello (1);
    second.cluster = 9;
    s_hear (second, 100);
    cr_assert_eq (s_decide (100), DISCOVERY_WAITS);
    s_own.blocks = 3;
    cr_assert_eq (s_decide (100), DISCOVERY_REFUSES);
}

//  Reads a list as another broker does, and lets that broker greet this one.

static void
s_hear_with_list (uint32_t index, const char *list)
{
    char error [256];
    discovery_t discovery;
    discovery_hello_t hello = s_hello (index);
    cr_assert (discovery_read_list (&discovery, list, error, sizeof error), "%s", error);
    hello.list = discovery.sum;
    hello.set = discovery.set;
    s_hear (hello, 100);
}

Test (discovery, same_addresses_in_another_order_and_form_are_the_same_list)
{
    s_hear_with_list (1, "tcp://C:1, tcp://b:01,tcp://a:1");
    s_hear_with_list (2, "tcp://b:1,tcp://a:1,tcp://c:1");
    cr_assert_eq (s_decide (100), DISCOVERY_BOOTSTRAPS, "%s", s_why);
    //  The first of each list differs, and all choose the same broker
    discovery_t other = s_discovery;
    discovery_hello_t own = s_hello (1);
    discovery_hear (&other, &s_own, 100);
    other.own = 1;
    discovery_hear (&other, &s_own, 100);
    own.list = 7;
    cr_assert_eq (discovery_decide (&other, &own, 100, s_why, sizeof s_why),
                  DISCOVERY_WAITS);
    cr_assert_str_eq (s_why, "tcp://a:1 founds the cluster");
    //  An earlier version only compares lists in order
    discovery_hello_t older = s_hello (1);
    older.set = 0;
    older.list++;
    s_hear (older, 100);
    cr_assert_eq (s_decide (100), DISCOVERY_REFUSES);
}

Test (discovery, empty_broker_alone_on_its_list_waits_for_its_former_cluster)
{
    char error [256];
    cr_assert (discovery_read_list (&s_discovery, "tcp://a:1", error, sizeof error));
    s_discovery.began = 100;
    cr_assert_eq (s_decide (100), DISCOVERY_WAITS);
    cr_assert_eq (s_decide (100 + DISCOVERY_ALONE_MS), DISCOVERY_BOOTSTRAPS);
    discovery_hello_t member = {.id = 8, .cluster = 9, .address = "tcp://b:1"};
    s_hear (member, 200);
    cr_assert_eq (s_decide (200 + DISCOVERY_ALONE_MS), DISCOVERY_WAITS);
    cr_assert (strstr (s_why, "admitted to the cluster of tcp://b:1"), "%s", s_why);
    s_own.blocks = 3;
    cr_assert_eq (s_decide (200), DISCOVERY_BOOTSTRAPS, "it has its tasks");
}

//  A broker has left its cluster with these blocks, and one of that cluster comes back.

static void
s_leave (uint64_t last, int64_t written_at)
{
    discovery_hello_t back = s_hello (1);
    s_discovery.left = (former_t){.cluster = 9, .runs = {{4, 100}}};
    s_own.blocks = 120;
    s_own.written_at = 1767225600000;
    s_own.apart = 500;
    back.cluster = 9;
    back.blocks = last;
    back.epoch = 4;
    back.written_at = written_at;
    s_hear (back, 100);
    cr_assert_eq (s_decide (100), DISCOVERY_REFUSES);
}

Test (discovery, advice_never_empties_a_store_with_tasks_that_no_other_has)
{
    s_leave (100, 1767225000000);
    cr_assert (
        strstr (s_why, "of tcp://b:1 is older, and has no task that this one lacks"));
    cr_assert (strstr (s_why, "start that broker with an empty store"));
    s_leave (101, 1767225000000);
    cr_assert (strstr (s_why, "is older: it was written last at 2025-12-31T23:50:00Z"));
    cr_assert (strstr (s_why, "Before that broker is started with an empty store, save"));
    cr_assert (strstr (s_why, "those from number 500 on"), "%s", s_why);
    s_leave (101, 1767226000000);
    cr_assert (strstr (s_why, "is newer"));
    cr_assert (strstr (s_why, "Before this broker is started with an empty store, save"));
    s_leave (101, 0);
    cr_assert (strstr (s_why, "Before one of the two brokers is started"), "%s", s_why);
    //  The other side of the same pair
    discovery_hello_t survivor = s_hello (1);
    survivor.blocks = 120;
    survivor.covers = true;
    s_discovery.left.cluster = 0;
    s_hear (survivor, 100);
    s_hear (s_hello (2), 100);
    cr_assert_eq (s_decide (100), DISCOVERY_REFUSES);
    cr_assert (strstr (s_why, "is newer, and has all tasks of this one"), "%s", s_why);
}

Test (discovery, leader_admits_only_brokers_without_tasks_of_their_own)
{
    members_running_t running [DISCOVERY_MAX];
    discovery_hello_t second = s_hello (1), third = s_hello (2);
    second.blocks = 7;
    third.cluster = 9;
    s_hear (second, 100);
    s_hear (third, 100);
    cr_assert_eq (discovery_running (&s_discovery, 9, 100, running), 1);
    cr_assert_eq (running [0].id, 3);
    cr_assert_eq (discovery_running (&s_discovery, 8, 100, running), 0,
                  "it is of another cluster");
    second.blocks = 0;
    s_hear (second, 100);
    cr_assert_eq (discovery_running (&s_discovery, 9, 100, running), 2);
}

Test (discovery, members_and_brokers_that_greet_are_known_besides_the_list)
{
    members_t members = {.count = 0};
    discovery_hello_t guest = {.id = 70};
    members_put (&members, 9, "tcp://d:1", true);
    discovery_learn (&s_discovery, &members);
    cr_assert_eq (s_discovery.known, 4);
    cr_assert (discovery_is_target (&s_discovery, 3, 100),
               "a member is greeted, heard or not");
    //  Many others that greet take the place of none of these
    for (int index = 0; index < 2 * DISCOVERY_MAX; index++, guest.id++) {
        snprintf (guest.address, sizeof guest.address, "tcp://x:%d", index + 1);
        s_hear (guest, 100 + index);
        cr_assert_eq (discovery_find (&s_discovery, guest.address, 200)->id, guest.id);
    }
    cr_assert_str_eq (s_discovery.list [2], "tcp://c:1");
    cr_assert_str_eq (s_discovery.list [3], "tcp://d:1");
    cr_assert_eq (s_discovery.known, DISCOVERY_MAX);
    cr_assert (discovery_is_target (&s_discovery, 5, 200));
    cr_assert_not (discovery_is_target (&s_discovery, 5, 200 + DISCOVERY_LOST_MS),
                   "it is gone");
    cr_assert_null (discovery_find (&s_discovery, guest.address, 200 + DISCOVERY_LOST_MS));
}

Test (discovery, broker_is_found_where_it_was_heard_last)
{
    discovery_hello_t second = s_hello (1);
    cr_assert_str_eq (discovery_where (&s_discovery, 2, "tcp://b:1", 100), "tcp://b:1");
    s_hear (second, 100);
    snprintf (second.address, sizeof second.address, "tcp://new:1");
    s_hear (second, 200);
    cr_assert_str_eq (discovery_where (&s_discovery, 2, "tcp://b:1", 200), "tcp://new:1");
    cr_assert_str_eq (discovery_where (&s_discovery, 3, "tcp://c:1", 200), "tcp://c:1");
    cr_assert_str_eq (
        discovery_where (&s_discovery, 2, "tcp://b:1", 200 + DISCOVERY_LOST_MS),
        "tcp://b:1");
}

Test (discovery, list_with_a_fault_is_refused)
{
    static const char *const lists [] = {"", "tcp://a:1,", ",tcp://a:1",
                                         "tcp://a:1,tcp://a:1", "a,b,c,d,e,f,g,h"};
    for (size_t index = 0; index < sizeof lists / sizeof lists [0]; index++) {
        char error [256];
        discovery_t discovery;
        cr_assert_not (discovery_read_list (&discovery, lists [index], error, sizeof error),
                       "%s", lists [index]);
        cr_assert_not_null (strstr (error, "invalid"));
    }
}

Test (discovery, greeting_comes_back_and_a_part_of_it_does_not)
{
    stint_writer_t out = {NULL, 0, 0}, again = {NULL, 0, 0};
    discovery_hello_t read;
    s_own.cluster = 5;
    s_own.full = true;
    s_own.removed = 6;
    s_own.written_at = 77;
    s_own.hears [s_own.hears_count++] = 12;
    snprintf (s_own.endpoint, sizeof s_own.endpoint, "tcp://a:5570");
    discovery_write (&s_own, &out);
    cr_assert (discovery_read (&read, stint_writer_bytes (&out)));
    cr_assert (read.full);
    cr_assert_eq (read.cluster, 5);
    cr_assert_str_eq (read.address, s_own.address);
    cr_assert_str_eq (read.endpoint, "tcp://a:5570");
    cr_assert_eq (read.written_at, 77);
    cr_assert_eq (read.hears [0], 12);
    discovery_write (&read, &again);
    cr_assert_eq (again.size, out.size);
    cr_assert_eq (memcmp (again.data, out.data, out.size), 0);
    stint_writer_clear (&again);
    for (size_t size = 0; size < out.size; size++)
        cr_assert_not (discovery_read (&read, (stint_bytes_t){out.data, size}));
    stint_writer_clear (&out);
}
