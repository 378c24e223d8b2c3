//  test_core_unique_list: pushes of several tasks that have unique keys
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdio.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_sequence;  //  Sequence number of the next task
static uint64_t s_request;   //  Number of the last request
static const char *s_mark;   //  Field `o` of the pushes

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    s_sequence = 1;
    s_mark = "unique";
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_unique_list, .init = s_begin, .fini = s_end);

//  Adds a task whose key is a letter. A sign before the letter selects unique_then, and a
//  dot stands for a task without a key. Returns the rest of the text.

static const char *
s_add (const char *keys)
{
    const char *then = *keys == '='   ? "replace"
                       : *keys == '!' ? "refuse"
                       : *keys == '>' ? "follow"
                                      : NULL;
    keys += then != NULL;
    stint_writer_t terms = {NULL, 0, 0};
    if (*keys != '.') {
        stint_write_map (&terms, 2);
        stint_write_text (&terms, "unique");
        stint_write_string (&terms, (stint_bytes_t){(const uint8_t *) keys, 1});
        stint_write_text (&terms, then ? "unique_then" : "unique_for");
        if (then)
            stint_write_text (&terms, then);
        else
            stint_write_number (&terms, 500);
    }
    stint_item_t item = {.body = stint_bytes_of ("x"), .terms = {terms.data, terms.size}};
    rig_item (s_rig, STP_PUSH, &item);
    stint_writer_clear (&terms);
    return keys + 1;
}

static void
s_send (const char *keys)
{
    rig_deaf (s_rig);
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', ++s_request);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', s_sequence);
    rig_text (s_rig, 'o', s_mark);
    rig_list (s_rig);
    while (*keys)
        keys = s_add (keys);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

static const rig_said_t *
s_answer (const char *keys, stp_command_t command)
{
    s_send (keys);
    const rig_said_t *said = rig_hear (s_rig, s_client, command);
    cr_assert (said && said->reply.request == s_request, "%s", keys);
    return said;
}

static uint64_t
s_accepted (const char *keys)
{
    const reply_t *reply = &s_answer (keys, STP_ACCEPTED)->reply;
    cr_assert_eq (reply->state, 0);
    s_sequence += reply->count;
    return reply->id;
}

//  Expects the holders of these keys: 0 for a free key, - for nil, and otherwise the
//  number of a task, counted from `first` as 1. No task may be added.

static void
s_held (const char *keys, uint64_t first, const char *expected)
{
    uint64_t next = s_rig->core->next_id;
    const rig_said_t *said = s_answer (keys, STP_STATE);
    stint_reader_t reader =
        stint_reader_of ((stint_bytes_t){(const uint8_t *) said->body, said->size});
    cr_assert (stint_read_find (&reader, "holders"));
    char found [16] = "";
    for (uint32_t at = 0, count = stint_read_array (&reader); at < count; at++) {
        stint_reader_t one = stint_reader_of (stint_read_skip (&reader));
        uint64_t id = stint_read_number (&one);
        found [at] = one.bad ? '-' : (char) (id ? '1' + id - first : '0');
    }
    cr_assert_str_eq (found, expected);
    cr_assert_eq (s_rig->core->next_id, next);
}

Test (core_unique_list, free_keys_are_taken_once_also_after_a_crash)
{
    uint64_t first = s_accepted ("a.=b!c>d");
    cr_assert_eq (s_sequence, 6);
    rig_crash (s_rig, s_rig->durable);
    s_client = rig_open (s_rig);
    s_sequence = 1;
    cr_assert_eq (s_accepted ("a.=b!c>d"), first);
    s_held ("dcbea.", first, "543010");
}

Test (core_unique_list, what_is_not_first_or_is_repeated_needs_its_own_push)
{
    s_held ("aba", 0, "00-");
    cr_assert_eq (s_rig->core->groups.groups.count, 0);
    uint64_t first = s_accepted ("abcd");
    s_held ("!abe", first, "-20");
    s_held ("a=bce", first, "1--0");
    s_held ("a>bce", first, "1--0");
    s_held ("aea", first, "10-");
    s_accepted ("ef");
}

Test (core_unique_list, a_reserved_key_is_taken_until_its_time_is_over)
{
    uint64_t first = s_accepted ("ab");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", first, 0, 0);
    s_held ("ac", first, "10");
    s_rig->now += 500;
    s_accepted ("ac");
}

Test (core_unique_list, holders_are_named_only_after_a_commit)
{
    s_accepted ("ab");
    s_rig->keeps_up = false;
    s_send ("ac");
    cr_assert_null (rig_hear (s_rig, s_client, STP_STATE));
    rig_seal (s_rig);
    rig_commit (s_rig, s_rig->sealed);
    cr_assert_not_null (rig_hear (s_rig, s_client, STP_STATE));
    rig_crash (s_rig, s_rig->durable);
}

Test (core_unique_list, an_old_member_gets_no_task_that_follows)
{
    core_tell_records (s_rig->core, RECORD_FOLLOW - 1, "tcp://old:5571");
    s_held ("a>b", 0, "0-");
    s_accepted ("ab");
}

Test (core_unique_list, a_list_without_the_mark_is_refused)
{
    s_mark = "";
    cr_assert_str_eq (s_answer ("ab", STP_ERROR)->body, "invalid");
}

Test (core_unique_list, all_keys_need_room)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = 4;
    rig_destroy (&s_rig);
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
    uint64_t first = s_accepted ("abc");
    for (uint64_t id = first; id < first + 3; id++) {
        rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
        rig_ask (s_rig, s_client, STP_DROP, "i", id, 0, 0);
    }
    cr_assert (strstr (s_answer ("de", STP_FULL)->body, "unique keys"));
    s_accepted ("d.");
}
