//  auth_keys: the API keys of a folder and their rights, in memory
//  SPDX-License-Identifier: MPL-2.0

#include "broker/auth/auth_keys.h"

#include "common/net/stint_key.h"
#include "common/os/stint_log.h"
#include "common/os/stint_secret.h"
#include "common/proto/stint_wire.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#define AUTHOR_SIZE (2 * RIGHT_NAME_MAX + 2)  //  Bytes of the note about an author
#define AUTHOR_SECONDS 2  //  Most time between that note and the change of its key

//  The public half of a valid key pair.

typedef struct {
    uint8_t half [AUTH_KEYS_SIZE];  //  Public half
    uint32_t number;                //  Number by which connections refer to the half
} s_half_t;

typedef struct {
    char name [RIGHT_NAME_MAX + 1];   //  Name of the key's file
    right_t right;                    //  Owner of the key's tasks, and rights of the key
    char halves [2][STINT_KEY_SIZE];  //  Public halves: the current and the previous one
    uint32_t numbers [2];             //  Numbers of the two halves; never reused
    struct timespec changed;          //  Last change of the key's file
    ino_t node;                       //  Inode of the key's file
    uint64_t round;                   //  Last scan that found the key's file; 0: none
    bool listed;                      //  The file lists groups, maybe none
} s_row_t;

struct auth_keys {
    char *folder;       //  Folder of the files
    s_row_t **rows;     //  Keys by number, from 1; none is freed while this object exists
    uint32_t count;     //  Number of keys
    s_row_t **owners;   //  The key of each half, by the half's number
    uint32_t given;     //  Number of halves so far
    right_t replaced;   //  Rights of a connection with a half that was replaced
    s_row_t **names;    //  Keys by name, as of the last scan
    uint32_t named;     //  Number of keys in `names`
    s_half_t *halves;   //  Valid halves, sorted
    size_t half_count;  //  Number of valid halves
    uint64_t round;     //  Number of scans so far
    const access_t *access;  //  Keys of the cluster; null: none
    auth_keys_fn *watch;     //  Hears of changes; or null
    void *argument;          //  First argument of `watch`
};

auth_keys_t *
auth_keys_new (const char *folder)
{
    auth_keys_t *self = calloc (1, sizeof *self);
    if (!self || !(self->folder = strdup (folder)))
        abort ();
    self->replaced.refused = "the key was replaced by another pair";
    return self;
}

void
auth_keys_destroy (auth_keys_t **self_p)
{
    auth_keys_t *self = *self_p;
    if (!self)
        return;
    for (uint32_t number = 1; number <= self->count; number++)
        free (self->rows [number]);
    free (self->rows);
    free (self->owners);
    free (self->names);
    free (self->halves);
    free (self->folder);
    free (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  Scanning the folder

static void *
s_grow (void *array, size_t count, size_t size)
{
    void *grown = realloc (array, count * size);
    if (!grown)
        abort ();
    return grown;
}

static int
s_compare_names (const void *one, const void *other)
{
    return strcmp ((*(s_row_t *const *) one)->name, (*(s_row_t *const *) other)->name);
}

//  Returns the key with a name, and creates it if necessary. A scan of the folder finds
//  each name only once.

static s_row_t *
s_row (auth_keys_t *self, const char *name)
{
    s_row_t *row = calloc (1, sizeof *row);
    if (!row)
        abort ();
    snprintf (row->name, sizeof row->name, "%s", name);
    s_row_t **found = self->named > 0 ? bsearch (&row, self->names, self->named,
                                                 sizeof *self->names, s_compare_names)
                                      : NULL;
    if (found) {
        free (row);
        return *found;
    }
    self->rows = s_grow (self->rows, self->count + 2, sizeof *self->rows);
    self->rows [++self->count] = row;
    return row;
}

static void
s_allow (right_t *right, const stint_key_t *key)
{
    const char *owner = key->owner [0] ? key->owner : key->name;
    memcpy (right->name, owner, strlen (owner) + 1);
    const stint_key_groups_t groups = stint_key_groups (key);
    const char *const lists [RIGHT_KINDS] = {groups.push, groups.serve, groups.manage,
                                             groups.see};
    memset (right->groups, 0, sizeof right->groups);
    for (size_t kind = 0; kind < RIGHT_KINDS; kind++)
        memcpy (right->groups [kind], lists [kind], strlen (lists [kind]));
    right->own = key->own;
    right->max_tasks = (uint64_t) key->max_tasks;
    right->max_bytes = (uint64_t) key->max_bytes;
    right->max_sessions = (uint64_t) key->max_connections;
    right->refused = NULL;
}

//  Returns the user who has changed a key, from the note that `stint key` leaves just
//  before. A change by other means has none, and returns "". `text` receives the note.

static const char *
s_author (const auth_keys_t *self, const char *name, char text [AUTHOR_SIZE])
{
    char path [PATH_MAX];
    struct stat note, changed;
    snprintf (path, sizeof path, "%s/%s" AUTH_KEYS_ENDING, self->folder, name);
    if (stat (path, &changed) != 0 && stat (self->folder, &changed) != 0)
        return "";
    snprintf (path, sizeof path, "%s/" STINT_KEY_AUTHOR, self->folder);
    FILE *file = fopen (path, "re");
    if (!file)
        return "";
    size_t size = strlen (name);
    bool fits = fstat (fileno (file), &note) == 0 && fgets (text, AUTHOR_SIZE, file)
                && changed.st_ctim.tv_sec - note.st_ctim.tv_sec <= AUTHOR_SECONDS
                && strncmp (text, name, size) == 0 && text [size] == ' ';
    fclose (file);
    return fits ? text + size + 1 : "";
}

static void
s_tell (const auth_keys_t *self, const s_row_t *row, const char *what)
{
    const right_t *right = &row->right;
    char note [AUTHOR_SIZE];
    if (self->watch)
        self->watch (self->argument, row->name, right, what,
                     s_author (self, row->name, note));
    stint_log (STINT_LOG_INFO, "key.changed", stint_field_text ("key", right->name),
               stint_field_text ("what", what),
               stint_field_text ("push", right->groups [RIGHT_PUSH]),
               stint_field_text ("serve", right->groups [RIGHT_SERVE]),
               stint_field_text ("manage", right->groups [RIGHT_MANAGE]),
               stint_field_text ("see", right->groups [RIGHT_SEE]),
               stint_field_text ("scope", right->own ? "own" : "all"),
               stint_field_number ("connections", right->sessions));
}

bool
auth_keys_name (const char *file, char name [RIGHT_NAME_MAX + 1])
{
    size_t size = strlen (file);
    size_t ending = strlen (AUTH_KEYS_ENDING);
    if (size <= ending || size - ending > RIGHT_NAME_MAX
        || strcmp (file, AUTH_KEYS_OWN) == 0
        || strcmp (file + size - ending, AUTH_KEYS_ENDING) != 0)
        return false;
    memcpy (name, file, size - ending);
    name [size - ending] = 0;
    return stint_wire_name_valid (stint_bytes_of (name));
}

//  Stores the public halves of the key pairs in a key file. A public half that was stored
//  before keeps its number.

static void
s_take_halves (auth_keys_t *self, s_row_t *row, const char *const halves [2])
{
    const s_row_t before = *row;
    for (size_t index = 0; index < 2; index++) {
        size_t old = 0;
        while (old < 2 && strcmp (before.halves [old], halves [index]) != 0)
            old++;
        memcpy (row->halves [index], halves [index], strlen (halves [index]) + 1);
        row->numbers [index] = old < 2 ? before.numbers [old] : 0;
        if (row->numbers [index] || !halves [index][0])
            continue;
        self->owners = s_grow (self->owners, self->given + 2, sizeof *self->owners);
        self->owners [++self->given] = row;
        row->numbers [index] = self->given;
    }
}

//  Returns true when a key file has not changed since the last scan, and stores its inode
//  and time of change.

static bool
s_is_known (const auth_keys_t *self, s_row_t *row, const char *path)
{
    struct stat file;
    if (stat (path, &file) != 0)
        return false;
    bool known = row->round > 0 && row->round == self->round - 1 && row->node == file.st_ino
                 && row->changed.tv_sec == file.st_mtim.tv_sec
                 && row->changed.tv_nsec == file.st_mtim.tv_nsec;
    row->node = file.st_ino;
    row->changed = file.st_mtim;
    return known;
}

//  A key without any list has all groups of its role. When the last list was removed from a
//  file, the key is to have none, so the file gets empty lists.

static void
s_keep_listed (s_row_t *row, stint_key_t *key, const char *path)
{
    char error [512];
    bool withdrawn = row->listed && !key->listed;
    row->listed = key->listed = row->listed || key->listed;
    if (withdrawn && stint_key_save (key, path, error, sizeof error) != STINT_OK)
        stint_log (STINT_LOG_ERROR, "key.fault", stint_field_text ("key", row->name),
                   stint_field_text ("what", error),
                   stint_field_text ("why", "the file lists no groups any more, and would "
                                            "grant access to all groups after a restart"),
                   stint_field_text ("do", "write push = \"\" into the file"));
}

//  Reads the file of a key if it has changed. When the file is damaged, the key that was
//  read before remains.

static void
s_read_file (auth_keys_t *self, const char *name)
{
    char path [PATH_MAX], error [512];
    stint_key_t key;
    s_row_t *row = s_row (self, name);
    snprintf (path, sizeof path, "%s/%s" AUTH_KEYS_ENDING, self->folder, name);
    bool same = s_is_known (self, row, path);
    bool was_there = row->round > 0 && !row->right.refused;
    row->round = self->round;
    if (same)
        return;
    if (stint_key_load (&key, path, error, sizeof error) != STINT_OK) {
        stint_log (STINT_LOG_ERROR, "key.fault", stint_field_text ("what", error));
        return;
    }
    stint_key_call (&key, name);
    s_keep_listed (row, &key, path);
    right_t was = row->right;
    s_allow (&row->right, &key);
    row->right.changed = true;
    bool renewed = strcmp (row->halves [0], key.public_key) != 0;
    s_take_halves (self, row, (const char *const [2]){key.public_key, key.former_key});
    if (!was_there)
        s_tell (self, row, "let in");
    else if (memcmp (was.groups, row->right.groups, sizeof was.groups) != 0
             || was.own != row->right.own)
        s_tell (self, row, "other rights");
    else if (renewed)
        s_tell (self, row, "new pair");
}

static void
s_revoke_missing (auth_keys_t *self)
{
    for (uint32_t number = 1; number <= self->count; number++) {
        s_row_t *row = self->rows [number];
        if (row->round == self->round || row->right.refused)
            continue;
        row->right.refused = "the key was revoked";
        row->right.changed = true;
        s_tell (self, row, "revoked");
    }
}

//  Refuses keys that were revoked on another machine. Usually their files have been
//  renamed, but the folder may not be writable.

static void
s_revoke_shared (const auth_keys_t *self)
{
    for (uint32_t number = 1; self->access && number <= self->count; number++) {
        s_row_t *row = self->rows [number];
        uint8_t half [AUTH_KEYS_SIZE];
        if (row->right.refused || !zmq_z85_decode (half, row->halves [0])
            || !access_find (self->access, half, true))
            continue;
        row->right.refused = "the key was revoked";
        row->right.changed = true;
        s_tell (self, row, "revoked");
    }
}

void
auth_keys_watch (auth_keys_t *self, auth_keys_fn *watch, void *argument)
{
    self->watch = watch;
    self->argument = argument;
}

void
auth_keys_heed (auth_keys_t *self, const access_t *access)
{
    self->access = access;
}

static int
s_compare (const void *one, const void *other)
{
    return memcmp (one, other, AUTH_KEYS_SIZE);
}

//  Sorts the names of keys, and their public halves, for the search. The public halves of
//  refused keys are left out, and so are former halves that the cluster has revoked.

static void
s_sort (auth_keys_t *self)
{
    self->names = s_grow (self->names, self->count + 1, sizeof *self->names);
    self->halves = s_grow (self->halves, 2 * self->count + 1, sizeof *self->halves);
    self->half_count = 0;
    for (uint32_t number = 1; number <= self->count; number++) {
        const s_row_t *row = self->rows [number];
        self->names [number - 1] = self->rows [number];
        for (size_t index = 0; index < 2 && !row->right.refused; index++) {
            s_half_t *half = &self->halves [self->half_count];
            half->number = row->numbers [index];
            self->half_count +=
                row->halves [index][0]
                && zmq_z85_decode (half->half, row->halves [index]) != NULL
                && !(self->access && access_find (self->access, half->half, true));
        }
    }
    self->named = self->count;
    qsort (self->names, self->named, sizeof *self->names, s_compare_names);
    qsort (self->halves, self->half_count, sizeof *self->halves, s_compare);
}

//  Opens the folder. Refuses a folder to which other users may write, because they could
//  accept any peer.

static DIR *
s_open (const auth_keys_t *self, char *error, size_t error_size)
{
    struct stat known;
    DIR *folder = opendir (self->folder);
    const char *why = folder ? NULL : strerror (errno);
    if (folder && fstat (dirfd (folder), &known) != 0)
        why = strerror (errno);
    else if (folder)
        why = stint_secret_folder_fault (self->folder, &known);
    if (!why)
        return folder;
    snprintf (error, error_size, "cannot use the keys in %s: %s", self->folder, why);
    if (folder)
        closedir (folder);
    return NULL;
}

bool
auth_keys_read (auth_keys_t *self, char *error, size_t error_size)
{
    DIR *folder = s_open (self, error, error_size);
    if (!folder)
        return false;
    self->round++;
    const struct dirent *entry;
    char name [RIGHT_NAME_MAX + 1];
    while ((entry = readdir (folder))) {
        if (auth_keys_name (entry->d_name, name))
            s_read_file (self, name);
    }
    closedir (folder);
    s_revoke_missing (self);
    s_revoke_shared (self);
    s_sort (self);
    return true;
}

//  ---------------------------------------------------------------------------------

uint32_t
auth_keys_find (const auth_keys_t *self, const uint8_t *half)
{
    const s_half_t *found = self->half_count > 0
                                ? bsearch (half, self->halves, self->half_count,
                                           sizeof *self->halves, s_compare)
                                : NULL;
    return found ? found->number : 0;
}

right_t *
auth_keys_right (auth_keys_t *self, uint32_t number)
{
    if (number == 0 || number > self->given)
        return NULL;
    s_row_t *row = self->owners [number];
    bool there = row->numbers [0] == number || row->numbers [1] == number;
    memcpy (self->replaced.name, row->right.name, sizeof row->right.name);
    return there ? &row->right : &self->replaced;
}

const right_t *
auth_keys_owner (const auth_keys_t *self, stint_bytes_t owner)
{
    for (uint32_t number = 1; number <= self->count; number++) {
        const right_t *right = &self->rows [number]->right;
        if (!right->refused && right_owns (right, owner))
            return right;
    }
    return NULL;
}
