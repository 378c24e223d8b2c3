//  members: the brokers that keep one journal together
//  SPDX-License-Identifier: MPL-2.0
//
//  A broker is a member by the number of its store, which is drawn at random when the store
//  is made. So a broker that comes back with an empty disk is another member: it cannot
//  vote with the memory of the old one.
//
//  A broker may join by itself only at an expected address: one of the list with which the
//  cluster was bootstrapped, until a broker has joined there, or that of a member whose
//  disk was lost. Any other broker joins when an operator adds it. A store that an operator
//  has removed never joins again.
//
//  The members are the configuration of the Raft paper. They change as in Ongaro's thesis:
//  each change concerns a single broker, so that the old and the new majority overlap
//  (4.1), and a new member gets its vote only after it has copied the log (4.2.1).

#ifndef BROKER_MEMBERS_H
#define BROKER_MEMBERS_H

#include "broker/core/journal/record.h"
#include "common/proto/stint_pack.h"

#define MEMBERS_MAX 7                //  Brokers of a cluster, with those that are expected
#define MEMBERS_ADDRESS 128          //  Bytes of an address, with its null
#define RECORD_FIRST RECORD_MEMBERS  //  Newest kind that the first version can read
#define MEMBERS_REMOVED 16           //  Removed stores that are remembered

typedef struct {
    uint64_t id;                     //  Number of its store, above 0
    char address [MEMBERS_ADDRESS];  //  Endpoint at which other brokers reach it
    bool votes;                      //  Counts for majorities; false while it catches up
    uint64_t records;  //  Newest kind of record that it can read; 0: RECORD_FIRST
} member_t;

typedef struct {
    member_t list [MEMBERS_MAX];                   //  The members
    uint32_t count;                                //  How many
    bool bootstrapped;                             //  The next members are known:
    bool formed;                                   //  Most of the first brokers have voted
    char expected [MEMBERS_MAX][MEMBERS_ADDRESS];  //  Where brokers may join by themselves
    uint32_t expected_count;                       //  How many
    uint64_t removed [MEMBERS_REMOVED];  //  Stores that were removed, the last one first
} members_t;

//  Returns the member with this number, or at this address; null when there is none.
const member_t *members_find (const members_t *self, uint64_t id);
const member_t *members_at (const members_t *self, const char *address);

//  Adds a member, or changes the one with this number. Returns false when there are
//  MEMBERS_MAX, the address is too long, or another member has it.
bool members_put (members_t *self, uint64_t id, const char *address, bool votes);

//  Adds a member without a vote that can read records up to this kind. Returns false as
//  members_put does, and for a member.
bool members_join (members_t *self, uint64_t id, const char *address, uint64_t records);

//  Removes the member with this number, if there is one.
void members_remove (members_t *self, uint64_t id);

//  Expects brokers at the addresses of this list, if that was not done before: in a new
//  cluster, or in one of an earlier version.
void members_bootstrap (members_t *self, const char *const *list, uint32_t count);

//  Returns true once more than half of the first brokers vote. Before that a new cluster
//  takes no tasks: they would be on too few disks. `count` is the length of the list.
bool members_formed (const members_t *self, uint32_t count);

//  Returns true if a broker may join by itself at this address.
bool members_expects (const members_t *self, const char *address);

//  Removes the broker at an address for good: no broker joins there by itself.
void members_dismiss (members_t *self, const char *address);

//  Returns true for the number of a store that was removed for good.
bool members_dismissed (const members_t *self, uint64_t id);

//  Returns the newest kind of record that all members can read, and the address of one that
//  can read no newer ones. This kind never becomes an earlier one: no member may be older.
uint64_t members_records (const members_t *self, const char **oldest);

//  Returns true when a broker that can read records up to this kind is too old to join.
bool members_outdate (const members_t *self, uint64_t records);

//  Returns how many members vote.
uint32_t members_voters (const members_t *self);

//  Returns true when a majority of the voting members would run without the member with
//  this number. `running` has a bit for each member.
bool members_can_spare (const members_t *self, uint64_t id, uint32_t running);

//  A broker that runs and belongs to the cluster, as far as the leader knows.

typedef struct {
    uint64_t id;          //  Number of its store
    const char *address;  //  Where it is
    bool current;         //  It has all but the last blocks
    uint64_t records;     //  Newest kind of record that it can read; 0: RECORD_FIRST
} members_running_t;

//  Makes the next change that brings the members nearer to the brokers that run: a member
//  that has moved gets its new address; a broker at the address of another member has lost
//  the disk of that one, and takes its place; a new one follows first, and votes once it
//  has the blocks. A change that adds a
//  member removes none, because libraft 0.22 notices new members by their count. Returns
//  false when there is nothing to change.
bool members_next (members_t *self, const members_running_t *running, size_t count);

//  Writes the members as one msgpack array.
void members_write (const members_t *self, stint_writer_t *out);

//  Reads what members_write wrote. Returns false when it is something else.
bool members_read (members_t *self, stint_reader_t *reader);

//  Write and read the other properties, as one msgpack value of the type bin. Empty bytes,
//  as of an earlier version, change nothing.
void members_write_rest (const members_t *self, stint_writer_t *out);
bool members_read_rest (members_t *self, stint_bytes_t bytes);

#endif
