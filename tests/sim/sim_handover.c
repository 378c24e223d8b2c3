//  sim_handover: a world in which work passes from an old program or worker to a new one
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_handover.h"

#include "broker/core/policy/lease.h"
#include "broker/core/policy/revoke.h"
#include "tests/sim/sim_step_flow.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

#define SCENES 8  //  Scenes of a world, each with a new store
#define WORKERS_MAX 8
#define TICK_MS 100
#define ABSENT_MS 1500  //  Longest time in which a worker reconnects
#define SOON_MS 6000    //  Longest wait without a reason; less than REVOKE_MS

//  The programs of a scene. Worker 0 runs the old ones, PARENT and CHILD.

enum {
    PARENT,
    CHILD,
    NEXT,
    PROGRAMS
};

typedef struct {
    flow_attempt_t attempt;
    uint32_t worker;   //  Index of its worker
    uint32_t verdict;  //  Reported at its time limit; 0: none
} s_program_t;

static flow_t s_flow;
static stint_writer_t s_out;  //  The message of a worker

static struct {
    s_program_t programs [PROGRAMS];
    uint32_t expected;                //  The program that the next TASK starts
    uint32_t workers;                 //  Number of started workers
    uint32_t sessions [WORKERS_MAX];  //  0: not connected
    int64_t back_at [WORKERS_MAX];    //  When each worker reconnects
    bool lost;                        //  Worker 0 is gone for good
    bool restarted;      //  The broker has crashed since the parent was stopped
    int64_t excused_at;  //  Last time at which NEXT had a reason to wait
    uint64_t batch;      //  Batch of the child; 0: none
} s_scene;

static uint32_t
s_below (uint32_t limit)
{
    return (uint32_t) sim_random (&s_flow.chance, limit);
}

static int64_t
s_now (void)
{
    return s_flow.sim->broker.now;
}

//  ---------------------------------------------------------------------------------
//  Workers

static void
s_restarted (void)
{
    s_scene.restarted = true;
    s_scene.excused_at = s_now ();
    for (uint32_t worker = 0; worker < s_scene.workers; worker++) {
        s_scene.sessions [worker] = 0;
        s_scene.back_at [worker] = s_now () + s_below (ABSENT_MS);
    }
}

static void
s_given (const reply_t *task)
{
    for (uint32_t worker = 0; worker < s_scene.workers; worker++) {
        if (s_scene.sessions [worker] != task->session)
            continue;
        sim_story (s_flow.sim, "worker", worker, "receives task %lu", task->id);
        s_scene.programs [s_scene.expected] =
            (s_program_t){.attempt = {task->id, task->fence}, .worker = worker};
    }
}

static bool
s_is_connected (const s_program_t *program)
{
    return program->attempt.fence && s_scene.sessions [program->worker];
}

//  Sends RESULT, or without a verdict RETURN. The program ends unless it `runs` on.

static void
s_report (s_program_t *program, uint32_t verdict, bool runs, const char *reason)
{
    stp_command_t command = verdict ? STP_RESULT : STP_RETURN;
    stint_item_t item = {.id = program->attempt.id,
                         .fence = program->attempt.fence,
                         .verdict = verdict,
                         .body = stint_bytes_of (reason)};
    sim_story (s_flow.sim, "worker", program->worker, "reports task %lu: %s", item.id,
               reason);
    stint_wire_begin (&s_out, command);
    stint_wire_number (&s_out, 'r', 2);
    if (runs)
        stint_wire_text (&s_out, 'o', "running");
    else
        program->attempt.fence = 0;
    size_t list = stint_wire_list (&s_out);
    stint_wire_put (&s_out, command, &item);
    stint_write_array_close (&s_out, list, 1);
    flow_tell (&s_flow, s_scene.sessions [program->worker], &s_out);
}

static void
s_connect (uint32_t worker)
{
    sim_story (s_flow.sim, "worker", worker, "connects");
    s_scene.sessions [worker] = core_open (s_flow.sim->broker.core, s_now (), NULL);
    s_scene.excused_at = s_now ();
    stint_wire_begin (&s_out, STP_READY);
    stint_wire_number (&s_out, 'r', 2);
    stint_wire_number (&s_out, 'w', worker + 1);
    stint_wire_number (&s_out, 'c', PROGRAMS);
    stint_wire_text (&s_out, 'o', "confirm");
    stint_wire_field (&s_out, 'h');
    stint_write_array (&s_out, 1);
    stint_write_text (&s_out, FLOW_GROUP);
    size_t list = stint_wire_list (&s_out);
    uint32_t count = 0;
    for (uint32_t index = 0; index < PROGRAMS; index++) {
        const flow_attempt_t *held = &s_scene.programs [index].attempt;
        if (!held->fence || s_scene.programs [index].worker != worker)
            continue;
        stint_wire_put (&s_out, STP_READY,
                        &(stint_item_t){.id = held->id, .fence = held->fence});
        count++;
    }
    stint_write_array_close (&s_out, list, count);
    flow_tell (&s_flow, s_scene.sessions [worker], &s_out);
    s_program_t *parent = &s_scene.programs [PARENT];
    if (worker == 0 && parent->attempt.fence && parent->verdict && s_below (2))
        s_report (parent, parent->verdict, true, "time limit, repeated");
}

static void
s_lose_worker (void)
{
    sim_story (s_flow.sim, "worker", 0, "is lost");
    s_scene.lost = true;
    s_scene.sessions [0] = 0;
    for (uint32_t index = 0; index < PROGRAMS; index++) {
        if (s_scene.programs [index].worker == 0)
            s_scene.programs [index].attempt.fence = 0;
    }
}

//  Lets time pass, and checks that the scene does not wait for `what` without a reason.

static void
s_tick (const char *what)
{
    int64_t waited = s_now () - s_scene.excused_at;
    //  After the loss of a worker, the broker waits for its programs (PROTOCOL.md,
    //  "Cancelled attempts")
    sim_predict (s_flow.sim, waited < SOON_MS + (s_scene.lost ? 2 * REVOKE_MS : 0), "L1",
                 "%s has not begun after %ld ms", what, waited);
    flow_pass (&s_flow, TICK_MS);
    for (uint32_t worker = s_scene.lost; worker < s_scene.workers; worker++) {
        if (s_scene.sessions [worker]) {
            stint_wire_begin (&s_out, STP_HEARTBEAT);
            flow_tell (&s_flow, s_scene.sessions [worker], &s_out);
        }
        else if (s_scene.back_at [worker] <= s_now ())
            s_connect (worker);
    }
}

static s_program_t *
s_await (uint32_t index)
{
    s_scene.expected = index;
    while (!s_is_connected (&s_scene.programs [index]))
        s_tick ("a new task");
    return &s_scene.programs [index];
}

//  ---------------------------------------------------------------------------------
//  Requests

//  Pushes a task, which is the clean-up of the task `failed` unless that is 0.

static void
s_push (uint64_t backoff_ms, uint64_t failed)
{
    sim_story (s_flow.sim, "client", 0, "pushes a %s", failed ? "clean-up" : "task");
    stint_writer_t *out = flow_request (STP_PUSH);
    stint_wire_text (out, 'g', FLOW_GROUP);
    stint_wire_number (out, 'p', failed ? 2 : 1);
    stint_wire_number (out, 's', 1);
    stint_wire_field (out, 'q');
    stint_write_map (out, failed ? 3 : 1);
    flow_number ("backoff", backoff_ms);
    if (failed) {
        flow_text ("when", "failure");
        stint_write_text (out, "after");
        stint_write_array (out, 1);
        stint_write_number (out, failed);
    }
    flow_call (&s_flow, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
}

static void
s_change (stp_command_t command, uint64_t task)
{
    sim_story (s_flow.sim, "client", 0, "%s task %lu",
               command == STP_RETRY ? "retries" : "cancels", task);
    stint_wire_number (flow_request (command), 'i', task);
    flow_call (&s_flow, command, NULL);
}

//  Sends STEP for a program. Returns false if the broker tells it to wait.

static bool
s_step (uint32_t index, const char *operation, const char *name)
{
    s_flow.task = s_scene.programs [index].attempt;
    flow_ask (&s_flow, operation, name);
    flow_send (&s_flow, "");
    sim_promise (s_flow.sim, s_flow.reply.command != STP_ERROR, "L2",
                 "step %s is refused: %s", name, s_flow.reply.text);
    return s_flow.reply.command != STP_FULL;
}

//  ---------------------------------------------------------------------------------
//  An old program

static void
s_parent_step (const char *operation, const char *name)
{
    while (!s_step (PARENT, operation, name))
        s_tick ("a step of the first attempt");
}

static void
s_start_child (void)
{
    char name [FLOW_TEXT];
    s_parent_step ("spawn", "parts");
    memcpy (name, s_flow.body, FLOW_TEXT);
    s_scene.batch = flow_batch (&s_flow, name, "");
    flow_push (&s_flow, s_scene.batch, &s_scene.programs [CHILD].attempt);
    flow_batch (&s_flow, name, "seal");
    s_program_t *child = s_await (CHILD);
    if (s_below (3) == 0)
        s_report (child, LEASE_REFUSED, false, "failed");
}

//  Tries to retry the child of an undone task: alone, with its batch, or with its group.

static void
s_retry_child (void)
{
    uint64_t id = s_scene.programs [CHILD].attempt.id;
    if (s_below (2))
        s_change (STP_RETRY, id);
    else {
        sim_story (s_flow.sim, "client", 0, "retries in bulk");
        stint_writer_t *out = flow_request (STP_RETRY);
        stint_wire_text (out, 'g', FLOW_GROUP);
        stint_wire_number (out, 'b', s_below (2) ? s_scene.batch : 0);
        flow_call (&s_flow, STP_RETRY, NULL);
    }
    const task_t *child = sim_task (s_flow.sim, id);
    sim_promise (s_flow.sim, child && task_ended (child->state), "S21",
                 "task %lu is retried or gone after the clean-up of its parent", id);
}

//  Starts the old programs, and ends the parent's attempt: at its time limit, or without a
//  verdict by a cancel. A clean-up or a retry is then due.

static void
s_abandon_parent (uint32_t verdict, bool cleans)
{
    s_scene.workers = 1;
    s_push (1 + s_below (2000), 0);
    uint64_t id = s_await (PARENT)->attempt.id;
    s_parent_step ("open", "book");
    s_parent_step ("close", "book");
    if (verdict != LEASE_RETRY && s_below (3))
        s_start_child ();
    bool early = cleans && s_below (2);
    if (early)
        s_push (1, id);
    s_connect (s_scene.workers++);
    s_program_t *parent = s_await (PARENT);
    s_scene.expected = NEXT;
    s_scene.restarted = false;
    parent->verdict = verdict;
    if (verdict)
        s_report (parent, verdict, true, "time limit");
    else
        s_change (STP_CANCEL, id);
    if (cleans && !early)
        s_push (1, id);
    if (!cleans && verdict != LEASE_RETRY)
        s_change (STP_RETRY, id);
}

//  Lets each old program end at random. Returns true while any of them runs.

static bool
s_linger (uint32_t ticks)
{
    bool runs = false;
    if (!s_scene.lost && s_below (4 * ticks) == 0)
        s_lose_worker ();
    for (uint32_t index = PARENT; index <= CHILD; index++) {
        s_program_t *program = &s_scene.programs [index];
        if (s_is_connected (program) && s_below (ticks) == 0)
            s_report (program, 0, false, "stopped");
        runs |= program->attempt.fence > 0;
    }
    return runs;
}

static void
s_play_old_program (void)
{
    static const uint32_t verdicts [] = {0, LEASE_REFUSED, LEASE_RETRY};
    bool cleans = s_below (2);
    uint32_t verdict = verdicts [s_below (cleans ? 2 : 3)];
    const char *what = cleans ? "the clean-up" : "a step of the retry";
    s_abandon_parent (verdict, cleans);
    int64_t hurry_at = s_now () + 2 * REVOKE_MS;
    for (bool begun = false; !begun;) {
        bool runs = s_linger (s_now () < hurry_at ? 80 : 2);
        if (runs)
            s_scene.excused_at = s_now ();
        s_tick (what);
        bool given = s_scene.programs [NEXT].attempt.fence > 0;
        //  After a restart a retry may start, but runs no step (step-rules.md, "Clean-up")
        sim_predict (s_flow.sim,
                     !given || !runs || verdict != LEASE_RETRY || s_scene.restarted, "S21",
                     "a backoff ends while the old program runs");
        begun = given && (cleans || (s_below (4) == 0 && s_step (NEXT, "open", "pay")));
        sim_promise (s_flow.sim, !begun || !runs, "S21",
                     "%s begins while an old program runs", what);
        if (cleans && s_scene.batch && (begun || s_below (30) == 0))
            s_retry_child ();
    }
}

//  ---------------------------------------------------------------------------------
//  Old workers

static void
s_play_old_workers (void)
{
    s_program_t *next = &s_scene.programs [NEXT];
    uint32_t old = 1 + s_below (WORKERS_MAX - 1);
    int64_t upgrade_at = s_now () + s_below (8000);
    s_scene.expected = NEXT;
    s_push (60000, 0);
    while (next->worker != old) {
        s_scene.workers = old + (s_now () >= upgrade_at);
        if (s_scene.workers == old)
            s_scene.excused_at = s_now ();
        if (s_is_connected (next))
            s_report (next, LEASE_LATER, false,
                      "the worker has no function bake; it has: mix");
        s_tick ("the task for the new worker");
    }
    const task_t *task = sim_task (s_flow.sim, next->attempt.id);
    sim_predict (s_flow.sim, task->attempts == 1 && task->failures == 0, "L1",
                 "workers that lack its function have used attempts of a task");
}

void
sim_handover_live (sim_t *sim)
{
    static const flow_workers_t workers = {s_restarted, s_given};
    uint64_t chance = sim->plan.seed;
    for (uint32_t scene = 0; scene < SCENES; scene++) {
        sim_story (sim, "world", 0, "begins handover %u", scene);
        memset (&s_scene, 0, sizeof s_scene);
        s_flow =
            (flow_t){.sim = sim, .workers = &workers, .chance = sim_random (&chance, 0)};
        s_flow.crashes = s_below (3) ? 10 : 1000;
        flow_start (&s_flow);
        if (scene == 0)
            s_play_old_workers ();
        else
            s_play_old_program ();
        flow_stop ();
    }
}
