//  sim_step_flow_broker: the brokers of the world in sim_step_flow.h, and requests to them
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_step_flow.h"

#include "broker/core/journal/word.h"

static stint_writer_t s_out;   //  The request
static size_t s_fields;        //  Place of its map `f`
static stint_writer_t s_own;   //  A message that the worker sends meanwhile
static stint_writer_t s_disk;  //  All durable blocks, one behind the other
static stint_writer_t s_ends;  //  For each number from 0, a size_t: where its block ends
static uint64_t s_durable;     //  Last durable block
static uint64_t s_trimmed;     //  Last deleted block
static uint64_t s_pushes;      //  Number of the last push
static core_t *s_standby;      //  Applies each durable block
static uint32_t s_client, s_worker;  //  Sessions

static stint_bytes_t
s_block (uint64_t number)
{
    size_t ends [2];
    memcpy (ends, s_ends.data + (number - 1) * sizeof *ends, sizeof ends);
    return (stint_bytes_t){s_disk.data + ends [0], ends [1] - ends [0]};
}

static void
s_store (stint_bytes_t block)
{
    stint_write_raw (&s_disk, block);
    stint_write_raw (&s_ends,
                     (stint_bytes_t){(const uint8_t *) &s_disk.size, sizeof s_disk.size});
}

static stint_bytes_t
s_fetch (journal_place_t place, void *core)
{
    stint_bytes_t bytes = journal_bytes (core_journal (core), place);
    return bytes.data
               ? bytes
               : (stint_bytes_t){s_block (place.block).data + place.offset, place.size};
}

static void
s_replay (flow_t *self, uint64_t number)
{
    const char *fault = core_replay (s_standby, number, s_block (number));
    sim_audit (self->sim, !fault, "S14", "block %lu is refused: %s", number, fault);
}

static void
s_new_standby (flow_t *self)
{
    state_limits_t limits = self->sim->plan.limits;
    limits.tasks = 2 * FLOW_POSTS;
    limits.batches = 4 * FLOW_STEPS;
    limits.heartbeat_ms = 1000;
    limits.liveness = 3;
    limits.heartbeats_max = 0;
    limits.block = self->block;
    limits.waiting_max = limits.memory_max = 1 << 26;
    limits.store_max = 0;
    limits.defaults = (record_settings_t){.max_tasks = limits.tasks,
                                          .max_bytes = 1 << 20,
                                          .max_attempts = 10000,
                                          .keep_results = self->workers ? 3600000 : 1000};
    core_destroy (&s_standby);
    s_standby = core_new (&limits, sim_random (&self->chance, 0));
    journal_set_slack (core_journal (s_standby), 0);
    for (uint64_t number = s_trimmed + 1; number <= s_durable; number++)
        s_replay (self, number);
}

//  Makes up to `most` blocks durable.

static void
s_commit (flow_t *self, uint64_t most)
{
    core_t *core = self->sim->broker.core;
    stint_bytes_t block;
    core_seal (core, self->sim->broker.now);
    for (uint64_t number;
         most-- > 0 && journal_take (core_journal (core), &number, &block);) {
        s_store (block);
        self->sim->hash = stint_index_mix (self->sim->hash ^ block.size);
        s_durable = number;
        journal_durable (core_journal (core), number);
        s_replay (self, number);
    }
    uint64_t trim = journal_trim (core_journal (core));
    s_trimmed = trim > s_trimmed ? trim : s_trimmed;
}

static void
s_receive (flow_t *self, uint32_t session, const stint_writer_t *out)
{
    sim_broker_t *broker = &self->sim->broker;
    stint_bytes_t frame = stint_writer_bytes (out);
    stint_message_t message;
    sim_audit (self->sim, stint_wire_decode (&message, &frame, 1) == STINT_WIRE_OK, "S2",
               "a request is malformed");
    core_receive (broker->core, broker->now, session, &message, &broker->effects);
    self->sim->counts.events++;
    self->sim->world_events++;
}

//  Returns a child of the program, or for FLOW_STEPS its own task.

static flow_attempt_t *
s_attempt (flow_t *self, uint32_t index)
{
    return index < FLOW_STEPS ? &self->steps [index].child : &self->task;
}

static void
s_connect_worker (flow_t *self)
{
    s_worker = core_open (self->sim->broker.core, self->sim->broker.now, NULL);
    stint_wire_begin (&s_own, STP_READY);
    stint_wire_number (&s_own, 'r', 2);
    stint_wire_number (&s_own, 'w', 7);
    stint_wire_number (&s_own, 'c', FLOW_STEPS + 1);
    stint_wire_field (&s_own, 'h');
    stint_write_array (&s_own, 1);
    stint_write_text (&s_own, FLOW_GROUP);
    size_t list = stint_wire_list (&s_own);
    uint32_t count = 0;
    for (uint32_t index = 0; index <= FLOW_STEPS; index++) {
        const flow_attempt_t *held = s_attempt (self, index);
        if (held->fence)
            stint_wire_put (&s_own, STP_READY,
                            &(stint_item_t){.id = held->id, .fence = held->fence});
        count += held->fence > 0;
    }
    stint_write_array_close (&s_own, list, count);
    s_receive (self, s_worker, &s_own);
}

static void
s_connect (flow_t *self)
{
    s_client = core_open (self->sim->broker.core, self->sim->broker.now, NULL);
    if (self->workers)
        self->workers->restarted ();
    else
        s_connect_worker (self);
    stint_wire_begin (&s_own, STP_QUERY);  //  A session cannot begin with a heartbeat
    stint_wire_number (&s_own, 'r', 2);
    stint_wire_text (&s_own, 'o', "explain");
    stint_wire_number (&s_own, 'i', self->task.id);
    s_receive (self, s_client, &s_own);
}

static void
s_take_over (flow_t *self, uint64_t epoch)
{
    sim_broker_t *broker = &self->sim->broker;
    core_destroy (&broker->core);
    broker->core = s_standby;
    s_standby = NULL;
    broker->effects.count = 0;
    core_set_fetch (broker->core, s_fetch, broker->core);
    const char *fault = core_recovered (broker->core, broker->now, epoch);
    sim_audit (self->sim, !fault, "S14", "the store is refused: %s", fault);
    s_new_standby (self);
    s_connect (self);
}

static void
s_crash (flow_t *self)
{
    const core_t *core = self->sim->broker.core;
    bool commits = sim_random (&self->chance, 2);
    const char *fault = core_audit_fault (core);
    sim_audit (self->sim, !fault, "S14", "this does not hold: %s", fault);
    sim_story (self->sim, "broker", 0, "crashes %s its commit",
               commits ? "after" : "before");
    if (commits)
        s_commit (self, UINT64_MAX);
    else if (self->block)
        s_commit (self, sim_random (&self->chance, 4));
    if (sim_random (&self->chance, 2))
        s_new_standby (self);  //  A restart from the disk
    else
        sim_seen (self->sim, RARE_FLOW_LEADER);
    sim_audit (self->sim,
               !commits || core_digest_steps (core) == core_digest_steps (s_standby), "S14",
               "the next broker has other steps");
    s_take_over (self, core->epoch + 1);
}

void
flow_start (flow_t *self)
{
    s_disk.size = s_ends.size = s_durable = s_trimmed = s_pushes = 0;
    s_store ((stint_bytes_t){NULL, 0});
    s_new_standby (self);
    s_take_over (self, 1);
}

void
flow_stop (void)
{
    core_destroy (&s_standby);
}

//  Makes all records durable, and delivers the replies.

static void
s_hear (flow_t *self)
{
    effects_t *effects = &self->sim->broker.effects;
    s_commit (self, UINT64_MAX);
    for (const reply_t *reply = effects->replies; reply < effects->replies + effects->count;
         reply++) {
        for (uint32_t index = 0; reply->command == STP_TASK && index <= FLOW_STEPS;
             index++) {
            if (s_attempt (self, index)->id == reply->id)
                s_attempt (self, index)->fence = reply->fence;
        }
        if (self->workers && reply->command == STP_TASK)
            self->workers->given (reply);
        bool refused = reply->command == STP_ERROR || reply->command == STP_FULL;
        sim_promise (self->sim, !refused || reply->request != 1 || self->workers, "L2",
                     "a request is refused: %s", reply->text);
        if (reply->request != 1
            || (!refused && reply->command != STP_OUTCOME
                && reply->command != STP_ACCEPTED))
            continue;
        self->reply = *reply;
        self->body [0] = 0;
        if (reply->command == STP_OUTCOME && reply->place.size > 0)
            word_copy (self->body, FLOW_TEXT,
                       s_fetch (reply->place, self->sim->broker.core));
    }
    effects->count = 0;
}

void
flow_tell (flow_t *self, uint32_t session, const stint_writer_t *message)
{
    s_receive (self, session, message);
    s_hear (self);
}

void
flow_risk (flow_t *self, uint32_t session, const stint_writer_t *message)
{
    s_receive (self, session, message);
    if (sim_random (&self->chance, 2))
        s_crash (self);
    s_hear (self);
}

void
flow_pass (flow_t *self, int64_t span_ms)
{
    sim_broker_t *broker = &self->sim->broker;
    broker->now += span_ms;
    self->sim->now += span_ms * 1000;
    if (sim_random (&self->chance, 8 * (uint64_t) self->crashes) == 0)
        s_crash (self);
    stint_wire_begin (&s_own, STP_HEARTBEAT);
    if (!self->workers)
        s_receive (self, s_worker, &s_own);
    s_receive (self, s_client, &s_own);
    while (core_run (broker->core, broker->now, &broker->effects))
        s_hear (self);
    s_hear (self);
    uint64_t oldest = journal_oldest (core_journal (broker->core));
    if (oldest)
        core_move (broker->core, broker->now, oldest, s_block (oldest), s_fetch,
                   broker->core);
}

//  ---------------------------------------------------------------------------------
//  Requests

stint_writer_t *
flow_request (stp_command_t command)
{
    stint_wire_begin (&s_out, command);
    stint_wire_number (&s_out, 'r', 1);
    return &s_out;
}

void
flow_call (flow_t *self, stp_command_t command, const stint_item_t *item)
{
    if (item) {
        size_t list = stint_wire_list (&s_out);
        stint_wire_put (&s_out, command, item);
        stint_write_array_close (&s_out, list, 1);
    }
    while (true) {
        s_receive (self, command == STP_RESULT ? s_worker : s_client, &s_out);
        if (sim_random (&self->chance, self->crashes) > 0)
            break;
        s_crash (self);
    }
    s_hear (self);
}

stint_writer_t *
flow_ask (flow_t *self, const char *operation, const char *name)
{
    sim_story (self->sim, "program", 0, "%s %s", operation, name);
    flow_request (STP_STEP);
    stint_wire_text (&s_out, 'o', operation);
    stint_wire_text (&s_out, 'n', name);
    stint_wire_text (&s_out, 'g', FLOW_GROUP);
    stint_wire_number (&s_out, 'i', self->task.id);
    stint_wire_number (&s_out, 'w', self->task.fence);
    stint_wire_field (&s_out, 'f');
    s_fields = stint_write_map_open (&s_out);
    flow_number ("fence", self->task.fence);
    return &s_out;
}

void
flow_number (const char *field, uint64_t number)
{
    stint_write_text (&s_out, field);
    stint_write_number (&s_out, number);
}

void
flow_text (const char *field, const char *text)
{
    stint_write_text (&s_out, field);
    stint_write_text (&s_out, text);
}

void
flow_send (flow_t *self, const char *value)
{
    stint_write_map_close (&s_out, s_fields);
    flow_call (self, STP_STEP, &(stint_item_t){.body = stint_bytes_of (value)});
}

void
flow_push (flow_t *self, uint64_t batch, flow_attempt_t *task)
{
    flow_request (STP_PUSH);
    stint_wire_text (&s_out, 'g', FLOW_GROUP);
    stint_wire_number (&s_out, 'p', 7);
    stint_wire_number (&s_out, 's', ++s_pushes);
    if (batch)
        stint_wire_number (&s_out, 'b', batch);
    flow_call (self, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    task->id = self->reply.id;
}

uint64_t
flow_batch (flow_t *self, const char *name, const char *operation)
{
    flow_request (STP_BATCH);
    stint_wire_text (&s_out, 'g', FLOW_GROUP);
    stint_wire_text (&s_out, 'n', name);
    stint_wire_text (&s_out, 'o', operation);
    flow_call (self, STP_BATCH, NULL);
    return self->reply.batch;
}

void
flow_result (flow_t *self, flow_attempt_t *task, uint32_t verdict, uint64_t delay)
{
    sim_story (self->sim, "worker", 0, "ends task %lu with verdict %u", task->id, verdict);
    flow_request (STP_RESULT);
    flow_call (
        self, STP_RESULT,
        &(stint_item_t){
            .id = task->id, .fence = task->fence, .verdict = verdict, .delay = delay});
    task->fence = 0;
}
