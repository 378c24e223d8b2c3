//  test_core_meta: the metadata of tasks, from the push to the worker and the operator
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/task_meta.h"
#include "common/proto/stint_meta.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define TRACE "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_sequence;      //  Sequence number of the next task
static stint_writer_t s_writer;  //  Terms of the next task

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    s_sequence = 1;
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
    stint_writer_clear (&s_writer);
}

TestSuite (core_meta, .init = s_begin, .fini = s_end);

//  Returns terms with metadata: pairs of a name and a value, up to a null.

static stint_bytes_t
s_terms (const char *const *pairs)
{
    uint32_t count = 0;
    while (pairs [2 * count])
        count++;
    s_writer.size = 0;
    stint_write_map (&s_writer, 1);
    stint_write_text (&s_writer, "meta");
    stint_write_map (&s_writer, count);
    for (uint32_t index = 0; index < 2 * count; index++)
        stint_write_text (&s_writer, pairs [index]);
    return stint_writer_bytes (&s_writer);
}

#define TERMS(...) s_terms ((const char *const []){__VA_ARGS__, NULL})

//  Pushes `count` equal tasks, with terms of their own or (`all`) of the push.

static void
s_send (const char *body, stint_bytes_t terms, uint32_t count, bool all)
{
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', s_sequence);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', s_sequence);
    if (all) {
        stint_wire_field (&s_rig->header, 'q');
        stint_write_raw (&s_rig->header, terms);
    }
    rig_list (s_rig);
    stint_item_t item = {.body = stint_bytes_of (body)};
    if (!all)
        item.terms = terms;
    for (uint32_t index = 0; index < count; index++)
        rig_item (s_rig, STP_PUSH, &item);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

static uint64_t
s_push (const char *body, stint_bytes_t terms)
{
    s_send (body, terms, 1, false);
    s_sequence++;
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ACCEPTED);
    cr_assert (said);
    return said->reply.id;
}

static void
s_refused (stint_bytes_t terms, bool all)
{
    uint64_t held = core_totals (s_rig->core).tasks;
    s_send ("x", terms, 1, all);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ERROR);
    cr_assert (said);
    cr_assert_str_eq (said->body, "invalid");
    cr_assert_eq (core_totals (s_rig->core).tasks, held);
}

//  Returns the metadata of a task as text.

static const char *
s_meta (uint64_t id)
{
    static char text [2048];
    const task_t *task = rig_task (s_rig, id);
    cr_assert (task);
    stint_meta_tell (task_meta (s_rig->core, task), text, sizeof text);
    return text;
}

//  Expects that the worker has got this task with this payload. core_post compares the
//  metadata in the message with that in the journal. Returns the fence.

static uint64_t
s_given (uint32_t worker, uint64_t id, const char *body)
{
    const rig_said_t *said = rig_hear (s_rig, worker, STP_TASK);
    cr_assert (said);
    cr_assert_eq (said->reply.id, id);
    cr_assert_str_eq (said->body ? said->body : "", body);
    return said->reply.fence;
}

Test (core_meta, a_task_keeps_it_over_crashes_and_until_it_is_deleted)
{
    uint64_t id = s_push ("flour", TERMS ("shop", "ann", "traceparent", TRACE));
    cr_assert_eq (rig_task (s_rig, id)->payload.size, 5u + rig_task (s_rig, id)->meta);
    rig_crash (s_rig, s_rig->sealed);
    cr_assert_str_eq (s_meta (id), "traceparent=" TRACE " shop=ann");
    uint32_t worker = rig_worker (s_rig, 7, 1);
    uint64_t fence = s_given (worker, id, "flour");
    rig_result (s_rig, worker, id, fence, 0, "loaf", 0);
    cr_assert_eq (rig_task (s_rig, id)->state, STINT_DONE);
    cr_assert_str_eq (s_meta (id), "traceparent=" TRACE " shop=ann");
    rig_crash (s_rig, s_rig->sealed);
    cr_assert_str_eq (s_meta (id), "traceparent=" TRACE " shop=ann");
    s_client = rig_open (s_rig);
    rig_ask (s_rig, s_client, STP_DROP, "i", id, 0, 0);
    cr_assert_null (rig_task (s_rig, id));
}

Test (core_meta, live_records_are_copied_forward_with_it)
{
    uint64_t waiting = s_push ("flour", TERMS ("shop", "ann"));
    uint64_t empty = s_push ("", TERMS ("shop", "bob"));
    uint32_t worker = rig_worker (s_rig, 7, 1);
    uint64_t fence = s_given (worker, waiting, "flour");
    rig_result (s_rig, worker, waiting, fence, 0, "loaf", 0);
    fence = s_given (worker, empty, "");
    rig_result (s_rig, worker, empty, fence, STINT_DEAD, "burnt", 0);
    uint64_t before = s_rig->sealed;
    journal_set_slack (s_rig->core->journal, 0);
    for (int turn = 0; turn < 60 && s_rig->trimmed < before; turn++) {
        uint64_t id = s_push ("salt", (stint_bytes_t){NULL, 0});
        rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
        rig_ask (s_rig, s_client, STP_DROP, "i", id, 0, 0);
        rig_deaf (s_rig);
    }
    cr_assert_geq (s_rig->trimmed, before);
    cr_assert_str_eq (s_meta (waiting), "shop=ann");
    cr_assert_str_eq (s_meta (empty), "shop=bob");
    rig_crash (s_rig, s_rig->sealed);
    cr_assert_str_eq (s_meta (waiting), "shop=ann");
    cr_assert_eq (rig_task (s_rig, waiting)->payload.size, rig_task (s_rig, waiting)->meta);
    cr_assert_str_eq (s_meta (empty), "shop=bob");
}

Test (core_meta, a_push_can_give_it_to_all_of_its_tasks)
{
    s_send ("flour", TERMS ("shop", "ann"), 3, true);
    cr_assert_eq (rig_hear (s_rig, s_client, STP_ACCEPTED)->reply.count, 3);
    for (uint64_t id = 1; id <= 3; id++)
        cr_assert_str_eq (s_meta (id), "shop=ann");
    uint32_t worker = rig_worker (s_rig, 7, 3);
    for (uint64_t id = 1; id <= 3; id++)
        s_given (worker, id, "flour");
}

Test (core_meta, an_empty_map_for_all_tasks_of_a_push_is_none)
{
    s_send ("flour", TERMS (NULL), 3, true);
    cr_assert_eq (rig_hear (s_rig, s_client, STP_ACCEPTED)->reply.count, 3);
    for (uint64_t id = 1; id <= 3; id++)
        cr_assert_eq (rig_task (s_rig, id)->meta, 0);
    cr_assert_eq (s_rig->blocks [s_rig->sealed].data [7], '1');
}

Test (core_meta, a_task_without_it_is_written_as_before)
{
    uint64_t id = s_push ("flour", TERMS (NULL));
    cr_assert_eq (rig_task (s_rig, id)->meta, 0);
    cr_assert_eq (rig_task (s_rig, id)->payload.size, 5);
    cr_assert_eq (s_rig->blocks [s_rig->sealed].data [7], '1');
    s_push ("flour", TERMS ("shop", "ann"));
    cr_assert_eq (s_rig->blocks [s_rig->sealed].data [7], '2');
    s_push ("flour", (stint_bytes_t){NULL, 0});
    cr_assert_eq (s_rig->blocks [s_rig->sealed].data [7], '1');
}

Test (core_meta, what_is_no_metadata_is_refused)
{
    char long_value [1100];
    memset (long_value, 'x', sizeof long_value);
    long_value [1021] = '\0';
    s_push ("x", TERMS ("abc", long_value));  //  1024 bytes
    long_value [1021] = 'x';
    long_value [1022] = '\0';
    s_refused (TERMS ("abc", long_value), false);
    s_refused (TERMS ("abc", long_value), true);
    s_refused (TERMS ("", "x"), false);
    s_refused (TERMS ("-a", "x"), false);
    s_refused (TERMS ("a b", "x"), false);
    s_refused (TERMS ("a", "two\nlines"), false);
    s_refused (TERMS ("a", "\x1b[2J"), true);
    s_refused (TERMS ("a", "\xff"), false);
    s_refused (TERMS ("a", "1", "b", "2", "a", "3"), false);
    s_refused (stint_bytes_of ("\x81\xa4meta\xa1x"), false);          //  A text
    s_refused (stint_bytes_of ("\x81\xa4meta\x81\xa1x\x07"), false);  //  A number in it
    s_refused (stint_bytes_of ("\x81\xa4meta\x81\xa1x\xc4\x01y"), false);  //  Bytes in it
}

Test (core_meta, at_most_sixteen_names_are_taken)
{
    char names [17][16];
    const char *pairs [36] = {NULL};
    for (int index = 0; index < 17; index++) {
        snprintf (names [index], sizeof names [index], "n%d", index);
        pairs [2 * index] = names [index];
        pairs [2 * index + 1] = "v";
    }
    s_refused (s_terms (pairs), false);
    pairs [32] = NULL;
    s_push ("x", s_terms (pairs));
}

Test (core_meta, a_cluster_with_an_older_member_refuses_it)
{
    core_tell_records (s_rig->core, RECORD_MEMBERS, "tcp://old:5571");
    s_refused (TERMS ("shop", "ann"), false);
    s_refused (TERMS ("shop", "ann"), true);
    s_push ("x", (stint_bytes_t){NULL, 0});
    core_tell_records (s_rig->core, RECORD_NEWEST, "tcp://old:5571");
    s_push ("x", TERMS ("shop", "ann"));
}

//  The client repeats a push whose answer was lost. The broker has then written the
//  metadata before, and must not mix it up with that of other tasks.

Test (core_meta, a_refused_push_leaves_nothing_for_the_next_one)
{
    stint_bytes_t terms = stint_bytes_of ("\x82\xa4meta\x81\xa1x\xa1y\xa5"
                                          "after\x91\xcd\x27\x0f");  //  Task 9999
    s_refused (terms, false);
    uint64_t id = s_push ("flour", TERMS ("shop", "ann"));
    uint64_t other = s_push ("salt", (stint_bytes_t){NULL, 0});
    rig_crash (s_rig, s_rig->sealed);
    cr_assert_str_eq (s_meta (id), "shop=ann");
    cr_assert_str_eq (s_meta (other), "");
    uint32_t worker = rig_worker (s_rig, 7, 2);
    s_given (worker, id, "flour");
    s_given (worker, other, "salt");
}

//  Returns true when the last answer to a QUERY contains a text.

static bool
s_tells (const char *operation, uint64_t id, const char *text)
{
    rig_begin (s_rig, STP_QUERY);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'o', operation);
    if (id)
        rig_number (s_rig, 'i', id);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_STATE);
    cr_assert (said);
    return memmem (said->body, said->size, text, strlen (text)) != NULL;
}

Test (core_meta, queries_show_it)
{
    uint64_t id = s_push ("flour", TERMS ("shop", "ann"));
    cr_assert (s_tells ("task", id,
                        "\xa4meta\x81\xa4shop\xa3"
                        "ann"));
    cr_assert (s_tells ("tasks", 0,
                        "\xa4meta\x81\xa4shop\xa3"
                        "ann"));
    cr_assert (s_tells ("task", id, "\xa7payload\x05"));
    cr_assert (s_tells ("ping", 0, "\xa4meta\x01"));
    core_tell_records (s_rig->core, RECORD_MEMBERS, "tcp://old:5571");
    cr_assert_not (s_tells ("ping", 0, "\xa4meta\x01"));
}

//  Clients limit the values of a message, so a list of tasks with much text has several
//  parts.

Test (core_meta, long_lists_of_tasks_come_in_parts)
{
    char value [1000];
    memset (value, 'x', sizeof value - 1);
    value [sizeof value - 1] = '\0';
    s_send ("flour", TERMS ("shop", value), 600, true);
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
    uint64_t after = 0;
    uint32_t rows = 0, parts = 0;
    for (; after < 600; parts++) {
        rig_begin (s_rig, STP_QUERY);
        rig_number (s_rig, 'r', 1);
        rig_text (s_rig, 'o', "tasks");
        rig_number (s_rig, 'a', after);
        rig_number (s_rig, 'c', 1000);
        rig_send (s_rig, s_client);
        rig_turn (s_rig);
        const rig_said_t *said = rig_hear (s_rig, s_client, STP_STATE);
        cr_assert (said && said->size < (size_t) 64 * STINT_LIST_MAX);
        stint_reader_t reader =
            stint_reader_of ((stint_bytes_t){(const uint8_t *) said->body, said->size});
        stint_read_map (&reader);
        stint_read_bytes (&reader);
        stint_reader_t tasks = reader;
        rows += stint_read_array (&tasks);
        stint_read_skip (&reader);
        stint_read_bytes (&reader);
        after = stint_read_number (&reader);
    }
    cr_assert_eq (rows, 600);
    cr_assert_gt (parts, 1);
}

//  stint export reads payloads in this way.

Test (core_meta, payloads_are_read_without_it)
{
    s_push ("flour", TERMS ("shop", "ann"));
    rig_begin (s_rig, STP_QUERY);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'o', "payloads");
    rig_text (s_rig, 'g', "bread");
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_OUTCOME);
    cr_assert (said);
    cr_assert_eq (said->size, 5);
    cr_assert_str_eq (said->body, "flour");
}

Test (core_meta, the_news_of_a_dead_task_have_it)
{
    uint64_t id = s_push ("flour", TERMS ("shop", "ann", "traceparent", TRACE));
    uint32_t worker = rig_worker (s_rig, 7, 1);
    uint64_t fence = s_given (worker, id, "flour");
    rig_result (s_rig, worker, id, fence, 3, "burnt", 0);
    const news_t *news = news_next (s_rig->core);
    cr_assert (news);
    cr_assert_str_eq (news->meta, "traceparent=" TRACE " shop=ann");
}

Test (core_meta, tasks_of_a_schedule_have_it)
{
    rig_begin (s_rig, STP_SCHEDULE);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'o', "set");
    rig_text (s_rig, 'n', "hourly");
    rig_text (s_rig, 'g', "bread");
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "line");
    stint_write_text (&s_rig->header, "@every 10s");
    rig_list (s_rig);
    stint_item_t item = {.body = stint_bytes_of ("flour"), .terms = TERMS ("shop", "ann")};
    rig_item (s_rig, STP_SCHEDULE, &item);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
    rig_pass (s_rig, 10000);
    cr_assert_str_eq (s_meta (1), "shop=ann");
    rig_crash (s_rig, s_rig->sealed);
    cr_assert_str_eq (s_meta (1), "shop=ann");
    uint64_t next = s_rig->core->next_id;
    rig_pass (s_rig, 10000);
    cr_assert_str_eq (s_meta (next), "shop=ann");
    uint32_t worker = rig_worker (s_rig, 7, 1);
    s_given (worker, 1, "flour");
}
