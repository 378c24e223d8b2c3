//  sim_gateway_broker: the broker and the disk of the world in sim_gateway.h
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_gateway.h"

#define CRASHES 5  //  One in so many risky requests meets a crash

static stint_writer_t s_out;   //  The request
static stint_writer_t s_disk;  //  All durable blocks, one behind the other
static stint_writer_t s_ends;  //  For each number from 0, a size_t: where its block ends
static uint64_t s_durable;     //  Last durable block
static uint64_t s_trimmed;     //  Last deleted block
static uint64_t s_requests;    //  Number of the last request
static uint32_t s_worker;      //  Session of the worker; 0: none
static reply_t s_reply;        //  The last answer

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
s_fetch (journal_place_t place, void *sim)
{
    sim_audit (sim, place.block > s_trimmed, "S14", "block %lu was trimmed", place.block);
    return (stint_bytes_t){s_block (place.block).data + place.offset, place.size};
}

static void
s_recover (sim_t *self, uint64_t epoch)
{
    sim_broker_t *broker = &self->broker;
    state_limits_t limits = self->plan.limits;
    limits.tasks = limits.producers = 1024;
    limits.groups = 4;
    limits.needs = 0;
    limits.pasts = limits.sessions = 64;
    limits.heartbeat_ms = 100;
    limits.liveness = 3;
    limits.block = 1024;
    limits.heartbeats_max = 0;
    limits.store_max = limits.memory_max = 0;
    limits.waiting_max = 1 << 26;
    limits.defaults = (record_settings_t){.max_tasks = 1024,
                                          .max_bytes = 1 << 20,
                                          .max_attempts = 10000,
                                          .keep_results = 500};
    core_destroy (&broker->core);
    broker->core = core_new (&limits, sim_random (&self->chance, 0));
    broker->effects.count = s_worker = 0;
    journal_set_slack (core_journal (broker->core), 0);
    core_set_fetch (broker->core, s_fetch, self);
    const char *fault = NULL;
    for (uint64_t number = s_trimmed + 1; !fault && number <= s_durable; number++)
        fault = core_replay (broker->core, number, s_block (number));
    fault = fault ? fault : core_recovered (broker->core, broker->now, epoch);
    sim_audit (self, !fault, "S14", "the store is refused: %s", fault);
}

//  Makes up to `most` blocks durable.

static void
s_commit (sim_t *self, uint64_t most)
{
    journal_t *journal = core_journal (self->broker.core);
    stint_bytes_t block;
    core_seal (self->broker.core, self->broker.now);
    for (; most > 0 && journal_take (journal, &s_durable, &block); most--) {
        s_store (block);
        self->hash = stint_index_mix (self->hash ^ block.size);
        journal_durable (journal, s_durable);
    }
    uint64_t trim = journal_trim (journal);
    s_trimmed = trim > s_trimmed ? trim : s_trimmed;
}

void
gateway_start (sim_t *self)
{
    s_disk.size = s_ends.size = s_durable = s_trimmed = s_requests = 0;
    s_store ((stint_bytes_t){NULL, 0});
    s_recover (self, 1);
}

static void
s_receive (sim_t *self, uint32_t session, const stint_writer_t *out)
{
    stint_bytes_t frame = stint_writer_bytes (out);
    stint_message_t message;
    sim_audit (self, session && stint_wire_decode (&message, &frame, 1) == STINT_WIRE_OK,
               "S2", "a request is malformed, or has no session");
    core_receive (self->broker.core, self->broker.now, session, &message,
                  &self->broker.effects);
    self->counts.events++;
}

static void
s_leave (sim_t *self, uint32_t session)
{
    static stint_writer_t out;
    stint_wire_begin (&out, STP_BYE);
    s_receive (self, session, &out);
}

static void
s_run (sim_t *self)
{
    sim_broker_t *broker = &self->broker;
    do
        broker->effects.count = 0;
    while (core_run (broker->core, broker->now, &broker->effects));
    broker->effects.count = 0;
    s_commit (self, UINT64_MAX);
}

void
gateway_pass (sim_t *self, int64_t span_ms)
{
    core_t *core = self->broker.core;
    if (s_worker)
        s_leave (self, s_worker);
    s_worker = 0;
    self->broker.now += span_ms;
    s_run (self);
    for (uint64_t count = 0, oldest;
         count < 8 && (oldest = journal_oldest (core_journal (core))); count++)
        core_move (core, self->broker.now, oldest, s_block (oldest), s_fetch, self);
    s_commit (self, UINT64_MAX);
}

stint_writer_t *
gateway_request (sim_t *self, stp_command_t command, const char *group)
{
    sim_story (self, "gateway", 0, "sends %s %s", stint_wire_name (command),
               group ? group : "");
    stint_wire_begin (&s_out, command);
    stint_wire_number (&s_out, 'r', ++s_requests);
    if (group)
        stint_wire_text (&s_out, 'g', group);
    if (command == STP_PUSH) {
        stint_wire_number (&s_out, 'p', s_requests);
        stint_wire_number (&s_out, 's', 1);
    }
    return &s_out;
}

void
gateway_crash (sim_t *self)
{
    const char *fault = core_audit_fault (self->broker.core);
    sim_audit (self, !fault, "S14", "this does not hold: %s", fault);
    sim_story (self, "broker", 0, "crashes");
    s_commit (self, sim_random (&self->chance, 4));
    s_recover (self, self->broker.core->epoch + 1);
}

//  Returns true if the broker has crashed.

static bool
s_crash_perhaps (sim_t *self)
{
    if (sim_random (&self->chance, CRASHES) != 0)
        return false;
    gateway_crash (self);
    return true;
}

size_t
gateway_send_take (sim_t *self, reply_t tasks [GATEWAY_TASKS])
{
    sim_broker_t *broker = &self->broker;
    uint32_t session = core_open (broker->core, broker->now, NULL);
    size_t count = 0;
    s_receive (self, session, &s_out);
    for (bool more = true; more;)
        more = core_run (broker->core, broker->now, &broker->effects);
    for (size_t at = 0; at < broker->effects.count && count < GATEWAY_TASKS; at++)
        if (broker->effects.replies [at].command == STP_TASK)
            tasks [count++] = broker->effects.replies [at];
    if (s_crash_perhaps (self))
        return count > 0 && tasks [0].durable ? 0 : count;
    s_leave (self, session);
    s_run (self);
    return count;
}

const reply_t *
gateway_send (sim_t *self, right_t *key, bool risky)
{
    core_t *core = self->broker.core;
    const effects_t *effects = &self->broker.effects;
    uint32_t session = core_open (core, self->broker.now, key);
    s_receive (self, session, &s_out);
    if (risky && s_crash_perhaps (self))
        return NULL;
    s_reply = effects->replies [effects->count - 1];
    s_leave (self, session);
    s_run (self);
    return &s_reply;
}

void
gateway_send_and_stay (sim_t *self, right_t *key)
{
    s_receive (self, core_open (self->broker.core, self->broker.now, key), &s_out);
    s_run (self);
}

const task_t *
gateway_take (sim_t *self, right_t *key, const char *group)
{
    sim_broker_t *broker = &self->broker;
    s_worker = core_open (broker->core, broker->now, key);
    gateway_request (self, STP_READY, NULL);
    stint_wire_number (&s_out, 'w', s_requests);
    stint_wire_number (&s_out, 'c', 1);
    stint_wire_field (&s_out, 'h');
    stint_write_array (&s_out, 1);
    stint_write_text (&s_out, group);
    s_receive (self, s_worker, &s_out);
    s_run (self);
    uint32_t slot = row_session (broker->core, s_worker)->held.head;
    stint_wire_begin (&s_out, STP_CREDIT);
    stint_wire_number (&s_out, 'c', 0);
    s_receive (self, s_worker, &s_out);
    return slot ? row_task (broker->core, slot) : NULL;
}
