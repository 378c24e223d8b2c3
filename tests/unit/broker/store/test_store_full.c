//  test_store_full: the LMDB engine on a full disk
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "tests/support/store_fixture.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <lmdb.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

TestSuite (root_store_full, .description = CHECK_LONG);

#define MIB ((uint64_t) 1 << 20)

static void
s_mount (const store_fixture_t *self, const char *options, unsigned long flags)
{
    cr_assert_eq (mount ("tmpfs", self->directory, "tmpfs", flags, options), 0, "%s",
                  strerror (errno));
}

//  Creates a store on a small file system that only this test uses.

static store_fixture_t *
s_new (const char *options)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    if (unshare (CLONE_NEWNS) != 0 || mount ("none", "/", NULL, MS_REC | MS_PRIVATE, NULL))
        cr_skip_test ("needs mount namespaces");
    s_mount (self, options, 0);
    store_fixture_open (self);
    return self;
}

static void
s_end (store_fixture_t *self)
{
    store_fixture_close (self);
    umount2 (self->directory, MNT_DETACH);
    store_fixture_destroy (&self);
}

//  Fills the remaining space of the disk with another file.

static void
s_fill_disk (const store_fixture_t *self)
{
    static uint8_t bytes [4096];
    int file = open (store_fixture_file (self, "others"), O_WRONLY | O_CREAT, 0600);
    while (write (file, bytes, sizeof bytes) > 0)
        ;
    cr_assert_eq (errno, ENOSPC);
    close (file);
}

//  Appends blocks until a block does not fit on the disk. Returns the number of the last
//  durable block.

static uint64_t
s_append_until_stuck (store_fixture_t *self)
{
    uint64_t durable = self->last;
    while (self->engine->room (self->store, 0) > 0 || durable == self->last) {
        if (durable == self->last)
            store_fixture_append (self);
        struct pollfd fd = {self->engine->notify_fd (self->store), POLLIN, 0};
        cr_assert_eq (poll (&fd, 1, PATIENCE_MS), 1);
        self->engine->acknowledge (self->store);
        durable = self->engine->durable (self->store);
        cr_assert_null (self->engine->failed (self->store));
    }
    return durable;
}

Test (root_store_full, a_block_waits_for_room_and_nothing_is_lost)
{
    store_fixture_t *self = s_new ("size=2m,mode=700");
    uint64_t durable = s_append_until_stuck (self);
    cr_assert_gt (durable, 10);
    cr_assert (self->engine->busy (self->store));
    s_mount (self, "size=8m", MS_REMOUNT);
    cr_assert (store_fixture_wait (self, self->last));
    cr_assert_gt (self->engine->room (self->store, 1), 0);

    //  Blocks that are pending when the store is closed were never durable
    durable = s_append_until_stuck (self);
    store_fixture_close (self);
    s_mount (self, "size=16m", MS_REMOUNT);
    store_fixture_open (self);
    cr_assert_eq (store_fixture_replay (self), durable);
    store_fixture_append (self);
    cr_assert (store_fixture_wait (self, self->last));
    s_end (self);
}

Test (root_store_full, room_that_was_promised_stays_when_others_fill_the_disk)
{
    store_fixture_t *self = s_new ("size=16m,mode=700");
    cr_assert_geq (self->engine->room (self->store, 3 * MIB), 3 * MIB);
    s_fill_disk (self);
    cr_assert_lt (self->engine->room (self->store, 12 * MIB), 12 * MIB);
    for (uint64_t size = 0; size < 2 * MIB;) {
        store_fixture_append (self);
        size += store_fixture_block_size (self, self->last) + 4096;
        cr_assert (store_fixture_wait (self, self->last));
    }
    cr_assert_gt (self->engine->room (self->store, 0), 0);
    s_end (self);
}

static void
s_check_block (store_fixture_t *self, uint64_t number)
{
    size_t size = store_fixture_block_size (self, number);
    stint_bytes_t block = self->engine->read (self->store, number, size / 2, size / 3);
    cr_assert_eq (block.size, size / 3);
    cr_assert (store_fixture_is_block (self, number, size / 2, block));
}

//  Returns about how many bytes a block takes on the disk.

static uint64_t
s_weight (const store_fixture_t *self, uint64_t number)
{
    uint64_t size = store_fixture_block_size (self, number);
    return size > 2000 ? size + 4096 : size;
}

//  Appends a block. Then trims the oldest ones, until the others take at most `most` bytes.

static void
s_replace (store_fixture_t *self, uint64_t *live, uint64_t most)
{
    store_fixture_append (self);
    cr_assert (store_fixture_wait (self, self->last));
    *live += s_weight (self, self->last);
    uint64_t number = self->trimmed;
    while (*live > most)
        *live -= s_weight (self, ++number);
    if (number > self->trimmed)
        store_fixture_trim (self, number);
}

Test (root_store_full, a_store_goes_round_for_ever_on_a_disk_that_stays_full)
{
    store_fixture_t *self = s_new ("size=16m,mode=700");
    self->size_max = 200000;
    uint64_t wanted = 4 * MIB, live = 0;
    while (self->engine->room (self->store, wanted) >= wanted) {
        s_replace (self, &live, UINT64_MAX);
        if (self->last == 20)
            s_fill_disk (self);
    }
    uint64_t most = live + wanted - MIB;
    for (uint64_t count = 0; count < 5000; count++) {
        s_replace (self, &live, most);
        s_check_block (self, self->last - count % (self->last - self->trimmed));
    }
    cr_assert_gt (self->engine->room (self->store, wanted), 0);

    //  Blocks that were stored in several parts are returned, too
    uint64_t last = self->last;
    store_fixture_close (self);
    store_fixture_open (self);
    cr_assert_eq (store_fixture_replay (self), last);
    for (uint64_t number = self->trimmed + 1; number <= last; number++)
        s_check_block (self, number);
    store_fixture_append (self);
    cr_assert (store_fixture_wait (self, self->last));
    s_end (self);
}

Test (store_full, a_killed_reader_does_not_keep_pages_from_reuse)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    self->options.size_max = 2 * MIB;
    self->size_max = 100000;
    store_fixture_open (self);
    pid_t reader = fork ();
    if (reader == 0) {
        MDB_env *env;
        MDB_txn *txn;
        _exit (mdb_env_create (&env)
               || mdb_env_open (env, self->directory, MDB_RDONLY, 0600)
               || mdb_txn_begin (env, NULL, MDB_RDONLY, &txn));
    }
    int status;
    cr_assert_eq (waitpid (reader, &status, 0), reader);
    cr_assert_eq (status, 0);
    for (uint64_t written = 0, live = 0; written < 4 * MIB;
         written += s_weight (self, self->last))
        s_replace (self, &live, 0);
    store_fixture_destroy (&self);
}

Test (store_full, a_limit_of_the_size_of_files_is_a_full_disk)
{
    struct rlimit limit = {4 * MIB, RLIM_INFINITY};
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    self->size_max = 400000;
    signal (SIGXFSZ, SIG_IGN);
    store_fixture_open (self);
    cr_assert_eq (setrlimit (RLIMIT_FSIZE, &limit), 0);
    cr_assert_geq (self->engine->room (self->store, 3 * MIB), 3 * MIB);
    cr_assert_lt (self->engine->room (self->store, 4 * MIB), 4 * MIB);
    uint64_t durable = s_append_until_stuck (self);
    cr_assert_gt (durable, 10);
    limit.rlim_cur = RLIM_INFINITY;
    cr_assert_eq (setrlimit (RLIMIT_FSIZE, &limit), 0);
    cr_assert (store_fixture_wait (self, self->last));
    store_fixture_destroy (&self);
}

Test (store_full, a_file_that_is_larger_than_its_limit_has_failed)
{
    struct rlimit limit = {4096, RLIM_INFINITY};
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    signal (SIGXFSZ, SIG_IGN);
    store_fixture_open (self);
    cr_assert_eq (setrlimit (RLIMIT_FSIZE, &limit), 0);
    store_fixture_append (self);
    cr_assert (!store_fixture_wait (self, self->last));
    cr_assert (strstr (self->engine->failed (self->store), "File too large"), "%s",
               self->engine->failed (self->store));
    store_fixture_destroy (&self);
}
