//  map_parts: a directory for temporary files, which is removed even after a crash
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/local/map_parts.h"
#include "common/os/stint_folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME "stint-shuffle-"  //  Beginning of the name of each directory

//  Opens and locks a directory of this user. Returns its descriptor, or -1 if there is no
//  such directory or a run has locked it.

static int
s_lock (const char *path)
{
    struct stat about;
    int folder = open (path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (folder < 0)
        return -1;
    if (fstat (folder, &about) == 0 && about.st_uid == geteuid ()
        && flock (folder, LOCK_EX | LOCK_NB) == 0)
        return folder;
    close (folder);
    return -1;
}

//  Removes the directories of lost runs.

static void
s_sweep (const char *place)
{
    DIR *list = opendir (place);
    for (struct dirent *entry; list && (entry = readdir (list));) {
        char path [PATH_MAX];
        if (strncmp (entry->d_name, NAME, sizeof NAME - 1) != 0)
            continue;
        snprintf (path, sizeof path, "%.3000s/%s", place, entry->d_name);
        int folder = s_lock (path);
        if (folder < 0)
            continue;
        stint_folder_remove (path);
        close (folder);
    }
    if (list)
        closedir (list);
}

//  Another run can find the new directory before it is locked, and remove it. Then there is
//  no lock, or it is on a directory without a name, and the next attempt makes another one.

int
map_parts_new (const char *place, char path [PATH_MAX])
{
    s_sweep (place);
    for (;;) {
        struct stat about;
        struct stat named;
        snprintf (path, PATH_MAX, "%.3000s/" NAME "XXXXXX", place);
        if (!mkdtemp (path))
            return -1;
        int folder = open (path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (folder < 0 && errno != ENOENT)
            return -1;
        //  A file system without locks has none for the next run either, which then
        //  removes nothing
        bool locked =
            folder >= 0 && (flock (folder, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK);
        if (locked && fstat (folder, &about) == 0 && stat (path, &named) == 0
            && about.st_ino == named.st_ino)
            return folder;
        if (folder >= 0)
            close (folder);
    }
}
