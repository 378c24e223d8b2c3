//  sim_output: checks that the output shown for a task is that of the task
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_peer.h"

#include <string.h>

#define PEEK ((uint64_t) 7 << 56)  //  The request number contains the task's number
#define QUERY_OUTPUT 9             //  QUERY setting that only looks at the output
#define QUERY_TAKE                                                                         \
    11  //  QUERY setting that lets the worker delete the output before an offset
#define WHAT(request) ((request) & (PEEK - 1) & ~PEEK)

//  Requests the live output of several tasks that run at the same worker. For half of the
//  tasks, the request acknowledges output, as stint run does.

void
sim_output_ask (sim_t *self, uint32_t peer, uint64_t *chance)
{
    uint32_t index =
        self->plan.clients + (uint32_t) sim_random (chance, self->plan.workers);
    const sim_worker_t *worker = &self->peers [index].worker;
    for (uint32_t at = 0; at < worker->held_count && at < 3; at++) {
        sim_message_t message = {.command = STP_QUERY, .id = worker->held [at].id};
        message.setting = message.id % 2 ? QUERY_TAKE : QUERY_OUTPUT;
        message.cursor = 1 + message.id % 100;
        message.request = PEEK | message.id;
        sim_link_send (self, peer, &message);
    }
}

//  Called when the core has handled a query. A worker deletes the output that a PEEK
//  acknowledges, so the kind and the offset must be those that the client has sent.

void
sim_output_asked (sim_t *self, const sim_message_t *message)
{
    const effects_t *effects = &self->broker.effects;
    for (size_t at = self->before.replies; at < effects->count; at++) {
        const reply_t *reply = &effects->replies [at];
        if (reply->command != STP_PEEK || message->broken)
            continue;
        sim_promise (self, reply->state == (message->setting == QUERY_TAKE ? 3 : 1), "S18",
                     "a request for the output of task %lu reaches its worker as kind %d",
                     message->id, (int) reply->state);
        sim_promise (self, reply->count == message->cursor, "S18",
                     "the output of task %lu is requested from %lu, not from %lu",
                     message->id, (uint64_t) reply->count, message->cursor);
    }
}

//  Makes the broker record when and where the tasks of a client's batch run.

void
sim_output_log (sim_t *self, uint32_t peer)
{
    sim_message_t message = {.command = STP_QUERY, .setting = 10};
    message.batch = self->peers [peer].client.batch;
    message.request = ++self->peers [peer].requests;
    if (message.batch)
        sim_link_send (self, peer, &message);
}

//  Called when the core has handled results. If a task belongs to a batch whose runs are
//  recorded, checks that the core knows when the task has run.

void
sim_output_ran (sim_t *self, const sim_message_t *message)
{
    const core_t *core = self->broker.core;
    const task_t *task = NULL;
    for (uint32_t index = 0; index < message->item_count; index++) {
        if (self->before.tasks [index].matches)
            task = sim_task (self, message->items [index].id);
    }
    if (!task || !task->batch || !core->batches.batches.pool [task->batch].logged)
        return;
    const task_past_row_t *row = task_past_find (&core->runs, task->id);
    const task_attempt_t *last = row ? &row->list [row->count - 1] : NULL;
    sim_audit (self, last && last->ended == self->broker.now && last->began <= last->ended,
               "S18", "it is not known when task %lu has run", task->id);
    sim_seen (self, RARE_RUN_LOGGED);
}

//  Sends a worker's answer to a request for the output of its task. Some answers name a
//  wrong task or session.

void
sim_output_answer (sim_t *self, uint32_t peer, const reply_t *reply)
{
    uint64_t *chance = &self->peers [peer].chance;
    sim_message_t message = {.command = STP_WRITTEN, .item_count = 1};
    message.request = reply->request + (sim_random (chance, 8) == 0);
    message.items [0].id = reply->id + (sim_random (chance, 8) == 0);
    message.items [0].fence = reply->fence;
    sim_link_send (self, peer, &message);
}

void
sim_output_write (const sim_message_t *message, stint_writer_t *out)
{
    stint_wire_field (out, 'f');
    stint_write_map (out, 2);
    stint_write_text (out, "attempt");
    stint_write_number (out, 1);
    stint_write_text (out, "task");
    stint_write_number (out, message->items [0].id);
}

void
sim_output_shown (sim_t *self, const reply_t *reply)
{
    uint64_t shown = 0;
    bool runs = false;
    stint_reader_t reader = stint_reader_of (reply->fields);
    if (reply->request >> 56 != PEEK >> 56) {
        sim_note_shown (self, reply->fields);
        return;
    }
    for (uint32_t pairs = stint_read_map (&reader); pairs > 0; pairs--) {
        stint_bytes_t key = stint_read_bytes (&reader);
        runs |= key.size == 7 && memcmp (key.data, "attempt", 7) == 0;
        if (key.size == 4 && memcmp (key.data, "task", 4) == 0)
            shown = stint_read_number (&reader);
        else
            stint_read_skip (&reader);
    }
    sim_promise (self, shown == WHAT (reply->request), "S18",
                 "the output of task %lu is shown as that of task %lu", shown,
                 WHAT (reply->request));
    if (runs)
        sim_seen (self, RARE_OUTPUT_SHOWN);
}
