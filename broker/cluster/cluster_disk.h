//  cluster_disk: the blocks and the hard state of a replica, in a store
//  SPDX-License-Identifier: MPL-2.0
//
//  The store has the same blocks as that of a single broker, so a single broker can become
//  the first member of a cluster. Blocks that are being written stay in memory: copies of
//  those that the leader has sent, and the own ones of the leader, which its journal lends.

#ifndef BROKER_CLUSTER_DISK_H
#define BROKER_CLUSTER_DISK_H

#include "broker/cluster/hard_state_file.h"
#include "broker/store/store.h"

//  A block in memory.
typedef struct {
    uint8_t *copy;       //  Own copy; null for a block that is lent
    stint_bytes_t data;  //  Its bytes
} cluster_disk_block_t;

//  Others read the members, and change them only with the functions below.
typedef struct {
    store_options_t options;       //  Of the store
    const store_engine_t *engine;  //  Engine of the store
    store_t *store;           //  The open store, which _save and _cut replace; null: none
    hard_state_t hard_state;  //  As it was saved last
    former_t left;            //  Blocks that it has of a cluster that it has left
    cluster_disk_block_t *shelf;  //  Blocks in memory, a ring by number
    uint64_t room;                //  Entries of the ring, a power of two
    uint64_t first;               //  First block in memory
    uint64_t behind;              //  Behind the last block in memory
    uint64_t copied;              //  Bytes of the own copies in memory
    uint64_t appended;            //  Bytes of all blocks that were appended
    uint64_t last;                //  Last block that was appended
    journal_header_t newest;      //  Cache of cluster_disk_newest
    uint64_t lent;                //  Last block that was lent
    uint64_t trimmed;             //  Last block that was trimmed
    uint64_t oldest;              //  First block of a store that belonged to no cluster
    uint64_t openings;            //  How often the store was opened
    uint64_t fresh;               //  Number for a broker that begins anew
    uint64_t lost;                //  Cluster whose blocks were given up; 0: none
    bool shared;                  //  That cluster had other members, as far as is known
    int journal;              //  Descriptor of data.mdb, to notice its removal; -1: none
    int lock;                 //  Keeps other processes from these blocks; -1: not open
    store_erasure_t erasure;  //  Last result of cluster_disk_erase
    char fault [512];         //  Damage that was found last
} cluster_disk_t;

//  Opens the store and reads the hard state, or makes one for a broker without a cluster,
//  whose number is `id`. Gives up the blocks of a member if the store or the hard state is
//  damaged or missing: see cluster_disk_give_up. Returns null with one line in `error` and
//  an exit code.
cluster_disk_t *cluster_disk_new (const store_options_t *options, uint64_t id, char *error,
                                  size_t error_size, int *code);

//  Closes the store, and sets the caller's pointer to null.
void cluster_disk_destroy (cluster_disk_t **self_p);

//  Gives up the blocks of a member in which damage was found. From then on this broker has
//  no blocks, belongs to no cluster, and has the number that cluster_disk_new was given.
//  The files of the store stay as they are until cluster_disk_save is called with
//  `restart`.
void cluster_disk_give_up (cluster_disk_t *self);

//  Writes the hard state again, with a warning, if its files were deleted or changed.
void cluster_disk_repair (cluster_disk_t *self);

//  Returns true when the files of the open store were deleted or moved: the broker still
//  has its blocks, and loses them when it ends.
bool cluster_disk_deleted (const cluster_disk_t *self);

//  The functions of replica_io_t with these names. They end the process when the disk
//  fails. cluster_disk_block returns null data when the block is damaged.
void cluster_disk_save (cluster_disk_t *self, const hard_state_t *hard_state, bool restart);
void cluster_disk_append (cluster_disk_t *self, uint64_t number, stint_bytes_t block);
void cluster_disk_cut (cluster_disk_t *self, uint64_t number);
stint_bytes_t cluster_disk_block (cluster_disk_t *self, uint64_t number);

//  Returns some bytes of a block without checking it, valid as long; null data on an error.
stint_bytes_t cluster_disk_peek (cluster_disk_t *self, uint64_t number, size_t offset,
                                 size_t size);

//  Returns the header of the last block; zeros if there is none, or the block is damaged.
journal_header_t cluster_disk_newest (cluster_disk_t *self);

//  Lends the next block, before the replica appends it. The bytes stay until
//  cluster_disk_return, and until the block is stored.
void cluster_disk_lend (cluster_disk_t *self, uint64_t number, stint_bytes_t block);

//  Ends the use of all lent blocks: waits until those that were appended are stored.
void cluster_disk_take_back (cluster_disk_t *self);

//  Gives back lent blocks up to this one, which are stored.
void cluster_disk_return (cluster_disk_t *self, uint64_t number);

//  Frees the blocks in memory that are stored, and were applied, up to this one. When the
//  others take too much memory, or more than `most` bytes, also frees them: they are read
//  from the store again.
void cluster_disk_return_applied (cluster_disk_t *self, uint64_t applied, uint64_t most);

//  Waits until all appended blocks are stored.
void cluster_disk_settle (cluster_disk_t *self);

//  Keeps a copy of the next block, before the replica appends it.
void cluster_disk_keep (cluster_disk_t *self, uint64_t number, stint_bytes_t block);

//  Returns the bytes of the store that are in use. The file itself never shrinks.
uint64_t cluster_disk_used (const cluster_disk_t *self);

//  Returns the last block that is stored. The store's notification stays, so that the next
//  turn of the cluster tells the replica.
uint64_t cluster_disk_stored (cluster_disk_t *self);

//  Trims the store up to a block.
void cluster_disk_trim (cluster_disk_t *self, uint64_t number);

//  Calls `erase` of the engine, and notes its result in `erasure`.
void cluster_disk_erase (cluster_disk_t *self, uint64_t number, uint64_t size);

#endif
