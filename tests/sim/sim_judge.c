//  sim_judge: checks each message and each reply of the broker against its promises
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_children.h"
#include "tests/sim/sim_clean_up.h"
#include "tests/sim/sim_depend.h"
#include "tests/sim/sim_keep.h"
#include "tests/sim/sim_refused.h"
#include "tests/sim/sim_restore.h"
#include "tests/sim/sim_resume.h"
#include "tests/sim/sim_room.h"
#include "tests/sim/sim_schedule.h"
#include "tests/sim/sim_stale.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#include "broker/core/commands/core_events.h"

#include <string.h>

static bool
s_lists (const sim_message_t *message)
{
    return message->command == STP_RESULT || message->command == STP_RETURN;
}

//  ---------------------------------------------------------------------------------
//  Messages: the state before, and the result

static void
s_before (sim_t *self, uint32_t index, uint64_t id, uint64_t fence, uint32_t session)
{
    const task_t *task = sim_task (self, id);
    self->before.tasks [index].state = task ? task->state : 0;
    self->before.tasks [index].matches = false;
    if (!task)
        return;
    self->before.tasks [index].attempts = task->attempts;
    self->before.tasks [index].failures = sim_step_failures (self, task);
    self->before.tasks [index].fence = task->fence;
    self->before.tasks [index].matches =
        task->state == STINT_RUNNING && task->fence == fence && task->holder == session;
    self->before.tasks [index].waits = steps_wait (&self->broker.core->steps, id, fence);
}

static void
s_note_cursor (sim_t *self, const sim_message_t *message, uint32_t session)
{
    uint64_t at = sim_place (message->batch);
    if (self->acked [at].id != message->batch) {
        self->acked [at].id = message->batch;
        self->acked [at].cursor = 0;
    }
    if (self->acked [at].session != session || self->acked [at].request != message->request)
        self->acked [at].turn++;
    self->acked [at].session = session;
    self->acked [at].request = message->request;
    if (self->acked [at].cursor < message->cursor)
        self->acked [at].cursor = message->cursor;
}

static uint64_t
s_count_retried (const sim_t *self)
{
    const groups_t *groups = &self->broker.core->groups;
    uint64_t count = 0;
    for (uint32_t slot = 1; slot <= groups->groups.used; slot++)
        count += groups->groups.pool [slot].used ? groups->groups.pool [slot].retried : 0;
    return count;
}

void
sim_truth_before (sim_t *self, const sim_message_t *message, uint32_t session)
{
    const session_t *sender = &self->broker.core->sessions.sessions.pool [session];
    self->before.message = message;
    self->before.replies = self->broker.effects.count;
    self->before.claims = message->command == STP_READY;
    self->before.retried = s_count_retried (self);
    sim_notice_before (self, message, session);
    sim_stale_before (self, message, session);
    if (s_lists (message) || message->command == STP_PROGRESS) {
        for (uint32_t index = 0; index < message->item_count; index++) {
            const sim_item_t *item = &message->items [index];
            s_before (self, index, item->id, item->fence,
                      message->broken || !sender->worker ? UINT32_MAX : session);
        }
    }
    else if (message->command == STP_READY)
        sim_resume_before (self, message);
    else if (message->command == STP_CANCEL && !message->more)
        s_before (self, 0, message->id, 0, UINT32_MAX);
    else if (message->command == STP_PUSH)
        sim_unique_before (self, message);
    else if (message->command == STP_COLLECT && message->batch && !message->broken
             && !message->outdated)
        s_note_cursor (self, message, session);
    sim_many_before (self, message);
}

//  Checks the state of a task after a failed attempt.

static void
s_judge_failure (sim_t *self, uint32_t index, const task_t *task)
{
    const sim_item_t *item = &self->before.message->items [index];
    const core_t *core = self->broker.core;
    record_settings_t settings = groups_settings (&core->groups, task->group);
    uint16_t failures = self->before.tasks [index].failures;
    uint16_t attempts = self->before.tasks [index].attempts;
    bool counts = item->verdict != 2;
    sim_promise (self, task->failures == failures + counts, "S7",
                 "task %lu failed %u times, then %u times", task->id, failures,
                 task->failures);
    //  A deferral is no attempt, but a task with steps has begun (retries.md, "Fail
    //  permanently or defer")
    bool begun = counts || (attempts == 1 && steps_last (&core->steps, task->id));
    sim_predict (self, task->attempts == attempts - !begun, "S7",
                 "task %lu had %u attempts, then %u", task->id, attempts, task->attempts);
    const sim_truth_t *truth = sim_truth_of (self, task->id);
    if (truth && truth->terms.max_attempts)
        settings.max_attempts = truth->terms.max_attempts;
    bool dead = item->verdict == 3
                || (item->verdict == 1 && task->failures >= settings.max_attempts);
    sim_promise (self, task->state == (dead ? STINT_DEAD : STINT_DELAYED), "S7",
                 "task %lu has failed %u times of %lu and is %s", task->id, task->failures,
                 settings.max_attempts, stint_state_name ((stint_state_t) task->state));
    if (dead) {
        sim_seen (self, item->verdict == 3 ? RARE_REFUSED : RARE_DEAD);
        return;
    }
    if (!counts)
        sim_seen (self, RARE_LATER);
    int64_t wait = task->until - self->broker.now;
    if (truth && truth->terms.backoff) {
        uint64_t least = truth->terms.backoff * 5 / 4;
        settings.backoff = truth->terms.backoff;
        if (settings.backoff_max < least)
            settings.backoff_max = least;
    }
    if (truth && truth->terms.backoff_max)
        settings.backoff_max = truth->terms.backoff_max;
    uint64_t base = settings.backoff;
    for (uint32_t count = 1; count < task->failures && base < settings.backoff_max; count++)
        base *= 2;
    uint64_t most = settings.backoff_max - settings.backoff_max / 5;
    base = base > most ? most : base;
    uint64_t least = base - base / 4;
    bool right = item->delay > 0
                     ? wait == (int64_t) item->delay
                     : wait >= (int64_t) least && wait <= (int64_t) (least + base / 2);
    sim_predict (self, right, "S9", "task %lu waits %ld ms, not about %lu", task->id, wait,
                 item->delay > 0 ? item->delay : base);
}

static bool
s_comes_again (const sim_message_t *message, uint32_t index)
{
    for (uint32_t before = 0; before < index; before++) {
        if (message->items [before].id == message->items [index].id)
            return true;
    }
    return false;
}

//  A message can contain several results of one task. Returns the index of the result
//  that belongs to the running attempt, or `index` itself if there is none.

static uint32_t
s_that_matches (const sim_t *self, uint32_t index)
{
    const sim_message_t *message = self->before.message;
    for (uint32_t other = index; other < message->item_count; other++) {
        if (message->items [other].id == message->items [index].id
            && self->before.tasks [other].matches)
            return other;
    }
    return index;
}

//  Checks that a result has changed its task only if it belongs to the running attempt.

static void
s_judge_item (sim_t *self, uint32_t index)
{
    const sim_message_t *message = self->before.message;
    if (s_comes_again (message, index))
        return;
    index = s_that_matches (self, index);
    const sim_item_t *item = &message->items [index];
    const task_t *task = sim_task (self, item->id);
    uint8_t state = self->before.tasks [index].state;
    sim_promise (self, task || !state, "S1", "a message about task %lu removes it",
                 item->id);
    if (!task)
        return;
    bool matches = self->before.tasks [index].matches;
    //  The end of another task in the message may release the next one of its order
    //  (ordering.md, "Run tasks one at a time")
    bool same =
        task->state == state || (state == STINT_BLOCKED && !task_ended (task->state));
    sim_promise (self,
                 matches
                     || (same && task->fence == self->before.tasks [index].fence
                         && task->attempts == self->before.tasks [index].attempts),
                 "S4", "a message about an attempt that is over changes task %lu",
                 item->id);
    if (!matches)
        return;
    if (message->command == STP_RETURN) {
        sim_seen (self, RARE_RETURNED);
        sim_truth_t *truth = sim_truth_of (self, task->id);
        if (truth && message->more)
            truth->interrupted++;
        sim_promise (self, task->state == STINT_READY, "L1",
                     "task %lu was returned, and is %s", task->id,
                     stint_state_name ((stint_state_t) task->state));
        sim_promise (self, task->attempts + 1 == self->before.tasks [index].attempts, "S7",
                     "task %lu was returned, and the attempt still counts", task->id);
    }
    else if (self->before.tasks [index].waits)
        sim_step_ended (self, index, task);
    else if (item->verdict == 0)
        sim_promise (self,
                     task->state == STINT_DONE && task->fence == item->fence
                         && task->result.size == sim_body_size (self, &item->body),
                     "S4", "the result of task %lu is not recorded", task->id);
    else
        s_judge_failure (self, index, task);
}

//  Checks that the groups count the failed attempts that are tried again, and no deferral.

static void
s_judge_retried (sim_t *self)
{
    const sim_before_t *before = &self->before;
    uint64_t retries = 0;
    for (uint32_t index = 0; index < before->message->item_count; index++) {
        const task_t *task = sim_task (self, before->message->items [index].id);
        retries += task && before->tasks [s_that_matches (self, index)].matches
                   && !s_comes_again (before->message, index)
                   && task->state == STINT_DELAYED
                   && task->failures > before->tasks [index].failures;
    }
    uint64_t counted = s_count_retried (self) - before->retried;
    sim_audit (self, counted == retries, "S7",
               "%lu attempts have failed and are retried, and the groups count %lu",
               retries, counted);
}

static void
s_judge_cancel (sim_t *self)
{
    uint8_t state = self->before.tasks [0].state;
    const task_t *task = sim_task (self, self->before.message->id);
    if (!state || self->before.message->broken)
        return;
    sim_promise (self,
                 task && task->state == (task_ended (state) ? state : STINT_CANCELLED),
                 "S17", "a cancel changes task %lu otherwise", self->before.message->id);
    if (task_ended (state))
        sim_seen (self, RARE_CANCEL_LATE);
    else
        sim_seen (self, state == STINT_RUNNING ? RARE_CANCEL_RUNNING : RARE_CANCEL_WAITING);
    sim_truth_t *truth = sim_truth_of (self, task->id);
    if (truth)
        truth->adopter = 0;
}

//  Checks that an accepted push either has created tasks, or repeats an earlier push and
//  has created none.

static void
s_judge_push (sim_t *self, const reply_t *reply)
{
    const sim_message_t *message = self->before.message;
    const core_t *core = self->broker.core;
    sim_truth_t *first = &self->truths [message->items [0].body.of];
    if (reply->state) {
        sim_unique_found (self, message, reply);
        return;
    }
    bool again = first->id == reply->id;
    sim_promise (self, reply->count == message->item_count, "S3",
                 "%lu of %u tasks accepted", reply->count, message->item_count);
    if (again)
        sim_seen (self, RARE_PUSH_AGAIN);
    const task_t *task = sim_task (self, reply->id);
    if (!again) {
        sim_promise (self, task, "S1", "task %lu is accepted and not there", reply->id);
        const group_t *group = &core->groups.groups.pool [task->group];
        sim_room_taken (self, message, group);
    }
    for (uint32_t index = 0; index < message->item_count; index++)
        sim_truth_name (self, (uint32_t) message->items [index].body.of, reply->id + index);
    if (!again) {
        sim_depend_taken (self, message, reply->id);
        sim_keep_taken (self, message, reply->id);
        sim_unique_taken (self, first);
        sim_unique_list_taken (self, message);
        sim_keys_taken (self, first);
    }
}

void
sim_truth_after (sim_t *self, const sim_message_t *message, uint32_t session)
{
    if (message->command == STP_RESULT)
        s_judge_retried (self);
    sim_notice_after (self, message, session);
    sim_many_after (self, message);
    if (s_lists (message)) {
        if (message->command == STP_RESULT)
            sim_breaker_results (self, message, session);
        for (uint32_t index = 0; index < message->item_count; index++)
            s_judge_item (self, index);
    }
    else if (message->command == STP_READY) {
        sim_resume_after (self, message, session);
        sim_needs_ready (self, message, session);
        sim_scale_ready (self, message, session);
        for (uint32_t index = 0; index < message->item_count; index++) {
            sim_truth_t *truth = sim_truth_of (self, message->items [index].id);
            const task_t *task = sim_task (self, message->items [index].id);
            if (truth && task && task->holder == session) {
                truth->adopter = 0;
                sim_restore_claimed (self, task);
            }
        }
    }
    else if (message->command == STP_CANCEL && !message->more)
        s_judge_cancel (self);
    else if (message->command == STP_PROGRESS)
        sim_note_taken (self, message);
    else if (message->command == STP_BATCH && self->broker.effects.count > 0) {
        const effects_t *effects = &self->broker.effects;
        const reply_t *last = &effects->replies [effects->count - 1];
        //  The retry of a parent unseals its cancelled children (PROTOCOL.md, "Children")
        if (last->command == STP_ACCEPTED && !message->id)
            sim_depend_set (self, message, last);
    }
    else if (message->command == STP_PUSH && !message->broken) {
        const effects_t *effects = &self->broker.effects;
        for (size_t index = self->before.replies; index < effects->count; index++) {
            const reply_t *reply = &effects->replies [index];
            if (reply->command == STP_ACCEPTED && reply->id)
                s_judge_push (self, reply);
            if (reply->command == STP_STATE)
                sim_unique_list_held (self, message, reply);
            if (reply->command == STP_FULL) {
                sim_keys_full (self, message, reply);
                sim_needs_full (self, message, reply);
            }
            if (reply->command == STP_ERROR && strcmp (reply->code, "taken") == 0)
                sim_unique_refused (self, message, reply);
        }
    }
    self->before.message = NULL;
}

//  ---------------------------------------------------------------------------------
//  Replies of the core

//  Checks that tasks start in the order of their pushes, unless they had to wait for a
//  time, an order, a worker (PROTOCOL.md, "Preferred workers"), other tasks (PROTOCOL.md,
//  "Dependencies") or their batch (PROTOCOL.md, "Paused batches").

static void
s_judge_turn (sim_t *self, const sim_truth_t *truth, const reply_t *reply)
{
    if (truth->given || truth->delay || truth->terms.order || truth->terms.prefers
        || truth->retried || truth->hastened || sim_depend_waits (truth))
        return;
    uint32_t lane = truth->terms.priority * 1u * SIM_NAMES + truth->terms.key;
    lane = lane * SIM_NEEDS + truth->terms.needs;
    uint64_t *first = &self->broker.first_given [reply->group][lane];
    sim_predict (self, reply->id > *first || truth->aside, "S9",
                 "task %lu of %s comes behind task %lu", reply->id,
                 sim_groups [truth->group], *first);
    *first = reply->id > *first ? reply->id : *first;
}

static void
s_judge_task (sim_t *self, sim_said_t *said)
{
    const reply_t *reply = &said->reply;
    sim_broker_t *broker = &self->broker;
    const core_t *core = broker->core;
    sim_promise (self, reply->fence > self->fence, "S6", "fence %lu comes after %lu",
                 reply->fence, self->fence);
    self->fence = reply->fence;
    sim_promise (self, !said->body.fence && said->body.of < self->truth_count, "S2",
                 "task %lu is given out, and nobody pushed it", reply->id);
    sim_truth_name (self, (uint32_t) said->body.of, reply->id);
    sim_truth_t *truth = &self->truths [said->body.of];
    const char *name = core_group_name (core, reply->group);
    sim_promise (self, strcmp (name, sim_groups [truth->group]) == 0, "S2",
                 "task %lu of %s is given out as one of %s", reply->id,
                 sim_groups [truth->group], name);
    //  Only RETRY lets a task run after its end (PROTOCOL.md, "One result for each task")
    sim_promise (self, !truth->told || (truth->retried && truth->told != STINT_DONE), "S4",
                 "task %lu is given out after its end", reply->id);
    sim_promise (self, !sim_stale_held (self, truth), "L2",
                 "task %lu is run again, though worker %u has it", reply->id,
                 truth->adopter - 1);
    //  A reboot may set the clock back to the last time in the journal (PROTOCOL.md,
    //  "Restart of the broker"), and RETRY makes a task ready at once (PROTOCOL.md, "From a
    //  client")
    sim_promise (self,
                 truth->due || truth->retried || truth->hastened
                     || broker->now >= truth->taken_at + (int64_t) truth->delay,
                 "S9", "task %lu is early", reply->id);
    truth->due = true;
    s_judge_turn (self, truth, reply);
    sim_terms_given (self, truth, reply);
    sim_blame_given (self, reply);
    sim_breaker_given (self, reply);
    sim_budget_given (self, truth, reply);
    const session_t *session = &core->sessions.sessions.pool [reply->session];
    sim_promise (self, session->held.count <= session->capacity && !session->gone, "S12",
                 "a worker has %u tasks and wants %u", session->held.count,
                 session->capacity);
    uint32_t entry = roster_find (&core->roster, session->worker);
    sim_promise (self, !core->roster.workers.pool [entry].draining, "S12",
                 "a worker that drains is given task %lu", reply->id);
    sim_share_given (self, reply);
    sim_pause_given (self, reply);
    sim_step_given (self, reply);
    sim_clean_up_given (self, truth);
    truth->given++;
    truth->last_at = broker->now;
    truth->adopter = 0;
    truth->fence = reply->fence;
    self->counts.given++;
}

//  Records the heartbeat interval that the broker announces to a client or worker.

static void
s_note_pace (sim_t *self, const reply_t *reply)
{
    sim_session_t *known = &self->broker.sessions [reply->session];
    if (!reply->state || known->told_ms == (int64_t) reply->delay_ms)
        return;
    known->before_ms = known->told_ms;
    known->told_ms = (int64_t) reply->delay_ms;
    known->told_at = self->broker.now;
}

//  Returns how long a client or worker may send nothing before the broker may declare it
//  lost. After a change of the heartbeat interval, the previous interval also applies for
//  one more lease, because the peer may not know the new one yet.

static int64_t
s_granted (const sim_t *self, const sim_session_t *known)
{
    int64_t liveness = self->plan.limits.liveness;
    bool holds = self->broker.now - known->told_at < known->before_ms * liveness;
    int64_t beat_ms =
        holds && known->before_ms > known->told_ms ? known->before_ms : known->told_ms;
    return beat_ms * liveness;
}

//  Checks a session that the core has declared lost: its client or worker must have been
//  silent for a whole lease, and no message from it may wait to be read.

static void
s_judge_missed (sim_t *self, const reply_t *reply)
{
    const sim_session_t *known = &self->broker.sessions [reply->session];
    const sessions_t *sessions = &self->broker.core->sessions;
    int64_t lease = pace_patience (&sessions->pace);
    int64_t silent = self->broker.now - known->heard_at;
    sim_promise (self, silent >= lease && silent >= s_granted (self, known), "L2",
                 "session %u is missed after %ld ms", reply->session, silent);
    const sim_link_t *link = &self->links [known->link];
    if (link->number != known->number)
        return;
    sim_promise (self, link->up_there == link->up_first, "L2",
                 "session %u is missed while its word stands at the door", reply->session);
    for (uint32_t at = link->up_first; at < link->up_next; at++) {
        if (link->up [at % SIM_UP].command == STP_RESULT)
            sim_seen (self, RARE_LEASE_IN_FLIGHT);
    }
}

static void
s_note_full (sim_t *self, const char *text)
{
    static const struct {
        const char *words;
        sim_rare_t rare;
    } causes [] = {
        {"max_tasks", RARE_FULL_GROUP},      {"max_bytes", RARE_FULL_BYTES},
        {"limits/tasks", RARE_FULL_TASKS},   {"too slow", RARE_FULL_DISK},
        {"store/size_max", RARE_FULL_STORE}, {"limits/producers", RARE_FULL_PRODUCERS},
        {"limits/batches", RARE_FULL_NAMES}, {"limits/groups", RARE_FULL_NAMES},
    };
    for (size_t index = 0; index < sizeof causes / sizeof causes [0]; index++) {
        if (strstr (text, causes [index].words)) {
            sim_seen (self, causes [index].rare);
            return;
        }
    }
}

//  Checks the error text that the core writes when an attempt was lost or has exceeded
//  its time limit.

static bool
s_own_words (sim_t *self, const reply_t *reply, stint_bytes_t text)
{
    static const char *const part [] = {"the worker",   "it expired",    "its deadline",
                                        "replaced by",  "it waited for", "too many tasks",
                                        "cancelled by", "restored from", "its parent does"};
    size_t index = 0;
    while (index < 9 && !memmem (text.data, text.size, part [index], strlen (part [index])))
        index++;
    if (index == 4)
        sim_depend_doomed (self, reply->id);
    if (index == 5)
        sim_depend_aborted (self, reply->id);
    if (index == 8)
        sim_seen (self, RARE_CHILDREN_CANCELLED);
    if (index == 1 || index == 2)
        sim_seen (self, index == 1 ? RARE_EXPIRED : RARE_DEADLINE);
    const task_t *task = index == 1 ? sim_task (self, reply->id) : NULL;
    sim_promise (self, !task || task->attempts == 0, "S9", "task %lu has begun and expired",
                 reply->id);
    return index < 9;
}

static void
s_read_body (sim_t *self, sim_said_t *said)
{
    const reply_t *reply = &said->reply;
    said->body = (sim_body_t){0};
    if (!reply->place.block || reply->place.size == 0
        || (reply->request >> 56 == SIM_STEP_REQUEST && reply->state != STINT_DONE))
        return;
    stint_bytes_t bytes = sim_broker_fetch (reply->place, self);
    bool failure = reply->command == STP_OUTCOME && reply->state != STINT_DONE;
    bool whole = sim_body_read (self, bytes, failure, &said->body);
    sim_promise (
        self, whole || (reply->command == STP_OUTCOME && s_own_words (self, reply, bytes)),
        "S2", "the bytes of task %lu are not what was sent", reply->id);
}

void
sim_truth_said (sim_t *self, sim_said_t *said, bool running)
{
    const reply_t *reply = &said->reply;
    said->code = 0;
    switch ((int) reply->command) {
        case STP_TASK:
            if (sim_schedule_given (self, said))
                break;
            s_read_body (self, said);
            s_judge_task (self, said);
            break;
        case STP_OUTCOME:
            s_read_body (self, said);
            if (reply->request >> 56 == SIM_KEY_REQUEST && !reply->batch)
                sim_unique_told (self, reply);
            said->turn =
                self->acked [sim_place (sim_restore_batch (self, reply->batch))].turn;
            break;
        case STP_REVOKE:
            sim_clean_up_revoked (self, reply);
            break;
        case STP_HEARTBEAT:
            s_note_pace (self, reply);
            break;
        case STP_BYE:
            if (running && core_has_left (self->broker.core, reply->session))
                s_judge_missed (self, reply);
            else if (running)  //  A recall of results renews the lease
                self->broker.sessions [reply->session].heard_at = self->broker.now;
            break;
        case STP_DRAIN:
            if (running)
                sim_scale_spared (self, reply);
            break;
        case STP_STATE:
            sim_output_shown (self, reply);
            break;
        case STP_STALE:
            said->code = self->before.claims ? 'c' : 'r';
            sim_stale_said (self, said);
            break;
        case STP_FULL:
            s_note_full (self, reply->text);
            break;
        case STP_ERROR:
            sim_refused_note (self, said);
            break;
        default:
            break;
    }
}

//  ---------------------------------------------------------------------------------
//  Replies that are sent

static void
s_judge_outcome (sim_t *self, const sim_said_t *said)
{
    const reply_t *reply = &said->reply;
    uint64_t fence = said->body.fence;
    //  A retried or deleted task leaves an empty place, and a retried one gets a new place
    //  (PROTOCOL.md, "One result for each task")
    if (reply->batch && !reply->id) {
        sim_seen (self, RARE_EMPTY_PLACE);
        return;
    }
    sim_promise (self, !fence || said->body.of == reply->id, "S2",
                 "task %lu has a result of task %lu", reply->id, said->body.of);
    sim_promise (self, reply->state != STINT_DONE || fence, "S5",
                 "the result of task %lu is gone", reply->id);
    sim_truth_told (self, reply->id, (uint8_t) reply->state, fence, said->body.nonce);
    if (!reply->batch)
        return;
    uint64_t batch = sim_restore_batch (self, reply->batch);
    sim_truth_t *truth = sim_truth_of (self, reply->id);
    sim_promise (self,
                 !truth->position
                     || (truth->batch == batch
                         && (truth->position == reply->cursor
                             || (truth->retried && truth->position < reply->cursor))),
                 "S10", "task %lu is outcome %lu, then %lu", reply->id, truth->position,
                 reply->cursor);
    if (truth->position)
        sim_seen (self,
                  truth->position == reply->cursor ? RARE_OUTCOME_AGAIN : RARE_TOLD_TWICE);
    truth->batch = batch;
    truth->position = reply->cursor;
}

void
sim_truth_leaves (sim_t *self, const sim_said_t *said)
{
    const reply_t *reply = &said->reply;
    sim_promise (self, !reply->durable || said->gate <= self->disk.confirmed, "S16",
                 "an answer leaves before block %lu is durable", said->gate);
    if (reply->command == STP_OUTCOME && reply->request >> 56 != SIM_STEP_REQUEST)
        s_judge_outcome (self, said);
    if (reply->command == STP_TASK)
        sim_terms_leaves (self, reply);
    if (reply->command == STP_ACCEPTED)
        sim_depend_leaves (self, reply);
    bool taken = reply->command == STP_ERROR && strcmp (reply->code, "taken") == 0;
    sim_promise (self, !taken || !journal_push_gate (self->broker.journal, reply->id), "S3",
                 "a refusal names task %lu, whose push is not durable", reply->id);
}
