//  sim_lease: a world in which consumers take, renew and end timed leases
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_lease.h"

#include "tests/sim/sim_gateway.h"

#define ACTS 120      //  Acts in a world
#define TASKS 32      //  Most tasks
#define STEP_MS 250   //  Unit of all durations
#define LEASE_MOST 8  //  Longest lease, in these units

//  A task, as its consumers know it.

typedef struct {
    uint64_t id;
    uint64_t fence;   //  Fence of the last receipt; 0: none
    uint64_t before;  //  Fence of the receipt before it; 0: none
    int64_t until;    //  The lease holds at least until this time
    size_t order;     //  Index in s_orders
    bool ended;       //  The task was ended or deleted
} known_t;

typedef struct {
    known_t tasks [TASKS];  //  The tasks, in the order of their pushes
    size_t count;           //  Their number
} world_t;

static const char *const s_orders [] = {"", "one", "two"};

static const task_t *
s_task (const sim_t *self, uint64_t id)
{
    return row_task (self->broker.core, tasks_find (&self->broker.core->tasks, id));
}

static void
s_push (sim_t *self, world_t *world)
{
    size_t order = sim_random (&self->chance, 3);
    stint_writer_t *out = gateway_request (self, STP_PUSH, "q");
    stint_wire_field (out, 'q');
    stint_write_map (out, 1);
    stint_write_text (out, "order");
    stint_write_text (out, s_orders [order]);
    stint_wire_field (out, 't');
    stint_write_array (out, 1);
    stint_wire_put (out, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("a payload")});
    uint64_t id = gateway_send (self, NULL, false)->id;
    world->tasks [world->count++] = (known_t){.id = id, .order = order};
}

static known_t *
s_known (world_t *world, uint64_t id)
{
    known_t *task = world->tasks;
    while (task->id != id)
        task++;
    return task;
}

//  Notes a task that a take has got. `first` is the first fence of that take.

static void
s_receive (sim_t *self, world_t *world, const reply_t *reply, uint64_t first, int64_t until)
{
    int64_t now = self->broker.now;
    known_t *task = s_known (world, reply->id), *end = world->tasks + world->count;
    sim_promise (self, !task->ended && task->until <= now, "S43",
                 "task %lu is given out although it is leased or ended", task->id);
    for (const known_t *other = world->tasks; task->order && other < end; other++) {
        bool apart = other->order == task->order && !other->ended && other->fence < first;
        sim_promise (self, !apart || other >= task, "S44",
                     "task %lu is given out beside or before task %lu", task->id,
                     other->id);
    }
    task->before = task->fence;
    task->fence = reply->fence;
    task->until = until;
}

static size_t
s_send_take (sim_t *self, uint64_t ticket, uint64_t count, uint64_t lease_ms,
             reply_t tasks [GATEWAY_TASKS])
{
    stint_writer_t *out = gateway_request (self, STP_LEASE, "q");
    stint_wire_text (out, 'o', "take");
    stint_wire_number (out, 'w', ticket);
    stint_wire_number (out, 'c', count);
    stint_wire_field (out, 'f');
    stint_write_map (out, 3);
    stint_write_text (out, "lease");
    stint_write_number (out, lease_ms);
    stint_write_text (out, "at_once");
    stint_write_number (out, 1);
    stint_write_text (out, "orders");
    stint_write_number (out, sim_random (&self->chance, 4) > 0);
    return gateway_send_take (self, tasks);
}

//  Takes tasks. Sometimes the answer is lost, and the take is repeated a little later.

static void
s_take (sim_t *self, world_t *world, uint64_t lease_ms)
{
    reply_t tasks [GATEWAY_TASKS], again [GATEWAY_TASKS];
    uint64_t ticket = sim_random (&self->chance, 0) | 1,
             most = 1 + sim_random (&self->chance, 4);
    size_t count = s_send_take (self, ticket, most, lease_ms, tasks);
    for (size_t at = 0; at < count; at++)
        s_receive (self, world, &tasks [at], tasks [0].fence,
                   self->broker.now + (int64_t) lease_ms);
    if (count == 0 || sim_random (&self->chance, 3) > 0)
        return;
    size_t repeated = 0;
    gateway_pass (self, STEP_MS / 2);
    if (sim_random (&self->chance, 2) == 0)  //  A compaction may have copied the leases
        gateway_crash (self);
    for (int tries = 0; repeated == 0 && tries < 100; tries++)
        repeated = s_send_take (self, ticket, most, lease_ms, again);
    for (size_t at = 0; at < count; at++) {
        sim_promise (self, repeated == count && again [at].fence == tasks [at].fence, "S43",
                     "a repeated take does not get the lease of task %lu", tasks [at].id);
        s_known (world, tasks [at].id)->until = self->broker.now + (int64_t) lease_ms;
    }
}

static const reply_t *
s_send_change (sim_t *self, const char *operation, const stint_item_t *item, bool risky)
{
    stint_writer_t *out = gateway_request (self, STP_LEASE, "q");
    stint_wire_text (out, 'o', operation);
    stint_wire_field (out, 't');
    stint_write_array (out, 1);
    stint_wire_put (out, STP_LEASE, item);
    return gateway_send (self, NULL, risky);
}

static void
s_change (sim_t *self, known_t *task, uint64_t lease_ms)
{
    static const char *const operations [] = {"keep", "resume", "return", "end", "delete"};
    size_t act = sim_random (&self->chance, 5);
    bool keeps = act <= 1, ends = act >= 3;
    int64_t now = self->broker.now, until = keeps ? now + (int64_t) lease_ms : 0;
    stint_item_t item = {.id = task->id, .fence = task->before, .delay = lease_ms};
    //  "delete" also works after the end of a lease (PROTOCOL.md, "Timed leases")
    sim_promise (
        self, act == 4 || s_send_change (self, operations [act], &item, false)->count == 0,
        "S43", "an earlier receipt of task %lu works for %s", task->id, operations [act]);
    item.fence = task->fence;
    const reply_t *reply = s_send_change (self, operations [act], &item, true);
    const task_t *row = s_task (self, task->id);
    if (!reply) {
        task->until = until < task->until ? until : task->until;
        task->ended = ends && (!row->id || task_ended (row->state));
        return;
    }
    sim_promise (self, reply->count == 1 || (task->until <= now && act != 4), "S43",
                 "the receipt of task %lu is refused for %s", task->id, operations [act]);
    if (reply->count == 1)
        *task = (known_t){task->id, task->fence, task->before, until, task->order, ends};
}

void
sim_lease_live (sim_t *self)
{
    world_t world = {.count = 0};
    gateway_start (self);
    s_push (self, &world);
    for (int count = 0; count < ACTS; count++) {
        uint64_t act = sim_random (&self->chance, 4);
        uint64_t lease_ms = (1 + sim_random (&self->chance, LEASE_MOST)) * STEP_MS;
        known_t *task = &world.tasks [sim_random (&self->chance, world.count)];
        if (act == 0 && world.count < TASKS)
            s_push (self, &world);
        else if (act > 1 && task->fence && !task->ended)
            s_change (self, task, lease_ms);
        else
            s_take (self, &world, lease_ms);
        gateway_pass (self, (int64_t) sim_random (&self->chance, 2) * STEP_MS);
    }
    gateway_pass (self, (int64_t) LEASE_MOST * STEP_MS + LEASES_GRACE_MS);
    for (const known_t *task = world.tasks; task < world.tasks + world.count; task++) {
        const task_t *row = s_task (self, task->id);
        sim_promise (self,
                     row->state != STINT_RUNNING
                         && task->ended == (!row->id || task_ended (row->state)),
                     "S43", "task %lu is lost, not ended, or leased for ever", task->id);
    }
}
