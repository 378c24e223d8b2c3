//  stint_region: address space for an array, of which only the used part is writable
//  SPDX-License-Identifier: MPL-2.0
//
//  A table may have room for more elements than the machine can hold. Its array never
//  moves, so all of its address space is mapped at the start, but read-only: it reads as
//  zeros, and counts neither towards RLIMIT_DATA nor as committed memory. The array becomes
//  writable as it grows. Small arrays come from malloc.
//
//  The system provides memory in pages of 4 KiB, and each new page costs up to 10 us on a
//  virtual machine. So a dense array, which fills from its start, uses pages of 2 MiB
//  behind its first part: 10 million tasks are restored in half the time.

#ifndef STINT_REGION_H
#define STINT_REGION_H

#include "common/containers/stint_memory.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/mman.h>

#define STINT_REGION_MAPPED ((size_t) 256 << 10)  //  Smallest array from mmap, in bytes
#define STINT_REGION_STEP ((size_t) 64 << 10)     //  Step of growth; a multiple of any page
#define STINT_REGION_SMALL ((size_t) 16 << 20)    //  First part of a dense array
#define STINT_REGION_LARGE ((size_t) 2 << 20)     //  Bytes of a large page

//  Other processors have pages of up to 64 KiB.
#ifdef __x86_64__
#define STINT_REGION_PAGE ((size_t) 4096)
#else
#define STINT_REGION_PAGE STINT_REGION_STEP
#endif

typedef struct {
    void *memory;     //  First byte
    size_t size;      //  Bytes that can be read
    size_t writable;  //  Bytes at the start that can be written
    bool dense;       //  The array uses large pages
} stint_region_t;

static inline size_t
stint_region_round (size_t size, size_t unit)
{
    return (size + unit - 1) / unit * unit;
}

//  Asks for large or small pages between two offsets. Fails harmlessly if the system has no
//  large pages.

static inline void
stint_region_advise (const stint_region_t *self, size_t from, size_t to, int advice)
{
    from = from > STINT_REGION_SMALL ? from : STINT_REGION_SMALL;
    if (self->dense && from < to)
        madvise ((char *) self->memory + from, to - from, advice);
}

//  Makes the first `size` bytes writable. Aborts if memory runs out.

static inline void
stint_region_reach (stint_region_t *self, size_t size)
{
    if (size <= self->writable)
        return;
    assert (size <= self->size);
    uintptr_t start = (uintptr_t) self->memory;
    size_t end = size > STINT_REGION_SMALL
                     ? stint_region_round (start + size, STINT_REGION_LARGE) - start
                     : stint_region_round (size, STINT_REGION_STEP);
    end = end < self->size ? end : self->size;
    if (mprotect ((char *) self->memory + self->writable, end - self->writable,
                  PROT_READ | PROT_WRITE))
        abort ();
    self->writable = end;
}

//  Reserves `size` zeroed bytes. Aborts if there is no address space.

static inline void
stint_region_init (stint_region_t *self, size_t size, bool dense)
{
    if (size < STINT_REGION_MAPPED) {
        *self = (stint_region_t){stint_make (size, 1), size, size, false};
        return;
    }
    size = stint_region_round (size, STINT_REGION_STEP);
    int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
    *self = (stint_region_t){mmap (NULL, size, PROT_READ, flags, -1, 0), size, 0, dense};
    if (self->memory == MAP_FAILED)
        abort ();
    stint_region_advise (self, 0, size, MADV_HUGEPAGE);
}

static inline void
stint_region_clear (stint_region_t *self)
{
    if (self->size < STINT_REGION_MAPPED)
        free (self->memory);
    else
        munmap (self->memory, self->size);
    *self = (stint_region_t){NULL, 0, 0, false};
}

//  Returns the whole pages between two offsets to the system. They then read as zeros.

static inline void
stint_region_release (const stint_region_t *self, size_t from, size_t to)
{
    from = stint_region_round (from, STINT_REGION_PAGE);
    to -= to % STINT_REGION_PAGE;
    if (self->size >= STINT_REGION_MAPPED && from < to)
        madvise ((char *) self->memory + from, to - from, MADV_DONTNEED);
}

//  Returns the memory behind the first `size` bytes to the system, and makes it read-only.

static inline void
stint_region_cut (stint_region_t *self, size_t size)
{
    size = stint_region_round (size, STINT_REGION_STEP);
    if (self->size < STINT_REGION_MAPPED || size >= self->writable)
        return;
    stint_region_release (self, size, self->writable);
    stint_region_advise (self, size, self->writable, MADV_HUGEPAGE);
    if (mprotect ((char *) self->memory + size, self->writable - size, PROT_READ) == 0)
        self->writable = size;
}

#endif
