//  replica_rollback: recovery of a member that was started from an older copy of its store
//  SPDX-License-Identifier: MPL-2.0
//
//  An older copy of a whole store is consistent, so only the other members can tell that it
//  lacks blocks (protocol-aware recovery: Alagappan et al., FAST 2018). Each AppendEntries
//  names the last entry that its receiver has acknowledged. A receiver without this entry
//
//  1. records the entry in its hard state, and from then on votes only for candidates whose
//     log is at least as up-to-date. This also applies to its own candidacy.
//  2. answers with a later term. libraft never lowers a match index during a term, so only
//     the next leader sends the missing blocks.
//
//  A leader that was elected after the rollback knows no match index, and an earlier
//  version sends none. So a member also refuses candidates that lack an index which any
//  leader has reported as committed. A rollback stays undetected until the member hears a
//  leader.

#include "broker/cluster/raft/replica_inside.h"

bool
replica_detect_rollback (replica_t *self, const replica_message_t *message)
{
    if (message->command != REPLICA_APPEND_ENTRIES)
        return false;
    if (self->leader_commit < message->leader_commit)
        self->leader_commit = message->leader_commit;
    //  The leader of a later term may have replaced the entry
    if (message->term < replica_term (self)
        || message->match_index <= INDEX (self->log.last_included))
        return false;
    hard_state_entry_t match = {message->match_term, message->match_index};
    if (replica_log_term (&self->log, NUMBER (match.index)) == match.term)
        return false;
    if (hard_state_precedes (self->hard_state.lost, match)) {
        self->hard_state.lost = match;
        self->io->save (self->argument, &self->hard_state, false);
    }
    return true;
}

bool
replica_bars_candidate (const replica_t *self, const replica_message_t *message)
{
    if (message->command != REPLICA_REQUEST_VOTE)
        return false;
    hard_state_entry_t last = {message->last_log_term, message->last_log_index};
    return last.index < self->leader_commit
           || hard_state_precedes (last, self->hard_state.lost);
}
