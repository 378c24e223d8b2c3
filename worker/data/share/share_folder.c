//  share_folder: the folder whose files a worker serves to others
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/share/share_folder.h"

#include "common/os/stint_write.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define RUN "stint-"  //  Beginning of the name of each run

static bool
s_fail (char *fault, size_t room, const char *path)
{
    snprintf (fault, room, "%s: %s", path, strerror (errno));
    return false;
}

//  Returns true if the next `size` characters are an allowed name.

static bool
s_is_name (const char *name, size_t size)
{
    if (size == 0 || size > NAME_MAX || *name == '.')
        return false;
    for (size_t at = 0; at < size; at++) {
        char letter = name [at];
        bool plain = (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z')
                     || (letter >= '0' && letter <= '9') || letter == '.' || letter == '_'
                     || letter == '-';
        if (!plain)
            return false;
    }
    return true;
}

//  Writes a new secret, unless another process has just written one.

static bool
s_write_secret (const share_folder_t *self)
{
    uint8_t bytes [SHARE_SECRET / 2];
    char secret [SHARE_SECRET + 1];
    char name [32];
    if (getrandom (bytes, sizeof bytes, 0) != sizeof bytes)
        return false;
    for (size_t at = 0; at < sizeof bytes; at++)
        snprintf (secret + 2 * at, 3, "%02x", bytes [at]);
    snprintf (name, sizeof name, ".secret.%d", (int) getpid ());
    int file = openat (self->folder, name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    bool written = file >= 0 && write (file, secret, SHARE_SECRET) == SHARE_SECRET;
    stint_close (&file);
    written = written
              && (linkat (self->folder, name, self->folder, ".secret", 0) == 0
                  || errno == EEXIST);
    int error = errno;
    unlinkat (self->folder, name, 0);
    errno = error;
    return written;
}

//  Reads the secret. It stays the same when the worker starts again, so that the files
//  remain available.

static bool
s_read_secret (share_folder_t *self)
{
    int file = openat (self->folder, ".secret", O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (file < 0 && errno == ENOENT && s_write_secret (self))
        file = openat (self->folder, ".secret", O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (file < 0)
        return false;
    bool whole = read (file, self->secret, SHARE_SECRET) == SHARE_SECRET
                 && s_is_name (self->secret, SHARE_SECRET);
    close (file);
    errno = whole ? 0 : EBADMSG;
    return whole;
}

bool
share_folder_open (share_folder_t *self, const char *path, char *fault, size_t room)
{
    struct stat about;
    struct statvfs disk;
    snprintf (self->path, sizeof self->path, "%s", path);
    if (mkdir (path, 0700) != 0 && errno != EEXIST)
        return s_fail (fault, room, path);
    self->folder = open (path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (self->folder < 0 || fstat (self->folder, &about) != 0
        || fstatvfs (self->folder, &disk) != 0)
        return s_fail (fault, room, path);
    if (about.st_uid != geteuid () || (about.st_mode & 022) != 0) {
        snprintf (fault, room, "%s belongs to another user, or others can write to it",
                  path);
        return false;
    }
    if (self->limit_bytes == 0)
        self->limit_bytes = (uint64_t) disk.f_bavail * disk.f_frsize / 2;
    return s_read_secret (self) || s_fail (fault, room, path);
}

int
share_folder_file (const share_folder_t *self, const char *name, uint64_t *size)
{
    struct stat about;
    const char *slash = strchr (name, '/');
    if (!slash || !s_is_name (name, (size_t) (slash - name))
        || !s_is_name (slash + 1, strlen (slash + 1)))
        return -1;
    int file = openat (self->folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (file < 0)
        return -1;
    if (fstat (file, &about) != 0 || !S_ISREG (about.st_mode)) {
        close (file);
        return -1;
    }
    *size = (uint64_t) about.st_size;
    return file;
}

bool
share_folder_drop (const share_folder_t *self, const char *run)
{
    if (!s_is_name (run, strlen (run)) || strncmp (run, RUN, sizeof RUN - 1) != 0)
        return false;
    int folder =
        openat (self->folder, run, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *list = folder >= 0 ? fdopendir (folder) : NULL;
    if (!list)
        return false;
    for (struct dirent *entry; (entry = readdir (list));)
        unlinkat (folder, entry->d_name, 0);
    closedir (list);
    return unlinkat (self->folder, run, AT_REMOVEDIR) == 0;
}

//  Adds up the files of a run. Returns when the last of them was written.

static int64_t
s_measure (const share_folder_t *self, const char *run, uint64_t *size)
{
    struct stat about;
    int folder =
        openat (self->folder, run, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *list = folder >= 0 ? fdopendir (folder) : NULL;
    int64_t last = fstatat (self->folder, run, &about, AT_SYMLINK_NOFOLLOW) == 0
                       ? (int64_t) about.st_mtime
                       : 0;
    for (struct dirent *entry; list && (entry = readdir (list));) {
        if (fstatat (folder, entry->d_name, &about, AT_SYMLINK_NOFOLLOW) != 0
            || !S_ISREG (about.st_mode))
            continue;
        *size += (uint64_t) about.st_blocks * 512;
        last = about.st_mtime > last ? (int64_t) about.st_mtime : last;
    }
    if (list)
        closedir (list);
    return last;
}

void
share_folder_sweep (const share_folder_t *self, int64_t now)
{
    uint64_t size = 0;
    DIR *list = opendir (self->path);
    for (struct dirent *entry; list && (entry = readdir (list));) {
        if (strncmp (entry->d_name, RUN, sizeof RUN - 1) != 0)
            continue;
        uint64_t before = size;
        if (s_measure (self, entry->d_name, &size) + self->keep_s < now
            && share_folder_drop (self, entry->d_name))
            size = before;
    }
    if (list)
        closedir (list);
    if (size > self->limit_bytes) {
        int file = openat (self->folder, ".full", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        stint_close (&file);
    }
    else
        unlinkat (self->folder, ".full", 0);
}
