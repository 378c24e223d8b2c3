//  test_store_power: the store after a power failure at any moment
//  SPDX-License-Identifier: MPL-2.0
//
//  A store is used, and each of its writes and syncs is recorded. For one in three of them,
//  the test reconstructs what the disk may contain if the power fails before it has ended,
//  and opens this store: it must have all blocks that were durable when the call began.
//
//  To prove that lost blocks are noticed, two bugs are planted into the record: blocks
//  count as durable when their write begins, and the log reuses the space of blocks that
//  LMDB does not have on the disk.

#include "broker/store/store_wal.h"
#include "tests/chaos/chaos_replica.h"
#include "tests/chaos/io_fault.h"
#include "tests/support/check.h"
#include "tests/support/store_fixture.h"

#include <assert.h>
#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define S_CALLS 10000  //  Most calls that are recorded
#define S_DATA "data.mdb"

typedef enum {
    S_NO_BUG,
    S_ANSWERS_EARLY,  //  Blocks are durable when their write begins
    S_REUSES_EARLY    //  LMDB's writes do not reach the disk once the log is in use
} s_bug_t;

static struct {
    store_fixture_t *store;      //  The store that is recorded
    s_bug_t bug;                 //  The planted bug
    FILE *log;                   //  Record of all calls, for chaos_replica
    uint64_t calls;              //  Number of recorded calls
    bool open;                   //  The store answers
    bool logged;                 //  A block was written to the store's log
    uint64_t trimmed;            //  Last block that is no longer needed
    uint64_t durable [S_CALLS];  //  Last durable block when each call began
    uint64_t first [S_CALLS];    //  First block that was needed then
} s_self;

TestSuite (store_power, .description = CHECK_LONG);

//  ---------------------------------------------------------------------------
//  Recording

static void
s_write_line (disk_line_t line, const char *name, const void *data)
{
    snprintf (line.name, sizeof line.name, "%s", name);
    fwrite (&line, sizeof line, 1, s_self.log);
    if (data)
        fwrite (data, 1, (size_t) line.size, s_self.log);
}

//  Records a call and its end. A replica that goes to this call does not read the end.

static void
s_write_call (disk_line_t line, const char *name, const void *data)
{
    line.number = s_self.calls++;
    s_write_line (line, name, data);
    s_write_line (
        (disk_line_t){.kind = DISK_DONE, .number = line.number, .size = line.size}, name,
        NULL);
}

//  Records the contents of a file that are certainly on the disk.

static void
s_hold (const char *name)
{
    FILE *file = fopen (store_fixture_file (s_self.store, name), "r");
    static uint8_t bytes [2 * WAL_SIZE];
    cr_assert (file, "%s", name);
    size_t size = fread (bytes, 1, sizeof bytes, file);
    cr_assert_lt (size, sizeof bytes);
    fclose (file);
    s_write_line ((disk_line_t){.kind = DISK_HOLDS, .size = (int64_t) size}, name, bytes);
}

//  Is called by the threads of the store before each write and sync.

static void
s_on_call (int file, const void *data, size_t size, off_t offset)
{
    char link [64], path [512];
    snprintf (link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t length = readlink (link, path, sizeof path - 1);
    size_t folder = strlen (s_self.store->directory);
    assert (length >= (ssize_t) folder && s_self.calls < S_CALLS);
    path [length] = 0;
    const char *name = path [folder] ? path + folder + 1 : "";

    bool of_log = strcmp (name, WAL_NAME) == 0;
    s_self.logged |= of_log && offset > 0;
    if (s_self.bug == S_REUSES_EARLY && s_self.logged && strcmp (name, S_DATA) == 0)
        return;
    const store_fixture_t *store = s_self.store;
    bool asks = s_self.open && !(s_self.bug == S_ANSWERS_EARLY && of_log);
    s_self.durable [s_self.calls] =
        asks ? store->engine->durable (store->store) : store->last;
    s_self.first [s_self.calls] = s_self.trimmed + 1;
    disk_line_t line = {.kind = data    ? DISK_WRITE
                                : *name ? DISK_SYNC
                                        : DISK_NAMES,
                        .offset = (uint64_t) offset,
                        .size = (int64_t) size,
                        .synced = (fcntl (file, F_GETFL) & O_DSYNC) != 0};
    s_write_call (line, name, data);
}

//  Uses the store until its log has gone round. LMDB gets the blocks later, from a thread
//  of its own.

static void
s_use (store_fixture_t *store)
{
    uint64_t state = store->seed, written = 0;
    while (written < WAL_SIZE + WAL_SIZE / 4) {
        for (uint64_t many = 1 + store_fixture_random (&state) % 4; many > 0; many--) {
            store_fixture_append (store);
            written += store_fixture_block_size (store, store->last);
        }
        cr_assert (store_fixture_wait (store, store->last));
        if (store_fixture_random (&state) % 8 == 0 && store->last > 30) {
            s_self.trimmed = store->last - 30;
            store_fixture_trim (store, s_self.trimmed);
        }
    }
}

//  Records the use of a store with a planted bug. Returns the replica of its disk.

static chaos_replica_t *
s_record (s_bug_t bug)
{
    //  Memory is faster than a disk, but a store with little free space gets no log
    struct statvfs memory;
    if (statvfs ("/dev/shm", &memory) == 0 && memory.f_bavail * memory.f_frsize > 1u << 30)
        setenv ("TMPDIR", check_memory_folder (), 1);
    store_fixture_t *store = s_self.store = store_fixture_new (&store_lmdb);
    store->size_max = 200000;
    store_fixture_open (store);
    for (int count = 0; count < 10; count++) {
        store_fixture_append (store);
        cr_assert (store_fixture_wait (store, store->last));
    }
    store_fixture_close (store);

    char path [512];
    snprintf (path, sizeof path, "%s.log", store->directory);
    s_self.log = fopen (path, "w");
    s_self.bug = bug;
    s_hold (S_DATA);
    s_hold (WAL_NAME);
    s_hold ("stint.store");
    s_write_call ((disk_line_t){.kind = DISK_NAMES}, "", NULL);

    setenv ("IO_FAULT_PATH", store->directory, 1);
    io_fault_reset ();
    io_fault_watch (s_on_call);
    store_fixture_open (store);
    store_fixture_replay (store);
    s_self.open = true;
    s_use (store);
    s_self.open = false;
    store_fixture_close (store);
    io_fault_watch (NULL);
    unsetenv ("IO_FAULT_PATH");
    io_fault_reset ();
    fclose (s_self.log);
    chaos_replica_t *replica = chaos_replica_new (path);
    unlink (path);
    return replica;
}

//  ---------------------------------------------------------------------------
//  Opening what is left

typedef struct {
    uint64_t first;  //  First block; 0: none
    uint64_t last;   //  Last block
} s_found_t;

static bool
s_on_block (uint64_t number, stint_bytes_t block, void *argument)
{
    s_found_t *found = argument;
    found->first = found->first ? found->first : number;
    cr_assert (found->last == 0 || number == found->last + 1);
    cr_assert_eq (block.size, store_fixture_block_size (s_self.store, number));
    cr_assert (store_fixture_is_block (s_self.store, number, 0, block));
    found->last = number;
    return true;
}

//  Opens the store as a power failure during a call has left it. Returns false if the store
//  is refused, or a block is missing.

static bool
s_is_whole (const char *directory, uint64_t call)
{
    char error [512] = "";
    s_found_t found = {0, 0};
    store_options_t options = s_self.store->options;
    options.directory = directory;
    store_t *store = store_lmdb.open (&options, error, sizeof error);
    int rc =
        store ? store_lmdb.replay (store, s_on_block, &found, error, sizeof error) : -1;
    if (store)
        store_lmdb.close (&store);
    bool whole = rc == 0 && found.first > 0 && found.first <= s_self.first [call]
                 && found.last >= s_self.durable [call];
    if (!whole)
        fprintf (stderr, "call %lu: blocks %lu to %lu instead of %lu to %lu; %s\n", call,
                 found.first, found.last, s_self.first [call], s_self.durable [call],
                 error);
    return whole;
}

//  Lets the power fail in one of `step` calls. Returns the first such call that has lost a
//  block, or 0.

static uint64_t
s_find_loss (s_bug_t bug, uint64_t step)
{
    chaos_replica_t *replica = s_record (bug);
    store_fixture_t *image = store_fixture_new (&store_lmdb);
    uint64_t chance = s_self.store->seed, lost = 0;
    for (uint64_t call = 1 + chance % step; call < s_self.calls && lost == 0;
         call += step) {
        chaos_replica_go (replica, call);
        chaos_replica_image (replica, image->directory, &chance);
        lost = s_is_whole (image->directory, call) ? 0 : call;
    }
    chaos_replica_destroy (&replica);
    store_fixture_destroy (&image);
    store_fixture_destroy (&s_self.store);
    return lost;
}

Test (store_power, no_call_that_is_cut_short_takes_a_durable_block)
{
    cr_assert_eq (s_find_loss (S_NO_BUG, 3), 0);
}

Test (store_power, an_answer_before_the_sync_is_noticed)
{
    cr_assert_gt (s_find_loss (S_ANSWERS_EARLY, 1), 0);
}

Test (store_power, a_log_that_is_reused_before_lmdb_has_its_blocks_is_noticed)
{
    cr_assert_gt (s_find_loss (S_REUSES_EARLY, 8), 0);
}
