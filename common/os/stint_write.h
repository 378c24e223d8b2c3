//  stint_write: writes all bytes to a file, and closes files
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_WRITE_H
#define STINT_WRITE_H

#include <errno.h>
#include <stdint.h>
#include <unistd.h>

//  Writes also after an interruption, or if the system takes only a part at a time. Returns
//  0 or an errno.
static inline int
stint_write (int file, const void *bytes, size_t size)
{
    const uint8_t *rest = bytes;
    while (size > 0) {
        ssize_t part = write (file, rest, size);
        if (part < 0 && errno != EINTR)
            return errno;
        if (part > 0) {
            rest += part;
            size -= (size_t) part;
        }
    }
    return 0;
}

//  Closes a file and sets the caller's descriptor to -1, unless it is negative already.
static inline void
stint_close (int *file)
{
    if (*file >= 0)
        close (*file);
    *file = -1;
}

#endif
