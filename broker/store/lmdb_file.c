//  lmdb_file: opens and recovers the file of an LMDB store, and makes all writes to it
//  SPDX-License-Identifier: MPL-2.0
//
//  Opening locks the directory, recovers from the anchor and checks the tree. A single
//  transaction then copies the blocks that only the log has, and raises the epoch.
//
//  Trimming has two steps. The next commit stores the mark up to which blocks are trimmed,
//  and a replay starts behind the mark. Then the blocks before it are deleted, a limited
//  number in each commit, so that no commit takes long, even after a trim of ten thousand
//  blocks.

#include "broker/store/lmdb_file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "broker/store/store_anchor.h"
#include "broker/store/store_cow.h"
#include "broker/store/store_directory.h"
#include "broker/store/store_lmdb_check.h"
#include "broker/store/store_lmdb_pieces.h"
#include "broker/store/store_lmdb_space.h"
#include "broker/store/store_wal.h"
#include "common/containers/stint_index.h"
#include "common/os/stint_folder.h"
#include "common/os/stint_log.h"

#define S_MAGIC "stint\0\0"  //  Eight bytes, with the final null

//  Blocks deleted in one commit, or twice as many as it adds if that is more.
#define S_TRIM_LEAST 32

//  ---------------------------------------------------------------------------------
//  Error messages

//  Returns what a person can do about an error of LMDB or of the system. May use `text` as
//  its buffer.

static const char *
s_advice (const char *directory, int rc, char *text, size_t size)
{
    if (rc == MDB_MAP_FULL)
        return "the store has reached its size limit; raise the limit";
    if (rc == MDB_INVALID || rc == MDB_VERSION_MISMATCH)
        return "its data.mdb was not written by stint, or its header is damaged; restore "
               "it from a copy, or name another directory";
    if (rc == MDB_CORRUPTED || rc == MDB_PAGE_NOTFOUND || rc == MDB_PANIC)
        return LMDB_DAMAGED;
    if ((rc == EACCES || rc == EPERM) && directory_tell_owner (directory, text, size))
        return text;
    return directory_advice (directory, rc);
}

void
lmdb_file_tell (lmdb_file_t *self, const char *operation, int rc)
{
    char text [256];
    const char *directory = self->options.directory;
    snprintf (self->failure, sizeof self->failure, "cannot %s store %s: %s (%s)", operation,
              directory, mdb_strerror (rc), s_advice (directory, rc, text, sizeof text));
}

//  ---------------------------------------------------------------------------------
//  Values in the file. Each function returns 0 or an LMDB error.

MDB_val
lmdb_file_key (uint64_t *number)
{
    return (MDB_val){sizeof *number, number};
}

//  Writes the metadata. Returns 0 or an LMDB error.

static int
s_put_meta (lmdb_file_t *self, MDB_txn *txn)
{
    uint64_t zero = 0;
    MDB_val key = lmdb_file_key (&zero);
    bool logged = self->meta.format & LMDB_FORMAT_LOGGED;
    MDB_val value = {logged ? sizeof self->meta : LMDB_META_LEAST, &self->meta};
    return mdb_put (txn, self->dbi, &key, &value, 0);
}

uint64_t
lmdb_file_number (const MDB_val *key)
{
    uint64_t number = 0;
    if (key->mv_size == sizeof number)
        memcpy (&number, key->mv_data, sizeof number);
    return number;
}

//  Deletes some of the trimmed blocks. The number is limited, because each deletion reads
//  the block's first page, which may only be on the disk. On a full disk it is one block,
//  because the list of freed pages needs space as well.

static int
s_delete_trimmed (lmdb_file_t *self, MDB_txn *txn, writer_commit_t *commit)
{
    size_t limit = 2 * commit->count > S_TRIM_LEAST ? 2 * commit->count : S_TRIM_LEAST;
    limit = self->scatters ? 1 : limit;
    while (commit->deleted < commit->trim_to && commit->deleted + 1 < commit->number
           && limit-- > 0) {
        int rc = pieces_delete (txn, self->dbi, commit->deleted + 1);
        if (rc)
            return rc;
        commit->deleted++;
    }
    return 0;
}

//  Stores the blocks of a commit. Blocks that came through the log may be trimmed already:
//  they are never stored, if all blocks before them are deleted.

static int
s_put_blocks (const lmdb_file_t *self, MDB_txn *txn, writer_commit_t *commit)
{
    int rc = 0;
    for (size_t index = 0; rc == 0 && index < commit->count; index++) {
        uint64_t number = commit->number + index;
        if (number <= commit->trim_to && commit->deleted + 1 == number)
            commit->deleted = number;
        else
            rc =
                pieces_put (txn, self->dbi, number, commit->blocks [index], self->scatters);
    }
    return rc;
}

//  Changes the metadata for a commit. Returns true if it has to be written.

static bool
s_update_meta (lmdb_file_t *self, const writer_commit_t *commit)
{
    lmdb_meta_t before = self->meta;
    uint64_t mark = atomic_load (&self->log_mark);
    if (self->scatters && !(before.format & LMDB_FORMAT_PIECES))
        self->meta.format += LMDB_FORMAT_PIECES - LMDB_FORMAT;
    if (mark && !(before.format & LMDB_FORMAT_LOGGED)) {
        self->meta.format |= LMDB_FORMAT_LOGGED;
        self->meta.log_mark = mark;
        self->meta.log_size = WAL_SIZE;
    }
    self->meta.trimmed = commit->trim_to;
    return commit->count == 0 || memcmp (&before, &self->meta, sizeof before) != 0;
}

//  Like s_delete_trimmed, and sets `freed` to the bytes of the pages that this frees.

static int
s_free_trimmed (lmdb_file_t *self, MDB_txn *txn, writer_commit_t *commit, uint64_t *freed)
{
    uint64_t before = 0, after = 0;
    int rc = space_taken (txn, self->dbi, &before);
    if (rc == 0)
        rc = s_delete_trimmed (self, txn, commit);
    if (rc == 0)
        rc = space_taken (txn, self->dbi, &after);
    *freed = before > after ? before - after : 0;
    return rc;
}

static int
s_fill_transaction (lmdb_file_t *self, MDB_txn *txn, writer_commit_t *commit,
                    uint64_t *freed)
{
    uint64_t last = commit->number + commit->count - 1;
    commit->trim_to = commit->trim_to < last ? commit->trim_to : last;
    bool skips = commit->trim_to >= commit->number;
    int rc = skips ? s_free_trimmed (self, txn, commit, freed) : 0;
    if (rc == 0)
        rc = s_put_blocks (self, txn, commit);
    if (rc == 0 && s_update_meta (self, commit))
        rc = s_put_meta (self, txn);
    return rc || skips ? rc : s_free_trimmed (self, txn, commit, freed);
}

//  Notes how many bytes the next commit cannot use. Pages freed by this commit can only be
//  reused by the commit after the next one.

static void
s_note_taken (lmdb_file_t *self, uint64_t taken)
{
    atomic_store (&self->used, taken > self->taken ? taken : self->taken);
    self->taken = taken;
}

//  ---------------------------------------------------------------------------------
//  Files that change while the store is open

static int
s_sync_witness (lmdb_file_t *self)
{
    int rc = witness_write (self->witness_file, &self->witness);
    if (rc == 0 && fdatasync (self->witness_file) != 0)
        rc = errno;
    self->witness_synced = rc == 0;
    return rc;
}

int
lmdb_file_witness (lmdb_file_t *self, const writer_commit_t *commit)
{
    if (commit->count == 0)
        return 0;
    self->witness.last = commit->number + commit->count - 1;
    int rc = self->witness_synced ? witness_write (self->witness_file, &self->witness)
                                  : s_sync_witness (self);
    return space_is_lacking (rc) ? 0 : rc;
}

bool
lmdb_file_is_lost (const lmdb_file_t *self)
{
    return directory_has_lost (self->options.directory, "data.mdb", self->watch);
}

bool
lmdb_file_must_rewrite (const lmdb_file_t *self, const char *name, bool lost,
                        bool *was_lost)
{
    lost = lost && !lmdb_file_is_lost (self);
    bool rewrites = lost && *was_lost;
    *was_lost = lost && !rewrites;
    if (rewrites)
        stint_log (STINT_LOG_WARNING, "store.rewriting",
                   stint_field_text ("store", self->options.directory),
                   stint_field_text ("file", name),
                   stint_field_text ("why", "another program deleted or replaced it"),
                   stint_field_text ("now", "writing it again from memory"));
    return rewrites;
}

bool
lmdb_file_check_witness (void *file)
{
    lmdb_file_t *self = file;
    const char *directory = self->options.directory;
    bool lost = directory_has_lost (directory, WITNESS_NAME, self->witness_file);
    if (!lmdb_file_must_rewrite (self, WITNESS_NAME, lost, &self->witness_lost))
        return true;

    //  After an error, a later check tries again
    int fresh = witness_save (directory, &self->witness) ? -1 : witness_open (directory);
    if (fresh >= 0) {
        close (self->witness_file);
        self->witness_file = fresh;
    }
    return true;
}

static uint64_t
s_last_transaction (const lmdb_file_t *self)
{
    MDB_envinfo known;
    return mdb_env_info (self->env, &known) == 0 ? known.me_last_txnid : 0;
}

//  Begins a write transaction. LMDB trusts both of its mapped files, and would continue
//  from an earlier state if one was overwritten. Returns 0, an LMDB error, or -1 with a
//  line in `failure`.

static int
s_begin_transaction (lmdb_file_t *self, MDB_txn **txn)
{
    bool intact = s_last_transaction (self) == self->transaction;
    if (intact) {
        int rc = mdb_txn_begin (self->env, NULL, 0, txn);
        if (rc || mdb_txn_id (*txn) == self->transaction + 1)
            return rc;
        mdb_txn_abort (*txn);
    }
    snprintf (self->failure, sizeof self->failure,
              "cannot commit to store %s: another program has overwritten %s (start the "
              "broker again; it checks whether the store is complete)",
              self->options.directory, intact ? "lock.mdb" : "data.mdb");
    return -1;
}

//  Commits a write transaction. Returns 0 or an LMDB error.

static int
s_commit_transaction (lmdb_file_t *self, MDB_txn *txn)
{
    int rc = mdb_txn_commit (txn);
    if (s_last_transaction (self) == self->transaction + 1)
        self->transaction++;
    return rc;
}

//  ---------------------------------------------------------------------------------
//  Writing

//  Writes an anchor for the present state, in which the whole file is on the disk. A read
//  transaction keeps the pages of this state from being reused.

static int
s_anchor (lmdb_file_t *self)
{
    bool pinned = self->options.sync == STORE_SYNC_INTERVAL;
    int file;
    int rc = mdb_env_get_fd (self->env, &file);
    store_position_t position = self->witness;
    position.anchor = self->transaction;
    if (rc == 0)
        rc = anchor_write (self->options.directory, file, pinned ? 2 * self->page_size : 0,
                           &position);
    if (rc == 0) {
        self->witness = position;
        rc = s_sync_witness (self);
    }
    bool safest = space_is_lacking (rc);
    if (safest)
        rc = anchor_remove (self->options.directory);
    if (rc == 0)
        rc = mdb_env_set_flags (self->env, MDB_NOSYNC, !safest);
    if (rc)
        return rc;

    self->anchored = !safest;
    mdb_txn_abort (self->pin);
    self->pin = NULL;
    return pinned && !safest ? mdb_txn_begin (self->env, NULL, MDB_RDONLY, &self->pin) : 0;
}

//  Leaves LMDB's safest mode at the first commit, if the options ask for less. Each opening
//  begins in this mode, and a full disk without room for an anchor restores it.

static int
s_leave_safest_mode (lmdb_file_t *self)
{
    bool safest = self->options.sync == STORE_SYNC_ALWAYS;
    return self->anchored || safest ? 0 : s_anchor (self);
}

//  A deletion needs free pages too, so a store that waits for trims must not fill its map.
//  `taken` includes the pages that a commit frees, because the next one cannot use them.

static bool
s_blocks_deletions (const lmdb_file_t *self, uint64_t taken)
{
    uint64_t most = self->options.size_max;
    return self->options.waits_at_limit && taken + most / 64 + 32 * self->page_size > most;
}

//  Tries one transaction. Returns 0, or an LMDB error; then nothing has changed.

static int
s_try_commit (lmdb_file_t *self, writer_commit_t *commit)
{
    MDB_txn *txn;
    writer_commit_t tried = *commit;
    lmdb_meta_t meta = self->meta;
    uint64_t taken = 0, freed = 0;
    int rc = s_begin_transaction (self, &txn);
    if (rc)
        return rc;

    rc = s_fill_transaction (self, txn, &tried, &freed);
    if (rc == 0)
        rc = space_taken (txn, self->dbi, &taken);
    if (rc == 0 && commit->count > 0 && s_blocks_deletions (self, taken + freed))
        rc = MDB_MAP_FULL;
    if (rc)
        mdb_txn_abort (txn);
    else
        rc = s_commit_transaction (self, txn);

    if (rc)
        self->meta = meta;
    else {
        s_note_taken (self, taken);
        commit->deleted = tried.deleted;
        self->committed = commit->number + commit->count - 1;
    }
    return rc;
}

bool
lmdb_file_sync (void *file)
{
    lmdb_file_t *self = file;
    int rc = self->anchored ? mdb_env_sync (self->env, 1) : 0;
    if (rc)
        anchor_distrust (self->options.directory);
    else if (self->anchored)
        rc = s_anchor (self);
    if (rc)
        lmdb_file_tell (self, "sync", rc);
    return rc == 0;
}

//  Deletes all trimmed blocks, without adding the blocks of the commit. Freed pages can
//  only be reused by the transaction after the next one, so the last transaction here
//  deletes nothing. With an interval between syncs, the anchor must not hold these pages,
//  so the file is synced as well. Returns 0, an LMDB error, or -1 with a line in `failure`.

static int
s_reclaim (lmdb_file_t *self, writer_commit_t *commit)
{
    writer_commit_t room = {
        .number = commit->number, .trim_to = commit->trim_to, .deleted = commit->deleted};
    uint64_t before;
    int rc;
    do {
        if (self->pin && !lmdb_file_sync (self))
            return -1;
        before = room.deleted;
        rc = s_try_commit (self, &room);
    } while (rc == 0 && room.deleted > before);
    commit->deleted = room.deleted;
    return rc == 0 && self->pin && !lmdb_file_sync (self) ? -1 : rc;
}

//  Returns true when a commit has failed only because the disk is full, or is treated so.

static bool
s_lacks_room (const lmdb_file_t *self, const writer_commit_t *commit, int error)
{
    if (error == MDB_MAP_FULL)
        return self->options.waits_at_limit;
    uint64_t size = LMDB_SIZE_LEAST;
    for (size_t index = 0; index < commit->count; index++)
        size += commit->blocks [index].size + self->page_size;
    return error > 0 && space_was_lacking (self->watch, size, error);
}

//  Repeats a commit that failed on a full disk: after deleting all trimmed blocks, then
//  with blocks in pieces, then with half as many blocks each time. Returns 0 when it
//  succeeds or no block fits.

static int
s_squeeze (lmdb_file_t *self, writer_commit_t *commit)
{
    size_t all = commit->count;
    int rc = s_reclaim (self, commit);
    if (rc == 0)
        rc = s_try_commit (self, commit);
    self->scatters = true;
    for (size_t count = all; rc && s_lacks_room (self, commit, rc); count /= 2) {
        commit->count = count;
        commit->full = count < all || count == 0;
        rc = count > 0 ? s_try_commit (self, commit) : 0;
    }
    self->scatters = false;

    //  LMDB gives up when even its meta page has no space, as with copy-on-write
    return rc == MDB_PANIC ? ENOSPC : rc;
}

//  Repeats a commit that has reached the limit of the map, perhaps only because freed pages
//  cannot be reused yet, or are scattered. Nothing was written, so this is no failed write.

static int
s_fit_in_map (lmdb_file_t *self, writer_commit_t *commit)
{
    int rc = s_reclaim (self, commit);
    if (rc == 0)
        rc = s_try_commit (self, commit);
    self->scatters = true;
    if (rc == MDB_MAP_FULL)
        rc = s_try_commit (self, commit);
    self->scatters = false;
    return rc;
}

bool
lmdb_file_commit (void *file, writer_commit_t *commit)
{
    lmdb_file_t *self = file;

    //  A killed reader, such as mdb_copy, would keep all freed pages from being reused
    int rc = mdb_reader_check (self->env, NULL);
    if (rc == 0)
        rc = s_leave_safest_mode (self);
    if (rc == 0)
        rc = s_try_commit (self, commit);
    if (rc == MDB_MAP_FULL && !self->options.waits_at_limit)
        rc = s_fit_in_map (self, commit);
    else if (rc && s_lacks_room (self, commit, rc))
        rc = s_squeeze (self, commit);
    if (rc == 0 && self->options.sync != STORE_SYNC_ALWAYS)
        rc = lmdb_file_witness (self, commit);
    if (rc && rc != -1)
        lmdb_file_tell (self, "commit to", rc);
    return rc == 0;
}

void
lmdb_file_forget_log (lmdb_file_t *self, uint64_t last)
{
    MDB_txn *txn;
    if (!(self->meta.format & LMDB_FORMAT_LOGGED) || self->failure [0]
        || self->committed != last || s_begin_transaction (self, &txn) != 0)
        return;

    //  If this fails, the log stays valid, and the next opening finds nothing new in it
    self->meta.format &= ~LMDB_FORMAT_LOGGED;
    if (s_put_meta (self, txn) == 0)
        mdb_txn_commit (txn);
    else
        mdb_txn_abort (txn);
}

bool
lmdb_file_cut (lmdb_file_t *self, uint64_t number)
{
    assert (number >= self->meta.trimmed && number <= self->last);
    MDB_txn *txn = NULL;

    //  The witness goes back first, because it must never be ahead
    self->witness.last = number;
    int rc = s_sync_witness (self);
    if (rc == 0)
        rc = mdb_txn_begin (self->env, NULL, 0, &txn);
    for (uint64_t last = self->last; rc == 0 && last > number; last--) {
        rc = pieces_delete (txn, self->dbi, last);
        if (rc)
            mdb_txn_abort (txn);
    }
    if (rc == 0)
        rc = s_commit_transaction (self, txn);
    if (rc)
        lmdb_file_tell (self, "cut", rc);
    self->last = rc ? self->last : number;
    return rc == 0;
}

//  ---------------------------------------------------------------------------------
//  Opening, recovery and closing

//  Extends a truncated file with zeros. Reading the map behind the file's end would cause
//  SIGBUS; zeros lead to an error that LMDB or the checks of the journal find.

static int
s_extend_truncated (lmdb_file_t *self)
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

//  Deletes a file of the store, if it exists. Returns 0 or errno.

static int
s_unlink (const lmdb_file_t *self, const char *name)
{
    char *path = directory_file (self->options.directory, name);
    int rc = unlink (path) == 0 || errno == ENOENT ? 0 : errno;
    free (path);
    return rc;
}

//  Opens the file, and syncs it to the disk: the previous broker may have ended between a
//  write and its sync.

static int
s_open_file (lmdb_file_t *self)
{
    const char *directory = self->options.directory;
    cow_disable (directory);
    s_unlink (self, LMDB_COPY_NAME);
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
        rc = s_extend_truncated (self);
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
    return rc ? rc : s_put_meta (self, txn);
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
        self->meta.epoch += !self->replaced;
        rc = s_put_meta (self, txn);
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
    s_note_taken (self, taken);
    return s_commit_transaction (self, txn);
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

//  Opens the files of a locked directory. Returns 0, an LMDB error, or ENOTSUP or -1 with a
//  line in `failure`.

static int
s_open_locked (lmdb_file_t *self)
{
    int rc = s_open_file (self);
    if (rc == 0)
        rc = s_raise_epoch (self);
    if (self->meta.log_mark && (rc == MDB_MAP_FULL || space_is_lacking (rc))) {
        //  Scattered free pages may have enough space for the blocks of the log
        self->scatters = true;
        rc = s_raise_epoch (self);
        self->scatters = false;
    }
    if (rc == 0)
        rc = stint_folder_sync (self->options.directory);
    return rc ? rc : s_start_witness (self);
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
        rc = s_open_locked (self);
    if (rc)
        s_refuse (self, rc, holder);
    bool damaged = rc == -1 || rc == MDB_CORRUPTED || rc == MDB_PAGE_NOTFOUND;
    errno = rc > 0 ? rc : damaged || rc == MDB_INVALID ? EBADMSG : 0;
    return rc == 0;
}

//  Syncs a file that has an anchor, and deletes the anchor. Returns 0 or an LMDB error.

static int
s_drop_anchor (lmdb_file_t *self)
{
    int rc = mdb_env_sync (self->env, 1);
    if (rc)
        anchor_distrust (self->options.directory);
    return rc ? rc : anchor_remove (self->options.directory);
}

void
lmdb_file_close (lmdb_file_t *self)
{
    const char *directory = self->options.directory;
    if (self->anchored && self->failure [0] == 0)
        s_drop_anchor (self);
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

//  ---------------------------------------------------------------------------------
//  Replacing the file by its copy

//  Renames the copy. Only the old file needs the log, so the log is deleted afterwards.
//  lock.mdb has the number of the old file's last transaction. Returns 0 or errno.

static int
s_rename_copy (const lmdb_file_t *self)
{
    const char *directory = self->options.directory;
    char *copy = directory_file (directory, LMDB_COPY_NAME);
    char *path = directory_file (directory, "data.mdb");
    int rc = s_unlink (self, "lock.mdb");
    if (rc == 0)
        rc = rename (copy, path) == 0 ? stint_folder_sync (directory) : errno;
    if (rc == 0)
        rc = s_unlink (self, WAL_NAME);
    free (copy);
    free (path);
    return rc ? rc : s_unlink (self, WAL_NAME ".new");
}

bool
lmdb_file_replace (lmdb_file_t *self)
{
    //  The anchor and its number in stint.store refer to transactions of the old file
    int rc = self->anchored ? s_drop_anchor (self) : 0;
    self->witness.anchor = 0;
    if (rc == 0)
        rc = witness_save (self->options.directory, &self->witness);
    mdb_txn_abort (self->pin);
    mdb_env_close (self->env);
    close (self->watch);
    close (self->witness_file);
    *self = (lmdb_file_t){.options = self->options,
                          .lock_file = self->lock_file,
                          .directory_file = self->directory_file,
                          .witness_file = -1,
                          .watch = -1,
                          .replaced = true};
    if (rc == 0)
        rc = s_rename_copy (self);
    if (rc == 0)
        rc = s_open_locked (self);
    if (rc && self->failure [0] == 0)
        lmdb_file_tell (self, "replace data.mdb of", rc);
    return rc == 0;
}
