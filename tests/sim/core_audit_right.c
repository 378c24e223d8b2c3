//  core_audit_right: checks that rights, their sessions and their accounts agree
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"

//  Checks that the account of each client key has the right number of unfinished tasks
//  pushed with this key, and of bytes in them and their steps. The number of tasks is
//  multiplied by a number that is unique to the account, so that one pass over all tasks
//  can check all accounts.

static const char *
s_audit_accounts (const core_t *core)
{
    const kinds_t *kinds = &core->groups.kinds;
    uint64_t tasks = 0, bytes = 0;
    for (uint32_t slot = 1; slot <= kinds->accounts.rows.used; slot++) {
        const account_t *account = &kinds->accounts.rows.pool [slot];
        tasks += account->tasks * stint_index_mix (slot);
        bytes += account->bytes * stint_index_mix (slot);
    }
    for (uint32_t slot = 1; slot <= core->tasks.tasks.used; slot++) {
        const task_t *task = &core->tasks.tasks.pool [slot];
        uint32_t account = kinds->kinds.pool [task->kind].account;
        if (!task->id || task_ended (task->state) || !account)
            continue;
        tasks -= stint_index_mix (account);
        bytes -= (task->payload.size + steps_of (&core->steps, task->id)->bytes)
                 * stint_index_mix (account);
    }
    AUDIT (tasks == 0 && bytes == 0);
    return NULL;
}

static bool
s_has (const core_t *core, uint32_t session, right_kind_t kind, uint32_t group)
{
    const right_t *right = session ? core->rights [session] : NULL;
    return !right || right->refused
           || right_has (right, kind,
                         stint_bytes_of (core->groups.groups.pool [group].name));
}

//  Groups, locks and batches stay assigned to a session after the messages that requested
//  them, so its key must keep the right to them. When a key is revoked, its session ends
//  at the next message from the client.

static const char *
s_audit_held (const core_t *core)
{
    const sessions_t *sessions = &core->sessions;
    const task_t *tasks = core->tasks.tasks.pool;
    for (uint32_t slot = sessions->heard.head; slot;
         slot = sessions->sessions.pool [slot].heard_node.next) {
        const subscription_t *own = sessions_subscriptions (sessions, slot);
        for (uint32_t index = 0; index < sessions->sessions.pool [slot].groups; index++)
            AUDIT (s_has (core, slot, RIGHT_SERVE, own [index].group));
        for (uint32_t task = sessions->sessions.pool [slot].held.head; task;
             task = tasks [task].node.next)
            AUDIT (s_has (core, slot, RIGHT_SERVE, tasks [task].group));
    }
    for (uint32_t slot = 1; slot <= core->watches.rows.used; slot++) {
        const watch_t *watch = &core->watches.rows.pool [slot];
        uint32_t task = tasks_find (&core->tasks, watch->id);
        AUDIT (!task || s_has (core, watch->session, RIGHT_PUSH, tasks [task].group));
    }
    for (uint32_t slot = 1; slot <= core->batches.batches.used; slot++) {
        const batch_t *batch = &core->batches.batches.pool [slot];
        AUDIT (!batch->id || s_has (core, batch->collector, RIGHT_PUSH, batch->group));
    }
    for (uint32_t slot = 1; slot <= core->locks.lockers.used; slot++) {
        const locker_t *locker = &core->locks.lockers.pool [slot];
        const right_t *right = locker->lock ? core->rights [locker->session] : NULL;
        const char *name = core->locks.locks.pool [locker->lock].name;
        AUDIT (!right || right->refused || right_sees (right, stint_bytes_of (name)));
    }
    return NULL;
}

const char *
core_audit_rights (const core_t *core)
{
    const char *fault = core->reviewing ? NULL : s_audit_held (core);
    if (fault)
        return fault;
    const session_t *sessions = core->sessions.sessions.pool;
    for (uint32_t slot = 1; slot <= core->sessions.sessions.used; slot++) {
        const right_t *right = core->rights [slot];
        AUDIT (!right || (sessions [slot].used && !sessions [slot].gone));
        AUDIT (!right || right->sessions > 0);
        AUDIT (!right || right == &core->crowded || !right->max_sessions
               || right->sessions <= right->max_sessions);
    }
    return s_audit_accounts (core);
}
