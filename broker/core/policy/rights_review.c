//  rights_review: applies changed rights to sessions that are already open
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/rights_review.h"

#include "broker/core/leases/policy.h"
#include "broker/core/locks/policy.h"
#include "broker/core/policy/scope.h"
#include "broker/core/policy/session_end.h"

static const char s_denied [] = "the key has lost the right to this";

//  Returns the present rights of a session if they have changed, or null.

static const right_t *
s_changed (const core_t *core, uint32_t session)
{
    const right_t *right = core->rights [session];
    return right && right->changed ? right : NULL;
}

static stint_bytes_t
s_name (const core_t *core, uint32_t group)
{
    return stint_bytes_of (row_group (core, group)->name);
}

//  Returns true when a key still has all rights that its session uses. A worker that has
//  reconnected may hold tasks of groups that its new session does not serve.

static bool
s_may_stay (const core_t *core, uint32_t session, const right_t *right)
{
    const subscription_t *own = sessions_subscriptions (&core->sessions, session);
    const session_t *worker = row_session (core, session);
    const task_t *tasks = core->tasks.tasks.pool;
    if (right->refused)
        return false;
    for (uint32_t index = 0; index < worker->groups; index++) {
        if (!right_has (right, RIGHT_SERVE, s_name (core, own [index].group)))
            return false;
    }
    for (uint32_t task = worker->held.head; task; task = tasks [task].node.next) {
        if (!right_has (right, RIGHT_SERVE, s_name (core, tasks [task].group)))
            return false;
    }
    return true;
}

static bool
s_review_sessions (core_t *core, effects_t *out)
{
    const session_t *pool = core->sessions.sessions.pool;
    uint32_t next;
    for (uint32_t slot = core->sessions.heard.head; slot; slot = next) {
        next = pool [slot].heard_node.next;
        const right_t *right = s_changed (core, slot);
        if (right && !take_review (core, slot, right, out))
            return false;
        if (!right || s_may_stay (core, slot, right))
            continue;
        if (effects_due (out))
            return false;
        session_bye (core, slot, out);
    }
    return true;
}

//  Stops notifying clients of the ends of single tasks that they may no longer see.

static bool
s_review_watches (core_t *core, effects_t *out)
{
    for (uint32_t slot = 1; slot <= core->watches.rows.used; slot++) {
        const watch_t *watch = &core->watches.rows.pool [slot];
        uint32_t task = tasks_find (&core->tasks, watch->id);
        const right_t *right = task ? s_changed (core, watch->session) : NULL;
        if (!right
            || (right_has (right, RIGHT_PUSH, s_name (core, row_task (core, task)->group))
                && scope_task (core, right, task)))
            continue;
        if (effects_due (out))
            return false;
        effects_error (out, watch->session, watch->request, STINT_ERROR_NO_RIGHT, s_denied);
        watches_remove (&core->watches, slot);
    }
    return true;
}

//  Stops sessions from collecting batches that they may no longer see.

static bool
s_review_batches (core_t *core, effects_t *out)
{
    const batch_t *pool = core->batches.batches.pool;
    for (uint32_t slot = 1; slot <= core->batches.batches.used; slot++) {
        uint32_t session = pool [slot].collector;
        const right_t *right = session ? s_changed (core, session) : NULL;
        if (!right
            || (right_has (right, RIGHT_PUSH, s_name (core, pool [slot].group))
                && scope_batch (core, right, slot)))
            continue;
        if (effects_due (out))
            return false;
        effects_error (out, session, pool [slot].request, STINT_ERROR_NO_RIGHT, s_denied);
        batches_collect (&core->batches, slot, 0, 0, 0);
    }
    return true;
}

//  Returns true when the rights of any session have changed.

static bool
s_any_changed (const core_t *core)
{
    const session_t *pool = core->sessions.sessions.pool;
    uint32_t slot = core->sessions.heard.head;
    while (slot && !s_changed (core, slot))
        slot = pool [slot].heard_node.next;
    return slot != 0;
}

bool
rights_review (core_t *core, int64_t now, effects_t *out)
{
    if (!core->reviewing) {
        if (now < core->reviewed_at + CORE_SWEEP_MS)
            return false;
        core->reviewed_at = now;
        core->reviewing = s_any_changed (core);
    }
    if (!core->reviewing)
        return false;
    if (!s_review_sessions (core, out) || !s_review_watches (core, out)
        || !s_review_batches (core, out) || !grant_review (core, out))
        return true;
    const session_t *pool = core->sessions.sessions.pool;
    for (uint32_t slot = core->sessions.heard.head; slot;
         slot = pool [slot].heard_node.next) {
        if (core->rights [slot])
            core->rights [slot]->changed = false;
    }
    core->reviewing = false;
    return false;
}
