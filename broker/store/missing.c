//  missing: notices that the journal of a running broker was deleted or moved
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/missing.h"

#include "broker/store/store_directory.h"
#include "common/os/stint_log.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

void
missing_start (missing_t *self, const char *directory)
{
    struct stat known;
    char *path = directory_file (directory, "data.mdb");
    if (stat (path, &known) == 0)
        *self = (missing_t){path, known.st_dev, known.st_ino, false};
    else
        free (path);
}

void
missing_stop (missing_t *self)
{
    free (self->path);
    self->path = NULL;
}

//  Returns true if the path has no file or another one. Any other error says nothing about
//  the journal.

static bool
s_is_gone (const missing_t *self)
{
    struct stat known;
    if (stat (self->path, &known) != 0)
        return errno == ENOENT || errno == ENOTDIR;
    return known.st_ino != self->node || known.st_dev != self->device;
}

bool
missing_look (missing_t *self)
{
    bool gone = self->path && s_is_gone (self);
    if (gone == self->gone)
        return gone;
    self->gone = gone;
    if (gone)
        stint_log (
            STINT_LOG_ERROR, "store.missing", stint_field_text ("file", self->path),
            stint_field_text ("why", "it was deleted or moved while the broker runs"),
            stint_field_text ("now", "new tasks are refused, and all tasks are lost "
                                     "when the broker ends"),
            stint_field_text ("do", "move it back; or stint backup FILE, stop the "
                                    "broker, and stint-broker --restore FILE"));
    else
        stint_log (STINT_LOG_INFO, "store.found", stint_field_text ("file", self->path),
                   stint_field_text ("now", "new tasks are accepted again"));
    return gone;
}

bool
missing_lost (missing_t *self, uint64_t tasks)
{
    if (!missing_look (self) || tasks == 0)
        return false;
    stint_log (STINT_LOG_ERROR, "store.lost", stint_field_number ("tasks", tasks),
               stint_field_text ("file", self->path),
               stint_field_text ("why", "it was deleted or moved before the broker ended"));
    return true;
}
