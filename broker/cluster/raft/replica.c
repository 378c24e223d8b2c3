//  replica: one broker's part in keeping the journal on several machines
//  SPDX-License-Identifier: MPL-2.0
//
//  A majority of copies commits a block only if the present leader wrote it; older blocks
//  are committed along with it (section 5.4.2). So a new leader first writes a block
//  without records (section 8).

#include "broker/cluster/raft/replica_inside.h"

#include "broker/core/journal/journal_size.h"
#include "common/containers/stint_memory.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define INFLIGHT_MAX 65536  //  Blocks that libraft lets a member lag behind before it waits
#define CURRENT_BLOCKS 20   //  Blocks that a member may lack when it begins to vote

//  Blocks that are passed to libraft together with an event.

typedef struct {
    uint64_t first;             //  Number of the first one
    const stint_bytes_t *list;  //  Their bytes
    size_t count;               //  How many
} s_blocks_t;

static const s_blocks_t s_none = {0, NULL, 0};

static void s_step (replica_t *self, struct raft_event *event, const s_blocks_t *blocks);

//  ---------------------------------------------------------------------------------
//  Members

const members_t *
replica_members (const replica_t *self)
{
    const replica_log_t *log = &self->log;
    return log->change_count ? &log->changes [log->change_count - 1].members
                             : &self->hard_state.members;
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
    int64_t grace_ms = led && event->type == RAFT_TIMEOUT ? replica_grace_ms (self) : 0;
    if (grace_ms)
        raft_set_election_timeout (&self->raft,
                                   (unsigned) (REPLICA_ELECTION_MS + grace_ms));
    int rc = raft_step (&self->raft, event, &update);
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
            replica_send_message (self, &update.messages.batch [index]);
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

void
replica_start (replica_t *self, int64_t now)
{
    self->now = now;
    const members_t *members = replica_members (self);
    const member_t *me = members_find (members, self->hard_state.id);
    if (me && me->votes && members_voters (members) == 1) {
        //  libraft lets the only voter lead on in its old term, but epochs are never used
        //  twice
        self->hard_state.current_term++;
        self->hard_state.voted_for = 0;
        self->io->save (self->argument, &self->hard_state, false);
    }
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
    if (!replica_was_away (self, now))
        return;
    struct raft_message in =
        replica_raft_in (&(replica_message_t){.command = REPLICA_APPEND_ENTRIES_RESULT,
                                              .from = self->hard_state.id,
                                              .term = replica_term (self) + 1});
    struct raft_event event = {.type = RAFT_RECEIVE, .receive.message = &in};
    s_step (self, &event, &s_none);
}

void
replica_tick (replica_t *self, int64_t now)
{
    s_note_time (self, now);
    if (now >= replica_timeout_at (self)) {
        struct raft_event event = {.type = RAFT_TIMEOUT};
        if (now >= replica_candidate_at (self))
            s_step (self, &event, &s_none);
        replica_forget_leader (self);
    }
    replica_send_blocks (self);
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
    if (replica_detect_rollback (self, &message)) {
        replica_depose_leader (self, &message);
        return REPLICA_TAKEN;
    }
    if (replica_bars_candidate (self, &message))
        return REPLICA_TAKEN;
    struct raft_entry *entries = replica_raft_entries (&message, blocks, count);
    if (!entries)
        return REPLICA_MALFORMED;
    if (!replica_note_answer (self, &message)) {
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
    replica_repeat_timeout_now (self, &message);
    replica_send_blocks (self);
    s_submit (self);
    return REPLICA_TAKEN;
}

//  ---------------------------------------------------------------------------------
//  State of the replica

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
