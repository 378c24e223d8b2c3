//  roster: the workers that a restarted broker waits for
//  SPDX-License-Identifier: MPL-2.0
//
//  When a task starts, its worker gets the task before the record of the start is durable.
//  So a crash of the broker may lose the records of the last starts, and these tasks look
//  as if no worker had ever got them. Therefore a restarted broker gives out no tasks until
//  every worker on the roster (the durable list of workers) has reconnected and reported
//  its tasks, or has had enough time to do so. The record that adds a worker to the roster
//  is durable before the worker gets its first task. So when all workers have reconnected,
//  no worker has a running task that none of them has reported.

#ifndef BROKER_ROSTER_H
#define BROKER_ROSTER_H

#include "broker/core/journal/record.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_table.h"

typedef struct {
    uint64_t id;             //  Number that the worker chose; 0 when the slot is free
    journal_place_t kept;    //  Location of the worker's record
    stint_node_t kept_node;  //  Link in the list of all workers, by `kept`
    uint32_t session;   //  Newest session of the worker, 0: none; `former` links older ones
    uint32_t sessions;  //  Number of sessions, including lost ones with unreturned tasks
    bool awaited;       //  The worker has not reconnected since the restart
    bool draining;      //  The worker was told to drain since the restart
} roster_entry_t;

STINT_LIST_DEFINE (roster_kept, roster_entry_t, kept_node);
STINT_TABLE_DEFINE (roster_pool, roster_entry_t, id, stint_index_mix);

typedef struct {
    roster_pool_t workers;  //  All workers, by slot
    roster_kept_t kept;     //  Workers by location of their record, oldest first
    uint32_t awaited;       //  Number of workers that have not reconnected
} roster_t;

//  Returns the slot of a worker on the roster, or 0.
uint32_t roster_find (const roster_t *self, uint64_t id);

//  Adds a worker to the roster (the durable list of workers), if necessary; the table must
//  have room. Returns its slot.
uint32_t roster_ensure (roster_t *self, uint64_t id);

//  Removes a worker from the roster.
void roster_remove (roster_t *self, uint32_t slot);

//  Begins to wait until all workers on the roster have reconnected, or stops waiting.
void roster_await (roster_t *self, bool awaited);

//  Notes that a worker has reconnected.
void roster_back (roster_t *self, uint32_t slot);

//  Writes a worker into a record.
void roster_describe (const roster_t *self, uint32_t slot, record_worker_t *record);

#endif
