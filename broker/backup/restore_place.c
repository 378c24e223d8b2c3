//  restore_place: puts a restored store in the place of another one
//  SPDX-License-Identifier: MPL-2.0

#include "broker/backup/restore_place.h"

#include "broker/store/store_directory.h"
#include "broker/store/store_witness.h"
#include "common/os/stint_folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define ASIDE_MAX 1000  //  Most stores that are kept aside

void
restore_place_remove (const char *fresh)
{
    directory_remove (fresh, DIRECTORY_SCRATCH);
    rmdir (fresh);
}

char *
restore_place_new (const char *path)
{
    char *fresh = directory_file (path, "restored");
    restore_place_remove (fresh);
    if (mkdir (fresh, 0700) == 0)
        return fresh;
    int error = errno;
    free (fresh);
    errno = error;
    return NULL;
}

bool
restore_place_taken (const char *path)
{
    bool taken = false;
    const char *name;
    for (size_t at = 0; (name = directory_name (DIRECTORY_CONTENTS, at)); at++) {
        char *file = directory_file (path, name);
        taken |= access (file, F_OK) == 0;
        free (file);
    }
    return taken;
}

static int
s_move (const char *from, const char *to, const char *name)
{
    char *old = directory_file (from, name);
    char *new = directory_file (to, name);
    int rc = rename (old, new) == 0 || errno == ENOENT ? 0 : errno;
    free (old);
    free (new);
    return rc;
}

static int
s_copy (const char *from, const char *to, const char *name)
{
    int source = directory_open (from, name, O_RDONLY);
    if (source < 0)
        return errno == ENOENT ? 0 : errno;
    int target = directory_open (to, name, O_WRONLY | O_CREAT | O_EXCL);
    ssize_t count = target < 0 ? -1 : 1;
    while (count > 0)
        count = sendfile (target, source, NULL, 1 << 30);
    int rc = count < 0 || fdatasync (target) != 0 ? errno : 0;
    if (target >= 0)
        close (target);
    close (source);
    return rc;
}

int
restore_place_copy (const char *path, const char *fresh)
{
    int rc = s_copy (path, fresh, WITNESS_NAME);
    const char *name;
    for (size_t at = 0; rc == 0 && (name = directory_name (DIRECTORY_CONTENTS, at)); at++)
        rc = s_copy (path, fresh, name);
    return rc;
}

//  Creates the next directory for a store that is replaced.

static int
s_make_aside (const char *path, char *aside, size_t size)
{
    for (int number = 1; number <= ASIDE_MAX; number++) {
        int length = snprintf (aside, size, "%s/replaced-%d", path, number);
        if (length < 0 || (size_t) length >= size)
            return ENAMETOOLONG;
        if (mkdir (aside, 0700) == 0)
            return 0;
        if (errno != EEXIST)
            return errno;
    }
    return EEXIST;
}

static int
s_chown (const char *path, const char *name, const struct stat *owner)
{
    char *file = directory_file (path, name);
    int rc =
        lchown (file, owner->st_uid, owner->st_gid) == 0 || errno == ENOENT ? 0 : errno;
    free (file);
    return rc;
}

//  Gives the files that root has made to the owner of the directory, whose broker reads
//  them.

static int
s_give (const char *path, const char *aside)
{
    static const char *const names [] = {"data.mdb", "stint.store", "stint.lock"};
    struct stat known;
    if (stat (path, &known) != 0)
        return errno;
    if (geteuid () != 0 || known.st_uid == 0)
        return 0;
    int rc = *aside && lchown (aside, known.st_uid, known.st_gid) != 0 ? errno : 0;
    if (rc == 0 && *aside)
        rc = s_chown (aside, WITNESS_NAME, &known);
    for (size_t index = 0; rc == 0 && index < 3; index++)
        rc = s_chown (path, names [index], &known);
    return rc;
}

int
restore_place_swap (const char *path, const char *fresh, char *aside, size_t size)
{
    store_position_t witness = {0};
    int rc = directory_is_marked (path) ? 0 : witness_save (path, &witness);
    *aside = 0;
    if (rc == 0 && restore_place_taken (path))
        rc = s_make_aside (path, aside, size);
    const char *name;
    for (size_t at = 0;
         rc == 0 && *aside && (name = directory_name (DIRECTORY_CONTENTS, at)); at++)
        rc = s_move (path, aside, name);
    if (rc == 0 && *aside)
        rc = witness_read (path, &witness) ? stint_folder_sync (aside)
                                           : witness_save (aside, &witness);
    if (rc == 0)
        rc = s_move (fresh, path, WITNESS_NAME);
    if (rc == 0)
        rc = s_move (fresh, path, "data.mdb");
    if (rc == 0)
        rc = s_give (path, aside);
    return rc ? rc : stint_folder_sync (path);
}
