//  sim_cluster: a simulated cluster of brokers, with their disks, network and clocks
//  SPDX-License-Identifier: MPL-2.0
//
//  Each simulated broker runs the replication code of stint-broker (broker/cluster). All
//  faults are derived from one seed: messages are delayed, lost, repeated and reordered;
//  brokers are killed, suspended, and lose their disks. The simulator checks that all
//  brokers have committed the same blocks.

#ifndef SIM_CLUSTER_H
#define SIM_CLUSTER_H

#include "broker/cluster/raft/replica.h"
#include "tests/sim/sim_run.h"

#define NODES 5           //  Most brokers in a cluster
#define NODE_BLOCKS 4096  //  Most blocks on a broker's disk; a power of two
#define PARCELS 512       //  Most messages in transit
#define PARCEL_BLOCKS 8   //  Most blocks in a message
#define BLOCK_ROOM 1024   //  Most bytes in a block

typedef struct {
    uint8_t data [BLOCK_ROOM];
    uint32_t size;
} node_block_t;

typedef struct sim_cluster sim_cluster_t;

typedef struct {
    sim_cluster_t *cluster;   //  Cluster of the broker
    replica_t *replica;       //  Code under test; null while the broker is down
    char address [16];        //  Address of the broker; a new disk does not change it
    hard_state_t hard_state;  //  Vote, term and identity, as stored on the disk
    node_block_t *blocks;     //  Blocks on the disk, by number modulo NODE_BLOCKS
    uint64_t appended;        //  Last block given to the disk
    uint64_t durable;         //  Last block that survives a crash
    uint64_t committing;      //  Last block of the current write; 0: no write
    uint64_t trimmed;         //  Last deleted block
    uint64_t compared;        //  Last committed block that was compared
    int64_t disk_at;          //  End of the current write
    int64_t start_at;         //  Next start of the broker
    int64_t kill_at;          //  Next kill of the broker
    int64_t still_until;      //  End of the broker's suspension
    int64_t cut_until;        //  End of the broker's isolation from the network
    int64_t offset;           //  Broker's clock minus the simulated time, in ms
    uint64_t offered;         //  Last block that the broker appended as leader
    uint64_t led;             //  Term in which the broker leads; 0: it does not lead
    bool rotten;              //  Disk is damaged; the next start uses an empty one
    uint64_t records;         //  Newest kind of record that the broker's version can read
    bool unwanted;            //  An operator wants the broker to be no member
    uint64_t leaving;         //  Store that a leader has begun to remove; 0: none
    uint64_t removed;         //  Store that was removed last; 0: none
    bool timed;               //  The broker knows what the leader's core shows
    int64_t late;             //  Simulated time minus that time, in ms
    bool full;                //  Disk completes no write any more
    hard_state_t earlier;     //  A hard state that the disk had before
    bool rolled_back;         //  The whole disk was replaced by an older copy
    uint64_t heard;           //  Messages received from the latest leader
    uint32_t deaf;            //  A bit for each node whose messages never arrive here
} node_t;

typedef struct {
    int64_t at;      //  Time of arrival; CORE_NEVER: the entry is free
    uint32_t from;   //  Index of the sending node
    uint32_t to;     //  Index of the receiving node
    uint32_t size;   //  Size of the header in bytes
    uint32_t count;  //  Number of blocks
    uint8_t header [1024];
    node_block_t blocks [PARCEL_BLOCKS];
} parcel_t;

struct sim_cluster {
    sim_t *sim;           //  Counters, random numbers, and reports of broken promises
    uint32_t node_count;  //  Number of brokers
    int64_t now;          //  Simulated time in microseconds
    node_t nodes [NODES];
    parcel_t parcels [PARCELS];
    uint32_t parcel_high;         //  Number of entries that may be in use
    uint64_t sums [NODE_BLOCKS];  //  Checksums of committed blocks, by number
    uint64_t known;               //  Last committed block
    uint64_t leaders;             //  Highest term that had a leader
    uint32_t leader;              //  Index of the leader in that term
    uint64_t ids;                 //  Identity of the last created disk
    uint32_t latency_us;          //  Mean delay of a message
    uint32_t commit_us;           //  Mean duration of a write
    uint32_t losses;              //  Lost messages per thousand
    int64_t act_at;               //  Next action of a broker, such as a new block
    int64_t fault_at;             //  Next fault
    bool calm;                    //  No more faults are injected
};

//  Lets the next event happen.
void sim_cluster_step (sim_cluster_t *self);

//  Runs until all brokers vote and have all blocks, which must take less than a minute.
void sim_cluster_heal (sim_cluster_t *self);

//  Damages the blocks or the hard state of a broker that is down (sim_cluster_loss.c).
void sim_cluster_damage (node_t *node);

//  Simulates one cluster derived from the seed, and reports the first broken promise.
void sim_cluster_live (sim_t *sim, uint64_t seed);

//  The functions that the replication code calls for its disk and network
//  (sim_cluster_world.c). Their first argument is the simulated broker, a node_t.
extern const replica_io_t sim_cluster_world;

static inline node_block_t *
sim_cluster_block (const node_t *node, uint64_t number)
{
    return &node->blocks [number & (NODE_BLOCKS - 1)];
}

static inline int64_t
sim_cluster_clock (const node_t *node)
{
    return node->cluster->now / 1000 + node->offset;
}

//  Appends a block to the journal of a leader: one with this change of the members, or, if
//  `change` is null, with random records.
void sim_cluster_offer (node_t *node, const members_t *change);

//  Makes the next change of the members, if there is one to make (sim_cluster_change.c).
//  Sometimes an operator wants to remove a broker, or to have it back.
void sim_cluster_change (node_t *leader);

//  Completes the current disk write of a simulated broker, and begins its next write.
void sim_cluster_write_ends (node_t *node);

//  Kills a simulated broker. Of the blocks that were not yet durable, a random number
//  remain on its disk.
void sim_cluster_kill (node_t *node);

#endif
