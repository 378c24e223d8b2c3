//  test_store_wal: the log in which blocks are durable before LMDB has them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_wal.h"
#include "tests/chaos/io_fault.h"
#include "tests/support/check.h"
#include "tests/support/store_fixture.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <lmdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define MARK UINT64_C (0x1234567890abcdee)
#define PAGE 4096

TestSuite (store_wal, .description = CHECK_LONG);

//  ---------------------------------------------------------------------------
//  The log alone

//  Writes the next `count` test blocks to the log.

static void
s_write (store_fixture_t *self, wal_t *log, size_t count, uint64_t kept)
{
    stint_bytes_t blocks [64];
    for (size_t index = 0; index < count; index++) {
        uint64_t number = self->last + 1 + index;
        blocks [index].data = store_fixture_block (self, number);
        blocks [index].size = store_fixture_block_size (self, number);
    }
    cr_assert_eq (wal_write (log, self->last + 1, blocks, count, kept), 0);
    self->last += count;
    for (size_t index = 0; index < count; index++)
        free ((void *) (uintptr_t) blocks [index].data);
}

static int
s_on_block (uint64_t number, stint_bytes_t block, void *argument)
{
    store_fixture_t *self = argument;
    cr_assert_eq (number, self->trimmed + 1);
    cr_assert_eq (block.size, store_fixture_block_size (self, number));
    cr_assert (store_fixture_is_block (self, number, 0, block));
    self->trimmed = number;
    return 0;
}

//  Returns the last block that the log gives to a store that has all blocks up to `last`,
//  or 0 if the log is damaged.

static uint64_t
s_recover (store_fixture_t *self, uint64_t last)
{
    self->trimmed = last;
    store_files_t files = {.witness = {1, 1, self->last, 0}, .log_mark = MARK};
    cr_assert_eq (
        wal_recover (self->directory, MARK, WAL_SIZE, last, s_on_block, self, &files.log),
        0);
    files.found = (store_position_t){1, 1, self->trimmed, 0};
    const char *fault = store_verify (&files);
    snprintf (self->error, sizeof self->error, "%s", fault ? fault : "");
    return fault ? 0 : self->trimmed;
}

//  Inverts a byte of the log.

static void
s_damage (store_fixture_t *self, off_t place)
{
    uint8_t byte;
    int file = open (store_fixture_file (self, WAL_NAME), O_RDWR);
    cr_assert_eq (pread (file, &byte, 1, place), 1);
    byte = (uint8_t) ~byte;
    cr_assert_eq (pwrite (file, &byte, 1, place), 1);
    close (file);
}

Test (store_wal, blocks_that_lmdb_lacks_come_back_however_often_the_log_went_round)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    self->size_max = 300000;
    wal_t *log = wal_new (self->directory, MARK);
    uint64_t state = self->seed, written = 0, kept = 0;
    for (int count = 0; written < 4 * WAL_SIZE; count++) {
        uint64_t before = self->last;
        s_write (self, log, 1 + store_fixture_random (&state) % 8, kept);
        for (uint64_t number = before + 1; number <= self->last; number++)
            written += store_fixture_block_size (self, number) + PAGE;
        if (count % 16 == 0)
            cr_assert_eq (s_recover (self, kept), self->last, "%s", self->error);
        //  LMDB is as far behind as the log has space for
        kept = self->last > 30 ? self->last - 30 : 0;
    }
    cr_assert_eq (s_recover (self, kept), self->last);
    cr_assert_eq (s_recover (self, self->last), self->last);
    wal_destroy (&log);
    store_fixture_destroy (&self);
}

Test (store_wal, a_log_without_space_waits_for_lmdb)
{
    static uint8_t block [1 << 20];
    stint_bytes_t blocks [] = {{block, sizeof block}};
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    wal_t *log = wal_new (self->directory, MARK);
    uint64_t number = 1;
    while (wal_write (log, number, blocks, 1, 0) == 0)
        number++;
    cr_assert_eq (number, WAL_SIZE / sizeof block);
    cr_assert_eq (wal_write (log, number, blocks, 1, 0), EAGAIN);
    cr_assert_eq (wal_write (log, number, blocks, 1, 2), 0);
    uint8_t byte = 1;
    cr_assert_not (wal_read (log, 2, 0, 1, &byte));
    cr_assert (wal_read (log, 3, 0, 1, &byte));
    cr_assert_eq (byte, 0);
    wal_destroy (&log);
    store_fixture_destroy (&self);
}

Test (store_wal, an_incomplete_end_is_dropped_and_any_other_damage_is_told)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    self->size_max = 3000;  //  One page for each block
    wal_t *log = wal_new (self->directory, MARK);
    s_write (self, log, 10, 0);
    s_write (self, log, 3, 0);
    wal_destroy (&log);
    cr_assert_eq (s_recover (self, 0), 13);

    //  The witness says that all were on the disk
    s_damage (self, 12 * PAGE + 48);
    cr_assert_eq (s_recover (self, 0), 0);
    cr_assert (strstr (self->error, "blocks are missing"), "%s", self->error);
    cr_assert_eq (s_recover (self, 12), 13);

    //  Without its record, the last sync may not have ended
    self->last = 0;
    cr_assert_eq (s_recover (self, 0), 11);
    s_damage (self, 6 * PAGE + 40);
    cr_assert_eq (s_recover (self, 0), 0);
    cr_assert (strstr (self->error, "blocks are missing"), "%s", self->error);
    cr_assert_eq (s_recover (self, 6), 11);

    s_damage (self, 0);
    cr_assert_eq (s_recover (self, 6), 0);
    cr_assert (strstr (self->error, "damaged header"), "%s", self->error);

    cr_assert_eq (truncate (store_fixture_file (self, WAL_NAME), PAGE), 0);
    cr_assert_eq (s_recover (self, 0), 0);
    cr_assert (strstr (self->error, "has the wrong size"), "%s", self->error);
    store_fixture_destroy (&self);
}

//  ---------------------------------------------------------------------------
//  The log and LMDB

//  Uses the store in a child process, which ends like a killed broker: so early that LMDB
//  does not have the last of `count` durable blocks.

static void
s_use_and_die (store_fixture_t *self, int count)
{
    pid_t child = fork ();
    cr_assert_geq (child, 0);
    if (child == 0) {
        store_fixture_open (self);
        store_fixture_replay (self);
        while (count-- > 0) {
            store_fixture_append (self);
            if (!store_fixture_wait (self, self->last))
                _exit (1);
        }
        _exit (0);
    }
    int status;
    cr_assert_eq (waitpid (child, &status, 0), child);
    cr_assert_eq (status, 0);
}

//  Reads the format of the store's metadata, and the last block in LMDB.

static uint32_t
s_format (store_fixture_t *self, uint64_t *last)
{
    MDB_env *env;
    MDB_txn *txn;
    MDB_dbi dbi;
    MDB_cursor *cursor;
    uint64_t zero = 0;
    uint32_t format;
    MDB_val key = {sizeof zero, &zero}, value;
    cr_assert_eq (mdb_env_create (&env), 0);
    cr_assert_eq (mdb_env_open (env, self->directory, MDB_RDONLY, 0), 0);
    cr_assert_eq (mdb_txn_begin (env, NULL, MDB_RDONLY, &txn), 0);
    cr_assert_eq (mdb_dbi_open (txn, NULL, 0, &dbi), 0);
    cr_assert_eq (mdb_get (txn, dbi, &key, &value), 0);
    memcpy (&format, (uint8_t *) value.mv_data + 8, sizeof format);
    cr_assert_eq (mdb_cursor_open (txn, dbi, &cursor), 0);
    cr_assert_eq (mdb_cursor_get (cursor, &key, &value, MDB_LAST), 0);
    memcpy (last, key.mv_data, sizeof *last);
    mdb_cursor_close (cursor);
    mdb_txn_abort (txn);
    mdb_env_close (env);
    return format;
}

Test (store_wal, earlier_versions_open_the_store_only_when_lmdb_has_everything)
{
    uint64_t last, all = 0;
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    do {
        //  On a busy machine, LMDB may have caught up
        s_use_and_die (self, 20);
        all += 20;
        cr_assert_gt (s_format (self, &last), 2);
    } while (last == all);
    store_fixture_open (self);
    cr_assert_eq (store_fixture_replay (self), all);
    for (int count = 0; count < 40; count++) {
        store_fixture_append (self);
        cr_assert (store_fixture_wait (self, self->last));
    }
    store_fixture_close (self);
    cr_assert_eq (s_format (self, &last), 1);
    cr_assert_eq (last, all + 40);
    store_fixture_destroy (&self);
}

static void
s_copy (store_fixture_t *self, const char *from, const char *to)
{
    char path [512];
    static uint8_t bytes [1 << 22];
    snprintf (path, sizeof path, "%s", store_fixture_file (self, from));
    int file = open (path, O_RDONLY);
    ssize_t size = read (file, bytes, sizeof bytes);
    close (file);
    cr_assert (size > 0 && size < (ssize_t) sizeof bytes);
    file = open (store_fixture_file (self, to), O_WRONLY | O_CREAT | O_TRUNC, 0600);
    cr_assert_eq (write (file, bytes, (size_t) size), size);
    close (file);
}

Test (store_wal, a_log_that_belongs_to_another_time_of_the_store_is_ignored)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    s_use_and_die (self, 20);
    store_fixture_open (self);
    cr_assert_eq (store_fixture_replay (self), 20);
    store_fixture_close (self);
    s_copy (self, "data.mdb", "copy");
    self->options.seed = 1;
    s_use_and_die (self, 20);

    //  The earlier file is put back, and used again as often as before
    s_copy (self, "copy", "data.mdb");
    cr_assert_not (store_fixture_try_open (self));
    cr_assert (strstr (self->error, "data.mdb is older"), "%s", self->error);
    cr_assert_eq (unlink (store_fixture_file (self, "stint.store")), 0);
    self->options.seed = 2;
    s_use_and_die (self, 4);
    store_fixture_open (self);
    cr_assert_eq (store_fixture_replay (self), 24);
    store_fixture_destroy (&self);
}

Test (store_wal, a_lost_log_is_told_if_lmdb_may_need_it)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    s_use_and_die (self, 20);
    cr_assert_eq (unlink (store_fixture_file (self, WAL_NAME)), 0);
    cr_assert_not (store_fixture_try_open (self));
    cr_assert_eq (errno, EBADMSG);
    cr_assert (strstr (self->error, "its log stint.wal is missing"), "%s", self->error);
    store_fixture_destroy (&self);

    self = store_fixture_new (&store_lmdb);
    store_fixture_open (self);
    for (int count = 0; count < 20; count++) {
        store_fixture_append (self);
        cr_assert (store_fixture_wait (self, self->last));
    }
    store_fixture_close (self);
    cr_assert_eq (unlink (store_fixture_file (self, WAL_NAME)), 0);
    store_fixture_open (self);
    cr_assert_eq (store_fixture_replay (self), 20);
    store_fixture_destroy (&self);
}

Test (store_wal, a_block_is_durable_only_after_its_sync)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    store_fixture_open (self);
    for (int count = 0; count < 20; count++) {
        store_fixture_append (self);
        cr_assert (store_fixture_wait (self, self->last));
    }
    setenv ("IO_FAULT_PATH", self->directory, 1);
    setenv ("IO_FAULT_CALL", "pwrite,fdatasync,fsync", 1);
    setenv ("IO_FAULT_NTH", "1", 1);
    setenv ("IO_FAULT_FOREVER", "1", 1);
    io_fault_reset ();
    store_fixture_append (self);
    cr_assert_not (store_fixture_wait (self, self->last));
    cr_assert_eq (self->engine->durable (self->store), 20);
    cr_assert (strstr (self->engine->failed (self->store), self->directory));
    unsetenv ("IO_FAULT_PATH");
    io_fault_reset ();
    store_fixture_destroy (&self);
}

//  A limit of file sizes acts like a full disk. It leaves enough space for the log.

Test (store_wal, what_lmdb_has_no_space_for_stays_in_the_log)
{
    struct rlimit limit = {WAL_SIZE, RLIM_INFINITY};
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    signal (SIGXFSZ, SIG_IGN);
    cr_assert_eq (setrlimit (RLIMIT_FSIZE, &limit), 0);
    store_fixture_open (self);
    uint64_t durable = 0;
    while (self->engine->room (self->store, 0) > 0 || durable == self->last) {
        if (durable == self->last)
            store_fixture_append (self);
        struct pollfd fd = {self->engine->notify_fd (self->store), POLLIN, 0};
        cr_assert_eq (poll (&fd, 1, PATIENCE_MS), 1);
        self->engine->acknowledge (self->store);
        durable = self->engine->durable (self->store);
        cr_assert_null (self->engine->failed (self->store));
    }
    store_fixture_close (self);

    //  The store opens if there is space for the blocks of the log, or says what lacks
    if (store_fixture_try_open (self)) {
        cr_assert_geq (store_fixture_replay (self), durable);
        store_fixture_close (self);
    }
    else
        cr_assert (strstr (self->error, "cannot open store"), "%s", self->error);
    limit.rlim_cur = RLIM_INFINITY;
    cr_assert_eq (setrlimit (RLIMIT_FSIZE, &limit), 0);
    store_fixture_open (self);
    self->trimmed = 0;
    uint64_t last = store_fixture_replay (self);
    cr_assert_geq (last, durable, "%lu %lu %lu", last, durable, self->freed);
    store_fixture_destroy (&self);
}

Test (store_wal, blocks_are_read_before_lmdb_has_them)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    store_fixture_open (self);
    for (int count = 0; count < 500; count++) {
        store_fixture_append (self);
        cr_assert (store_fixture_wait (self, self->last));
        size_t size = store_fixture_block_size (self, self->last);
        stint_bytes_t bytes = self->engine->read (self->store, self->last, 0, size);
        cr_assert_eq (bytes.size, size);
        cr_assert (store_fixture_is_block (self, self->last, 0, bytes));
        cr_assert_null (self->engine->read (self->store, self->last, 0, size + 1).data);
        if (self->last % 7 == 0)
            store_fixture_trim (self, self->last - 1);
    }
    store_fixture_close (self);
    store_fixture_open (self);
    cr_assert_eq (store_fixture_replay (self), 500);
    store_fixture_destroy (&self);
}

static int s_file_syncs, s_folder_syncs;

static void
s_count_syncs (int file, const void *data, size_t size, off_t offset)
{
    struct stat known;
    (void) size, (void) offset;
    cr_assert_eq (fstat (file, &known), 0);
    s_file_syncs += !data && S_ISREG (known.st_mode);
    s_folder_syncs += !data && S_ISDIR (known.st_mode);
}

Test (store_wal, an_existing_log_and_its_name_are_synced_before_it_is_used)
{
    store_fixture_t *self = store_fixture_new (&store_lmdb);
    wal_t *log = wal_new (self->directory, MARK);
    cr_assert (log);
    wal_destroy (&log);
    setenv ("IO_FAULT_PATH", self->directory, 1);
    io_fault_reset ();
    io_fault_watch (s_count_syncs);
    log = wal_new (self->directory, MARK);
    cr_assert (log);
    cr_assert (s_file_syncs > 0 && s_folder_syncs > 0);
    wal_destroy (&log);
    store_fixture_destroy (&self);
}

//  Earlier versions chose odd marks, and could crash before the log had any header.

Test (store_wal, a_blank_log_of_an_earlier_version_opens_with_a_warning)
{
    store_files_t files = {.found = {.epoch = 1, .last = 4}, .log_mark = MARK | 1};
    cr_assert_null (store_verify (&files));
    cr_assert (strstr (store_verify_doubt (&files), WAL_NAME));
    files.log.mark = files.log_mark;
    cr_assert_null (store_verify_doubt (&files));
    files.log.synced = 5;
    cr_assert_not_null (store_verify (&files));
}
