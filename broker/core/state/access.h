//  access: the keys that all brokers of a cluster accept, and the public halves of others
//  SPDX-License-Identifier: MPL-2.0
//
//  Each broker of a cluster has the keys as files in a folder of its machine
//  (auth_share.h). This table, which the journal restores, says which files are right. A
//  public half that is no longer valid stays in the table as revoked: a broker that was off
//  may return with an old file, which must not make the key valid again.
//
//  The table is small, so searches go through all rows.

#ifndef BROKER_ACCESS_H
#define BROKER_ACCESS_H

#include "broker/core/journal/record.h"
#include "broker/core/state/right.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_pool.h"

#define ACCESS_MAX 8192                      //  Most keys and revoked halves together
#define ACCESS_HALF 32                       //  Bytes of a public half
#define ACCESS_TEXT_MAX (8 << 10)            //  Most bytes of a key's file
#define ACCESS_TIME_MAX ((int64_t) 1 << 60)  //  Latest time of a change

//  The change that a RECORD_ACCESS makes: its `state`.

typedef enum {
    ACCESS_VALID,      //  The key with this name has these halves and this file
    ACCESS_REVOKED,    //  The half is revoked, and with it the key whose current half it is
    ACCESS_FORGOTTEN,  //  The half is neither valid nor revoked any more
    ACCESS_STATES
} access_state_t;

typedef struct {
    char name [RIGHT_NAME_MAX + 1];   //  Name of the key; empty: the slot is free
    uint8_t halves [2][ACCESS_HALF];  //  Its current public half, and the former one or 0
    bool revoked;            //  The current half, which is the only one, is revoked
    int64_t changed;         //  When the file was changed: access_time
    uint64_t revision;       //  Number of the change
    uint8_t *text;           //  File of a valid key
    uint32_t size;           //  Bytes of the file
    journal_place_t kept;    //  Location of the row's record
    stint_node_t kept_node;  //  Link in the list of all rows, by `kept`
} access_row_t;

STINT_LIST_DEFINE (access_kept, access_row_t, kept_node);
STINT_POOL_DEFINE (access_pool, access_row_t);

typedef struct {
    access_pool_t rows;  //  Keys and revoked halves, by slot
    access_kept_t kept;  //  The same by location of their record, oldest first
    uint64_t revision;   //  Number of the last change
} access_t;

//  How the file of a key compares with the table.

typedef enum {
    ACCESS_SAME,    //  The table has it so
    ACCESS_NEWER,   //  The table lacks the key, or has an older file of it
    ACCESS_OLDER,   //  The table has a newer file of the key
    ACCESS_REFUSED  //  The current half of the file is revoked
} access_verdict_t;

//  An access_t of zeros is an empty table.
void access_clear (access_t *self);

//  Returns the slot of the valid key with a name, or 0.
uint32_t access_named (const access_t *self, stint_bytes_t name);

//  Returns the slot of the key whose current half this is, or of the revoked half; or 0.
uint32_t access_find (const access_t *self, const uint8_t *half, bool revoked);

//  Returns the slot of the revoked half that was changed first, or 0.
uint32_t access_oldest (const access_t *self);

//  Compares a record with the table. The record is valid: see access_check.
access_verdict_t access_judge (const access_t *self, const record_access_t *record);

//  Returns the time of a change that a machine makes at a time of its own clock. `before`
//  is the time of the state that it changes, or 0. The change is later than that state,
//  also if another machine made it whose clock is ahead.
int64_t access_time (int64_t clock, int64_t before);

//  Returns true when a valid key has lost its file on a machine because this half of it was
//  revoked there. Otherwise the machine only lacks the file.
bool access_withdrawn (const access_t *self, uint32_t slot, const uint8_t *half);

//  Returns null, or an error message for a record that no broker writes.
const char *access_check (const record_access_t *record);

//  Applies a record, for which there is room. Returns the slot of the row that the record
//  describes, or 0. The caller removes the row of a forgotten half.
uint32_t access_set (access_t *self, const record_access_t *record);
void access_remove (access_t *self, uint32_t slot);

//  Writes a row into a record, which borrows its texts until the row changes.
void access_describe (const access_t *self, uint32_t slot, record_access_t *record);

#endif
