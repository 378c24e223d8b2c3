//  test_cluster_disk: the blocks that a broker of a cluster keeps in memory
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_disk.h"
#include "tests/support/check.h"

#include "broker/core/journal/journal_form.h"
#include "tests/support/idle_clock.h"
#include "tests/support/store_fixture.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <stdlib.h>

static store_fixture_t *s_fixture;  //  Has the folder of the store
static cluster_disk_t *s_disk;

static void
s_begin (void)
{
    idle_clock_start ();
    char error [256];
    int code;
    s_fixture = store_fixture_new (&store_lmdb);
    store_options_t options = s_fixture->options;
    options.size_max = (uint64_t) 1 << 30;
    s_disk = cluster_disk_new (&options, 7, error, sizeof error, &code);
    cr_assert_not_null (s_disk, "%s", error);
}

static void
s_end (void)
{
    cluster_disk_destroy (&s_disk);
    store_fixture_destroy (&s_fixture);
}

TestSuite (cluster_disk, .init = s_begin, .fini = s_end);

//  Appends the next block, as the leader has sent it.

static void
s_begin_append (uint64_t number, size_t size)
{
    uint8_t *block = calloc (1, size);
    cr_assert (block);
    journal_stamp (block, size, &(journal_header_t){.number = number, .epoch = 1}, true);
    cluster_disk_append (s_disk, number, (stint_bytes_t){block, size});
    free (block);
}

//  Also waits until the block is stored.

static void
s_append (uint64_t number, size_t size)
{
    s_begin_append (number, size);
    cluster_disk_settle (s_disk);
}

Test (cluster_disk, stored_blocks_stay_in_memory_until_they_are_applied)
{
    s_append (1, 5000);
    s_append (2, 5000);
    const uint8_t *first = cluster_disk_block (s_disk, 1).data;
    const uint8_t *second = cluster_disk_block (s_disk, 2).data;
    cluster_disk_return_applied (s_disk, 0, UINT64_MAX);
    cr_assert_eq (cluster_disk_block (s_disk, 1).data, first);
    cluster_disk_return_applied (s_disk, 1, UINT64_MAX);
    cr_assert_eq (cluster_disk_block (s_disk, 2).data, second);
    cr_assert_eq (cluster_disk_block (s_disk, 1).size, 5000, "it is read from the store");
}

//  The replica of a broker hears of a stored block in the next turn. Without a notification
//  that turn would wait for the leader's next heartbeat, and the leader for the answer.

Test (cluster_disk, notification_stays_until_the_next_turn)
{
    store_t *store = s_disk->store;
    struct pollfd item = {store_lmdb.notify_fd (store), POLLIN, 0};
    s_begin_append (1, 1000);
    cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1);
    cr_assert_leq (cluster_disk_stored (s_disk), 1);
    cr_assert_eq (poll (&item, 1, 0), 1);
    store_lmdb.acknowledge (store);
    cr_assert_eq (poll (&item, 1, 0), 0);
}

Test (cluster_disk, too_many_unapplied_blocks_are_read_from_the_store_instead)
{
    const size_t size = 1 << 20;
    s_append (1, size);
    const uint8_t *copy = cluster_disk_block (s_disk, 1).data;
    for (uint64_t number = 2; number <= 40; number++) {
        cluster_disk_return_applied (s_disk, 0, UINT64_MAX);
        s_append (number, size);
    }
    cluster_disk_return_applied (s_disk, 0, UINT64_MAX);
    stint_bytes_t block = cluster_disk_block (s_disk, 1);
    cr_assert_neq (block.data, copy);
    cr_assert_eq (block.size, size);
}

Test (cluster_disk, unapplied_blocks_keep_to_the_limit_of_a_small_broker)
{
    const size_t size = 1 << 20;
    for (uint64_t number = 1; number <= 8; number++) {
        s_append (number, size);
        cluster_disk_return_applied (s_disk, 0, 2 * size);
        cr_assert_leq (s_disk->copied, 2 * size);
        cr_assert (number > 2 || s_disk->copied == number * size, "the first ones stay");
    }
    cr_assert_eq (cluster_disk_block (s_disk, 1).size, size, "it is read from the store");
}
