//  sim_truth: checks the broker against the simulator's record of each task
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_truth.h"
#include "tests/sim/sim_keep.h"
#include "tests/sim/sim_lock.h"
#include "tests/sim/sim_part.h"
#include "tests/sim/sim_step.h"
#include "tests/sim/sim_terms.h"

#include "tests/sim/core_audit.h"

#define IDS (SIM_TRUTHS * 4)
#define NONCE_UNKNOWN UINT32_MAX

uint32_t
sim_truth_push (sim_t *self, const sim_push_t *push)
{
    sim_truth_t *truth = &self->truths [self->truth_count];
    *truth = (sim_truth_t){.group = push->group, .delay = push->delay};
    truth->terms = push->terms;
    self->counts.pushed++;
    return self->truth_count++;
}

//  Hash table from task numbers to the simulator's records of tasks. When a task gets a
//  new number, its previous number is removed from the table.

static uint32_t
s_place (const sim_t *self, uint64_t id)
{
    uint32_t at = (uint32_t) (stint_index_mix (id) % IDS);
    while (self->ids [at].id && self->ids [at].id != id)
        at = (at + 1) % IDS;
    return at;
}

sim_truth_t *
sim_truth_of (sim_t *self, uint64_t id)
{
    uint32_t at = s_place (self, id);
    sim_truth_t *truth = &self->truths [self->ids [at].truth];
    return self->ids [at].id && truth->id == id ? truth : NULL;
}

void
sim_truth_name (sim_t *self, uint32_t which, uint64_t id)
{
    sim_truth_t *truth = &self->truths [which];
    if (truth->id == id)
        return;
    if (truth->id) {
        sim_promise (self, !truth->accepted, "S3", "task %lu was accepted and is task %lu",
                     truth->id, id);
        sim_promise (self, truth->begun_id != truth->id || truth->id <= self->past.task,
                     "S3",
                     "a worker has received task %lu, and its push gets the number %lu",
                     truth->id, id);
        sim_step_undone (self, truth->id);
        sim_seen (self, RARE_PUSH_UNDONE);
    }
    sim_promise (self, id > self->past.task, "S3",
                 "task %lu is a new one, and was given out before the restore", id);
    uint32_t at = s_place (self, id);
    sim_promise (self, !self->ids [at].id || self->ids [at].truth == which, "S3",
                 "task %lu is two tasks", id);
    self->ids [at].id = id;
    self->ids [at].truth = which;
    sim_audit (self, ++self->id_count < IDS, "model", "too many numbers");
    truth->id = id;
    const task_t *task = sim_task (self, id);
    truth->last_at = self->broker.now;
    truth->taken_at = task ? task->at : self->broker.now;
    truth->due = false;
    truth->begun = false;
    truth->replaced = false;
    truth->dropped = false;
}

void
sim_truth_told (sim_t *self, uint64_t id, uint8_t state, uint64_t fence, uint32_t nonce)
{
    sim_truth_t *truth = sim_truth_of (self, id);
    sim_promise (self, truth, "S2", "task %lu ended, and nobody pushed it", id);
    //  An earlier end of a retried task may be reported late; only a success is final
    //  (PROTOCOL.md, "One result for each task")
    if (truth->retried && truth->told == STINT_DONE && state != STINT_DONE)
        return;
    if (!truth->told || (truth->retried && truth->told != STINT_DONE)) {
        self->counts.ended += !truth->told;
        truth->told = state;
        truth->result_fence = fence;
        truth->nonce = nonce;
    }
    if (truth->nonce == NONCE_UNKNOWN)
        truth->nonce = nonce;
    sim_promise (self, truth->told == state, "S17", "task %lu ended as %s, then as %s", id,
                 stint_state_name ((stint_state_t) truth->told),
                 stint_state_name ((stint_state_t) state));
    sim_promise (self, truth->result_fence == fence && truth->nonce == nonce, "S4",
                 "task %lu has two results", id);
}

void
sim_truth_recorded (sim_t *self, uint64_t id, uint64_t fence)
{
    sim_truth_t *truth = sim_truth_of (self, id);
    uint32_t nonce = truth && truth->told == STINT_DONE ? truth->nonce : NONCE_UNKNOWN;
    sim_truth_told (self, id, STINT_DONE, fence, nonce);
}

//  ---------------------------------------------------------------------------------
//  Checks of the tables

//  Returns true if it is correct that the broker does not have a task any more: a client
//  has collected the task, or it has expired, or the broker has evicted it to make room
//  (concepts.md, "Retention"). Failed tasks of some batches must still exist, because
//  clients leave them in the broker when they collect the batch.

static bool
s_may_be_gone (const sim_t *self, const sim_truth_t *truth)
{
    if (truth->dropped || (truth->ended && truth->until <= self->broker.now))
        return true;
    if (truth->told != STINT_DONE && !truth->retried && sim_keeps_failed (truth->batch))
        return false;
    return truth->told && truth->position
           && self->acked [sim_place (truth->batch)].id == truth->batch
           && truth->position <= self->acked [sim_place (truth->batch)].cursor;
}

static void
s_look_at (sim_t *self, sim_truth_t *truth)
{
    if (truth->settled)
        return;
    const core_t *core = self->broker.core;
    uint32_t slot = tasks_find (&core->tasks, truth->id);
    truth->alone = slot && core->tasks.tasks.pool [slot].batch == 0;
    sim_keep_look (self, truth, slot ? &core->tasks.tasks.pool [slot] : NULL);
    if (!slot && !truth->accepted)
        return;
    if (!slot) {
        sim_promise (self, s_may_be_gone (self, truth), "S1",
                     "task %lu was accepted and is lost", truth->id);
        if (truth->ended && truth->until <= self->broker.now)
            sim_seen (self, RARE_DROPPED);
        truth->settled = true;
        return;
    }
    const task_t *task = &core->tasks.tasks.pool [slot];
    truth->ended = task_ended (task->state) ? task->state : 0;
    truth->until = truth->ended ? core_kept_until (core, task) : 0;
    bool again = truth->retried && truth->told != STINT_DONE;
    sim_promise (self, !truth->told || again || truth->told == task->state, "S4",
                 "task %lu ended as %s and is %s", truth->id,
                 stint_state_name ((stint_state_t) truth->told),
                 stint_state_name ((stint_state_t) task->state));
    sim_promise (self, truth->told != STINT_DONE || task->fence == truth->result_fence,
                 "S4", "task %lu has the result of another attempt", truth->id);
    //  An interrupted attempt counts as lost, but keeps its number (PROTOCOL.md, RETURN)
    sim_audit (self,
               (uint32_t) (task->failures + task->lost)
                   <= task->attempts + truth->interrupted + 1u,
               "S7", "task %lu has failed or was lost more often than it ran", truth->id);
}

bool
sim_truth_drops (const sim_t *self)
{
    const groups_t *groups = &self->broker.core->groups;
    const core_t *core = self->broker.core;
    for (uint32_t slot = 1; slot <= core->tasks.tasks.used; slot++) {
        const task_t *task = row_task (core, slot);
        if (task->id && task_ended (task->state)
            && core_kept_until (core, task) <= self->broker.now)
            return true;
    }
    for (uint32_t slot = 1; slot <= groups->groups.used; slot++) {
        if (sim_dead_many (self, slot))
            return true;
    }
    return false;
}

void
sim_truth_look (sim_t *self)
{
    for (uint32_t index = 0; index < self->truth_count; index++) {
        sim_truth_t *truth = &self->truths [index];
        if (truth->id)
            s_look_at (self, truth);
    }
}

//  Checks that the core has declared each client or worker lost that has been silent for
//  longer than a lease. The time while received messages wait to be read does not count
//  (PROTOCOL.md, "Heartbeats (Paranoid Pirate)").

static void
s_audit_leases (sim_t *self)
{
    const sessions_t *sessions = &self->broker.core->sessions;
    int64_t lease = pace_patience (&sessions->pace);
    int64_t unread_since = self->broker.core->unread_since;
    for (uint32_t slot = 1; slot <= sessions->sessions.used; slot++) {
        const session_t *session = &sessions->sessions.pool [slot];
        int64_t since = self->broker.sessions [slot].heard_at;
        if (unread_since != CORE_NEVER && unread_since > since)
            since = unread_since;
        int64_t silent = self->broker.now - since;
        sim_promise (self, !session->used || session->gone || silent <= lease, "L2",
                     "session %u is silent for %ld ms and has its lease", slot, silent);
    }
}

void
sim_truth_audit (sim_t *self)
{
    const core_t *core = self->broker.core;
    sim_truth_look (self);
    s_audit_leases (self);
    const char *fault = core_audit_fault (core);
    if (!fault)
        fault = core_audit_counts (core);
    sim_audit (self, !fault, "S11", "this does not hold: %s", fault);
    sim_note_audit (self);
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++) {
        const group_t *group = &core->groups.groups.pool [slot];
        sim_audit (self, group_held (group) <= core->tasks.tasks.capacity, "S12",
                   "a group holds more than there may be");
    }
}

//  ---------------------------------------------------------------------------------
//  After a restart

//  Returns true if an attempt must continue after a restart of the broker: its task
//  exists and is unfinished, and no other worker runs it (PROTOCOL.md, "Restart of the
//  broker").

static bool
s_goes_on (sim_t *self, uint32_t peer, const sim_attempt_t *held)
{
    const core_t *core = self->broker.core;
    uint32_t slot = tasks_find (&core->tasks, held->id);
    const task_t *task = &core->tasks.tasks.pool [slot];
    if (!slot || task_ended (task->state) || task->id >= core->known_id
        || held->fence <= self->past.fence)
        return false;
    if (held->fence < task->fence
        || (held->fence == task->fence && task->state != STINT_RUNNING))
        return false;
    for (uint32_t other = self->plan.clients; other < self->peer_count; other++) {
        const sim_worker_t *worker = &self->peers [other].worker;
        for (uint32_t index = 0; index < worker->held_count; index++) {
            if (worker->held [index].id == held->id && &worker->held [index] != held)
                return false;
        }
    }
    bool awaited = roster_find (&core->roster, self->peers [peer].worker.id) != 0;
    sim_audit (self, awaited || held->fence == task->fence || held->fence < self->life,
               "L2", "worker %u has task %lu and is not awaited", peer, held->id);
    return awaited || held->fence == task->fence;
}

const task_t *
sim_task (const sim_t *self, uint64_t id)
{
    const core_t *core = self->broker.core;
    uint32_t slot = tasks_find (&core->tasks, id);
    return slot ? &core->tasks.tasks.pool [slot] : NULL;
}

const reply_t *
sim_answer (const sim_t *self, const sim_message_t *message)
{
    const effects_t *effects = &self->broker.effects;
    for (size_t index = self->before.replies; index < effects->count; index++) {
        const reply_t *reply = &effects->replies [index];
        if (reply->request == message->request
            && (reply->command == STP_OUTCOME || reply->command == STP_ACCEPTED
                || reply->command == STP_ERROR || reply->command == STP_FULL))
            return reply;
    }
    return NULL;
}

void
sim_truth_gives_up (sim_t *self)
{
    if (!self->adopting || self->broker.now < self->broker.core->orphans_until)
        return;
    for (uint32_t index = 0; index < self->truth_count; index++)
        self->truths [index].adopter = 0;
    self->adopting = false;
}

void
sim_truth_recovered (sim_t *self)
{
    self->adopting = true;
    sim_note_forget (self);
    for (uint32_t index = 0; index < self->truth_count; index++) {
        self->truths [index].adopter = 0;
        self->truths [index].kept = false;
        self->truths [index].settled = false;
    }
    sim_truth_look (self);
    for (uint32_t peer = self->plan.clients; peer < self->peer_count; peer++) {
        const sim_worker_t *worker = &self->peers [peer].worker;
        for (uint32_t index = 0; index < worker->held_count; index++) {
            const sim_attempt_t *held = &worker->held [index];
            sim_truth_t *truth = &self->truths [held->truth];
            if (truth->id == held->id && s_goes_on (self, peer, held))
                truth->adopter = peer + 1;
        }
    }
    self->life = self->broker.core->fence_base;
    sim_terms_recovered (self);
    sim_parts_recovered (self);
    sim_lock_recovered (self);
    sim_unique_recovered (self);
}

//  ---------------------------------------------------------------------------------
//  The end

static const char *
s_left_of_client (const sim_t *self, uint32_t peer)
{
    const sim_client_t *client = &self->peers [peer].client;
    const core_t *core = self->broker.core;
    for (uint32_t index = 0; index < SIM_PUSHES; index++) {
        const sim_push_t *push = &client->pushes [index];
        if (push->count > 0 && !push->answered && !push->refused)
            return "a push is not answered";
    }
    uint32_t slot = batches_find (&core->batches, client->batch);
    const batch_t *batch = &core->batches.batches.pool [slot];
    uint32_t session = self->links [self->peers [peer].link].session;
    uint64_t last = core->tasks.tasks.pool [batch->outcomes.tail].holder;
    if (slot && batch->outcomes.count > 0 && session && batch->collector == session
        && client->received < last)
        return "an outcome is not delivered";
    return NULL;
}

const char *
sim_truth_left (sim_t *self)
{
    const core_t *core = self->broker.core;
    if (!core || self->broker.closing)
        return "the broker is down";
    if (core->timetable.rows.count > 0)
        return "a schedule is there";
    if (core->locks.lockers.count > 0)
        return "a lock is held";
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++) {
        const uint32_t *counts = core->groups.groups.pool [slot].counts;
        if (counts [STINT_DELAYED] + counts [STINT_READY] + counts [STINT_RUNNING]
                + counts [STINT_BLOCKED]
            > 0)
            return "a task has not ended";
    }
    for (uint32_t peer = 0; peer < self->plan.clients; peer++) {
        const char *left = s_left_of_client (self, peer);
        if (left)
            return left;
    }
    const sim_broker_t *broker = &self->broker;
    bool waits = broker->waits_first < broker->waits_next || broker->ready_count > 0;
    return waits ? "an answer waits" : NULL;
}
