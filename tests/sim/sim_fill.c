//  sim_fill: worlds in which ended tasks fill a disk that never grows, or a limit
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_fill.h"

#include "tests/sim/sim_aged.h"
#include "tests/sim/sim_truth.h"

#include "broker/core/policy/disk_reserve.h"

#define TASKS 200         //  Tasks that run
#define WORKERS 3         //  Number of workers
#define BODY_MAX 60000    //  Bytes of the largest payload or result
#define STORE_MAX 400000  //  The limit store_max, an eighth of which is the margin
#define TURN_MS 100       //  Time between two turns
#define QUIET_TURNS 20    //  Turns without a reply or a block that mean a standstill
#define TURNS_MAX 20000   //  Most turns until a standstill

#define STANDBY_SEEDS 256  //  For one seed in so many, the full disk is that of a standby
#define STANDBY_REST (SIM_FILL_REST + 6 * SIM_FILL_SEEDS)  //  The remainder of these seeds
#define AGED_REST (SIM_FILL_REST + 5 * SIM_FILL_SEEDS)     //  The same for an old broker
#define AGED_PUSHES 400                                    //  Pushes of its busy group

typedef struct {
    uint64_t fence;    //  Of the only attempt; 0: it has not begun
    uint32_t session;  //  Session of the worker that holds the attempt; 0: none
    uint32_t size;     //  Bytes of the result
    bool sent;         //  The result was sent in this session
} s_attempt_t;

typedef struct {
    sim_t *sim;                    //  Has the core, its replies, the time and the disk
    uint32_t client;               //  Session of the client, which is also the operator
    uint64_t pushed;               //  Accepted tasks
    uint64_t first;                //  Number of the first task that runs
    uint32_t result_max;           //  Bytes of the largest result
    uint32_t done;                 //  Acknowledged results
    uint64_t standby;              //  Largest journal on a standby's disk; 0: no standby
    s_attempt_t attempts [TASKS];  //  By task, from `first` on
} s_fill_t;

static stint_writer_t s_out;             //  The message that is being written
static const uint8_t s_body [BODY_MAX];  //  Contents of all payloads and results

static uint32_t
s_draw (const s_fill_t *self, uint32_t limit)
{
    return (uint32_t) sim_random (&self->sim->chance, limit);
}

static void
s_note_room (sim_t *sim, uint64_t size)
{
    core_t *core = sim->broker.core;
    disk_note (core, sim_disk_room (&sim->disk, disk_wanted (core, size)), size);
}

//  ---------------------------------------------------------------------------------
//  Messages

void
sim_fill_send (sim_t *sim, uint32_t session, stint_bytes_t frame)
{
    stint_message_t message;
    sim_audit (sim, stint_wire_decode (&message, &frame, 1) == STINT_WIRE_OK, "L9",
               "a message is malformed");
    if (frame.size > disk_left (sim->broker.core))
        s_note_room (sim, frame.size);
    core_receive (sim->broker.core, sim->broker.now, session, &message,
                  &sim->broker.effects);
}

static void
s_send (sim_t *sim, uint32_t session)
{
    sim_fill_send (sim, session, stint_writer_bytes (&s_out));
}

static void
s_write_list (stp_command_t command, const stint_item_t *item, uint32_t count)
{
    size_t list = stint_wire_list (&s_out);
    for (uint32_t index = 0; index < count; index++)
        stint_wire_put (&s_out, command, item);
    stint_write_array_close (&s_out, list, count);
}

//  Returns true if the push is accepted.

static bool
s_try_push (s_fill_t *self, const char *group, uint32_t count, uint32_t size)
{
    stint_wire_begin (&s_out, STP_PUSH);
    stint_wire_number (&s_out, 'r', 1);
    stint_wire_text (&s_out, 'g', group);
    stint_wire_number (&s_out, 'p', 1);
    stint_wire_number (&s_out, 's', self->pushed + 1);
    s_write_list (STP_PUSH, &(stint_item_t){.body = {s_body, size}}, count);
    s_send (self->sim, self->client);
    bool accepted = sim_task (self->sim, self->pushed + count) != NULL;
    self->pushed += accepted ? count : 0;
    return accepted;
}

static void
s_push (s_fill_t *self, const char *group, uint32_t count, uint32_t size)
{
    sim_predict (self->sim, s_try_push (self, group, count, size), "L9",
                 "task %lu is refused, although no result is stored", self->pushed + 1);
}

//  Cancels or drops the tasks of a group.

static void
s_change (s_fill_t *self, stp_command_t command, const char *group)
{
    stint_wire_begin (&s_out, command);
    stint_wire_number (&s_out, 'r', 1);
    stint_wire_text (&s_out, 'g', group);
    s_send (self->sim, self->client);
}

//  Connects a worker, which claims the attempts of its former session, if it had one.

static void
s_join (s_fill_t *self, uint64_t worker, uint32_t former)
{
    uint32_t session = core_open (self->sim->broker.core, self->sim->broker.now, NULL);
    stint_wire_begin (&s_out, STP_READY);
    stint_wire_number (&s_out, 'r', TASKS + 1);
    stint_wire_number (&s_out, 'w', worker);
    stint_wire_number (&s_out, 'c', 1 + s_draw (self, 8));
    stint_wire_field (&s_out, 'h');
    stint_write_array (&s_out, 1);
    stint_write_text (&s_out, "scan");
    size_t list = stint_wire_list (&s_out);
    uint32_t count = 0;
    for (uint32_t index = 0; former && index < TASKS; index++) {
        s_attempt_t *attempt = &self->attempts [index];
        if (attempt->session != former)
            continue;
        attempt->session = session;
        attempt->sent = false;
        stint_wire_put (
            &s_out, STP_READY,
            &(stint_item_t){.id = self->first + index, .fence = attempt->fence});
        count++;
    }
    stint_write_array_close (&s_out, list, count);
    s_send (self->sim, session);
}

//  Sends some results. Returns true if any attempt was still running.

static bool
s_work (s_fill_t *self)
{
    bool runs = false;
    for (uint32_t index = 0; index < TASKS; index++) {
        s_attempt_t *attempt = &self->attempts [index];
        if (!attempt->session || attempt->sent)
            continue;
        runs = true;
        if (s_draw (self, 2))
            continue;
        stint_item_t item = {.id = self->first + index,
                             .fence = attempt->fence,
                             .body = {s_body, attempt->size}};
        attempt->sent = true;
        stint_wire_begin (&s_out, STP_RESULT);
        stint_wire_number (&s_out, 'r', index + 1);
        s_write_list (STP_RESULT, &item, 1);
        s_send (self->sim, attempt->session);
    }
    return runs;
}

static void
s_on_task (s_fill_t *self, const reply_t *reply)
{
    for (uint32_t index = 0; index < TASKS; index++)
        sim_predict (self->sim, !self->attempts [index].sent, "S16",
                     "task %lu starts while the result of task %lu waits for room",
                     reply->id, self->first + index);
    s_attempt_t *attempt = &self->attempts [reply->id - self->first];
    sim_promise (self->sim, !attempt->fence, "L2", "task %lu runs again", reply->id);
    *attempt =
        (s_attempt_t){reply->fence, reply->session, s_draw (self, self->result_max), false};
}

static void
s_hear (s_fill_t *self, const reply_t *reply)
{
    const session_t *session = row_session (self->sim->broker.core, reply->session);
    if (reply->command == STP_TASK)
        s_on_task (self, reply);
    else if (reply->command == STP_BYE && !session->gone)
        s_join (self, session->worker, reply->session);
    else if (reply->command == STP_ACCEPTED && session->worker && reply->request <= TASKS) {
        const task_t *task = sim_task (self->sim, self->first + reply->request - 1);
        sim_promise (self->sim, task && task->state == STINT_DONE, "S1",
                     "a result is acknowledged and not recorded");
        self->attempts [reply->request - 1].session = 0;
        self->attempts [reply->request - 1].sent = false;
        self->done++;
    }
}

//  ---------------------------------------------------------------------------------
//  The broker

state_limits_t
sim_fill_limits (const sim_t *sim, uint64_t store_max)
{
    state_limits_t limits = sim->plan.limits;
    limits.tasks = 4096;
    limits.sessions = 16;
    limits.heartbeat_ms = 60000;
    limits.liveness = 1000;  //  Peers need no heartbeats
    limits.heartbeats_max = 0;
    limits.block = 16384;
    limits.waiting_max = limits.memory_max = 1 << 26;
    limits.store_max = store_max;
    limits.defaults = (record_settings_t){.max_tasks = 4096,
                                          .max_bytes = 1 << 26,
                                          .max_attempts = 1,
                                          .keep_results = 1 << 30};
    return limits;
}

static void
s_start (s_fill_t *self, uint64_t store_max)
{
    sim_t *sim = self->sim;
    state_limits_t limits = sim_fill_limits (sim, store_max);
    sim->broker.now = 1000000;
    sim->broker.core = core_new (&limits, sim->plan.seed);
    sim->broker.journal = core_journal (sim->broker.core);
    sim_audit (sim, !core_recovered (sim->broker.core, sim->broker.now, 1), "S14",
               "an empty store was refused");
    self->client = core_open (sim->broker.core, sim->broker.now, NULL);
}

void
sim_fill_store (sim_t *sim)
{
    journal_t *journal = sim->broker.journal;
    uint64_t number;
    for (int moves = 0; moves < 4 && (number = journal_oldest (journal)); moves++)
        core_move (sim->broker.core, sim->broker.now, number,
                   sim_disk_read (&sim->disk, number), sim_broker_fetch, sim);
    core_seal (sim->broker.core, sim->broker.now);
    stint_bytes_t block;
    while (journal_take (journal, &number, &block))
        sim_disk_append (&sim->disk, number, block);
    if (sim_disk_begin (&sim->disk))
        sim_disk_end (&sim->disk, 0, &sim->chance);
    journal_durable (journal, sim->disk.confirmed);

    //  On a full disk the engine deletes trimmed blocks without waiting for a commit
    for (number = journal_trim (journal); sim->disk.trimmed < number;)
        sim->disk.kept -= sim_disk_block (&sim->disk, ++sim->disk.trimmed)->size;
}

static bool
s_standby_is_full (const s_fill_t *self)
{
    const sim_t *sim = self->sim;
    return sim->disk.kept + disk_reserve (sim->broker.core) > self->standby;
}

//  Runs the broker and the workers until a standstill.

static void
s_settle (s_fill_t *self)
{
    sim_t *sim = self->sim;
    effects_t *effects = &sim->broker.effects;
    for (int turns = 0, quiet = 0; quiet < QUIET_TURNS; turns++) {
        sim_audit (sim, turns < TURNS_MAX, "L5", "the broker never rests on a full disk");
        uint64_t blocks = sim->disk.appended + sim->disk.trimmed;
        sim->broker.now += TURN_MS;
        disk_note_standby (sim->broker.core, s_standby_is_full (self) ? self->standby : 0);
        s_note_room (sim, 0);
        bool busy = s_work (self);
        busy |= core_run (sim->broker.core, sim->broker.now, effects);
        for (size_t index = 0; index < effects->count; index++)
            s_hear (self, &effects->replies [index]);
        sim_fill_store (sim);
        busy |= effects->count > 0 || sim->disk.appended + sim->disk.trimmed > blocks;
        effects->count = 0;
        quiet = busy ? 0 : quiet + 1;
    }
}

//  Drops the finished tasks.

static void
s_drop (s_fill_t *self)
{
    sim_t *sim = self->sim;
    uint32_t done = self->done;
    sim_story (sim, "operator", 0,
               "drops results after %u tasks; %lu of %lu bytes are used", done,
               sim->disk.kept, sim->disk.owned);
    s_change (self, STP_DROP, "scan");
    uint64_t gate = journal_gate (sim->broker.journal);
    s_settle (self);
    sim_promise (sim, sim->disk.confirmed >= gate, "L9", "a deletion waits for room");
    sim_promise (sim, self->done > done || done == TASKS, "L9", "a deletion makes no room");
}

static void
s_fill_leader (sim_t *sim)
{
    s_fill_t self = {.sim = sim};
    s_start (&self, STORE_MAX);
    self.result_max = BODY_MAX >> s_draw (&self, 5);
    if (s_draw (&self, 2))
        s_push (&self, "idle", 1 + s_draw (&self, 3000), 1);
    for (uint32_t count = s_draw (&self, 5); count > 0; count--)
        s_push (&self, "idle", 1, BODY_MAX - s_draw (&self, BODY_MAX / 4));
    self.first = self.pushed + 1;
    s_push (&self, "scan", TASKS, s_draw (&self, 50));
    s_settle (&self);

    //  The disk has the reserve, and room for the largest result and its copy
    sim->disk.owned = sim->disk.kept + disk_reserve (sim->broker.core)
                      + 2 * (uint64_t) self.result_max + 20000;
    sim->disk.full = true;
    for (uint64_t worker = 1; worker <= WORKERS; worker++)
        s_join (&self, worker, 0);
    s_settle (&self);
    while (self.done < TASKS) {
        s_drop (&self);
        sim_seen (sim, RARE_FULL_EMPTIED);
    }
    s_drop (&self);
    sim_promise (sim, !disk_is_full (sim->broker.core), "L9",
                 "the disk stays full without any result");
}

//  Deletes tasks while the leader has room and a standby has none. The standby is first too
//  small for the remaining tasks, and then large enough for half of the deleted ones, too.

static void
s_fill_standby (sim_t *sim)
{
    s_fill_t self = {.sim = sim};
    s_start (&self, 0);
    for (uint32_t count = 30 + s_draw (&self, 10); count > 0; count--) {
        s_push (&self, "idle", 1, 1 + s_draw (&self, BODY_MAX / 4));
        s_push (&self, "scan", 1, BODY_MAX - s_draw (&self, BODY_MAX / 4));
        s_settle (&self);
    }
    s_change (&self, STP_CANCEL, "scan");
    s_change (&self, STP_DROP, "scan");
    s_settle (&self);

    uint64_t live = journal_totals (sim->broker.journal).live, blocks = sim->disk.appended;
    self.standby = disk_reserve (sim->broker.core) + live / 2;
    s_settle (&self);
    sim_predict (sim, sim->disk.appended == blocks, "L5",
                 "the leader compacts for a standby that cannot hold the live records");
    self.standby += sim->disk.kept / 2;
    s_settle (&self);
    sim_promise (sim, !s_standby_is_full (&self), "L9", "a deletion leaves a standby full");
}

//  Passes many times the limits of the store and of the tasks through a busy group, beside
//  parked tasks and the one ended task of a quiet group. Unfinished tasks take less than
//  three quarters of the store, so no refusal may last (storage.md, "The store reaches its
//  size limit"), and the busy group pays (concepts.md, "Retention").

static void
s_fill_aged (sim_t *sim)
{
    s_fill_t self = {.sim = sim};
    sim->plan.limits.groups = 3;
    s_start (&self, STORE_MAX);
    core_t *core = sim->broker.core;
    core->limits.tasks = s_draw (&self, 2) ? 100 : core->limits.tasks;
    s_push (&self, "night", 1, 10);
    s_change (&self, STP_CANCEL, "night");
    for (uint32_t count = 10 + s_draw (&self, 17); count > 0; count--)
        s_push (&self, "idle", 1, STORE_MAX / 40);
    for (int count = 0; count < AGED_PUSHES; count++) {
        uint32_t size = s_draw (&self, STORE_MAX / 32);
        if (!s_try_push (&self, "scan", 1, size)) {
            s_settle (&self);
            sim_promise (sim, s_try_push (&self, "scan", 1, size), "L9",
                         "ended or deleted tasks keep a push of %u bytes out", size);
        }
        s_change (&self, STP_CANCEL, "scan");
        if (count < AGED_PUSHES / 2)
            s_change (&self, STP_DROP, "scan");
        s_settle (&self);
        sim_promise (sim, sim_task (sim, 1), "S29",
                     "a quiet group has paid for a busy one");
    }
    sim_promise (sim, sim_task (sim, self.pushed - 1), "S29", "a recent task was evicted");
}

void
sim_fill_live (sim_t *sim)
{
    if (sim->plan.seed % SIM_AGED_SEEDS == SIM_AGED_REST)
        sim_aged_live (sim);
    else if (sim->plan.seed % STANDBY_SEEDS == STANDBY_REST)
        s_fill_standby (sim);
    else if (sim->plan.seed % STANDBY_SEEDS == AGED_REST)
        s_fill_aged (sim);
    else
        s_fill_leader (sim);
    const char *fault = core_audit_fault (sim->broker.core);
    sim_audit (sim, !fault, "S14", "%s", fault);
}
