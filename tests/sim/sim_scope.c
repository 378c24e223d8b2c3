//  sim_scope: checks that a key which may only push sees only its own tasks
//  SPDX-License-Identifier: MPL-2.0
//
//  The simulator knows with which key each client has pushed its tasks. The keys of
//  batches, and of tasks that a schedule has pushed, are taken from the core's own
//  tables.

#include "tests/sim/sim_scope.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

#define NOWHERE (UINT64_MAX / 2)  //  Not the number of any task or batch
#define QUERY_TASKS 5             //  QUERY setting for a list of tasks; 4 lists batches
#define QUERY_TASK 6              //  First QUERY setting that names a task
#define QUERY_RUNS 10             //  QUERY setting that names a batch

//  Returns true if a key sees no tasks of other keys.

static bool
s_is_narrow (const right_t *right)
{
    return right && right->own && !*right->groups [RIGHT_SERVE]
           && !*right->groups [RIGHT_MANAGE];
}

bool
sim_scope_act (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance)
{
    static const struct {
        stp_command_t command;
        uint8_t setting;
    } acts [] = {{STP_COLLECT, 0},        {STP_CANCEL, 0},
                 {STP_RETRY, 0},          {STP_QUERY, QUERY_TASKS},
                 {STP_QUERY, QUERY_RUNS}, {STP_QUERY, QUERY_TASKS - 1}};
    const right_t *right = &self->rights [peer % SIM_RIGHTS];
    if (self->plan.seed % 3 > 0 || !right->own || self->calm || self->truth_count == 0
        || sim_random (chance, 10) > 0)
        return false;
    //  Keys with more rights only collect: other commands could change tasks of other
    //  clients
    uint64_t which = s_is_narrow (right) ? sim_random (chance, 6) : 0;
    sim_message_t message = {.command = acts [which].command, .request = request};
    message.setting = acts [which].setting;
    message.group = (uint8_t) sim_random (chance, SIM_GROUPS);
    message.more = message.command == STP_CANCEL || message.command == STP_RETRY;
    uint64_t id = self->truths [sim_random (chance, self->truth_count)].id;
    if (message.command == STP_COLLECT)
        message.id = id;
    else if (message.setting == QUERY_RUNS && self->broker.core)
        message.batch = 1 + sim_random (chance, self->broker.core->batches.next_id);
    else if (message.setting != QUERY_TASKS - 1)
        message.cursor = id > 0 ? id - 1 : 0;
    if (id)
        sim_link_send (self, peer, &message);
    return true;
}

static bool
s_hides_batch (const sim_t *self, const right_t *right, uint64_t id)
{
    const batches_t *batches = &self->broker.core->batches;
    uint32_t slot = id ? batches_find (batches, id) : 0;
    return slot && s_is_narrow (right)
           && strcmp (batches->batches.pool [slot].owner, right->name) != 0;
}

bool
sim_scope_hides (sim_t *self, const right_t *right, const task_t *task)
{
    const core_t *core = self->broker.core;
    const sim_truth_t *truth = sim_truth_of (self, task->id);
    if (!s_is_narrow (right))
        return false;
    bool own = truth && truth->pusher
                   ? right == &self->rights [(truth->pusher - 1u) % SIM_RIGHTS]
                   : right_owns (right, kinds_terms (&core->groups.kinds, task->kind)->by);
    return !own
           && (!task->batch
               || s_hides_batch (self, right, core->batches.batches.pool [task->batch].id));
}

//  Returns the task whose number is in a message, or null if there is no such task.

static const task_t *
s_named (const sim_t *self, const sim_message_t *message)
{
    bool names = message->command == STP_COLLECT || message->command == STP_CANCEL
                 || message->command == STP_RETRY || message->command == STP_DROP
                 || (message->command == STP_QUERY && message->setting >= QUERY_TASK);
    //  A wait for a key goes on with a task that the client may see (PROTOCOL.md,
    //  "Waiting for a key")
    bool keyed = message->command == STP_COLLECT && message->terms.unique;
    return names && message->id && !message->more && !keyed ? sim_task (self, message->id)
                                                            : NULL;
}

const sim_message_t *
sim_scope_hide (sim_t *self, const right_t *right, const sim_message_t *message,
                sim_message_t *other)
{
    const task_t *task = s_named (self, message);
    bool hides_task = task && sim_scope_hides (self, right, task);
    bool hides_batch = s_hides_batch (self, right, message->batch);
    self->before.right = right;
    self->before.next_task = self->broker.core->next_id;
    if (!hides_task && !hides_batch)
        return message;
    *other = *message;
    other->id = hides_task ? NOWHERE : message->id;
    other->batch = hides_batch ? NOWHERE : message->batch;
    return other;
}

void
sim_scope_look (sim_t *self, const right_t *right, const sim_message_t *message,
                uint32_t session)
{
    const effects_t *effects = &self->broker.effects;
    const task_t *task = s_named (self, message);
    if (!s_is_narrow (right) || right->refused || message->broken)
        return;
    bool hidden = (task && sim_scope_hides (self, right, task))
                  || s_hides_batch (self, right, message->batch);
    //  A QUERY also names a group, and a RETRY a step, which may not exist (PROTOCOL.md,
    //  "Scope")
    bool from = message->command == STP_RETRY && message->sequence > 0;
    bool judges = task && message->command != STP_QUERY && !from;
    //  A repeated push gets its old answer, even if the key has lost rights since
    //  (PROTOCOL.md, "Repeating a push")
    bool again = message->command == STP_PUSH
                 && self->before.next_task == self->broker.core->next_id;
    for (size_t at = self->before.replies; at < effects->count; at++) {
        const reply_t *reply = &effects->replies [at];
        if (reply->session != session || reply->request != message->request)
            continue;
        bool unknown = reply->command == STP_ERROR && strcmp (reply->code, "unknown") == 0;
        sim_promise (self, !hidden || again || reply->command == STP_ERROR, "S13",
                     "a key that has its own tasks only is answered with %s about others",
                     stint_wire_name ((stp_command_t) reply->command));
        sim_promise (self, !unknown || hidden || !judges, "S13",
                     "task %lu is hidden from the key that has pushed it", message->id);
    }
}

//  Checks the description of a task or a batch in a reply: the key of the receiver must
//  have the right to see it. The description of a task also contains the number of its
//  batch, which may belong to another key.

static void
s_judge_row (sim_t *self, const right_t *right, stint_reader_t *reader)
{
    const batch_t *batches = self->broker.core->batches.batches.pool;
    const task_t *task = NULL;
    for (uint32_t pairs = stint_read_map (reader); pairs > 0; pairs--) {
        stint_bytes_t key = stint_read_bytes (reader);
        bool names_task = key.size == 4 && memcmp (key.data, "task", 4) == 0;
        bool names_batch = key.size == 5 && memcmp (key.data, "batch", 5) == 0;
        if (!names_task && !names_batch) {
            stint_read_skip (reader);
            continue;
        }
        uint64_t id = stint_read_number (reader);
        if (names_task)
            task = sim_task (self, id);
        sim_promise (self, !task || !sim_scope_hides (self, right, task), "S13",
                     "task %lu is shown to another key", id);
        bool of_task = task && batches [task->batch].id == id;
        sim_promise (self, names_task || of_task || !s_hides_batch (self, right, id), "S13",
                     "batch %lu is shown to another key", id);
    }
}

//  Checks all tasks and batches that a reply describes.

static void
s_judge_answer (sim_t *self, const right_t *right, stint_bytes_t answer)
{
    stint_reader_t reader = stint_reader_of (answer);
    stint_reader_t whole = reader;
    s_judge_row (self, right, &whole);
    for (uint32_t pairs = stint_read_map (&reader); pairs > 0; pairs--) {
        stint_bytes_t key = stint_read_bytes (&reader);
        bool lists = (key.size == 5 && memcmp (key.data, "tasks", 5) == 0)
                     || (key.size == 7 && memcmp (key.data, "batches", 7) == 0);
        if (!lists || stint_read_type (&reader) != STINT_TYPE_ARRAY) {
            stint_read_skip (&reader);
            continue;
        }
        for (uint32_t rows = stint_read_array (&reader); rows > 0; rows--)
            s_judge_row (self, right, &reader);
    }
}

void
sim_scope_said (sim_t *self, const reply_t *reply)
{
    const right_t *right = core_right (self->broker.core, reply->session);
    if (!s_is_narrow (right))
        return;
    if (reply->command == STP_STATE)
        s_judge_answer (self, right, reply->fields);
    const task_t *task =
        reply->command == STP_OUTCOME && reply->id ? sim_task (self, reply->id) : NULL;
    sim_promise (self, !task || !sim_scope_hides (self, right, task), "S13",
                 "the outcome of task %lu is told to another key", reply->id);
}
