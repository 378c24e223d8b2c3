//  store_fixture: a store in a temporary directory, with blocks that can be verified
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/store_fixture.h"
#include "tests/support/check.h"

#include <assert.h>
#include <ftw.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

//  The fixture uses `assert`, because a forked child process must not use the assertions
//  of Criterion.

//  Returns the next random number of the generator SplitMix64 by Sebastiano Vigna.

uint64_t
store_fixture_random (uint64_t *state)
{
    uint64_t z = *state += 0x9e3779b97f4a7c15;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return z ^ z >> 31;
}

store_fixture_t *
store_fixture_new (const store_engine_t *engine)
{
    store_fixture_t *self = calloc (1, sizeof *self);
    assert (self);
    self->engine = engine;
    self->seed = check_seed ();
    self->size_max = 20000;
    int size = asprintf (&self->directory, "%s/stint_store_XXXXXX", getenv ("TMPDIR"));
    assert (size > 0 && mkdtemp (self->directory));
    self->options = (store_options_t){.engine = engine,
                                      .directory = self->directory,
                                      .size_max = (uint64_t) 1 << 30,
                                      .sync = STORE_SYNC_ALWAYS,
                                      .sync_interval_ms = 20};
    return self;
}

static int
s_remove (const char *path, const struct stat *known, int type, struct FTW *place)
{
    (void) known;
    (void) type;
    (void) place;
    return remove (path);
}

bool
store_fixture_remove (const char *directory)
{
    return nftw (directory, s_remove, 16, FTW_DEPTH | FTW_PHYS) == 0;
}

//  Frees blocks that the store no longer borrows.

static void
s_free_blocks (store_fixture_t *self, uint64_t number)
{
    for (; self->freed < number; self->freed++)
        free (self->blocks [self->freed + 1]);
}

void
store_fixture_destroy (store_fixture_t **self_p)
{
    store_fixture_t *self = *self_p;
    store_fixture_close (self);
    store_fixture_remove (self->directory);
    free (self->directory);
    free (self);
    *self_p = NULL;
}

bool
store_fixture_try_open (store_fixture_t *self)
{
    self->error [0] = 0;
    self->store = self->engine->open (&self->options, self->error, sizeof self->error);
    assert (self->store || self->error [0]);
    assert (!strchr (self->error, '\n'));
    return self->store;
}

void
store_fixture_open (store_fixture_t *self)
{
    if (!store_fixture_try_open (self))
        fprintf (stderr, "%s\n", self->error);
    assert (self->store);
}

void
store_fixture_close (store_fixture_t *self)
{
    self->engine->close (&self->store);
    assert (!self->store);
    s_free_blocks (self, self->last);
}

static bool
s_check_replayed (uint64_t number, stint_bytes_t block, void *argument)
{
    store_fixture_t *self = argument;
    if (self->unsure && self->last == self->trimmed && number <= self->trimmed)
        self->last = self->trimmed = number - 1;
    assert (number == self->last + 1);
    assert (block.size == store_fixture_block_size (self, number));
    assert (store_fixture_is_block (self, number, 0, block));
    self->last = number;
    return true;
}

uint64_t
store_fixture_replay (store_fixture_t *self)
{
    self->last = self->trimmed;
    int rc = self->engine->replay (self->store, s_check_replayed, self, self->error,
                                   sizeof self->error);
    if (rc != 0)
        fprintf (stderr, "%s\n", self->error);
    assert (rc == 0);
    assert (self->last == self->engine->durable (self->store));
    self->freed = self->last;
    return self->last;
}

void
store_fixture_append (store_fixture_t *self)
{
    uint64_t number = ++self->last;
    assert (number < sizeof self->blocks / sizeof *self->blocks);
    self->blocks [number] = store_fixture_block (self, number);
    size_t size = store_fixture_block_size (self, number);
    self->engine->append (self->store, number,
                          (stint_bytes_t){self->blocks [number], size});
}

bool
store_fixture_wait (store_fixture_t *self, uint64_t number)
{
    while (self->engine->durable (self->store) < number) {
        if (self->engine->failed (self->store))
            return false;
        struct pollfd fd = {self->engine->notify_fd (self->store), POLLIN, 0};
        int ready = poll (&fd, 1, PATIENCE_MS);
        assert (ready == 1);
        self->engine->acknowledge (self->store);
    }
    if (!self->engine->keeps)
        s_free_blocks (self, self->engine->durable (self->store));
    return true;
}

void
store_fixture_trim (store_fixture_t *self, uint64_t number)
{
    self->engine->trim (self->store, number);
    self->trimmed = number;
    if (self->engine->keeps)
        s_free_blocks (self, number);
}

//  Returns the size of a block. Most blocks are small and some are large, so that several
//  blocks share a page of the store, and others fill one or span several pages.

size_t
store_fixture_block_size (const store_fixture_t *self, uint64_t number)
{
    uint64_t state = self->seed + number * 2;
    uint64_t kind = store_fixture_random (&state) % 4;
    size_t limit = kind < 2 ? 300 : kind == 2 ? 6000 : self->size_max;
    limit = limit > self->size_max ? self->size_max : limit;
    return 1 + store_fixture_random (&state) % limit;
}

uint8_t *
store_fixture_block (const store_fixture_t *self, uint64_t number)
{
    size_t size = store_fixture_block_size (self, number);
    uint8_t *data = malloc (size + 8);
    assert (data);
    uint64_t state = self->seed ^ number << 20;
    for (size_t offset = 0; offset < size; offset += 8) {
        uint64_t word = store_fixture_random (&state);
        memcpy (data + offset, &word, sizeof word);
    }
    return data;
}

bool
store_fixture_is_block (const store_fixture_t *self, uint64_t number, size_t offset,
                        stint_bytes_t bytes)
{
    uint8_t *data = store_fixture_block (self, number);
    bool same = bytes.data && offset + bytes.size <= store_fixture_block_size (self, number)
                && memcmp (bytes.data, data + offset, bytes.size) == 0;
    free (data);
    return same;
}

const char *
store_fixture_file (const store_fixture_t *self, const char *name)
{
    static char path [512];
    snprintf (path, sizeof path, "%s/%s", self->directory, name);
    return path;
}
