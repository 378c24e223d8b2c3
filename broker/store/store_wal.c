//  store_wal: the write-ahead log, which makes blocks durable with one sync
//  SPDX-License-Identifier: MPL-2.0
//
//  The log is a ring. A copy of it in memory serves LMDB and readers, so that the callers'
//  bytes are free after the sync. Blocks are written past the kernel's cache, if the file
//  system allows it, and each write returns when it is on the disk.

#include "broker/store/store_wal.h"
#include "broker/store/store_directory.h"
#include "common/os/stint_folder.h"
#include "common/os/stint_little.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define S_PAGE ((uint64_t) 4096)     //  Each block begins at a multiple of this
#define S_HEADER 48                  //  Bytes before a block
#define S_PAGES (WAL_SIZE / S_PAGE)  //  Pages of the log, and most blocks in it

struct wal {
    int file;                   //  Descriptor for blocks; each write is synced
    uint64_t mark;              //  Mark of this use
    uint8_t *copy;              //  Contents of the file from this use
    uint64_t head;              //  Offset behind the last block
    pthread_mutex_t mutex;      //  Guards the next members
    uint64_t first;             //  First block in the log
    uint64_t behind;            //  Number behind the last block; equal to first: none
    uint64_t places [S_PAGES];  //  Offsets of blocks, by number modulo S_PAGES
};

//  Returns the space that a block takes.

static uint64_t
s_space (uint64_t size)
{
    return (S_HEADER + size + S_PAGE - 1) / S_PAGE * S_PAGE;
}

//  ---------------------------------------------------------------------------
//  Opening

static void
s_put_header (const wal_t *self, uint8_t *at, uint64_t number, stint_bytes_t block,
              uint64_t synced)
{
    stint_little_put (at, self->mark);
    stint_little_put (at + 8, number);
    stint_little_put (at + 16, block.size);
    stint_little_put (at + 24, synced);
    stint_little_put (at + 32, XXH3_64bits (block.data, block.size));
    stint_little_put (at + 40, XXH3_64bits (at, 40));
}

//  Opens a file, and writes the copy into it. A file that has all its space only gets the
//  first page.

static int
s_try_open (const wal_t *self, const char *directory, const char *name, int flags,
            int *file)
{
    struct stat known;
    *file = directory_open (directory, name, O_RDWR | O_CREAT | O_DSYNC | flags);
    if (*file < 0 || fstat (*file, &known) != 0)
        return errno;
    bool whole =
        known.st_size == (off_t) WAL_SIZE && (uint64_t) known.st_blocks * 512 >= WAL_SIZE;
    if (!whole && ftruncate (*file, 0) != 0)
        return errno;
    if (!whole && directory_free_bytes (directory) < WAL_SPARE)
        return ENOSPC;
    int rc = directory_write (*file, self->copy, whole ? S_PAGE : WAL_SIZE, 0);
    //  Also for a whole file: the broker that filled it may have been killed before this
    return rc == 0 && fsync (*file) != 0 ? errno : rc;
}

//  Opens a file for direct I/O, if the file system has it. Deletes the file after an error.

static int
s_open (const wal_t *self, const char *directory, const char *name, int flags, int *file)
{
    int rc = s_try_open (self, directory, name, flags | O_DIRECT, file);
    if (rc == EINVAL) {
        if (*file >= 0)
            close (*file);
        rc = s_try_open (self, directory, name, flags, file);
    }
    if (rc && *file >= 0) {
        char *path = directory_file (directory, name);
        close (*file);
        *file = -1;
        unlink (path);
        free (path);
    }
    return rc;
}

wal_t *
wal_new (const char *directory, uint64_t mark)
{
    uint8_t *copy =
        mmap (NULL, WAL_SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (copy == MAP_FAILED)
        return NULL;
    wal_t *self = calloc (1, sizeof *self);
    assert (self);
    self->mark = mark;
    self->copy = copy;
    pthread_mutex_init (&self->mutex, NULL);
    s_put_header (self, copy, 1, (stint_bytes_t){copy, 0}, 0);
    int rc = s_open (self, directory, WAL_NAME, 0, &self->file);
    if (rc == 0)
        rc = stint_folder_sync (directory);
    if (rc)
        wal_destroy (&self);
    errno = rc;
    return self;
}

bool
wal_is_lost (const wal_t *self, const char *directory)
{
    if (directory_has_lost (directory, WAL_NAME, self->file))
        return true;

    //  The header is read through the page cache, so that an idle disk may sleep
    int file = directory_open (directory, WAL_NAME, O_RDONLY);
    if (file < 0)
        return false;
    uint8_t header [S_HEADER];
    posix_fadvise (file, 0, 0, POSIX_FADV_RANDOM);
    bool intact = lseek (file, 0, SEEK_END) == (off_t) WAL_SIZE
                  && pread (file, header, sizeof header, 0) == sizeof header
                  && memcmp (header, self->copy, sizeof header) == 0;
    close (file);
    return !intact;
}

int
wal_rewrite (wal_t *self, const char *directory)
{
    int file;
    int rc = s_open (self, directory, WAL_NAME ".new", O_TRUNC, &file);
    if (rc)
        return rc;
    close (self->file);
    self->file = file;
    char *fresh = directory_file (directory, WAL_NAME ".new");
    char *path = directory_file (directory, WAL_NAME);
    rc = rename (fresh, path) == 0 ? stint_folder_sync (directory) : errno;
    free (fresh);
    free (path);
    return rc;
}

void
wal_destroy (wal_t **self_p)
{
    wal_t *self = *self_p;
    if (!self)
        return;

    if (self->file >= 0)
        close (self->file);
    munmap (self->copy, WAL_SIZE);
    pthread_mutex_destroy (&self->mutex);
    free (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------
//  Writing

//  Forgets blocks that LMDB has. Returns the offset of the first other block, or WAL_SIZE
//  if there is none.

static uint64_t
s_release (wal_t *self, uint64_t kept)
{
    pthread_mutex_lock (&self->mutex);
    if (self->first <= kept)
        self->first = kept < self->behind ? kept + 1 : self->behind;
    bool empty = self->first == self->behind;
    uint64_t tail = empty ? WAL_SIZE : self->places [self->first % S_PAGES];
    pthread_mutex_unlock (&self->mutex);
    return tail;
}

//  Finds free space for `size` bytes behind the first page. Returns its offset, or
//  WAL_SIZE. The space never ends where the first block begins: this would look like an
//  empty log.

static uint64_t
s_find_space (const wal_t *self, uint64_t tail, uint64_t size)
{
    if (tail == WAL_SIZE)
        return S_PAGE + size <= WAL_SIZE ? S_PAGE : WAL_SIZE;
    if (self->head <= tail)
        return self->head + size < tail ? self->head : WAL_SIZE;
    if (self->head + size <= WAL_SIZE)
        return self->head;
    return S_PAGE + size < tail ? S_PAGE : WAL_SIZE;
}

//  Copies the blocks to their place in the log. Returns the offset behind them.

static uint64_t
s_put_blocks (wal_t *self, uint64_t place, uint64_t number, const stint_bytes_t *blocks,
              size_t count)
{
    for (size_t index = 0; index < count; index++) {
        uint8_t *at = self->copy + place;
        size_t size = blocks [index].size;
        uint64_t space = s_space (size);
        memcpy (at + S_HEADER, blocks [index].data, size);
        memset (at + S_HEADER + size, 0, space - S_HEADER - size);
        s_put_header (self, at, number + index, blocks [index], number - 1);
        self->places [(number + index) % S_PAGES] = place;
        place += space;
    }
    return place;
}

int
wal_write (wal_t *self, uint64_t number, const stint_bytes_t *blocks, size_t count,
           uint64_t kept)
{
    uint64_t size = 0;
    for (size_t index = 0; index < count; index++)
        size += s_space (blocks [index].size);
    uint64_t place = s_find_space (self, s_release (self, kept), size);
    if (place == WAL_SIZE)
        return EAGAIN;

    //  Readers use no places from self->behind on, and no thread but this one changes it
    uint64_t head = s_put_blocks (self, place, number, blocks, count);
    int rc = directory_write (self->file, self->copy + place, size, place);
    if (rc)
        return rc;
    pthread_mutex_lock (&self->mutex);
    if (self->first == self->behind)
        self->first = number;
    self->behind = number + count;
    pthread_mutex_unlock (&self->mutex);
    self->head = head;
    return 0;
}

//  ---------------------------------------------------------------------------
//  Reading

stint_bytes_t
wal_block (const wal_t *self, uint64_t number)
{
    const uint8_t *at = self->copy + self->places [number % S_PAGES];
    return (stint_bytes_t){at + S_HEADER, stint_little_get (at + 16)};
}

bool
wal_read (wal_t *self, uint64_t number, size_t offset, size_t size, uint8_t *buffer)
{
    pthread_mutex_lock (&self->mutex);
    bool good = number >= self->first && number < self->behind;
    if (good) {
        stint_bytes_t block = wal_block (self, number);
        good = offset <= block.size && size <= block.size - offset;
        if (good)
            memcpy (buffer, block.data + offset, size);
    }
    pthread_mutex_unlock (&self->mutex);
    return good;
}

//  Reads the log into a buffer of zeros, as far as the file goes. Returns 0 or errno.

static int
s_load (const char *directory, uint64_t size, uint8_t *log, store_log_t *findings)
{
    struct stat known = {0};
    int file = directory_open (directory, WAL_NAME, O_RDONLY);
    int rc = file >= 0 && fstat (file, &known) == 0 ? 0 : errno;
    findings->missing = rc == ENOENT;
    findings->resized = (uint64_t) known.st_size != size;
    if (size > (uint64_t) known.st_size)
        size = (uint64_t) known.st_size;
    for (uint64_t done = 0; rc == 0 && done < size;) {
        ssize_t count = pread (file, log + done, size - done, (off_t) done);
        if (count == 0 || (count < 0 && errno != EINTR))
            rc = count < 0 ? errno : EIO;
        done += count > 0 ? (uint64_t) count : 0;
    }
    if (file >= 0)
        close (file);
    return findings->missing ? 0 : rc;
}

//  Returns the mark of a header, or 0 if its checksum is wrong.

static uint64_t
s_mark (const uint8_t *at)
{
    return stint_little_get (at + 40) == XXH3_64bits (at, 40) ? stint_little_get (at) : 0;
}

//  Finds the blocks after `last`: sets the pointer to each header, by its distance from
//  `last`, beginning with 1. Returns the last block that was certainly on the disk.

static uint64_t
s_find_blocks (const uint8_t *log, uint64_t size, uint64_t mark, uint64_t last,
               const uint8_t **found)
{
    uint64_t synced = last;
    for (uint64_t place = 0; place < size; place += S_PAGE) {
        const uint8_t *at = log + place;
        uint64_t number = stint_little_get (at + 8);
        if (s_mark (at) != mark)
            continue;
        if (stint_little_get (at + 24) > synced)
            synced = stint_little_get (at + 24);
        if (stint_little_get (at + 16) > 0 && number > last
            && number - last <= size / S_PAGE)
            found [number - last] = at;
    }
    return synced;
}

//  Returns the block behind a header, without data if it is not complete.

static stint_bytes_t
s_check_block (const uint8_t *log, uint64_t size, const uint8_t *at)
{
    stint_bytes_t none = {NULL, 0};
    if (!at)
        return none;
    uint64_t room = size - (uint64_t) (at - log) - S_HEADER;
    stint_bytes_t block = {at + S_HEADER, stint_little_get (at + 16)};
    bool good = block.size <= room
                && XXH3_64bits (block.data, block.size) == stint_little_get (at + 32);
    return good ? block : none;
}

int
wal_recover (const char *directory, uint64_t mark, uint64_t size, uint64_t last,
             wal_recover_fn *callback, void *argument, store_log_t *findings)
{
    *findings = (store_log_t){.resized = size != WAL_SIZE};
    if (findings->resized)
        return 0;
    uint8_t *log = calloc (1, size);
    assert (log);
    int rc = s_load (directory, size, log, findings);
    if (rc) {
        free (log);
        return rc;
    }
    uint64_t most = size / S_PAGE, number = last;
    const uint8_t **found = calloc (most + 2, sizeof *found);
    assert (found);
    findings->mark = s_mark (log);
    findings->synced = s_find_blocks (log, size, mark, last, found);
    while (rc == 0) {
        stint_bytes_t block = s_check_block (log, size, found [number + 1 - last]);
        if (!block.data)
            break;
        rc = callback (++number, block, argument);
    }
    free (found);
    free (log);
    return rc;
}
