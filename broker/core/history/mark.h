//  mark: what people have said about alerts and groups, and which alerts have begun
//  SPDX-License-Identifier: MPL-2.0
//
//  A mark is identified by its kind, its alert and its group. The broker only stores marks:
//  clients decide what they silence. The table is small, and is searched row by row.

#ifndef BROKER_MARK_H
#define BROKER_MARK_H

#include "broker/core/state/group_note.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_pool.h"

#define MARKS_MAX 200                             //  Most marks of one kind
#define MARK_ALERT_MAX 128                        //  Most bytes of the key of an alert
#define MARK_WORDS "seen|note|maintenance|alert"  //  Names of the kinds, in their order

typedef enum {
    MARK_SEEN,         //  A person has seen an alert
    MARK_NOTE,         //  A text about a group, or about the broker
    MARK_MAINTENANCE,  //  A time in which alerts are expected
    MARK_ALERT,        //  An alert has begun, and has not ended
    MARK_KINDS
} mark_kind_t;

typedef struct {
    mark_kind_t kind;                  //  What the mark says
    int64_t from;                      //  Its beginning, by the wall clock
    int64_t until;                     //  Its end, by the wall clock; 0: the slot is free
    journal_place_t kept;              //  Location of the record
    stint_node_t kept_node;            //  Link in the list of all marks, by `kept`
    char alert [MARK_ALERT_MAX + 1];   //  Key of the alert; may be empty
    char group [STINT_GROUP_MAX + 1];  //  Name of the group; empty: the whole broker
    char by [STINT_GROUP_MAX + 1];     //  User or key that has set it; may be empty
    char text [GROUP_REASON_MAX + 1];  //  Text for people; may be empty
} mark_t;

STINT_LIST_DEFINE (mark_kept, mark_t, kept_node);
STINT_POOL_DEFINE (mark_pool, mark_t);

typedef struct {
    mark_pool_t rows;              //  All marks
    mark_kept_t kept;              //  Marks by location of their record, oldest first
    uint32_t counts [MARK_KINDS];  //  Number of marks of each kind
} marks_t;

//  Returns the slot of the mark that a record names, or 0.
uint32_t marks_find (const marks_t *self, const record_mark_t *record);

//  Returns true when the kind and the texts of a record are those of a mark.
bool marks_valid (const record_mark_t *record);

//  Adds or changes the mark of a valid record; the table must have room. Returns its slot.
uint32_t marks_set (marks_t *self, const record_mark_t *record);

void marks_remove (marks_t *self, uint32_t slot);

//  Writes a mark into a record, which borrows its texts.
void marks_describe (const marks_t *self, uint32_t slot, record_mark_t *record);

#endif
