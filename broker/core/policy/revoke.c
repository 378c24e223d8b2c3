//  revoke: knows when the programs of cancelled or timed-out attempts have ended
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/revoke.h"

#include "broker/core/policy/permission.h"
#include "broker/core/steps/policy.h"

void
revoke_init (revoked_t *self, uint32_t capacity, uint64_t salt)
{
    revoked_attempts_init (&self->attempts, capacity, salt);
    revoked_keys_init (&self->keys, capacity * REVOKED_KEYS, salt);
}

void
revoke_clear (revoked_t *self)
{
    revoked_attempts_clear (&self->attempts);
    revoked_keys_clear (&self->keys);
}

//  Counts an attempt for a task or batch, and returns the key. If that has abandoned the
//  attempt, `pushed_at` is when the abandoned child was pushed; otherwise it is 0.

static uint64_t
s_count (revoked_t *self, uint64_t key, int64_t pushed_at)
{
    uint32_t slot = revoked_keys_find (&self->keys, key);
    revoked_key_t *row =
        &self->keys.pool [slot ? slot : revoked_keys_add (&self->keys, key)];
    row->count++;
    if (pushed_at && (row->abandoned++ == 0 || pushed_at < row->pushed_at))
        row->pushed_at = pushed_at;
    return key;
}

static uint32_t
s_add (core_t *core, int64_t now, uint32_t task, uint64_t fence)
{
    revoked_t *self = &core->revoked;
    uint32_t slot = revoked_attempts_add (&self->attempts, fence);
    revoked_attempt_t *attempt = &self->attempts.pool [slot];
    attempt->since = now;
    uint64_t *keys = attempt->keys;
    int64_t pushed_at = 0;
    for (int level = 0; task && level <= STEPS_DEPTH; level++) {
        const task_t *row = row_task (core, task);
        const batch_t *batch = row_batch (core, row->batch);
        *keys++ = s_count (self, after_key (row->id, false), pushed_at);
        if (row->batch)
            *keys++ = s_count (self, after_key (batch->id, true), pushed_at);
        if (!pushed_at)
            attempt->needed = (uint32_t) (keys - attempt->keys);
        if (!pushed_at && !children_parent (core, row->batch))
            pushed_at = row->at;
        task = batch->parent ? tasks_find (&core->tasks, batch->parent) : 0;
    }
    return slot;
}

//  Sets the worker that will report the end of an attempt; 0: none.

static void
s_assign (core_t *core, revoked_attempt_t *attempt, uint32_t session)
{
    if (attempt->session)
        row_session (core, attempt->session)->ending--;
    if (session)
        row_session (core, session)->ending++;
    attempt->session = session;
}

static void
s_remove (core_t *core, uint32_t slot)
{
    revoked_t *self = &core->revoked;
    s_assign (core, &self->attempts.pool [slot], 0);
    const revoked_attempt_t *attempt = &self->attempts.pool [slot];
    for (uint32_t index = 0; index < REVOKED_KEYS && attempt->keys [index]; index++) {
        uint32_t key = revoked_keys_find (&self->keys, attempt->keys [index]);
        self->keys.pool [key].abandoned -= index >= attempt->needed;
        if (--self->keys.pool [key].count == 0)
            revoked_keys_remove (&self->keys, key);
    }
    revoked_attempts_remove (&self->attempts, slot);
    self->changed = true;
}

void
revoke_begin (core_t *core, int64_t now, uint32_t task, uint64_t fence, uint32_t session)
{
    revoked_attempts_t *attempts = &core->revoked.attempts;
    uint32_t slot = revoked_attempts_find (attempts, fence);
    if (!slot && attempts->count == attempts->capacity)
        return;
    revoked_attempt_t *attempt =
        &attempts->pool [slot ? slot : s_add (core, now, task, fence)];
    const session_t *worker = row_session (core, session);
    s_assign (core, attempt, worker->confirms && !worker->gone ? session : 0);
    attempt->until = now + REVOKE_MS;
    const timed_t *lease = leases_find_patient (&core->leases, row_task (core, task));
    if (!lease || row_task (core, task)->fence != fence)
        return;
    //  The holder of a lease that a time limit has cut counts on its whole duration
    int64_t until = leases_is_limited (&core->groups, row_task (core, task), lease)
                        ? now + (int64_t) lease->lease_ms
                        : lease->until;
    if (until > attempt->until)
        attempt->until = until;
}

void
revoke_told (core_t *core, int64_t now, uint64_t task, uint64_t fence)
{
    revoked_attempts_t *attempts = &core->revoked.attempts;
    uint32_t slot = fence > 0 ? revoked_attempts_find (attempts, fence) : 0;
    revoked_attempt_t *attempt = &attempts->pool [slot];
    if (slot && revoke_task (attempt) == task && attempt->until > now + REVOKE_MS)
        attempt->until = now + REVOKE_MS;
}

//  A worker that was given up holds up no retry when it returns: the fence has decided.

void
revoke_resume (core_t *core, int64_t now, uint32_t task, uint64_t fence, uint32_t session)
{
    const task_t *row = row_task (core, task);
    const revoked_attempts_t *attempts = &core->revoked.attempts;
    if (fence == 0 || fence > row->fence
        || (fence == row->fence && row->state == STINT_DONE))
        return;
    uint32_t slot = revoked_attempts_find (attempts, fence);
    bool expected = slot ? revoke_task (&attempts->pool [slot]) == row->id : core->awaiting;
    if ((row->state == STINT_CANCELLED && row->fence == fence)
        || (expected && row_session (core, session)->confirms))
        revoke_begin (core, now, task, fence, session);
}

void
revoke_end (core_t *core, uint32_t session, uint64_t fence)
{
    revoked_t *self = &core->revoked;
    uint32_t slot = self->attempts.count > 0 && fence > 0
                        ? revoked_attempts_find (&self->attempts, fence)
                        : 0;
    const revoked_attempt_t *attempt = &self->attempts.pool [slot];
    if (!slot)
        return;
    //  The awaited worker needs no permission: by now its task may be deleted, or run under
    //  another key
    if (attempt->session ? attempt->session == session
                         : permission_claims (core, session, revoke_task (attempt)))
        s_remove (core, slot);
}

void
revoke_detach (core_t *core, uint32_t session)
{
    revoked_attempts_t *attempts = &core->revoked.attempts;
    if (row_session (core, session)->ending == 0)
        return;
    for (uint32_t slot = 1; slot <= attempts->used; slot++) {
        if (attempts->pool [slot].session == session)
            s_assign (core, &attempts->pool [slot], 0);
    }
}

void
revoke_sweep (core_t *core, int64_t now)
{
    revoked_attempts_t *attempts = &core->revoked.attempts;
    for (uint32_t slot = 1; attempts->count > 0 && slot <= attempts->used; slot++) {
        revoked_attempt_t *attempt = &attempts->pool [slot];
        if (attempt->session)
            attempt->until = now + REVOKE_MS;
        else if (attempt->fence && attempt->until <= now)
            s_remove (core, slot);
    }
}

//  ---------------------------------------------------------------------------------
//  Waits for old programs

//  Returns true when a task waits for an old program. It goes on beside the children that
//  it has abandoned, until it fails or is retried.

static bool
s_waits (const core_t *core, const task_t *task)
{
    const revoked_keys_t *keys = &core->revoked.keys;
    uint32_t slot = keys->count > 0 && task->id
                        ? revoked_keys_find (keys, after_key (task->id, false))
                        : 0;
    const revoked_key_t *key = &keys->pool [slot];
    if (!slot || key->count > key->abandoned)
        return slot != 0;
    return task_ended (task->state) ? task->state != STINT_DONE : task->at > key->pushed_at;
}

//  A new broker knows the old programs only when the workers have reconnected. An attempt
//  that has recorded a step has waited for them before.

bool
revoke_holds_steps (const core_t *core, const task_t *task)
{
    const steps_t *steps = &core->steps;
    return s_waits (core, task)
           || (core->roster.awaited > 0
               && steps_row (steps, steps_last (steps, task->id))->fence != task->fence);
}

const revoked_attempt_t *
revoke_find (const core_t *core, uint64_t task)
{
    const revoked_attempts_t *attempts = &core->revoked.attempts;
    uint64_t key = after_key (task, false);
    if (!s_waits (core, row_task (core, tasks_find (&core->tasks, task))))
        return NULL;
    for (uint32_t slot = 1; slot <= attempts->used; slot++) {
        const revoked_attempt_t *attempt = &attempts->pool [slot];
        for (int index = 0; attempt->fence && index < REVOKED_KEYS; index++) {
            if (attempt->keys [index] == key)
                return attempt;
        }
    }
    return NULL;
}

bool
revoke_awaits (const core_t *core, uint32_t session, uint64_t fence)
{
    const revoked_attempts_t *attempts = &core->revoked.attempts;
    return row_session (core, session)->ending > 0 && fence > 0
           && attempts->pool [revoked_attempts_find (attempts, fence)].session == session;
}

const revoked_attempt_t *
revoke_oldest (const core_t *core, uint32_t session)
{
    const revoked_attempts_t *attempts = &core->revoked.attempts;
    const revoked_attempt_t *oldest = NULL;
    for (uint32_t slot = 1; slot <= attempts->used; slot++) {
        const revoked_attempt_t *attempt = &attempts->pool [slot];
        if (attempt->session == session && (!oldest || attempt->since < oldest->since))
            oldest = attempt;
    }
    return oldest;
}

//  Returns true when an unfinished task or a dependency waits for an attempt.

static bool
s_is_awaited (const core_t *core, const revoked_attempt_t *attempt)
{
    for (int index = 0; index < REVOKED_KEYS && attempt->keys [index]; index++) {
        uint64_t key = attempt->keys [index];
        uint32_t task = key & 1 ? 0 : tasks_find (&core->tasks, key >> 1);
        const task_t *row = row_task (core, task);
        if ((task && !task_ended (row->state) && s_waits (core, row))
            || (core->depends.held.head && depends_source (&core->depends, key)))
            return true;
    }
    return false;
}

uint32_t
revoke_lingering (const core_t *core, int64_t now, uint32_t group)
{
    const revoked_attempts_t *attempts = &core->revoked.attempts;
    for (uint32_t slot = 1; attempts->count > 0 && slot <= attempts->used; slot++) {
        const revoked_attempt_t *attempt = &attempts->pool [slot];
        if (!attempt->fence || now <= attempt->since + REVOKE_LONG_MS)
            continue;
        uint32_t task = tasks_find (&core->tasks, revoke_task (attempt));
        if (task && row_task (core, task)->group == group && s_is_awaited (core, attempt))
            return task;
    }
    return 0;
}
