//  sim_step: simulated programs that record steps, wait, and get messages
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_step.h"

#include "tests/sim/sim_children.h"
#include "tests/sim/sim_truth.h"

#define PLAIN 0        //  First octet of the number of a command: see s_use
#define SERIALS 30000  //  Values of a world
#define TRIES 8        //  Most tasks looked at to find a suitable one
#define PATIENCE 8     //  Answers for which an attempt waits

//  Why a program ends; the failures are verdicts of RESULT.

typedef enum {
    WAITS,
    FAILS,
    FOR_GOOD = 3
} s_end_t;

static uint64_t s_requests;  //  Number of the last request
static uint64_t s_serial;    //  Number of the last value

const char *const sim_step_words [SIM_WORDS] = {"yes", "go"};
const char *const sim_step_operations [] = {"begin", "end",      "undo", "read", "write",
                                            "wait",  "children", "join", "give", "send"};

void
sim_step_restart (void)
{
    s_requests = s_serial = 0;
}

uint64_t
sim_step_request (void)
{
    return (uint64_t) SIM_STEP_REQUEST << 56 | ++s_requests;
}

const char *
sim_step_text (uint8_t name)
{
    static const char *const names [] = {"charge", "line",  "transfer", "pages",
                                         "ask",    "again", "nap"};
    return names [name];
}

uint8_t
sim_step_word (uint64_t task, uint8_t name)
{
    return name == SIM_ASK ? 0 : name == SIM_AGAIN ? (uint8_t) (task % 2) : SIM_WORDS;
}

//  ---------------------------------------------------------------------------------
//  Messages

const char *
sim_step_subject (const sim_message_t *message)
{
    return message->setting == SIM_SEND ? sim_step_words [message->group]
                                        : sim_step_text (message->group);
}

void
sim_step_write (const sim_message_t *message, stint_writer_t *out)
{
    static const char *const keys [] = {"", "m-1", "m-2"};
    bool once = message->setting == SIM_BEGIN && message->group == SIM_TRANSFER;
    bool children = message->setting == SIM_CHILDREN;
    stint_wire_begin (out, STP_STEP);
    if (children)
        stint_wire_text (out, 'g', sim_groups [message->groups]);
    stint_wire_number (out, 'r', message->request);
    stint_wire_text (out, 'o', sim_step_operations [message->setting]);
    stint_wire_number (out, 'i', message->id);
    stint_wire_text (out, 'n', sim_step_subject (message));
    stint_wire_number (out, 'w', message->producer);
    stint_wire_field (out, 'f');
    stint_write_map (out, 3u + (message->count > 0) + (message->cursor > 0)
                              + (message->sequence > 0));
    stint_write_text (out, "fence");
    stint_write_number (out, message->items [0].fence);
    stint_write_text (out, "once");
    stint_write_number (out, once);
    stint_write_text (out, "sum");
    stint_write_number (out, message->before);
    if (message->count > 0) {
        stint_write_text (out, "delay");
        stint_write_number (out, message->count - 1);
    }
    if (message->cursor > 0) {
        stint_write_text (out, "unique");
        stint_write_text (out, keys [message->cursor]);
    }
    if (message->sequence > 0) {
        stint_write_text (out, "message");
        stint_write_text (out, sim_step_words [message->sequence - 1]);
    }
}

//  Returns a value with a serial number. The value for the case that a wait ends without a
//  message has the number 0.

static sim_body_t
s_value (uint64_t task, uint64_t fence, uint8_t name, uint64_t serial)
{
    return (sim_body_t){task, fence, (uint32_t) (serial << SIM_NAME_BITS | name), 1};
}

sim_body_t
sim_step_value (uint64_t task, uint8_t name)
{
    return s_value (task, 0, name, 1 + ++s_serial % SERIALS);
}

sim_message_t
sim_step_message (uint64_t task, uint64_t fence, sim_step_what_t what, uint8_t name)
{
    sim_message_t message = {.command = STP_STEP, .id = task, .group = name};
    message.setting = (uint8_t) what;
    message.request = sim_step_request ();
    message.items [0].id = task;
    message.items [0].fence = fence;
    return message;
}

//  Returns when a step of a task ends its wait without a message: in milliseconds plus 1,
//  or 0 for never.

static uint64_t
s_delay (uint64_t task, uint8_t name)
{
    static const uint64_t most [] = {300, 300, 300, 3000, 3000, 3000, 3000, 20000};
    uint64_t number = stint_index_mix (task << SIM_NAME_BITS | name);
    bool never = name == SIM_ASK && number >> 8 & 1;
    return never ? 0 : 2 + (number >> 16) % most [number % 8];
}

//  ---------------------------------------------------------------------------------
//  Programs

//  Returns an attempt that a worker still runs, and its worker; or null.

static sim_attempt_t *
s_held (sim_t *self, uint64_t id, uint64_t fence, uint32_t *peer)
{
    for (*peer = self->plan.clients; *peer < self->peer_count; ++*peer) {
        sim_worker_t *worker = &self->peers [*peer].worker;
        for (uint32_t index = 0; index < worker->held_count; index++) {
            sim_attempt_t *held = &worker->held [index];
            if (held->id == id && held->fence == fence && !held->request)
                return held;
        }
    }
    return NULL;
}

//  Lets an attempt run for long enough to get some answers.

static void
s_stay (sim_t *self, const sim_item_t *attempt)
{
    uint32_t peer;
    sim_attempt_t *held = s_held (self, attempt->id, attempt->fence, &peer);
    int64_t span =
        PATIENCE * (2 * self->plan.link_us + self->plan.turn_us + self->plan.commit_us);
    if (held && held->due_at < self->now + span)
        held->due_at = self->now + span;
}

//  Lets a command of an attempt ask for a step. The same command has the same number `use`
//  when it asks again.

static void
s_enter (sim_t *self, uint32_t peer, const sim_item_t *attempt, uint8_t name, uint64_t use)
{
    bool waits = name >= SIM_ASK;
    sim_message_t message = sim_step_message (attempt->id, attempt->fence,
                                              waits               ? SIM_WAIT
                                              : name == SIM_LINE  ? SIM_READ
                                              : name == SIM_PAGES ? SIM_CHILDREN
                                                                  : SIM_BEGIN,
                                              name);
    message.producer = use;
    if (name == SIM_PAGES && !sim_children_draw (self, &message))
        return;
    if (waits) {
        uint8_t word = sim_step_word (attempt->id, name);
        message.count = s_delay (attempt->id, name);
        message.sequence = word < SIM_WORDS ? word + 1u : 0;
        message.item_count = 1;
        message.items [0].body = s_value (attempt->id, attempt->fence, name, 0);
    }
    s_stay (self, attempt);
    sim_link_send (self, peer, &message);
}

//  Returns the number of a command that uses a step in an attempt. Another command of the
//  same attempt has another `variant`.

static uint64_t
s_use (const sim_item_t *attempt, uint8_t name, uint64_t variant)
{
    uint64_t number = attempt->fence << SIM_NAME_BITS | name;
    return stint_index_mix (number ^ attempt->id << 40 ^ variant << 60) | 1;
}

//  Sends the result of a step, or the next value of the checkpoint.

static void
s_record (sim_t *self, uint32_t peer, const sim_item_t *attempt, uint8_t name, uint64_t use)
{
    bool line = name == SIM_LINE;
    uint64_t serial = 1 + (line ? ++s_serial : use) % SERIALS;
    sim_message_t message =
        sim_step_message (attempt->id, attempt->fence, line ? SIM_WRITE : SIM_END, name);
    message.producer = use;
    message.item_count = 1;
    message.items [0].body = s_value (attempt->id, attempt->fence, name, serial);
    sim_link_send (self, peer, &message);
}

//  Ends the program of an attempt, after a failure or because a step waits. Its worker
//  reports that at once, in the second case with any verdict.

static void
s_leave (sim_t *self, const sim_step_ask_t *ask, s_end_t end)
{
    uint32_t peer;
    sim_attempt_t *held = s_held (self, ask->id, ask->fence, &peer);
    if (!held)
        return;
    held->due_at = self->now;
    held->verdict = end == WAITS ? held->verdict : (uint32_t) end;
    held->delay = end == WAITS ? held->delay : 1;
    sim_set (self, SIM_AT_WORK + peer, self->now);
}

//  Does a step that the program was told to run.

static void
s_run (sim_t *self, uint32_t peer, const sim_step_ask_t *ask, uint64_t *chance)
{
    const sim_item_t attempt = {.id = ask->id, .fence = ask->fence};
    uint64_t how = sim_random (chance, 12);
    if (ask->failed && how < 8) {
        s_leave (self, ask, FOR_GOOD);
        return;
    }
    if (how == 0 && !self->calm) {
        s_leave (self, ask, FAILS);
        return;
    }
    if (how == 1 && ask->name == SIM_TRANSFER) {
        sim_message_t message = sim_step_message (ask->id, ask->fence, SIM_UNDO, ask->name);
        message.producer = ask->use;
        sim_link_send (self, peer, &message);
        return;
    }
    s_record (self, peer, &attempt, ask->name, ask->use);
    if (how == 2)
        s_record (self, peer, &attempt, ask->name, ask->use);
}

//  Pushes the children of a step, and waits for them.

static void
s_join (sim_t *self, uint32_t peer, const sim_step_ask_t *ask, bool retries)
{
    sim_message_t message = sim_step_message (ask->id, ask->fence, SIM_JOIN, ask->name);
    message.producer = ask->use;
    s_stay (self, &message.items [0]);
    if (sim_children_push (self, peer, ask, retries))
        sim_link_send (self, peer, &message);
    else
        s_leave (self, ask, FAILS);
}

void
sim_step_hear (sim_t *self, uint32_t peer, const sim_said_t *said)
{
    const reply_t *reply = &said->reply;
    const sim_step_ask_t *ask = sim_step_asked (reply->request);
    uint64_t *chance = &self->peers [peer].chance;
    if (!ask || !ask->fence || reply->command == STP_ERROR
        || sim_random (chance, self->plan.programs ? 32 : 8) == 0)
        return;
    const sim_item_t attempt = {.id = ask->id, .fence = ask->fence};
    bool outcome = reply->command == STP_OUTCOME;
    uint8_t next = ask->name + 1u;
    if (reply->command == STP_FULL)
        s_enter (self, peer, &attempt, ask->name, ask->use);
    else if (ask->what == SIM_CHILDREN && reply->state != STINT_DONE)
        s_join (self, peer, ask, reply->state == STINT_READY);
    else if (outcome && reply->state == STINT_RUNNING)
        s_run (self, peer, ask, chance);
    else if (outcome && reply->state == STINT_DELAYED)
        s_leave (self, ask, WAITS);
    else if (!self->calm && sim_random (chance, 6) == 0)
        s_leave (self, ask, FAILS);
    else if (outcome && ask->name == SIM_LINE && sim_random (chance, 2))
        s_record (self, peer, &attempt, ask->name, ask->use);
    else if (next < SIM_STEPS)
        s_enter (self, peer, &attempt, next, s_use (&attempt, next, PLAIN));
}

void
sim_step_start (sim_t *self, const sim_attempt_t *held, uint64_t *chance)
{
    if (self->calm || !self->plan.programs
        || sim_random (chance, 100) >= self->plan.programs)
        return;
    const sim_item_t attempt = {.id = held->id, .fence = held->fence};
    uint32_t peer = (uint32_t) sim_random (chance, self->plan.clients);
    uint8_t name = (uint8_t) sim_random (chance, SIM_STEPS + 3);
    if (name >= SIM_STEPS || self->plan.programs == SIM_DEEP)
        name = SIM_PAGES;
    s_enter (self, peer, &attempt, name, s_use (&attempt, name, PLAIN));
}

//  Returns the attempt of a task that runs again and may have steps, or none.

static sim_item_t
s_again (const sim_t *self, uint64_t *chance)
{
    const core_t *core = self->broker.core;
    uint32_t used = core ? core->steps.tasks.used : 0;
    for (int tries = 0; used > 0 && tries < TRIES; tries++) {
        uint64_t id = core->steps.tasks.pool [1 + sim_random (chance, used)].id;
        const task_t *task = id ? sim_task (self, id) : NULL;
        if (task && task->state == STINT_RUNNING)
            return (sim_item_t){.id = id, .fence = task->fence};
    }
    return (sim_item_t){.id = 0};
}

//  Returns a random attempt that a worker holds, or for a lie its last one, which has
//  ended.

static sim_item_t
s_attempt (const sim_t *self, uint64_t *chance, bool lies)
{
    sim_item_t again = s_again (self, chance);
    if (again.id && !lies && sim_random (chance, 4) > 0)
        return again;
    for (int tries = 0; tries < TRIES; tries++) {
        uint32_t peer =
            self->plan.clients + (uint32_t) sim_random (chance, self->plan.workers);
        const sim_worker_t *worker = &self->peers [peer].worker;
        const sim_attempt_t *held = &worker->gone;
        if (!lies && worker->held_count > 0)
            held = &worker->held [sim_random (chance, worker->held_count)];
        if (held->id && (lies || held != &worker->gone))
            return (sim_item_t){.id = held->id, .fence = held->fence};
    }
    return (sim_item_t){.id = 0};
}

void
sim_step_act_as_program (sim_t *self, uint32_t peer, uint64_t *chance)
{
    uint64_t how = sim_random (chance, 12);
    sim_item_t attempt = s_attempt (self, chance, how == 0);
    uint8_t name = (uint8_t) (sim_random (chance, 2) ? sim_random (chance, SIM_STEPS) : 0);
    if (!attempt.id)
        return;
    if (how < 2 && name < SIM_ASK)  //  Without the question
        s_record (self, peer, &attempt, name, s_use (&attempt, name, 2));
    else
        s_enter (self, peer, &attempt, name, s_use (&attempt, name, how == 2));
}
