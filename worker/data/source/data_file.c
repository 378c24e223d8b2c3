//  data_file: reads, lists and stores files of this machine
//  SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_memory.h"
#include "common/os/stint_folder.h"
#include "common/os/stint_write.h"
#include "common/proto/stint_piece.h"
#include "worker/data/source/data_source.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

typedef struct {
    int file;    //  Descriptor of the file
    off_t at;    //  Offset of the next byte
    char *path;  //  Path for error messages
} s_file_t;

const char *
data_path (const char *location)
{
    return location + (strncmp (location, "file://", 7) == 0 ? 7 : 0);
}

static void *
s_open (const char *location, uint64_t *size, char *fault)
{
    const char *path = data_path (location);
    //  Without O_NONBLOCK, a named pipe would wait for a writer.
    int file = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat about;
    if (file < 0 || fstat (file, &about) != 0) {
        data_fault_errno (fault, path, errno);
        stint_close (&file);
        return NULL;
    }
    if (!S_ISREG (about.st_mode)) {
        data_fault (fault, DATA_MISSING, "%s: this is %s, but only files can be read", path,
                    S_ISDIR (about.st_mode) ? "a folder" : "a pipe or a device");
        close (file);
        return NULL;
    }
    *size = (uint64_t) about.st_size;
    s_file_t *self = stint_make (1, sizeof *self);
    self->file = file;
    self->path = stint_copy (path);
    return self;
}

static bool
s_begin (void *state, uint64_t from, uint64_t until, char *fault)
{
    s_file_t *self = state;
    (void) fault;
    self->at = (off_t) from;
    posix_fadvise (self->file, self->at, (off_t) (until - from), POSIX_FADV_SEQUENTIAL);
    return true;
}

static ssize_t
s_read (void *state, uint8_t *bytes, size_t room, char *fault)
{
    s_file_t *self = state;
    ssize_t size;
    do
        size = pread (self->file, bytes, room, self->at);
    while (size < 0 && errno == EINTR);
    if (size < 0)
        data_fault_errno (fault, self->path, errno);
    else
        self->at += size;
    return size;
}

static void
s_close (void *state)
{
    s_file_t *self = state;
    close (self->file);
    free (self->path);
    free (self);
}

static stint_piece_version_t
s_version (const void *state)
{
    const s_file_t *self = state;
    struct stat about;
    struct timespec now;
    stint_piece_version_t version = {0};
    clock_gettime (CLOCK_REALTIME_COARSE, &now);
    if (fstat (self->file, &about) == 0)
        version = stint_piece_version_of (&about);
    version.seen = stint_piece_time (now);
    return version;
}

int
data_file_descriptor (const void *state)
{
    const s_file_t *self = state;
    return self->file;
}

//  ---------------------------------------------------------------------------------
//  Lists

static int
s_is_shown (const struct dirent *entry)
{
    return entry->d_name [0] != '.' && entry->d_name [0] != '_';
}

static int
s_compare (const struct dirent **left, const struct dirent **right)
{
    return strcmp ((*left)->d_name, (*right)->d_name);
}

static bool s_list_folder (const char *folder, data_found_fn *found, void *argument,
                           char *fault);

//  Reports a file, or the files of a folder.

static bool
s_list_path (const char *path, data_found_fn *found, void *argument, char *fault)
{
    struct stat about;
    const char *wrong = stint_piece_check_location (stint_bytes_of (path));
    if (wrong)
        return data_fault (fault, DATA_MISSING, "%.800s: %s", path, wrong);
    if (lstat (path, &about) == 0 && S_ISDIR (about.st_mode))
        return s_list_folder (path, found, argument, fault);
    if (stat (path, &about) != 0)
        return errno == ENOENT  //  The file was removed meanwhile, or a link leads nowhere
               || data_fault_errno (fault, path, errno);
    if (S_ISREG (about.st_mode))
        found (argument, path, (uint64_t) about.st_size, "");
    return true;
}

//  Calls `found` for each file below a folder, in the order of their names. Files and
//  folders that begin with "." or "_" are left out, and links to folders are not followed.
//  Returns false after an error; `found` may have been called before.

static bool
s_list_folder (const char *folder, data_found_fn *found, void *argument, char *fault)
{
    struct dirent **entries = NULL;
    int count = scandir (folder, &entries, s_is_shown, s_compare);
    if (count < 0)
        return data_fault_errno (fault, folder, errno);
    bool good = true;
    size_t size = strlen (folder);
    const char *slash = size > 0 && folder [size - 1] == '/' ? "" : "/";
    for (int at = 0; at < count; at++) {
        //  Not on the stack: folders can be very deep
        char *path = stint_format ("%s%s%s", folder, slash, entries [at]->d_name);
        good = good && s_list_path (path, found, argument, fault);
        free (path);
        free (entries [at]);
    }
    free (entries);
    return good;
}

static bool
s_list (const char *location, data_found_fn *found, void *argument, char *fault)
{
    const char *path = data_path (location);
    struct stat about;
    if (stat (path, &about) != 0)
        return data_fault_errno (fault, path, errno);
    if (S_ISREG (about.st_mode)) {
        found (argument, location, (uint64_t) about.st_size, "");
        return true;
    }
    return S_ISDIR (about.st_mode)
               ? s_list_folder (path, found, argument, fault)
               : data_fault (fault, DATA_MISSING,
                             "%s: this is a pipe or a device, but only files can be read",
                             path);
}

//  ---------------------------------------------------------------------------------
//  Stores a file: under a hidden name beside the final one, then by renaming it

void
data_make_folders (const char *path, mode_t (*mode) (const char *folder))
{
    char folder [STINT_PIECE_LOCATION_MAX + 64];
    snprintf (folder, sizeof folder, "%s", path);
    for (char *cut = folder; (cut = strchr (cut + 1, '/'));) {
        *cut = '\0';
        mkdir (folder, mode ? mode (folder) : 0777);
        *cut = '/';
    }
}

//  Processes on several machines may write into one folder.

char *
data_hidden (const char *path)
{
    uint64_t chance = 0;
    if (getentropy (&chance, sizeof chance) != 0)
        chance = (uint64_t) getpid ();
    return stint_format ("%.*s.%016" PRIx64 ".part", (int) (strrchr (path, '/') + 1 - path),
                         path, chance);
}

//  Copies all bytes of a file. The kernel copies them, without a buffer of this process.

static bool
s_copy (int from, int to)
{
    ssize_t size;
    off_t at = 0;
    do
        size = sendfile (to, from, &at, (size_t) 1 << 30);
    while (size > 0 || (size < 0 && errno == EINTR));
    return size == 0;
}

//  Creates the hidden file. A temporary file without a name (O_TMPFILE) gets this one, if
//  it is on the same file system. A file with a name is copied: somebody may write to it
//  later.

static bool
s_create (const char *path, int from, const char *hidden)
{
    mode_t mask = umask (0);
    umask (mask);
    struct stat about;
    if (fstat (from, &about) == 0 && about.st_nlink == 0
        && linkat (AT_FDCWD, path, AT_FDCWD, hidden, AT_SYMLINK_FOLLOW) == 0) {
        if (fchmod (from, 0666 & ~mask) == 0)
            return fsync (from) == 0;
        unlink (hidden);
    }
    int to = open (hidden, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (to < 0)
        return false;
    bool done = s_copy (from, to) && fsync (to) == 0;
    int why = errno;
    close (to);
    errno = why;
    return done;
}

//  Confirms the new name on the storage device.

static bool
s_sync_folder (const char *target)
{
    char folder [STINT_PIECE_LOCATION_MAX + 1];
    snprintf (folder, sizeof folder, "%.*s", (int) (strrchr (target, '/') - target + 1),
              target);
    errno = stint_folder_sync (folder);
    return errno == 0;
}

static bool
s_store (const char *location, const char *path, char *fault)
{
    const char *target = data_path (location);
    const char *name = strrchr (target, '/');
    if (!name || !name [1] || strlen (target) > STINT_PIECE_LOCATION_MAX)
        return data_fault (fault, DATA_MISSING, "%s: this is not a file name", location);
    int from = open (path, O_RDONLY | O_CLOEXEC);
    if (from < 0)
        return data_fault_errno (fault, path, errno);
    char *hidden = data_hidden (target);
    data_make_folders (target, NULL);
    bool done = s_create (path, from, hidden) && rename (hidden, target) == 0
                && s_sync_folder (target);
    int why = errno;
    close (from);
    unlink (hidden);
    free (hidden);
    return done || data_fault_errno (fault, target, why);
}

const data_source_kind_t data_file = {s_open,    s_begin, s_read,  s_close,
                                      s_version, s_list,  s_store, NULL};
