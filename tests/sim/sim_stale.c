//  sim_stale: checks that attempts which continue after a restart are not refused
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_stale.h"

#include "tests/sim/sim_peer.h"

#define LAST_MS                                                                            \
    600  //  A late worker returns at most this long before the broker gives up its attempts

bool
sim_stale_held (const sim_t *self, const sim_truth_t *truth)
{
    if (!truth->adopter)
        return false;
    const sim_worker_t *worker = &self->peers [truth->adopter - 1].worker;
    for (uint32_t index = 0; index < worker->held_count; index++) {
        if (worker->held [index].id == truth->id
            && worker->held [index].fence == truth->fence)
            return true;
    }
    return false;
}

//  Checks that the broker has refused a result for a good reason. It must accept the
//  result if its attempt still runs and was not assigned to another worker, because a
//  worker reports all its attempts after a restart of the broker before it sends results.

static void
s_judge_result (sim_t *self, const sim_said_t *said, const sim_truth_t *truth)
{
    const task_t *task = sim_task (self, said->reply.id);
    sim_promise (self,
                 !task || task->state != STINT_RUNNING || task->holder
                     || task->fence != said->reply.fence || !sim_stale_held (self, truth),
                 "L2", "worker %u has ended task %lu, and its result is refused",
                 said->link / 2, said->reply.id);
}

void
sim_stale_said (sim_t *self, const sim_said_t *said)
{
    const reply_t *reply = &said->reply;
    const sim_truth_t *truth = sim_truth_of (self, reply->id);
    sim_seen (self, said->code == 'c' ? RARE_STALE_CLAIM : RARE_STALE);
    if (!truth || truth->adopter != said->link / 2 + 1)
        return;
    if (said->code != 'c') {
        s_judge_result (self, said, truth);
        return;
    }
    //  The task may have expired or been replaced (PROTOCOL.md, "Terms"), or was cancelled
    //  with its batch (PROTOCOL.md, "Batches"), and may have been deleted since
    const task_t *task = sim_task (self, reply->id);
    bool timed = truth->terms.expires || truth->terms.deadline;
    if (task ? task->state == STINT_CANCELLED : timed || truth->replaced || truth->set)
        return;
    sim_promise (self, truth->fence != reply->fence || !sim_stale_held (self, truth), "L2",
                 "worker %u has task %lu, and is not let go on", said->link / 2, reply->id);
}

void
sim_spare (sim_t *self, int64_t until)
{
    if (self->at [SIM_AT_ACT + SIM_CRASH] < until)
        sim_set (self, SIM_AT_ACT + SIM_CRASH, until);
}

void
sim_stale_before (sim_t *self, const sim_message_t *message, uint32_t session)
{
    sim_broker_t *broker = &self->broker;
    if (message->command != STP_READY || self->calm || !self->plan.faults [SIM_CRASH])
        return;
    if (message->more && message->sequence == 0 && sim_random (&self->chance, 2))
        broker->crash_in = 1;
    if (message->sequence > 0 && !broker->core->sessions.sessions.pool [session].worker) {
        broker->crash_in = 0;
        sim_spare (self, (broker->core->orphans_until - broker->offset) * 1000);
    }
}

//  Returns a worker that runs an attempt which must continue after the restart, or 0 for
//  none.

static uint32_t
s_busy_worker (const sim_t *self)
{
    for (uint32_t index = 0; index < self->truth_count; index++) {
        if (sim_stale_held (self, &self->truths [index]))
            return self->truths [index].adopter - 1;
    }
    return 0;
}

void
sim_stale_started (sim_t *self)
{
    const sim_broker_t *broker = &self->broker;
    if (self->calm || !self->plan.faults [SIM_NET] || sim_random (&self->chance, 2))
        return;
    uint32_t peer = s_busy_worker (self);
    if (!peer)
        return;
    int64_t last = broker->core->orphans_until;
    last -= (int64_t) sim_random (&self->chance, LAST_MS);
    int64_t until = (last - broker->offset) * 1000;
    for (uint32_t link = peer * 2; link < peer * 2 + 2; link++) {
        for (uint32_t way = 0; way < 2; way++) {
            self->links [link].cut_from [way] = self->now;
            self->links [link].cut_until [way] = until;
        }
    }
    sim_spare (self, until + LAST_MS * 1000);
    sim_story (self, "network", 0, "cuts player %u off until %ld ms", peer, until / 1000);
}
