//  replica: one broker's part in keeping the journal on several machines
//  SPDX-License-Identifier: MPL-2.0
//
//  The members of a cluster elect a leader, which alone writes blocks. A block is committed
//  once a majority of the members has it on disk; no committed block is ever lost or
//  replaced while a majority of the disks survives. The term of a leader is the epoch of
//  its blocks.
//
//  A replica does no input or output: time, messages and finished writes are passed to its
//  functions, and messages, writes and a new role leave it through the functions of
//  replica_io_t, which must not call the replica. libraft decides about votes and
//  majorities, and only the files replica*.c know libraft.
//
//  Names are those of the Raft paper (Ongaro and Ousterhout, 2014), and comments state its
//  rules where the code keeps them: "section" is one of the paper, "thesis" one of Ongaro's
//  thesis, which has changes of the members, pre-votes and the transfer of the leadership.

#ifndef BROKER_REPLICA_H
#define BROKER_REPLICA_H

#include "broker/cluster/raft/hard_state.h"
#include "broker/cluster/raft/replica_message.h"
#include "broker/core/journal/journal_form.h"

#define REPLICA_HEARTBEAT_MS 100  //  Between two heartbeats of the leader
#define REPLICA_ELECTION_MS 1000  //  Least silence of the leader before an election
#define REPLICA_DEFER_MS 2500  //  After this silence every member has tried to be elected
#define REPLICA_CONNECTED_MS 5000  //  A member that was heard since then may delay trimming

//  Copying and syncing a large block stalls the brokers of a busy machine. For some time
//  after such a block, members wait longer for each other.
#define REPLICA_LARGE_BYTES (16 << 20)  //  Least size of a large block
#define REPLICA_LARGE_MS 10000          //  Duration of its effect
#define REPLICA_GRACE_MS 2000           //  Added to the time-outs meanwhile

typedef struct replica replica_t;

//  Functions through which a replica writes to the disk and sends messages. Blocks are
//  named by their number. The argument is the one that replica_new was given.

typedef struct {
    //  Writes the hard state (hard_state_t) to the disk before it returns. With `restart`,
    //  also deletes all blocks, in the same atomic step; the next block is
    //  last_included + 1.
    void (*save) (void *argument, const hard_state_t *hard_state, bool restart);

    //  Copies the next block, and starts to write it to the disk.
    void (*append) (void *argument, uint64_t number, stint_bytes_t block);

    //  Deletes the blocks above this number, also blocks that are being written.
    void (*cut) (void *argument, uint64_t number);

    //  Returns the bytes of an appended or submitted block, valid until the next call.
    stint_bytes_t (*block) (void *argument, uint64_t number);

    //  Sends a message to a member, followed by blocks from `first` on: at least one block,
    //  at most up to `last`. Returns the last block that was sent. `first` is 0 for a
    //  message without blocks, which must not wait behind blocks. A message may get lost.
    uint64_t (*send) (void *argument, uint64_t member, const char *address,
                      stint_bytes_t header, uint64_t first, uint64_t last);

    //  time returns what the leader's core shows now, or 0 when that is unknown. A leader
    //  tells it with each heartbeat, and set_time notes it at the other members.
    int64_t (*time) (void *argument);
    void (*set_time) (void *argument, int64_t time);
} replica_io_t;

//  False in a build without libraft, in which each function of this header aborts.
extern const bool replica_available;

//  Returns false if the loaded libraft is a build that the broker cannot use.
bool replica_knows_library (void);

typedef enum {
    REPLICA_FOLLOWER,  //  Has a leader, or looks for one
    REPLICA_ELECTED,   //  Leader, but no block of its own term is committed yet
    REPLICA_LEADER     //  Leader: may submit blocks
} replica_role_t;

//  Makes the hard state of a new cluster whose only member is this broker, for a store that
//  has blocks up to `last` and has trimmed blocks up to `base`. `epoch` is the epoch of the
//  first block that was not trimmed, or 1. `records` is the newest kind of record in the
//  blocks, or 0 for kinds that all versions can read: older brokers cannot join.
void replica_bootstrap (hard_state_t *hard_state, uint64_t cluster, const char *address,
                        uint64_t base, uint64_t epoch, uint64_t records);

//  Creates a replica with the hard state that was saved last. Copies the hard state, and
//  the address at which other members reach this replica; borrows `io`.
replica_t *replica_new (const hard_state_t *hard_state, const char *address, uint64_t seed,
                        const replica_io_t *io, void *argument);

//  Frees the replica and sets the caller's pointer to null.
void replica_destroy (replica_t **self_p);

//  Adds the next block on the disk, before replica_start. Returns null, or what is wrong.
const char *replica_load (replica_t *self, uint64_t number, stint_bytes_t block);

//  Begins. All times are in milliseconds of a clock that never goes back.
void replica_start (replica_t *self, int64_t now);

//  Returns the time at which replica_tick has to be called at the latest.
int64_t replica_deadline (const replica_t *self);

//  Starts elections and sends heartbeats that are due.
void replica_tick (replica_t *self, int64_t now);

//  With `defers`, this replica becomes a candidate only when the leader has been silent for
//  REPLICA_DEFER_MS, so that any other member is elected first. It votes as before.
void replica_defer_candidacy (replica_t *self, bool defers);

typedef enum {
    REPLICA_TAKEN,      //  The message was understood
    REPLICA_MALFORMED,  //  It is broken, or a block in it is
    REPLICA_FOREIGN     //  It is from another cluster, or for another member
} replica_taken_t;

//  Processes a message from another member. Borrows the bytes.
replica_taken_t replica_receive (replica_t *self, int64_t now, stint_bytes_t header,
                                 const stint_bytes_t *blocks, size_t count);

//  Notes that blocks up to this number are on the disk.
void replica_stored (replica_t *self, int64_t now, uint64_t number);

//  Adds the next block of the journal to the cluster. Only the leader may call this
//  function. The epoch of the submitted block must be replica_term.
void replica_submit (replica_t *self, int64_t now, uint64_t number);

//  Returns the number of the last committed block that this replica knows of.
uint64_t replica_committed (const replica_t *self);

//  Returns the number of the last block of this replica, committed or not.
uint64_t replica_last (const replica_t *self);

replica_role_t replica_role (const replica_t *self);
uint64_t replica_term (const replica_t *self);
uint64_t replica_leader (const replica_t *self);  //  0: unknown

//  Returns the current members. A change takes effect when it is appended, even before its
//  commit (thesis 4.1). Valid until the next call.
const members_t *replica_members (const replica_t *self);

//  Returns true when the leader may submit a block that changes the members: the previous
//  change is committed (thesis 4.1), and so is a block of the leader's own term.
bool replica_may_change (const replica_t *self);

//  Writes a record that changes the members. It must be the only record of its block.
void replica_write_change (const members_t *members, stint_writer_t *out);

//  Asks another member to become the leader (thesis 3.10), which takes up to
//  REPLICA_ELECTION_MS. Submitted blocks wait meanwhile. Returns false when that member
//  cannot. replica_is_transferring returns true until the other member leads or has failed
//  to.
bool replica_transfer_leadership (replica_t *self, int64_t now, uint64_t member);
bool replica_is_transferring (const replica_t *self);

//  Removes committed blocks up to this number from the log, but keeps blocks behind `must`
//  that a connected member still needs. Returns the last block that the disk may trim.
uint64_t replica_trim (replica_t *self, int64_t now, uint64_t number, uint64_t must);

//  Returns the last block that a member has on its disk, as far as the leader knows, and
//  when that member has answered this leader last; 0 for never.
uint64_t replica_match (const replica_t *self, uint64_t member, int64_t *heard_at);

//  Returns true when a member has all but the last blocks, so that the member may vote.
bool replica_is_current (const replica_t *self, uint64_t member);

//  Returns true when a member answers this leader, but has not caught up in this term, or
//  lacks blocks that are several seconds old.
bool replica_lags (const replica_t *self, uint64_t member);

//  Returns null, or an error message when this replica cannot continue.
const char *replica_failed (const replica_t *self);

#endif
