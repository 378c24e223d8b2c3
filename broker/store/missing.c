//  missing: notices that the journal of a running broker was deleted or moved
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/missing.h"

#include "broker/store/store_directory.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_log.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

void
missing_start (missing_t *self, const char *directory)
{
    self->fd = directory_open (directory, "data.mdb", O_PATH);
    if (self->fd < 0)
        return;
    self->path = directory_file (directory, "data.mdb");
    self->directory = stint_copy (directory);
}

void
missing_stop (missing_t *self)
{
    if (self->path)
        close (self->fd);
    free (self->path);
    free (self->directory);
    *self = (missing_t){0};
}

bool
missing_look (missing_t *self)
{
    bool gone = self->path && directory_has_lost (self->directory, "data.mdb", self->fd);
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
