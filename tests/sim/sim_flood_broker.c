//  sim_flood_broker: the core of the world in sim_flood.h, without network and disk
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_flood.h"

#include <stdio.h>

#define TURNS_MAX 100  //  Most runs of the core at one time

static stint_writer_t s_out;  //  The message that is being written

static void
s_send (sim_t *self, uint32_t session)
{
    stint_bytes_t frame = stint_writer_bytes (&s_out);
    stint_message_t message;
    sim_audit (self, stint_wire_decode (&message, &frame, 1) == STINT_WIRE_OK, "L7",
               "a message of the flood is malformed");
    core_receive (self->broker.core, self->broker.now, session, &message,
                  &self->broker.effects);
}

static void
s_send_item (sim_t *self, uint32_t session, stp_command_t command, const stint_item_t *item)
{
    size_t list = stint_wire_list (&s_out);
    stint_wire_put (&s_out, command, item);
    stint_write_array_close (&s_out, list, 1);
    s_send (self, session);
}

uint32_t
sim_flood_start (sim_t *self)
{
    state_limits_t limits = self->plan.limits;
    limits.tasks = 2048;
    limits.heartbeat_ms = 60000;
    limits.liveness = 1000;  //  Peers need no heartbeats
    limits.heartbeats_max = limits.block = limits.needs = 0;
    limits.waiting_max = limits.memory_max = 1 << 26;
    limits.store_max = 0;
    limits.defaults = (record_settings_t){
        .max_tasks = 2048, .max_bytes = 1 << 20, .max_attempts = 1, .keep_results = 1};
    self->broker.now = 1000000;
    self->broker.core = core_new (&limits, self->plan.seed);
    sim_audit (self, !core_recovered (self->broker.core, self->broker.now, 1), "S14",
               "an empty store was refused");
    return core_open (self->broker.core, self->broker.now, NULL);
}

uint32_t
sim_flood_join (sim_t *self, uint32_t slots)
{
    char offers [32];
    uint32_t session = core_open (self->broker.core, self->broker.now, NULL);
    snprintf (offers, sizeof offers, "cpu=%u slow", slots);
    stint_wire_begin (&s_out, STP_READY);
    stint_wire_number (&s_out, 'r', 1);
    stint_wire_number (&s_out, 'w', session);
    stint_wire_number (&s_out, 'c', slots);
    stint_wire_field (&s_out, 'h');
    stint_write_array (&s_out, 2);
    stint_write_text (&s_out, "small");
    stint_write_text (&s_out, "large");
    stint_wire_field (&s_out, 'f');
    stint_write_map (&s_out, 1);
    stint_write_text (&s_out, "offers");
    stint_write_text (&s_out, offers);
    s_send (self, session);
    return session;
}

uint64_t
sim_flood_open_batch (sim_t *self, uint32_t client, const char *group)
{
    const effects_t *effects = &self->broker.effects;
    stint_wire_begin (&s_out, STP_BATCH);
    stint_wire_number (&s_out, 'r', 1);
    stint_wire_text (&s_out, 'g', group);
    stint_wire_text (&s_out, 'n', "open");
    s_send (self, client);
    return effects->replies [effects->count - 1].batch;
}

bool
sim_flood_offer (sim_t *self, uint32_t client, uint64_t sequence,
                 const sim_flood_task_t *task)
{
    stint_wire_begin (&s_out, STP_PUSH);
    stint_wire_number (&s_out, 'r', sequence);
    stint_wire_text (&s_out, 'g', task->group);
    stint_wire_number (&s_out, 'p', task->new_producer ? sequence : 1);
    stint_wire_number (&s_out, 's', task->new_producer ? 1 : sequence);
    if (task->batch)
        stint_wire_number (&s_out, 'b', task->batch);
    stint_wire_field (&s_out, 'q');
    stint_write_map (&s_out, 2);
    stint_write_text (&s_out, "needs");
    stint_write_text (&s_out, task->needs);
    stint_write_text (&s_out, "time_limit");
    stint_write_number (&s_out, task->time_limit);
    s_send_item (self, client, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    return tasks_find (&self->broker.core->tasks, sequence) != 0;
}

void
sim_flood_push (sim_t *self, uint32_t client, uint64_t sequence,
                const sim_flood_task_t *task)
{
    sim_promise (self, sim_flood_offer (self, client, sequence, task), "L7",
                 "task %lu of the flood was refused", sequence);
}

void
sim_flood_finish (sim_t *self, const reply_t *given)
{
    stint_wire_begin (&s_out, STP_RESULT);
    stint_wire_number (&s_out, 'r', given->id);
    s_send_item (self, given->session, STP_RESULT,
                 &(stint_item_t){.id = given->id, .fence = given->fence});
}

void
sim_flood_turn (sim_t *self)
{
    core_t *core = self->broker.core;
    int64_t now = self->broker.now;
    for (int turns = 0;
         core_run (core, now, &self->broker.effects) || core_deadline (core) <= now;
         turns++)
        sim_audit (self, turns < TURNS_MAX, "L1", "the core always has something to do");
    if (journal_behind (core_journal (core)) < 100000)
        return;
    core_seal (core, now);
    uint64_t number;
    stint_bytes_t block;
    while (journal_take (core_journal (core), &number, &block))
        journal_durable (core_journal (core), number);
}
