//  test_core_disk: a full disk prevents pushes, but accepted tasks continue
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/disk_reserve.h"
#include "tests/sim/core_audit.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_reserve;

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    rig_push (s_rig, s_client, "bread", 1, 3, "flour");
    s_reserve = disk_reserve (s_rig->core);
    rig_deaf (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_disk, .init = s_begin, .fini = s_end);

static void
s_full (const char *part)
{
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_FULL);
    cr_assert (said, "not refused");
    cr_assert (strstr (said->body, part), "%s", said->body);
}

Test (core_disk, nobody_pushes_until_there_is_room)
{
    disk_note (s_rig->core, s_reserve - 1, 0);
    rig_push (s_rig, s_client, "bread", 4, 1, "flour");
    s_full ("disk of the broker's store is full");

    //  A repeated push still gets its answer
    rig_push (s_rig, s_client, "bread", 1, 3, "flour");
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));

    //  It counts as full until there is slightly more space than the reserve
    disk_note (s_rig->core, s_reserve + 1, 0);
    cr_assert (disk_is_full (s_rig->core));
    disk_note (s_rig->core, s_reserve + s_reserve / 16, 0);
    rig_push (s_rig, s_client, "bread", 4, 1, "flour");
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
}

//  Its free space is another matter: a backup must not end for the space of its blocks.

Test (core_disk, nobody_pushes_to_a_store_that_was_deleted)
{
    disk_note (s_rig->core, 2 * s_reserve, 0);
    disk_miss (s_rig->core, true);
    disk_note (s_rig->core, 2 * s_reserve, 0);
    rig_push (s_rig, s_client, "bread", 4, 1, "flour");
    s_full ("deleted or moved");
    cr_assert (disk_is_full (s_rig->core));
    cr_assert_not (disk_is_short (s_rig->core));
    disk_miss (s_rig->core, false);
    rig_push (s_rig, s_client, "bread", 4, 1, "flour");
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
}

Test (core_disk, a_push_that_the_store_can_never_hold_is_not_told_to_wait)
{
    static char payload [40001];
    memset (payload, 'x', 40000);
    s_rig->core->limits.store_max = 50000;
    rig_push (s_rig, s_client, "bread", 4, 1, payload);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ERROR);
    cr_assert (said);
    cr_assert_str_eq (said->body, "invalid");
    payload [30000] = '\0';
    rig_push (s_rig, s_client, "bread", 4, 1, payload);
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
    rig_push (s_rig, s_client, "bread", 5, 1, payload);
    s_full ("store/size_max");
}

Test (core_disk, a_push_that_does_not_fit_is_refused_and_a_smaller_one_is_not)
{
    size_t size = 2000000;
    char *body = calloc (1, size);
    cr_assert (body);
    memset (body, 'x', size - 1);
    disk_note (s_rig->core, s_reserve + 1000000, 0);
    rig_push (s_rig, s_client, "bread", 4, 1, body);
    free (body);
    s_full ("no room for that many bytes");
    rig_push (s_rig, s_client, "bread", 4, 1, "flour");
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
}

Test (core_disk, garbage_is_compacted_for_a_full_standby_that_can_hold_the_rest)
{
    static char payload [2000000];
    core_t *core = s_rig->core;
    memset (payload, 'x', sizeof payload - 1);
    rig_push (s_rig, s_client, "bread", 4, 1, payload);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 4, 0, 0);
    rig_ask (s_rig, s_client, STP_DROP, "i", 4, 0, 0);
    uint64_t reserve = disk_reserve (core);

    disk_note_standby (core, reserve);
    disk_note (core, 9 * reserve, 0);
    cr_assert_eq (journal_oldest (core_journal (core)), 0);
    disk_note_standby (core, 2 * reserve);
    disk_note (core, 9 * reserve, 0);
    cr_assert_neq (journal_oldest (core_journal (core)), 0);
    cr_assert_not (disk_is_full (core));
}

Test (core_disk, tasks_begin_and_end_and_are_cancelled_without_room_for_more)
{
    disk_note (s_rig->core, s_reserve / 2, 0);
    uint32_t worker = rig_worker (s_rig, 1, 2);
    uint64_t fence = rig_given (s_rig, worker, 1);
    rig_result (s_rig, worker, 1, fence, 0, "a loaf", 0);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DONE);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 3, 0, 0);
    cr_assert_eq (rig_task (s_rig, 3)->state, STINT_CANCELLED);
}

Test (core_disk, no_task_begins_without_room_for_its_result)
{
    disk_note (s_rig->core, s_reserve / 8, 0);
    uint32_t worker = rig_worker (s_rig, 1, 1);
    rig_given_nothing (s_rig, worker);
    disk_note (s_rig->core, s_reserve / 2, 0);
    rig_pass (s_rig, 1);
    rig_given (s_rig, worker, 1);
}

//  Sends the result of task 1 to a broker without room for it. Returns the fence.

static uint64_t
s_defer (uint32_t worker)
{
    uint64_t fence = rig_given (s_rig, worker, 1);
    rig_deaf (s_rig);
    disk_note (s_rig->core, s_reserve / 8, 0);
    rig_result (s_rig, worker, 1, fence, 0, "a loaf", 0);
    rig_pass (s_rig, 1000);
    cr_assert_null (rig_hear (s_rig, worker, STP_ACCEPTED));
    cr_assert_null (rig_hear (s_rig, worker, STP_BYE));
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_RUNNING);
    return fence;
}

Test (core_disk, a_result_waits_at_its_worker_until_there_is_room)
{
    uint32_t worker = rig_worker (s_rig, 1, 1);
    uint64_t fence = s_defer (worker);
    disk_note (s_rig->core, 2 * s_reserve, 0);
    rig_pass (s_rig, 1000);
    cr_assert (rig_hear (s_rig, worker, STP_BYE));
    worker = rig_open (s_rig);
    rig_claim (s_rig, worker, 1, "bread", 1, 1, fence);
    rig_result (s_rig, worker, 1, fence, 0, "a loaf", 0);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DONE);
    cr_assert_eq (rig_task (s_rig, 1)->attempts, 1);
}

Test (core_disk, the_result_of_a_cancelled_task_no_longer_waits_for_room)
{
    uint32_t worker = rig_worker (s_rig, 1, 1);
    s_defer (worker);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 1, 0, 0);
    rig_pass (s_rig, 1000);
    cr_assert (rig_hear (s_rig, worker, STP_BYE));
    cr_assert_eq (s_rig->core->disk.deferred, 0);
}

Test (core_disk, the_value_of_a_step_does_not_use_the_room_for_deletions)
{
    disk_note (s_rig->core, s_reserve / 8, 0);
    rig_begin (s_rig, STP_STEP);
    rig_number (s_rig, 'r', 9);
    rig_text (s_rig, 'o', "give");
    rig_number (s_rig, 'i', 1);
    rig_text (s_rig, 'n', "knead");
    rig_number (s_rig, 'w', 7);
    rig_list (s_rig);
    rig_item (s_rig, STP_STEP, &(stint_item_t){.body = stint_bytes_of ("dough")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    s_full ("disk of the broker's store is full");
}
