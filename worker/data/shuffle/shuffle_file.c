//  shuffle_file: files without a name, which disappear with their process
//  SPDX-License-Identifier: MPL-2.0
//
//  Files between the two steps are in a folder for each run, such as
//  stint-words-7-9f0c2a11, which other users must not read. Its place may be open to all.

#include "worker/data/shuffle/shuffle_file.h"
#include "common/proto/stint_piece.h"
#include "worker/data/source/data_source.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_SIZE (STINT_PIECE_LOCATION_MAX + 64)  //  Bytes of a path, with its final null
#define RUN "/stint-"  //  Beginning of the name of the folder of a run

//  Creates a file without a name. File systems that cannot do so get a name for a moment.

static int
s_open (const char *folder, mode_t mode)
{
    int file = open (folder, O_TMPFILE | O_RDWR | O_CLOEXEC, mode);
    if (file >= 0 || (errno != EOPNOTSUPP && errno != EISDIR && errno != EINVAL))
        return file;
    char path [PATH_SIZE];
    snprintf (path, sizeof path, "%s/.stint-XXXXXX", folder);
    file = mkostemp (path, O_CLOEXEC);
    if (file >= 0)
        unlink (path);
    return file;
}

int
shuffle_file_temporary (char *fault)
{
    const char *folder = getenv ("TMPDIR");
    if (!folder || !*folder)
        folder = "/tmp";
    int file = s_open (folder, 0600);
    if (file < 0)
        data_fault (fault, DATA_LATER, "no temporary file in %s: %s; set TMPDIR", folder,
                    strerror (errno));
    return file;
}

//  Returns true for the folder of a run, whose name ends in a checksum.

static bool
s_is_run (const char *folder)
{
    const char *sum = strrchr (folder, '-');
    return strncmp (strrchr (folder, '/'), RUN, sizeof RUN - 1) == 0
           && strspn (sum + 1, "0123456789abcdef") == 8 && !sum [9];
}

//  Returns the mode of a new folder. Only the server of this worker reads the files in
//  --share-dir; other workers may share those of --shuffle with a group.

static mode_t
s_mode (const char *folder)
{
    const char *shelf = getenv ("STINT_SHARE_DIR");
    size_t size = shelf ? strlen (shelf) : 0;
    if (!s_is_run (folder))
        return 0777;
    return size > 0 && strncmp (folder, shelf, size) == 0 && folder [size] == '/' ? 0700
                                                                                  : 0770;
}

//  Returns false if another user has made the folder of a run, or a link in its place,
//  where all users can write. This user could replace the files. The new file in it tells
//  as whom a server sees this process.

static bool
s_is_own (const char *folder, int file)
{
    char place [PATH_SIZE];
    struct stat above;
    struct stat about;
    struct stat own;
    if (!s_is_run (folder))
        return true;
    snprintf (place, sizeof place, "%.*s/", (int) (strrchr (folder, '/') - folder), folder);
    if (stat (place, &above) != 0 || lstat (folder, &about) != 0 || fstat (file, &own) != 0)
        return false;
    return !(above.st_mode & S_IWOTH)
           || (S_ISDIR (about.st_mode) && about.st_uid == own.st_uid);
}

int
shuffle_file_new (const char *location, char *fault)
{
    char folder [PATH_SIZE];
    const char *path = data_path (location);
    if (*path != '/')
        return shuffle_file_temporary (fault);
    data_make_folders (path, s_mode);
    snprintf (folder, sizeof folder, "%.*s", (int) (strrchr (path, '/') - path), path);
    int file = s_open (*folder ? folder : "/", 0666);
    if (file < 0)
        data_fault (fault, DATA_LATER, "cannot create a file in %s: %s", folder,
                    strerror (errno));
    if (file < 0 || s_is_own (folder, file))
        return file;
    data_fault (fault, DATA_USAGE,
                "%s belongs to another user: choose a directory that is not world-writable",
                folder);
    close (file);
    return -1;
}

//  Gives the file a hidden name, and then its own in place of an older file.

static bool
s_link (const char *self_path, const char *path)
{
    char *hidden = data_hidden (path);
    bool linked = linkat (AT_FDCWD, self_path, AT_FDCWD, hidden, AT_SYMLINK_FOLLOW) == 0;
    bool done = linked && rename (hidden, path) == 0;
    if (linked && !done)
        unlink (hidden);
    free (hidden);
    return done;
}

bool
shuffle_file_store (int file, const char *location, bool durable, char *fault)
{
    char self_path [64];
    snprintf (self_path, sizeof self_path, "/proc/self/fd/%d", file);
    const char *path = data_path (location);
    return (*path == '/' && !durable && s_link (self_path, path))
           || data_store (location, self_path, fault);
}
