//  replica_message: what the brokers of a cluster say to each other
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/replica_message.h"

#include <string.h>

#define VERSION 1  //  Of the header
#define FIELDS 16  //  Elements of the array; one more with members, and two with a time
#define ITEMS_MAX                                                                          \
    (FIELDS + 4 * MEMBERS_MAX)  //  Values in the header, at most, and some more

void
replica_message_write (const replica_message_t *self, stint_writer_t *out)
{
    bool timed = self->time > 0;
    bool more = self->members.bootstrapped || timed;
    stint_write_array (out, FIELDS + 0u + more + timed);
    stint_write_number (out, VERSION);
    stint_write_number (out, self->command);
    stint_write_number (out, self->cluster);
    stint_write_number (out, self->from);
    stint_write_number (out, self->to);
    stint_write_text (out, self->address);
    stint_write_number (out, self->term);
    stint_write_number (out, self->prev_log_index);
    stint_write_number (out, self->prev_log_term);
    stint_write_number (out, self->leader_commit);
    stint_write_number (out, self->rejected);
    stint_write_boolean (out, self->vote_granted);
    stint_write_boolean (out, self->pre_vote);
    stint_write_boolean (out, self->disrupt_leader);
    stint_write_number (out, self->configuration_index);
    members_write (&self->members, out);
    if (self->members.bootstrapped)
        members_write_rest (&self->members, out);
    else if (more)
        stint_write_bytes (out, (stint_bytes_t){NULL, 0});
    if (timed)
        stint_write_number (out, (uint64_t) self->time);
}

//  Returns false when the numbers in a message contradict each other, so that libraft would
//  abort.

static bool
s_makes_sense (const replica_message_t *self)
{
    if (self->from == 0 || self->term == 0)
        return false;
    if (self->command == REPLICA_APPEND_ENTRIES_RESULT)
        return self->rejected == 0 || self->last_log_index < self->rejected;
    if (self->command == REPLICA_INSTALL_SNAPSHOT)
        return self->last_included_index > 0 && self->last_included_term > 0
               && self->members.count > 0;
    return (self->prev_log_index > 0) == (self->prev_log_term > 0);
}

bool
replica_message_read (replica_message_t *self, stint_bytes_t header, char *address)
{
    memset (self, 0, sizeof *self);
    if (!stint_pack_valid (header, ITEMS_MAX))
        return false;
    stint_reader_t reader = stint_reader_of (header);
    uint32_t fields = stint_read_array (&reader);
    if (fields < FIELDS || stint_read_number (&reader) != VERSION)
        return false;
    uint64_t command = stint_read_number (&reader);
    if (command < REPLICA_APPEND_ENTRIES || command > REPLICA_TIMEOUT_NOW)
        return false;
    self->command = (replica_command_t) command;
    self->cluster = stint_read_number (&reader);
    self->from = stint_read_number (&reader);
    self->to = stint_read_number (&reader);
    stint_bytes_t text = stint_read_bytes (&reader);
    if (text.size == 0 || text.size >= MEMBERS_ADDRESS)
        return false;
    memcpy (address, text.data, text.size);
    address [text.size] = 0;
    self->address = address;
    self->term = stint_read_number (&reader);
    self->prev_log_index = stint_read_number (&reader);
    self->prev_log_term = stint_read_number (&reader);
    self->leader_commit = stint_read_number (&reader);
    self->rejected = stint_read_number (&reader);
    self->vote_granted = stint_read_boolean (&reader);
    self->pre_vote = stint_read_boolean (&reader);
    self->disrupt_leader = stint_read_boolean (&reader);
    self->configuration_index = stint_read_number (&reader);
    if (!members_read (&self->members, &reader))
        return false;
    stint_bytes_t rest =
        fields > FIELDS ? stint_read_bytes (&reader) : (stint_bytes_t){NULL, 0};
    uint64_t time = fields > FIELDS + 1 ? stint_read_number (&reader) : 0;
    self->time = time < INT64_MAX / 2 ? (int64_t) time : 0;
    return members_read_rest (&self->members, rest) && !reader.bad && s_makes_sense (self);
}
