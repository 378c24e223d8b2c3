//  record_kind: the kinds of records
//  SPDX-License-Identifier: MPL-2.0
//
//  The numbers stand in the journal. record.c has one row for each kind, which names what
//  such a record stores.

#ifndef BROKER_RECORD_KIND_H
#define BROKER_RECORD_KIND_H

typedef enum {
    RECORD_GROUP = 1,       //  A group was created, or its settings changed
    RECORD_GROUP_GONE,      //  A group was removed
    RECORD_PUSHED,          //  Tasks were added by one push
    RECORD_STARTED,         //  Attempts began, with fences in a row
    RECORD_DONE,            //  An attempt succeeded, with this result
    RECORD_FAILED,          //  An attempt failed; the task waits again, or is dead
    RECORD_RETURNED,        //  An attempt was returned unstarted
    RECORD_CANCELLED,       //  A task was cancelled
    RECORD_COLLECTED,       //  Outcomes of a batch up to a cursor were collected
    RECORD_DROPPED,         //  An ended task was deleted
    RECORD_BATCH,           //  A batch was opened
    RECORD_BATCH_GONE,      //  A batch was deleted
    RECORD_PRODUCER_GONE,   //  A producer was deleted
    RECORD_WORKER,          //  A worker connected
    RECORD_WORKER_GONE,     //  A worker left
    RECORD_KEPT_TASK,       //  A full task, copied forward
    RECORD_KEPT_BATCH,      //  A full batch, copied forward
    RECORD_KEPT_PRODUCER,   //  A full producer, copied forward
    RECORD_CLOSED,          //  The broker shut down cleanly
    RECORD_RETRIED,         //  A dead or cancelled task was retried
    RECORD_RATE,            //  Levels of the token buckets of a group and of a key
    RECORD_TIMETABLE,       //  A full schedule, new, changed or copied forward
    RECORD_TIMETABLE_GONE,  //  A schedule was removed
    RECORD_TIMETABLE_RUN,   //  A schedule has pushed its task
    RECORD_UNIQUE,          //  A unique key stays reserved after the end of its task
    RECORD_UNIQUE_GONE,     //  A unique key is no longer reserved
    RECORD_BATCH_ENDED,     //  All tasks of a batch ended, which releases its dependents
    RECORD_LOCK,            //  A lock was acquired, or its holder was lost
    RECORD_LOCK_GONE,       //  A holder no longer has its lock
    RECORD_LOCK_VALUE,      //  The holder of a lock has written its value
    RECORD_BODY,            //  The payload of a task whose record follows
    RECORD_CLOCK,           //  Readings of the machine's clocks: see own_clock.h
    RECORD_MEMBERS,         //  Change of the brokers of a cluster: see replica.h
    RECORD_BODY_META,       //  As RECORD_BODY, for a task with metadata: see apply_body.h
    RECORD_TIMETABLE_META,  //  As RECORD_TIMETABLE, when its tasks have metadata
    RECORD_BATCH_ALIAS,     //  As RECORD_KEPT_BATCH, for a batch with an alias, its `id`
    RECORD_ACCESS,          //  A key that all brokers of a cluster accept: see access.h
    RECORD_STEP,         //  The program of a task has recorded something: see steps/state.h
    RECORD_STEPS_GONE,   //  Steps of a task were deleted
    RECORD_WAITING,      //  Steps of a task wait, and it is started again at this time
    RECORD_EVENT,        //  A full event, which may replace another one: see event.h
    RECORD_MARK,         //  A mark was set, or removed: see mark.h
    RECORD_PERIOD,       //  How many tasks ended in a period: see period.h
    RECORD_MANY_NEEDS,   //  Never written; marks the versions that hold NEEDS_MAX needs
    RECORD_RECAPS_GONE,  //  The recaps up to a time were evicted: see steps/recap.h
    RECORD_DESCRIPTION,  //  The description of a group was written, or removed
    RECORD_TOKEN,        //  The token of a push is reserved: see token.h
    RECORD_LEASE,        //  A timed lease began, or was renewed or copied forward
    RECORD_FOLLOW,       //  Never written; marks the versions that read TERMS_FOLLOW
    RECORD_JUMP          //  All numbers jumped ahead: see policy/jump.h
} record_kind_t;
#define RECORD_NEWEST RECORD_JUMP  //  Last kind that this version can read

//  Returns the name of a kind of records, or "?" when it is unknown.
const char *record_name (record_kind_t kind);

#endif
