//  locks/state: named locks with a count, their holders, and the clients that wait for them
//  SPDX-License-Identifier: MPL-2.0
//
//  A lock exists while it has a holder, a waiting client or a value. Only the holder may
//  write the value. Holders and values of locks are durable, waiting clients are not. When
//  a holder is lost, the next client gets the lock only after the lock's delay.
//
//  A timed holder belongs to no session, and holds its lock for a lease. The journal has
//  the duration of the lease, but not its end: a lease starts when the record of its grant
//  or renewal is durable, which is when the client gets the answer. After a recovery, each
//  lease starts again. So neither a slow disk nor the clock of another broker shortens it.

#ifndef LOCKS_STATE_H
#define LOCKS_STATE_H

#include "broker/core/journal/record.h"
#include "common/containers/stint_heap.h"
#include "common/containers/stint_index.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_table.h"

#define LOCK_RELEASES 1024  //  Most recent releases that are remembered
#define LOCK_TIMED 1        //  `timed` in the record of a timed holder
#define LOCK_RELEASED 1     //  `released` in the record of such a holder's end

//  The entry of a client that holds a lock or waits for it.

typedef struct {
    uint64_t key;      //  Hash of the lock and the client's number
    uint64_t owner;    //  Number that the client chose; 0 when the slot is free
    uint32_t lock;     //  Slot of the lock
    uint32_t session;  //  Session of the client; 0: lost, timed, or awaited
    uint64_t request;  //  Request to answer with the token, or when the token is lost; 0:
                       //  none
    uint64_t token;    //  Token of a holder; 0: a waiting client
    int64_t at;        //  When the client got the lock, or began to wait
    int64_t until;     //  When a lost holder's place is free; 0: not lost
    int64_t expires;   //  When the lease of a timed holder ends; 0: it has not started
    uint64_t delay;    //  Milliseconds that a lost holder keeps its place, or of a lease
    bool timed;        //  The client holds the lock for a lease, or waits for that
    uint64_t task;     //  Task that the lock is held for, 0: none
    uint64_t attempt;  //  Fence of that task's attempt, with which the lock ends
    char by [STINT_GROUP_MAX + 1];        //  User name, as the client sent it; may be empty
    char taker [STINT_KEY_NAME_MAX + 1];  //  If `timed`: name of the client's key, or empty
    stint_node_t node;                    //  Link in the list of holders or waiting clients
    stint_node_t own_node;                //  Link in a session's list, or in `starting`
    stint_node_t kept_node;               //  Link in the list of all holders, by `kept`
    journal_place_t kept;                 //  Location of the holder's last record
    stint_node_t doubt_node;              //  Link in the list of holders in doubt
    uint32_t place;                       //  Index in the heap of lost holders or leases
} locker_t;

STINT_LIST_DEFINE (locker_list, locker_t, node);
STINT_LIST_DEFINE (locker_own, locker_t, own_node);
STINT_LIST_DEFINE (locker_kept, locker_t, kept_node);
STINT_LIST_DEFINE (locker_doubts, locker_t, doubt_node);
STINT_INDEX_DEFINE (locker_tasks, locker_t, task, stint_index_next);
STINT_INDEX_DEFINE (locker_index, locker_t, key, stint_index_mix);
STINT_POOL_DEFINE (locker_pool, locker_t);
STINT_HEAP_DEFINE (locker_lost, locker_t, until, place);
STINT_HEAP_DEFINE (locker_leases, locker_t, expires, place);

typedef struct {
    uint64_t key;                     //  Hash of the name; 0 when the slot is free
    char name [STINT_GROUP_MAX + 1];  //  Name of the lock
    uint32_t most;                    //  Most holders
    locker_list_t holders;            //  Holders, lost ones included, the first one first
    locker_list_t waiters;            //  Waiting clients, in the order of their requests
    stint_node_t free_node;           //  Link in the list of locks to be given to a client
    uint64_t writer;         //  Token of the holder that wrote the value; 0: no value
    int64_t written;         //  When the value was written
    stint_node_t kept_node;  //  Link in the list of locks with a value, by `kept`
    journal_place_t kept;    //  Location of the value's record
    uint32_t value_size;     //  Bytes of the value
    uint8_t value [STINT_LOCK_VALUE_MAX];  //  The value
} lock_t;

STINT_LIST_DEFINE (lock_free, lock_t, free_node);
STINT_LIST_DEFINE (lock_kept, lock_t, kept_node);
STINT_TABLE_DEFINE (lock_pool, lock_t, key, stint_index_mix);

typedef struct {
    lock_pool_t locks;      //  All locks, by slot
    lock_free_t free;       //  Locks with a free place and waiting clients
    lock_kept_t values;     //  Locks with a value, by location of its record, oldest first
    locker_pool_t lockers;  //  Entries of clients, by slot
    locker_index_t locker_index;  //  Entries by lock and client, except lost holders
    locker_doubts_t doubts;       //  Holders whose attempt may have ended
    locker_tasks_t tasks;         //  Holders with a running attempt, by its task
    locker_lost_t lost;           //  Lost holders, by the end of their delay
    locker_own_t starting;   //  Timed holders whose lease has not started, oldest first
    locker_leases_t leases;  //  Other timed holders, by the end of their lease
    locker_kept_t kept;      //  Holders by location of their record, oldest first
    locker_own_t *sessions;  //  Entries by session; of session 0: not back since a restart
    uint64_t salt;           //  Salt of the hashes
    uint64_t released [LOCK_RELEASES];  //  Tokens released last; a token's place follows
                                        //  from its number
} locks_t;

//  Returns true for a holder with a lease.
static inline bool
locker_is_timed (const locker_t *self)
{
    return self->timed && self->token;
}

//  Reserves room for `capacity` holders and waiting clients in `sessions` sessions, and for
//  as many locks.
void locks_init (locks_t *self, uint32_t capacity, uint32_t sessions, uint64_t salt);
void locks_clear (locks_t *self);

//  Returns true when a lock has a place for one more holder.
bool lock_has_place (const lock_t *self);

//  Returns the slot of the lock with a name, or 0 when the lock does not exist.
uint32_t locks_find (const locks_t *self, stint_bytes_t name);

//  locks_locker returns the entry of a client that holds a lock or waits for it, by the
//  client's number. locks_holder returns the entry of the holder with a token, even if the
//  holder is lost. Both functions return 0 when there is no such entry.
uint32_t locks_locker (const locks_t *self, uint32_t lock, uint64_t owner);
uint32_t locks_holder (const locks_t *self, uint32_t lock, uint64_t token);

//  Puts a client into the queue for a lock. The record lacks only its token. The table must
//  have room for the client. Returns the slot.
uint32_t locks_ask (locks_t *self, const record_lock_t *record);

//  Applies the full record of a holder: gives a client the lock, or marks a holder as lost.
//  A new holder leaves the queue of the lock. A lost holder may have reconnected and keeps
//  its new place in the queue. The table must have room for the holder. Returns the slot.
uint32_t locks_hold (locks_t *self, const record_lock_t *record);

//  locks_renew stops the lease of a timed holder, until locks_start_lease starts it again
//  with its whole duration.
void locks_renew (locks_t *self, uint32_t locker);
void locks_start_lease (locks_t *self, uint32_t locker, int64_t now);

//  locks_note_release remembers that the holder with a token has released its lock.
//  locks_was_released returns true for such a token, unless the release was long ago: a
//  client that missed the answer repeats its release, which is no error.
void locks_note_release (locks_t *self, uint64_t token);
bool locks_was_released (const locks_t *self, uint64_t token);

//  Sets the session and the pending request of a client that holds or awaits a lock, and
//  is neither a lost nor a timed holder.
void locks_seat (locks_t *self, uint32_t locker, uint32_t session, uint64_t request);

//  locks_doubt marks the holders whose attempt of a task may have ended. locks_trust
//  removes this mark from a holder when its attempt is known to run. After locks_doubt, new
//  holders with an attempt are marked, too.
void locks_doubt (locks_t *self, uint64_t task);
void locks_trust (locks_t *self, uint32_t locker);

//  Deletes the entry of a client that holds a lock or waits for it, and the lock when it
//  has no other entry.
void locks_drop (locks_t *self, uint32_t locker);

//  Sets the value of a lock from a record; an empty value deletes it. The table must have
//  room for the lock. Returns its slot, or 0 when the lock was deleted.
uint32_t locks_write (locks_t *self, const record_lock_value_t *record);

//  Writes the value of a lock into a record. Borrows.
void locks_describe_value (const locks_t *self, uint32_t lock, record_lock_value_t *record);

//  Writes the full state of a holder into a record. Borrows texts.
void locks_describe (const locks_t *self, uint32_t locker, record_lock_t *record);

#endif
