//  replica_send: what a replica sends to the other members
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/replica_inside.h"

static uint64_t
s_send (replica_t *self, uint64_t member, const char *address, replica_message_t *message,
        uint64_t first, uint64_t last)
{
    stint_writer_t header = {NULL, 0, 0};
    message->cluster = self->hard_state.cluster;
    message->from = self->hard_state.id;
    message->to = member;
    message->address = self->address;
    replica_message_write (message, &header);
    uint64_t sent = self->io->send (self->argument, member, address,
                                    stint_writer_bytes (&header), first, last);
    stint_writer_clear (&header);
    return sent;
}

//  Returns the progress of blocks to a member, and creates it if necessary; null when the
//  broker is no longer a member.

static replica_progress_t *
s_progress (replica_t *self, uint64_t member)
{
    replica_progress_t *free_one = NULL;
    const members_t *members = replica_members (self);
    for (size_t index = 0; index < MEMBERS_MAX; index++) {
        replica_progress_t *progress = &self->progress [index];
        if (progress->member == member)
            return progress;
        if (!members_find (members, progress->member))
            free_one = progress;
    }
    if (free_one && members_find (members, member))
        *free_one = (replica_progress_t){.member = member, .probes = true};
    return free_one && free_one->member == member ? free_one : NULL;
}

static replica_message_t
s_append_entries (const replica_t *self, const replica_progress_t *progress,
                  uint64_t number)
{
    //  After a rollback, the receiver waits for a candidate with this block. So it must be
    //  a block that another disk has.
    uint64_t commit = raft_commit_index (&self->raft);
    uint64_t safe = commit > self->raft.last_stored ? commit : self->raft.last_stored;
    uint64_t match = INDEX (progress->match) <= safe ? INDEX (progress->match) : safe;
    uint64_t match_term = match > INDEX (0) && progress->term == replica_term (self)
                              ? replica_log_term (&self->log, NUMBER (match))
                              : 0;
    return (replica_message_t){.command = REPLICA_APPEND_ENTRIES,
                               .term = raft_current_term (&self->raft),
                               .prev_log_index = INDEX (number),
                               .prev_log_term = replica_log_term (&self->log, number),
                               .leader_commit = commit,
                               .match_index = match_term ? match : 0,
                               .match_term = match_term,
                               .time = self->io->time (self->argument)};
}

//  Returns the last block that can be sent in one message with the first block. libraft
//  0.22 expects a change of the members only in the first entry of a message, so a block
//  with such a change begins a new message.

static uint64_t
s_last_beside (const replica_t *self, uint64_t first, uint64_t last)
{
    for (size_t index = 0; index < self->log.change_count; index++) {
        uint64_t number = self->log.changes [index].number;
        if (number > first && number <= last)
            return number - 1;
    }
    return last;
}

//  Sends a member the next blocks that it can take now. Returns true when blocks were sent.

static bool
s_pump (replica_t *self, replica_progress_t *progress)
{
    const member_t *member = members_find (replica_members (self), progress->member);
    bool any = false;
    uint64_t first;
    //  Large blocks are retransmitted later than others
    int64_t now = self->now - replica_grace_ms (self);
    while (member && progress->term == raft_current_term (&self->raft)
           && (first = replica_progress_next (progress, now)) > self->log.last_included) {
        replica_message_t message = s_append_entries (self, progress, first - 1);
        uint64_t last = s_send (self, progress->member, member->address, &message, first,
                                s_last_beside (self, first, progress->wanted));
        if (last < first)
            break;
        replica_progress_sent (progress, last, self->now);
        any = true;
    }
    return any;
}

void
replica_send_blocks (replica_t *self)
{
    if (self->raft.state != RAFT_LEADER)
        return;
    for (size_t index = 0; index < MEMBERS_MAX; index++) {
        if (self->progress [index].member)
            s_pump (self, &self->progress [index]);
    }
}

//  A heartbeat of libraft names the last block that should have been sent, and a member
//  that does not have this block yet refuses the heartbeat. So while blocks are being sent
//  to a member, heartbeats to it name the last block that the member has stored. When no
//  blocks are being sent, the refusal is useful: libraft learns from it which block the
//  member needs next.

static void
s_send_append (replica_t *self, const struct raft_message *out)
{
    const struct raft_append_entries *append = &out->append_entries;
    replica_progress_t *progress = s_progress (self, out->server_id);
    if (!progress)
        return;
    uint64_t after = NUMBER (append->prev_log_index);
    if (append->n_entries > 0) {
        replica_progress_want (progress, append->term, after, after + append->n_entries,
                               self->now);
        if (s_pump (self, progress))
            return;
    }
    bool flows = !progress->probes && progress->term == append->term
                 && progress->stored < progress->wanted
                 && progress->stored >= self->log.last_included;
    if (flows && progress->stored < after)
        after = progress->stored;
    replica_message_t message = s_append_entries (self, progress, after);
    s_send (self, out->server_id, out->server_address, &message, 0, 0);
}

void
replica_send_message (replica_t *self, const struct raft_message *out)
{
    if (out->type == RAFT_APPEND_ENTRIES) {
        s_send_append (self, out);
        return;
    }
    replica_message_t message = replica_raft_out (out);
    if (replica_bars_candidate (self, &message))
        return;
    if (message.command == REPLICA_INSTALL_SNAPSHOT) {
        //  libraft says next where the blocks go on
        replica_progress_t *progress = s_progress (self, out->server_id);
        if (progress)
            progress->probes = true;
        message.members = self->hard_state.members;
    }
    if (message.command == REPLICA_REQUEST_VOTE_RESULT && !message.vote_granted)
        message.vote_granted = replica_grants_vote (self);
    //  libraft 0.22 answers a pre-vote with the term of the request. A candidate that is
    //  refused for its old term must learn ours: it may be the only one with all blocks
    if (message.command == REPLICA_REQUEST_VOTE_RESULT && !message.vote_granted
        && message.term < replica_term (self))
        message.term = replica_term (self);
    s_send (self, out->server_id, out->server_address, &message, 0, 0);
}

void
replica_depose_leader (replica_t *self, const replica_message_t *message)
{
    replica_message_t answer = {.command = REPLICA_APPEND_ENTRIES_RESULT,
                                .term = message->term + 1};
    s_send (self, message->from, message->address, &answer, 0, 0);
}

bool
replica_note_answer (replica_t *self, const replica_message_t *message)
{
    for (size_t index = 0; index < MEMBERS_MAX && self->raft.state == RAFT_LEADER;
         index++) {
        replica_progress_t *progress = &self->progress [index];
        if (progress->member != message->from)
            continue;
        if (message->command != REPLICA_APPEND_ENTRIES_RESULT
            || message->term != progress->term)
            return true;
        progress->heard_at = self->now;
        if (!message->rejected && message->last_log_index > INDEX (0)) {
            replica_progress_answered (progress, NUMBER (message->last_log_index),
                                       self->now);
            replica_progress_compare (progress, self->log.last, self->now);
        }
        else if (message->rejected && message->rejected <= INDEX (progress->match))
            return false;
        else if (message->rejected)
            progress->probes = true;
    }
    return true;
}

void
replica_repeat_timeout_now (replica_t *self, const replica_message_t *answer)
{
    uint64_t last = self->log.last;
    const member_t *successor = members_find (replica_members (self), answer->from);
    if (!successor || raft_transferee (&self->raft) != successor->id
        || answer->command != REPLICA_APPEND_ENTRIES_RESULT || answer->rejected
        || answer->last_log_index != INDEX (last))
        return;
    replica_message_t message = {.command = REPLICA_TIMEOUT_NOW,
                                 .term = raft_current_term (&self->raft),
                                 .last_log_index = INDEX (last),
                                 .last_log_term = replica_log_term (&self->log, last)};
    s_send (self, successor->id, successor->address, &message, 0, 0);
}
