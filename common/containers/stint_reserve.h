//  stint_reserve: memory for large tables, which is used only as the tables fill
//  SPDX-License-Identifier: MPL-2.0
//
//  A table may have room for more elements than the memory of the machine can hold. Linux
//  refuses an allocation larger than its memory, unless the flag MAP_NORESERVE says that
//  most of the allocation will not be used (mmap(2)). Large tables therefore set
//  MAP_NORESERVE.

#ifndef STINT_RESERVE_H
#define STINT_RESERVE_H

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

#define STINT_RESERVE_MAPPED ((size_t) 16 << 20)  //  Smallest table from mmap, in bytes

//  Returns zeroed memory for a number of elements. Aborts if the memory cannot be reserved.
static inline void *
stint_reserve (size_t count, size_t size)
{
    void *memory = NULL;
    if (count < STINT_RESERVE_MAPPED / size)
        memory = calloc (count, size);
    else if (count <= PTRDIFF_MAX / size)
        memory = mmap (NULL, count * size, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (!memory || memory == MAP_FAILED)
        abort ();
    return memory;
}

//  Returns zeroed memory that has large pages from its start on. munmap returns it. Aborts
//  if the memory cannot be reserved.
static inline void *
stint_reserve_large (size_t size)
{
    void *memory = mmap (NULL, size, PROT_READ | PROT_WRITE,
                         MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (memory == MAP_FAILED)
        abort ();
    madvise (memory, size, MADV_HUGEPAGE);
    return memory;
}

//  Frees memory of stint_reserve; `count` and `size` must be the same as in that call. Null
//  is ignored.
static inline void
stint_release (void *memory, size_t count, size_t size)
{
    if (count < STINT_RESERVE_MAPPED / size)
        free (memory);
    else if (memory)
        munmap (memory, count * size);
}

#endif
