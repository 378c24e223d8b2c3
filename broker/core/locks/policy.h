//  locks/policy: gives locks to clients, and releases the places of lost holders
//  SPDX-License-Identifier: MPL-2.0
//
//  A client holds a lock as long as its session is open. The token of a lock is a number
//  that grows with each holder, also over restarts, like the fence of an attempt. The token
//  is durable before the client gets it. After a restart of the broker, the holders of
//  locks have as much time to reconnect as workers. Only a holder may write the value of a
//  lock. A timed holder needs no session, and holds its lock until its lease ends.

#ifndef LOCKS_POLICY_H
#define LOCKS_POLICY_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

//  Removes a client from a lock that it holds or waits for. The journal records when a
//  holder is removed.
void grant_free (core_t *core, uint32_t locker);

//  Removes a client that has released its lock, or has given up its place in the queue.
void grant_release (core_t *core, int64_t now, uint32_t locker);

//  Renews the lease of a timed holder.
void grant_renew (core_t *core, uint32_t locker);

//  Answers a request with the token of a holder, when the token is durable.
void grant_tell (core_t *core, uint32_t locker, uint32_t session, uint64_t request,
                 effects_t *out);

//  grant_run gives free locks to waiting clients, and releases the locks of holders whose
//  delay or lease is over, while there is room for replies. grant_run returns true when it
//  may have more to do. grant_at returns when to call grant_run next, or CORE_NEVER.
bool grant_run (core_t *core, int64_t now, effects_t *out);
int64_t grant_at (const core_t *core);

//  Releases all locks of a session that has said goodbye, and removes the session from the
//  queues of all locks.
void grant_leave (core_t *core, uint32_t session);

//  Takes the first lock, or the first place in the queue of a lock, from a session that was
//  lost. Returns false when the session neither holds nor waits for a lock.
bool grant_lose (core_t *core, int64_t now, uint32_t session);

//  Removes a disconnected session from the queues of all locks. Returns true when the
//  session holds a lock, for which its client may reconnect.
bool grant_cut_off (core_t *core, uint32_t session);

//  Takes locks from sessions whose key has lost the right to them, and notifies clients
//  that wait for a lock to which they have lost the right. Returns false when there is no
//  room for more replies.
bool grant_review (core_t *core, effects_t *out);

#endif
