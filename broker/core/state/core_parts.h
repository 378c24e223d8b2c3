//  core_parts: small parts of the core's state
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_CORE_PARTS_H
#define BROKER_CORE_PARTS_H

#include "broker/core/journal/journal.h"
#include "broker/core/state/histogram.h"
#include "common/os/stint_clock.h"
#include "common/proto/stint_metrics.h"
#include "common/proto/stint_wire.h"

//  Counters of the core since its start, for logs and tests.

#define TOTALS_METRIC(member, ...) uint64_t member;

typedef struct {
    uint64_t tasks;      //  Tasks that the broker has
    uint64_t sessions;   //  Connected peers
    uint64_t workers;    //  Connected workers
    uint64_t running;    //  Tasks at workers
    uint64_t orphans;    //  Running tasks whose worker has not reconnected since a restart
    uint64_t awaited;    //  Workers that have not reconnected since a restart
    uint64_t adopted;    //  Attempts that continued over a restart of the broker
    uint64_t lost;       //  Attempts lost with their worker
    uint64_t forgotten;  //  Dead tasks deleted because their group had too many

    METRICS_OF_BROKER (TOTALS_METRIC)
} totals_t;

//  Readings of the machine's clocks in the last record of the journal that has any.

typedef struct {
    stint_clocks_t clocks;  //  Readings; all zeros: none, as in older versions
    int64_t at;             //  The core's time when the readings were taken
    journal_place_t kept;   //  Location of the readings' record
} clocks_known_t;

//  State of the store's disk, as the shell has last reported it to the core (see
//  disk_reserve.h).

typedef struct {
    bool known;           //  The shell has reported the free space
    bool full;            //  The free space is below the reserve, or a result does not fit
    bool dropped;         //  Tasks were dropped since the disk became full
    bool recalling;       //  Workers were just asked for their deferred results
    uint64_t deferred;    //  Bytes of the smallest deferred result; 0: none
    int64_t recall_at;    //  When to check again whether deferred results fit
    bool missing;         //  The store was deleted or moved
    uint64_t room;        //  Free bytes at the last report
    uint64_t waiting;     //  Bytes on their way to the disk at the last report
    uint64_t taken;       //  Bytes that the store takes on the disk
    uint64_t left;        //  Free bytes of its file system
    uint64_t stalled_ms;  //  How long the disk has not responded; 0: it responds
    histogram_t commits;  //  How long commits of the engine took
} disk_space_t;

//  Separates a restored store from the one that its backup was taken from. After a
//  backup was taken, the broker gives out further numbers: of tasks and batches, of
//  attempts (fences) and of locks (tokens). A store that is restored from that backup does
//  not know them. It begins a new life: all numbers of the new life are higher than any
//  that the old life can have given out, and nothing that belongs to an attempt or a lock
//  of the old life is accepted.

//  Reads the next part of a running backup. Writes the answer, a packed map, and returns
//  null; or returns an error message.
typedef const char *(life_copy_fn) (void *argument, int64_t now,
                                    const stint_message_t *message, stint_writer_t *answer);

typedef struct {
    uint64_t fence;      //  Lower fences belong to an earlier life; 0: there was none
    life_copy_fn *copy;  //  Answers BACKUP; null: there is no store
    void *argument;      //  First argument of `copy`
} life_t;

//  The payload of a task whose record follows: see apply_body.h.

typedef struct {
    uint64_t id;            //  Number of the task
    journal_place_t place;  //  Location of the payload
    uint32_t sum;           //  Checksum of the payload
    uint32_t meta;          //  Bytes of metadata behind the payload, which `place` covers
} body_t;

typedef struct {
    body_t *list;    //  Sorted by task; null until the first one
    uint32_t count;  //  Number of entries in `list`
    bool taken;  //  The record of these tasks was applied: the next entry begins a new list
    bool missing;  //  The record of a task was found without its payload
} bodies_t;

#endif
