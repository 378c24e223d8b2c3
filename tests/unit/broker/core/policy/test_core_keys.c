//  test_core_keys: limits on the number and size of unfinished tasks of a key
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_sequence;  //  Sequence number of the next task
static char s_words [1024];  //  Message of the last refusal; empty if the push was accepted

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
}

TestSuite (core_keys, .init = s_begin, .fini = s_end);

//  Adds a task to the current push, written as BODY, or as KEY=BODY with a key of its
//  own. Half of the pushes send the key without a map of further options.

static void
s_add (const char *word, size_t size)
{
    static stint_writer_t terms;
    const uint8_t *at = (const uint8_t *) word;
    const uint8_t *sign = memchr (word, '=', size);
    stint_item_t item = {.body = {at, size}};
    if (sign) {
        terms.size = 0;
        if (s_sequence % 2) {
            stint_write_map (&terms, 2);
            stint_write_text (&terms, "priority");
            stint_write_number (&terms, 5);
            stint_write_text (&terms, "key");
        }
        stint_write_bytes (&terms, (stint_bytes_t){at, (size_t) (sign - at)});
        item.terms = stint_writer_bytes (&terms);
        item.body = (stint_bytes_t){sign + 1, (size_t) (at + size - sign - 1)};
    }
    rig_item (s_rig, STP_PUSH, &item);
}

//  Pushes tasks to the group "bread". `tasks` has one word for each task, and `key`
//  applies to tasks without a key of their own. Returns the command of the core's answer.

static int
s_push (const char *key, const char *tasks)
{
    rig_deaf (s_rig);
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 99);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', s_sequence);
    stint_wire_field (&s_rig->header, 'q');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "key");
    stint_write_text (&s_rig->header, key);
    rig_list (s_rig);
    for (size_t size; (size = strcspn (tasks, " ")) > 0;
         tasks += size + (tasks [size] != 0))
        s_add (tasks, size);
    uint32_t count = s_rig->list_count;
    rig_send (s_rig, s_client);
    snprintf (s_words, sizeof s_words, "%s", s_rig->core->words.text);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, 0);
    cr_assert (said && said->reply.request == 99);
    if (said->reply.command == STP_ACCEPTED)
        s_sequence += count;
    else
        cr_assert (said->reply.brief);
    return said->reply.command;
}

static void
s_taken (const char *key, const char *tasks)
{
    cr_assert_eq (s_push (key, tasks), STP_ACCEPTED, "%s", s_words);
}

//  Expects a push to be delayed or refused with the given message, and to create no task.

static void
s_not_taken (int command, const char *key, const char *tasks, const char *words)
{
    uint64_t held = core_totals (s_rig->core).tasks;
    cr_assert_eq (s_push (key, tasks), command);
    cr_assert_str_eq (s_words, words);
    cr_assert_eq (core_totals (s_rig->core).tasks, held);
    core_audit (s_rig->core);
}

static const char s_two_tasks [] = "key \"ann\" has 2 tasks that have not ended, and the "
                                   "group's key_tasks is 2";

Test (core_keys, a_key_has_so_many_tasks_until_one_of_them_ends)
{
    rig_set (s_rig, s_client, "bread", "key_tasks", 2);
    s_taken ("ann", "1 2");
    s_not_taken (STP_FULL, "ann", "3", s_two_tasks);
    s_taken ("bob", "3");
    s_taken ("", "4 5 6");
    uint32_t worker = rig_worker (s_rig, 1, 1);
    uint64_t fence = rig_given (s_rig, worker, 1);
    s_not_taken (STP_FULL, "ann", "7", s_two_tasks);
    rig_result (s_rig, worker, 1, fence, 0, "", 0);
    s_taken ("ann", "7");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 2, 0, 0);
    s_taken ("ann", "8");
    s_not_taken (STP_FULL, "ann", "9", s_two_tasks);
    rig_set (s_rig, s_client, "bread", "key_tasks", 3);
    s_taken ("ann", "9");
    rig_set (s_rig, s_client, "bread", "key_tasks", 0);
    s_taken ("ann", "10 11 12 13");
}

Test (core_keys, each_task_of_a_push_counts_for_its_own_key)
{
    rig_set (s_rig, s_client, "bread", "key_tasks", 2);
    s_taken ("ann", "1 bob=2 carol=3 =4 =5 =6");
    s_taken ("ann", "bob=7 8 carol=9");
    s_not_taken (STP_FULL, "dave", "1 eve=2 ann=3 eve=4", s_two_tasks);
    s_taken ("dave", "1 eve=2 eve=4");
}

Test (core_keys, payloads_of_a_key_have_so_many_bytes)
{
    rig_set (s_rig, s_client, "bread", "key_bytes", 10);
    s_taken ("ann", "1234 5678 bob=12345678");
    s_not_taken (STP_FULL, "ann", "123",
                 "key \"ann\" has 8 bytes in tasks that have not ended, and the group's "
                 "key_bytes is 10");
    s_taken ("ann", "12");
    uint32_t worker = rig_worker (s_rig, 1, 1);
    rig_result (s_rig, worker, 1, rig_given (s_rig, worker, 1), 0, "a long result", 0);
    s_taken ("ann", "1234");
}

Test (core_keys, a_push_that_never_fits_is_refused_for_good)
{
    rig_set (s_rig, s_client, "bread", "key_tasks", 2);
    rig_set (s_rig, s_client, "bread", "key_bytes", 10);
    s_taken ("ann", "1 2");
    //  The group is full for ann, and bob's tasks can never fit: the second reason is
    //  reported
    s_not_taken (
        STP_ERROR, "ann", "3 bob=1 bob=2 bob=3",
        "key \"bob\" has 3 tasks in one push, and the group's key_tasks is 2: push "
        "less at once");
    s_not_taken (STP_ERROR, "bob", "12345678901",
                 "key \"bob\" has 11 bytes in one push, and the group's key_bytes is 10: "
                 "push less at once");
}

Test (core_keys, a_group_that_is_not_there_yet_has_the_limits_of_all)
{
    record_settings_t settings = s_rig->limits.defaults;
    settings.key_tasks = 1;
    core_set_defaults (s_rig->core, &settings);
    s_not_taken (
        STP_ERROR, "ann", "1 2",
        "key \"ann\" has 2 tasks in one push, and the group's key_tasks is 1: push "
        "less at once");
    cr_assert_eq (s_rig->core->groups.groups.count, 0);
    s_taken ("ann", "1 bob=2");
}

Test (core_keys, what_is_no_key_is_refused_as_that)
{
    char word [80];
    rig_set (s_rig, s_client, "bread", "key_tasks", 1);
    memset (word, 'k', 65);
    snprintf (word + 65, sizeof word - 65, "=1");
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 99);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', 1);
    rig_list (s_rig);
    s_add (word, strlen (word));
    rig_send (s_rig, s_client);
    cr_assert_str_eq (rig_hear (s_rig, s_client, STP_ERROR)->body, "invalid");
}

Test (core_keys, what_is_tried_again_counts_again_and_is_not_refused)
{
    rig_set (s_rig, s_client, "bread", "key_tasks", 2);
    s_taken ("ann", "1 2");
    uint32_t worker = rig_worker (s_rig, 1, 2);
    rig_result (s_rig, worker, 1, rig_given (s_rig, worker, 1), 3, "", 0);
    rig_result (s_rig, worker, 2, rig_given (s_rig, worker, 2), 1, "", 0);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DEAD);
    cr_assert_eq (rig_task (s_rig, 2)->state, STINT_DELAYED);
    s_taken ("ann", "3");
    s_not_taken (STP_FULL, "ann", "4", s_two_tasks);
    rig_ask (s_rig, s_client, STP_RETRY, "i", 1, 0, 0);
    cr_assert_neq (rig_task (s_rig, 1)->state, STINT_DEAD);
    s_not_taken (
        STP_FULL, "ann", "4",
        "key \"ann\" has 3 tasks that have not ended, and the group's key_tasks is 2");
}

//  Pushes a task that replaces the previous task with the same unique key.

static int
s_replace (const char *body)
{
    rig_deaf (s_rig);
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 99);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', s_sequence);
    stint_wire_field (&s_rig->header, 'q');
    stint_write_map (&s_rig->header, 3);
    stint_write_text (&s_rig->header, "key");
    stint_write_text (&s_rig->header, "ann");
    stint_write_text (&s_rig->header, "unique");
    stint_write_text (&s_rig->header, "cart");
    stint_write_text (&s_rig->header, "unique_then");
    stint_write_text (&s_rig->header, "replace");
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of (body)});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, 0);
    s_sequence += said->reply.command == STP_ACCEPTED;
    return said->reply.command;
}

Test (core_keys, who_takes_the_place_of_a_task_needs_no_other)
{
    rig_set (s_rig, s_client, "bread", "key_tasks", 2);
    rig_set (s_rig, s_client, "bread", "key_bytes", 10);
    s_taken ("ann", "1");
    cr_assert_eq (s_replace ("12345678"), STP_ACCEPTED);
    cr_assert_eq (s_replace ("123456789"), STP_ACCEPTED);
    cr_assert_eq (s_replace ("1234567890"), STP_FULL);
    cr_assert_eq (rig_task (s_rig, 2)->state, STINT_CANCELLED);
    cr_assert_eq (rig_task (s_rig, 3)->state, STINT_READY);
    s_not_taken (STP_FULL, "ann", "2", s_two_tasks);
}

Test (core_keys, a_schedule_waits_until_its_key_has_room)
{
    rig_set (s_rig, s_client, "bread", "key_tasks", 2);
    rig_begin (s_rig, STP_SCHEDULE);
    rig_number (s_rig, 'r', 5);
    rig_text (s_rig, 'o', "set");
    rig_text (s_rig, 'n', "rolls");
    rig_text (s_rig, 'g', "bread");
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "line");
    stint_write_text (&s_rig->header, "@every 2s");
    stint_wire_field (&s_rig->header, 'q');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "key");
    stint_write_text (&s_rig->header, "ann");
    rig_list (s_rig);
    rig_item (s_rig, STP_SCHEDULE, &(stint_item_t){.body = stint_bytes_of ("x")});
    rig_send (s_rig, s_client);
    for (int second = 0; second < 20; second++)
        rig_pass (s_rig, 1000);
    cr_assert_eq (core_totals (s_rig->core).tasks, 2);
    rig_set (s_rig, rig_open (s_rig), "bread", "key_tasks", 3);
    rig_pass (s_rig, 2000);
    cr_assert_eq (core_totals (s_rig->core).tasks, 3);
}

Test (core_keys, counts_are_the_same_after_restarts_and_copies)
{
    rig_set (s_rig, s_client, "bread", "key_tasks", 2);
    rig_set (s_rig, s_client, "bread", "key_bytes", 100);
    s_taken ("ann", "1234 5678 bob=1");
    //  Pushed and cancelled tasks fill the journal, which copies the other tasks forward
    for (uint64_t id = 4; id < 400; id++) {
        s_taken ("carol", "a-body-that-fills-the-journal");
        rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
        rig_ask (s_rig, s_client, STP_DROP, "i", id, 0, 0);
    }
    cr_assert (s_rig->trimmed > 0);
    for (int restarts = 0; restarts < 2; restarts++) {
        rig_crash (s_rig, s_rig->sealed);
        core_audit (s_rig->core);
        s_client = rig_open (s_rig);
        s_not_taken (STP_FULL, "ann", "3", s_two_tasks);
    }
    s_taken ("bob", "2");
}

Test (core_keys, a_push_of_many_keys_is_added_up_key_by_key)
{
    static char tasks [STINT_LIST_MAX * 10];
    size_t size = 0;
    state_limits_t limits = rig_limits ();
    limits.tasks = 2 * STINT_LIST_MAX;
    rig_destroy (&s_rig);
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
    rig_set (s_rig, s_client, "bread", "key_tasks", 1);
    for (int index = 0; index < STINT_LIST_MAX; index++)
        size +=
            (size_t) snprintf (tasks + size, sizeof tasks - size, "%d=x ", 1000 + index);
    s_taken ("", tasks);
    s_not_taken (
        STP_FULL, "", tasks,
        "key \"1000\" has 1 task that has not ended, and the group's key_tasks is 1");
}
