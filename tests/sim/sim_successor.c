//  sim_successor: a world in which messages arrive at every moment of a task's end
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_successor.h"

#include "broker/core/journal/word.h"
#include "broker/core/policy/lease.h"
#include "broker/core/policy/unique_key.h"
#include "broker/core/state/task_meta.h"
#include "tests/sim/sim_step_flow.h"
#include "tests/sim/sim_truth.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TICKS 500
#define SENDERS 3
#define KEY "ann"
#define STATE "state"  //  Payload with which a task continues

static const char *const s_names [] = {"event", "stray"};  //  No program reads the second
static const char *const s_payloads [] = {"new", "fresh"};

typedef enum {
    UNSENT,
    HELD,  //  It waits at the unfinished task of the key
    READ,
    COUNTED
} s_fate_t;

//  A message. Its value and its unique key are its index.

typedef struct {
    uint32_t name;        //  Index in s_names
    const char *payload;  //  With which its sender creates the task; null: it does not
    s_fate_t fate;
    uint32_t place;  //  Among all messages, in the order of their arrival
} s_message_t;

typedef struct {
    s_message_t *message;  //  What it is sending; null: nothing
    uint64_t task;         //  The task that its push has named; 0: it has to push
    uint32_t created;      //  `created` of the scene at its first try
} s_sender_t;

static flow_t s_flow;
static stint_writer_t s_out;  //  The message of the worker

static struct {
    s_message_t messages [TICKS];
    uint32_t count;
    s_sender_t senders [SENDERS];
    uint64_t pushes;         //  Sequence number of the last push
    uint64_t newest;         //  The newest task
    uint32_t created;        //  Tasks that senders have created
    uint32_t arrived;        //  Messages that the broker has stored
    uint64_t counted;        //  Messages that it must have counted
    const char *payload;     //  Of the last stored message that has one
    uint32_t session;        //  Of the worker
    flow_attempt_t running;  //  The attempt whose program runs
    flow_attempt_t ending;   //  The attempt whose success the worker reports
    uint32_t steps;          //  Steps of all programs
    bool has_read;           //  The task has read a message
    bool continues;          //  Its attempt has asked to continue
} s_scene;

static uint32_t
s_below (uint32_t limit)
{
    return (uint32_t) sim_random (&s_flow.chance, limit);
}

static uint32_t
s_group (void)
{
    return groups_find (&s_flow.sim->broker.core->groups, stint_bytes_of (FLOW_GROUP));
}

static uint64_t
s_holder (void)
{
    return unique_key_holder (s_flow.sim->broker.core, 0, s_group (), stint_bytes_of (KEY));
}

//  ---------------------------------------------------------------------------------
//  The checks

static void
s_judge_count (void)
{
    uint64_t count = row_group (s_flow.sim->broker.core, s_group ())->unread;
    sim_promise (s_flow.sim, count == s_scene.counted, "S1",
                 "%lu messages were not read, and the broker reports %lu", s_scene.counted,
                 count);
}

static void
s_judge_successor (uint64_t task, const char *payload)
{
    const core_t *core = s_flow.sim->broker.core;
    uint64_t id = s_holder ();
    sim_promise (s_flow.sim, !id == !payload, "S1", "task %lu has %s successor", task,
                 id ? "a" : "no");
    if (!id)
        return;
    s_scene.newest = id;
    stint_bytes_t found = task_bytes (core, task_payload (sim_task (s_flow.sim, id)));
    sim_promise (s_flow.sim, word_is (found, payload), "S2", "task %lu has a wrong payload",
                 id);
}

//  Decides the fate of the messages of a task that has ended, and compares the broker's.

static void
s_judge_end (uint64_t task, bool done)
{
    s_message_t *const end = s_scene.messages + s_scene.count;
    bool continues = done && s_scene.continues, passes = false;
    for (const s_message_t *one = s_scene.messages; one < end; one++)
        passes |=
            done && s_scene.has_read && one->fate == HELD && one->payload && one->name == 0;
    for (s_message_t *one = s_scene.messages; one < end; one++) {
        if (one->fate != HELD || continues || (passes && one->payload))
            continue;
        one->fate = COUNTED;
        s_scene.counted++;
        sim_seen (s_flow.sim, RARE_UNREAD);
    }
    s_judge_successor (task, continues ? STATE : passes ? s_scene.payload : NULL);
    s_judge_count ();
    if (continues || passes)
        sim_seen (s_flow.sim, continues ? RARE_CONTINUED : RARE_SUCCESSOR);
    s_scene.has_read = s_scene.continues = false;
}

//  Checks that a wait has got the oldest message with its name, or its default without one.

static void
s_judge_read (void)
{
    s_message_t *first = NULL;
    for (s_message_t *one = s_scene.messages; one < s_scene.messages + s_scene.count;
         one++) {
        if (one->fate == HELD && one->name == 0 && (!first || one->place < first->place))
            first = one;
    }
    long index = *s_flow.body ? strtol (s_flow.body, NULL, 10) : -1;
    long due = first ? first - s_scene.messages : -1;
    sim_promise (s_flow.sim, index < 0 || s_scene.messages [index].fate != READ, "S4",
                 "message %ld is read twice", index);
    sim_promise (s_flow.sim, index == due, "S1", "message %ld is read, and not %ld", index,
                 due);
    if (first)
        first->fate = READ;
    s_scene.has_read |= first != NULL;
}

//  Notes that the broker has accepted a message for a task.

static void
s_judge_accepted (s_message_t *message, uint64_t task)
{
    bool is_open = task == s_holder ();
    if (message->fate == HELD || message->fate == READ)
        sim_promise (s_flow.sim, s_flow.reply.state == EFFECTS_FOUND, "S4",
                     "message %ld is stored twice", message - s_scene.messages);
    else if (is_open) {
        message->fate = HELD;
        message->place = ++s_scene.arrived;
        s_scene.payload = message->payload ? message->payload : s_scene.payload;
    }
    sim_promise (s_flow.sim, message->fate != UNSENT, "S1",
                 "task %lu has ended, and takes a message", task);
    if (!is_open)
        sim_seen (s_flow.sim, RARE_MESSAGE_LATE);
}

//  ---------------------------------------------------------------------------------
//  Senders

static void
s_push (s_sender_t *sender)
{
    stint_writer_t *out = flow_request (STP_PUSH);
    stint_wire_text (out, 'g', FLOW_GROUP);
    stint_wire_number (out, 'p', 1);
    stint_wire_number (out, 's', ++s_scene.pushes);
    stint_wire_field (out, 'q');
    stint_write_map (out, 2);
    flow_text ("unique", KEY);
    flow_number ("backoff", 1);
    flow_call (&s_flow, STP_PUSH,
               &(stint_item_t){.body = stint_bytes_of (sender->message->payload)});
    sender->task = s_flow.reply.id;
    s_scene.created += sender->task != s_scene.newest;
    s_scene.newest = sender->task;
}

static void
s_send (s_sender_t *sender)
{
    char unique [FLOW_TEXT], value [2 * FLOW_TEXT];
    s_message_t *message = sender->message;
    snprintf (unique, sizeof unique, "%td", message - s_scene.messages);
    snprintf (value, sizeof value, "%s%s", unique,
              message->payload ? message->payload : "");
    s_flow.task = (flow_attempt_t){.id = sender->task};
    flow_ask (&s_flow, "send", s_names [message->name]);
    flow_text ("unique", unique);
    if (message->payload)
        flow_number ("create", strlen (message->payload));
    else
        flow_text ("task", KEY);
    flow_send (&s_flow, value);
    bool accepted = s_flow.reply.command == STP_ACCEPTED;
    sim_story (s_flow.sim, "broker", 0, "%s message %s", accepted ? "accepts" : "refuses",
               unique);
    if (accepted)
        s_judge_accepted (message, message->payload ? sender->task : s_scene.newest);
    if (!accepted && message->payload)
        sender->task = 0;
    else if (!accepted || s_below (3) > 0)  //  Otherwise it misses the answer
        sender->message = NULL;
}

//  A task that a sender has created knows nothing of the messages to earlier ones, so a
//  sender without a task's number does not repeat its message then.

static void
s_act_as_sender (s_sender_t *sender)
{
    if (!sender->message) {
        s_message_t *message = &s_scene.messages [s_scene.count++];
        message->name = s_below (8) == 0;
        message->payload = s_below (4) ? s_payloads [s_below (2)] : NULL;
        *sender = (s_sender_t){.message = message, .created = s_scene.created};
    }
    if (sender->message->payload && !sender->task)
        s_push (sender);
    else if (sender->message->payload || sender->created == s_scene.created)
        s_send (sender);
    else
        sender->message = NULL;
}

//  ---------------------------------------------------------------------------------
//  The worker and its program

static void
s_connect (void)
{
    const flow_attempt_t *held = s_scene.ending.fence ? &s_scene.ending : &s_scene.running;
    s_scene.session = core_open (s_flow.sim->broker.core, s_flow.sim->broker.now, NULL);
    stint_wire_begin (&s_out, STP_READY);
    stint_wire_number (&s_out, 'r', 2);
    stint_wire_number (&s_out, 'w', 7);
    stint_wire_number (&s_out, 'c', 1);
    stint_wire_field (&s_out, 'h');
    stint_write_array (&s_out, 1);
    stint_write_text (&s_out, FLOW_GROUP);
    size_t list = stint_wire_list (&s_out);
    if (held->fence)
        stint_wire_put (&s_out, STP_READY,
                        &(stint_item_t){.id = held->id, .fence = held->fence});
    stint_write_array_close (&s_out, list, held->fence > 0);
    flow_tell (&s_flow, s_scene.session, &s_out);
}

static void
s_given (const reply_t *task)
{
    sim_story (s_flow.sim, "worker", 0, "receives task %lu", task->id);
    s_scene.running = (flow_attempt_t){task->id, task->fence};
}

static const stint_writer_t *
s_result (flow_attempt_t attempt, uint32_t verdict)
{
    sim_story (s_flow.sim, "worker", 0, "ends task %lu with verdict %u", attempt.id,
               verdict);
    stint_wire_begin (&s_out, STP_RESULT);
    stint_wire_number (&s_out, 'r', 2);
    size_t list = stint_wire_list (&s_out);
    stint_wire_put (
        &s_out, STP_RESULT,
        &(stint_item_t){.id = attempt.id, .fence = attempt.fence, .verdict = verdict});
    stint_write_array_close (&s_out, list, 1);
    return &s_out;
}

//  If a crash undoes the success, further messages may arrive before the next report.

static void
s_report_success (void)
{
    uint64_t id = s_scene.ending.id;
    flow_risk (&s_flow, s_scene.session, s_result (s_scene.ending, 0));
    if (sim_task (s_flow.sim, id)->state == STINT_DONE) {
        s_scene.ending.fence = 0;
        s_judge_end (id, true);
    }
    else if (steps_unread (&s_flow.sim->broker.core->steps, id) > 0)
        sim_seen (s_flow.sim, RARE_END_LOST);
}

static void
s_leave (uint32_t verdict)
{
    flow_attempt_t attempt = s_scene.running;
    s_scene.running.fence = 0;
    s_scene.continues = false;
    flow_tell (&s_flow, s_scene.session, s_result (attempt, verdict));
}

static void
s_change (stp_command_t command)
{
    stint_wire_number (flow_request (command), 'i', s_scene.running.id);
    flow_call (&s_flow, command, NULL);
}

static void
s_watch (const char *name, const char *message, uint64_t delay)
{
    flow_ask (&s_flow, "watch", name);
    flow_text ("message", message);
    flow_number ("delay", delay);
    flow_send (&s_flow, "");
}

//  Waits for a message that never comes, until a person retries the task.

static void
s_sleep (const char *name)
{
    s_watch (name, "never", 3600000);
    flow_ask (&s_flow, "suspend", name);
    flow_send (&s_flow, "");
    s_leave (LEASE_LATER);
    s_change (STP_RETRY);
    flow_pass (&s_flow, 1);
    sim_promise (s_flow.sim, s_scene.running.fence, "L1",
                 "a retry does not start a waiting task");
}

static void
s_act_as_program (void)
{
    char name [FLOW_TEXT];
    uint32_t act = s_below (24);
    snprintf (name, sizeof name, "step-%u", ++s_scene.steps);
    s_flow.task = s_scene.running;
    if (act < 14) {
        s_watch (name, s_names [0], 0);
        s_judge_read ();
    }
    else if (act < 17) {
        flow_ask (&s_flow, "continue", name);
        flow_send (&s_flow, STATE);
        s_scene.continues = true;
    }
    else if (act < 21) {
        s_scene.ending = s_scene.running;
        s_scene.running.fence = 0;
    }
    else if (act == 21)
        s_leave (LEASE_RETRY);
    else if (act == 22)
        s_sleep (name);
    else {
        s_change (STP_CANCEL);
        s_judge_end (s_scene.running.id, false);
        s_leave (LEASE_RETRY);
    }
}

void
sim_successor_live (sim_t *sim)
{
    static const flow_workers_t workers = {s_connect, s_given};
    sim_story (sim, "world", 0, "begins to send messages to a key");
    memset (&s_scene, 0, sizeof s_scene);
    s_flow =
        (flow_t){.sim = sim, .workers = &workers, .chance = sim->plan.seed, .crashes = 30};
    s_flow.block = 128u << s_below (4);
    flow_start (&s_flow);
    for (uint32_t tick = 0; tick < TICKS; tick++) {
        if (s_below (2))
            s_act_as_sender (&s_scene.senders [s_below (SENDERS)]);
        else if (s_scene.ending.fence)
            s_report_success ();
        else if (s_scene.running.fence)
            s_act_as_program ();
        flow_pass (&s_flow, 1);
        s_judge_count ();
    }
    flow_stop ();
}
