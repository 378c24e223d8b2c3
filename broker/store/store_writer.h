//  store_writer: a thread that commits all waiting blocks at once
//  SPDX-License-Identifier: MPL-2.0
//
//  A commit takes as long as the disk, and the transaction of an engine may belong to the
//  thread that began it. So commits do not run on the broker's thread, but on a plain
//  thread with a queue under a mutex; an actor would add two socket messages to each
//  commit. Only one commit runs at a time, and blocks that arrive meanwhile share the next
//  one.
//
//  Only the two callbacks run on the writer's thread. All functions are for the broker's;
//  writer_append and writer_await may be for another thread, which is always the same.

#ifndef BROKER_STORE_WRITER_H
#define BROKER_STORE_WRITER_H

#include "broker/store/store_watchdog.h"
#include "common/stint.h"

typedef struct writer writer_t;

//  One commit.
typedef struct {
    uint64_t number;        //  Number of the first block
    stint_bytes_t *blocks;  //  Borrowed; may be null when count is zero
    size_t count;           //  Number of blocks
    uint64_t trim_to;       //  Blocks up to here are no longer needed
    uint64_t deleted;       //  Blocks up to here are deleted; the engine updates it
    bool full;              //  The engine had no space for all blocks. It sets `count` to
                            //  the number that it has written, and is called again for the
                            //  others
} writer_commit_t;

typedef struct {
    void *engine;  //  First argument of the callbacks

    //  Writes a commit, on the writer's thread. Returns false when that has failed; then
    //  neither callback is called again.
    bool (*commit) (void *engine, writer_commit_t *commit);

    //  Syncs all commits to the disk, on the writer's thread. Called one interval after the
    //  first unsynced commit. May be null when there is no interval. Returns false when
    //  that has failed, as `commit` does.
    bool (*sync) (void *engine);

    //  Checks the engine's files about once a second, on the writer's thread. May be null.
    //  Returns false when the engine has failed, as `commit` does.
    bool (*check) (void *engine);

    int64_t interval_ms;  //  Time between syncs; 0: none
    int64_t gather_ms;    //  Blocks wait at most so long for others, to share a commit, and
                          //  writer_notify_fd does not tell of commits; 0: neither
    uint64_t gather_bytes;  //  Waiting bytes that end the wait for others
    int notify_fd;          //  Descriptor of another writer to notify; 0: an own one
    uint64_t durable;       //  Last block of the store at the start
    uint64_t trimmed;       //  Blocks up to here are trimmed
    uint64_t deleted;       //  Blocks up to here are deleted
    watchdog_t *watchdog;   //  Watches the callbacks; may be null
} writer_options_t;

//  Starts the thread. Copies the options.
writer_t *writer_new (const writer_options_t *options);

//  Commits all appended blocks, unless a callback has failed or there is no space. Then
//  ends the thread and sets the pointer to null.
void writer_destroy (writer_t **self_p);

//  Sets the number of the last block in the store, after which the next block is appended.
//  Only called before the first append or trim.
void writer_cut (writer_t *self, uint64_t number);

//  Appends a block. Borrows its bytes until writer_durable reaches its number.
void writer_append (writer_t *self, uint64_t number, stint_bytes_t block);

//  Has the appended blocks committed at once. Returns when writer_durable has reached
//  `number`, a callback has failed, or a block waits for space.
void writer_await (writer_t *self, uint64_t number);

//  Marks blocks up to `number` as trimmed. This mark is written with the next block, or
//  alone when enough blocks are to be deleted or the writer stops.
void writer_trim (writer_t *self, uint64_t number);

//  Returns the last block committed.
uint64_t writer_durable (const writer_t *self);

//  Returns true while an appended block is not committed.
bool writer_busy (const writer_t *self);

//  Returns about how many bytes were appended but not committed.
uint64_t writer_waiting (const writer_t *self);

//  Returns true while a block waits because the engine has no space for it.
bool writer_stuck (const writer_t *self);

//  Sets whether trimmed blocks are deleted as soon as there is time.
void writer_hurry (writer_t *self, bool hurry);

//  Returns true while trimmed blocks are deleted as soon as there is time.
bool writer_hurries (const writer_t *self);

//  Returns true after a callback has failed. Earlier commits can still be read.
bool writer_failed (const writer_t *self);

//  Returns a descriptor that is readable when writer_durable, writer_stuck or writer_failed
//  has changed.
int writer_notify_fd (const writer_t *self);

//  Resets writer_notify_fd, so that it is no longer readable.
void writer_acknowledge (writer_t *self);

#endif
