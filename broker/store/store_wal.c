//  store_wal: the write-ahead log, which makes blocks durable with one sync
//  SPDX-License-Identifier: MPL-2.0
//
//  The log is a ring. A copy of it in memory serves LMDB and readers, so that the callers'
//  bytes are free after the sync. Blocks are written past the kernel's cache, if the file
//  system allows it, and each write returns when it is on the disk.

#include "store_wal.h"
#include "stint_folder.h"
#include "stint_little.h"
#include "store_directory.h"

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
    int seal_file;              //  Descriptor for the first page, which is not synced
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

static int
s_write (int file, const uint8_t *data, uint64_t size, uint64_t offset)
{
    while (size > 0) {
        ssize_t count = pwrite (file, data, size, (off_t) offset);
        if (count < 0 && errno == EINTR)
            continue;
        if (count <= 0)
            return count < 0 ? errno : EIO;
        data += count;
        size -= (uint64_t) count;
        offset += (uint64_t) count;
    }
    return 0;
}

//  Writes zeros into the whole file.

static int
s_fill (int file, const char *directory)
{
    if (directory_free_bytes (directory) < WAL_SPARE)
        return ENOSPC;
    uint8_t *zeros = mmap (NULL, WAL_SIZE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert (zeros != MAP_FAILED);
    int rc = s_write (file, zeros, WAL_SIZE, 0);
    munmap (zeros, WAL_SIZE);
    return rc;
}

//  Opens the file, and fills it unless it has its size and all its space.

static int
s_open (const char *path, const char *directory, int flags, int *file)
{
    struct stat known;
    *file = open (path, O_RDWR | O_CREAT | O_CLOEXEC | O_DSYNC | flags, 0600);
    if (*file < 0 || fstat (*file, &known) != 0)
        return errno;
    bool whole =
        known.st_size == (off_t) WAL_SIZE && (uint64_t) known.st_blocks * 512 >= WAL_SIZE;
    int rc = 0;
    if (!whole)
        rc = ftruncate (*file, 0) == 0 ? s_fill (*file, directory) : errno;
    //  Also for a whole file: the broker that filled it may have been killed before this
    if (rc == 0 && fsync (*file) != 0)
        rc = errno;
    return rc ? rc : stint_folder_sync (directory);
}

//  Opens both descriptors. Some file systems do not allow writes past the cache.

static int
s_open_both (const char *directory, int *file, int *seal_file)
{
    char *path = directory_file (directory, WAL_NAME);
    int rc = s_open (path, directory, O_DIRECT, file);
    if (rc == EINVAL) {
        if (*file >= 0)
            close (*file);
        rc = s_open (path, directory, 0, file);
    }
    *seal_file = rc ? -1 : open (path, O_RDWR | O_CLOEXEC);
    if (rc == 0 && *seal_file < 0)
        rc = errno;
    if (rc && *file >= 0) {
        close (*file);
        unlink (path);
    }
    free (path);
    return rc;
}

wal_t *
wal_new (const char *directory, uint64_t mark)
{
    int file, seal_file;
    int rc = s_open_both (directory, &file, &seal_file);
    if (rc) {
        errno = rc;
        return NULL;
    }
    wal_t *self = calloc (1, sizeof *self);
    assert (self);
    self->file = file;
    self->seal_file = seal_file;
    self->mark = mark;
    self->copy =
        mmap (NULL, WAL_SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert (self->copy != MAP_FAILED);
    pthread_mutex_init (&self->mutex, NULL);
    return self;
}

void
wal_destroy (wal_t **self_p)
{
    wal_t *self = *self_p;
    if (!self)
        return;

    close (self->file);
    close (self->seal_file);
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

//  Notes in the first page that all blocks before `next` are on the disk.

static int
s_seal (const wal_t *self, uint64_t next)
{
    uint8_t header [S_HEADER];
    s_put_header (self, header, next, (stint_bytes_t){header, 0}, next - 1);
    return s_write (self->seal_file, header, sizeof header, 0);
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
    int rc = s_write (self->file, self->copy + place, size, place);
    if (rc)
        return rc;
    pthread_mutex_lock (&self->mutex);
    if (self->first == self->behind)
        self->first = number;
    self->behind = number + count;
    pthread_mutex_unlock (&self->mutex);
    self->head = head;
    return s_seal (self, self->behind);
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

//  Reads the whole log into memory. Returns 0, errno, or -1 with words in `fault`.

static int
s_load (const char *directory, uint64_t size, uint8_t **log, char *fault, size_t fault_size)
{
    struct stat known = {0};
    char *path = directory_file (directory, WAL_NAME);
    int file = open (path, O_RDONLY | O_CLOEXEC);
    int rc = file >= 0 && fstat (file, &known) == 0 ? 0 : errno;
    free (path);
    if (rc == ENOENT || (rc == 0 && (uint64_t) known.st_size != size)) {
        snprintf (fault, fault_size, "%s", rc ? "is missing" : "does not have its size");
        rc = -1;
    }
    *log = rc ? NULL : malloc (size + 1);
    for (uint64_t done = 0; rc == 0 && done < size;) {
        ssize_t count = pread (file, *log + done, size - done, (off_t) done);
        if (count == 0 || (count < 0 && errno != EINTR))
            rc = count < 0 ? errno : EIO;
        done += count > 0 ? (uint64_t) count : 0;
    }
    if (file >= 0)
        close (file);
    return rc;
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
        if (stint_little_get (at) != mark
            || stint_little_get (at + 40) != XXH3_64bits (at, 40))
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
             wal_recover_fn *callback, void *argument, char *fault, size_t fault_size)
{
    uint8_t *log;
    int rc = s_load (directory, size, &log, fault, fault_size);
    if (rc) {
        free (log);
        return rc;
    }
    uint64_t most = size / S_PAGE, number = last;
    const uint8_t **found = calloc (most + 2, sizeof *found);
    assert (found);
    uint64_t synced = s_find_blocks (log, size, mark, last, found);
    while (rc == 0) {
        stint_bytes_t block = s_check_block (log, size, found [number + 1 - last]);
        if (!block.data)
            break;
        rc = callback (++number, block, argument);
    }
    if (rc == 0 && number < synced) {
        snprintf (fault, fault_size, "has no intact block %llu",
                  (unsigned long long) number + 1);
        rc = -1;
    }
    free (found);
    free (log);
    return rc;
}
