//  hard_state_file: the file in which a broker keeps its vote and its place in the cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/hard_state_file.h"

#include "broker/core/journal/journal_form.h"
#include "broker/core/journal/journal_size.h"
#include "broker/store/store_directory.h"
#include "common/containers/stint_index.h"
#include "common/os/stint_folder.h"
#include "common/proto/stint_sum.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_NAME "stint.cluster"
#define COPY_NAME "stint.cluster.new"
#define FILE_MAX 4096  //  Bytes
#define FIELDS 10      //  Of a hard state in the first version; now there are four more
#define VERSION 1      //  Of the format: [version, checksum of what follows, [...]]

static void
s_pack (const hard_state_t *hard_state, const former_t *left, bool restart,
        stint_writer_t *out)
{
    stint_writer_t body = {NULL, 0, 0};
    stint_write_array (&body, FIELDS + 4);
    stint_write_number (&body, hard_state->cluster);
    stint_write_number (&body, hard_state->id);
    stint_write_number (&body, hard_state->current_term);
    stint_write_number (&body, hard_state->voted_for);
    stint_write_number (&body, hard_state->last_included);
    stint_write_number (&body, hard_state->last_included_term);
    stint_write_number (&body, hard_state->members_block);
    stint_write_boolean (&body, restart);
    members_write (&hard_state->members, &body);
    stint_write_text (&body, hard_state->address);
    members_write_rest (&hard_state->members, &body);
    former_write (left, &body);
    stint_write_number (&body, hard_state->lost.term);
    stint_write_number (&body, hard_state->lost.index);
    stint_write_array (out, 3);
    stint_write_number (out, VERSION);
    stint_write_number (out, stint_sum (stint_writer_bytes (&body)));
    stint_write_raw (out, stint_writer_bytes (&body));
    stint_writer_clear (&body);
}

static bool
s_unpack (stint_bytes_t bytes, hard_state_t *hard_state, former_t *left, bool *restart)
{
    if (!stint_pack_valid (bytes, 16 + 4 * MEMBERS_MAX + 2 * FORMER_RUNS))
        return false;
    stint_reader_t reader = stint_reader_of (bytes);
    if (stint_read_array (&reader) != 3 || stint_read_number (&reader) != VERSION)
        return false;
    uint64_t sum = stint_read_number (&reader);
    if (reader.bad
        || sum != stint_sum ((stint_bytes_t){reader.at, (size_t) (reader.end - reader.at)}))
        return false;
    uint32_t fields = stint_read_array (&reader);
    if (fields < FIELDS)
        return false;
    hard_state->cluster = stint_read_number (&reader);
    hard_state->id = stint_read_number (&reader);
    hard_state->current_term = stint_read_number (&reader);
    hard_state->voted_for = stint_read_number (&reader);
    hard_state->last_included = stint_read_number (&reader);
    hard_state->last_included_term = stint_read_number (&reader);
    hard_state->members_block = stint_read_number (&reader);
    *restart = stint_read_boolean (&reader);
    if (!members_read (&hard_state->members, &reader))
        return false;
    stint_bytes_t address = stint_read_bytes (&reader);
    if (reader.bad || address.size >= sizeof hard_state->address)
        return false;
    if (address.size > 0)
        memcpy (hard_state->address, address.data, address.size);
    if (fields > FIELDS
        && !members_read_rest (&hard_state->members, stint_read_bytes (&reader)))
        return false;
    if (fields > FIELDS + 1)
        former_read (left, &reader);
    if (fields > FIELDS + 3) {
        hard_state->lost.term = stint_read_number (&reader);
        hard_state->lost.index = stint_read_number (&reader);
    }
    return !reader.bad;
}

//  Returns the number of the cluster in a damaged file, which may be wrong; 0: there is
//  none.

static uint64_t
s_cluster_of (stint_bytes_t bytes)
{
    stint_reader_t reader = stint_reader_of (bytes);
    if (stint_read_array (&reader) != 3)
        return 0;
    stint_read_number (&reader);
    stint_read_number (&reader);
    stint_read_array (&reader);
    uint64_t cluster = stint_read_number (&reader);
    return reader.bad ? 0 : cluster;
}

//  Reads a file of the store into a buffer. Returns null data and sets errno if the file
//  cannot be read, or this user may not write it.

static stint_bytes_t
s_read_file (const char *directory, const char *name, uint8_t buffer [FILE_MAX])
{
    char *path = directory_file (directory, name);
    bool denied = faccessat (AT_FDCWD, path, W_OK, AT_EACCESS) != 0 && errno == EACCES;
    int file = denied ? -1 : open (path, O_RDONLY | O_CLOEXEC);
    ssize_t size = file < 0 ? -1 : read (file, buffer, FILE_MAX);
    int fault = errno;
    if (file >= 0)
        close (file);
    free (path);
    errno = fault;
    return size < 0 ? (stint_bytes_t){NULL, 0} : (stint_bytes_t){buffer, (size_t) size};
}

//  Reads the file or its copy. Returns false with one line in `error` if it exists and
//  cannot be read. Sets `cluster` as s_cluster_of does.

static bool
s_find (const char *directory, const char *name, hard_state_found_t *found,
        uint64_t *cluster, char *error, size_t error_size)
{
    uint8_t buffer [FILE_MAX];
    stint_bytes_t bytes = s_read_file (directory, name, buffer);
    int fault = errno;
    if (!bytes.data && fault != ENOENT) {
        snprintf (error, error_size, "cannot read %s/%s: %s; %s", directory, name,
                  strerror (fault), directory_advice (directory, fault));
        if (fault == EACCES)
            directory_tell_owner (directory, error, error_size);
        errno = fault;
        return false;
    }
    *found = (hard_state_found_t){.exists = true, .intact = true};
    if (!bytes.data || !s_unpack (bytes, &found->state, &found->left, &found->restart))
        *found = (hard_state_found_t){.exists = bytes.data != NULL};
    *cluster = bytes.data ? s_cluster_of (bytes) : 0;
    return true;
}

int
hard_state_read (const char *directory, hard_state_t *hard_state, former_t *left,
                 bool *restart, char *error, size_t error_size)
{
    hard_state_found_t file, copy;
    uint64_t clusters [2];
    memset (hard_state, 0, sizeof *hard_state);
    if (left)
        memset (left, 0, sizeof *left);
    *restart = false;
    if (!s_find (directory, FILE_NAME, &file, &clusters [0], error, error_size)
        || !s_find (directory, COPY_NAME, &copy, &clusters [1], error, error_size))
        return -1;
    const char *fault = hard_state_verify (&file, &copy);
    if (fault) {
        snprintf (
            error, error_size,
            "%s/" FILE_NAME
            " %s, so the vote of this member is lost; with --cluster and an empty store it "
            "gets all tasks from the others, and with --leave-cluster it continues alone",
            directory, fault);
        *hard_state = copy.state;
        hard_state->cluster = copy.intact || !clusters [0] ? clusters [1] : clusters [0];
        errno = EBADMSG;
        return -1;
    }
    *hard_state = file.state;
    *restart = file.restart;
    if (left)
        *left = file.left;
    return file.exists;
}

//  Returns true if a file is missing or has other contents.

static bool
s_differs (const char *directory, const char *name, stint_bytes_t wanted)
{
    uint8_t buffer [FILE_MAX];
    stint_bytes_t bytes = s_read_file (directory, name, buffer);
    if (!bytes.data)
        return errno == ENOENT;
    return bytes.size != wanted.size || memcmp (bytes.data, wanted.data, bytes.size) != 0;
}

bool
hard_state_differs (const char *directory, const hard_state_t *hard_state,
                    const former_t *left)
{
    stint_writer_t out = {NULL, 0, 0};
    s_pack (hard_state, left, false, &out);
    bool differs = s_differs (directory, FILE_NAME, stint_writer_bytes (&out))
                   || s_differs (directory, COPY_NAME, stint_writer_bytes (&out));
    stint_writer_clear (&out);
    return differs;
}

//  Writes a file over its earlier contents. Returns 0 or errno.

static int
s_write_file (const char *path, stint_bytes_t bytes, bool syncs)
{
    int file = open (path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0)
        return errno;
    ssize_t written = write (file, bytes.data, bytes.size);
    int rc = written == (ssize_t) bytes.size ? 0 : written < 0 ? errno : ENOSPC;
    if (rc == 0 && (ftruncate (file, written) != 0 || (syncs && fdatasync (file) != 0)))
        rc = errno;
    close (file);
    return rc;
}

int
hard_state_write (const char *directory, const hard_state_t *hard_state,
                  const former_t *left, bool restart)
{
    stint_writer_t out = {NULL, 0, 0};
    s_pack (hard_state, left, restart, &out);
    char *fresh = directory_file (directory, COPY_NAME);
    char *path = directory_file (directory, FILE_NAME);
    int rc = s_write_file (fresh, stint_writer_bytes (&out), true);
    bool swapped = !rc && renameat2 (AT_FDCWD, fresh, AT_FDCWD, path, RENAME_EXCHANGE) == 0;
    if (!rc && !swapped && rename (fresh, path) != 0)
        rc = errno;
    if (rc == 0)
        rc = stint_folder_sync (directory);
    //  A new copy is synced, which reserves the space for the next update
    if (rc == 0)
        s_write_file (fresh, stint_writer_bytes (&out), !swapped);
    free (fresh);
    free (path);
    stint_writer_clear (&out);
    return rc;
}

//  ---------------------------------------------------------------------------------
//  A store that leaves its cluster

typedef struct {
    const store_engine_t *engine;  //  Engine of the store
    store_t *store;                //  The open store
} s_blocks_t;

//  Returns the header of a block, with zeros if the block cannot be read.

static journal_header_t
s_header (const s_blocks_t *self, uint64_t number)
{
    journal_header_t header = {0};
    stint_bytes_t block = self->engine->read (self->store, number, 0, JOURNAL_HEADER);
    if (block.data)
        block =
            self->engine->read (self->store, number, 0, journal_block_size (block.data));
    if (!block.data || journal_check (block, &header))
        return (journal_header_t){0};
    return header;
}

static uint64_t
s_epoch_of (void *blocks, uint64_t number)
{
    return s_header (blocks, number).epoch;
}

//  Returns which blocks of the cluster the store has. A store that cannot
//  be opened is left to the broker, which says why.

static former_t
s_note_blocks (const store_options_t *given, const hard_state_t *hard_state)
{
    char error [512];
    former_t left = {0};
    store_options_t options = *given;
    options.after = hard_state->last_included;
    options.epoch = hard_state->current_term;
    s_blocks_t blocks = {options.engine, NULL};
    if (directory_is_marked (options.directory))
        blocks.store = blocks.engine->open (&options, error, sizeof error);
    if (!blocks.store)
        return left;
    uint64_t last = blocks.engine->durable (blocks.store);
    former_note (&left, hard_state->cluster, hard_state->last_included + 1, last,
                 s_epoch_of, &blocks);
    left.next_id = s_header (&blocks, last).next_id;
    blocks.engine->close (&blocks.store);
    return left;
}

bool
hard_state_leave (store_options_t *options, bool leaves, char *error, size_t error_size)
{
    bool restart;
    hard_state_t hard_state;
    int found = hard_state_read (options->directory, &hard_state, NULL, &restart, error,
                                 error_size);
    if (found < 0 && !(leaves && errno == EBADMSG))
        return false;
    if (found > 0 && hard_state.cluster && !leaves) {
        snprintf (error, error_size,
                  "store %s belongs to a cluster: start it with --cluster, or with "
                  "--leave-cluster to continue alone with the tasks that it has",
                  options->directory);
        return false;
    }
    former_t left = {0};
    if (found < 0 || (hard_state.cluster && !restart))
        left = s_note_blocks (options, &hard_state);
    if (found > 0 && left.cluster)
        hard_state_write (options->directory, &hard_state, &left, false);
    if (found != 0)
        options->epoch = hard_state.current_term;
    //  The blocks may have a later term than a lost or outdated hard state
    if (options->epoch < left.runs [0].epoch)
        options->epoch = left.runs [0].epoch;
    return true;
}

//  The store gets another number: the former one is still a member of its cluster.

int
hard_state_remove (const char *directory)
{
    bool restart;
    char error [512];
    former_t left;
    hard_state_t hard_state;
    int found =
        hard_state_read (directory, &hard_state, &left, &restart, error, sizeof error);
    if (found > 0 && left.cluster) {
        hard_state_t none = {.id = (stint_index_mix (hard_state.id) >> 11) | 1};
        memcpy (none.address, hard_state.address, sizeof none.address);
        return hard_state.cluster ? hard_state_write (directory, &none, &left, false) : 0;
    }
    char *fresh = directory_file (directory, COPY_NAME);
    char *path = directory_file (directory, FILE_NAME);
    bool had_copy = unlink (fresh) == 0;
    bool removed = unlink (path) == 0 || (had_copy && errno == ENOENT);
    int rc = removed ? stint_folder_sync (directory) : errno;
    free (fresh);
    free (path);
    return rc;
}
