//  replica_library: checks at the start what the broker assumes about the loaded libraft
//  SPDX-License-Identifier: MPL-2.0
//
//  libraft has no calls to begin a term, to vote without being a voter, or to forget a
//  silent leader. So replica.c writes the members `current_term`, `voted_for` and
//  `follower_state.current_leader` of struct raft, although they are private. That is safe
//  if the library keeps this state there and nowhere else. The shared library can be
//  replaced after the build, so the broker writes these members once, and checks that the
//  library reports them and acts on them.

#include "broker/cluster/raft/replica.h"

#include "broker/cluster/raft/replica_memory.h"

#define TERM 7       //  The term that is written
#define CANDIDATE 2  //  A member that asks for the vote
#define RIVAL 3      //  The member that has it

static void
s_start (struct raft *raft)
{
    const members_t members = {.count = 3,
                               .list = {{.id = 1, .address = "a", .votes = true},
                                        {.id = CANDIDATE, .address = "b", .votes = true},
                                        {.id = RIVAL, .address = "c", .votes = true}}};
    replica_memory_start (raft, &members);
}

//  Returns true if the library gives its vote to CANDIDATE in TERM.

static bool
s_votes (struct raft *raft)
{
    struct raft_message in =
        replica_raft_in (&(replica_message_t){.command = REPLICA_REQUEST_VOTE,
                                              .from = CANDIDATE,
                                              .address = "b",
                                              .term = TERM,
                                              .last_log_index = INDEX (0),
                                              .last_log_term = 1});
    struct raft_event event = {.type = RAFT_RECEIVE, .receive.message = &in};
    struct raft_update update;
    return raft_step (raft, &event, &update) == 0 && (update.flags & (RAFT_UPDATE_MESSAGES))
           && update.messages.batch [0].request_vote_result.vote_granted;
}

static bool
s_heeds_members (struct raft *raft)
{
    raft->current_term = TERM;
    raft->voted_for = RIVAL;
    if (raft_current_term (raft) != TERM || raft_voted_for (raft) != RIVAL
        || s_votes (raft))
        return false;
    raft->voted_for = 0;
    raft->follower_state.current_leader.id = RIVAL;
    if (s_votes (raft))
        return false;
    raft->follower_state.current_leader.id = 0;
    return s_votes (raft);
}

bool
replica_knows_library (void)
{
    if (replica_memory_probe () == REPLICA_MEMORY_MIXED)
        return false;
    struct raft raft = {0};
    s_start (&raft);
    bool heeds = s_heeds_members (&raft);
    raft_close (&raft, NULL);
    return heeds;
}
