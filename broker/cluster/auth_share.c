//  auth_share: keeps the folders of keys the same at all brokers of a cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/auth_share.h"

#include "broker/auth/auth_keys.h"
#include "common/containers/stint_memory.h"
#include "common/net/stint_key.h"
#include "common/os/stint_folder.h"
#include "common/os/stint_log.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#define AGAIN_MS 500  //  Time between two offers of a change

//  The file of a key, as it was read last.

typedef struct {
    char name [RIGHT_NAME_MAX + 1];    //  Name of the key
    char *text;                        //  Contents in the form of stint_key_write; or null
    uint8_t halves [2 * ACCESS_HALF];  //  Public halves: the current and the former one
    size_t size;                       //  Bytes of them
    int64_t at;                        //  Time of the contents: access_time
    struct timespec changed;           //  Last change of the file
    ino_t node;                        //  Inode of the file
    bool there;                        //  The file exists
    bool settled;                      //  The table had the same contents once
} s_file_t;

struct auth_share {
    char *folder;                //  Folder of the files
    int watch_fd;                //  Readable when the folder has changed
    s_file_t **files;            //  Files of keys, sorted by name
    size_t count;                //  Number of files
    uint64_t seen;               //  Last change of the table that was compared
    uint64_t has;                //  Last change of the table that the folder has
    int64_t again_at;            //  When to compare again; INT64_MAX: at the next change
    bool used;                   //  The folder has the key of a broker
    bool failed;                 //  A file could not be changed
    bool told;                   //  The log says so
    const access_t *access;      //  The table, during auth_share_turn
    auth_share_offer_fn *offer;  //  As given to auth_share_turn
    void *argument;              //  Of `offer`
};

auth_share_t *
auth_share_new (const char *folder)
{
    auth_share_t *self = stint_make (1, sizeof *self);
    self->folder = stint_copy (folder);
    self->watch_fd = inotify_init1 (IN_CLOEXEC | IN_NONBLOCK);
    if (self->watch_fd >= 0)
        inotify_add_watch (self->watch_fd, folder,
                           IN_CLOSE_WRITE | IN_MOVE | IN_DELETE | IN_ONLYDIR);
    return self;
}

void
auth_share_destroy (auth_share_t **self_p)
{
    auth_share_t *self = *self_p;
    if (!self)
        return;
    for (size_t index = 0; index < self->count; index++) {
        free (self->files [index]->text);
        free (self->files [index]);
    }
    free (self->files);
    if (self->watch_fd >= 0)
        close (self->watch_fd);
    free (self->folder);
    free (self);
    *self_p = NULL;
}

uint64_t
auth_share_has (const auth_share_t *self)
{
    return self->has;
}

//  ---------------------------------------------------------------------------------
//  Reading the folder

static const char *
s_path (const auth_share_t *self, const char *name, const char *ending,
        char path [PATH_MAX])
{
    snprintf (path, PATH_MAX, "%s/%s%s", self->folder, name, ending);
    return path;
}

//  Returns the entry of a file. Adds one if there is none.

static s_file_t *
s_file (auth_share_t *self, const char *name)
{
    size_t low = 0, high = self->count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        int order = strcmp (name, self->files [middle]->name);
        if (order == 0)
            return self->files [middle];
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    s_file_t *file = stint_make (1, sizeof *file);
    self->files = stint_grow (self->files, self->count, sizeof (s_file_t *));
    memmove (self->files + low + 1, self->files + low,
             (self->count++ - low) * sizeof (s_file_t *));
    self->files [low] = file;
    snprintf (file->name, sizeof file->name, "%s", name);
    return file;
}

//  Writes the public halves of a key. Returns how many bytes they have.

static size_t
s_halves (const stint_key_t *key, uint8_t halves [2 * ACCESS_HALF])
{
    zmq_z85_decode (halves, key->public_key);
    if (!key->former_key [0])
        return ACCESS_HALF;
    zmq_z85_decode (halves + ACCESS_HALF, key->former_key);
    return (size_t) 2 * ACCESS_HALF;
}

//  Returns the time of a file in milliseconds. A file can have any time, also one before
//  1970.

static int64_t
s_time (const struct timespec *time)
{
    const int64_t latest = ACCESS_TIME_MAX / 2000;
    int64_t seconds = time->tv_sec < 0 ? 0 : time->tv_sec > latest ? latest : time->tv_sec;
    return seconds * 1000 + time->tv_nsec / 1000000;
}

//  Reads the file of a key if it has changed. A damaged file counts as unchanged.

static void
s_read (const auth_share_t *self, s_file_t *file)
{
    char path [PATH_MAX], error [512];
    stint_key_t key;
    struct stat known;
    s_path (self, file->name, AUTH_KEYS_ENDING, path);
    if (stat (path, &known) != 0)
        return;
    file->there = true;
    if (file->text && known.st_ino == file->node
        && known.st_mtim.tv_sec == file->changed.tv_sec
        && known.st_mtim.tv_nsec == file->changed.tv_nsec)
        return;
    file->node = known.st_ino;
    file->changed = known.st_mtim;
    if (stint_key_load (&key, path, error, sizeof error) != STINT_OK)
        return;
    stint_key_call (&key, file->name);
    key.secret_key [0] = '\0';
    char *text = stint_key_text (&key);
    if (!file->text || strcmp (file->text, text) != 0)
        file->at = access_time (s_time (&known.st_mtim), file->at);
    free (file->text);
    file->text = text;
    file->size = s_halves (&key, file->halves);
}

//  Reads all files. Returns false when the folder cannot be read or has lost the broker's
//  own key: then the missing files do not mean that their keys are revoked.

static bool
s_scan (auth_share_t *self)
{
    char name [RIGHT_NAME_MAX + 1], path [PATH_MAX];
    DIR *folder = opendir (self->folder);
    const struct dirent *entry;
    if (!folder)
        return false;
    for (size_t index = 0; index < self->count; index++)
        self->files [index]->there = false;
    while ((entry = readdir (folder))) {
        if (auth_keys_name (entry->d_name, name))
            s_read (self, s_file (self, name));
    }
    closedir (folder);
    return access (s_path (self, AUTH_KEYS_OWN, "", path), F_OK) == 0;
}

//  ---------------------------------------------------------------------------------
//  Changing the folder

//  Notes that a file could not be changed. Brokers of one machine may share a folder, and
//  change a file at the same time.

static void
s_fail (auth_share_t *self, const char *name, int code)
{
    self->failed = true;
    if (code == ENOENT || code == EEXIST)
        return;
    if (!self->told)
        stint_log (STINT_LOG_ERROR, "key.not_shared", stint_field_text ("key", name),
                   stint_field_text ("why", strerror (code)),
                   stint_field_text ("folder", self->folder),
                   stint_field_text ("do",
                                     "let the broker write there, or copy the keys of "
                                     "another machine"));
    self->told = true;
}

//  Writes the file of a key as the table has it, with the time of its change.

static void
s_write (auth_share_t *self, const access_row_t *row)
{
    char path [PATH_MAX];
    const struct timespec changed = {row->changed / 1000, row->changed % 1000 * 1000000};
    s_path (self, row->name, AUTH_KEYS_ENDING, path);
    int code = stint_key_replace (path, (stint_bytes_t){row->text, row->size});
    if (code) {
        s_fail (self, row->name, code);
        return;
    }
    utimensat (AT_FDCWD, path, (const struct timespec [2]){changed, changed}, 0);
    s_file_t *file = s_file (self, row->name);
    s_read (self, file);
    file->settled = true;
    file->at = row->changed;
}

//  Renames the file of a revoked key, so that the broker refuses it.

static void
s_revoke (auth_share_t *self, s_file_t *file)
{
    char path [PATH_MAX], revoked [PATH_MAX];
    s_path (self, file->name, AUTH_KEYS_ENDING, path);
    s_path (self, file->name, AUTH_KEYS_REVOKED, revoked);
    int code = rename (path, revoked) == 0 ? stint_folder_sync (self->folder) : errno;
    if (code)
        s_fail (self, file->name, code);
    else
        file->there = file->settled = false;
}

//  ---------------------------------------------------------------------------------
//  Comparing the folder with the table

static void
s_offer (auth_share_t *self, record_access_t *change)
{
    self->offer (self->argument, change);
    self->again_at = 0;
}

static void
s_settle_file (auth_share_t *self, s_file_t *file)
{
    record_access_t record =
        RECORD (ACCESS, .name = stint_bytes_of (file->name), .state = ACCESS_VALID);
    record.at = file->at;
    record.text = stint_bytes_of (file->text);
    record.halves = (stint_bytes_t){file->halves, file->size};
    access_verdict_t verdict = access_judge (self->access, &record);
    uint32_t slot = access_named (self->access, record.name);
    if (verdict == ACCESS_SAME) {
        file->settled = true;
        file->at = self->access->rows.pool [slot].changed;
    }
    else if (verdict == ACCESS_NEWER)
        s_offer (self, &record);
    else if (verdict == ACCESS_OLDER)
        s_write (self, &self->access->rows.pool [slot]);
    else
        s_revoke (self, file);
}

//  Reads the public half of a revoked key. Returns false if there is none.

static bool
s_read_revoked (const auth_share_t *self, const char *name,
                uint8_t halves [2 * ACCESS_HALF])
{
    char path [PATH_MAX], error [512];
    stint_key_t key;
    s_path (self, name, AUTH_KEYS_REVOKED, path);
    if (stint_key_load (&key, path, error, sizeof error) != STINT_OK)
        return false;
    s_halves (&key, halves);
    return true;
}

//  Handles a valid key of the table that has no file: it was revoked on this machine, or
//  its file is still to be written.

static void
s_settle_row (auth_share_t *self, uint32_t slot)
{
    const access_row_t *row = &self->access->rows.pool [slot];
    const s_file_t *file = s_file (self, row->name);
    uint8_t halves [2 * ACCESS_HALF];
    bool had = file->settled;
    if (file->there)
        return;
    if (had)
        memcpy (halves, file->halves, sizeof halves);
    else
        had = s_read_revoked (self, row->name, halves);
    if (!had || !access_withdrawn (self->access, slot, halves)) {
        s_write (self, row);
        return;
    }
    //  The leader's table changes while it takes the offer
    const access_row_t known = *row;
    record_access_t record =
        RECORD (ACCESS, .name = stint_bytes_of (known.name), .state = ACCESS_REVOKED);
    record.at = known.changed;
    record.halves = (stint_bytes_t){halves, ACCESS_HALF};
    s_offer (self, &record);
}

bool
auth_share_turn (auth_share_t *self, int64_t now, const access_t *access,
                 auth_share_offer_fn *offer, void *argument)
{
    char events [4096];
    bool changed = access->revision != self->seen || now >= self->again_at;
    while (self->watch_fd >= 0 && read (self->watch_fd, events, sizeof events) > 0)
        changed = true;
    if (!changed)
        return self->used;
    self->used = s_scan (self);
    if (!self->used)
        return false;
    self->access = access;
    self->offer = offer;
    self->argument = argument;
    self->seen = access->revision;
    self->again_at = INT64_MAX;
    self->failed = false;
    for (size_t index = 0; index < self->count; index++) {
        if (self->files [index]->there && self->files [index]->text)
            s_settle_file (self, self->files [index]);
    }
    for (uint32_t slot = 1; slot <= access->rows.used; slot++) {
        if (access->rows.pool [slot].name [0] && !access->rows.pool [slot].revoked)
            s_settle_row (self, slot);
    }
    if (!self->failed)
        self->has = self->seen;
    if (self->again_at == 0 || self->failed)
        self->again_at = now + AGAIN_MS;
    return true;
}
