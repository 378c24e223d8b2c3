//  store_fixture: a store in a temporary directory, with blocks that can be verified
//  SPDX-License-Identifier: MPL-2.0
//
//  The contents of a test block are derived from a seed and the number of the block, so
//  that any process can verify them. The seed comes from check_seed.
//  A failed check aborts the process.

#ifndef TESTS_STORE_FIXTURE_H
#define TESTS_STORE_FIXTURE_H

#include "broker/store/store.h"
#include "tests/support/check.h"

typedef struct {
    const store_engine_t *engine;
    store_options_t options;   //  Options; the test may change them before
                               //  store_fixture_open
    char *directory;           //  Directory, deleted with the fixture
    uint64_t seed;             //  Seed of the blocks
    size_t size_max;           //  Largest block; by default 20 000 bytes
    store_t *store;            //  The store; null while it is closed
    uint64_t last;             //  Last appended block
    uint64_t trimmed;          //  Last deleted block
    bool unsure;               //  The last trim may be lost; a replay tells
    uint8_t *blocks [100000];  //  Blocks that the store borrows, by number
    uint64_t freed;            //  Last block that was freed
    char error [512];          //  Error of a failed opening or replay
} store_fixture_t;

store_fixture_t *store_fixture_new (const store_engine_t *engine);
void store_fixture_destroy (store_fixture_t **self_p);

//  Open the store. Open a store. On an error, store_fixture_open fails the test, and
//  store_fixture_try_open returns false.
void store_fixture_open (store_fixture_t *self);
bool store_fixture_try_open (store_fixture_t *self);
void store_fixture_close (store_fixture_t *self);

//  Replays the store, and verifies the number and the contents of each block from
//  `trimmed` + 1 on. Returns the number of the last block, or `trimmed` if the store is
//  empty. The next appended block gets the number after it.
uint64_t store_fixture_replay (store_fixture_t *self);

//  Appends a test block with the next number to the store.
void store_fixture_append (store_fixture_t *self);

//  Waits until the given block is durable. Returns false if the store has failed.
bool store_fixture_wait (store_fixture_t *self, uint64_t number);

void store_fixture_trim (store_fixture_t *self, uint64_t number);

//  Return the size and the contents of a block; the caller frees the contents.
size_t store_fixture_block_size (const store_fixture_t *self, uint64_t number);
uint8_t *store_fixture_block (const store_fixture_t *self, uint64_t number);

//  Returns true if the bytes are equal to the bytes of the given block from `offset` on.
bool store_fixture_is_block (const store_fixture_t *self, uint64_t number, size_t offset,
                             stint_bytes_t bytes);

//  Deletes a directory with all files in it. Returns false if that has failed.
bool store_fixture_remove (const char *directory);

//  Returns the path of a file in the store's directory; valid until the next call.
const char *store_fixture_file (const store_fixture_t *self, const char *name);

//  Returns the next random number, and updates the generator's state, which must not be
//  0.
uint64_t store_fixture_random (uint64_t *state);

#endif
