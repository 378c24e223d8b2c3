//  cluster_change: changes of the leader and of the members, by themselves and by order
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_inside.h"

#include "broker/cluster/cluster_view.h"
#include "broker/core/journal/word.h"
#include "common/os/stint_log.h"

#include <stdio.h>
#include <string.h>

#define TRANSFER_MS 6000  //  Longest wait for the last blocks of a broker that is to lead

//  ---------------------------------------------------------------------------------
//  The leader

void
cluster_let_lead (cluster_t *self, const member_t *member)
{
    int64_t now = stint_clock_ms ();
    self->transfer = (cluster_transfer_t){.id = member->id, .until = now + TRANSFER_MS};
    cluster_await_successor (self, now);
}

//  No task is accepted from the handover on until the other broker leads, so the handover
//  begins only when that broker has all but the last blocks. A broker that never gets so
//  far under the present load gets its chance at the end of the wait: it receives the rest
//  while no new blocks are written.
//  Only one handover runs at a time. The next one begins when a handover to a broker that
//  has stopped meanwhile ends, after REPLICA_ELECTION_MS.

void
cluster_await_successor (cluster_t *self, int64_t now)
{
    uint64_t id = self->transfer.id;
    const member_t *member = members_find (replica_members (self->replica), id);
    if (!id)
        return;
    if (!member || !cluster_leads (self) || id == replica_leader (self->replica)) {
        self->transfer.id = 0;
        return;
    }
    bool late = now >= self->transfer.until;
    cluster_look_t state = cluster_look (self, member);
    bool begun = state.near && (state.ready || late)
                 && replica_transfer_leadership (self->replica, now, id);
    if (!begun && !late)
        return;
    self->transfer.id = 0;
    if (!begun)
        stint_log (STINT_LOG_WARNING, "cluster.leading_on",
                   stint_field_text ("asked", member->address),
                   stint_field_text ("why",
                                     "that broker did not get all blocks in time, or "
                                     "does not run any more"));
}

bool
cluster_begin_transfer (cluster_t *self)
{
    const member_t *successor = cluster_leads (self) ? cluster_successor (self) : NULL;
    if (successor && !self->transfer.id && !replica_is_transferring (self->replica))
        cluster_let_lead (self, successor);
    return successor != NULL;
}

//  ---------------------------------------------------------------------------------
//  Orders of an operator, and why they are refused

static bool
s_is_busy (const cluster_t *self, const char *address)
{
    const cluster_request_t *request = &self->request;
    return request->term == replica_term (self->replica)
           && strcmp (request->address, address) != 0;
}

static const char *
s_refuse_add (const cluster_t *self, const char *address)
{
    const members_t *members = replica_members (self->replica);
    const discovery_hello_t *broker =
        discovery_find (&self->discovery, address, stint_clock_ms ());
    bool full = members->count + members->expected_count >= MEMBERS_MAX;
    if (members_at (members, address) || (broker && members_find (members, broker->id)))
        return "it is already a member";
    if (!broker)
        return "no broker runs there that knows this cluster; start it with an empty store "
               "and with --cluster, the addresses of all members and its own";
    if (members_dismissed (members, broker->id))
        return "its store was removed from this cluster; start it with an empty one";
    if (broker->cluster && broker->cluster != self->disk->hard_state.cluster)
        return "it belongs to another cluster; its log says which store to keep";
    if (members_outdate (members, broker->records))
        return "its version is older than records of this cluster; upgrade it";
    if (!broker->cluster && broker->blocks > 0)
        return "its store has tasks of its own; its log says which store to keep";
    if (full && !members_expects (members, address))
        return "a cluster has at most 7 brokers; remove another one first";
    return s_is_busy (self, address) ? "another broker is being added or removed; try again"
                                     : NULL;
}

static const char *
s_refuse_remove (const cluster_t *self, const char *address)
{
    const members_t *members = replica_members (self->replica);
    const member_t *member = members_at (members, address);
    if (!member && !members_expects (members, address))
        return "no broker of the cluster has this address";
    if (member && member->id == replica_leader (self->replica))
        return "it leads; let another broker lead first: stint cluster handover";
    if (member && !members_can_spare (members, member->id, cluster_running (self, false)))
        return "too few of the other brokers run: the cluster would stop without it; start "
               "them, or first remove one that does not run";
    if (member && !members_can_spare (members, member->id, cluster_running (self, true)))
        return "too few of the other brokers can store tasks at once: the cluster would "
               "stop; "
               "stint cluster says what they lack";
    return s_is_busy (self, address) ? "another broker is being added or removed; try again"
                                     : NULL;
}

static void
s_request_change (cluster_t *self, const char *address, bool adds)
{
    const discovery_hello_t *broker =
        discovery_find (&self->discovery, address, stint_clock_ms ());
    self->request = (cluster_request_t){.term = replica_term (self->replica),
                                        .id = adds && broker ? broker->id : 0,
                                        .records = broker ? broker->records : 0};
    snprintf (self->request.address, sizeof self->request.address, "%s", address);
}

static const char *
s_refuse_to_lead (const cluster_t *self, const char *address)
{
    const member_t *member = members_at (replica_members (self->replica), address);
    if (!member)
        return "no broker of the cluster has this address";
    if (member->id == replica_leader (self->replica))
        return NULL;
    cluster_look_t state = cluster_look (self, member);
    return !state.runs ? "that broker does not run, or cannot be reached"
           : !state.near
               ? "that broker lacks too many blocks to lead soon; wait until stint "
                 "cluster shows it as a standby"
               : NULL;
}

//  Copies the address of a command; an address that is too long becomes empty, and so that
//  of no broker.

static void
s_copy (char address [MEMBERS_ADDRESS], stint_bytes_t text)
{
    memset (address, 0, MEMBERS_ADDRESS);
    if (text.size > 0 && text.size < MEMBERS_ADDRESS)
        memcpy (address, text.data, text.size);
}

const char *
cluster_refusal (const cluster_t *self, stint_bytes_t operation, stint_bytes_t text)
{
    char address [MEMBERS_ADDRESS];
    s_copy (address, text);
    if (word_is (operation, "add"))
        return s_refuse_add (self, address);
    return word_is (operation, "remove") ? s_refuse_remove (self, address)
                                         : s_refuse_to_lead (self, address);
}

void
cluster_operate (cluster_t *self, stint_bytes_t operation, stint_bytes_t text)
{
    char address [MEMBERS_ADDRESS];
    s_copy (address, text);
    const member_t *member = members_at (replica_members (self->replica), address);
    if (!word_is (operation, "handover"))
        s_request_change (self, address, word_is (operation, "add"));
    else if (member)
        cluster_let_lead (self, member);
}

//  ---------------------------------------------------------------------------------
//  The next change

//  Makes the change that an operator has asked for. Returns false when there is none.

static bool
s_take_request (cluster_t *self, members_t *members)
{
    cluster_request_t request = self->request;
    self->request.term = 0;
    if (request.term != replica_term (self->replica))
        return false;
    if (request.id)
        return members_join (members, request.id, request.address, request.records);
    bool there =
        members_at (members, request.address) || members_expects (members, request.address);
    members_dismiss (members, request.address);
    return there;
}

stint_bytes_t
cluster_next_change (cluster_t *self)
{
    members_running_t running [DISCOVERY_MAX + 1];
    const char *list [MEMBERS_MAX];
    const discovery_t *discovery = &self->discovery;
    self->change.size = 0;
    if (!replica_may_change (self->replica))
        return stint_writer_bytes (&self->change);
    members_t members = *replica_members (self->replica);
    const hard_state_t *hard_state = &self->disk->hard_state;
    size_t count =
        discovery_running (discovery, hard_state->cluster, stint_clock_ms (), running);
    for (size_t index = 0; index < count; index++)
        running [index].current = replica_is_current (self->replica, running [index].id);
    running [count++] = (members_running_t){
        hard_state->id, discovery->list [discovery->own], false, RECORD_NEWEST};
    for (uint32_t index = 0; index < discovery->count; index++)
        list [index] = discovery->list [index];
    members_bootstrap (&members, list, discovery->count);
    if (s_take_request (self, &members) || members_next (&members, running, count))
        replica_write_change (&members, &self->change);
    return stint_writer_bytes (&self->change);
}

uint64_t
cluster_make_change (cluster_t *self, uint64_t epoch, stint_writer_t *block)
{
    journal_header_t header = {0};
    uint64_t last = self->disk->last;
    if (last > self->disk->hard_state.last_included)
        journal_check (cluster_block (self, last), &header);
    header.number = last + 1;
    header.epoch = epoch;
    stint_writer_reserve (block, JOURNAL_HEADER + self->change.size);
    memcpy (block->data + JOURNAL_HEADER, self->change.data, self->change.size);
    block->size = JOURNAL_HEADER + self->change.size;
    journal_stamp (block->data, block->size, &header, true);
    return header.number;
}

void
cluster_tell_records (const cluster_t *self, core_t *core)
{
    const char *oldest = NULL;
    uint64_t newest = self ? members_records (replica_members (self->replica), &oldest) : 0;
    core_tell_records (core, newest, oldest);
}
