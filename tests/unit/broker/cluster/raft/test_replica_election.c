//  test_replica_election: two replicas of three elect a leader, whatever their terms are
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/replica.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>

TestSuite (replica_election, .init = check_needs_raft);

#define S_TERM 5      //  Of the last block
#define S_QUEUE 16    //  Most messages that a member sends in one step
#define S_STEP_MS 10  //  Simulated time that a message takes

static const char *const s_addresses [] = {"tcp://a:5571", "tcp://b:5571", "tcp://c:5571"};

//  Member 1 or 2. Member 3 is down.

typedef struct {
    replica_t *replica;             //  Its state
    stint_writer_t sent [S_QUEUE];  //  Messages on their way to the other member
    size_t count;                   //  Number of these messages
} s_member_t;

static void
s_save (void *argument, const hard_state_t *hard_state, bool restart)
{
    (void) argument, (void) hard_state, (void) restart;
}

static void
s_append (void *argument, uint64_t number, stint_bytes_t block)
{
    (void) argument, (void) number, (void) block;
}

static uint64_t
s_send (void *argument, uint64_t member, const char *address, stint_bytes_t header,
        uint64_t first, uint64_t last)
{
    (void) address, (void) first, (void) last;
    s_member_t *self = argument;
    cr_assert_lt (self->count, S_QUEUE);
    if (member != 3)
        stint_write_raw (&self->sent [self->count++], header);
    return 0;
}

static int64_t
s_time (void *argument)
{
    (void) argument;
    return 0;
}

static const replica_io_t s_io = {
    .save = s_save, .append = s_append, .send = s_send, .time = s_time};

static void
s_start (s_member_t *self, uint64_t id, uint64_t blocks, uint64_t term)
{
    hard_state_t hard_state = {.id = id,
                               .cluster = 300,
                               .current_term = term,
                               .voted_for = id,
                               .last_included = blocks,
                               .last_included_term = S_TERM};
    for (uint64_t index = 0; index < 3; index++)
        cr_assert (members_put (&hard_state.members, index + 1, s_addresses [index], true));
    self->replica = replica_new (&hard_state, s_addresses [id - 1], id, &s_io, self);
    replica_start (self->replica, 0);
}

static void
s_stop (s_member_t *self)
{
    replica_destroy (&self->replica);
    for (size_t index = 0; index < S_QUEUE; index++)
        stint_writer_clear (&self->sent [index]);
}

//  Passes the time and the messages of the other member to a member.

static void
s_step (s_member_t *self, s_member_t *other, int64_t now)
{
    replica_tick (self->replica, now);
    for (size_t index = 0; index < other->count; index++) {
        stint_bytes_t header = stint_writer_bytes (&other->sent [index]);
        cr_assert_eq (replica_receive (self->replica, now, header, NULL, 0), REPLICA_TAKEN);
        other->sent [index].size = 0;
    }
    other->count = 0;
}

Test (replica_election, member_with_more_blocks_is_elected_whichever_has_the_later_term)
{
    for (int lead = -3; lead <= 3; lead++) {
        s_member_t longer = {0}, shorter = {0};
        s_start (&longer, 1, 20, S_TERM + 3);
        s_start (&shorter, 2, 10, (uint64_t) (lead + 3) + S_TERM);
        for (int64_t now = 0; replica_leader (longer.replica) != 1; now += S_STEP_MS) {
            cr_assert_lt (now, 10 * REPLICA_ELECTION_MS,
                          "no leader if the other member is %d terms ahead", lead);
            s_step (&shorter, &longer, now);
            s_step (&longer, &shorter, now);
        }
        s_stop (&longer);
        s_stop (&shorter);
    }
}
