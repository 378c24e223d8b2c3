//  test_core_kept: batches that keep their results for clients that were interrupted
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_sum.h"
#include "tests/support/after_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

#define KEPT_MS 60000  //  Setting keep_results of the group

static after_client_t s_me;
static uint32_t s_worker;

static void
s_begin (void)
{
    after_begin (&s_me, NULL);
    rig_set (s_me.rig, s_me.client, "bread", "keep_results", KEPT_MS);
    s_worker = rig_worker (s_me.rig, 5, 8);
}

static void
s_end (void)
{
    after_end (&s_me);
}

TestSuite (core_kept, .init = s_begin, .fini = s_end);

//  Creates a batch whose results stay in the broker after they were collected. Returns
//  its number.

static uint64_t
s_keep (const char *name, const char *operation)
{
    rig_t *rig = s_me.rig;
    rig_begin (rig, STP_BATCH);
    rig_number (rig, 'r', 1);
    rig_text (rig, 'g', "bread");
    rig_text (rig, 'n', name);
    if (operation)
        rig_text (rig, 'o', operation);
    stint_wire_field (&rig->header, 'f');
    stint_write_map (&rig->header, 1);
    stint_write_text (&rig->header, "keep");
    stint_write_number (&rig->header, 1);
    rig_deaf (rig);
    rig_send (rig, s_me.client);
    rig_turn (rig);
    const rig_said_t *said = rig_hear (rig, s_me.client, STP_ACCEPTED);
    cr_assert (said);
    return said->reply.batch;
}

//  Pushes one task, on condition that the batch already has `before` tasks. Returns the
//  number of the new task, or 0 if the push was refused.

static uint64_t
s_push (uint64_t batch, uint64_t before, const char *payload)
{
    rig_t *rig = s_me.rig;
    rig_begin (rig, STP_PUSH);
    rig_number (rig, 'r', 1);
    rig_text (rig, 'g', "bread");
    rig_number (rig, 'p', 7);
    rig_number (rig, 's', s_me.sequence);
    rig_number (rig, 'b', batch);
    rig_number (rig, 'k', before);
    rig_list (rig);
    rig_item (rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of (payload)});
    rig_deaf (rig);
    rig_send (rig, s_me.client);
    rig_turn (rig);
    const rig_said_t *said = rig_hear (rig, s_me.client, 0);
    cr_assert (said);
    if (said->reply.command == STP_ACCEPTED) {
        s_me.sequence++;
        return said->reply.id;
    }
    cr_assert_str_eq (said->body, "moved");
    return 0;
}

static void
s_finish (uint64_t id, uint32_t verdict)
{
    rig_result (s_me.rig, s_worker, id, rig_task (s_me.rig, id)->fence, verdict, "a loaf",
                0);
}

//  Requests the checksums of the tasks in a batch that follow a given task, and compares
//  them.

static void
s_check_sums (uint64_t batch, uint64_t after, uint64_t number, const char *const *payloads,
              uint32_t count)
{
    rig_t *rig = s_me.rig;
    rig_begin (rig, STP_QUERY);
    rig_number (rig, 'r', 3);
    rig_text (rig, 'o', "sums");
    rig_number (rig, 'b', batch);
    rig_number (rig, 'a', after);
    rig_deaf (rig);
    rig_send (rig, s_me.client);
    rig_turn (rig);
    const rig_said_t *said = rig_hear (rig, s_me.client, STP_STATE);
    cr_assert (said);
    stint_reader_t reader =
        stint_reader_of ((stint_bytes_t){(const uint8_t *) said->body, said->size});
    cr_assert_eq (stint_read_map (&reader), 4);
    stint_read_bytes (&reader);
    cr_assert_eq (stint_read_number (&reader), number);
    stint_read_bytes (&reader);
    stint_bytes_t sums = stint_read_bytes (&reader);
    cr_assert_eq (sums.size, 4 * count);
    for (uint32_t index = 0; index < count; index++) {
        const uint8_t *at = sums.data + 4 * index;
        uint32_t sum = (uint32_t) at [0] << 24 | (uint32_t) at [1] << 16
                       | (uint32_t) at [2] << 8 | at [3];
        uint32_t wanted =
            payloads [index] ? stint_sum (stint_bytes_of (payloads [index])) : 0;
        cr_assert_eq (sum, wanted, "place %lu", number + index);
    }
}

Test (core_kept, a_payload_is_known_again_when_it_is_gone)
{
    static const char *const payloads [] = {"flour", "salt", "flour"};
    uint64_t other = after_batch (&s_me, "other", false);
    uint64_t batch = s_keep ("loaves", NULL);
    uint64_t first = s_push (batch, 0, "flour");
    after_push (&s_me, &(after_push_wish_t){.batch = other});
    uint64_t second = s_push (batch, 1, "salt");
    s_push (batch, 2, "flour");
    s_finish (first, 0);
    s_finish (second, 3);
    s_check_sums (batch, 0, 1, payloads, 3);
    s_check_sums (batch, first, 2, payloads + 1, 2);
    after_move_on (&s_me);
    after_crash (&s_me);
    s_check_sums (batch, 0, 1, payloads, 3);
    after_ask (&s_me, STP_DROP, second);
    s_check_sums (batch, 0, 1, (const char *const []){"flour", NULL, "flour"}, 3);
    s_check_sums (other, 0, 1, (const char *const []){NULL}, 1);
}

Test (core_kept, a_done_task_whose_push_is_trimmed_has_its_sum_after_a_crash)
{
    uint64_t batch = s_keep ("loaves", NULL);
    uint64_t first = s_push (batch, 0, "flour");
    s_finish (first, 0);
    after_move_on (&s_me);
    after_crash (&s_me);
    s_check_sums (batch, 0, 1, (const char *const []){"flour"}, 1);
}

Test (core_kept, a_push_that_expects_another_number_of_tasks_is_refused)
{
    uint64_t batch = s_keep ("loaves", NULL);
    cr_assert_eq (s_push (batch, 1, "flour"), 0);
    cr_assert_gt (s_push (batch, 0, "flour"), 0);
    cr_assert_eq (s_push (batch, 0, "flour"), 0);
    cr_assert_gt (s_push (batch, 1, "flour"), 0);
}

Test (core_kept, results_stay_when_they_were_collected_until_the_batch_is_complete)
{
    uint64_t batch = s_keep ("loaves", NULL);
    uint64_t first = s_push (batch, 0, "flour");
    uint64_t second = s_push (batch, 1, "salt");
    s_finish (first, 0);
    rig_ask (s_me.rig, s_me.client, STP_COLLECT, "bck", batch, 8, 1);
    cr_assert_eq (after_state (&s_me, first), STINT_DONE);
    rig_pass (s_me.rig, 3 * KEPT_MS);
    after_crash (&s_me);
    rig_pass (s_me.rig, 3 * KEPT_MS);
    cr_assert_eq (after_state (&s_me, first), STINT_DONE);

    //  The results are also kept for some time after the end
    s_worker = rig_worker (s_me.rig, 6, 8);
    s_finish (second, 0);
    after_batch (&s_me, "loaves", true);
    rig_pass (s_me.rig, KEPT_MS / 2);
    cr_assert_eq (after_state (&s_me, first), STINT_DONE);
    after_crash (&s_me);
    rig_pass (s_me.rig, KEPT_MS / 4);
    cr_assert_eq (after_state (&s_me, first), STINT_DONE);
    rig_pass (s_me.rig, KEPT_MS);
    cr_assert_eq (after_state (&s_me, first), 0);
    cr_assert_eq (after_state (&s_me, second), 0);
}

//  Acknowledges the outcomes of a batch up to a cursor, and tells the broker to keep the
//  failed tasks.

static void
s_collect_done (uint64_t batch, uint64_t cursor)
{
    rig_begin (s_me.rig, STP_COLLECT);
    rig_number (s_me.rig, 'r', 4);
    rig_number (s_me.rig, 'b', batch);
    rig_number (s_me.rig, 'c', 8);
    rig_number (s_me.rig, 'k', cursor);
    rig_text (s_me.rig, 'o', "keep");
    rig_send (s_me.rig, s_me.client);
    rig_turn (s_me.rig);
}

Test (core_kept, failed_tasks_stay_when_their_collector_asks_for_it)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    uint64_t first = after_push (&s_me, &(after_push_wish_t){.batch = batch, .count = 5});
    s_finish (first, 0);
    s_finish (first + 1, 3);
    s_finish (first + 2, 0);
    after_ask (&s_me, STP_CANCEL, first + 3);
    s_finish (first + 4, 3);
    s_collect_done (batch, 4);
    static const uint8_t left [] = {0, STINT_DEAD, 0, STINT_CANCELLED, STINT_DEAD};
    for (int round = 0; round < 3; round++) {
        for (uint64_t index = 0; index < 5; index++)
            cr_assert_eq (after_state (&s_me, first + index), left [index], "%lu", index);
        if (round == 0)
            after_move_on (&s_me);
        after_crash (&s_me);
    }

    //  A retried task runs again, and is deleted in the end like any other
    after_ask (&s_me, STP_RETRY, first + 1);
    s_worker = rig_worker (s_me.rig, 6, 8);
    s_finish (first + 1, 0);
    cr_assert_eq (after_state (&s_me, first + 1), STINT_DONE);
    s_collect_done (batch, 6);
    cr_assert_eq (after_state (&s_me, first + 1), 0);
    cr_assert_eq (after_state (&s_me, first + 4), STINT_DEAD);
    rig_pass (s_me.rig, 2 * KEPT_MS);
    cr_assert_eq (after_state (&s_me, first + 3), 0);
    cr_assert_eq (after_state (&s_me, first + 4), 0);
}

Test (core_kept, results_of_a_batch_that_was_aborted_stay_too)
{
    uint64_t batch = s_keep ("loaves", NULL);
    after_limit (&s_me, "loaves", 0);
    uint64_t first = s_push (batch, 0, "flour");
    uint64_t second = s_push (batch, 1, "salt");
    s_finish (first, 0);
    s_finish (second, 3);
    rig_ask (s_me.rig, s_me.client, STP_COLLECT, "bck", batch, 8, 2);
    cr_assert_eq (after_state (&s_me, first), STINT_DONE);
    cr_assert_eq (after_state (&s_me, second), STINT_DEAD);
}

Test (core_kept, a_batch_without_tasks_makes_room_for_another_of_its_name)
{
    uint64_t batch = s_keep ("loaves", NULL);
    cr_assert_eq (s_keep ("loaves", "anew"), batch);
    uint64_t first = s_push (batch, 0, "flour");
    after_batch (&s_me, "loaves", true);
    s_finish (first, 0);
    cr_assert_eq (s_keep ("loaves", "anew"), batch);
    after_ask (&s_me, STP_DROP, first);
    cr_assert_eq (s_keep ("loaves", NULL), batch);
    uint64_t next = s_keep ("loaves", "anew");
    cr_assert_neq (next, batch);
    cr_assert_gt (s_push (next, 0, "flour"), 0);
}

Test (core_kept, a_batch_that_others_wait_for_makes_no_room)
{
    uint64_t batch = s_keep ("loaves", NULL);
    uint64_t first = s_push (batch, 0, "flour");
    after_push (&s_me, &(after_push_wish_t){.batches = {batch}, .when = "any"});
    s_finish (first, 0);
    after_ask (&s_me, STP_DROP, first);
    cr_assert_eq (s_keep ("loaves", "anew"), batch);
}
