//  cluster_fixture: three brokers of a cluster in one process, which lead in turn
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLUSTER_FIXTURE_H
#define CLUSTER_FIXTURE_H

#include "broker/cluster/cluster_inside.h"

#define TRIO 3           //  Brokers
#define TRIO_WRITTEN 40  //  Blocks that each leader writes

//  A broker. The fixture does the part of broker.c: it passes the blocks of the core to the
//  engine, and tells both what is durable and what may be trimmed.

typedef struct {
    cluster_t *cluster;   //  Its place in the cluster
    core_t *core;         //  While it leads, otherwise null
    store_t *store;       //  Its engine
    stint_clock_t clock;  //  Of the core
    bool replaced;        //  It was the leader, and has no new core yet
    char folder [96];     //  Store
} trio_broker_t;

typedef struct {
    trio_broker_t brokers [TRIO];
    char folder [64];             //  Of all stores and sockets
    char list [512];              //  Addresses that brokers are opened with
    state_limits_t limits;        //  Of all cores
    const trio_broker_t *paused;  //  Broker that does nothing; null: none
} trio_t;

extern trio_t trio;

//  Before and after each test: starts all brokers, and removes everything.
void trio_begin (void);
void trio_end (void);

//  Starts a broker with trio.list.
void trio_open (trio_broker_t *self, uint64_t seed);

//  Ends the part of a leader that serves clients.
void trio_stop_serving (trio_broker_t *self);

//  Passes blocks from the core to the engine, as s_commit of broker.c does.
void trio_commit (trio_broker_t *self);

//  Lets all brokers do what is due.
void trio_step (void);

//  Waits until a broker may serve, and lets it do so. Returns that broker.
trio_broker_t *trio_await_leader (void);

//  Returns a follower, and waits until all brokers vote.
trio_broker_t *trio_await_votes (const trio_broker_t *leader);

//  Returns the last block that a broker knows to be committed.
uint64_t trio_committed (const trio_broker_t *self);

//  Writes blocks, and waits until all brokers that are not paused have them. Each block
//  replaces the settings of a group, so that the blocks before it can be trimmed.
//  trio_write_all only waits.
void trio_write (trio_broker_t *self, uint64_t first);
void trio_write_all (trio_broker_t *self);

//  Checks that a leader has the settings that were written last.
void trio_check (const trio_broker_t *self, uint64_t value);

//  Makes another broker lead, and returns it.
trio_broker_t *trio_replace (trio_broker_t *self);

//  Returns the address that a broker has on its list.
const char *trio_address (const trio_broker_t *self);

#endif
