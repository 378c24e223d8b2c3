//  test_recap: done tasks keep their history, and steps move between brokers
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/step_scene.h"

#include "broker/core/policy/disk_reserve.h"

#include <criterion/criterion.h>
#include <stdio.h>

static step_scene_t s_it;

static void
s_begin (void)
{
    step_scene_begin (&s_it);
    step_scene_record (&s_it, "charge", 11, "paid");
}

static void
s_end (void)
{
    step_scene_end (&s_it);
}

TestSuite (recap, .init = s_begin, .fini = s_end);

static void
s_succeed (void)
{
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 0, "loaf", 0);
    cr_assert_eq (rig_task (s_it.rig, 1)->state, STINT_DONE);
}

//  Returns a reader at one field of the answer to a query about task 1.

static stint_reader_t
s_query (const char *what, const char *field)
{
    uint32_t client = rig_open (s_it.rig);
    rig_begin (s_it.rig, STP_QUERY);
    rig_number (s_it.rig, 'r', 9);
    rig_text (s_it.rig, 'o', what);
    rig_number (s_it.rig, 'i', 1);
    rig_send (s_it.rig, client);
    rig_turn (s_it.rig);
    const rig_said_t *said = rig_hear (s_it.rig, client, STP_STATE);
    cr_assert (said);
    stint_reader_t reader =
        stint_reader_of ((stint_bytes_t){(uint8_t *) said->body, said->size});
    cr_assert (stint_read_find (&reader, field), "no %s", field);
    return reader;
}

//  Returns a number in the first row of a list.

static uint64_t
s_first (const char *what, const char *list, const char *field)
{
    stint_reader_t reader = s_query (what, list);
    cr_assert (stint_read_array (&reader) > 0 && stint_read_find (&reader, field));
    return stint_read_number (&reader);
}

Test (recap, takes_no_room_of_steps_or_of_the_group)
{
    s_succeed ();
    cr_assert (rig_task (s_it.rig, 1)->recap);
    cr_assert_eq (s_it.rig->core->steps.steps.count, 0);
    cr_assert_eq (row_group (s_it.rig->core, 1)->bytes, strlen ("loaf"));
}

Test (recap, its_times_go_on_and_survive_a_crash)
{
    int64_t began = s_it.rig->now;
    step_scene_fail (&s_it);
    s_succeed ();
    rig_pass (s_it.rig, 500);
    rig_crash (s_it.rig, s_it.rig->sealed);
    cr_assert_eq (s_first ("steps", "steps", "recorded"),
                  (uint64_t) (s_it.rig->now - began));
    cr_assert_eq (s_first ("task", "past", "began"), (uint64_t) (s_it.rig->now - began));
}

Test (recap, has_the_last_thousand_steps)
{
    char name [16];
    for (unsigned index = 0; index < RECAP_STEPS + 4; index++) {
        snprintf (name, sizeof name, "page-%u", index);
        step_scene_record (&s_it, name, 20 + index, "");
    }
    s_succeed ();
    cr_assert_eq (s_first ("steps", "steps", "number"), 6);
    stint_reader_t after = s_query ("steps", "after");
    cr_assert_eq (stint_read_number (&after), 105);
}

Test (recap, is_evicted_for_good_before_the_disk_is_full)
{
    s_succeed ();
    disk_measure (s_it.rig->core, 0, 3 * s_it.rig->core->recaps.bytes);
    rig_turn (s_it.rig);
    rig_crash (s_it.rig, s_it.rig->sealed);
    cr_assert_not (rig_task (s_it.rig, 1)->recap);
    cr_assert_eq (rig_task (s_it.rig, 1)->result.size, strlen ("loaf"));
}

Test (recap, a_repeated_message_is_recognized_after_the_eviction)
{
    step_scene_message (&s_it, "note", "hello", "first");
    step_scene_wait (&s_it, "boss", 12, "note", 0);
    s_succeed ();
    disk_measure (s_it.rig->core, 0, 3 * s_it.rig->core->recaps.bytes);
    rig_turn (s_it.rig);
    rig_crash (s_it.rig, s_it.rig->sealed);
    s_it.client = rig_open (s_it.rig);
    cr_assert_eq (s_it.rig->core->recaps.bytes, 0);
    step_scene_message (&s_it, "note", "hello", "first");
    step_scene_accepted (&s_it);
}

Test (recap, gives_way_to_tasks_in_a_small_store)
{
    static char payload [30000];
    memset (payload, 'x', sizeof payload - 1);
    s_succeed ();
    s_it.rig->core->limits.store_max = 40 * s_it.rig->core->recaps.bytes;
    payload [12 * s_it.rig->core->recaps.bytes] = '\0';
    rig_turn (s_it.rig);
    cr_assert (rig_task (s_it.rig, 1)->recap);
    rig_push (s_it.rig, s_it.client, "cake", 2, 1, payload);
    cr_assert (rig_task (s_it.rig, 2));
    cr_assert_not (rig_task (s_it.rig, 1)->recap);
}

//  Pushes a task that has only steps. Returns true if the broker accepts it.

static bool
s_import (uint64_t sequence, const uint8_t *steps, size_t size)
{
    const uint8_t terms [] = {0x81, 0xa5, 's', 't', 'e', 'p', 's', 0xcc, (uint8_t) size};
    rig_deaf (s_it.rig);
    rig_begin (s_it.rig, STP_PUSH);
    rig_number (s_it.rig, 'r', 9);
    rig_text (s_it.rig, 'g', "cake");
    rig_number (s_it.rig, 'p', 99);
    rig_number (s_it.rig, 's', sequence);
    rig_list (s_it.rig);
    rig_item (s_it.rig, STP_PUSH,
              &(stint_item_t){.body = {steps, size}, .terms = {terms, sizeof terms}});
    rig_send (s_it.rig, s_it.client);
    rig_turn (s_it.rig);
    return rig_hear (s_it.rig, s_it.client, STP_ACCEPTED) != NULL;
}

//  Copies the steps of task 1. Returns their size.

static size_t
s_read_steps (uint8_t steps [UINT8_MAX])
{
    stint_reader_t reader = s_query ("export", "value");
    stint_bytes_t bytes = stint_read_bytes (&reader);
    cr_assert_lt (bytes.size, UINT8_MAX);
    memcpy (steps, bytes.data, bytes.size);
    return bytes.size;
}

static size_t
s_export (uint8_t steps [UINT8_MAX])
{
    step_scene_message (&s_it, "note", "hello", "first");
    step_scene_wait (&s_it, "boss", 12, "approval", 5000);
    step_scene_leave (&s_it);
    return s_read_steps (steps);
}

TestSuite (step_import, .init = s_begin, .fini = s_end);

Test (step_import, a_task_and_its_steps_share_a_block_and_follow_the_wall_clock)
{
    uint8_t bytes [UINT8_MAX];
    core_t *core = s_it.rig->core;
    size_t size = s_export (bytes);
    journal_set_block (core->journal, 128);
    core->timetable.ahead += 700;
    cr_assert (s_import (1, bytes, size) && s_import (1, bytes, size));
    cr_assert_eq (core->steps.steps.count, 6);
    const step_t *wait =
        steps_row (&core->steps, steps_find (&core->steps, 2, stint_bytes_of ("boss")));
    cr_assert_eq (wait->until, rig_task (s_it.rig, 1)->until - 700);
    cr_assert_eq (wait->place.block, rig_task (s_it.rig, 2)->payload.block);
    cr_assert_eq (rig_task (s_it.rig, 2)->payload.size, 0);
}

Test (step_import, damaged_steps_are_refused_or_leave_a_store_that_opens)
{
    uint8_t bytes [UINT8_MAX];
    size_t size = s_export (bytes);
    uint64_t sequence = 1;
    cr_assert_not (s_import (sequence, bytes, size - 1));
    for (size_t bit = 0; bit < 8 * size; bit++) {
        bytes [bit / 8] ^= (uint8_t) (1 << bit % 8);
        sequence += s_import (sequence, bytes, size);
        bytes [bit / 8] ^= (uint8_t) (1 << bit % 8);
    }
    rig_crash (s_it.rig, s_it.rig->sealed);
}

Test (step_import, waits_for_the_upgrade_of_a_cluster)
{
    uint8_t bytes [UINT8_MAX];
    size_t size = s_export (bytes);
    core_tell_records (s_it.rig->core, RECORD_PERIOD, "tcp://old:5571");
    cr_assert_not (s_import (1, bytes, size));
}

//  Sends a request of the running attempt, with the members of step_scene_ask_t.
#define SAY(...)                                                                           \
    step_scene_say (                                                                       \
        &s_it, (step_scene_ask_t){.use = 1, .fence = s_it.fence, .what = __VA_ARGS__})

Test (step_import, failures_and_backoffs_move_and_a_renamed_wait_takes_no_message)
{
    uint8_t bytes [UINT8_MAX];
    SAY ("fail", "card", "declined");
    SAY ("watch", "old", NULL, "message", "go");
    step_scene_fail (&s_it);
    SAY ("watch", "new", NULL, "message", "go");
    SAY ("fail", "mail", "busy", "delay", .number = 1000);
    SAY ("suspend", "new", "mail");
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 1, "signal 9", 0);
    cr_assert (s_import (1, bytes, s_read_steps (bytes)));
    cr_assert_not (step_waits (
        steps_row (&s_it.rig->core->steps,
                   steps_find (&s_it.rig->core->steps, 2, stint_bytes_of ("old")))));

    step_scene_say (&s_it, (step_scene_ask_t){"send", "go", "yes", .task = 2});
    uint32_t worker = rig_open (s_it.rig);
    rig_ready (s_it.rig, worker, 8, "cake", 1);
    s_it.fence = rig_given (s_it.rig, worker, 2);
    SAY ("open", "card", .task = 2);
    step_scene_told (&s_it, STINT_DEAD, "declined");
    SAY ("open", "mail", .task = 2);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    cr_assert_eq (s_it.rig->last.reply.attempts, 1);
    SAY ("watch", "new", NULL, "message", "go", .task = 2);
    step_scene_told (&s_it, STINT_DONE, "yes");
}

Test (recap, a_done_task_acknowledges_only_the_messages_that_it_has_read)
{
    step_scene_message (&s_it, "go", "yes", "read");
    step_scene_message (&s_it, "stop", "no", "unread");
    rig_deaf (s_it.rig);
    SAY ("watch", "boss", NULL, "message", "go");
    step_scene_told (&s_it, STINT_DONE, "yes");
    s_succeed ();
    step_scene_crash (&s_it);

    step_scene_message (&s_it, "go", "yes", "read");
    step_scene_accepted (&s_it);
    cr_assert_eq (s_it.rig->last.reply.state, EFFECTS_FOUND);
    step_scene_message (&s_it, "stop", "no", "unread");
    step_scene_refused (&s_it, "ended");
    step_scene_message (&s_it, "go", "yes", "new");
    step_scene_refused (&s_it, "ended");
}
