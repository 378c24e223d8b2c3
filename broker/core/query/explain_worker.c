//  explain_worker: reports why the workers of a group take no tasks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/quarantine.h"
#include "broker/core/query/explain_inside.h"
#include "broker/core/query/query.h"
#include "broker/core/query/query_write.h"
#include "broker/core/state/breaker.h"

//  Returns true if a session takes no tasks, but starts workers.

static bool
s_starts (const explain_t *self, uint32_t slot)
{
    return session_starters_linked (self->core->sessions.sessions.pool, slot);
}

//  Returns a worker of the group that can run no task at present, for a reason that the
//  asker may see, or else a pool that starts workers for it, or 0.

static uint32_t
s_unable (const explain_t *self)
{
    const session_t *pool = self->core->sessions.sessions.pool;
    uint32_t slot = self->core->sessions.heard.head;
    uint32_t starter = 0;
    for (int looks = 0; slot && looks < EXPLAIN_LOOKS_MAX; looks++) {
        if (explain_serves (self, slot)) {
            if (pool [slot].unable.at && *query_unable (self->core, slot))
                return slot;
            starter = s_starts (self, slot) ? slot : starter;
        }
        slot = pool [slot].heard_node.next;
    }
    return starter;
}

//  Says why a worker or a pool that serves the group runs no task.

static void
s_say_unable (explain_t *self, uint32_t slot)
{
    const session_t *session = row_session (self->core, slot);
    bool starts = s_starts (self, slot);
    explain_add (self, starts ? "no worker serves the group; the pool " : "worker ");
    explain_add (self, *session->name ? session->name : "?");
    const char *why = query_unable (self->core, slot);
    if (!*why)
        explain_add (self, " starts workers on demand, and none has connected yet");
    else {
        explain_add (self, starts ? " cannot start any" : " serves the group and ");
        if (!starts)
            explain_say (self, STINT_CAUSE_UNABLE);
        explain_add (self, ": ");
        explain_add (self, why);
    }
}

void
explain_no_worker (explain_t *self)
{
    const group_t *group = self->group;
    if (group->workers > 0)
        return;
    uint32_t slot = s_unable (self);
    int64_t at = row_session (self->core, slot)->unable.at;
    at = slot && at ? at : group->served_at;
    uint64_t since = at > 0 ? query_span (at, self->now) : 0;
    if (group->subscribers == 0)
        explain_say (self, STINT_CAUSE_NO_WORKER);
    else if (slot)
        s_say_unable (self, slot);
    else {
        stint_words_count (&self->words, group->subscribers, "worker");
        explain_add (self, group->subscribers == 1
                               ? " serves the group and takes no tasks: it drains or pauses"
                               : " serve the group and take no tasks: they drain or pause");
    }
    if (group->subscribers == 0 && group->served_at > 0) {
        explain_add (self, "; the last one, ");
        explain_add (self, *group->served_by ? group->served_by : "?");
        explain_add (self, ", was heard ");
        stint_words_span (&self->words, since);
        explain_add (self, " ago");
    }
    explain_gate (self, "no_worker", 3);
    explain_number (self, "connected", group->subscribers);
    explain_text (self, "last", group->served_by);
    explain_number (self, "since", since);
}

bool
explain_serves (const explain_t *self, uint32_t session)
{
    return breaker_find (&self->core->sessions, session, self->slot) != NULL;
}

//  Returns true when a worker that serves the group gets no tasks from it, because the
//  worker fails too often.

static bool
s_holds_back (const explain_t *self, uint32_t session)
{
    const breaker_t *breaker = breaker_find (&self->core->sessions, session, self->slot);
    return breaker && (breaker->state == BREAKER_OPEN || breaker->state == BREAKER_TRIAL);
}

//  The slots of a group's workers, including slots that run tasks of other groups.

typedef struct {
    uint64_t slots;     //  Slots of the workers
    uint64_t used;      //  Slots in use
    bool all;           //  All workers were counted
    uint32_t reserved;  //  Workers reserved for suspects; their slots are not counted
    uint32_t freed;     //  Workers whose reservation ends now; not counted either
    uint32_t back;      //  Workers with an open breaker; not counted either
} s_slots_t;

static s_slots_t
s_slots (const explain_t *self)
{
    s_slots_t slots = {.all = true};
    const session_t *pool = self->core->sessions.sessions.pool;
    uint32_t slot = self->core->sessions.heard.head;
    for (int looks = 0; slot; slot = pool [slot].heard_node.next, looks++) {
        if (looks == EXPLAIN_LOOKS_MAX) {
            slots.all = false;
            break;
        }
        if (!pool [slot].counted || !explain_serves (self, slot))
            continue;
        if (s_holds_back (self, slot)) {
            slots.back++;
            continue;
        }
        if (pool [slot].reserved_for) {
            slots.reserved += quarantine_needs (self->core, slot);
            slots.freed += !quarantine_needs (self->core, slot);
            continue;
        }
        slots.slots += pool [slot].capacity;
        slots.used += pool [slot].held.count;
    }
    return slots;
}

//  Returns the worker that is reserved for the explained task, if the task is suspected of
//  having crashed a worker. (A retry that waits for the budget of its group is `apart` as
//  well.)

static uint32_t
s_own_worker (const explain_t *self)
{
    const task_t *task = self->task;
    bool suspect = task && task->state == STINT_READY && task->apart;
    return suspect ? quarantine_reserved (self->core, self->slot) : 0;
}

static void
s_reserved (explain_t *self, uint32_t reserved)
{
    stint_words_count (&self->words, reserved, "worker");
    explain_add (self, reserved == 1 ? " of the group is" : " of the group are");
    explain_add (self,
                 " reserved: a task that may have caused the loss of a worker runs alone");
    explain_gate (self, "reserved", 1);
    explain_number (self, "workers", reserved);
}

void
explain_full (explain_t *self)
{
    const group_t *group = self->group;
    if (group->workers == 0 || group->waiting.count > 0)
        return;
    s_slots_t slots = s_slots (self);
    uint32_t workers = group->workers - slots.reserved - slots.back;
    if (slots.freed > 0)
        return;
    if (slots.reserved > 0 && !s_own_worker (self))
        s_reserved (self, slots.reserved);
    if (workers == 0)
        return;
    explain_add (self, workers == 1 ? "its worker is full: " : "all of ");
    if (workers > 1) {
        stint_words_count (&self->words, workers, "worker");
        explain_add (self, " are full: ");
    }
    if (!slots.all)
        explain_add (self, "at least ");
    stint_words_number (&self->words, slots.used);
    explain_add (self, " of ");
    stint_words_count (&self->words, slots.slots, "slot");
    explain_add (self, slots.used < slots.slots && slots.all
                           ? " in use, and no room for more bytes of payload"
                           : " in use");
    explain_gate (self, "full", 3);
    explain_number (self, "workers", workers);
    explain_number (self, "used", slots.used);
    explain_number (self, "slots", slots.slots);
}

//  Returns true when the explained task could only run on workers that are held back
//  because they fail too often. Workers with --offers are never held back. For a whole
//  group, returns true when the group holds back a worker.

static bool
s_would_take (const explain_t *self)
{
    const kind_t *kinds = self->core->groups.kinds.kinds.pool;
    if (!self->task)
        return self->group->held_back.count > 0;
    return self->group->held_back.count > 0 && self->group->waiting.count == 0
           && !kinds [self->task->kind].need && s_slots (self).freed == 0;
}

//  Returns when the first worker that is held back gets a task as a trial; 0 when all of
//  them have got one.

static uint64_t
s_next_trial (const explain_t *self)
{
    const sessions_t *sessions = &self->core->sessions;
    int64_t first = INT64_MAX;
    uint32_t slot = self->group->held_back.head;
    for (int looks = 0; slot && looks < EXPLAIN_LOOKS_MAX; looks++) {
        const breaker_t *breaker = &sessions->breakers.pool [slot];
        if (breaker->state == BREAKER_OPEN && breaker->until < first)
            first = breaker->until;
        slot = sessions->subscriptions [slot].node.next;
    }
    return first == INT64_MAX ? 0 : query_span (self->now, first);
}

void
explain_held_back (explain_t *self)
{
    const session_t *pool = self->core->sessions.sessions.pool;
    const stint_list_t *held = &self->group->held_back;
    if (!s_would_take (self))
        return;
    const char *name = pool [held->head / STINT_GROUPS_MAX].name;
    uint64_t until = s_next_trial (self);
    stint_words_count (&self->words, held->count, "worker");
    explain_add (self, held->count == 1 ? " of the group is " : " of the group are ");
    explain_say (self, STINT_CAUSE_HELD_BACK);
    explain_add (self, ": ");
    explain_add (self, *name ? name : "?");
    explain_add (self, held->count > 1 ? " and others" : "");
    if (until > 0) {
        explain_add (self, "; one task is tried there in ");
        stint_words_span (&self->words, until);
    }
    else
        explain_add (self, "; one task is tried there now");
    explain_gate (self, "held_back", 3);
    explain_number (self, "workers", held->count);
    explain_text (self, "worker", name);
    explain_number (self, "until", until);
}

void
explain_suspect (explain_t *self)
{
    const core_t *core = self->core;
    const task_t *task = self->task;
    uint32_t slot = s_own_worker (self);
    const session_t *session = row_session (core, slot);
    if (!slot || !quarantine_needs (core, slot))
        return;
    uint64_t span = query_span (self->now, quarantine_until (core, task));
    explain_add (self,
                 "it may have caused the loss of a worker, and waits to run alone at ");
    explain_add (self, *session->name ? session->name : "?");
    explain_add (self, "; in ");
    stint_words_span (&self->words, span);
    explain_add (self, " it is treated like any other task");
    explain_gate (self, "suspect", 3);
    explain_text (self, "worker", session->name);
    explain_number (self, "kills", task->blame - 1u);
    explain_number (self, "until", span);
}
