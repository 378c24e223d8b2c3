//  record: the durable changes, and their format in the journal
//  SPDX-License-Identifier: MPL-2.0
//
//  A record stores what was decided, not why: a delay is stored as a point in time, a
//  random choice as its result. Each record is a msgpack array of its kind and the fields
//  in record_table.h. Missing elements at its end are read as zero. Two elements may come
//  before the kind:
//
//  - RECORD_DROPPED and a task that never exists. They wrap a record, such as those of the
//    history, that must not keep an older version from opening the store.
//  - 0 and a version after RECORD_LENIENT, if the record has a field, option or setting of
//    that version. No kind is 0, so no older version can overlook it.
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

#include "broker/core/journal/after.h"
#include "broker/core/journal/journal.h"
#include "broker/core/journal/record_settings.h"
#include "broker/core/journal/record_table.h"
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

//  The progress of a schedule, in the order of the journal. This list has no version gate,
//  so new values become fields of the records.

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
#define RECORD_FIELDS_MAX 1024    //  Most bytes of a record without its payload

//  The payload of one task, which may be in a RECORD_BODY before the record.

typedef struct {
    stint_bytes_t bytes;  //  The payload, unless it is `apart`
    bool apart;           //  The payload is in a RECORD_BODY
    stint_reader_t item;  //  Its stored form, for record_next
} record_payload_t;

typedef record_push_t record_pushes_t [RECORD_RECENT];
typedef uint64_t record_others_t [RECORD_STARTS];

//  The kinds: RECORD_GROUP and so on.

#define RECORD_NO_ROW(...)
#define RECORD_KIND(NAME, number, ...) RECORD_##NAME = number,

typedef enum {
    RECORD_TABLE (RECORD_KIND, RECORD_KIND, , , )
} record_kind_t;

//  The version of this broker, which is that of the last row: the others count 0 times.
#define RECORD_LAST(version, ...) *0 + version
#define RECORD_NEWEST (0 RECORD_VERSIONS (RECORD_LAST))

//  The first member of every record, `head`. Functions for all kinds take its address.

typedef struct {
    record_kind_t kind;
    stint_bytes_t whole;         //  All bytes of a record that was written or read
    uint64_t block;              //  Number of the block in which an applied record lies
    const uint8_t *block_start;  //  First byte of that block
} record_t;

//  The structs: record_group_t and so on. Their bytes are borrowed.

#define RECORD_TYPE(ENCODING, type, ...) typedef type record_as_##ENCODING;
#define RECORD_STRUCT(NAME, number, name, gate, meaning, ...)                              \
    typedef struct record_##NAME {                                                         \
        record_t head;                                                                     \
        __VA_ARGS__                                                                        \
    } record_##name##_t;
#define RECORD_FIELD(name, ENCODING, ...) record_as_##ENCODING name;
#define RECORD_NAMES(...) __VA_ARGS__
#define RECORD_EITHER(name, others, ENCODING, ...)                                         \
    union {                                                                                \
        record_as_##ENCODING name, RECORD_NAMES others;                                    \
    };
#define RECORD_MEMBER(type, name, ...) type name;

RECORD_ENCODINGS (RECORD_TYPE)
RECORD_TABLE (RECORD_STRUCT, RECORD_NO_ROW, RECORD_FIELD, RECORD_EITHER, RECORD_MEMBER)

//  Room for a record of any kind. `head.kind` selects the member: `group` and so on.

#define RECORD_ANY(NAME, number, name, ...) record_##name##_t name;

typedef union {
    record_t head;
    RECORD_TABLE (RECORD_ANY, RECORD_NO_ROW, , , )
} record_any_t;

//  RECORD (DROPPED, .id = 7) is a record_dropped_t whose other fields are zero.
#define RECORD(...) RECORD_OF (__VA_ARGS__, )
#define RECORD_OF(NAME, ...)                                                               \
    ((struct record_##NAME){.head.kind = RECORD_##NAME, __VA_ARGS__})

//  Returns the whole record for its head, which must be of this kind or of its variant.
#define RECORD_AS(NAME, head) ((const struct record_##NAME *) (head))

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

//  Reads the next record of a block. Returns 1, 0 at the end, -1 for a malformed record,
//  and RECORD_TOO_NEW for one that only a later version can read.
#define RECORD_TOO_NEW (-2)
int record_read (record_any_t *self, stint_reader_t *reader);

//  Returns an error message when a field has a value that its row does not allow, or null.
const char *record_check (const record_t *self);

//  Returns the name of a kind of records, or "?" when it is unknown.
const char *record_name (record_kind_t kind);

//  Returns the version that a broker needs for a record, if that is after RECORD_LENIENT;
//  otherwise 0.
uint64_t record_needs (const record_t *self);

//  Return the first version that knows all options or settings that are set.
uint64_t record_terms_version (const terms_t *terms);
uint64_t record_settings_version (const record_settings_t *settings);

//  Returns the version that a broker needs for the kinds whose gate refuses a command, or
//  0.
uint64_t record_command_needs (stp_command_t command, stint_bytes_t operation);

//  ---------------------------------------------------------------------------------
//  The rows of the table at run time

#define RECORD_ENCODING(ENCODING, ...) RECORD_IS_##ENCODING,

typedef enum {
    RECORD_ENCODINGS (RECORD_ENCODING)
} record_encoding_t;

typedef enum {
    RECORD_ALWAYS,
    RECORD_SUBJECT,
    RECORD_IF_SET,
    RECORD_ONLY_IN
} record_rule_t;

typedef struct {
    const char *name;            //  Null after the last field
    uint32_t offset;             //  Of the member in its struct
    record_encoding_t encoding;  //  Type and stored form
    record_rule_t rule;          //  When it is stored
    uint32_t since;              //  Version that added it; 0: that of its kind
} record_field_t;

//  Returns the fields of a kind in their stored order, or null when it is unknown.
const record_field_t *record_fields (uint64_t kind);

//  Like record_write, but always by these fields, and never by a hand-tuned writer.
void record_write_fields (record_t *self, const record_field_t *fields, journal_t *journal);

//  Clears the fields of a record that a broker of this version would refuse.
void record_clear_newer (record_t *self, const record_field_t *fields, uint64_t version);

#endif
