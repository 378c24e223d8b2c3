//  spill: keeps results in a temporary file until their turn comes
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/map/spill.h"

#include <fcntl.h>
#include <stdlib.h>

#include "common/containers/stint_memory.h"
#include "common/os/stint_write.h"

spill_t
spill_none (void)
{
    return (spill_t){.file = -1};
}

static int
s_open (void)
{
    const char *folder = getenv ("TMPDIR");
    char *path =
        stint_format ("%s/stint-map.XXXXXX", folder && *folder ? folder : "/var/tmp");
    int file = mkostemp (path, O_CLOEXEC);
    if (file >= 0)
        unlink (path);
    free (path);
    return file;
}

off_t
spill_put (spill_t *self, stint_bytes_t bytes)
{
    if (bytes.size == 0)
        return -1;
    if (self->file < 0)
        self->file = s_open ();
    off_t at = self->end;
    self->failed =
        self->file < 0
        || pwrite (self->file, bytes.data, bytes.size, at) != (ssize_t) bytes.size;
    if (self->failed)
        return -1;
    self->end += (off_t) bytes.size;
    self->size += bytes.size;
    return at;
}

int
spill_take (spill_t *self, off_t at, size_t size, stint_writer_t *out)
{
    stint_writer_reserve (out, size);
    ssize_t got = pread (self->file, out->data + out->size, size, at);
    if (got != (ssize_t) size)
        return got < 0 ? errno : EIO;
    out->size += size;
    self->size -= size;
    if (self->size == 0)
        spill_close (self);
    else
        fallocate (self->file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, at,
                   (off_t) size);
    return 0;
}

void
spill_close (spill_t *self)
{
    stint_close (&self->file);
    *self = spill_none ();
}
