//  store_lmdb_open: opens and closes the file of an LMDB store
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_anchor.h"
#include "broker/store/store_cow.h"
#include "broker/store/store_directory.h"
#include "broker/store/store_lmdb_check.h"
#include "broker/store/store_lmdb_file.h"
#include "broker/store/store_lmdb_pieces.h"
#include "broker/store/store_lmdb_space.h"
#include "broker/store/store_wal.h"
#include "common/containers/stint_index.h"
#include "common/os/stint_folder.h"
#include "common/os/stint_log.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define S_MAGIC "stint\0\0"  //  Eight bytes, with the final null

//  Extends a truncated file with zeros. Reading the map behind the file's end would cause
//  SIGBUS; zeros lead to an error that LMDB or the checks of the journal find.

static int
s_fill_up (lmdb_file_t *self)
{
    MDB_envinfo known;
    MDB_stat table;
    struct stat file;
    int fd;
    int rc = mdb_env_info (self->env, &known);
    if (rc == 0)
        rc = mdb_env_stat (self->env, &table);
    if (rc == 0)
        rc = mdb_env_get_fd (self->env, &fd);
    if (rc == 0 && fstat (fd, &file) != 0)
        rc = errno;
    if (rc)
        return rc;

    self->page_size = table.ms_psize;
    off_t size = (off_t) ((known.me_last_pgno + 1) * self->page_size);
    return file.st_size < size && ftruncate (fd, size) != 0 ? errno : 0;
}

static int
s_open_data (const char *directory)
{
    return directory_open (directory, "data.mdb", O_RDWR);
}

static int
s_refuse_lost (lmdb_file_t *self, const char *how)
{
    const char *directory = self->options.directory;
    snprintf (self->failure, sizeof self->failure,
              "cannot open store %s: its journal data.mdb is %s (restore a copy of it, or "
              "delete %s/stint.store to start with an empty store)",
              directory, how, directory);
    return -1;
}

//  Refuses a store whose last changes may be lost. Returns -1 with a line in `failure`.

static int
s_refuse_incomplete (lmdb_file_t *self, const char *fault)
{
    snprintf (self->failure, sizeof self->failure,
              "cannot open store %s: %s (put the right file back, or restore a backup; "
              "stint-broker --accept-loss gives up the last tasks and results instead)",
              self->options.directory, fault);
    return -1;
}

static int
s_recover_anchor (lmdb_file_t *self)
{
    const char *directory = self->options.directory, *fault = NULL;
    int rc = anchor_recover (directory, "data.mdb", &self->witness, &fault);
    if (rc == ENOENT && directory_is_marked (directory))
        return s_refuse_lost (self, "missing");
    if (rc == ENOENT || (rc == -1 && self->options.accepts_loss))
        return anchor_remove (directory);
    return rc == -1 ? s_refuse_incomplete (self, fault) : rc;
}

//  Empties a file that is no longer than its two heads and has never had a commit, so that
//  LMDB can create it anew: LMDB refuses an incomplete head. Such a file is left when the
//  disk was full or the machine crashed during its creation. If the directory had a journal
//  before, the file is kept as the rest of that journal, and reported. Returns 0, errno, or
//  -1 with a line in `failure`.

static int
s_forget_unborn (lmdb_file_t *self)
{
    const char *directory = self->options.directory;
    size_t page_size = (size_t) sysconf (_SC_PAGESIZE);
    int file = s_open_data (directory);
    if (file < 0 && errno != ENOENT)
        return errno;

    uint8_t *heads = calloc (3, page_size);
    assert (heads);
    ssize_t count = file < 0 ? 0 : pread (file, heads, 2 * page_size + 1, 0);
    size_t size = count > 0 ? (size_t) count : 0;
    size_t first = size < page_size ? size : page_size;
    bool unborn = size <= 2 * page_size && lmdb_check_unborn (heads, first)
                  && lmdb_check_unborn (heads + page_size, size - first);
    int rc = count < 0 ? errno : 0;
    if (rc == 0 && unborn && directory_is_marked (directory))
        rc = s_refuse_lost (self, file < 0 ? "missing" : "empty");
    else if (rc == 0 && unborn && size > 0 && ftruncate (file, 0) != 0)
        rc = errno;
    free (heads);
    if (file >= 0)
        close (file);
    return rc;
}

//  Opens the file, and syncs it to the disk: the previous broker may have ended between a
//  write and its sync.

static int
s_open_file (lmdb_file_t *self)
{
    const char *directory = self->options.directory;
    cow_disable (directory);
    int rc = witness_read (directory, &self->witness);
    if (rc == 0)
        rc = s_recover_anchor (self);
    if (rc == 0)
        rc = s_forget_unborn (self);
    char fault [128];
    if (rc == 0 && (rc = lmdb_check (directory, fault, sizeof fault)) == -1)
        snprintf (self->failure, sizeof self->failure,
                  "cannot open store %s: %s (" LMDB_DAMAGED ")", directory, fault);
    if (rc == 0)
        rc = mdb_env_create (&self->env);
    if (rc)
        return rc;

    rc = mdb_env_set_mapsize (self->env, (size_t) self->options.size_max);
    if (rc == 0)
        rc = mdb_env_open (self->env, directory, MDB_NOTLS, 0600);
    if (rc == 0)
        rc = s_fill_up (self);
    if (rc == 0 && (self->watch = s_open_data (directory)) < 0)
        rc = errno;
    return rc ? rc : mdb_env_sync (self->env, 1);
}

//  Opens the table and reads the store's metadata. Returns 0, an LMDB error, or ENOTSUP
//  with a line in `failure`.

static int
s_load_meta (lmdb_file_t *self, MDB_txn *txn)
{
    MDB_stat table;
    unsigned flags;
    int rc = mdb_dbi_open (txn, NULL, 0, &self->dbi);
    if (rc == 0)
        rc = mdb_stat (txn, self->dbi, &table);
    if (rc == 0 && table.ms_entries == 0) {
        memcpy (self->meta.magic, S_MAGIC, sizeof self->meta.magic);
        self->meta.format = LMDB_FORMAT;
        self->meta.trimmed = self->options.after;
        return mdb_dbi_open (txn, NULL, MDB_INTEGERKEY | MDB_CREATE, &self->dbi);
    }
    if (rc == 0)
        rc = mdb_dbi_flags (txn, self->dbi, &flags);
    if (rc)
        return rc;

    uint64_t zero = 0;
    MDB_val key = lmdb_file_key (&zero), value;
    if (flags != MDB_INTEGERKEY || mdb_get (txn, self->dbi, &key, &value) != 0
        || value.mv_size < LMDB_META_LEAST || memcmp (value.mv_data, S_MAGIC, 8) != 0)
        return MDB_INVALID;

    bool longer = value.mv_size >= sizeof self->meta;
    memcpy (&self->meta, value.mv_data, longer ? sizeof self->meta : LMDB_META_LEAST);
    bool logged = self->meta.format & LMDB_FORMAT_LOGGED;
    if ((self->meta.format & ~LMDB_FORMAT_LOGGED) <= LMDB_FORMAT_PIECES)
        return logged && !longer ? MDB_CORRUPTED : 0;

    snprintf (self->failure, sizeof self->failure,
              "cannot open store %s: it has format %" PRIu32
              ", and this version knows up to %d (run a newer version)",
              self->options.directory, self->meta.format, LMDB_FORMAT_PIECES);
    return ENOTSUP;
}

//  Finds the last block in the file, and the one before the first. A damaged page may hide
//  blocks at either end, but the number of entries in the head reveals that.

static int
s_find_ends (lmdb_file_t *self, MDB_txn *txn)
{
    MDB_cursor *cursor;
    int rc = mdb_cursor_open (txn, self->dbi, &cursor);
    if (rc)
        return rc;

    self->deleted = self->last = self->meta.trimmed;
    uint64_t one = 1;
    size_t pieces = 0;
    MDB_val key = lmdb_file_key (&one), value;
    rc = mdb_cursor_get (cursor, &key, &value, MDB_SET_RANGE);
    if (rc == 0) {
        self->deleted = lmdb_file_number (&key) - 1;
        rc = pieces_skip (cursor, &self->last, &pieces);
    }
    mdb_cursor_close (cursor);
    if (rc != 0 && rc != MDB_NOTFOUND)
        return rc;

    MDB_stat table;
    rc = mdb_stat (txn, self->dbi, &table);
    if (rc == 0 && table.ms_entries != self->last - self->deleted + 1 + pieces)
        rc = MDB_CORRUPTED;
    return rc;
}

typedef struct {
    lmdb_file_t *file;  //  File that gets the blocks
    MDB_txn *txn;       //  Transaction of this opening
} s_logged_t;

static int
s_on_logged (uint64_t number, stint_bytes_t block, void *argument)
{
    s_logged_t *self = argument;
    lmdb_file_t *file = self->file;
    file->last = number;
    return pieces_put (self->txn, file->dbi, number, block, file->scatters);
}

//  Copies the blocks that are only in the log into the file, in the transaction that raises
//  the epoch. The log is outdated from then on. Returns 0 or an LMDB error.

static int
s_take_logged (lmdb_file_t *self, MDB_txn *txn, store_files_t *files)
{
    s_logged_t logged = {self, txn};
    if (!(self->meta.format & LMDB_FORMAT_LOGGED))
        return 0;

    files->log_mark = self->meta.log_mark;
    int rc = wal_recover (self->options.directory, self->meta.log_mark, self->meta.log_size,
                          self->last, s_on_logged, &logged, &files->log);
    self->meta.format &= ~LMDB_FORMAT_LOGGED;
    if (self->scatters)
        self->meta.format = LMDB_FORMAT_PIECES;
    return rc ? rc : lmdb_file_put_meta (self, txn);
}

//  Compares the files with each other. Returns 0, or -1 with a line in `failure`.

static int
s_verify (lmdb_file_t *self, const store_files_t *files)
{
    if (self->options.accepts_loss)
        return 0;
    const char *fault = store_verify (files), *doubt = store_verify_doubt (files);
    if (fault)
        return s_refuse_incomplete (self, fault);
    if (doubt)
        stint_log (STINT_LOG_WARNING, "store.unverified",
                   stint_field_text ("store", self->options.directory),
                   stint_field_text ("why", doubt));
    return 0;
}

//  Opens stint.store. While the blocks are unchanged it keeps its epoch, so that a failed
//  start does not outdate a good copy of data.mdb. On a full disk it may stay as it is.

static int
s_start_witness (lmdb_file_t *self)
{
    bool unchanged = self->witness.store == self->meta.store
                     && self->witness.last == self->last && !self->options.accepts_loss;
    self->witness = (store_position_t){self->meta.store, self->meta.epoch, self->last, 0};
    int rc = unchanged ? 0 : witness_save (self->options.directory, &self->witness);
    if (rc && !space_is_lacking (rc))
        return rc;
    self->witness_file = witness_open (self->options.directory);
    return self->witness_file < 0 ? errno : 0;
}

//  Raises the epoch of the store, durably. Returns 0, an LMDB error, or ENOTSUP or -1 with
//  a line in `failure`.

static int
s_raise_epoch (lmdb_file_t *self)
{
    MDB_txn *txn;
    int rc = mdb_txn_begin (self->env, NULL, 0, &txn);
    if (rc)
        return rc;

    self->transaction = mdb_txn_id (txn) - 1;
    rc = s_load_meta (self, txn);
    store_files_t files = {.witness = self->witness,
                           .found = {.store = self->meta.store, .epoch = self->meta.epoch}};
    if (rc == 0) {
        if (self->meta.store == 0)
            self->meta.store = (uint32_t) stint_index_mix (self->options.seed) | 1;
        if (self->meta.epoch < self->options.epoch)
            self->meta.epoch = self->options.epoch;
        self->meta.epoch++;
        rc = lmdb_file_put_meta (self, txn);
    }
    uint64_t taken = 0;
    if (rc == 0)
        rc = s_find_ends (self, txn);
    if (rc == 0)
        rc = s_take_logged (self, txn, &files);
    files.found.last = self->last;
    if (rc == 0)
        rc = s_verify (self, &files);
    if (rc == 0)
        rc = space_taken (txn, self->dbi, &taken);
    if (rc) {
        mdb_txn_abort (txn);
        return rc;
    }
    lmdb_file_note_taken (self, taken);
    return lmdb_file_end (self, txn);
}

static void
s_set_up (lmdb_file_t *self, const store_options_t *options)
{
    memset (self, 0, sizeof *self);
    self->options = *options;
    self->options.directory = strdup (options->directory);
    assert (self->options.directory);

    uint64_t page_size = (uint64_t) sysconf (_SC_PAGESIZE);
    uint64_t size = options->size_max < SIZE_MAX ? options->size_max : SIZE_MAX;
    size = size < LMDB_SIZE_LEAST ? LMDB_SIZE_LEAST : size;
    self->options.size_max = size - size % page_size;
    self->lock_file = self->directory_file = self->witness_file = self->watch = -1;
}

//  Writes into `failure` why the store cannot be opened, unless it already has a line.

static void
s_refuse (lmdb_file_t *self, int rc, long holder)
{
    char by [64] = "another process";
    if (holder > 0)
        snprintf (by, sizeof by, "process %ld", holder);

    if (rc == EWOULDBLOCK)
        snprintf (self->failure, sizeof self->failure,
                  "store %s is in use by %s (stop it, or name another directory)",
                  self->options.directory, by);
    else if (self->failure [0] == 0)
        lmdb_file_tell (self, "open", rc);
}

bool
lmdb_file_open (lmdb_file_t *self, const store_options_t *options)
{
    s_set_up (self, options);
    long holder = 0;
    int rc = directory_make (options->directory);
    if (rc == 0)
        rc = directory_lock (options->directory, &self->lock_file, &holder);
    if (rc == 0)
        rc = directory_hold (options->directory, &self->directory_file);
    if (rc == 0)
        rc = s_open_file (self);
    if (rc == 0)
        rc = s_raise_epoch (self);
    if (self->meta.log_mark && (rc == MDB_MAP_FULL || space_is_lacking (rc))) {
        //  Scattered free pages may have enough space for the blocks of the log
        self->scatters = true;
        rc = s_raise_epoch (self);
        self->scatters = false;
    }
    if (rc == 0)
        rc = stint_folder_sync (options->directory);
    if (rc == 0)
        rc = s_start_witness (self);
    if (rc)
        s_refuse (self, rc, holder);
    bool damaged = rc == -1 || rc == MDB_CORRUPTED || rc == MDB_PAGE_NOTFOUND;
    errno = rc > 0 ? rc : damaged || rc == MDB_INVALID ? EBADMSG : 0;
    return rc == 0;
}

void
lmdb_file_close (lmdb_file_t *self)
{
    const char *directory = self->options.directory;
    if (self->anchored && self->failure [0] == 0) {
        if (mdb_env_sync (self->env, 1) == 0)
            anchor_remove (directory);
        else
            anchor_distrust (directory);
    }
    mdb_txn_abort (self->pin);
    if (self->env)
        mdb_env_close (self->env);
    const int files [] = {self->watch, self->witness_file, self->directory_file,
                          self->lock_file};
    for (size_t index = 0; index < sizeof files / sizeof files [0]; index++) {
        if (files [index] >= 0)
            close (files [index]);
    }
    free ((char *) (uintptr_t) directory);
}
