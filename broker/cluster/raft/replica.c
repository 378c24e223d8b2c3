//  replica: one broker's part in keeping the journal on several machines
//  SPDX-License-Identifier: MPL-2.0
//
//  Every event goes through s_step, which passes it to libraft and carries out the updates
//  that libraft returns. The sections before it add what libraft 0.22 lacks: longer
//  time-outs, votes of new members, detection of rollbacks, and flow control. Some of them
//  write private members of libraft, which replica_library.c checks at the start.
//
//  A majority of copies commits a block only if the present leader wrote it; older blocks
//  are committed along with it (section 5.4.2). So a new leader first writes a block
//  without records (section 8).

#include "broker/cluster/raft/replica.h"

#include "broker/cluster/raft/replica_log.h"
#include "broker/cluster/raft/replica_memory.h"
#include "broker/cluster/raft/replica_progress.h"
#include "broker/cluster/raft/replica_raft.h"
#include "broker/core/journal/journal_size.h"
#include "common/containers/stint_memory.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define INFLIGHT_MAX 65536  //  Blocks that libraft lets a member lag behind before it waits
#define CURRENT_BLOCKS 20   //  Blocks that a member may lack when it begins to vote

struct replica {
    struct raft raft;                //  Decides
    replica_memory_t memory;         //  What libraft leaves to be freed
    char address [MEMBERS_ADDRESS];  //  At which other members reach this one
    const replica_io_t *io;          //  Disk and connections,
    void *argument;                  //  and their first argument
    hard_state_t hard_state;         //  As it was saved last
    replica_log_t log;               //  Terms of the blocks
    replica_progress_t
        progress [MEMBERS_MAX];  //  Of the other members, while this one leads
    int64_t now;                 //  Of the call in hand
    replica_message_t received;  //  Message in hand, without its address
    uint64_t submitted;          //  Last block that was submitted
    uint64_t last_when_elected;  //  Last block when this replica was elected
    uint64_t leader_commit;      //  Highest commit index that a leader has reported
    int64_t grace_until;         //  End of the longer time-outs after a large block
    bool defers;                 //  Any other member should be elected first
    uint64_t
        committed_change;  //  Last change of the members that libraft knows as committed
    const char *fault;     //  Why it cannot go on
};

//  Blocks that are passed to libraft together with an event.

typedef struct {
    uint64_t first;             //  Number of the first one
    const stint_bytes_t *list;  //  Their bytes
    size_t count;               //  How many
} s_blocks_t;

static const s_blocks_t s_none = {0, NULL, 0};

static void s_step (replica_t *self, struct raft_event *event, const s_blocks_t *blocks);

//  ---------------------------------------------------------------------------------
//  Election time-outs

void
replica_defer_candidacy (replica_t *self, bool defers)
{
    self->defers = defers;
}

//  Returns the time that is added to time-outs at present: REPLICA_GRACE_MS or 0.

static int64_t
s_grace_ms (const replica_t *self)
{
    return self->now < self->grace_until ? REPLICA_GRACE_MS : 0;
}

//  Returns the time at which the timer of libraft expires, with the grace of a follower.

static int64_t
s_timeout_at (const replica_t *self)
{
    bool follows = self->raft.state == RAFT_FOLLOWER && replica_leader (self);
    return (int64_t) raft_timeout (&self->raft) + (follows ? s_grace_ms (self) : 0);
}

//  Returns the earliest time at which this replica may become a candidate, whatever libraft
//  says; 0 while it does not defer.

static int64_t
s_candidate_at (const replica_t *self)
{
    bool defers = self->defers && self->raft.state == RAFT_FOLLOWER;
    return defers ? (int64_t) self->raft.election_timer_start + REPLICA_DEFER_MS
                        + s_grace_ms (self)
                  : 0;
}

int64_t
replica_deadline (const replica_t *self)
{
    int64_t due = s_timeout_at (self), least = s_candidate_at (self);
    bool forgotten = least && !self->raft.follower_state.current_leader.id;
    return forgotten && least > due ? least : due;
}

//  Sets the time. Returns true when this replica leads but was stopped for the time of an
//  election: the others may have another leader, and the state of this one is outdated.

static bool
s_was_away (replica_t *self, int64_t now)
{
    bool late = now - self->now >= REPLICA_ELECTION_MS + s_grace_ms (self);
    self->now = now;
    return late && self->raft.state == RAFT_LEADER && self->raft.configuration.n > 1;
}

//  ---------------------------------------------------------------------------------
//  Votes of a member that does not know yet that it may vote
//
//  When a leader adds a voting member, the leader needs the new member's vote as soon as it
//  has written this change. When the leader loses its connections before other members have
//  received the change, it can only be elected again with the vote of the new member. So
//  a member must answer a candidate whatever its own list of members says (thesis 4.1): the
//  candidate decides whose votes count. libraft 0.22 refuses such votes, and a member
//  without a vote never forgets a leader that has failed.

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

//  Returns true when this replica votes for a candidate although libraft has refused the
//  vote.

static bool
s_grants_vote (replica_t *self)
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

//  Makes this replica forget a leader that was silent for too long, if libraft does not.

static void
s_forget_leader (replica_t *self)
{
    struct raft *raft = &self->raft;
    if (raft->state != RAFT_FOLLOWER || !raft->follower_state.current_leader.id)
        return;
    raft_free (raft->follower_state.current_leader.address);
    raft->follower_state.current_leader.address = NULL;
    raft->follower_state.current_leader.id = 0;
}

//  ---------------------------------------------------------------------------------
//  Recovery of a member that was started from an older copy of its store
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

//  Returns true if a message proves that this replica has lost blocks that it acknowledged.
//  The loss is then in the hard state.

static bool
s_detect_rollback (replica_t *self, const replica_message_t *message)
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

//  Returns true for a request for votes, from this replica or another one, whose candidate
//  lacks blocks that this replica may have lost.

static bool
s_bars_candidate (const replica_t *self, const replica_message_t *message)
{
    if (message->command != REPLICA_REQUEST_VOTE)
        return false;
    hard_state_entry_t last = {message->last_log_term, message->last_log_index};
    return last.index < self->leader_commit
           || hard_state_precedes (last, self->hard_state.lost);
}

//  ---------------------------------------------------------------------------------
//  Messages to the other members, and replication of blocks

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
    int64_t now = self->now - s_grace_ms (self);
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

//  If this replica leads, sends each member the next blocks that the member can take now.

static void
s_send_blocks (replica_t *self)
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

//  Sends a message that libraft has produced.

static void
s_send_message (replica_t *self, const struct raft_message *out)
{
    if (out->type == RAFT_APPEND_ENTRIES) {
        s_send_append (self, out);
        return;
    }
    replica_message_t message = replica_raft_out (out);
    if (s_bars_candidate (self, &message))
        return;
    if (message.command == REPLICA_INSTALL_SNAPSHOT) {
        //  libraft says next where the blocks go on
        replica_progress_t *progress = s_progress (self, out->server_id);
        if (progress)
            progress->probes = true;
        message.members = self->hard_state.members;
    }
    if (message.command == REPLICA_REQUEST_VOTE_RESULT && !message.vote_granted)
        message.vote_granted = s_grants_vote (self);
    //  libraft 0.22 answers a pre-vote with the term of the request. A candidate that is
    //  refused for its old term must learn ours: it may be the only one with all blocks
    if (message.command == REPLICA_REQUEST_VOTE_RESULT && !message.vote_granted
        && message.term < replica_term (self))
        message.term = replica_term (self);
    s_send (self, out->server_id, out->server_address, &message, 0, 0);
}

//  Answers a message of a leader with a later term, which makes the leader step down. The
//  answer acknowledges no block.

static void
s_depose_leader (replica_t *self, const replica_message_t *message, uint64_t term)
{
    replica_message_t answer = {.command = REPLICA_APPEND_ENTRIES_RESULT, .term = term};
    s_send (self, message->from, message->address, &answer, 0, 0);
}

//  Processes the answer of a member to blocks that were sent. Returns false for a refusal
//  of blocks that the member has accepted since: libraft 0.22 would never send blocks to
//  that member again.

static bool
s_note_answer (replica_t *self, const replica_message_t *message)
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

//  Repeats TIMEOUT_NOW when the target of a leadership transfer answers that it has stored
//  all blocks. libraft 0.22 sends this request once, and may do so while the last block is
//  still on its way: the target ignores the request then.

static void
s_repeat_timeout_now (replica_t *self, const replica_message_t *answer)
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

//  ---------------------------------------------------------------------------------
//  Updates that libraft asks for

//  Writes a block without records. The clock and the next numbers in its header are those
//  of the previous block.

static void
s_append_no_op (replica_t *self, uint64_t term)
{
    uint8_t block [JOURNAL_HEADER];
    uint64_t last = self->log.last;
    journal_header_t header = {0};
    if (last > self->log.last_included)
        journal_check (self->io->block (self->argument, last), &header);
    header.number = last + 1;
    header.epoch = term;
    journal_stamp (block, sizeof block, &header, true);
    replica_log_add (&self->log, term, NULL);
    self->io->append (self->argument, last + 1, (stint_bytes_t){block, sizeof block});
}

//  Appends blocks to the log. Where the leader has a block of another term under the same
//  number, the own log is first truncated before that number (section 5.3).

static void
s_append (replica_t *self, const struct raft_update *update, const s_blocks_t *blocks)
{
    uint64_t first = NUMBER (update->entries.index);
    if (first <= self->log.last) {
        replica_log_cut (&self->log, first - 1);
        self->io->cut (self->argument, first - 1);
    }
    for (unsigned index = 0; index < update->entries.n; index++) {
        const struct raft_entry *entry = &update->entries.batch [index];
        uint64_t number = first + index;
        if (number < blocks->first || number >= blocks->first + blocks->count) {
            s_append_no_op (self, entry->term);
            continue;
        }
        members_t members;
        stint_bytes_t block = blocks->list [number - blocks->first];
        bool change = entry->type == RAFT_CHANGE && replica_raft_change (block, &members);
        replica_log_add (&self->log, entry->term, change ? &members : NULL);
        self->io->append (self->argument, number, block);
        if (block.size >= REPLICA_LARGE_BYTES)
            self->grace_until = self->now + REPLICA_LARGE_MS;
    }
    if (update->entries.batch [0].batch != self)
        raft_free (update->entries.batch [0].batch);
    replica_memory_free_entries (self->memory, update);
}

//  Deletes all blocks of this replica, because the leader has trimmed the next blocks that
//  the replica would need.

static void
s_install (replica_t *self, struct raft_update *update)
{
    struct raft_snapshot_metadata *metadata = &update->snapshot.metadata;
    //  libraft has only a part of the properties that the message has
    self->hard_state.members = self->received.members;
    self->hard_state.cluster = self->received.cluster;
    self->hard_state.last_included = NUMBER (metadata->index);
    self->hard_state.last_included_term = metadata->term;
    self->hard_state.members_block = self->committed_change =
        NUMBER (metadata->configuration_index);
    replica_log_clear (&self->log);
    replica_log_init (&self->log, self->hard_state.last_included,
                      self->hard_state.last_included_term);
    self->io->save (self->argument, &self->hard_state, true);
    raft_free (update->snapshot.chunk.base);
    struct raft_event event = {.type = RAFT_PERSISTED_SNAPSHOT};
    event.persisted_snapshot.metadata = *metadata;
    event.persisted_snapshot.last = true;
    s_step (self, &event, &s_none);
}

//  Tells libraft that a change of the members has been committed.

static void
s_commit_changes (replica_t *self)
{
    for (size_t index = 0; index < self->log.change_count; index++) {
        const replica_change_t *change = &self->log.changes [index];
        if (change->number <= self->committed_change)
            continue;
        if (change->number > replica_committed (self))
            break;
        self->committed_change = change->number;
        struct raft_event event = {.type = RAFT_CONFIGURATION};
        event.configuration.index = INDEX (change->number);
        event.configuration.conf = replica_raft_members (&change->members);
        s_step (self, &event, &s_none);
    }
}

//  Passes an event to libraft, and does what libraft then asks for. A vote or a new term is
//  on the disk before any message is sent: otherwise this replica might vote twice in a
//  term (section 5.2).

static void
s_step (replica_t *self, struct raft_event *event, const s_blocks_t *blocks)
{
    struct raft_update update;
    event->time = (raft_time) self->now;
    bool led = self->raft.state == RAFT_LEADER;
    //  A leader steps down when no majority has answered within the election time-out
    int64_t grace_ms = led && event->type == RAFT_TIMEOUT ? s_grace_ms (self) : 0;
    if (grace_ms)
        raft_set_election_timeout (&self->raft,
                                   (unsigned) (REPLICA_ELECTION_MS + grace_ms));
    int rc = raft_step (&self->raft, event, &update);
    replica_memory_free_event (self->memory, event);
    if (grace_ms)
        raft_set_election_timeout (&self->raft, REPLICA_ELECTION_MS);
    if (rc == RAFT_NOMEM)
        abort ();
    if (rc != 0) {
        if (event->type != RAFT_SUBMIT && event->type != RAFT_TRANSFER)
            self->fault = "its blocks contradict those that the cluster has committed";
        return;
    }
    if (update.flags & (RAFT_UPDATE_CURRENT_TERM | RAFT_UPDATE_VOTED_FOR)) {
        self->hard_state.current_term = raft_current_term (&self->raft);
        self->hard_state.voted_for = raft_voted_for (&self->raft);
        self->io->save (self->argument, &self->hard_state, false);
    }
    if (update.flags & (RAFT_UPDATE_ENTRIES))
        s_append (self, &update, blocks);
    bool leads = self->raft.state == RAFT_LEADER;
    if (leads != led || event->type == RAFT_START)
        self->last_when_elected = self->submitted = self->log.last;
    if (update.flags & (RAFT_UPDATE_MESSAGES)) {
        for (unsigned index = 0; index < update.messages.n; index++)
            s_send_message (self, &update.messages.batch [index]);
    }
    if (update.flags & (RAFT_UPDATE_SNAPSHOT))
        s_install (self, &update);
    if (update.flags & (RAFT_UPDATE_COMMIT_INDEX))
        s_commit_changes (self);
}

//  ---------------------------------------------------------------------------------
//  Beginning and end

void
replica_bootstrap (hard_state_t *hard_state, uint64_t cluster, const char *address,
                   uint64_t base, uint64_t epoch, uint64_t records)
{
    hard_state->cluster = cluster;
    hard_state->current_term = hard_state->last_included_term = epoch;
    hard_state->voted_for = 0;
    hard_state->last_included = base;
    hard_state->members_block = 0;
    memset (&hard_state->members, 0, sizeof hard_state->members);
    bool put = members_put (&hard_state->members, hard_state->id, address, true);
    assert (put);
    hard_state->members.list [0].records = records;
}

replica_t *
replica_new (const hard_state_t *hard_state, const char *address, uint64_t seed,
             const replica_io_t *io, void *argument)
{
    replica_t *self = stint_make (1, sizeof *self);
    if (raft_init (&self->raft, NULL, NULL, hard_state->id, address) != 0)
        abort ();
    self->memory = replica_memory_probe ();
    assert (strlen (address) < MEMBERS_ADDRESS);
    memcpy (self->address, address, strlen (address));
    self->io = io;
    self->argument = argument;
    self->hard_state = *hard_state;
    self->committed_change = hard_state->members_block;
    replica_log_init (&self->log, hard_state->last_included,
                      hard_state->last_included_term);
    raft_seed (&self->raft, (unsigned) (seed ^ seed >> 32));
    raft_set_election_timeout (&self->raft, REPLICA_ELECTION_MS);
    raft_set_heartbeat_timeout (&self->raft, REPLICA_HEARTBEAT_MS);
    raft_set_max_inflight_entries (&self->raft, INFLIGHT_MAX);
    raft_set_pre_vote (&self->raft, true);
    return self;
}

void
replica_destroy (replica_t **self_p)
{
    replica_t *self = *self_p;
    if (!self)
        return;
    raft_close (&self->raft, NULL);
    replica_log_clear (&self->log);
    free (self);
    *self_p = NULL;
}

const char *
replica_load (replica_t *self, uint64_t number, stint_bytes_t block)
{
    journal_header_t header;
    const char *fault = journal_check (block, &header);
    if (fault || number <= self->log.last_included)
        return fault;
    if (number != self->log.last + 1 || header.number != number)
        return "its number is not the one it is kept under";
    if (header.epoch < replica_log_term (&self->log, self->log.last))
        return "it is of an earlier epoch than the block before it";
    if (header.epoch > self->hard_state.current_term)
        return "stint.cluster is older than the blocks";
    members_t members;
    bool change = replica_raft_change (block, &members);
    replica_log_add (&self->log, header.epoch, change ? &members : NULL);
    return NULL;
}

//  Returns all entries of the log for libraft, each with the term of its block.

static struct raft_entry *
s_entries (replica_t *self, size_t count)
{
    struct raft_entry *entries = stint_make (count + 1, sizeof *entries);
    size_t next = 0;
    for (size_t index = 0; index < count; index++) {
        uint64_t number = self->log.last_included + 1 + index;
        const replica_change_t *change = &self->log.changes [next];
        bool changes = next < self->log.change_count && change->number == number;
        next += changes;
        entries [index] = replica_raft_entry (replica_log_term (&self->log, number),
                                              changes ? &change->members : NULL, self);
    }
    return entries;
}

//  Begins a new term if this replica is the only voter, and returns true then. libraft lets
//  such a replica lead in its current term, without an election. But it may have led in
//  that term before, or have voted for a member that knows of more voters.

static bool
s_begin_term_alone (replica_t *self)
{
    const members_t *members = replica_members (self);
    const member_t *me = members_find (members, self->hard_state.id);
    if (!me || !me->votes || members_voters (members) > 1)
        return false;
    self->hard_state.current_term++;
    self->hard_state.voted_for = 0;
    self->io->save (self->argument, &self->hard_state, false);
    return true;
}

void
replica_start (replica_t *self, int64_t now)
{
    self->now = now;
    s_begin_term_alone (self);
    size_t count = self->log.last - self->log.last_included;
    struct raft_entry *entries = s_entries (self, count);
    struct raft_snapshot_metadata metadata = {.index = INDEX (self->log.last_included),
                                              .term = self->log.last_included_term,
                                              .configuration_index =
                                                  INDEX (self->hard_state.members_block)};
    struct raft_event event = {.type = RAFT_START};
    event.start.term = self->hard_state.current_term;
    event.start.voted_for = self->hard_state.voted_for;
    if (self->hard_state.cluster) {
        metadata.configuration = replica_raft_members (&self->hard_state.members);
        event.start.metadata = &metadata;
        event.start.start_index = INDEX (self->log.last_included + 1);
        event.start.entries = entries;
        event.start.n_entries = (unsigned) count;
    }
    else
        event.start.start_index = 1;
    s_step (self, &event, &s_none);
    replica_raft_free (entries, count);
    free (entries);
}

//  ---------------------------------------------------------------------------------
//  Events: time, stored blocks, submitted blocks, and messages

//  Passes the submitted blocks to libraft, which refuses them during a transfer, so that
//  the successor can catch up (thesis 3.10).

static void
s_submit (replica_t *self)
{
    while (self->raft.state == RAFT_LEADER && !raft_transferee (&self->raft)
           && self->submitted > self->log.last && !self->fault) {
        uint64_t number = self->log.last + 1;
        members_t members;
        stint_bytes_t block = self->io->block (self->argument, number);
        bool change = replica_raft_change (block, &members);
        struct raft_entry entry = replica_raft_entry (raft_current_term (&self->raft),
                                                      change ? &members : NULL, self);
        struct raft_event event = {.type = RAFT_SUBMIT};
        event.submit.entries = &entry;
        event.submit.n = 1;
        s_step (self, &event, &(s_blocks_t){number, &block, 1});
        replica_raft_free (&entry, 1);
        if (self->log.last < number)
            self->fault = "a change of the members came while another one was on its way";
    }
}

//  Sets the time. A leader that was away is shown a later term, because that ends any
//  leadership (section 5.1).

static void
s_note_time (replica_t *self, int64_t now)
{
    if (!s_was_away (self, now))
        return;
    struct raft_message in =
        replica_raft_in (&(replica_message_t){.command = REPLICA_APPEND_ENTRIES_RESULT,
                                              .from = self->hard_state.id,
                                              .address = self->address,
                                              .term = replica_term (self) + 1});
    struct raft_event event = {.type = RAFT_RECEIVE, .receive.message = &in};
    s_step (self, &event, &s_none);
}

//  libraft has no call that begins a term, and a follower ignores an answer with a later
//  term. So the new term of the only voter is written into its state.

static void
s_time_out (replica_t *self)
{
    if (self->raft.state == RAFT_FOLLOWER && s_begin_term_alone (self)) {
        self->raft.current_term = self->hard_state.current_term;
        self->raft.voted_for = 0;
    }
    struct raft_event event = {.type = RAFT_TIMEOUT};
    s_step (self, &event, &s_none);
}

void
replica_tick (replica_t *self, int64_t now)
{
    s_note_time (self, now);
    if (now >= s_timeout_at (self)) {
        if (now >= s_candidate_at (self))
            s_time_out (self);
        s_forget_leader (self);
    }
    s_send_blocks (self);
    s_submit (self);
}

void
replica_stored (replica_t *self, int64_t now, uint64_t number)
{
    s_note_time (self, now);
    if (number <= self->log.last_included || number > self->log.last
        || INDEX (number) <= self->raft.last_stored)
        return;
    struct raft_event event = {.type = RAFT_PERSISTED_ENTRIES};
    event.persisted_entries.index = INDEX (number);
    s_step (self, &event, &s_none);
}

void
replica_submit (replica_t *self, int64_t now, uint64_t number)
{
    assert (self->raft.state == RAFT_LEADER && number == self->submitted + 1);
    self->now = now;
    self->submitted = number;
    s_submit (self);
}

replica_taken_t
replica_receive (replica_t *self, int64_t now, stint_bytes_t header,
                 const stint_bytes_t *blocks, size_t count)
{
    replica_message_t message;
    char address [MEMBERS_ADDRESS];
    self->now = now;
    if (!replica_message_read (&message, header, address))
        return REPLICA_MALFORMED;
    if (message.to != self->hard_state.id
        || (self->hard_state.cluster && message.cluster
            && message.cluster != self->hard_state.cluster))
        return REPLICA_FOREIGN;
    if (count > 0 && message.command != REPLICA_APPEND_ENTRIES)
        return REPLICA_MALFORMED;
    if (s_detect_rollback (self, &message)) {
        s_depose_leader (self, &message, message.term + 1);
        return REPLICA_TAKEN;
    }
    //  libraft 0.22 would acknowledge an uninitialized index in the current term, which the
    //  sender may lead as well
    if (message.command == REPLICA_INSTALL_SNAPSHOT && message.term < replica_term (self)) {
        s_depose_leader (self, &message, replica_term (self));
        return REPLICA_TAKEN;
    }
    if (s_bars_candidate (self, &message))
        return REPLICA_TAKEN;
    struct raft_entry *entries = replica_raft_entries (&message, blocks, count);
    if (!entries)
        return REPLICA_MALFORMED;
    if (!s_note_answer (self, &message)) {
        free (entries);
        return REPLICA_TAKEN;
    }
    self->received = message;
    struct raft_message in = replica_raft_in (&message);
    if (in.type == RAFT_APPEND_ENTRIES) {
        in.append_entries.entries = entries;
        in.append_entries.n_entries = (unsigned) count;
    }
    struct raft_event event = {.type = RAFT_RECEIVE};
    event.receive.message = &in;
    s_step (self, &event,
            &(s_blocks_t){NUMBER (message.prev_log_index + 1), blocks, count});
    replica_raft_free (entries, count);
    free (entries);
    if (message.time && message.term == raft_current_term (&self->raft))
        self->io->set_time (self->argument, message.time);
    s_repeat_timeout_now (self, &message);
    s_send_blocks (self);
    s_submit (self);
    return REPLICA_TAKEN;
}

//  ---------------------------------------------------------------------------------
//  State of the replica

const members_t *
replica_members (const replica_t *self)
{
    const replica_log_t *log = &self->log;
    return log->change_count ? &log->changes [log->change_count - 1].members
                             : &self->hard_state.members;
}

uint64_t
replica_committed (const replica_t *self)
{
    raft_index place = raft_commit_index (&self->raft);
    return place > INDEX (self->log.last_included) ? NUMBER (place)
                                                   : self->log.last_included;
}

uint64_t
replica_last (const replica_t *self)
{
    return self->log.last;
}

uint64_t
replica_term (const replica_t *self)
{
    return raft_current_term (&self->raft);
}

replica_role_t
replica_role (const replica_t *self)
{
    if (self->raft.state != RAFT_LEADER)
        return REPLICA_FOLLOWER;
    return replica_committed (self) < self->last_when_elected ? REPLICA_ELECTED
                                                              : REPLICA_LEADER;
}

uint64_t
replica_leader (const replica_t *self)
{
    if (self->raft.state == RAFT_LEADER)
        return self->hard_state.id;
    return self->raft.state == RAFT_FOLLOWER ? self->raft.follower_state.current_leader.id
                                             : 0;
}

uint64_t
replica_match (const replica_t *self, uint64_t member, int64_t *heard_at)
{
    *heard_at = 0;
    for (size_t index = 0; index < MEMBERS_MAX; index++) {
        const replica_progress_t *progress = &self->progress [index];
        if (progress->member == member && self->raft.state == RAFT_LEADER) {
            *heard_at = progress->heard_at;
            return progress->match;
        }
    }
    return 0;
}

bool
replica_is_current (const replica_t *self, uint64_t member)
{
    int64_t heard_at;
    uint64_t stored = replica_match (self, member, &heard_at);
    //  Without any block it would not know the members, nor that it may vote
    return stored > 0 && stored + CURRENT_BLOCKS >= self->log.last;
}

bool
replica_lags (const replica_t *self, uint64_t member)
{
    for (size_t index = 0; index < MEMBERS_MAX; index++) {
        if (self->progress [index].member == member && self->raft.state == RAFT_LEADER)
            return replica_progress_lags (&self->progress [index]);
    }
    return false;
}

const char *
replica_failed (const replica_t *self)
{
    return self->fault;
}

//  ---------------------------------------------------------------------------------
//  Changes of the members and of the leader, and trimming

bool
replica_may_change (const replica_t *self)
{
    return replica_role (self) == REPLICA_LEADER && self->submitted == self->log.last
           && self->raft.configuration_uncommitted_index == 0
           && raft_transferee (&self->raft) == 0;
}

void
replica_write_change (const members_t *members, stint_writer_t *out)
{
    stint_writer_t list = {NULL, 0, 0};
    members_write (members, &list);
    stint_write_array (out, 3);
    stint_write_number (out, RECORD_MEMBERS);
    stint_write_bytes (out, stint_writer_bytes (&list));
    members_write_rest (members, out);
    stint_writer_clear (&list);
}

bool
replica_transfer_leadership (replica_t *self, int64_t now, uint64_t member)
{
    self->now = now;
    struct raft_event event = {.type = RAFT_TRANSFER};
    event.transfer.server_id = member;
    s_step (self, &event, &s_none);
    return raft_transferee (&self->raft) == member;
}

bool
replica_is_transferring (const replica_t *self)
{
    return raft_transferee (&self->raft) != 0;
}

uint64_t
replica_trim (replica_t *self, int64_t now, uint64_t number, uint64_t must)
{
    self->now = now;
    if (number > replica_committed (self))
        number = replica_committed (self);
    //  A majority without this broker may have committed blocks that its own disk still
    //  writes
    uint64_t stored = self->raft.last_stored;
    if (INDEX (number) > stored)
        number = stored > INDEX (self->log.last_included) ? NUMBER (stored)
                                                          : self->log.last_included;
    if (must > number)
        must = number;
    for (size_t index = 0; index < MEMBERS_MAX && self->raft.state == RAFT_LEADER;
         index++) {
        const replica_progress_t *progress = &self->progress [index];
        bool connected =
            progress->member && now - progress->heard_at < REPLICA_CONNECTED_MS;
        if (connected && progress->match < number)
            number = progress->match > must ? progress->match : must;
    }
    if (number <= self->log.last_included)
        return self->log.last_included;
    const replica_change_t *change = replica_log_trim (&self->log, number);
    if (change) {
        self->hard_state.members = change->members;
        self->hard_state.members_block = change->number;
    }
    self->hard_state.last_included = number;
    self->hard_state.last_included_term = self->log.last_included_term;
    self->io->save (self->argument, &self->hard_state, false);
    struct raft_event event = {.type = RAFT_SNAPSHOT};
    event.snapshot.metadata.index = INDEX (number);
    event.snapshot.metadata.term = self->log.last_included_term;
    event.snapshot.metadata.configuration_index = INDEX (self->hard_state.members_block);
    event.snapshot.metadata.configuration =
        replica_raft_members (&self->hard_state.members);
    s_step (self, &event, &s_none);
    return number;
}
