//  record: the durable changes, and their format in the journal
//  SPDX-License-Identifier: MPL-2.0
//
//  A record stores what was decided, not why: a delay is stored as a point in time, a
//  random choice as its result. Each record is a msgpack array that begins with its kind.
//  Missing elements at its end are read as zero, so that new versions can add some.
//
//  The records of the history must not keep an older version from opening a store. So they
//  are written as further elements of a RECORD_DROPPED of a task that never exists.
//
//  A record about a task or other item that does not exist has no effect: the full item may
//  follow in a KEPT record, because the block of its push was copied forward and trimmed.
//  Only DONE and CANCELLED create a missing task again, because the end of a task releases
//  its payload, and so the block of its push. The end and the retry of a task always change
//  the counts of its batch.

#ifndef JOURNAL_RECORD_H
#define JOURNAL_RECORD_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "broker/core/journal/after.h"
#include "broker/core/journal/journal.h"
#include "broker/core/journal/record_kind.h"
#include "broker/core/journal/record_settings.h"
#include "broker/core/journal/terms.h"
#include "common/proto/stint_wire.h"

//  ---------------------------------------------------------------------------------
//  A push, as records and the core store it

#define RECORD_RECENT 8  //  Pushes that are remembered for each producer

//  One of the last pushes of a client, which is recognized when the client repeats it.

typedef struct {
    uint64_t sequence;  //  Sequence number of the push's first task
    uint64_t id;        //  Number of the push's first task
    uint32_t count;     //  Tasks of the push; 0: a unique key led to an existing task, `id`
} record_push_t;

//  Returns how many sequence numbers a push has used.
static inline uint32_t
record_push_span (const record_push_t *self)
{
    return self->count > 0 ? self->count : 1;
}

//  A task of a push, parsed but not written yet.
typedef struct {
    stint_bytes_t body;   //  Payload; borrowed from the message
    uint64_t delay;       //  Delay of the task in milliseconds
    bool own;             //  The task has terms besides those of the push
    terms_t terms;        //  Terms of the push, overridden by those of the task
    after_ask_t ask;      //  Dependencies of the task, as in the message
    stint_bytes_t after;  //  Dependencies of the task, as in the journal: see after.h;
                          //  empty: none
    stint_bytes_t meta;   //  Metadata of the task; borrowed; empty: none
    stint_bytes_t steps;  //  Imported steps: see steps/policy_import.h; empty: none
} record_task_t;

//  ---------------------------------------------------------------------------------
//  The progress of a schedule, as its records store it

//  How a schedule treats missed runs.

typedef enum {
    RECORD_MISSED_SKIP,  //  Push no task for missed runs
    RECORD_MISSED_ONCE,  //  Push one task for all missed runs
    RECORD_MISSED_ALL,   //  Push a task for each missed run
    RECORD_MISSED_WAYS
} record_missed_t;

//  The progress of a schedule, in the order of the journal.

#define RECORD_SCHEDULE 9

typedef union {
    struct {
        uint64_t missed;  //  Treatment of missed runs, a record_missed_t
        uint64_t paused;  //  1: the schedule is paused
        uint64_t from;    //  Runs up to this time are done
        uint64_t ran;     //  Time of the last run that pushed a task; 0: none
        uint64_t task;    //  Number of that task
        uint64_t runs;    //  Runs that pushed a task
        uint64_t passed;  //  Missed runs that pushed no task
        uint64_t cut;     //  Times that more runs were missed than are counted
        uint64_t shown;   //  Wall clock at `from`; 0: equal to `from`
    };
    uint64_t list [RECORD_SCHEDULE];  //  All members, in order
} record_schedule_t;

//  ---------------------------------------------------------------------------------
//  Records

#define RECORD_SUM_AT 32  //  First bit of the checksum in the number of a place in a batch
#define RECORD_APART 64   //  Least bytes of a payload that is worth a RECORD_BODY
#define RECORD_NO_TASK INT64_MAX  //  A number that no task ever has
#define RECORD_STARTS 16          //  Most attempts that one record begins

//  One record. The table of layouts in record.c shows which members each kind uses.
typedef struct {
    record_kind_t kind;
    uint64_t id;       //  Number of a task, of the first task, of a worker or client
    uint64_t fence;    //  Fence of the (first) attempt; token of a lock; life of a CLOCK;
                       //  version of a description
    uint64_t further;  //  Further tasks in a row; RECORD_CLOSED: doubted_id of state.h;
                       //  RECORD_STEP: number of the message that the step has taken
    uint64_t other_count;  //  RECORD_STARTED: number of entries in `others`
    uint64_t producer;     //  Number of the producer that pushed; ticket of a lease
    uint64_t sequence;     //  Sequence number of the first task of a push; RECORD_STEP:
                           //  member `use` of steps/state.h
    uint64_t batch;        //  Number of the batch; 0: none
    uint64_t group;        //  Number of the group
    uint64_t number;     //  Place in the batch, and the payload's checksum from bit 32 on;
                         //  of a push: the first place, and 1 for checksums; of a token:
                         //  the checksum of its request
    uint64_t position;   //  Place among the ended tasks of the batch, or the cursor;
                         //  RECORD_STEP: checksum of the payloads of children;
                         //  RECORD_KEPT_TASK of an unfinished task: 1 when it has
                         //  failures, but its last attempt is none of them
    uint64_t state;      //  A stint_state_t; of a batch: its flags; of a step: its kind
    uint64_t attempts;   //  Attempts begun
    uint64_t failures;   //  Attempts that count as failures of the task
    uint64_t lost;       //  Attempts that were lost with their worker
    uint64_t blame;      //  Suspicion that the task kills workers: see quarantine.h
    uint64_t pushed;     //  Tasks pushed to a batch or group
    uint64_t done;       //  Tasks that succeeded
    uint64_t dead;       //  Tasks that are dead
    uint64_t cancelled;  //  Tasks that were cancelled
    uint64_t again;      //  Ended tasks that were retried
    uint64_t level;      //  Level of the group's token bucket: see rate.h
    uint64_t key_level;  //  Level of the key's token bucket
    uint64_t most;       //  Most holders of a lock
    uint64_t delay;      //  Milliseconds that a lost holder keeps its place; of a lease
    uint64_t task;       //  Task that a lock is held for, 0: none
    uint64_t attempt;    //  Fence of that task's attempt
    uint64_t keep;       //  Milliseconds from the end of a task to `until`
    int64_t at;          //  When the change happened
    int64_t until;       //  End of a delay; opening of a batch; when `level` was measured
    stint_bytes_t name;  //  Name of a group, batch, worker, schedule, lock; unique key
    int64_t stopped;     //  When a batch was paused; 0: it is not paused
    stint_bytes_t payload;  //  Payload; value of a lock; reason for a batch's pause;
                            //  description of a group
    stint_bytes_t result;   //  Result or last failure; reason for a group's pause; labels
                            //  of a batch; line of a schedule
    stint_bytes_t after;    //  Dependencies of a task: see after.h
    stint_bytes_t owner;    //  Key that opened a batch, pushed a task or reserved a key;
                            //  empty: none
    stint_bytes_t unique;   //  RECORD_DONE: unique key of the task; empty: none
    stint_bytes_t recap;    //  What a done task has done: see steps/recap.h; empty: none
    stint_reader_t items;   //  RECORD_PUSHED: payloads, or [payload, delay, terms, after]
    bool apart;             //  Each payload is in its own RECORD_BODY, and nil here
    uint32_t item_count;    //  Number of items; 0: a unique key led to an existing task
    uint64_t recent_count;  //  Number of entries in `recent`
    record_settings_t settings;  //  Settings of a group
    stint_bytes_t by;    //  User or client that made the change; RECORD_RATE: the key;
                         //  RECORD_STEP: awaited message, or unique key of a message
    stint_bytes_t past;  //  Failed attempts of a task: see task_past.h
    stint_bytes_t meta;  //  Metadata of a task, or of a push's tasks without their own
    stint_bytes_t zone;  //  Time zone of a schedule, as it was set
    stint_bytes_t rule;  //  Meaning of a zone's name: see stint_zone.h
    record_schedule_t schedule;            //  Progress of a schedule
    record_push_t recent [RECORD_RECENT];  //  Last pushes of a producer
    uint64_t others [RECORD_STARTS];       //  RECORD_STARTED: numbers of further tasks
    terms_t terms;         //  Terms of a task, or of a push's tasks without their own
    after_ask_t ask;       //  Dependencies of all tasks of a push
    record_task_t *tasks;  //  Tasks of a push to be written, item_count of them; or null
    stint_bytes_t list;    //  Tasks of a push as bytes, if the journal has the same bytes
    const char *fault;     //  Error message when a task of the push is invalid
    stint_bytes_t whole;   //  All bytes of a record that was written or read
    uint64_t block;        //  Number of the block in which a record that is applied lies
    const uint8_t *block_start;  //  First byte of that block
} record_t;

#define RECORD_FIELDS_MAX 1024  //  Most bytes of a record without its payload

//  Clears the members of a record about a task, but not those that only other kinds use.
static inline void
record_clear (record_t *self, record_kind_t kind)
{
    memset (self, 0, offsetof (record_t, recent_count));
    self->kind = kind;
}

//  Returns the location in the journal of some bytes of a record that is applied.
static inline journal_place_t
record_place (const record_t *self, stint_bytes_t bytes)
{
    return (journal_place_t){self->block, (uint32_t) (bytes.data - self->block_start),
                             (uint32_t) bytes.size};
}

//  Writes a record into the journal. Its bytes and items then point into the journal.
void record_write (record_t *self, journal_t *journal);

//  Makes room in the open block for a record and `more` bytes, so that a crash loses the
//  record and those that follow it together.
void record_reserve (const record_t *self, journal_t *journal, size_t more);

//  Reads the next record of a block. Returns 1, 0 at the end, -1 for a malformed record.
int record_read (record_t *self, stint_reader_t *reader);

//  Returns false when a record about a task, batch or other item does not name it.
bool record_has_subject (const record_t *self);

#endif
