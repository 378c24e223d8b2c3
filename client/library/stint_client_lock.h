//  stint_client_lock: locks that are shared by programs on all machines
//  SPDX-License-Identifier: MPL-2.0
//
//  A client holds a lock as long as it repeatedly calls stint_client_keep, which exchanges
//  heartbeats with the broker. No lock can guarantee that two holders never work at the
//  same time: a program may be suspended, and continue after its lock was given to another
//  client. Each holder therefore gets a token, a number that is higher than all earlier
//  tokens of the lock. Send the token with each request to the resource that the lock
//  protects, and let the resource refuse a token that is lower than the highest token it
//  has seen.
//
//      stint_lock_t lock = {.name = "crane"};
//      stint_client_set_timeout (client, 60000);
//      if (stint_client_lock (client, &lock, true) == STINT_OK) {
//          lift (lock.token);
//          stint_client_unlock (client, &lock);
//      }

#ifndef STINT_CLIENT_LOCK_H
#define STINT_CLIENT_LOCK_H

#include "stint_client.h"

typedef struct {
    const char *name;  //  1 to 64 bytes of A-Z a-z 0-9 . _ -
    uint32_t most;     //  Limit of holders at once, 1 to 1000; 0: one. Same in all clients
    int64_t delay_ms;  //  How long an unreachable holder keeps the lock; at most an hour
    const char *by;    //  Name of the holder, for people, at most 64 bytes; may be null
    uint64_t task;     //  Task whose attempt the lock belongs to; 0: independent lock
    uint64_t fence;    //  Fence of the attempt; the lock ends with the attempt
    int wake;          //  Descriptor: calls end when it becomes readable; 0: none
    uint64_t token;    //  The token while the client holds the lock; otherwise 0

    //  Private to the client; zero before the first call
    uint64_t owner;    //  Number that identifies this client at the broker
    uint64_t request;  //  Number of the last request that confirmed the lock
} stint_lock_t;

//  Takes a lock and sets lock->token. Waits for the lock for at most the timeout of the
//  client, or not at all if `waits` is false. STINT_ERR_PENDING: other clients hold the
//  lock. The client keeps its place in the queue for the lock if it repeats the call within
//  a second; stint_client_unlock gives up the place. STINT_ERR_TAKEN: other clients hold
//  the lock, and `waits` is false. STINT_ERR_FULL: the broker has too many locks.
//  STINT_ERR_STALE: the task attempt that the lock belongs to (`task`, `fence`) has ended.
//  STINT_ERR_INVALID: the name is invalid; or other clients use this lock with a different
//  value of `most`; or this program has all places of the lock already: by this
//  client, or because it runs under `stint lock`. It would wait for itself for ever.
STINT_EXPORT stint_status_t stint_client_lock (stint_client_t *self, stint_lock_t *lock,
                                               bool waits);

//  Keeps the lock, and returns when the timeout of the client has passed or the lock is
//  lost. Call stint_client_keep repeatedly, with less than a second between two calls.
//  STINT_ERR_STALE: the lock is lost, and lock->token is 0. STINT_ERR_UNREACHABLE: the
//  broker does not answer. When the broker has not answered for longer than delay_ms,
//  another client may get the lock.
STINT_EXPORT stint_status_t stint_client_keep (stint_client_t *self, stint_lock_t *lock);

//  Releases the lock, or gives up the client's place in the queue for it. The next client
//  in the queue gets the lock immediately. STINT_ERR_STALE: the lock was already lost.
STINT_EXPORT stint_status_t stint_client_unlock (stint_client_t *self, stint_lock_t *lock);

//  Takes a lock away from the holder with this token, or from all holders if `token` is 0.
//  Sets *count to the number of holders that have lost the lock. The broker notifies these
//  holders, but they may still be working when the next client gets the lock.
//  STINT_ERR_NOT_FOUND: the lock has no holder.
STINT_EXPORT stint_status_t stint_client_break (stint_client_t *self, const char *name,
                                                uint64_t token, uint64_t *count);

//  ---------------------------------------------------------------------------------
//  Each lock has a value that its holder writes and all clients can read, for example the
//  address of a leader.

//  Writes the value of the lock, at most 4096 bytes. An empty value deletes the old value.
//  Returns when the change is durable. The value persists after the lock is released.
//  STINT_ERR_STALE: the client with this token no longer holds the lock, and the value is
//  unchanged.
STINT_EXPORT stint_status_t stint_client_put (stint_client_t *self, const char *name,
                                              uint64_t token, stint_bytes_t value);

//  Reads the value of the lock. The value is valid until the next call of the client.
//  Unless `token` is null, sets *token to the token of the client that wrote the value.
//  STINT_ERR_NOT_FOUND: the lock has no value.
STINT_EXPORT stint_status_t stint_client_get (stint_client_t *self, const char *name,
                                              stint_bytes_t *value, uint64_t *token);

#endif
