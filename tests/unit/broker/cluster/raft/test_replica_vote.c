//  test_replica_vote: the votes of a replica that is started again
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/replica.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>

TestSuite (replica_vote, .init = check_needs_raft);

#define S_TERM 9  //  Of the election

//  The disk of a voter, and its last answer.

typedef struct {
    hard_state_t hard_state;  //  As it was saved last
    replica_message_t last;   //  Answer to a candidate
} s_voter_t;

static void
s_save (void *argument, const hard_state_t *hard_state, bool restart)
{
    s_voter_t *self = argument;
    cr_assert_not (restart);
    self->hard_state = *hard_state;
}

static void
s_append (void *argument, uint64_t number, stint_bytes_t block)
{
    (void) argument, (void) number, (void) block;
    cr_assert_fail ("a voter appends no block");
}

static void
s_cut (void *argument, uint64_t number)
{
    (void) argument, (void) number;
    cr_assert_fail ("a voter deletes no block");
}

static stint_bytes_t
s_block (void *argument, uint64_t number)
{
    (void) argument, (void) number;
    return (stint_bytes_t){NULL, 0};
}

static uint64_t
s_send (void *argument, uint64_t member, const char *address, stint_bytes_t header,
        uint64_t first, uint64_t last)
{
    (void) member, (void) address, (void) first, (void) last;
    s_voter_t *self = argument;
    char room [MEMBERS_ADDRESS];
    cr_assert (replica_message_read (&self->last, header, room));
    return 0;
}

static int64_t
s_time (void *argument)
{
    (void) argument;
    return 0;
}

static const replica_io_t s_io = {s_save, s_append, s_cut, s_block, s_send, s_time, NULL};

static s_voter_t
s_voter (void)
{
    s_voter_t self = {.hard_state = {.id = 2}};
    replica_bootstrap (&self.hard_state, 300, "tcp://b:5571", 0, 1, 0);
    cr_assert (members_put (&self.hard_state.members, 1, "tcp://a:5571", true));
    cr_assert (members_put (&self.hard_state.members, 3, "tcp://c:5571", true));
    return self;
}

//  Fills the unused stack, so that a variable that libraft does not initialize is not zero.

static void __attribute__ ((noinline)) s_soil_stack (void)
{
    volatile uint8_t bytes [65536];
    for (size_t index = 0; index < sizeof bytes; index++)
        bytes [index] = 1;
}

//  Passes a message of member 1 or 3 to the voter.

static void
s_hear (s_voter_t *self, replica_t *replica, int64_t now, replica_message_t message)
{
    message.cluster = self->hard_state.cluster;
    message.to = self->hard_state.id;
    message.address = message.from == 1 ? "tcp://a:5571" : "tcp://c:5571";
    message.last_log_index = 2;
    message.last_log_term = self->hard_state.last_included_term;
    stint_writer_t out = {NULL, 0, 0};
    replica_message_write (&message, &out);
    s_soil_stack ();
    cr_assert_eq (replica_receive (replica, now, stint_writer_bytes (&out), NULL, 0),
                  REPLICA_TAKEN);
    stint_writer_clear (&out);
}

//  Starts the voter from its disk, asks it for its vote, and kills it. Returns the answer.

static bool
s_votes_for (s_voter_t *self, uint64_t candidate)
{
    replica_t *replica = replica_new (&self->hard_state, "tcp://b:5571", 1, &s_io, self);
    replica_start (replica, 1000);
    self->last = (replica_message_t){.command = REPLICA_APPEND_ENTRIES};
    s_hear (self, replica, 1001,
            (replica_message_t){
                .command = REPLICA_REQUEST_VOTE, .from = candidate, .term = S_TERM});
    cr_assert_eq (self->last.command, REPLICA_REQUEST_VOTE_RESULT);
    cr_assert_eq (self->last.term, S_TERM);
    replica_destroy (&replica);
    return self->last.vote_granted;
}

Test (replica_vote, vote_outlives_a_crash)
{
    s_voter_t self = s_voter ();
    cr_assert (s_votes_for (&self, 1));
    cr_assert_not (s_votes_for (&self, 3), "a term would have two leaders");
    cr_assert (s_votes_for (&self, 1), "the candidate may ask again");
}

//  The other member has the change that gives it a vote, which this one has lost in a
//  crash.

Test (replica_vote, only_voter_does_not_lead_in_the_term_of_another_leader)
{
    s_voter_t self = {.hard_state = {.id = 2}};
    replica_bootstrap (&self.hard_state, 300, "tcp://b:5571", 0, 1, 0);
    cr_assert (members_put (&self.hard_state.members, 1, "tcp://a:5571", false));
    replica_t *replica = replica_new (&self.hard_state, "tcp://b:5571", 1, &s_io, &self);
    replica_start (replica, 1000);
    s_hear (
        &self, replica, 1001,
        (replica_message_t){.command = REPLICA_APPEND_ENTRIES, .from = 1, .term = S_TERM});
    cr_assert_eq (replica_role (replica), REPLICA_FOLLOWER);
    replica_tick (replica, replica_deadline (replica));
    cr_assert_neq (replica_role (replica), REPLICA_FOLLOWER);
    cr_assert_eq (replica_term (replica), S_TERM + 1);
    cr_assert_eq (self.hard_state.current_term, S_TERM + 1);
    replica_destroy (&replica);
}

Test (replica_vote, answer_to_a_snapshot_of_an_earlier_term_acknowledges_nothing)
{
    s_voter_t self = s_voter ();
    replica_t *replica = replica_new (&self.hard_state, "tcp://b:5571", 1, &s_io, &self);
    replica_start (replica, 1000);
    replica_message_t message = {
        .command = REPLICA_APPEND_ENTRIES, .from = 1, .term = S_TERM};
    s_hear (&self, replica, 1001, message);
    message.command = REPLICA_INSTALL_SNAPSHOT;
    message.term = S_TERM - 1;
    message.configuration_index = 1;
    message.members = self.hard_state.members;
    self.last = (replica_message_t){0};
    s_hear (&self, replica, 1002, message);
    cr_assert_eq (self.last.command, REPLICA_APPEND_ENTRIES_RESULT);
    cr_assert_eq (self.last.term, S_TERM);
    cr_assert_eq (self.last.last_log_index, 0);
    replica_destroy (&replica);
}

//  Lets time pass until the voter becomes a candidate. Returns that time.

static int64_t
s_candidate_at (s_voter_t *self, replica_t *replica, int64_t now)
{
    self->last.command = REPLICA_APPEND_ENTRIES;
    while (self->last.command != REPLICA_REQUEST_VOTE) {
        int64_t due = replica_deadline (replica);
        cr_assert_gt (due, now, "the voter never sleeps");
        replica_tick (replica, now = due);
    }
    return now;
}

Test (replica_vote, deferring_member_votes_at_once_but_is_the_last_candidate)
{
    s_voter_t self = s_voter ();
    const replica_message_t beat = {
        .command = REPLICA_APPEND_ENTRIES, .from = 1, .term = S_TERM};
    const replica_message_t ask = {
        .command = REPLICA_REQUEST_VOTE, .from = 3, .term = S_TERM + 1, .pre_vote = true};
    for (uint64_t seed = 1; seed <= 20; seed++) {
        replica_t *replica =
            replica_new (&self.hard_state, "tcp://b:5571", seed, &s_io, &self);
        replica_start (replica, 0);
        s_hear (&self, replica, 1000, beat);
        int64_t soon = s_candidate_at (&self, replica, 1000) - 1000;
        cr_assert (soon >= REPLICA_ELECTION_MS && soon <= 2 * REPLICA_ELECTION_MS);
        replica_destroy (&replica);

        replica = replica_new (&self.hard_state, "tcp://b:5571", seed, &s_io, &self);
        replica_start (replica, 0);
        replica_defer_candidacy (replica, true);
        s_hear (&self, replica, 1000, beat);
        replica_tick (replica, 1000 + soon);
        s_hear (&self, replica, 1000 + soon, ask);
        cr_assert (self.last.command == REPLICA_REQUEST_VOTE_RESULT
                   && self.last.vote_granted);
        cr_assert_eq (s_candidate_at (&self, replica, 1000 + soon),
                      1000 + REPLICA_DEFER_MS);
        replica_destroy (&replica);
    }
}
