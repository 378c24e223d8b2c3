//  sim_unique: checks that each unique key belongs to one task, and one that follows it
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_scope.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#include "common/proto/stint_task_options.h"
#include "common/text/stint_text.h"

#include <string.h>

#define LIST_NAMES 32  //  Number of unique keys in lists, including none

//  The unfinished tasks that had the same unique key before the current push.

static struct {
    sim_truth_t *holder;  //  Record of the newest task; null: the key was free
    sim_truth_t *ahead;   //  Record of the task that `holder` followed, or null
    bool begun;           //  `holder` had started
    bool uncertain;       //  Its start may have been lost in a crash
} s_before;

void
sim_unique_draw (const sim_t *self, uint64_t *chance, sim_terms_t *terms)
{
    if (self->plan.seed % 8 != 2 || self->plan.terms == 0 || sim_random (chance, 4) == 0)
        return;
    if (sim_random (chance, 3) > 0)
        *terms = (sim_terms_t){.own = sim_random (chance, 2)};
    terms->unique = 1;
    terms->unique_then = TERMS_FOLLOW;
    terms->unique_for = 0;
    terms->after.when = AFTER_ANY;
}

uint32_t
sim_unique_count (const sim_t *self, uint64_t *chance, sim_terms_t *terms, uint32_t count)
{
    bool lists = self->plan.seed % 8 == 4 || self->plan.seed % 8 == 6;
    if (!lists || self->plan.terms == 0 || sim_random (chance, 3) > 0)
        return terms->unique ? 1 : count;
    terms->own = true;
    terms->unique = (uint8_t) (1 + sim_random (chance, LIST_NAMES - 1));
    terms->unique_step = (uint8_t) (LIST_NAMES >> sim_random (chance, 6));
    terms->unique_then = (uint8_t) (sim_random (chance, 2) ? 0 : sim_random (chance, 3));
    return 2 + (uint32_t) sim_random (chance, 2);
}

sim_terms_t
sim_unique_at (const sim_terms_t *terms, uint32_t index)
{
    sim_terms_t own = *terms;
    own.unique = (uint8_t) ((terms->unique + index * terms->unique_step) % LIST_NAMES);
    if (!own.unique)
        own.unique_for = own.unique_then = 0;
    return own;
}

static bool
s_same (const sim_truth_t *one, const sim_truth_t *other)
{
    return one->group == other->group && one->terms.unique == other->terms.unique;
}

static bool
s_open (const sim_t *self, const sim_truth_t *truth)
{
    const task_t *task = truth->id ? sim_task (self, truth->id) : NULL;
    return task && !task_ended (task->state);
}

//  Returns the simulator's record of the newest other unfinished task with the same unique
//  key, or null if there is no such task.

static sim_truth_t *
s_holder (sim_t *self, const sim_truth_t *truth)
{
    sim_truth_t *newest = NULL;
    for (uint32_t index = 0; index < self->truth_count; index++) {
        sim_truth_t *other = &self->truths [index];
        if (other != truth && s_same (other, truth) && s_open (self, other)
            && (!newest || other->id > newest->id))
            newest = other;
    }
    return newest;
}

//  Checks that an unfinished task shares its unique key only with a task that it follows,
//  or that follows it.

static void
s_judge_shared (sim_t *self, const sim_truth_t *truth)
{
    for (uint32_t index = 0; index < self->truth_count; index++) {
        const sim_truth_t *other = &self->truths [index];
        if (other == truth || !s_same (other, truth) || !s_open (self, other))
            continue;
        sim_promise (self, truth->follows == other->id || other->follows == truth->id,
                     "S20", "tasks %lu and %lu have one key", truth->id, other->id);
    }
}

//  Returns true if a task could have started before the last crash, and not all workers
//  have said since what they hold. It then counts as started (PROTOCOL.md, "Restart of the
//  broker").

static bool
s_is_uncertain (const sim_t *self, const task_t *task)
{
    const core_t *core = self->broker.core;
    if (core->roster.awaited == 0 || task->id >= core->known_id)
        return false;
    if (task->state == STINT_BLOCKED)  //  The new broker may not have released it yet
        return depends_met (&core->depends, depends_find (&core->depends, task->id));
    return task->state != STINT_DELAYED || task->until <= self->broker.now;
}

void
sim_unique_before (sim_t *self, const sim_message_t *message)
{
    s_before.holder = NULL;
    if (message->broken || !message->terms.unique)
        return;
    s_before.holder = s_holder (self, &self->truths [message->items [0].body.of]);
    const task_t *task = s_before.holder ? sim_task (self, s_before.holder->id) : NULL;
    s_before.ahead = s_before.holder ? s_holder (self, s_before.holder) : NULL;
    s_before.begun = task && (task->attempts > 0 || task->state == STINT_RUNNING);
    s_before.uncertain = task && s_is_uncertain (self, task);
}

//  A unique key can stay reserved for a time after the end of its task. Checks that a new
//  task has not received such a reserved key. The simulator does not know exactly when
//  the earlier task ended, only that this was after the start of its last attempt.

static void
s_judge_kept (sim_t *self, const sim_truth_t *truth)
{
    for (uint32_t index = 0; index < self->truth_count; index++) {
        const sim_truth_t *other = &self->truths [index];
        //  A replaced task reserves nothing (PROTOCOL.md, "Terms"), and a retried one has
        //  taken its key again (PROTOCOL.md, "Selecting tasks")
        if (other == truth || !other->id || !s_same (other, truth) || other->replaced
            || other->reopened)
            continue;
        if (!other->told && !sim_task (self, other->id))
            continue;  //  A crash may have undone its push
        sim_promise (
            self, self->broker.now >= other->last_at + (int64_t) other->terms.unique_for,
            "S20", "task %lu has the key that is kept for task %lu", truth->id, other->id);
    }
}

//  Returns the record of the task that the task of the current push must follow, or null.

static const sim_truth_t *
s_to_follow (const sim_truth_t *truth)
{
    const sim_truth_t *holder = s_before.holder;
    const uint64_t *after = truth->after.tasks;
    if (!holder || truth->terms.unique_then != TERMS_FOLLOW)
        return NULL;
    bool stays = s_before.begun || s_before.uncertain || after [0] == holder->id
                 || after [1] == holder->id;
    return s_before.ahead ? s_before.ahead : stays ? holder : NULL;
}

void
sim_unique_taken (sim_t *self, sim_truth_t *truth)
{
    sim_truth_t *holder = s_before.holder;
    if (!truth->terms.unique)
        return;
    sim_promise (self, !truth->found_told, "S3",
                 "a push was answered with task %lu and is task %lu now", truth->found,
                 truth->id);
    const sim_truth_t *ahead = s_to_follow (truth);
    truth->follows = ahead ? ahead->id : 0;
    s_judge_shared (self, truth);
    if (!holder) {
        s_judge_kept (self, truth);
        return;
    }
    if (ahead) {
        sim_promise (self, s_open (self, ahead), "S20", "task %lu has ended task %lu",
                     truth->id, ahead->id);
        sim_seen (self, ahead == holder ? RARE_UNIQUE_FOLLOWS : RARE_UNIQUE_FOLLOWS_ANEW);
    }
    if (ahead == holder)
        return;
    uint8_t then = truth->terms.unique_then;
    sim_promise (self, (then == TERMS_REPLACE || then == TERMS_FOLLOW) && !s_before.begun,
                 "S20", "task %lu takes the place of task %lu", truth->id, holder->id);
    holder->replaced = true;
    sim_seen (self, RARE_UNIQUE_REPLACED);
}

void
sim_unique_found (sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    sim_truth_t *truth = &self->truths [message->items [0].body.of];
    sim_promise (self, reply->count == 1 && truth->terms.unique, "S20",
                 "a push without a key is answered with task %lu", reply->id);
    sim_promise (self, truth->terms.unique_then != TERMS_FOLLOW, "S20",
                 "a push that follows is dropped in favour of task %lu", reply->id);
    sim_promise (self, !truth->found_told || truth->found == reply->id, "S3",
                 "a push was answered with task %lu, then %lu", truth->found, reply->id);
    sim_promise (self, !truth->accepted, "S3", "task %lu was accepted and is task %lu",
                 truth->id, reply->id);
    if (truth->found == reply->id)
        return;  //  The push may be a repeated one
    truth->found = reply->id;
    const sim_truth_t *holder = s_before.holder;
    const sim_truth_t *other = sim_truth_of (self, reply->id);
    sim_promise (self, other && s_same (other, truth), "S20",
                 "a push is answered with task %lu, which has another key", reply->id);
    sim_promise (self, !holder || holder == other, "S20",
                 "a push is answered with task %lu, and task %lu has the key", reply->id,
                 holder->id);
    sim_promise (self, holder || (other->terms.unique_for && !other->replaced), "S20",
                 "a push is answered with task %lu, which keeps no key", reply->id);
    sim_seen (self, holder ? RARE_UNIQUE_FOUND : RARE_UNIQUE_KEPT);
}

static bool
s_is_hidden (sim_t *self, const sim_truth_t *truth)
{
    const task_t *task = truth ? sim_task (self, truth->id) : NULL;
    return task && sim_scope_hides (self, self->before.right, task);
}

void
sim_unique_refused (sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    const sim_truth_t *holder = s_before.holder;
    const sim_truth_t *other = sim_truth_of (self, reply->id);
    const sim_truth_t *first = s_before.ahead ? s_before.ahead : other;
    //  A push cannot follow a task that reserves the key, or that it may not see
    //  (PROTOCOL.md, "Terms")
    bool barred = message->terms.unique_then == TERMS_FOLLOW && first
                  && (first->terms.unique_for || s_is_hidden (self, first)
                      || s_is_hidden (self, holder));
    sim_promise (self, (message->terms.unique_then == TERMS_REFUSE || barred) && other,
                 "S20", "a push is refused because of task %lu", reply->id);
    sim_promise (self, !holder || holder == other, "S20",
                 "a push is refused because of task %lu, and task %lu has the key",
                 reply->id, holder->id);
    sim_seen (self, RARE_UNIQUE_REFUSED);
}

void
sim_unique_list_taken (sim_t *self, const sim_message_t *message)
{
    if (!message->terms.unique_step)
        return;
    sim_promise (self, !s_before.holder, "S20", "a list has taken the key of task %lu",
                 s_before.holder->id);
    for (uint32_t index = 1; index < message->item_count; index++) {
        const sim_truth_t *truth = &self->truths [message->items [index].body.of];
        if (!truth->terms.unique)
            continue;
        s_judge_shared (self, truth);
        s_judge_kept (self, truth);
    }
    sim_seen (self, RARE_UNIQUE_LIST);
}

void
sim_unique_list_held (sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    stint_reader_t reader = stint_reader_of (reply->fields);
    bool whole = stint_read_find (&reader, "holders")
                 && stint_read_array (&reader) == message->item_count;
    sim_promise (self, whole, "S20", "the answer to a list lacks elements");
    for (uint32_t index = 0; whole && index < message->item_count; index++) {
        const sim_truth_t *truth = &self->truths [message->items [index].body.of];
        if (stint_read_type (&reader) == STINT_TYPE_NIL) {
            stint_read_skip (&reader);
            continue;
        }
        uint64_t id = stint_read_number (&reader);
        const sim_truth_t *holder = truth->terms.unique ? s_holder (self, truth) : NULL;
        sim_promise (self, !holder || holder->id == id, "S20",
                     "a list is answered with task %lu, and task %lu has the key", id,
                     holder->id);
        if (!id)
            continue;
        const sim_truth_t *other = sim_truth_of (self, id);
        sim_promise (self,
                     other && s_same (other, truth) && (holder || other->terms.unique_for)
                         && truth->terms.unique_then == TERMS_FIRST,
                     "S20", "an element of a list is dropped in favour of task %lu", id);
        sim_promise (self, reply->durable, "S3", "task %lu is named before it is durable",
                     id);
        sim_seen (self, RARE_UNIQUE_LIST_HELD);
    }
}

//  Returns true if a task follows its key, and a later task with the key has run to its
//  end (tasks.md, "Debounce changes").

static bool
s_is_outdated (const sim_t *self, const sim_truth_t *truth)
{
    for (uint32_t index = 0; truth && index < self->truth_count; index++) {
        const sim_truth_t *other = &self->truths [index];
        const task_t *task = other->id > truth->id ? sim_task (self, other->id) : NULL;
        if (task && s_same (other, truth)
            && (task->state == STINT_DONE || task->state == STINT_DEAD))
            return truth->terms.unique_then == TERMS_FOLLOW;
    }
    return false;
}

//  Returns the task that the reason of a cancellation names as the replacing one, or 0.

static uint64_t
s_replaced_by (sim_t *self, journal_place_t place)
{
    uint64_t id = 0;
    size_t size = strlen (STINT_REPLACED_BY);
    stint_bytes_t reason =
        place.size > size ? sim_broker_fetch (place, self) : (stint_bytes_t){NULL, 0};
    if (reason.size > size && memcmp (reason.data, STINT_REPLACED_BY, size) == 0)
        stint_text_number ((stint_bytes_t){reason.data + size, reason.size - size},
                           UINT64_MAX, &id);
    return id;
}

void
sim_unique_retried (sim_t *self, sim_truth_t *truth)
{
    if (!truth->terms.unique)
        return;
    const sim_truth_t *holder = s_holder (self, truth);
    sim_promise (self, !holder, "S20", "task %lu was retried, and task %lu has its key",
                 truth->id, holder->id);
    sim_promise (self, !s_is_outdated (self, truth), "S20",
                 "task %lu was retried after a later change", truth->id);
    s_judge_kept (self, truth);
    truth->replaced = false;
    truth->reopened = true;
}

//  Checks that the core had a valid reason not to retry a task: its unique key belongs to
//  another task, or is reserved for another task.

void
sim_unique_left_out (sim_t *self, uint64_t task)
{
    const core_t *core = self->broker.core;
    const task_t *left = sim_task (self, task);
    const kinds_t *kinds = &core->groups.kinds;
    stint_bytes_t text = kinds_unique (kinds, left);
    uint32_t slot = reserved_find (&core->reserved, left->group, text);
    bool taken = uniques_find (&kinds->uniques, left->group, text)->holders.count > 0
                 || (slot && core->reserved.keys.pool [slot].task != task);
    //  A selection skips a replaced task (PROTOCOL.md, "Selecting tasks")
    bool replaced = left->state == STINT_CANCELLED && s_replaced_by (self, left->result);
    sim_predict (self, taken || replaced || s_is_outdated (self, sim_truth_of (self, task)),
                 "S20", "task %lu was to be retried and is not, and its key is free", task);
    sim_seen (self, RARE_UNIQUE_LEFT_OUT);
}

//  Called after a recovery: checks the tasks of each unique key. The broker's
//  clock may have gone back in the recovery.

void
sim_unique_recovered (sim_t *self)
{
    for (uint32_t index = 0; index < self->truth_count; index++) {
        sim_truth_t *truth = &self->truths [index];
        if (truth->last_at > self->broker.now)
            truth->last_at = self->broker.now;
        if (!truth->terms.unique || !s_open (self, truth))
            continue;
        truth->replaced = false;
        s_judge_shared (self, truth);
    }
}

//  ---------------------------------------------------------------------------------
//  Waits for a key

bool
sim_unique_name (sim_t *self, sim_message_t *message)
{
    const sim_truth_t *truth = NULL;
    for (uint64_t at = self->truth_count; self->broker.core && at > 0 && !truth; at--) {
        const sim_truth_t *one = &self->truths [at - 1];
        if (one->terms.unique && (one->replaced || message->id % 2)
            && sim_task (self, one->id))
            truth = one;
    }
    if (!truth)
        return false;
    message->id = truth->id;
    message->group = truth->group;
    message->terms.unique = truth->terms.unique;
    return true;
}

//  The wait may end with a replaced task only if the task that has replaced it is gone
//  (PROTOCOL.md, "Waiting for a key"), or is hidden from the client (PROTOCOL.md, "Scope").

void
sim_unique_told (sim_t *self, const reply_t *reply)
{
    uint64_t asked = reply->request << 8 >> 8;
    const sim_truth_t *first = sim_truth_of (self, asked);
    const sim_truth_t *told = sim_truth_of (self, reply->id);
    sim_promise (self, !first || !told || s_same (first, told), "S20",
                 "the wait for the key of task %lu ends with task %lu", asked, reply->id);
    if (reply->id != asked)
        sim_seen (self, RARE_KEY_FOLLOWED);
    if (reply->state != STINT_CANCELLED)
        return;
    uint64_t successor = s_replaced_by (self, reply->place);
    const task_t *task = successor ? sim_task (self, successor) : NULL;
    sim_promise (
        self,
        !task
            || sim_scope_hides (self, core_right (self->broker.core, reply->session), task),
        "S20", "the wait for a key ends with task %lu, which task %lu has replaced",
        reply->id, successor);
}
