//  cluster_disk: the blocks and the hard state of a replica, in a store
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_disk.h"

#include "broker/core/journal/journal_size.h"
#include "broker/store/store_directory.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_log.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COPIED_MAX (32 << 20)  //  Most bytes of stored blocks that stay in memory
#define SETTLE_MS 10000  //  A disk that takes longer for its last blocks counts as failed

//  ---------------------------------------------------------------------------------
//  Opening

_Noreturn static void
s_fail (const cluster_disk_t *self, const char *what, const char *why)
{
    stint_log_fatal (74, "store.failed",
                     stint_field_text ("store", self->options.directory),
                     stint_field_text ("what", what), stint_field_text ("why", why),
                     stint_field_text ("now", "stopping; the other brokers go on"));
    abort ();
}

static bool
s_on_oldest (uint64_t number, stint_bytes_t block, void *argument)
{
    (void) block;
    *(uint64_t *) argument = number;
    return false;
}

static void
s_close_file (int *file)
{
    if (*file >= 0)
        close (*file);
    *file = -1;
}

static bool
s_open (cluster_disk_t *self, char *error, size_t error_size)
{
    self->options.after = self->hard_state.last_included;
    self->options.epoch = self->hard_state.current_term;
    self->store = self->engine->open (&self->options, error, error_size);
    if (!self->store)
        return false;
    s_close_file (&self->journal);
    self->journal = directory_open (self->options.directory, "data.mdb", O_PATH);
    self->last = self->engine->durable (self->store);
    if (self->last < self->hard_state.last_included) {
        snprintf (error, error_size, "store %s has lost its last blocks",
                  self->options.directory);
        errno = EBADMSG;
        return false;
    }
    self->first = self->behind = self->last + 1;
    self->trimmed = self->hard_state.last_included;
    self->openings++;
    self->erasure = (store_erasure_t){0};
    self->newest.number = 0;
    self->oldest = self->last + 1;
    return self->hard_state.cluster
           || self->engine->replay (self->store, s_on_oldest, &self->oldest, error,
                                    error_size)
                  == 0;
}

//  Reads the hard state and opens the store. Returns false with one line in `error`, and
//  sets errno to EBADMSG for the damaged or missing blocks of a member.

static bool
s_load (cluster_disk_t *self, char *error, size_t error_size)
{
    bool restart;
    const char *directory = self->options.directory;
    int found = hard_state_read (directory, &self->hard_state, &self->left, &restart, error,
                                 error_size);
    if (found < 0) {
        errno = self->hard_state.cluster ? EBADMSG : 0;
        return false;
    }
    if (restart)
        directory_remove (directory, DIRECTORY_BLOCKS);
    else if (self->hard_state.cluster && !directory_is_marked (directory)) {
        snprintf (error, error_size, "store %s has lost its blocks", directory);
        errno = EBADMSG;
        return false;
    }
    if (!s_open (self, error, error_size))
        return false;
    if (found == 0)
        self->hard_state.id = self->fresh;
    if (hard_state_differs (directory, &self->hard_state, &self->left))
        cluster_disk_save (self, &self->hard_state, false);
    return true;
}

cluster_disk_t *
cluster_disk_new (const store_options_t *options, uint64_t id, char *error,
                  size_t error_size, int *code)
{
    cluster_disk_t *self = stint_make (1, sizeof *self);
    self->options = *options;
    self->options.waits_at_limit =
        true;  //  A standby cannot refuse the blocks of its leader
    self->engine = options->engine;
    self->fresh = id;
    self->lock = self->journal = -1;
    self->room = 64;
    self->shelf = stint_make (self->room, sizeof *self->shelf);
    *code = 0;
    if (s_load (self, error, error_size))
        return self;
    if (errno == EBADMSG && self->hard_state.cluster) {
        snprintf (self->fault, sizeof self->fault, "%s", error);
        cluster_disk_give_up (self);
        return self;
    }
    *code = errno == EIO || errno == ENOSPC || errno == EDQUOT ? 74 : 78;
    cluster_disk_destroy (&self);
    return NULL;
}

static void
s_free_copy (cluster_disk_t *self, uint64_t number)
{
    cluster_disk_block_t *block = &self->shelf [number & (self->room - 1)];
    if (!block->copy)
        return;
    self->copied -= block->data.size;
    free (block->copy);
    block->copy = NULL;
}

static void
s_clear_shelf (cluster_disk_t *self)
{
    for (; self->first < self->behind; self->first++)
        s_free_copy (self, self->first);
}

//  Closes the store, or lets go of one whose blocks were given up.

static void
s_close_store (cluster_disk_t *self)
{
    if (self->store)
        self->engine->close (&self->store);
    s_close_file (&self->lock);
    s_close_file (&self->journal);
    self->lost = 0;
    s_clear_shelf (self);
}

void
cluster_disk_destroy (cluster_disk_t **self_p)
{
    cluster_disk_t *self = *self_p;
    if (!self)
        return;
    s_close_store (self);
    free (self->shelf);
    free (self);
    *self_p = NULL;
}

void
cluster_disk_give_up (cluster_disk_t *self)
{
    long holder;
    s_close_store (self);
    int rc = directory_lock (self->options.directory, &self->lock, &holder);
    if (rc)
        s_fail (self, "the store cannot be locked", strerror (rc));
    self->lost = self->hard_state.cluster;
    self->shared = self->hard_state.members.count > 1;
    hard_state_renew (&self->hard_state, self->fresh);
    self->last = self->trimmed = 0;
    self->first = self->behind = self->oldest = 1;
}

void
cluster_disk_repair (cluster_disk_t *self)
{
    const char *directory = self->options.directory;
    if (!self->store || !hard_state_differs (directory, &self->hard_state, &self->left)
        || cluster_disk_deleted (self))
        return;
    int rc = hard_state_write (directory, &self->hard_state, &self->left, false);
    stint_log (STINT_LOG_WARNING, "cluster.state_lost",
               stint_field_text ("store", directory),
               stint_field_text ("why", "stint.cluster or stint.cluster.new was deleted or "
                                        "changed while the broker was running"),
               stint_field_text ("rewritten", rc ? strerror (rc) : "yes"));
}

bool
cluster_disk_deleted (const cluster_disk_t *self)
{
    return self->store
           && directory_has_lost (self->options.directory, "data.mdb", self->journal);
}

//  ---------------------------------------------------------------------------------
//  Blocks in memory

static void
s_put (cluster_disk_t *self, uint64_t number, cluster_disk_block_t block)
{
    assert (self->shelf);
    if (number - self->first == self->room) {
        cluster_disk_block_t *shelf = stint_make (self->room * 2, sizeof *shelf);
        for (uint64_t old = self->first; old < self->behind; old++)
            shelf [old & (self->room * 2 - 1)] = self->shelf [old & (self->room - 1)];
        free (self->shelf);
        self->shelf = shelf;
        self->room *= 2;
    }
    if (self->first == self->behind)
        self->first = number;
    assert (self->first == number || number == self->behind);
    self->shelf [number & (self->room - 1)] = block;
    self->behind = number + 1;
}

static cluster_disk_block_t *
s_find (const cluster_disk_t *self, uint64_t number)
{
    bool there = number >= self->first && number < self->behind;
    return there ? &self->shelf [number & (self->room - 1)] : NULL;
}

void
cluster_disk_keep (cluster_disk_t *self, uint64_t number, stint_bytes_t block)
{
    cluster_disk_block_t kept = {.copy = stint_resize (NULL, block.size)};
    memcpy (kept.copy, block.data, block.size);
    kept.data = (stint_bytes_t){kept.copy, block.size};
    self->copied += block.size;
    s_put (self, number, kept);
}

void
cluster_disk_lend (cluster_disk_t *self, uint64_t number, stint_bytes_t block)
{
    s_put (self, number, (cluster_disk_block_t){NULL, block});
    self->lent = number;
}

void
cluster_disk_return (cluster_disk_t *self, uint64_t number)
{
    for (; self->first <= number && self->first < self->behind; self->first++)
        s_free_copy (self, self->first);
}

void
cluster_disk_return_applied (cluster_disk_t *self, uint64_t applied, uint64_t most)
{
    uint64_t stored = cluster_disk_stored (self);
    cluster_disk_return (self, applied < stored ? applied : stored);
    if (self->copied > COPIED_MAX || self->copied > most)
        cluster_disk_return (self, stored);
}

//  ---------------------------------------------------------------------------------
//  The store

void
cluster_disk_append (cluster_disk_t *self, uint64_t number, stint_bytes_t block)
{
    assert (number == self->last + 1);
    const cluster_disk_block_t *lent = s_find (self, number);
    //  Lent blocks that were never appended are void when another broker leads
    while (lent && lent->data.data != block.data && self->behind > number)
        s_free_copy (self, --self->behind);
    if (!s_find (self, number))
        cluster_disk_keep (self, number, block);
    self->last = number;
    self->appended += block.size;
    self->engine->append (self->store, number, s_find (self, number)->data);
}

stint_bytes_t
cluster_disk_block (cluster_disk_t *self, uint64_t number)
{
    const cluster_disk_block_t *block = s_find (self, number);
    if (block)
        return block->data;
    journal_header_t header;
    stint_bytes_t bytes = self->engine->read (self->store, number, 0, JOURNAL_HEADER);
    if (bytes.data)
        bytes =
            self->engine->read (self->store, number, 0, journal_block_size (bytes.data));
    const char *fault = bytes.data ? journal_check (bytes, &header) : "it cannot be read";
    if (!fault && header.number != number)
        fault = "its number does not match its key in the store";
    if (!fault)
        return bytes;
    snprintf (self->fault, sizeof self->fault, "block %llu is damaged: %s",
              (unsigned long long) number, fault);
    return (stint_bytes_t){NULL, 0};
}

stint_bytes_t
cluster_disk_peek (cluster_disk_t *self, uint64_t number, size_t offset, size_t size)
{
    const cluster_disk_block_t *block = s_find (self, number);
    if (!block)
        return self->engine->read (self->store, number, offset, size);
    assert (offset + size <= block->data.size);
    return (stint_bytes_t){block->data.data + offset, size};
}

journal_header_t
cluster_disk_newest (cluster_disk_t *self)
{
    if (self->last <= self->trimmed)
        return (journal_header_t){0};
    if (self->newest.number != self->last) {
        stint_bytes_t block = cluster_disk_block (self, self->last);
        if (!block.data || journal_check (block, &self->newest))
            self->newest = (journal_header_t){0};
    }
    return self->newest;
}

//  Waits until the blocks up to this one are stored.

static void
s_settle (cluster_disk_t *self, uint64_t number)
{
    for (int waited = 0; cluster_disk_stored (self) < number; waited += 100) {
        const char *fault = self->engine->failed (self->store);
        if (fault || waited >= SETTLE_MS)
            s_fail (self, "the last blocks cannot be written",
                    fault ? fault : "it has no space, or does not answer");
        struct pollfd item = {self->engine->notify_fd (self->store), POLLIN, 0};
        poll (&item, 1, 100);
        self->engine->acknowledge (self->store);
    }
}

void
cluster_disk_settle (cluster_disk_t *self)
{
    s_settle (self, self->last);
}

void
cluster_disk_take_back (cluster_disk_t *self)
{
    //  Blocks that were never appended are void when another broker leads
    while (self->behind > self->first && self->behind > self->last + 1)
        s_free_copy (self, --self->behind);
    s_settle (self, self->lent < self->last ? self->lent : self->last);
    cluster_disk_return (self, cluster_disk_stored (self));
}

static void
s_reopen (cluster_disk_t *self)
{
    char error [512];
    if (!s_open (self, error, sizeof error))
        s_fail (self, "the store cannot be opened again", error);
}

void
cluster_disk_cut (cluster_disk_t *self, uint64_t number)
{
    s_settle (self, number);
    s_clear_shelf (self);
    self->engine->close (&self->store);
    s_reopen (self);
    self->engine->cut (self->store, number);
    self->last = number;
    self->first = self->behind = number + 1;
}

void
cluster_disk_save (cluster_disk_t *self, const hard_state_t *hard_state, bool restart)
{
    self->hard_state = *hard_state;
    if (self->lost && !restart)
        return;
    const char *directory = self->options.directory;
    if (restart)
        self->left.cluster = 0;
    int rc = hard_state_write (directory, hard_state, &self->left, restart);
    if (rc == 0 && restart) {
        s_close_store (self);
        directory_remove (directory, DIRECTORY_BLOCKS);
        s_reopen (self);
        rc = hard_state_write (directory, hard_state, &self->left, false);
    }
    if (rc)
        s_fail (self, "the vote cannot be written to stint.cluster and stint.cluster.new",
                strerror (rc));
}

uint64_t
cluster_disk_stored (cluster_disk_t *self)
{
    if (!self->store)
        return self->last;
    const char *fault = self->engine->failed (self->store);
    if (fault)
        s_fail (self, "a write has failed", fault);
    return self->engine->durable (self->store);
}

void
cluster_disk_trim (cluster_disk_t *self, uint64_t number)
{
    if (number > self->trimmed)
        self->engine->trim (self->store, number);
    self->trimmed = number;
}

void
cluster_disk_erase (cluster_disk_t *self, uint64_t number, uint64_t size)
{
    if (!self->store || !self->engine->erase)
        return;
    //  A crash may have kept the last trim from the store, but not from the hard state
    if (number > 0)
        self->engine->trim (self->store, self->trimmed);
    uint64_t before = self->erasure.erased;
    self->erasure = *self->engine->erase (self->store, number, size);
    if (self->erasure.erased == before)
        return;
    s_close_file (&self->journal);
    self->journal = directory_open (self->options.directory, "data.mdb", O_PATH);
}

uint64_t
cluster_disk_used (const cluster_disk_t *self)
{
    uint64_t free_bytes;
    uint64_t size = self->engine->size (self->store, &free_bytes);
    uint64_t room = self->engine->room (self->store, 0);
    return size > room ? size - room : 0;
}
