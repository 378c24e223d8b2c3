//  test_core_description: descriptions of groups, and requests that name their version
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/apply.h"
#include "client/shared/print/answer.h"
#include "tests/support/rig_request.h"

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

TestSuite (core_description, .init = s_begin, .fini = s_end);

static const char *
s_describe (const char *group, uint64_t version, const char *text)
{
    rig_request (s_rig, STP_GROUP, "describe", group);
    rig_number (s_rig, 'v', version);
    rig_text (s_rig, 'm', text);
    return rig_answer (s_rig, s_client);
}

static uint64_t
s_described (const char *group, uint64_t version, const char *text)
{
    cr_assert_str_eq (s_describe (group, version, text), "ACCEPTED");
    return s_rig->last.reply.id;
}

static void
s_expect (const char *group, uint64_t version, const char *text)
{
    rig_request (s_rig, STP_QUERY, "description", group);
    cr_assert_str_eq (rig_answer (s_rig, s_client), "STATE");
    stint_bytes_t map = {(const uint8_t *) s_rig->last.body, s_rig->last.size};
    stint_reader_t reader = stint_reader_of (answer_value (map, FIELD_DESCRIPTION));
    stint_bytes_t found = stint_read_bytes (&reader);
    cr_assert_eq (answer_number (map, FIELD_VERSION), version);
    cr_assert (found.size == strlen (text) && memcmp (found.data, text, found.size) == 0);
}

//  Pushes a task that expects a version. Its unique key, if any, outlasts it by an hour.

static const char *
s_push (const char *group, uint64_t version, const char *unique)
{
    rig_request_push (s_rig, group);
    rig_number (s_rig, 'v', version);
    if (unique) {
        stint_wire_field (&s_rig->header, 'q');
        stint_write_map (&s_rig->header, 2);
        stint_write_text (&s_rig->header, "unique");
        stint_write_text (&s_rig->header, unique);
        stint_write_text (&s_rig->header, "unique_for");
        stint_write_number (&s_rig->header, 3600000);
    }
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    return rig_answer (s_rig, s_client);
}

static const char *
s_remove (const char *group, uint64_t version, bool keys)
{
    rig_request (s_rig, STP_GROUP, "remove", group);
    rig_number (s_rig, 'v', version);
    rig_number (s_rig, 'x', keys);
    return rig_answer (s_rig, s_client);
}

static void
s_restart (void)
{
    rig_crash (s_rig, s_rig->durable);
    s_client = rig_open (s_rig);
}

Test (core_description, only_the_writer_that_has_read_the_last_version_succeeds)
{
    cr_assert_str_eq (s_describe ("bread", 5, "rye"), "stale");
    cr_assert_eq (s_rig->core->groups.groups.count, 0);
    uint64_t first = s_described ("bread", 0, "rye");
    cr_assert_str_eq (s_describe ("bread", 0, "spelt"), "stale");
    uint64_t second = s_described ("bread", first, "wheat\n");
    cr_assert_str_eq (s_describe ("bread", first, "spelt"), "stale");
    s_expect ("bread", second, "wheat\n");
    cr_assert_eq (s_described ("bread", second, ""), 0);
    s_restart ();
    s_expect ("bread", 0, "");
}

Test (core_description, the_longest_one_outlasts_compaction_and_a_restart)
{
    static char text [STINT_DESCRIPTION_MAX + 2];
    memset (text, 'x', STINT_DESCRIPTION_MAX + 1);
    cr_assert_str_eq (s_describe ("bread", 0, text), "invalid");
    uint64_t version = s_described ("bread", 0, text + 1), other = 0;
    uint64_t block = s_rig->sealed;
    for (int count = 0; s_rig->trimmed < block; count++) {
        cr_assert_lt (count, 1000);
        other = s_described ("cake", other, text + 1);
    }
    s_restart ();
    s_expect ("bread", version, text + 1);
}

Test (core_description, a_push_for_a_removed_group_reaches_neither_it_nor_its_successor)
{
    cr_assert_str_eq (s_push ("bread", 0, NULL), "stale");
    uint64_t first = s_described ("bread", 0, "rye");
    cr_assert_str_eq (s_remove ("bread", first + 1, false), "stale");
    cr_assert_str_eq (s_remove ("bread", first, false), "ACCEPTED");
    cr_assert_str_eq (s_push ("bread", first, NULL), "stale");
    cr_assert_eq (s_rig->core->groups.groups.count, 0);
    s_restart ();
    uint64_t second = s_described ("bread", 0, "rye");
    cr_assert_str_eq (s_push ("bread", first, NULL), "stale");
    cr_assert_str_eq (s_push ("bread", second, NULL), "ACCEPTED");
    rig_request (s_rig, STP_CANCEL, NULL, "bread");
    rig_number (s_rig, 'v', first);
    cr_assert_str_eq (rig_answer (s_rig, s_client), "stale");
}

Test (core_description, a_removal_can_release_the_unique_keys_of_its_group_only)
{
    const char *groups [] = {"bread", "cake", "bread"};
    uint64_t versions [] = {s_described ("bread", 0, "rye"),
                            s_described ("cake", 0, "nut")};
    for (size_t at = 0; at < 3; at++) {
        cr_assert_str_eq (s_push (groups [at], versions [at % 2], at ? "b" : "a"),
                          "ACCEPTED");
        uint64_t id = s_rig->last.reply.id;
        rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
        rig_ask (s_rig, s_client, STP_DROP, "i", id, 0, 0);
    }
    cr_assert_str_eq (s_remove ("bread", versions [0], false), "occupied");
    cr_assert_str_eq (s_remove ("bread", versions [0], true), "ACCEPTED");
    cr_assert_eq (s_rig->last.reply.state, 0);
    s_restart ();
    cr_assert_eq (s_rig->core->groups.groups.count, 1);
    cr_assert_eq (core_keys_taken (s_rig->core), 1);
}

Test (core_description, many_unique_keys_are_released_by_several_requests)
{
    char name [16];
    state_limits_t limits = rig_limits ();
    limits.tasks = 20000;
    rig_destroy (&s_rig);
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
    uint64_t version = s_described ("bread", 0, "rye");
    for (uint32_t count = 0; count < limits.tasks; count++) {
        snprintf (name, sizeof name, "k%u", count);
        record_unique_t record =
            RECORD (UNIQUE, .group = 1, .id = 1, .until = INT64_MAX / 4);
        record.name = stint_bytes_of (name);
        apply_now (s_rig->core, &record.head);
    }
    cr_assert_str_eq (s_remove ("bread", version, true), "ACCEPTED");
    cr_assert_eq (s_rig->last.reply.state, EFFECTS_MORE);
    cr_assert_eq (s_rig->core->groups.groups.count, 1);
    cr_assert_str_eq (s_remove ("bread", version, true), "ACCEPTED");
    cr_assert_eq (s_rig->core->groups.groups.count, 0);
}

Test (core_description, a_group_with_one_is_not_evicted)
{
    char name [16];
    uint64_t version = s_described ("bread", 0, "rye");
    for (uint32_t count = 0; count < 2 * s_rig->limits.groups; count++) {
        snprintf (name, sizeof name, "g%u", count);
        rig_request (s_rig, STP_BATCH, NULL, name);
        rig_text (s_rig, 'n', "b");
        rig_answer (s_rig, s_client);
    }
    cr_assert_gt (s_rig->core->totals.evicted_groups, 0);
    s_expect ("bread", version, "rye");
}

Test (core_description, writing_takes_the_right_to_manage_and_reading_any_right)
{
    static right_t user = {.name = "ann", .groups = {"bread", "bread"}};
    uint64_t version = s_described ("bread", 0, "rye");
    s_described ("cake", 0, "nut");
    s_client = core_open (s_rig->core, s_rig->now, &user);
    cr_assert_str_eq (s_describe ("bread", version, "spelt"), "denied");
    s_expect ("bread", version, "rye");
    rig_request (s_rig, STP_QUERY, "description", "cake");
    cr_assert_str_eq (rig_answer (s_rig, s_client), "denied");
}

Test (core_description, a_cluster_with_an_older_member_refuses_it)
{
    core_tell_records (s_rig->core, RECORD_RECAPS_GONE, "tcp://old:5571");
    cr_assert_str_eq (s_describe ("bread", 0, "rye"), "invalid");
    cr_assert_eq (s_rig->core->groups.groups.count, 0);
}
