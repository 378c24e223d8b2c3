//  replica_vote: votes of a member that does not know yet that it may vote
//  SPDX-License-Identifier: MPL-2.0
//
//  When a leader adds a voting member, the leader needs the new member's vote as soon as it
//  has written this change. When the leader loses its connections before other members have
//  received the change, it can only be elected again with the vote of the new member. So
//  a member must answer a candidate whatever its own list of members says (thesis 4.1): the
//  candidate decides whose votes count. libraft 0.22 refuses such votes, and a member
//  without a vote never forgets a leader that has failed.

#include "broker/cluster/raft/replica_inside.h"

static bool
s_may_vote (const replica_t *self)
{
    const struct raft_configuration *members = &self->raft.configuration;
    for (unsigned index = 0; index < members->n; index++) {
        if (members->servers [index].id == self->hard_state.id)
            return members->servers [index].role == RAFT_VOTER;
    }
    return false;
}

bool
replica_grants_vote (replica_t *self)
{
    const replica_message_t *request = &self->received;
    struct raft *raft = &self->raft;
    uint64_t last_term = replica_log_term (&self->log, self->log.last);
    //  Candidates are ignored while a leader is heard, unless that leader has asked for the
    //  election (thesis 4.2.3)
    bool led = raft->follower_state.current_leader.id != 0 && !request->disrupt_leader;
    if (request->command != REPLICA_REQUEST_VOTE || s_may_vote (self)
        || self->hard_state.cluster == 0 || raft->state != RAFT_FOLLOWER
        || raft->snapshot.installing || led)
        return false;
    //  A candidate whose log ends before ours may lack committed blocks (section 5.4.1)
    if (request->last_log_term < last_term
        || (request->last_log_term == last_term
            && request->last_log_index < INDEX (self->log.last)))
        return false;
    if (request->pre_vote)
        return request->term >= raft->current_term;
    //  A second vote in one term could elect a second leader (section 5.2)
    if (request->term != raft->current_term
        || (raft->voted_for && raft->voted_for != request->from))
        return false;
    raft->voted_for = self->hard_state.voted_for = request->from;
    self->io->save (self->argument, &self->hard_state, false);
    return true;
}

void
replica_defer_candidacy (replica_t *self, bool defers)
{
    self->defers = defers;
}

int64_t
replica_grace_ms (const replica_t *self)
{
    return self->now < self->grace_until ? REPLICA_GRACE_MS : 0;
}

int64_t
replica_timeout_at (const replica_t *self)
{
    bool follows = self->raft.state == RAFT_FOLLOWER && replica_leader (self);
    return (int64_t) raft_timeout (&self->raft) + (follows ? replica_grace_ms (self) : 0);
}

int64_t
replica_candidate_at (const replica_t *self)
{
    bool defers = self->defers && self->raft.state == RAFT_FOLLOWER;
    return defers ? (int64_t) self->raft.election_timer_start + REPLICA_DEFER_MS
                        + replica_grace_ms (self)
                  : 0;
}

int64_t
replica_deadline (const replica_t *self)
{
    int64_t due = replica_timeout_at (self), least = replica_candidate_at (self);
    bool forgotten = least && !self->raft.follower_state.current_leader.id;
    return forgotten && least > due ? least : due;
}

void
replica_forget_leader (replica_t *self)
{
    struct raft *raft = &self->raft;
    if (raft->state != RAFT_FOLLOWER || !raft->follower_state.current_leader.id)
        return;
    raft_free (raft->follower_state.current_leader.address);
    raft->follower_state.current_leader.address = NULL;
    raft->follower_state.current_leader.id = 0;
}

bool
replica_was_away (replica_t *self, int64_t now)
{
    bool late = now - self->now >= REPLICA_ELECTION_MS + replica_grace_ms (self);
    self->now = now;
    return late && self->raft.state == RAFT_LEADER && self->raft.configuration.n > 1;
}
