//  pools/state: the pools that start workers, with their last reports
//  SPDX-License-Identifier: MPL-2.0
//
//  Not durable: a pool repeats its report when it reconnects. The row of a lost pool stays
//  while it has launches that its successor must recall.

#ifndef POOLS_STATE_H
#define POOLS_STATE_H

#include "common/proto/stint_launch.h"
#include "common/proto/stint_stp.h"

#define POOLS_MAX 1024  //  Most pools; further ones scale by the numbers in heartbeats

typedef struct {
    uint32_t session;                     //  Session of the pool; 0: the pool is lost
    uint64_t worker;                      //  Number that the pool chose
    char name [STINT_GROUP_MAX + 1];      //  Name of the pool
    char group [STINT_GROUP_MAX + 1];     //  Name of its first group
    uint32_t pending;                     //  Requested and queued launches in the report
    int64_t failed_at;                    //  When its number of failures last changed
    stint_launch_report_t report;         //  Last report
    int64_t since [STINT_PLACES_MAX];     //  When each place entered its state
    uint64_t arrived [STINT_PLACES_MAX];  //  Last worker that registered in each place
    bool left [STINT_PLACES_MAX];         //  That worker has said BYE
} pool_row_t;

typedef struct {
    pool_row_t *rows [POOLS_MAX];  //  Pools in the order of their first reports
    uint32_t count;                //  Number of rows
    bool missed;  //  A worker from before the start has not reconnected in time
} pools_t;

void pools_clear (pools_t *self);

//  Returns the row of the pool that chose this number, or null.
pool_row_t *pools_find (const pools_t *self, uint64_t worker);

//  Adds an empty row, if necessary in place of the oldest lost pool. Returns null when the
//  table is full.
pool_row_t *pools_add (pools_t *self, uint64_t worker);

//  Notes that a worker has disconnected cleanly.
void pools_note_bye (pools_t *self, const char *name, uint64_t worker);

//  Notes that the session of a pool has ended.
void pools_lose (pools_t *self, pool_row_t *row);

//  Returns true if the pool is lost, and a launch may still be queued in this place, from
//  0.
bool pool_has_abandoned (const pool_row_t *self, uint32_t place);

#endif
