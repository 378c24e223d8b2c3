//  replica_raft: blocks, members and messages as libraft has them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/replica_raft.h"

#include "broker/cluster/raft/replica.h"

#include "broker/core/journal/journal_form.h"
#include "broker/core/journal/journal_size.h"
#include "broker/core/journal/record_members.h"
#include "common/containers/stint_memory.h"

#include <stdlib.h>

const bool replica_available = true;

#define VERSION 2  //  Of the messages of libraft 0.22 that have one

struct raft_configuration
replica_raft_members (const members_t *members)
{
    struct raft_configuration configuration;
    raft_configuration_init (&configuration);
    for (uint32_t index = 0; index < members->count; index++) {
        const member_t *member = &members->list [index];
        int rc = raft_configuration_add (&configuration, member->id, member->address,
                                         member->votes ? RAFT_VOTER : RAFT_STANDBY);
        if (rc != 0)
            abort ();
    }
    return configuration;
}

struct raft_entry
replica_raft_entry (uint64_t term, const members_t *change, void *batch)
{
    struct raft_entry entry = {.term = term, .type = RAFT_COMMAND, .batch = batch};
    if (change) {
        struct raft_configuration configuration = replica_raft_members (change);
        entry.type = RAFT_CHANGE;
        if (raft_configuration_encode (&configuration, &entry.buf) != 0)
            abort ();
        raft_configuration_close (&configuration);
    }
    return entry;
}

void
replica_raft_free (struct raft_entry *entries, size_t count)
{
    for (size_t index = 0; index < count; index++) {
        if (entries [index].buf.base)
            raft_free (entries [index].buf.base);
    }
}

bool
replica_raft_change (stint_bytes_t block, members_t *members)
{
    record_any_t record;
    stint_bytes_t records = {block.data + JOURNAL_HEADER, block.size - JOURNAL_HEADER};
    if (records.size == 0 || !record_none_of_broker (block))
        return false;
    stint_reader_t reader = stint_reader_of (records);
    if (record_read (&record, &reader) != 1 || record.head.kind != RECORD_MEMBERS)
        return false;
    reader = stint_reader_of (record.members.list);
    return stint_pack_valid (record.members.list, 4 * MEMBERS_MAX)
           && members_read (members, &reader)
           && members_read_rest (members, record.members.rest);
}

struct raft_entry *
replica_raft_entries (const replica_message_t *message, const stint_bytes_t *blocks,
                      size_t count)
{
    struct raft_entry *entries = stint_make (count + 1, sizeof *entries);
    void *batch = count ? raft_malloc (1) : NULL;
    if (count && !batch)
        abort ();
    uint64_t term = message->prev_log_term;
    for (size_t index = 0; index < count; index++) {
        journal_header_t header;
        members_t members;
        const char *fault = journal_check (blocks [index], &header);
        bool change = !fault && replica_raft_change (blocks [index], &members);
        if (fault || (change && index > 0)
            || INDEX (header.number) != message->prev_log_index + 1 + index
            || header.epoch < term || header.epoch > message->term) {
            replica_raft_free (entries, index);
            free (entries);
            raft_free (batch);
            return NULL;
        }
        term = header.epoch;
        entries [index] = replica_raft_entry (term, change ? &members : NULL, batch);
    }
    return entries;
}

replica_message_t
replica_raft_out (const struct raft_message *message)
{
    replica_message_t out = {0};
    if (message->type == RAFT_APPEND_ENTRIES_RESULT) {
        out.command = REPLICA_APPEND_ENTRIES_RESULT;
        out.term = message->append_entries_result.term;
        out.last_log_index = message->append_entries_result.last_log_index;
        out.rejected = message->append_entries_result.rejected;
        //  libraft leaves this open when it refuses a leader of an earlier term
        if (out.rejected && out.last_log_index >= out.rejected)
            out.last_log_index = out.rejected - 1;
    }
    else if (message->type == RAFT_REQUEST_VOTE) {
        out.command = REPLICA_REQUEST_VOTE;
        out.term = message->request_vote.term;
        out.last_log_index = message->request_vote.last_log_index;
        out.last_log_term = message->request_vote.last_log_term;
        out.disrupt_leader = message->request_vote.disrupt_leader;
        out.pre_vote = message->request_vote.pre_vote;
    }
    else if (message->type == RAFT_REQUEST_VOTE_RESULT) {
        out.command = REPLICA_REQUEST_VOTE_RESULT;
        out.term = message->request_vote_result.term;
        out.vote_granted = message->request_vote_result.vote_granted;
        out.pre_vote = message->request_vote_result.pre_vote;
    }
    else if (message->type == RAFT_INSTALL_SNAPSHOT) {
        out.command = REPLICA_INSTALL_SNAPSHOT;
        out.term = message->install_snapshot.term;
        out.last_included_index = message->install_snapshot.last_index;
        out.last_included_term = message->install_snapshot.last_term;
        out.configuration_index = message->install_snapshot.conf_index;
    }
    else {
        out.command = REPLICA_TIMEOUT_NOW;
        out.term = message->timeout_now.term;
        out.last_log_index = message->timeout_now.last_log_index;
        out.last_log_term = message->timeout_now.last_log_term;
    }
    return out;
}

static void
s_install_in (const replica_message_t *message, struct raft_message *in)
{
    in->type = RAFT_INSTALL_SNAPSHOT;
    in->install_snapshot.term = message->term;
    in->install_snapshot.last_index = message->last_included_index;
    in->install_snapshot.last_term = message->last_included_term;
    in->install_snapshot.conf = replica_raft_members (&message->members);
    in->install_snapshot.conf_index = message->configuration_index;
    //  There is no other state than the blocks, but libraft wants to free some
    in->install_snapshot.data = (struct raft_buffer){raft_malloc (1), 1};
    if (!in->install_snapshot.data.base)
        abort ();
}

struct raft_message
replica_raft_in (const replica_message_t *message)
{
    struct raft_message in = {.server_id = message->from,
                              .server_address = message->address};
    if (message->command == REPLICA_APPEND_ENTRIES) {
        in.type = RAFT_APPEND_ENTRIES;
        in.append_entries.term = message->term;
        in.append_entries.prev_log_index = message->prev_log_index;
        in.append_entries.prev_log_term = message->prev_log_term;
        in.append_entries.leader_commit = message->leader_commit;
    }
    else if (message->command == REPLICA_APPEND_ENTRIES_RESULT) {
        in.type = RAFT_APPEND_ENTRIES_RESULT;
        in.append_entries_result.version = VERSION;
        in.append_entries_result.term = message->term;
        in.append_entries_result.last_log_index = message->last_log_index;
        in.append_entries_result.rejected = message->rejected;
    }
    else if (message->command == REPLICA_REQUEST_VOTE) {
        in.type = RAFT_REQUEST_VOTE;
        in.request_vote = (struct raft_request_vote){VERSION,
                                                     message->term,
                                                     message->from,
                                                     message->last_log_index,
                                                     message->last_log_term,
                                                     message->disrupt_leader,
                                                     message->pre_vote};
    }
    else if (message->command == REPLICA_REQUEST_VOTE_RESULT) {
        in.type = RAFT_REQUEST_VOTE_RESULT;
        in.request_vote_result.version = VERSION;
        in.request_vote_result.term = message->term;
        in.request_vote_result.vote_granted = message->vote_granted;
        in.request_vote_result.pre_vote = message->pre_vote;
    }
    else if (message->command == REPLICA_INSTALL_SNAPSHOT)
        s_install_in (message, &in);
    else {
        in.type = RAFT_TIMEOUT_NOW;
        in.timeout_now.term = message->term;
        in.timeout_now.last_log_index = message->last_log_index;
        in.timeout_now.last_log_term = message->last_log_term;
    }
    return in;
}
