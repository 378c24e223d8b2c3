//  restore: makes a store from a backup, or from the rest of an incomplete store
//  SPDX-License-Identifier: MPL-2.0

#include "broker/backup/restore.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "broker/core/journal/record_members.h"
#include "broker/core/policy/own_clock.h"
#include "broker/store/recover.h"
#include "broker/store/store_directory.h"
#include "broker/store/store_witness.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_exit.h"
#include "common/os/stint_folder.h"
#include "common/proto/stint_backup.h"
#include "common/stint.h"

//  ---------------------------------------------------------------------------------
//  Replacing a store directory

#define ASIDE_MAX 1000  //  Most stores that are kept aside

//  Deletes the files of the new store, and its directory.

static void
s_place_remove (const char *fresh)
{
    directory_remove (fresh, DIRECTORY_SCRATCH);
    rmdir (fresh);
}

//  Creates the directory PATH/restored for the new store, and deletes what an interrupted
//  restore has left there. Returns its path, which the caller frees, or null and errno.

static char *
s_place_new (const char *path)
{
    char *fresh = directory_file (path, "restored");
    s_place_remove (fresh);
    if (mkdir (fresh, 0700) == 0)
        return fresh;
    int error = errno;
    free (fresh);
    errno = error;
    return NULL;
}

//  Returns true when the directory has the files of a store.

static bool
s_place_taken (const char *path)
{
    bool taken = false;
    const char *name;
    for (size_t at = 0; (name = directory_name (DIRECTORY_CONTENTS, at)); at++) {
        char *file = directory_file (path, name);
        taken |= access (file, F_OK) == 0;
        free (file);
    }
    return taken;
}

static int
s_move (const char *from, const char *to, const char *name)
{
    char *old = directory_file (from, name);
    char *new = directory_file (to, name);
    int rc = rename (old, new) == 0 || errno == ENOENT ? 0 : errno;
    free (old);
    free (new);
    return rc;
}

static int
s_copy_file (const char *from, const char *to, const char *name)
{
    int source = directory_open (from, name, O_RDONLY);
    if (source < 0)
        return errno == ENOENT ? 0 : errno;
    int target = directory_open (to, name, O_WRONLY | O_CREAT | O_EXCL);
    ssize_t count = target < 0 ? -1 : 1;
    while (count > 0)
        count = sendfile (target, source, NULL, 1 << 30);
    int rc = count < 0 || fdatasync (target) != 0 ? errno : 0;
    if (target >= 0)
        close (target);
    close (source);
    return rc;
}

//  Copies the files of the present store into the new directory. Returns 0 or errno.

static int
s_place_copy (const char *path, const char *fresh)
{
    int rc = s_copy_file (path, fresh, WITNESS_NAME);
    const char *name;
    for (size_t at = 0; rc == 0 && (name = directory_name (DIRECTORY_CONTENTS, at)); at++)
        rc = s_copy_file (path, fresh, name);
    return rc;
}

//  Creates the next directory for a store that is replaced.

static int
s_make_aside (const char *path, char *aside, size_t size)
{
    for (int number = 1; number <= ASIDE_MAX; number++) {
        int length = snprintf (aside, size, "%s/replaced-%d", path, number);
        if (length < 0 || (size_t) length >= size)
            return ENAMETOOLONG;
        if (mkdir (aside, 0700) == 0)
            return 0;
        if (errno != EEXIST)
            return errno;
    }
    return EEXIST;
}

static int
s_chown (const char *path, const char *name, const struct stat *owner)
{
    char *file = directory_file (path, name);
    int rc =
        lchown (file, owner->st_uid, owner->st_gid) == 0 || errno == ENOENT ? 0 : errno;
    free (file);
    return rc;
}

//  Gives the files that root has made to the owner of the directory, whose broker reads
//  them.

static int
s_give (const char *path, const char *aside)
{
    static const char *const names [] = {"data.mdb", "stint.store", "stint.lock"};
    struct stat known;
    if (stat (path, &known) != 0)
        return errno;
    if (geteuid () != 0 || known.st_uid == 0)
        return 0;
    int rc = *aside && lchown (aside, known.st_uid, known.st_gid) != 0 ? errno : 0;
    if (rc == 0 && *aside)
        rc = s_chown (aside, WITNESS_NAME, &known);
    for (size_t index = 0; rc == 0 && index < 3; index++)
        rc = s_chown (path, names [index], &known);
    return rc;
}

//  Moves the files of the present store into a new directory PATH/replaced-N, and writes
//  its path into `aside`, or "" when there is none. Then moves the new store to its place.
//  After a crash in between, the broker reports that its journal is missing. Files that
//  root makes get the owner of the directory. Returns 0 or errno.

static int
s_place_swap (const char *path, const char *fresh, char *aside, size_t size)
{
    store_position_t witness = {0};
    int rc = directory_is_marked (path) ? 0 : witness_save (path, &witness);
    *aside = 0;
    if (rc == 0 && s_place_taken (path))
        rc = s_make_aside (path, aside, size);
    const char *name;
    for (size_t at = 0;
         rc == 0 && *aside && (name = directory_name (DIRECTORY_CONTENTS, at)); at++)
        rc = s_move (path, aside, name);
    if (rc == 0 && *aside)
        rc = witness_read (path, &witness) ? stint_folder_sync (aside)
                                           : witness_save (aside, &witness);
    if (rc == 0)
        rc = s_move (fresh, path, WITNESS_NAME);
    if (rc == 0)
        rc = s_move (fresh, path, "data.mdb");
    if (rc == 0)
        rc = s_give (path, aside);
    return rc ? rc : stint_folder_sync (path);
}

//  ---------------------------------------------------------------------------------
//  Restoring

#define AHEAD_BLOCKS 1024                  //  Most blocks that wait for the disk
#define AHEAD_BYTES ((uint64_t) 32 << 20)  //  Bytes of blocks after which to wait

typedef struct {
    restore_t *restore;              //  What to restore, and the results
    const store_engine_t *engine;    //  Engine of the stores
    int file;                        //  Descriptor of the backup
    char *fresh;                     //  Directory of the new store
    store_t *store;                  //  The new store; null: closed
    stint_backup_t check;            //  Checks the file
    uint64_t epoch;                  //  Epoch of the last block
    uint8_t *blocks [AHEAD_BLOCKS];  //  Blocks that wait for the disk
    size_t count;                    //  How many
    uint64_t bytes;                  //  Their size
    char *error;                     //  Buffer for an error message
    size_t error_size;               //  Size of the buffer
} s_restore_t;

static int s_fail (s_restore_t *self, int code, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

static int
s_fail (s_restore_t *self, int code, const char *format, ...)
{
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (self->error, self->error_size, format, arguments);
    va_end (arguments);
    return code;
}

static int
s_fail_file (s_restore_t *self, const char *fault)
{
    const char *file = self->restore->file;
    return s_fail (self, 65, "cannot restore %s: %s; nothing was changed",
                   strcmp (file, "-") == 0 ? "the standard input" : file, fault);
}

//  ---------------------------------------------------------------------------------
//  Writing blocks

//  Closes the new store, and then frees the blocks, which the engine may still write.

static void
s_close (s_restore_t *self)
{
    if (self->store)
        self->engine->close (&self->store);
    while (self->count > 0)
        free (self->blocks [--self->count]);
    self->bytes = 0;
}

//  Waits until all blocks up to `last` are on the disk, and frees them.

static int
s_settle (s_restore_t *self, uint64_t last)
{
    int code = 0;
    while (!code && self->engine->durable (self->store) < last) {
        struct pollfd item = {self->engine->notify_fd (self->store), POLLIN, 0};
        const char *failed = self->engine->failed (self->store);
        if (failed)
            code = s_fail (self, STINT_PROGRAM_FILE, "%s", failed);
        else if (self->engine->room (self->store, 1) == 0)
            code = s_fail (self, STINT_PROGRAM_FILE,
                           "no space for the backup in %s: make room, or raise "
                           "store/size_max; nothing was changed",
                           self->restore->store.directory);
        else {
            poll (&item, 1, 100);
            self->engine->acknowledge (self->store);
        }
    }
    while (!code && self->count > 0)
        free (self->blocks [--self->count]);
    self->bytes = 0;
    return code;
}

//  Reads exactly the next bytes of the file.

static int
s_read (s_restore_t *self, uint8_t *bytes, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t count = read (self->file, bytes + done, size - done);
        if (count < 0 && errno == EINTR)
            continue;
        if (count <= 0)
            return s_fail_file (self, count < 0 ? strerror (errno) : "it was cut");
        done += (size_t) count;
    }
    return stint_backup_take (&self->check, (stint_bytes_t){bytes, size})
               ? 0
               : s_fail_file (self, self->check.fault);
}

//  Reads one block and appends it to the store.

static int
s_copy_block (s_restore_t *self)
{
    uint8_t part [STINT_BACKUP_PART];
    journal_header_t header;
    int code = s_read (self, part, sizeof part);
    if (code)
        return code;
    size_t size = sizeof part + (size_t) self->check.left;
    uint8_t *block = stint_resize (NULL, size);
    memcpy (block, part, sizeof part);
    self->blocks [self->count++] = block;
    self->bytes += size;
    code = s_read (self, block + sizeof part, size - sizeof part);
    if (code)
        return code;
    stint_bytes_t bytes = {block, size};
    const char *fault = journal_check (bytes, &header);
    if (fault)
        return s_fail_file (self, fault);
    self->epoch = header.epoch;
    if (record_none_of_broker (bytes) && size > JOURNAL_HEADER) {
        //  The members of the earlier cluster must not become those of the next one
        bytes.size = JOURNAL_HEADER;
        journal_stamp (block, bytes.size, &header, true);
    }
    self->engine->append (self->store, header.number, bytes);
    return self->count == AHEAD_BLOCKS || self->bytes >= AHEAD_BYTES
               ? s_settle (self, header.number)
               : 0;
}

static bool
s_open (s_restore_t *self, uint64_t after, uint64_t epoch)
{
    store_options_t options = self->restore->store;
    options.directory = self->fresh;
    options.sync = STORE_SYNC_ALWAYS;
    options.after = after;
    options.epoch = epoch;
    options.cluster = NULL;
    options.accepts_loss = !self->restore->file;
    self->store = self->engine->open (&options, self->error, self->error_size);
    return self->store != NULL;
}

static int
s_copy (s_restore_t *self)
{
    uint8_t part [STINT_BACKUP_PART];
    int code = s_read (self, part, sizeof part);
    if (code)
        return code;
    const stint_backup_head_t *head = &self->check.head;
    if (!s_open (self, head->first - 1, 0))
        return STINT_PROGRAM_FILE;
    while (!code && stint_backup_wants (&self->check) != STINT_BACKUP_END)
        code = s_copy_block (self);
    if (!code)
        code = s_read (self, part, STINT_BACKUP_END);
    if (!code)
        code = s_settle (self, head->last);
    s_close (self);
    return code;
}

//  Copies the present store, and opens the copy with the blocks that are left.

static int
s_salvage (s_restore_t *self)
{
    const char *directory = self->restore->store.directory;
    int rc = s_place_copy (directory, self->fresh);
    if (rc)
        return s_fail (self, STINT_PROGRAM_FILE,
                       "cannot copy store %s: %s (%s); nothing was changed", directory,
                       strerror (rc), directory_advice (directory, rc));
    if (!s_open (self, 0, self->restore->store.epoch))
        return errno != EBADMSG
                   ? STINT_PROGRAM_FILE
                   : s_fail (self, STINT_PROGRAM_CONFIG,
                             "data.mdb of store %s is missing or damaged, which "
                             "--accept-loss cannot repair; restore a backup",
                             directory);
    self->epoch = self->engine->epoch (self->store);
    s_close (self);
    return 0;
}

//  ---------------------------------------------------------------------------------
//  The new life

//  Appends all sealed blocks of the journal, which stay in its memory.

static int
s_append (s_restore_t *self, journal_t *journal)
{
    uint64_t number;
    stint_bytes_t block;
    while (journal_take (journal, &number, &block))
        self->engine->append (self->store, number, block);
    return s_settle (self, journal_gate (journal));
}

//  Replays the new store, so that a backup that cannot be used is found out, and begins the
//  new life in it.

static int
s_revive (s_restore_t *self)
{
    const restore_t *restore = self->restore;
    if (!s_open (self, 0, self->epoch))
        return STINT_PROGRAM_FILE;
    stint_clock_t clock;
    core_t *core = core_new (restore->limits, restore->seed);
    int code = recover_core (core, self->engine, self->store, restore->store.directory,
                             &clock, self->error, self->error_size);
    effects_t *out = stint_make (1, sizeof *out);
    if (!code) {
        int64_t wall;
        int64_t now = recover_await_jump (core, &clock, &wall);
        self->restore->tasks = core_totals (core).tasks;
        self->restore->written_at = own_clock_replayed (core);
        core_begin_life (core, now, wall,
                         restore->file ? CORE_RESTORED
                                       : "the store was opened with --accept-loss");
        core_stop (core, now, out);
        core_seal (core, now);
        code = s_append (self, core_journal (core));
    }
    s_close (self);
    core_destroy (&core);
    free (out);
    return code;
}

//  ---------------------------------------------------------------------------------
//  The present store

//  Counts the tasks of the present store. Returns false with a line in `error` when it
//  cannot be read, or when *used says that a broker uses it.

static bool
s_count (s_restore_t *self, uint64_t *tasks, bool *used)
{
    const restore_t *restore = self->restore;
    store_t *store = self->engine->open (&restore->store, self->error, self->error_size);
    *used = !store && errno == EWOULDBLOCK;
    if (!store)
        return false;
    stint_clock_t clock;
    core_t *core = core_new (restore->limits, restore->seed);
    int code = recover_core (core, self->engine, store, restore->store.directory, &clock,
                             self->error, self->error_size);
    *tasks = core_totals (core).tasks;
    core_destroy (&core);
    self->engine->close (&store);
    return code == 0;
}

//  Refuses to replace a store that has tasks, belongs to a cluster or cannot be read.

static int
s_look_at_present (s_restore_t *self)
{
    static const char advice [] =
        "to replace it, add --replace, which keeps the old store in a subdirectory";
    const char *directory = self->restore->store.directory;
    uint64_t tasks = 0;
    bool used = false;
    if (self->restore->replace || !s_place_taken (directory))
        return 0;
    if (self->restore->joined)
        return s_fail (self, STINT_PROGRAM_CONFIG, "store %s belongs to a cluster; %s",
                       directory, advice);
    if (!s_count (self, &tasks, &used)) {
        if (used)
            return STINT_PROGRAM_CONFIG;
        char fault [512];
        snprintf (fault, sizeof fault, "%s", self->error);
        return s_fail (self, STINT_PROGRAM_CONFIG, "%s; %s", fault, advice);
    }
    return tasks == 0 ? 0
                      : s_fail (self, STINT_PROGRAM_CONFIG, "store %s has %llu task%s; %s",
                                directory, (unsigned long long) tasks,
                                tasks == 1 ? "" : "s", advice);
}

//  Finds out whether there is a loss to accept.

static int
s_look_for_loss (s_restore_t *self, bool *complete)
{
    const char *directory = self->restore->store.directory;
    bool used;
    if (!s_place_taken (directory))
        return s_fail (self, STINT_PROGRAM_CONFIG, "%s has no store; name it with --store",
                       directory);
    if (self->restore->joined)
        return s_fail (
            self, STINT_PROGRAM_CONFIG,
            "store %s belongs to a cluster: start it with --cluster, and it copies all "
            "tasks from the other brokers; if those are lost, add --leave-cluster",
            directory);
    *complete = s_count (self, &self->restore->tasks, &used);
    return used ? STINT_PROGRAM_CONFIG : 0;
}

//  Locks the directory against brokers, and creates the directory for the new store.

static int
s_prepare (s_restore_t *self, int *lock)
{
    long holder = 0;
    const char *directory = self->restore->store.directory;
    int rc = directory_make (directory);
    if (rc == 0)
        rc = directory_lock (directory, lock, &holder);
    if (rc == EWOULDBLOCK)
        return s_fail (self, STINT_PROGRAM_CONFIG,
                       "store %s is in use by process %ld: stop it first", directory,
                       holder);
    if (rc == 0 && !(self->fresh = s_place_new (directory)))
        rc = errno;
    return rc == 0 ? 0
                   : s_fail (self, STINT_PROGRAM_FILE, "cannot write into %s: %s (%s)",
                             directory, strerror (rc), directory_advice (directory, rc));
}

//  Opens the file before anything else, because its name may be mistyped.

static int
s_open_file (s_restore_t *self)
{
    const char *name = self->restore->file;
    bool input = strcmp (name, "-") == 0;
    self->file = input ? dup (STDIN_FILENO) : open (name, O_RDONLY | O_CLOEXEC);
    return self->file >= 0 ? 0 : s_fail_file (self, strerror (errno));
}

int
restore_store (restore_t *restore, char *error, size_t error_size)
{
    s_restore_t self = {.restore = restore, .engine = restore->store.engine, .file = -1};
    const char *directory = restore->store.directory;
    int lock = -1;
    self.error = error;
    self.error_size = error_size;
    restore->aside [0] = 0;
    bool complete = false;
    int code = restore->file ? s_open_file (&self) : s_look_for_loss (&self, &complete);
    if (complete)
        return 0;
    stint_backup_start (&self.check);
    if (!code && restore->file)
        code = s_look_at_present (&self);
    if (!code)
        code = s_prepare (&self, &lock);
    if (!code)
        code = restore->file ? s_copy (&self) : s_salvage (&self);
    if (!code)
        code = s_revive (&self);
    int rc =
        code ? 0
             : s_place_swap (directory, self.fresh, restore->aside, sizeof restore->aside);
    if (rc)
        code =
            s_fail (&self, STINT_PROGRAM_FILE, "cannot put the new store into %s: %s (%s)",
                    directory, strerror (rc), directory_advice (directory, rc));
    if (self.fresh)
        s_place_remove (self.fresh);
    if (self.file >= 0)
        close (self.file);
    if (lock >= 0)
        close (lock);
    stint_backup_stop (&self.check);
    free (self.fresh);
    return code;
}
