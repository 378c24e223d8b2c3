//  core_admin: the commands WORKER, which drains workers, CLUSTER and BACKUP
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/commands/core_events.h"
#include "broker/core/journal/word.h"
#include "broker/core/policy/session_end.h"

//  Returns true when a message names the worker of a session, by its name or its number.

static bool
s_is_meant (const session_t *session, const stint_message_t *message)
{
    if (!session->worker)
        return false;
    bool named = message->name.size > 0 && word_is (message->name, session->name);
    return named || session->worker == message->worker;
}

void
core_on_worker (core_t *core, int64_t now, stint_message_t *message, effects_t *out)
{
    (void) now;
    const session_t *pool = core->sessions.sessions.pool;
    uint64_t found = 0;
    uint32_t told = 0;
    if (!word_is (message->operation, "drain")) {
        effects_refuse (out, STINT_ERROR_UNKNOWN_OPERATION, "o is \"drain\"");
        return;
    }
    for (uint32_t slot = core->sessions.heard.head; slot;
         slot = pool [slot].heard_node.next) {
        if (!s_is_meant (&pool [slot], message))
            continue;
        found++;
        if (!pool [slot].draining && told < STINT_LIST_MAX) {
            session_drain (core, slot, out);
            told++;
        }
    }
    if (found == 0)
        effects_refuse (out, STINT_ERROR_NO_WORKER,
                        "no worker of this name or number is connected");
    else
        effects_accept (out)->count = found;
}

void
core_on_cluster (core_t *core, int64_t now, stint_message_t *message, effects_t *out)
{
    (void) now;
    stint_bytes_t operation = message->operation;
    bool known = word_is (operation, "handover") || word_is (operation, "add")
                 || word_is (operation, "remove");
    if (!known) {
        effects_refuse (out, STINT_ERROR_UNKNOWN_OPERATION,
                        "o is \"handover\", \"add\" or \"remove\"");
        return;
    }
    const char *fault = core->veto ? core->veto (core->veto_argument, message)
                                   : "this broker does not belong to a cluster";
    if (fault)
        effects_refuse (out, STINT_ERROR_INVALID_VALUE, fault);
    else
        effects_accept (out);
}

void
core_on_backup (core_t *core, int64_t now, stint_message_t *message, effects_t *out)
{
    const life_t *life = &core->life;
    const char *fault =
        "this broker has no store (--ephemeral); stint export copies its tasks";
    core->state.size = 0;
    if (life->copy)
        fault = life->copy (life->argument, now, message, &core->state);
    if (fault) {
        effects_refuse (out, STINT_ERROR_INVALID_VALUE, fault);
        return;
    }
    effects_answer (out, STP_STATE)->fields = stint_writer_bytes (&core->state);
}
