//  stint_folder: creates and removes directories, and makes changes in them durable
//  SPDX-License-Identifier: MPL-2.0

#include "common/os/stint_folder.h"
#include "common/containers/stint_memory.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

int
stint_folder_sync (const char *path)
{
    int file = open (path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (file < 0)
        return errno;

    int rc = fsync (file) == 0 ? 0 : errno;
    close (file);
    return rc;
}

void
stint_folder_remove (const char *path)
{
    char *const roots [] = {(char *) (uintptr_t) path, NULL};
    FTS *tree = fts_open (roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    FTSENT *entry = NULL;
    while (tree && (entry = fts_read (tree))) {
        if (entry->fts_info == FTS_D)
            chmod (entry->fts_accpath, 0700);  //  Makes the directory readable
        else
            remove (entry->fts_accpath);
    }
    if (tree)
        fts_close (tree);
}

int
stint_folder_make_above (const char *file)
{
    char *path = stint_copy (file);
    int why = 0;
    for (char *slash = path; !why && *slash && (slash = strchr (slash + 1, '/'));) {
        *slash = '\0';
        why = mkdir (path, 0700) == 0 || errno == EEXIST ? 0 : errno;
        *slash = '/';
    }
    free (path);
    return why;
}
