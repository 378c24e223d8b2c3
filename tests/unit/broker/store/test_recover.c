//  test_recover: recovery from a storage engine that reports inconsistent data
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/recover.h"

#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>
#include <sys/mman.h>

//  A store engine that returns the journal blocks of the test, and reports the epoch and
//  the first block that the test chooses.

struct store {
    rig_t *rig;        //  Rig with the blocks
    uint64_t epoch;    //  Epoch that the engine reports
    uint64_t trimmed;  //  Last block that the engine does not return
};

static uint64_t
s_epoch (const store_t *self)
{
    return self->epoch;
}

static uint64_t
s_durable (const store_t *self)
{
    return self->rig->sealed;
}

static int
s_replay (store_t *self, store_replay_fn *callback, void *argument, char *error,
          size_t error_size)
{
    (void) error;
    (void) error_size;
    for (uint64_t number = self->trimmed + 1; number <= self->rig->sealed; number++) {
        const rig_block_t *block = &self->rig->blocks [number];
        if (!callback (number, (stint_bytes_t){block->data, block->size}, argument))
            break;
    }
    return 0;
}

static const store_engine_t s_engine = {.name = "odd",
                                        .epoch = s_epoch,
                                        .replay = s_replay,
                                        .durable = s_durable,
                                        .whole = true};

static rig_t *s_rig;

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    rig_push (s_rig, rig_open (s_rig), "bread", 1, 3, "flour");
}

static void
s_end (void)
{
    rig_destroy (&s_rig);
}

TestSuite (recover, .init = s_begin, .fini = s_end);

//  Recovers the store into a core with the given limits. Returns the exit code of the
//  broker, and writes the message into `error`.

static int
s_recover (store_t *store, const state_limits_t *limits, char *error, size_t size)
{
    core_t *core = core_new (limits, 1);
    stint_clock_t clock = {0};
    int code = recover_core (core, &s_engine, store, "pantry", &clock, error, size);
    if (code == 0)
        cr_assert_eq (core_totals (core).tasks, 3);
    core_destroy (&core);
    return code;
}

Test (recover, a_store_that_is_well_is_taken)
{
    char error [512] = "";
    store_t store = {s_rig, s_rig->epoch + 1, 0};
    cr_assert_eq (s_recover (&store, &s_rig->limits, error, sizeof error), 0, "%s", error);
}

//  The store engine keeps the number of restarts outside the journal blocks and without a
//  checksum, so the value can be damaged without notice.

Test (recover, a_count_of_lives_that_cannot_be_is_refused)
{
    uint64_t epochs [] = {0, s_rig->epoch, UINT64_MAX, UINT64_C (1) << 40};
    for (size_t index = 0; index < sizeof epochs / sizeof epochs [0]; index++) {
        char error [512] = "";
        store_t store = {s_rig, epochs [index], 0};
        cr_assert_eq (s_recover (&store, &s_rig->limits, error, sizeof error), 78);
        cr_assert (strstr (error, "restarts"), "%s", error);
    }
}

//  If a store without its last blocks were accepted, tasks would be lost without a message.

Test (recover, a_store_that_gives_back_nothing_of_what_it_has_is_refused)
{
    char error [512] = "";
    store_t store = {s_rig, s_rig->epoch + 1, 1000};
    cr_assert_eq (s_recover (&store, &s_rig->limits, error, sizeof error), 78);
    cr_assert (strstr (error, "last block"), "%s", error);
}

Test (recover, a_limit_that_is_too_low_is_named_with_what_to_do)
{
    char error [512] = "";
    state_limits_t limits = s_rig->limits;
    limits.groups = 1;
    rig_push (s_rig, rig_open (s_rig), "cheese", 4, 1, "milk");
    store_t store = {s_rig, s_rig->epoch + 1, 0};
    cr_assert_eq (s_recover (&store, &limits, error, sizeof error), 78);
    cr_assert (strstr (error, "limits/groups"), "%s", error);
    cr_assert (strstr (error, "raise"), "%s", error);
    cr_assert_null (strstr (error, "restore"), "%s", error);
}

#define S_MANY (UINT64_C (50) * STINT_LIST_MAX)  //  So many that memory is provided ahead

//  Returns how many of the next pages for tasks are in memory, besides the large page that
//  the last task is in.

static size_t
s_count_spare_pages (core_t *core)
{
    enum {
        PIECE = 2 << 20,
        PAGE = 4096
    };
    uint8_t there [64 * (PIECE / PAGE)];
    uintptr_t next = (uintptr_t) core_next_tasks (core, 0).data;
    next = (next + PIECE - 1) / PIECE * PIECE;
    cr_assert_eq (mincore ((void *) next, sizeof there * PAGE, there), 0);
    size_t count = 0;
    for (size_t page = 0; page < sizeof there; page++)
        count += there [page] & 1;
    return count;
}

Test (recover, many_tasks_take_no_more_memory_than_they_need)
{
    char error [512] = "";
    state_limits_t limits = rig_limits ();
    limits.tasks = 2000000;
    limits.defaults.list [0] = limits.tasks;
    rig_t *rig = rig_new (&limits);
    uint32_t session = rig_open (rig);
    for (uint64_t tasks = 0; tasks < S_MANY; tasks += STINT_LIST_MAX)
        rig_push (rig, session, "bread", tasks + 1, STINT_LIST_MAX, "flour");
    store_t store = {rig, rig->epoch + 1, 0};
    core_t *core = core_new (&limits, 1);
    stint_clock_t clock = {0};
    cr_assert_eq (
        recover_core (core, &s_engine, &store, "pantry", &clock, error, sizeof error), 0);
    cr_assert_eq (core_totals (core).tasks, S_MANY);
    cr_assert_eq (s_count_spare_pages (core), 0);
    core_destroy (&core);
    rig_destroy (&rig);
}
