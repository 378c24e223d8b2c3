//  event: the table of events: what has happened to workers, groups and the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  An event has names instead of slots, because it outlives its group and its worker.
//  policy.h decides which events are recorded, folded and deleted.

#ifndef BROKER_EVENT_H
#define BROKER_EVENT_H

#include "broker/core/history/event_kind.h"
#include "broker/core/state/group_note.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_pool.h"

#define EVENTS_MAX 2000       //  Most events of a broker
#define EVENT_GROUPS_MAX 128  //  Most bytes of the names of an event's groups

//  How often an event has happened.

typedef struct {
    uint64_t count;  //  Number of times, the first one included
    uint64_t lost;   //  Attempts that were lost in all of them
    int64_t last;    //  Last time, by the wall clock
} event_sum_t;

typedef struct {
    uint64_t number;         //  Later events have higher numbers
    uint64_t series;         //  Hash that events share which may be folded: see policy.h
    event_kind_t kind;       //  What has happened
    int64_t at;              //  First time, by the wall clock
    event_sum_t stored;      //  Repetitions that the journal has
    event_sum_t sum;         //  All repetitions; not durable
    uint64_t worker;         //  Number of the worker; 0: none
    uint64_t task;           //  Number of the task; 0: none
    journal_place_t kept;    //  Location of the record
    stint_node_t kept_node;  //  Link in the list of all events, by `kept`
    char groups [EVENT_GROUPS_MAX + 1];  //  Names with blanks between them; "*": further
                                         //  groups; empty: the whole broker
    char name [STINT_GROUP_MAX + 1];     //  Name of the worker; may be empty
    char by [STINT_GROUP_MAX + 1];       //  User or key that has caused it; may be empty
    char text [GROUP_REASON_MAX + 1];    //  Sentence for people
} event_t;

STINT_LIST_DEFINE (event_kept, event_t, kept_node);
STINT_POOL_DEFINE (event_pool, event_t);

typedef struct {
    event_pool_t rows;  //  All events
    event_kept_t kept;  //  Events by location of their record, oldest first
    uint32_t *order;    //  Slots of all events, by their numbers
} events_t;

void events_init (events_t *self, uint32_t capacity);
void events_clear (events_t *self);

//  Returns the event at a place in the order of the numbers, from 0.

static inline event_t *
events_at (const events_t *self, uint32_t place)
{
    return &self->rows.pool [self->order [place]];
}

//  Returns how many events have a number below this one.
uint32_t events_below (const events_t *self, uint64_t number);

//  Returns the slot of the event with a number, or 0.
uint32_t events_find (const events_t *self, uint64_t number);

//  Returns an error message when a record cannot be an event, otherwise null.
const char *events_check (const record_event_t *record);

//  Adds or changes the event of a valid record; the table must have room. Returns its slot.
uint32_t events_set (events_t *self, const record_event_t *record);

void events_remove (events_t *self, uint32_t slot);

//  Writes an event with its stored repetitions into a record, which borrows the texts.
void events_describe (const events_t *self, uint32_t slot, record_event_t *record);

//  Returns the event that is missed least: of the kind with the most events, the oldest
//  event of the series with the most. The table must not be empty.
const event_t *events_commonest (const events_t *self);

#endif
