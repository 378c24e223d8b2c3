//  producer: numbers of clients that push, and their last pushes, to detect repetitions
//  SPDX-License-Identifier: MPL-2.0
//
//  A producer is a client that pushes tasks. As with Kafka's idempotent producer (KIP-98),
//  a push is identified by the number of its producer and the sequence number of its first
//  task. So a repeated push gets the same answer as the first one. The memory for
//  recognizing repeated pushes does not grow with the number of pushes.

#ifndef BROKER_PRODUCER_H
#define BROKER_PRODUCER_H

#include "broker/core/journal/record.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_table.h"

typedef struct {
    uint64_t id;    //  Number that the client chose; 0 when the slot is free
    uint64_t next;  //  Sequence number of the producer's next task
    record_push_t recent [RECORD_RECENT];  //  Last pushes of the producer, the oldest first
    uint32_t recent_count;                 //  Number of entries in `recent`
    int64_t at;                            //  Time of the last push
    uint64_t gate;           //  Block of the last push; 0: from before a restart
    bool left;               //  The client has said goodbye since the last push
    stint_node_t idle_node;  //  Link in the list of all producers, by `at`
    journal_place_t kept;    //  Location of the producer's last full record
    stint_node_t kept_node;  //  Link in the list of all producers, by `kept`
} producer_t;

STINT_LIST_DEFINE (producer_kept, producer_t, kept_node);
STINT_LIST_DEFINE (producer_idle, producer_t, idle_node);
STINT_TABLE_DEFINE (producer_pool, producer_t, id, stint_index_mix);

typedef struct {
    producer_pool_t producers;  //  All producers, by slot
    producer_kept_t kept;       //  Producers by location of their record, oldest first
    producer_idle_t idle;  //  Active producers by the time of their last push, oldest first
    producer_idle_t left;  //  Producers whose client said goodbye, in the same order
    uint32_t brought;      //  Producer that was restored last from its full record
    uint64_t *pushers;     //  By session: number of the producer of its last push
} producers_t;

//  Reserves room for `capacity` producers and `sessions` sessions.
void producers_init (producers_t *self, uint32_t capacity, uint32_t sessions,
                     uint64_t salt);
void producers_clear (producers_t *self);

//  Returns the slot of the producer with a number, or 0.
uint32_t producers_find (const producers_t *self, uint64_t id);

//  Returns the slot of the producer with a number, and creates it if necessary; the table
//  must have room.
uint32_t producers_ensure (producers_t *self, uint64_t id);

//  Restores a producer from its full record, and creates it if necessary; the table must
//  have room. Returns its slot.
uint32_t producers_bring (producers_t *self, const record_kept_producer_t *record);

//  Writes the full state of a producer into a record.
void producers_describe (const producers_t *self, uint32_t slot,
                         record_kept_producer_t *record);

//  Deletes a producer.
void producers_remove (producers_t *self, uint32_t slot);

//  Adds a push to the last pushes of its producer.
void producers_push (producers_t *self, uint32_t slot, record_push_t push, int64_t at);

//  Returns the push with this sequence number if it is among the last pushes of the
//  producer, or null.
const record_push_t *producer_recent (const producer_t *self, uint64_t sequence);

#endif
