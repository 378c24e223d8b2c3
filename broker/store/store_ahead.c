//  store_ahead: makes blocks durable in a log, before LMDB has them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_ahead.h"
#include "broker/store/store_directory.h"
#include "broker/store/store_wal.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define S_FIRST 3                           //  Commits without a log after the opening
#define S_GROUP_MAX ((uint64_t) 256 << 10)  //  Larger commits go directly to LMDB
#define S_GATHER_MS 50                      //  Blocks wait so long for LMDB's next commit
#define S_GATHER_BYTES (WAL_SIZE / 2)       //  Unless there are so many bytes

typedef enum {
    S_NONE,    //  There is no log yet
    S_TOLD,    //  There is a log; LMDB learns its mark with the next commit
    S_USED,    //  Blocks are written to the log
    S_REFUSED  //  The log cannot be written
} s_state_t;

struct ahead {
    lmdb_file_t *file;      //  File of LMDB
    writer_t *first;        //  Writes blocks to the log
    writer_t *second;       //  Commits blocks to LMDB
    _Atomic (wal_t *) log;  //  The log; null: none
    uint64_t mark;          //  Mark of the log
    s_state_t state;        //  State of the log; used by the first writer's thread
    bool log_lost;          //  The last check has not found the log
    unsigned commits;       //  Commits that the log could have taken, up to S_FIRST
    uint64_t passed;        //  Last block that the second writer has
    char failure [512];     //  Message of a failed write to the log
};

//  Returns true if `error` is 0, and otherwise notes that a file cannot be written.

static bool
s_written (ahead_t *self, const char *name, int error)
{
    const char *directory = self->file->options.directory;
    if (error)
        snprintf (self->failure, sizeof self->failure,
                  "cannot write %s of store %s: %s (%s)", name, directory, strerror (error),
                  directory_advice (directory, error));
    return error == 0;
}

//  Gives up the log after an error. Returns false if the error is one of the disk, which
//  ends the broker. Other errors leave blocks to LMDB, which reports them if it has them,
//  too: a lack of space, which some file systems need also for writing in place, or a
//  directory that was moved.

static bool
s_on_error (ahead_t *self, int error)
{
    const char *directory = self->file->options.directory;
    bool failed = error == EIO;
    if (error == ENOSPC)
        failed = directory_free_bytes (directory) >= WAL_SPARE;
    self->state = S_REFUSED;
    return !failed || s_written (self, "the log", error);
}

//  Creates the log when it is worth it. Returns false if the disk has failed.

static bool
s_prepare (ahead_t *self)
{
    if (self->state == S_TOLD)
        self->state = S_USED;
    if (self->state != S_NONE || ++self->commits <= S_FIRST
        || self->file->options.size_max < WAL_SPARE || lmdb_file_is_lost (self->file))
        return true;
    wal_t *log = wal_new (self->file->options.directory, self->mark);
    if (!log)
        return s_on_error (self, errno);
    atomic_store (&self->log, log);
    atomic_store (&self->file->log_mark, self->mark);
    self->state = S_TOLD;
    return true;
}

static bool
s_is_small (const writer_commit_t *commit)
{
    uint64_t size = 0;
    for (size_t index = 0; index < commit->count; index++)
        size += commit->blocks [index].size;
    return commit->count > 0 && size <= S_GROUP_MAX;
}

//  Writes blocks to the log, if possible. Returns false if the disk has failed.

static bool
s_log (ahead_t *self, const writer_commit_t *commit)
{
    wal_t *log = atomic_load (&self->log);
    int rc = wal_write (log, commit->number, commit->blocks, commit->count,
                        writer_durable (self->second));
    if (rc)
        return rc == EAGAIN || s_on_error (self, rc);
    while (self->passed < commit->number + commit->count - 1) {
        self->passed++;
        writer_append (self->second, self->passed, wal_block (log, self->passed));
    }
    return true;
}

//  Gives blocks to LMDB directly, and waits until it has them on the disk.

static void
s_commit_directly (ahead_t *self, writer_commit_t *commit)
{
    uint64_t before = commit->number - 1, last = before + commit->count;
    while (self->passed < last) {
        self->passed++;
        writer_append (self->second, self->passed,
                       commit->blocks [self->passed - commit->number]);
    }
    writer_await (self->second, last);

    //  On a full disk, LMDB may not even have all earlier blocks, which are in the log
    uint64_t durable = writer_durable (self->second);
    commit->full = durable < last;
    commit->count = durable > before ? durable - before : 0;
}

static bool
s_make_durable (ahead_t *self, writer_commit_t *commit)
{
    bool fresh = self->passed < commit->number;
    if (writer_failed (self->second))
        return false;
    bool short_of_space = writer_stuck (self->second) || writer_hurries (self->second);
    if (fresh && s_is_small (commit) && !short_of_space) {
        if (!s_prepare (self) || (self->state == S_USED && !s_log (self, commit)))
            return false;
        if (self->passed >= commit->number)
            return !writer_failed (self->second);
    }
    s_commit_directly (self, commit);
    return !writer_failed (self->second);
}

static bool
s_commit (void *argument, writer_commit_t *commit)
{
    ahead_t *self = argument;
    return s_make_durable (self, commit)
           && s_written (self, WITNESS_NAME, lmdb_file_witness (self->file, commit));
}

//  Writes a lost log again. If that fails, the broker stops while LMDB can still get all
//  blocks from memory.

static bool
s_check_files (void *argument)
{
    ahead_t *self = argument;
    const char *directory = self->file->options.directory;
    wal_t *log = atomic_load (&self->log);
    lmdb_file_check_witness (self->file);
    if (!log
        || !lmdb_file_must_rewrite (self->file, WAL_NAME, wal_is_lost (log, directory),
                                    &self->log_lost))
        return true;
    return s_written (self, WAL_NAME, wal_rewrite (log, directory));
}

ahead_t *
ahead_new (lmdb_file_t *file, const writer_options_t *options)
{
    ahead_t *self = calloc (1, sizeof *self);
    assert (self);
    self->file = file;
    self->passed = options->durable;
    uint64_t names [] = {file->options.seed, file->meta.epoch};
    self->mark = XXH3_64bits (names, sizeof names) << 2 | 2;  //  Even, and not 0
    writer_options_t second = *options;
    second.check = NULL;
    second.gather_ms = S_GATHER_MS;
    second.gather_bytes = S_GATHER_BYTES;
    self->second = writer_new (&second);
    self->first =
        writer_new (&(writer_options_t){.engine = self,
                                        .commit = s_commit,
                                        .check = s_check_files,
                                        .watchdog = options->watchdog,
                                        .durable = options->durable,
                                        .notify_fd = writer_notify_fd (self->second)});
    return self;
}

void
ahead_destroy (ahead_t **self_p)
{
    ahead_t *self = *self_p;
    if (!self)
        return;

    writer_destroy (&self->first);
    writer_destroy (&self->second);
    lmdb_file_forget_log (self->file, self->passed);
    wal_t *log = atomic_load (&self->log);
    wal_destroy (&log);
    free (self);
    *self_p = NULL;
}

void
ahead_cut (ahead_t *self, uint64_t number)
{
    writer_cut (self->first, number);
    writer_cut (self->second, number);
    self->passed = number;
}

writer_t *
ahead_first (const ahead_t *self)
{
    return self->first;
}

writer_t *
ahead_second (const ahead_t *self)
{
    return self->second;
}

bool
ahead_read (ahead_t *self, uint64_t number, size_t offset, size_t size, uint8_t *buffer)
{
    wal_t *log = atomic_load (&self->log);
    return log && wal_read (log, number, offset, size, buffer);
}

const char *
ahead_failed (const ahead_t *self)
{
    return self->failure [0] ? self->failure : NULL;
}
