//  test_core_token: tokens, by which the broker recognizes a push from another producer
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/reserved_record.h"
#include "client/shared/print/answer.h"
#include "tests/support/rig_request.h"

#include <criterion/criterion.h>

#define SPAN_MS 300000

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

TestSuite (core_token, .init = s_begin, .fini = s_end);

static void
s_pass (int64_t span_ms)
{
    rig_pass (s_rig, span_ms);
    s_client = rig_open (s_rig);
}

//  Writes a push of two tasks with a token.

static void
s_write (const char *name, bool from_end)
{
    stint_writer_t *out = &s_rig->header;
    rig_request_push (s_rig, "bread");
    stint_wire_field (out, 'q');
    stint_write_map (out, 1);
    stint_write_text (out, "token");
    stint_write_array (out, 4);
    stint_write_text (out, name);
    stint_write_number (out, SPAN_MS);
    stint_write_number (out, from_end);
    stint_write_number (out, UINT64_MAX);
    rig_list (s_rig);
    for (int count = 0; count < 2; count++)
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
}

//  Returns the task in the expected answer to such a push.

static uint64_t
s_push (const char *name, bool from_end, const char *answer)
{
    s_write (name, from_end);
    cr_assert_str_eq (rig_answer (s_rig, s_client), answer);
    return s_rig->last.reply.id;
}

static void
s_change (stp_command_t command, uint64_t id)
{
    rig_ask (s_rig, s_client, command, "i", id, 0, 0);
}

Test (core_token, it_lasts_from_each_accepted_push_whatever_becomes_of_the_tasks)
{
    for (int round = 0; round < 3; round++) {
        uint64_t id = s_push ("a", false, "ACCEPTED");
        for (uint64_t at = 0; round == 1 && at < 2; at++) {
            s_change (STP_CANCEL, id + at);
            s_change (STP_DROP, id + at);
        }
        s_pass (SPAN_MS - 1);
        cr_assert_eq (s_push ("a", false, "taken"), id);
        s_pass (1);
    }
    cr_assert_eq (core_keys_taken (s_rig->core), 0);
}

Test (core_token, it_can_last_from_the_end_of_its_last_task)
{
    uint64_t id = s_push ("a", true, "ACCEPTED");
    s_change (STP_CANCEL, id);
    s_pass (3 * SPAN_MS);
    rig_crash (s_rig, s_rig->durable);
    s_pass (1000);
    s_push ("a", true, "taken");
    s_change (STP_CANCEL, id + 1);
    s_pass (SPAN_MS - 500);
    s_change (STP_DROP, id + 1);
    s_pass (499);
    s_push ("a", true, "taken");
    s_pass (1);
    s_push ("a", true, "ACCEPTED");
}

Test (core_token, it_is_found_in_a_draining_group_and_after_a_restart)
{
    uint64_t id = s_push ("a", false, "ACCEPTED");
    rig_set (s_rig, s_client, "bread", "draining", 1);
    rig_crash (s_rig, s_rig->durable);
    s_pass (0);
    s_push ("b", false, "draining");
    cr_assert_eq (s_push ("a", false, "taken"), id);
    cr_assert (s_rig->last.reply.durable);
    rig_request (s_rig, STP_QUERY, "token", "bread");
    rig_text (s_rig, 'n', "a");
    cr_assert_str_eq (rig_answer (s_rig, s_client), "STATE");
    stint_bytes_t map = {(const uint8_t *) s_rig->last.body, s_rig->last.size};
    cr_assert (s_rig->last.reply.durable);
    cr_assert_eq (answer_number (map, FIELD_TASK), id);
    cr_assert_eq (answer_number (map, FIELD_COUNT), 2);
    cr_assert_eq (answer_number (map, FIELD_SUM), UINT64_MAX);
}

Test (core_token, each_access_key_has_its_own)
{
    static right_t keys [] = {{.name = "ann", .groups = {"bread"}},
                              {.name = "bob", .groups = {"bread"}}};
    s_push ("a", false, "ACCEPTED");
    for (size_t at = 0; at < 2; at++) {
        s_client = core_open (s_rig->core, s_rig->now, &keys [at]);
        uint64_t id = s_push ("a", false, "ACCEPTED");
        cr_assert_eq (s_push ("a", false, "taken"), id);
    }
}

Test (core_token, no_unique_key_can_have_the_text_of_one)
{
    s_push ("a", false, "ACCEPTED");
    reserved_record_t read;
    cr_assert (
        reserved_record_read (&read, s_rig->core, reserved_first (&s_rig->core->reserved)));
    cr_assert (terms_check (&(terms_t){.unique = read.key.name}, 0));
}

Test (core_token, an_invalid_one_and_an_older_member_let_no_task_in)
{
    s_push ("", false, "invalid");
    s_push ("12345678901234567890123456789012345678901", false, "invalid");
    core_tell_records (s_rig->core, RECORD_RECAPS_GONE, "tcp://old:5571");
    s_push ("a", false, "FULL");
    cr_assert_eq (s_rig->core->tasks.tasks.count, 0);
}
