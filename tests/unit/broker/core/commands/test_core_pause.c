//  test_core_pause: the tasks of a paused batch do not start, and keep their order
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_sequence;  //  Sequence number of the next task
static uint64_t s_photos;    //  Numbers of two batches of the group "bread"
static uint64_t s_films;

//  Sends a BATCH message, which opens a batch and can also pause or resume it. Returns
//  its number.

static uint64_t
s_tell (const char *name, const char *operation)
{
    rig_deaf (s_rig);
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', name);
    if (operation)
        rig_text (s_rig, 'o', operation);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ACCEPTED);
    cr_assert (said);
    return said->reply.batch;
}

static void
s_start (const state_limits_t *limits)
{
    s_rig = rig_new (limits);
    s_client = rig_open (s_rig);
    s_sequence = 1;
    s_photos = s_tell ("photos", NULL);
    s_films = s_tell ("films", NULL);
}

static void
s_begin (void)
{
    s_start (NULL);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_pause, .init = s_begin, .fini = s_end);

//  Pushes tasks into a batch, or without a batch if `batch` is 0. If an option (term) is
//  given, it applies to all these tasks.

static void
s_push_with (uint64_t batch, uint32_t count, const char *term, const char *text,
             uint64_t number)
{
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 99);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', s_sequence);
    if (batch > 0)
        rig_number (s_rig, 'b', batch);
    if (term) {
        stint_wire_field (&s_rig->header, 'q');
        stint_write_map (&s_rig->header, 1);
        stint_write_text (&s_rig->header, term);
        if (text)
            stint_write_text (&s_rig->header, text);
        else
            stint_write_number (&s_rig->header, number);
    }
    rig_list (s_rig);
    for (uint32_t index = 0; index < count; index++)
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    s_sequence += count;
}

static void
s_push (uint64_t batch, uint32_t count)
{
    s_push_with (batch, count, NULL, NULL, 0);
}

//  Expects that a worker gets exactly the given tasks, in the given order.

static void
s_given (uint32_t worker, const char *ids)
{
    char *end;
    for (; *ids; ids = end) {
        rig_given (s_rig, worker, strtoul (ids, &end, 10));
        end += *end == ' ';
    }
    rig_given_nothing (s_rig, worker);
}

static const batch_t *
s_batch (uint64_t number)
{
    const batches_t *batches = &s_rig->core->batches;
    return &batches->batches.pool [batches_find (batches, number)];
}

//  Copies the live records of all journal blocks into new blocks, and deletes the old
//  blocks.

static void
s_move_on (void)
{
    rig_seal (s_rig);
    uint64_t block = s_rig->sealed;
    s_rig->slack = 0;
    journal_set_slack (core_journal (s_rig->core), 0);
    for (uint64_t count = 0; count < 200 && s_rig->trimmed < block; count++)
        rig_set (s_rig, s_client, "cake", "backoff", count + 1);
    cr_assert_geq (s_rig->trimmed, block);
}

//  ---------------------------------------------------------------------------------
//  Order

Test (core_pause, others_pass_and_afterwards_all_go_in_their_order)
{
    s_push (s_photos, 3);
    s_push (0, 2);
    s_push (s_photos, 1);
    s_tell ("photos", "pause");
    s_given (rig_worker (s_rig, 1, 2), "4 5");
    cr_assert_eq (s_batch (s_photos)->pause.aside.count, 3);
    core_audit (s_rig->core);
    s_push (0, 3);
    s_tell ("photos", "resume");
    s_given (rig_worker (s_rig, 2, 100), "1 2 3 6 7 8 9");
}

Test (core_pause, what_runs_goes_on_and_what_comes_meanwhile_waits)
{
    s_push (s_photos, 2);
    uint32_t worker = rig_worker (s_rig, 1, 1);
    uint64_t fence = rig_given (s_rig, worker, 1);
    s_tell ("photos", "pause");
    s_push (s_photos, 1);
    rig_result (s_rig, worker, 1, fence, 0, "loaf", 0);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DONE);
    rig_ready (s_rig, worker, 1, "bread", 5);
    rig_given_nothing (s_rig, worker);
    s_tell ("photos", "resume");
    s_given (worker, "2 3");
}

Test (core_pause, one_that_goes_on_does_not_take_another_along)
{
    s_push (s_photos, 2);
    s_push (s_films, 2);
    s_push (s_photos, 1);
    s_tell ("photos", "pause");
    s_tell ("films", "pause");
    uint32_t worker = rig_worker (s_rig, 1, 100);
    rig_given_nothing (s_rig, worker);
    s_tell ("films", "resume");
    s_given (worker, "3 4");
    s_tell ("photos", "resume");
    s_given (worker, "1 2 5");
}

Test (core_pause, a_task_that_failed_before_goes_first_afterwards)
{
    s_push (s_photos, 3);
    uint32_t worker = rig_worker (s_rig, 1, 1);
    uint64_t fence = rig_given (s_rig, worker, 1);
    s_tell ("photos", "pause");
    rig_result (s_rig, worker, 1, fence, 1, "burnt", 0);
    rig_ready (s_rig, worker, 1, "bread", 1);
    for (int seconds = 0; seconds < 100; seconds++) {
        rig_beat (s_rig, worker);
        rig_beat (s_rig, s_client);
        rig_pass (s_rig, 1000);
    }
    rig_given_nothing (s_rig, worker);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_READY);
    cr_assert_eq (s_batch (s_photos)->pause.aside.count, 3);
    s_tell ("photos", "resume");
    rig_given (s_rig, worker, 1);
}

//  When a large batch is paused or resumed, each run of the core handles only some of its
//  tasks.

Test (core_pause, a_batch_of_very_many_tasks_holds_nobody_up)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = 30000;
    rig_destroy (&s_rig);
    s_start (&limits);
    for (int pushes = 0; pushes < 5; pushes++)
        s_push (s_photos, 4000);
    s_push (0, 1);
    s_tell ("photos", "pause");
    uint32_t worker = rig_open (s_rig);
    rig_begin_ready (s_rig, 1, "bread", 2);
    rig_send (s_rig, worker);
    cr_assert (core_run (s_rig->core, s_rig->now, s_rig->effects));
    uint32_t aside = s_batch (s_photos)->pause.aside.count;
    cr_assert (aside > 0 && aside <= 4096, "%u at once", aside);
    rig_turn (s_rig);
    s_given (worker, "20001");
    cr_assert_eq (s_batch (s_photos)->pause.aside.count, 20000);
    core_audit (s_rig->core);
    s_push (0, 1);
    s_given (worker, "20002");
    s_push (0, 1);
    s_tell ("photos", "resume");
    core_audit (s_rig->core);
    s_given (rig_worker (s_rig, 2, 3), "1 2 3");
}

//  ---------------------------------------------------------------------------------
//  Suspended tasks count as ready

Test (core_pause, what_stands_aside_is_cancelled_and_expires_as_ever)
{
    s_push (s_photos, 3);
    s_push_with (s_photos, 1, "expires", NULL, 5000);
    s_tell ("photos", "pause");
    uint32_t worker = rig_worker (s_rig, 1, 10);
    cr_assert_eq (s_batch (s_photos)->pause.aside.count, 4);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 2, 0, 0);
    cr_assert_eq (rig_task (s_rig, 2)->state, STINT_CANCELLED);
    for (int seconds = 0; seconds < 6; seconds++) {
        rig_beat (s_rig, worker);
        rig_beat (s_rig, s_client);
        rig_pass (s_rig, 1000);
    }
    cr_assert_neq (rig_task (s_rig, 4)->state, STINT_READY);
    core_audit (s_rig->core);
    s_tell ("photos", "resume");
    s_given (worker, "1 3");
}

Test (core_pause, the_next_of_an_order_waits_for_one_that_is_paused)
{
    s_push_with (s_photos, 1, "order", "ann", 0);
    s_push_with (0, 1, "order", "ann", 0);
    s_tell ("photos", "pause");
    uint32_t worker = rig_worker (s_rig, 1, 10);
    rig_given_nothing (s_rig, worker);
    s_tell ("photos", "resume");
    rig_result (s_rig, worker, 1, rig_given (s_rig, worker, 1), 0, "", 0);
    s_given (worker, "2");
}

Test (core_pause, it_outlives_crashes_and_what_is_copied_forward)
{
    s_push (s_photos, 2);
    s_push (0, 1);
    s_tell ("photos", "pause");
    s_given (rig_worker (s_rig, 1, 1), "3");
    int64_t at = s_batch (s_photos)->pause.note.at;
    for (int crashes = 0; crashes < 2; crashes++) {
        rig_crash (s_rig, s_rig->sealed);
        core_audit (s_rig->core);
        cr_assert (s_batch (s_photos)->flags & BATCH_PAUSED);
        cr_assert_eq (s_batch (s_photos)->pause.note.at, at);
        s_client = rig_open (s_rig);
        rig_claim (s_rig, rig_open (s_rig), 1, "bread", 0, 3, rig_task (s_rig, 3)->fence);
        s_move_on ();
    }
    uint32_t worker = rig_worker (s_rig, 2, 10);
    rig_given_nothing (s_rig, worker);
    cr_assert_eq (s_batch (s_photos)->pause.aside.count, 2);
    s_tell ("photos", "resume");
    s_given (worker, "1 2");
}

//  ---------------------------------------------------------------------------------
//  Author, time and reason of a pause

//  Sends a BATCH message with one text field. Returns the command of the core's answer.

static int
s_say (const char *operation, const char *name, const char *text)
{
    rig_deaf (s_rig);
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', "photos");
    if (operation)
        rig_text (s_rig, 'o', operation);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, name);
    stint_write_text (&s_rig->header, text);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    return rig_hear (s_rig, s_client, 0)->reply.command;
}

Test (core_pause, who_says_why_is_quoted_until_it_goes_on)
{
    const group_note_t *note = &s_batch (s_photos)->pause.note;
    cr_assert_eq (s_say ("pause", "reason", "moving disks"), STP_ACCEPTED);
    cr_assert_str_eq (note->reason, "moving disks");
    int64_t at = note->at;
    rig_pass (s_rig, 1000);
    s_tell ("photos", "pause");
    cr_assert_str_eq (note->reason, "moving disks");
    cr_assert_eq (note->at, at);
    cr_assert_eq (s_say ("pause", "by", "ann"), STP_ACCEPTED);
    cr_assert (strcmp (note->by, "ann") == 0 && !*note->reason && note->at > at);
    s_tell ("photos", "seal");
    cr_assert_str_eq (note->by, "ann");
    s_tell ("photos", "resume");
    cr_assert (!*note->by && note->at == 0);
    cr_assert_eq (s_batch (s_photos)->flags, BATCH_SEALED);
}

Test (core_pause, what_means_nothing_is_refused)
{
    cr_assert_eq (s_say ("pause", "reason", "two\nlines"), STP_ERROR);
    cr_assert_eq (s_say ("pause", "why", "moving disks"), STP_ERROR);
    cr_assert_eq (s_say ("resume", "by", "ann"), STP_ERROR);
    cr_assert_eq (s_say (NULL, "by", "ann"), STP_ERROR);
    cr_assert_eq (s_say ("stop", "by", "ann"), STP_ERROR);
    cr_assert_eq (s_batch (s_photos)->flags, 0);
}
