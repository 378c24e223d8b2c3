//  sim_fence: checks that recorded results are of the last attempt that a worker received
//  SPDX-License-Identifier: MPL-2.0
//
//  After a crash the broker may not know an attempt that a worker has received, because
//  the start of the attempt was not durable yet. The simulator therefore records the
//  highest fence that workers have received for each task, over all restarts.

#include "tests/sim/sim_fence.h"
#include "tests/sim/sim_truth.h"

void
sim_fence_leaves (sim_t *self, const sim_said_t *said)
{
    if (said->reply.command != STP_TASK)
        return;
    const task_t *task = sim_task (self, said->reply.id);
    const sim_truth_t *truth = sim_truth_of (self, said->reply.id);
    bool begun = truth && truth->begun_id == said->reply.id;
    sim_promise (self, !begun || said->reply.durable, "S29",
                 "task %lu is sent again, and does not wait until this start is durable",
                 said->reply.id);
    if (self->calm || !self->plan.faults [SIM_CRASH])
        return;
    if (!task || (task->lost == 0 && !begun) || sim_random (&self->chance, 4) == 0)
        return;
    self->broker.crash_in = 1;
    for (uint32_t peer = self->plan.clients; peer < self->peer_count; peer++) {
        if (self->peers [peer].paused_until <= self->now)
            continue;
        self->peers [peer].paused_until = self->now;
        sim_set (self, SIM_AT_BEAT + peer, self->now + 1000 + (int64_t) peer);
    }
}

void
sim_fence_begun (sim_t *self, const sim_said_t *said)
{
    sim_truth_t *truth = &self->truths [said->body.of];
    const reply_t *reply = &said->reply;
    if (truth->begun_id == reply->id && truth->begun_fence > reply->fence)
        return;
    truth->begun_id = reply->id;
    truth->begun_fence = reply->fence;
}

void
sim_fence_look (sim_t *self, const sim_message_t *message)
{
    uint32_t count = message->command == STP_RESULT ? message->item_count : 0;
    for (uint32_t index = 0; index < count; index++) {
        uint64_t id = message->items [index].id;
        const task_t *task = sim_task (self, id);
        const sim_truth_t *truth = sim_truth_of (self, id);
        if (!task || !truth || task->state != STINT_DONE || truth->begun_id != id)
            continue;
        sim_promise (self, truth->begun_fence <= task->fence, "S29",
                     "task %lu has the result of fence %lx, and fence %lx has begun", id,
                     task->fence, truth->begun_fence);
    }
}
