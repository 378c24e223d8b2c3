//  sim_right: simulated keys; checks that none exceeds its rights
//  SPDX-License-Identifier: MPL-2.0
//
//  In some simulations, the clients and workers have keys, and several of them share a
//  key. Some keys are revoked for one or more seconds, at times that depend only on the
//  seed.

#include "tests/sim/sim_right.h"
#include "tests/sim/sim_truth.h"

#include <stdio.h>
#include <string.h>

#define SECOND_US 1000000

static const right_t *
s_find (void *argument, stint_bytes_t owner)
{
    const sim_t *self = argument;
    for (size_t index = 0; index < SIM_RIGHTS; index++) {
        if (right_owns (&self->rights [index], owner))
            return &self->rights [index];
    }
    return NULL;
}

void
sim_right_start (sim_t *self)
{
    static const right_t rights [SIM_RIGHTS] = {
        {.name = "ann", .groups = {"*", "*", "*"}, .own = true},
        {.name = "bob", .groups = {"*", "*", "*"}, .max_tasks = 12},
        {.name = "eve", .groups = {"*", "*", "*"}, .max_sessions = SIM_PEERS},
    };
    for (size_t index = 0; index < SIM_RIGHTS; index++)
        self->rights [index] = rights [index];
    core_set_keys (self->broker.core, s_find, self);
}

//  Returns true while a key may only push tasks. If its scope is limited, such a key sees
//  only its own tasks.

static bool
s_only_pushes (const sim_t *self, uint32_t which)
{
    uint64_t second = (uint64_t) (self->now / SECOND_US) / 4;
    uint64_t chance = stint_index_mix (self->plan.seed ^ second << 24 ^ which);
    return !self->calm && chance % 4 == 0 && self->rights [which].own;
}

//  Returns the groups that a key may serve at present.

static const char *
s_serves (const sim_t *self, uint32_t which)
{
    static const char *const lists [] = {"bread", "cheese, dates", "d*"};
    uint64_t second = (uint64_t) (self->now / SECOND_US) / 2;
    uint64_t chance = stint_index_mix (self->plan.seed ^ second << 16 ^ which);
    if (s_only_pushes (self, which))
        return "";
    return !self->calm && chance % 16 < 3 ? lists [chance % 16] : "*";
}

bool
sim_right_change (sim_t *self)
{
    bool changed = false;
    for (uint32_t which = 0; which < SIM_RIGHTS && self->plan.seed % 3 == 0; which++) {
        right_t *right = &self->rights [which];
        const char *serves = s_serves (self, which);
        if (strcmp (right->groups [RIGHT_SERVE], serves) == 0)
            continue;
        sim_story (self, "world", 0, "key %s may serve %s", right->name, serves);
        snprintf (right->groups [RIGHT_SERVE], RIGHT_NAMES_MAX, "%s", serves);
        snprintf (right->groups [RIGHT_MANAGE], RIGHT_NAMES_MAX, "%s", *serves ? "*" : "");
        changed = right->changed = true;
    }
    if (changed)
        core_rights_changed (self->broker.core);
    return changed;
}

void
sim_right_lost (sim_t *self)
{
    const effects_t *effects = &self->broker.effects;
    for (size_t index = 0; index < effects->count; index++) {
        if (effects->replies [index].command != STP_BYE)
            continue;  //  The session is not ended, only loses sight of other keys
        sim_seen (self, RARE_RIGHT_LOST);
        for (uint32_t at = 0; at < SIM_GRANTS; at++) {
            if (self->grants [at].session == effects->replies [index].session)
                self->grants [at] = (sim_grant_t){.token = 0};
        }
    }
    //  Keys without a session have changed, too, but the core's review does not report them
    for (uint32_t which = 0; which < SIM_RIGHTS && !self->broker.core->reviewing; which++)
        self->rights [which].changed = false;
}

right_t *
sim_right_of (sim_t *self, uint32_t link)
{
    if (self->plan.seed % 3 > 0)
        return NULL;
    uint32_t which = link / 2 % SIM_RIGHTS;
    uint64_t second = (uint64_t) (self->now / SECOND_US);
    uint64_t chance = stint_index_mix (self->plan.seed ^ second << 8 ^ which);
    right_t *right = &self->rights [which];
    right->refused = !self->calm && chance % 24 == 0 ? "the key was revoked" : NULL;
    if (right->refused)
        sim_seen (self, RARE_REVOKED);
    return right;
}

//  Returns the number of unfinished tasks of a key.

static uint64_t
s_tasks (const sim_t *self, const right_t *right)
{
    const accounts_t *accounts = &self->broker.core->groups.kinds.accounts;
    uint32_t slot = right ? accounts_find (accounts, stint_bytes_of (right->name)) : 0;
    return accounts->rows.pool [slot].tasks;
}

sim_right_before_t
sim_right_before (const sim_t *self, const right_t *right)
{
    return (sim_right_before_t){right, s_tasks (self, right), self->broker.effects.count};
}

void
sim_right_look (sim_t *self, const sim_right_before_t *before, uint32_t session)
{
    const right_t *right = before->right;
    const effects_t *effects = &self->broker.effects;
    for (size_t at = before->replies; right && right->refused && at < effects->count;
         at++) {
        const reply_t *reply = &effects->replies [at];
        sim_promise (self,
                     reply->session != session || reply->command == STP_ERROR
                         || reply->command == STP_BYE,
                     "S13", "a key that was revoked is answered with %s",
                     stint_wire_name ((stp_command_t) reply->command));
    }
    uint64_t tasks = s_tasks (self, right);
    sim_promise (self,
                 !right || !right->max_tasks || tasks <= before->tasks
                     || tasks <= right->max_tasks,
                 "S12", "a key has %lu tasks, and may have %lu", tasks, right->max_tasks);
}

void
sim_right_retried (sim_t *self, const sim_right_before_t *before, uint64_t id)
{
    const right_t *right = before->right;
    const task_t *task = id ? sim_task (self, id) : NULL;
    const kinds_t *kinds = &self->broker.core->groups.kinds;
    if (!right || !right->max_tasks)
        return;
    uint64_t tasks = s_tasks (self, right);
    bool own = task && right_owns (right, kinds_terms (kinds, task->kind)->by);
    //  Dependents follow a retried task up to twice the quota (PROTOCOL.md, "Quotas")
    bool had_room = !own || before->tasks < right->max_tasks;
    sim_promise (self,
                 tasks <= before->tasks || (had_room && tasks <= 2 * right->max_tasks),
                 "S12", "a retry takes a key from %lu tasks to %lu, and it may have %lu",
                 before->tasks, tasks, right->max_tasks);
}

void
sim_right_ready (sim_t *self, const right_t *right, const sim_message_t *message)
{
    //  A worker loses the tasks of groups that it may no longer serve (PROTOCOL.md,
    //  "Changed rights")
    if (message->command != STP_READY || !right
        || strcmp (right->groups [RIGHT_SERVE], "*") == 0)
        return;
    for (uint32_t index = 0; index < message->item_count; index++) {
        sim_truth_t *truth = sim_truth_of (self, message->items [index].id);
        if (truth)
            truth->adopter = 0;
    }
}

bool
sim_right_put_out (const sim_t *self, const sim_right_before_t *before, uint32_t session)
{
    const effects_t *effects = &self->broker.effects;
    if (effects->count < before->replies + 2)
        return false;
    const reply_t *last = &effects->replies [effects->count - 1];
    return last->command == STP_BYE && last->session == session
           && last [-1].command == STP_ERROR;
}
