//  test_client_step: requests of the client library about steps, to a broker with a script
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_step.h"
#include "tests/support/fake_broker.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#define LARGE 200000  //  Size of a result that does not fit into the first frame

static fake_t s_fake;
static stint_client_t *s_client;
static stint_step_t s_step;

static void
s_begin (fake_fn *script, int timeout_ms)
{
    fake_start (&s_fake, script);
    s_client = stint_client_new (s_fake.endpoint);
    stint_client_set_timeout (s_client, timeout_ms);
    s_step = (stint_step_t){.task = 17, .fence = 5, .name = "charge"};
}

static void
s_end (void)
{
    fake_join (&s_fake);
    stint_client_destroy (&s_client);
    fake_stop (&s_fake);
}

TestSuite (client_step, .fini = s_end);

//  Waits for a request with this operation, and checks the fields that all have. Returns
//  the number of its use.

static uint64_t
s_expect (fake_t *fake, const char *operation)
{
    fake_expect (fake, STP_STEP);
    stint_reader_t fields = stint_reader_of (fake->last.fields);
    fake_assert (fake_is (fake->last.operation, operation));
    fake_assert (fake->last.id == 17 && fake_is (fake->last.name, "charge"));
    fake_assert (fake->last.worker != 0);
    fake_assert (stint_read_find (&fields, "fence") && stint_read_number (&fields) == 5);
    return fake->last.worker;
}

static void
s_answer (fake_t *fake, stint_state_t state, const char *value)
{
    stint_item_t item = {.id = 17, .verdict = state, .body = stint_bytes_of (value)};
    stint_wire_begin (&fake->out, STP_OUTCOME);
    stint_wire_number (&fake->out, 'r', fake->last.request);
    size_t list = stint_wire_list (&fake->out);
    stint_wire_put (&fake->out, STP_OUTCOME, &item);
    stint_write_array_close (&fake->out, list, 1);
    fake_send_out (fake);
}

static void
s_accept (fake_t *fake)
{
    fake_accept (fake, fake->last.request, 0, 0);
}

//  ---------------------------------------------------------------------------------

static void
s_record_one (fake_t *fake)
{
    stint_item_t item = {.id = 0};
    uint64_t use = s_expect (fake, "begin");
    s_answer (fake, STINT_RUNNING, "");
    fake_assert (s_expect (fake, "end") == use);
    fake_assert (stint_wire_next (&fake->last, &item) && fake_is (item.body, "receipt"));
    s_accept (fake);
    fake_assert (s_expect (fake, "begin") != use);
    s_answer (fake, STINT_DONE, "receipt");
}

Test (client_step, it_is_run_and_recorded_or_has_its_result)
{
    stint_bytes_t result;
    s_begin (s_record_one, 10000);
    cr_assert_eq (stint_client_begin_step (s_client, &s_step, &result), STINT_OK);
    cr_assert_not (s_step.recorded);
    result = stint_bytes_of ("receipt");
    cr_assert_eq (stint_client_end_step (s_client, &s_step, result), STINT_OK);
    cr_assert_eq (stint_client_begin_step (s_client, &s_step, &result), STINT_OK);
    cr_assert (s_step.recorded);
    cr_assert (fake_is (result, "receipt"));
}

//  The broker is silent, full, and killed. All requests have the same use.

static void
s_disturb (fake_t *fake)
{
    uint64_t use = s_expect (fake, "write");
    fake_assert (s_expect (fake, "write") == use);
    fake_full (fake, fake->last.request, 5, "no room");
    fake_assert (s_expect (fake, "write") == use);
    fake_die (fake);
    fake_bind (fake);
    fake_assert (s_expect (fake, "write") == use);
    s_accept (fake);
    fake_assert (s_expect (fake, "write") != use);
    s_accept (fake);
}

Test (client_step, a_repeated_request_is_the_same_use)
{
    stint_bytes_t value = stint_bytes_of ("250");
    s_begin (s_disturb, 300);
    cr_assert_eq (stint_client_write_checkpoint (s_client, &s_step, value),
                  STINT_ERR_UNREACHABLE);
    stint_client_set_timeout (s_client, -1);
    cr_assert_eq (stint_client_write_checkpoint (s_client, &s_step, value), STINT_OK);
    cr_assert_eq (stint_client_write_checkpoint (s_client, &s_step, value), STINT_OK);
}

//  Returns the first bytes of the unique key of the next message.

static uint64_t
s_expect_key (fake_t *fake)
{
    uint64_t head = 0;
    fake_expect (fake, STP_STEP);
    stint_reader_t fields = stint_reader_of (fake->last.fields);
    fake_assert (stint_read_find (&fields, "unique"));
    stint_bytes_t key = stint_read_bytes (&fields);
    fake_assert (key.size >= sizeof head);
    memcpy (&head, key.data, sizeof head);
    return head;
}

static void
s_miss_answer (fake_t *fake)
{
    uint64_t key = s_expect_key (fake);
    fake_die (fake);
    fake_bind (fake);
    fake_assert (s_expect_key (fake) == key);
    s_accept (fake);
    fake_assert (s_expect_key (fake) != key);
    s_accept (fake);
}

Test (client_step, a_repeated_message_has_the_same_key)
{
    stint_bytes_t value = stint_bytes_of ("yes");
    s_begin (s_miss_answer, -1);
    for (int count = 0; count < 2; count++)
        cr_assert_eq (stint_client_send (s_client, 17, "boss", value, NULL, NULL),
                      STINT_OK);
}

static void
s_take_large (fake_t *fake)
{
    stint_item_t item = {.id = 0};
    fake_expect (fake, STP_QUERY);  //  Precedes a large first message of a connection
    for (int count = 0; count < 2; count++) {
        s_expect (fake, count == 0 ? "end" : "write");
        fake_assert (fake->count == 2 && stint_wire_next (&fake->last, &item));
        fake_assert (item.body.size == LARGE && item.body.data [LARGE - 1] == 'x');
        s_accept (fake);
    }
}

Test (client_step, a_large_result_has_its_own_frame)
{
    uint8_t *bytes = malloc (LARGE);
    memset (bytes, 'x', LARGE);
    stint_bytes_t result = {bytes, LARGE};
    s_begin (s_take_large, 10000);
    cr_assert_eq (stint_client_end_step (s_client, &s_step, result), STINT_OK);
    cr_assert_eq (stint_client_write_checkpoint (s_client, &s_step, result), STINT_OK);
    result.size = ((size_t) 64 << 20) + 1;
    cr_assert_eq (stint_client_end_step (s_client, &s_step, result), STINT_ERR_INVALID);
    free (bytes);
}

static void
s_refuse (fake_t *fake)
{
    static const char *const codes [] = {"used", "begun", "stale", "unknown", "denied"};
    for (size_t at = 0; at < sizeof codes / sizeof codes [0]; at++) {
        s_expect (fake, "begin");
        fake_error (fake, fake->last.request, codes [at], "no");
    }
}

Test (client_step, each_refusal_has_its_status)
{
    static const stint_status_t statuses [] = {STINT_ERR_INVALID, STINT_ERR_TAKEN,
                                               STINT_ERR_STALE, STINT_ERR_NOT_FOUND,
                                               STINT_ERR_DENIED};
    stint_bytes_t result;
    s_begin (s_refuse, 10000);
    for (size_t at = 0; at < sizeof statuses / sizeof statuses [0]; at++)
        cr_assert_eq (stint_client_begin_step (s_client, &s_step, &result), statuses [at]);
    s_step.name = "a b";
    cr_assert_eq (stint_client_begin_step (s_client, &s_step, &result), STINT_ERR_INVALID);
}

static uint64_t
s_expect_sum (fake_t *fake)
{
    s_expect (fake, "children");
    stint_reader_t fields = stint_reader_of (fake->last.fields);
    fake_assert (stint_read_find (&fields, "sum"));
    return stint_read_number (&fields);
}

static void
s_know_legacy_sum (fake_t *fake)
{
    fake_assert (s_expect_sum (fake) == 1977164761);
    fake_error (fake, fake->last.request, "ended", "other children");
    fake_assert (s_expect_sum (fake) == 1963573385);
    s_answer (fake, STINT_DONE, "A");
}

Test (client_step, refused_children_are_offered_with_the_legacy_checksum)
{
    stint_bytes_t result;
    stint_bytes_t payload = stint_bytes_of ("a");
    stint_children_t children = {.group = "parts", .payloads = &payload, .count = 1};
    s_begin (s_know_legacy_sum, 10000);
    cr_assert_eq (stint_client_run_children (s_client, &s_step, &children, &result),
                  STINT_OK);
    cr_assert (s_step.recorded);
    cr_assert_str_empty (stint_client_error (s_client));
}
