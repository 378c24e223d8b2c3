//  stint_client_pieces: tasks whose input is a piece of a file, read by the worker
//  SPDX-License-Identifier: MPL-2.0
//
//  The list keeps the path and the size of each file. The texts of pieces are made one by
//  one, so that the memory does not grow with their number.

#include "client/library/stint_client_pieces.h"

#include "client/library/stint_client_self.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_piece.h"
#include "common/text/stint_units.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SIZE_ROUND ((uint64_t) 1 << 20)  //  Smallest size that errors propose
#define SLACK 10  //  The last piece may be longer by a tenth, so that no tiny one follows

typedef struct {
    char *path;                     //  Absolute path
    uint64_t size;                  //  Size in bytes
    uint64_t count;                 //  Number of pieces
    stint_piece_version_t version;  //  What identifies its content
} s_file_t;

struct stint_pieces {
    uint64_t size;                      //  Size of a piece
    stint_piece_t piece;                //  The last piece, with the records of all pieces
    s_file_t *files;                    //  The files
    size_t files_count;                 //  Number of files
    uint64_t count;                     //  Number of pieces of all files
    size_t at;                          //  File of the next piece
    uint64_t next;                      //  Number of the next piece in this file, from 0
    char text [STINT_PIECE_TEXT_SIZE];  //  Text of the last piece
    char use [sizeof "read " + STINT_PIECE_VERSION_SIZE];  //  How workers use it
    char error [STINT_PIECE_LOCATION_MAX + 256];
};

void
stint_client_set_pieces (stint_client_t *self, const char *use)
{
    assert (self
            && (!use || strncmp (use, "read", 4) == 0 || strncmp (use, "list", 4) == 0));
    self->piece = use;
    stint_client_join_meta (self);
}

stint_pieces_t *
stint_pieces_new (uint64_t size, const char *records)
{
    assert (size > 0 && records);
    stint_piece_t piece;
    if (!stint_piece_read_records (stint_bytes_of (records), &piece))
        return NULL;
    stint_pieces_t *self = stint_make (1, sizeof *self);
    self->size = size;
    self->piece = piece;
    return self;
}

void
stint_pieces_destroy (stint_pieces_t **self_p)
{
    assert (self_p);
    stint_pieces_t *self = *self_p;
    if (!self)
        return;
    for (size_t at = 0; at < self->files_count; at++)
        free (self->files [at].path);
    free (self->files);
    free (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  Adding files

//  Returns true if a compressed file can probably be read only from its beginning. Files of
//  bzip2 always have blocks. Files of bgzip say so in their header, and those of xz -T by
//  the sizes in the header of their first block. Those of pzstd begin with a skippable
//  frame. A piece without a block is empty, so a wrong answer costs only time.

static bool
s_is_whole (int file)
{
    uint8_t head [20] = {0};
    if (pread (file, head, sizeof head, 0) != (ssize_t) sizeof head)
        return false;
    if (memcmp (head, "\x1f\x8b", 2) == 0)
        return !(head [3] & 4) || memcmp (head + 12, "BC", 2) != 0;
    if (memcmp (head,
                "\xfd"
                "7zXZ",
                6)
        == 0)
        return !(head [13] & 0xc0);
    return memcmp (head, "\x28\xb5\x2f\xfd", 4) == 0;
}

static stint_status_t
s_fail (stint_pieces_t *self, const char *path, stint_status_t status, const char *why)
{
    snprintf (self->error, sizeof self->error, "%s: %s", path, why);
    return status;
}

static stint_status_t
s_fail_many (stint_pieces_t *self, const char *path, uint64_t size)
{
    char text [STINT_UNITS_SIZE];
    uint64_t wanted = SIZE_ROUND;
    while (self->count + size / wanted >= STINT_PIECES_MAX / 2 && wanted < size)
        wanted *= 2;
    snprintf (self->error, sizeof self->error,
              "%s: more than %d pieces for all files; use larger ones, of %s", path,
              STINT_PIECES_MAX, stint_units_format_size ((int64_t) wanted, text));
    return STINT_ERR_FULL;
}

//  Returns the absolute path of a file. Symbolic links remain, because a worker on another
//  machine may have the same names but other links.

static char *
s_find_path (const char *path)
{
    bool climbs = strncmp (path, "../", 3) == 0 || strstr (path, "/../");
    char *found = climbs ? realpath (path, NULL) : NULL;
    char *here = *path == '/' || found ? NULL : getcwd (NULL, 0);
    if (found)
        return found;
    while (here && path [0] == '.' && path [1] == '/')
        path += 2;
    found = stint_format ("%s%s%s", here ? here : "", here ? "/" : "", path);
    free (here);
    return found;
}

static stint_status_t
s_add_file (stint_pieces_t *self, char *path, int file, const struct stat *about)
{
    uint64_t size = (uint64_t) about->st_size;
    const char *wrong = stint_piece_check_location (stint_bytes_of (path));
    uint64_t count = size == 0 ? 0 : (size - 1) / self->size + 1;
    if (wrong)
        return s_fail (self, path, STINT_ERR_INVALID, wrong);
    if (count > 1 && size - (count - 1) * self->size <= self->size / SLACK)
        count--;
    if (count > 1 && self->piece.records != STINT_PIECE_BYTES && s_is_whole (file))
        count = 1;
    if (count > STINT_PIECES_MAX - self->count)
        return s_fail_many (self, path, size);
    self->files = stint_grow (self->files, self->files_count, sizeof *self->files);
    struct timespec now;
    clock_gettime (CLOCK_REALTIME_COARSE, &now);
    s_file_t *added = &self->files [self->files_count++];
    *added = (s_file_t){stint_copy (path), size, count, stint_piece_version_of (about)};
    added->version.seen = stint_piece_time (now);
    self->count += count;
    return STINT_OK;
}

static int
s_is_data (const struct dirent *entry)
{
    return entry->d_name [0] != '.' && entry->d_name [0] != '_';
}

static int
s_compare (const struct dirent **one, const struct dirent **other)
{
    return strcmp ((*one)->d_name, (*other)->d_name);
}

static stint_status_t s_add (stint_pieces_t *self, char *path, bool inside);

static stint_status_t
s_add_folder (stint_pieces_t *self, char *path)
{
    struct dirent **entries = NULL;
    int count = scandir (path, &entries, s_is_data, s_compare);
    if (count < 0)
        return s_fail (self, path, STINT_ERR_NOT_FOUND, strerror (errno));
    stint_status_t status = STINT_OK;
    for (int at = 0; at < count; at++) {
        bool ends = path [strlen (path) - 1] == '/';
        char *name = stint_format ("%s%s%s", path, ends ? "" : "/", entries [at]->d_name);
        if (status == STINT_OK)
            status = s_add (self, name, true);
        free (name);
        free (entries [at]);
    }
    free (entries);
    return status;
}

//  Adds a file or directory. Links to directories `inside` a directory are left out,
//  because they could lead in a circle.

static stint_status_t
s_add (stint_pieces_t *self, char *path, bool inside)
{
    struct stat about;
    int file = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (file < 0 && inside && errno == ENOENT)
        return STINT_OK;  //  It was removed meanwhile, or a link leads nowhere
    if (file < 0 || fstat (file, &about) != 0) {
        stint_status_t status = s_fail (self, path, STINT_ERR_NOT_FOUND, strerror (errno));
        if (file >= 0)
            close (file);
        return status;
    }
    stint_status_t status =
        S_ISREG (about.st_mode)              ? s_add_file (self, path, file, &about)
        : inside && !S_ISDIR (about.st_mode) ? STINT_OK
        : !S_ISDIR (about.st_mode)
            ? s_fail (self, path, STINT_ERR_INVALID, "only files can be cut into pieces")
        : inside && lstat (path, &about) == 0 && S_ISLNK (about.st_mode)
            ? STINT_OK
            : s_add_folder (self, path);
    close (file);
    return status;
}

stint_status_t
stint_pieces_add (stint_pieces_t *self, const char *path)
{
    assert (self && path);
    char *found = s_find_path (path);
    stint_status_t status = s_add (self, found, false);
    free (found);
    return status;
}

const char *
stint_pieces_error (const stint_pieces_t *self)
{
    return self->error;
}

uint64_t
stint_pieces_count (const stint_pieces_t *self)
{
    return self->count;
}

//  ---------------------------------------------------------------------------------
//  The pieces

bool
stint_pieces_next (stint_pieces_t *self, stint_bytes_t *text)
{
    while (self->at < self->files_count && self->next == self->files [self->at].count) {
        self->at++;
        self->next = 0;
    }
    if (self->at == self->files_count)
        return false;
    const s_file_t *file = &self->files [self->at];
    stint_piece_t *piece = &self->piece;
    piece->from = self->next++ * self->size;
    piece->size = self->next == file->count ? file->size - piece->from : self->size;
    piece->location = stint_bytes_of (file->path);
    *text = stint_bytes_of (stint_piece_write (piece, self->text));
    char version [STINT_PIECE_VERSION_SIZE] = "";
    if (file->count > 1)
        stint_piece_write_version (&file->version, version);
    snprintf (self->use, sizeof self->use, "read%s%s", *version ? " " : "", version);
    return true;
}

const char *
stint_pieces_use (const stint_pieces_t *self)
{
    return self->use;
}
