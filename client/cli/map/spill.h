//  spill: keeps results in a temporary file until their turn comes
//  SPDX-License-Identifier: MPL-2.0
//
//  The file has no name. It is in $TMPDIR, or else in /var/tmp, because /tmp is often kept
//  in memory.

#ifndef CLIENT_SPILL_H
#define CLIENT_SPILL_H

#include "common/proto/stint_pack.h"

#include <sys/types.h>

typedef struct {
    int file;     //  The file; -1 while it has no result
    off_t end;    //  Where the next result is written
    size_t size;  //  Size of the results that were not taken yet
    bool failed;  //  The last result could not be written
} spill_t;

//  Returns a spill without results.
spill_t spill_none (void);

//  Writes a result. Returns its place, or -1 if it is empty or cannot be written.
off_t spill_put (spill_t *self, stint_bytes_t bytes);

//  Appends the result at this place to `out`, and frees its disk space. Returns 0 or an
//  errno.
int spill_take (spill_t *self, off_t at, size_t size, stint_writer_t *out);

//  Deletes all results.
void spill_close (spill_t *self);

#endif
