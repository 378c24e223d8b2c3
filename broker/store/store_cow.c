//  store_cow: file systems that need free space to overwrite a file
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_cow.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/btrfs.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <unistd.h>

#define S_ZFS_MAGIC 0x2fc12fc1  //  Type of ZFS, which the kernel's headers lack
#define S_EXTENTS 128           //  Extents read at a time

static uint32_t
s_file_system (int file)
{
    struct statfs disk;
    return fstatfs (file, &disk) == 0 ? (uint32_t) disk.f_type : 0;
}

void
cow_disable (const char *directory)
{
    int flags = 0, file = open (directory, O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return;
    if (s_file_system (file) == BTRFS_SUPER_MAGIC
        && ioctl (file, FS_IOC_GETFLAGS, &flags) == 0 && !(flags & FS_NOCOW_FL)) {
        flags |= FS_NOCOW_FL;
        ioctl (file, FS_IOC_SETFLAGS, &flags);  //  After a failure, cow_applies is true
    }
    close (file);
}

bool
cow_is_possible (int file)
{
    uint32_t type = s_file_system (file);
    return type == BTRFS_SUPER_MAGIC || type == S_ZFS_MAGIC;
}

//  Returns true when a file shares an extent with another one, or that is unknown.

static bool
s_is_shared (int file)
{
    union {
        struct fiemap map;  //  Request and answer
        uint8_t bytes [sizeof (struct fiemap) + S_EXTENTS * sizeof (struct fiemap_extent)];
    } buffer = {.bytes = {0}};
    struct fiemap *map = &buffer.map;
    map->fm_extent_count = S_EXTENTS;
    do {
        map->fm_length = FIEMAP_MAX_OFFSET;
        if (ioctl (file, FS_IOC_FIEMAP, map) != 0)
            return true;
        for (uint32_t index = 0; index < map->fm_mapped_extents; index++) {
            const struct fiemap_extent *extent = &map->fm_extents [index];
            if (extent->fe_flags & FIEMAP_EXTENT_SHARED)
                return true;
            map->fm_start = extent->fe_logical + extent->fe_length;
        }
    } while (map->fm_mapped_extents == S_EXTENTS);
    return false;
}

bool
cow_applies (int file)
{
    int flags = 0;
    uint32_t type = s_file_system (file);
    if (type != BTRFS_SUPER_MAGIC)
        return type == S_ZFS_MAGIC;
    return ioctl (file, FS_IOC_GETFLAGS, &flags) != 0 || !(flags & FS_NOCOW_FL)
           || s_is_shared (file);
}

void
cow_settle (int file)
{
    uint64_t transaction = 0;
    if (s_file_system (file) == BTRFS_SUPER_MAGIC
        && ioctl (file, BTRFS_IOC_START_SYNC, &transaction) == 0)
        ioctl (file, BTRFS_IOC_WAIT_SYNC, &transaction);
}

//  ---------------------------------------------------------------------------
//  The lock table. These functions run in a signal handler: they take no lock and allocate
//  nothing. LMDB does not tell where it has mapped the table, so they ask /proc/self/maps.

//  Reads a line, truncated to the buffer. Returns false at the end of the file.

static bool
s_read_line (int file, char *line, size_t size)
{
    size_t length = 0;
    while (read (file, line + length, 1) == 1 && line [length] != '\n')
        length += length + 1 < size;
    line [length] = 0;
    return length > 0;
}

//  Replaces the mapping in a line "START-END rw-s OFFSET DEVICE INODE PATH", if it is the
//  lock table and has the address. The replacement is atomic, so other threads lose no
//  write.

static bool
s_detach (const char *line, uintptr_t address)
{
    char *rest;
    uintptr_t start = strtoul (line, &rest, 16);
    uintptr_t end = strtoul (rest + 1, &rest, 16);
    const char *path = strchr (rest, '/'), *name = strrchr (rest, '/');
    if (address < start || address >= end || !path || !name
        || strcmp (name, "/lock.mdb") != 0)
        return false;

    //  The descriptor stays open, because closing it would release LMDB's locks on the file
    int file = open (path, O_RDONLY | O_CLOEXEC);
    char byte;
    if (file < 0 || pread (file, &byte, 1, (off_t) (address - start)) != 1
        || !cow_is_possible (file))
        return false;

    //  Two threads may fault at once, and the other one may have been faster
    return strncmp (rest, " rw-p", 5) == 0
           || mmap ((void *) start, end - start, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_FIXED, file, 0)
                  != MAP_FAILED;
}

bool
cow_detach_lock_table (const void *address)
{
    char line [PATH_MAX + 128];
    int error = errno, maps = open ("/proc/self/maps", O_RDONLY | O_CLOEXEC);
    bool detached = false;
    while (maps >= 0 && !detached && s_read_line (maps, line, sizeof line))
        detached = s_detach (line, (uintptr_t) address);
    if (maps >= 0)
        close (maps);
    errno = error;
    return detached;
}
