//  store_lmdb_space: allocates disk space for a file before it is written
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_lmdb_space.h"
#include "broker/store/store_cow.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

//  Returns the greatest file size that this process may create.

static uint64_t
s_size_limit (void)
{
    struct rlimit limit;
    bool bound = getrlimit (RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
    return bound ? limit.rlim_cur : UINT64_MAX;
}

//  Returns 0 when there seems to be enough space to grow the file, or errno. An allocation
//  that fails half-way may use up all space, so it is only tried after this check.

static int
s_foresee (int file, uint64_t to)
{
    struct statvfs disk;
    struct stat known;
    if (to > s_size_limit ())
        return EFBIG;
    if (fstatvfs (file, &disk) != 0 || fstat (file, &known) != 0)
        return errno;
    uint64_t there = (uint64_t) known.st_blocks * 512;
    uint64_t left = (uint64_t) disk.f_bavail * disk.f_frsize;
    return to > there && to - there > left ? ENOSPC : 0;
}

int
space_allocate (int file, uint64_t from, uint64_t to)
{
    int rc = s_foresee (file, to);
    if (rc || from >= to)
        return rc;
    do
        rc = fallocate (file, 0, (off_t) from, (off_t) (to - from)) == 0 ? 0 : errno;
    while (rc == EINTR);
    return rc == EOPNOTSUPP || rc == ENOSYS ? 0 : rc;
}

uint64_t
space_owned (int file)
{
    struct stat known;
    if (fstat (file, &known) != 0)
        return 0;
    uint64_t size = (uint64_t) known.st_size, there = (uint64_t) known.st_blocks * 512;
    return size < there ? size : there;
}

bool
space_is_lacking (int error)
{
    return error == ENOSPC || error == EDQUOT || error == EFBIG;
}

//  A write that was cut short is reported as EIO. To find out whether the disk was full,
//  this function tries to allocate the space that the write needed. A file beyond the size
//  limit of the process cannot even be written in place, so that waiting would not help. A
//  failed sync may have lost pages that count as written; each descriptor of the file
//  reports that once.

bool
space_was_lacking (int file, uint64_t size, int error)
{
    struct stat known;
    if ((!space_is_lacking (error) && error != EIO) || fstat (file, &known) != 0)
        return false;
    uint64_t end = (uint64_t) known.st_size;
    if (end > s_size_limit ())
        return false;
    bool copied = space_is_lacking (error) && cow_applies (file);
    return (copied || space_is_lacking (space_allocate (file, end, end + size)))
           && fdatasync (file) == 0;
}

int
space_taken (MDB_txn *txn, MDB_dbi last, uint64_t *taken)
{
    *taken = 0;
    for (MDB_dbi table = 0; table <= last; table++) {
        MDB_stat known;
        int rc = mdb_stat (txn, table, &known);
        if (rc)
            return rc;
        size_t pages =
            known.ms_branch_pages + known.ms_leaf_pages + known.ms_overflow_pages;
        *taken += (pages + 1) * known.ms_psize;  //  Each value has a header as well
    }
    return 0;
}
