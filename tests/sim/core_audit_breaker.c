//  core_audit_breaker: checks that groups and workers agree on which workers are held back
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"

#include <string.h>

//  After failures, a worker gets a single trial task; checks that it holds no other task.

static const char *
s_audit_trial (const core_t *core, uint32_t slot)
{
    const task_t *tasks = core->tasks.tasks.pool;
    const breaker_t *breaker = &core->sessions.breakers.pool [slot];
    const session_t *pool = core->sessions.sessions.pool;
    uint32_t task = pool [slot / STINT_GROUPS_MAX].held.head;
    while (task && tasks [task].fence != breaker->trial)
        task = tasks [task].node.next;
    AUDIT (breaker->state != BREAKER_TRIAL || task);
    AUDIT (breaker->state == BREAKER_CLOSED || breaker->failing > 0);
    AUDIT (core->sessions.subscriptions [slot].held_back
           == (breaker->state == BREAKER_OPEN || breaker->state == BREAKER_TRIAL));
    AUDIT (!core->sessions.subscriptions [slot].held_back
           || !pool [slot / STINT_GROUPS_MAX].offers
           || strncmp (core->sessions.offers [slot / STINT_GROUPS_MAX].text, "host=", 5)
                  == 0);
    return NULL;
}

const char *
core_audit_breakers (const core_t *core, uint32_t slot)
{
    const group_t *group = &core->groups.groups.pool [slot];
    const sessions_t *sessions = &core->sessions;
    uint32_t failing = 0, failers = 0, held_back = 0;
    for (uint32_t session = 1; session <= sessions->sessions.used; session++) {
        const session_t *worker = &sessions->sessions.pool [session];
        for (uint32_t index = 0; index < worker->groups; index++) {
            uint32_t own = session * STINT_GROUPS_MAX + index;
            if (sessions->subscriptions [own].group != slot)
                continue;
            PASS (s_audit_trial (core, own));
            bool back = sessions->subscriptions [own].held_back;
            held_back += back;
            failing += back ? 0 : sessions->breakers.pool [own].failing;
            failers += !back && sessions->breakers.pool [own].failing > 0;
        }
    }
    AUDIT (failing == group->failing && failers == group->failers);
    AUDIT (held_back == group->held_back.count && held_back * 2 <= group->workers);
    AUDIT (group_holds_linked (core->groups.groups.pool, slot) == (held_back > 0));
    return NULL;
}
