//  sim_pool_broker: the core of the world in sim_pool.h, and the messages to it
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_pool.h"

#include <stdio.h>

#define GROUP "train"

static stint_writer_t s_out;   //  The message that is being written
static stint_writer_t s_disk;  //  All blocks of the journal, each as a bin

static void
s_open (sim_pool_t *self, uint64_t epoch)
{
    sim_t *sim = self->sim;
    state_limits_t limits = sim->plan.limits;
    limits.tasks = limits.sessions = limits.producers = 2 * SIM_POOL_TASKS;
    limits.heartbeat_ms = 1000;
    limits.liveness = 3;
    limits.heartbeats_max = limits.block = limits.needs = 0;
    limits.waiting_max = limits.memory_max = 1 << 26;
    limits.store_max = 0;
    limits.defaults = (record_settings_t){.max_tasks = limits.tasks,
                                          .max_bytes = 1 << 20,
                                          .max_attempts = 1,
                                          .keep_results = 1};
    sim->broker.core = core_new (&limits, sim->plan.seed);
    stint_bytes_t rest = stint_writer_bytes (&s_disk);
    for (uint64_t number = 1; rest.size > 0; number++) {
        stint_reader_t reader = stint_reader_of (rest);
        stint_bytes_t block = stint_read_bytes (&reader);
        sim_audit (sim, !core_replay (sim->broker.core, number, block), "S14",
                   "block %lu was refused", number);
        rest.size -= (size_t) (block.data + block.size - rest.data);
        rest.data = block.data + block.size;
    }
    sim_audit (sim, !core_recovered (sim->broker.core, sim->broker.now, epoch), "S14",
               "the store was refused");
    sim->broker.effects.count = 0;
    self->client = core_open (sim->broker.core, sim->broker.now, NULL);
}

void
sim_pool_start (sim_pool_t *self)
{
    s_disk.size = 0;
    s_open (self, 1);
}

void
sim_pool_restart (sim_pool_t *self)
{
    uint64_t epoch = self->sim->broker.core->epoch;
    core_destroy (&self->sim->broker.core);
    s_open (self, epoch + 1);
    sim_pool_set (self, "paused",
                  self->paused);  //  A session cannot begin with a heartbeat
}

bool
sim_pool_run (sim_pool_t *self)
{
    core_t *core = self->sim->broker.core;
    int64_t now = self->sim->broker.now;
    bool more = core_run (core, now, &self->sim->broker.effects);
    core_seal (core, now);
    uint64_t number;
    stint_bytes_t block;
    while (journal_take (core_journal (core), &number, &block)) {
        stint_write_bytes (&s_disk, block);
        journal_durable (core_journal (core), number);
    }
    return more;
}

bool
sim_pool_has_written (const char *text)
{
    return memmem (stint_writer_bytes (&s_disk).data, s_disk.size, text, strlen (text));
}

static void
s_request (stp_command_t command)
{
    stint_wire_begin (&s_out, command);
    stint_wire_number (&s_out, 'r', 1);
}

//  Returns the first reply, if the command has one.

static const reply_t *
s_send (sim_pool_t *self, uint32_t session)
{
    effects_t *effects = &self->sim->broker.effects;
    const reply_t *reply = &effects->replies [effects->count];
    stint_bytes_t frame = stint_writer_bytes (&s_out);
    stint_message_t message;
    sim_audit (self->sim, stint_wire_decode (&message, &frame, 1) == STINT_WIRE_OK, "L10",
               "a message is malformed");
    core_receive (self->sim->broker.core, self->sim->broker.now, session, &message,
                  effects);
    return reply;
}

static void
s_write_item (stp_command_t command, const stint_item_t *item)
{
    size_t list = stint_wire_list (&s_out);
    stint_wire_put (&s_out, command, item);
    stint_write_array_close (&s_out, list, 1);
}

static void
s_write_gpus (const char *name, uint32_t gpus)
{
    char text [16] = "";
    if (gpus)
        snprintf (text, sizeof text, "gpu=%u", gpus);
    stint_write_text (&s_out, name);
    stint_write_text (&s_out, text);
}

void
sim_pool_connect (sim_pool_t *self, sim_pool_peer_t *peer, const sim_job_t *job)
{
    peer->session = core_open (self->sim->broker.core, self->sim->broker.now, NULL);
    s_request (STP_READY);
    stint_wire_number (&s_out, 'w', peer->number);
    stint_wire_number (&s_out, 'c', job && !job->draining ? peer->slots : 0);
    stint_wire_text (&s_out, 'n', peer->name);
    stint_wire_field (&s_out, 'h');
    stint_write_array (&s_out, 1);
    stint_write_text (&s_out, GROUP);
    stint_wire_field (&s_out, 'f');
    size_t map = stint_write_map_open (&s_out);
    s_write_gpus ("offers", peer->gpus);
    stint_write_text (&s_out, "idle");
    stint_write_number (&s_out, (uint64_t) peer->idle_ms);
    stint_write_map_close (&s_out, map);
    uint32_t count = 0;
    size_t list = stint_wire_list (&s_out);
    for (const sim_pool_task_t *task = self->tasks;
         job && task < self->tasks + self->task_count; task++) {
        if (task->job == job)
            stint_wire_put (&s_out, STP_READY,
                            &(stint_item_t){.id = task->id, .fence = task->fence});
        count += task->job == job;
    }
    stint_write_array_close (&s_out, list, count);
    s_send (self, peer->session);
}

void
sim_pool_say (sim_pool_t *self, uint32_t session, stp_command_t command)
{
    if (!session)
        return;
    stint_wire_begin (&s_out, command);
    if (command == STP_CREDIT)
        stint_wire_number (&s_out, 'c', 0);
    s_send (self, session);
}

void
sim_pool_set (sim_pool_t *self, const char *setting, uint64_t value)
{
    s_request (STP_GROUP);
    stint_wire_text (&s_out, 'g', GROUP);
    stint_wire_text (&s_out, 'o', "set");
    stint_wire_field (&s_out, 'f');
    stint_write_map (&s_out, 1);
    stint_write_text (&s_out, setting);
    stint_write_number (&s_out, value);
    s_send (self, self->client);
}

void
sim_pool_push (sim_pool_t *self, sim_pool_task_t *task)
{
    s_request (STP_PUSH);
    stint_wire_text (&s_out, 'g', GROUP);
    stint_wire_number (&s_out, 'p', ++self->numbers);
    stint_wire_number (&s_out, 's', 1);
    stint_wire_field (&s_out, 'q');
    size_t map = stint_write_map_open (&s_out);
    if (task->gpus)
        s_write_gpus ("needs", task->gpus);
    stint_write_text (&s_out, "key");
    stint_write_text (&s_out, task->key ? "ann" : "bob");
    stint_write_map_close (&s_out, map);
    s_write_item (STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    task->id = s_send (self, self->client)->id;
}

void
sim_pool_finish (sim_pool_t *self, const sim_pool_task_t *task)
{
    s_request (STP_RESULT);
    s_write_item (STP_RESULT, &(stint_item_t){.id = task->id, .fence = task->fence});
    s_send (self, task->job->peer.session);
}

void
sim_pool_report (sim_pool_t *self, const sim_supervisor_t *pool)
{
    stint_wire_begin (&s_out, STP_CREDIT);
    stint_wire_number (&s_out, 'c', 0);
    stint_wire_field (&s_out, 'f');
    stint_launch_write (&pool->sent, &s_out);
    s_send (self, pool->peer.session);
}

void
sim_pool_drain (sim_pool_t *self, const char *name)
{
    s_request (STP_WORKER);
    stint_wire_text (&s_out, 'o', "drain");
    stint_wire_text (&s_out, 'n', name);
    s_send (self, self->client);
}

static uint32_t
s_place (const void *pool, stint_bytes_t name)
{
    return stint_launch_place (pool, name);
}

const survey_t *
sim_pool_survey (sim_pool_t *self, const sim_supervisor_t *pool)
{
    static survey_t survey;
    memset (survey.places, 0, survey.count * sizeof survey.places [0]);
    survey.count = 0;
    s_request (STP_QUERY);
    stint_wire_text (&s_out, 'o', "workers");
    stint_wire_text (&s_out, 'n', pool->peer.name);
    stint_wire_number (&s_out, 'w', pool->peer.number);
    survey_read (&survey, &(survey_owner_t){GROUP, pool->peer.name, s_place},
                 s_send (self, self->client)->fields);
    return &survey;
}
