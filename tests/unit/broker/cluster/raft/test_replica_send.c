//  test_replica_send: the messages of a leader to a member that lacks blocks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/replica.h"
#include "broker/core/journal/journal_size.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>
#include <string.h>

TestSuite (replica_send, .init = check_needs_raft);

#define S_BLOCKS 20
#define S_SIZE (JOURNAL_HEADER + 200)
#define S_INDEX(number) ((number) + 2)  //  In the log of Raft; see replica_raft.h

//  A leader with its disk, and the messages to its only other member

typedef struct {
    replica_t *replica;
    int64_t now;
    uint8_t blocks [S_BLOCKS + 1][S_SIZE];
    size_t sizes [S_BLOCKS + 1];
    uint64_t sent [S_BLOCKS + 1];  //  How often each block was sent
    uint64_t heartbeats;           //  Messages without blocks
    uint64_t at;                   //  Greatest place that they named
    uint64_t told_to_lead;         //  Last block that a request to take over named
    stint_bytes_t large;           //  Replaces all blocks, if it is set
} s_leader_t;

static void
s_save (void *argument, const hard_state_t *hard_state, bool restart)
{
    (void) argument, (void) hard_state;
    cr_assert_not (restart);
}

static void
s_append (void *argument, uint64_t number, stint_bytes_t block)
{
    (void) argument, (void) number, (void) block;
}

static void
s_cut (void *argument, uint64_t number)
{
    (void) argument;
    cr_assert_fail ("cut at block %llu", (unsigned long long) number);
}

static stint_bytes_t
s_block (void *argument, uint64_t number)
{
    s_leader_t *self = argument;
    if (self->large.data)
        return self->large;
    return (stint_bytes_t){self->blocks [number], self->sizes [number]};
}

//  Sends one block in each message.

static uint64_t
s_send (void *argument, uint64_t member, const char *address, stint_bytes_t header,
        uint64_t first, uint64_t last)
{
    s_leader_t *self = argument;
    replica_message_t message;
    char room [MEMBERS_ADDRESS];
    cr_assert (replica_message_read (&message, header, room));
    cr_assert_eq (member, 2);
    cr_assert_str_eq (address, "tcp://b:5571");
    if (first > 0) {
        cr_assert (first <= last && last <= S_BLOCKS);
        self->sent [first]++;
    }
    else if (message.command == REPLICA_APPEND_ENTRIES) {
        self->heartbeats++;
        if (self->at < message.prev_log_index)
            self->at = message.prev_log_index;
    }
    else if (message.command == REPLICA_TIMEOUT_NOW)
        self->told_to_lead = message.last_log_index - S_INDEX (0);
    return first;
}

static int64_t
s_time (void *argument)
{
    (void) argument;
    return 0;
}

static const replica_io_t s_io = {s_save, s_append, s_cut, s_block, s_send, s_time, NULL};

static void
s_pass (s_leader_t *self, int64_t time)
{
    for (int64_t until = self->now + time; self->now < until; self->now += 10)
        replica_tick (self->replica, self->now);
}

static void
s_submit_records (s_leader_t *self, uint64_t number, stint_bytes_t records)
{
    uint8_t *block = self->blocks [number];
    self->sizes [number] = JOURNAL_HEADER + records.size;
    cr_assert (self->sizes [number] <= S_SIZE);
    memcpy (block + JOURNAL_HEADER, records.data, records.size);
    journal_header_t header = {.number = number, .epoch = replica_term (self->replica)};
    journal_stamp (block, self->sizes [number], &header, true);
    replica_submit (self->replica, self->now, number);
    replica_stored (self->replica, self->now, number);
}

static void
s_submit (s_leader_t *self, uint64_t number)
{
    s_submit_records (self, number, stint_bytes_of ("\1"));
}

//  The member answers that it has the blocks up to this number.

static void
s_answer (s_leader_t *self, uint64_t number)
{
    replica_message_t message = {.command = REPLICA_APPEND_ENTRIES_RESULT,
                                 .cluster = 300,
                                 .from = 2,
                                 .to = 1,
                                 .address = "tcp://b:5571",
                                 .term = replica_term (self->replica),
                                 .last_log_index = S_INDEX (number)};
    stint_writer_t out = {NULL, 0, 0};
    replica_message_write (&message, &out);
    cr_assert_eq (
        replica_receive (self->replica, self->now, stint_writer_bytes (&out), NULL, 0),
        REPLICA_TAKEN);
    stint_writer_clear (&out);
}

//  Starts the leader, and another member without a vote.

static void
s_start (s_leader_t *self)
{
    *self = (s_leader_t){.now = 0};
    hard_state_t hard_state = {.id = 1};
    replica_bootstrap (&hard_state, 300, "tcp://a:5571", 0, 1, 0);
    cr_assert (members_put (&hard_state.members, 2, "tcp://b:5571", false));
    self->replica = replica_new (&hard_state, "tcp://a:5571", 1, &s_io, self);
    replica_start (self->replica, 0);
    s_pass (self, 3 * REPLICA_ELECTION_MS);
    cr_assert_neq (replica_role (self->replica), REPLICA_FOLLOWER);
}

Test (replica_send, heartbeat_names_a_block_that_the_member_has)
{
    s_leader_t self;
    s_start (&self);
    s_submit (&self, 1);
    s_answer (&self, 1);
    for (uint64_t number = 2; number <= S_BLOCKS; number++)
        s_submit (&self, number);
    s_answer (&self, 2);
    self.heartbeats = self.at = 0;
    s_pass (&self, 5 * REPLICA_HEARTBEAT_MS);
    cr_assert_gt (self.heartbeats, 0);
    cr_assert_eq (self.at, S_INDEX (2), "the heartbeat names place %llu",
                  (unsigned long long) self.at);
    for (uint64_t number = 1; number <= S_BLOCKS; number++)
        cr_assert_leq (self.sent [number], 1);
    replica_destroy (&self.replica);
}

Test (replica_send, next_leader_is_asked_once_it_has_all_blocks)
{
    s_leader_t self;
    s_start (&self);
    members_t members = *replica_members (self.replica);
    members.list [1].votes = true;
    stint_writer_t change = {NULL, 0, 0};
    replica_write_change (&members, &change);
    s_submit_records (&self, 1, stint_writer_bytes (&change));
    stint_writer_clear (&change);
    s_answer (&self, 1);
    cr_assert_eq (replica_committed (self.replica), 1);

    for (uint64_t number = 2; number <= 4; number++)
        s_submit (&self, number);
    s_answer (&self, 2);
    cr_assert (replica_transfer_leadership (self.replica, self.now, 2));
    s_answer (&self, 3);
    self.told_to_lead = 0;
    s_answer (&self, 4);
    cr_assert_eq (self.told_to_lead, 4);
    self.told_to_lead = 0;
    s_answer (&self, 4);
    cr_assert_eq (self.told_to_lead, 4, "a lost request is not repeated");
    replica_destroy (&self.replica);
}

Test (replica_send, leader_that_was_stopped_for_an_election_gives_up_leading)
{
    s_leader_t self;
    s_start (&self);
    uint64_t term = replica_term (self.replica);
    self.now += REPLICA_ELECTION_MS / 2;
    replica_stored (self.replica, self.now, 0);
    cr_assert_neq (replica_role (self.replica), REPLICA_FOLLOWER);
    self.now += REPLICA_ELECTION_MS;
    replica_stored (self.replica, self.now, 0);
    cr_assert_eq (replica_role (self.replica), REPLICA_FOLLOWER);
    cr_assert_gt (replica_term (self.replica), term);
    replica_destroy (&self.replica);
}

Test (replica_send, leader_may_stall_for_longer_after_a_large_block)
{
    static uint8_t block [REPLICA_LARGE_BYTES];
    s_leader_t self;
    s_start (&self);
    self.large = (stint_bytes_t){block, sizeof block};
    s_submit (&self, 1);
    replica_tick (self.replica, self.now += 2 * REPLICA_ELECTION_MS);
    cr_assert_eq (replica_role (self.replica), REPLICA_LEADER);
    cr_assert_eq (self.sent [1], 1);
    s_pass (&self, REPLICA_LARGE_MS);
    replica_tick (self.replica, self.now += REPLICA_ELECTION_MS);
    cr_assert_eq (replica_role (self.replica), REPLICA_FOLLOWER);
    replica_destroy (&self.replica);
}

Test (replica_send, member_lags_until_it_has_the_recent_blocks)
{
    s_leader_t self;
    s_start (&self);
    for (uint64_t number = 1; number <= 3; number++)
        s_submit (&self, number);
    s_answer (&self, 1);
    cr_assert (replica_lags (self.replica, 2));
    s_submit (&self, 4);
    s_answer (&self, 3);
    cr_assert_not (replica_lags (self.replica, 2));
    s_pass (&self, 6000);
    s_answer (&self, 3);
    cr_assert (replica_lags (self.replica, 2));
    s_answer (&self, 4);
    cr_assert_not (replica_lags (self.replica, 2));
    replica_destroy (&self.replica);
}
