//  need_limits: limits the different needs of each group, and of all groups
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/need_limits.h"

#include "common/proto/stint_cause.h"

//  The different needs of a request.

typedef struct {
    core_t *core;      //  The core
    uint32_t group;    //  Slot of the group; 0: a new one
    uint32_t max;      //  Most different needs of a group
    uint32_t count;    //  Entries in `hashes`; counting stops above `max`
    uint32_t added;    //  Of these, needs that no unfinished task has
    uint32_t unknown;  //  Of the added ones, needs that are not dormant either
    uint64_t hashes [NEEDS_GROUP_MAX + 1];  //  Hash of each need
} s_request_t;

//  Leaves `hashes` uninitialized, because most requests have no needs.

static void
s_begin (s_request_t *self, core_t *core, uint32_t group)
{
    self->core = core;
    self->group = group;
    self->max = core->limits.needs ? core->limits.needs : NEEDS_GROUP_MAX;
    self->count = self->added = self->unknown = 0;
    assert (self->max <= NEEDS_GROUP_MAX);
}

static void
s_add (s_request_t *self, stint_bytes_t text)
{
    if (text.size == 0 || self->count > self->max)
        return;
    const needs_t *needs = &self->core->groups.needs;
    uint64_t hash = needs_hash (needs, self->group, text);
    for (uint32_t index = 0; index < self->count; index++) {
        if (self->hashes [index] == hash)
            return;
    }
    self->hashes [self->count++] = hash;
    if (needs->rows.pool [need_pool_find (&needs->rows, hash)].uses > 0)
        return;
    self->added++;
    self->unknown += !dormant_pool_find (&needs->dormant, hash);
}

//  Notes a limit in the group, for alerts, and returns its refusal.

static refusal_t
s_note_limit (const s_request_t *self, int64_t now, stint_cause_t cause)
{
    if (self->group)
        row_group (self->core, self->group)->full =
            (group_full_t){now, stint_cause_name (cause)};
    bool old = cause == STINT_CAUSE_CLUSTER_NEEDS;
    return (refusal_t){old ? STINT_ERROR_OLD_CLUSTER : STINT_ERROR_MANY_NEEDS,
                       stint_cause_words (cause)};
}

static refusal_t
s_check (const s_request_t *self, int64_t now)
{
    const core_t *core = self->core;
    const needs_t *needs = &core->groups.needs;
    if (self->added == 0)
        return REFUSAL_NONE;
    if (needs_count_group (needs, self->group) + self->added > self->max)
        return s_note_limit (self, now, STINT_CAUSE_GROUP_NEEDS);
    if (needs_count (needs) + self->added > NEEDS_MAX)
        return s_note_limit (self, now, STINT_CAUSE_BROKER_NEEDS);
    if (self->unknown > 0 && !core_may_write (core, RECORD_MANY_NEEDS)
        && needs_count_with_dormant (needs) + self->unknown > self->max)
        return s_note_limit (self, now, STINT_CAUSE_CLUSTER_NEEDS);
    return REFUSAL_NONE;
}

bool
need_limits_refuse (core_t *core, int64_t now, uint32_t group, const record_pushed_t *push,
                    effects_t *out)
{
    s_request_t request;
    s_begin (&request, core, group);
    s_add (&request, push->terms.needs);
    for (uint32_t index = 0; push->tasks && index < push->item_count; index++) {
        if (push->tasks [index].own)
            s_add (&request, push->tasks [index].terms.needs);
    }
    refusal_t error = s_check (&request, now);
    if (!error.cause)
        return false;
    if (request.count > request.max)
        effects_refuse (out, error.cause, error.text);
    else
        effects_full (out, error);
    return true;
}

refusal_t
need_limits_check (core_t *core, int64_t now, uint32_t group, stint_bytes_t text)
{
    s_request_t request;
    s_begin (&request, core, group);
    s_add (&request, text);
    return s_check (&request, now);
}

refusal_t
need_limits_check_retry (core_t *core, int64_t now, const task_t *task)
{
    return need_limits_check (core, now, task->group,
                              kinds_terms (&core->groups.kinds, task->kind)->needs);
}
