//  folder: creates a working directory for each program, and removes it afterwards
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/folder.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_folder.h"
#include "common/os/stint_write.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define PREFIX "stint-worker-"  //  Prefix of the worker's directory

struct folder {
    char *path;      //  Path of the worker's directory
    int lock;        //  Descriptor that holds the lock on the directory; -1: none
    uint64_t count;  //  Number of working directories created so far
};

void
folder_remove (char **path_p)
{
    if (*path_p)
        stint_folder_remove (*path_p);
    free (*path_p);
    *path_p = NULL;
}

//  Locks a worker's directory. Returns the descriptor of the directory, or -1. errno is
//  EWOULDBLOCK if another process holds the lock.

static int
s_lock (const char *path)
{
    struct stat found;
    int lock = open (path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (lock < 0)
        return -1;
    if (fstat (lock, &found) == 0 && found.st_uid == geteuid ()
        && flock (lock, LOCK_EX | LOCK_NB) == 0)
        return lock;
    int error = errno;
    close (lock);
    errno = error;
    return -1;
}

//  Removes the directories of workers that were killed.

static void
s_sweep (const char *parent)
{
    DIR *places = opendir (parent);
    const struct dirent *place = NULL;
    while (places && (place = readdir (places))) {
        if (strncmp (place->d_name, PREFIX, sizeof PREFIX - 1) != 0)
            continue;
        char *path = stint_format ("%s/%s", parent, place->d_name);
        int lock = s_lock (path);
        if (lock >= 0)
            folder_remove (&path);
        stint_close (&lock);
        free (path);
    }
    if (places)
        closedir (places);
}

//  Creates and locks the directory. Another worker may remove the directory before it is
//  locked, because an unlocked directory seems to belong to a killed worker. If another
//  worker has removed the directory, a new one is created. On file systems without locks,
//  no worker can remove the directory, so no lock is needed.

folder_t *
folder_new (void)
{
    const char *parent = getenv ("TMPDIR");
    parent = parent && *parent ? parent : "/tmp";
    s_sweep (parent);
    folder_t *self = stint_make (1, sizeof (folder_t));
    bool taken = true;
    while (taken) {
        free (self->path);
        self->path = stint_format ("%s/%s", parent, PREFIX "XXXXXX");
        if (!mkdtemp (self->path)) {
            int error = errno;
            free (self->path);
            free (self);
            errno = error;
            return NULL;
        }
        self->lock = s_lock (self->path);
        taken = (self->lock < 0 && errno == EWOULDBLOCK) || access (self->path, F_OK) != 0;
        if (taken && self->lock >= 0)
            close (self->lock);
    }
    return self;
}

void
folder_destroy (folder_t **self_p)
{
    folder_t *self = *self_p;
    if (!self)
        return;
    folder_remove (&self->path);
    stint_close (&self->lock);
    free (self);
    *self_p = NULL;
}

char *
folder_make (folder_t *self)
{
    char *path = stint_format ("%s/%" PRIu64, self->path, ++self->count);
    if (mkdir (path, 0700) == 0)
        return path;
    int error = errno;
    free (path);
    errno = error;
    return NULL;
}
