//  state: timed leases, and the takes that wait for tasks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/leases/state.h"

#include "broker/core/journal/word.h"
#include "broker/core/state/group_lanes.h"

void
leases_init (leases_t *self, uint32_t tasks, uint32_t sessions, uint64_t salt)
{
    *self = (leases_t){.salt = salt};
    timed_pool_init (&self->timed, tasks, 0);
    stint_growing_init (&self->tickets, tasks, salt);
    take_pool_init (&self->takes, sessions * LEASES_TAKES, salt);
    self->of_session = stint_make ((size_t) sessions + 1, sizeof *self->of_session);
}

void
leases_clear (leases_t *self)
{
    timed_pool_clear (&self->timed);
    stint_growing_clear (&self->tickets);
    take_pool_clear (&self->takes);
    free (self->timed_untils.slots);
    free (self->take_untils.slots);
    free (self->of_session);
}

//  ---------------------------------------------------------------------------------
//  Timed leases

const timed_t *
leases_find (const leases_t *self, uint64_t id)
{
    uint32_t slot = timed_pool_find (&self->timed, id);
    return slot ? &self->timed.pool [slot] : NULL;
}

uint64_t
leases_find_ticket (const leases_t *self, uint64_t ticket)
{
    const timed_t *pool = self->timed.pool;
    return ticket ? pool [timed_tickets_find (&self->tickets, pool, ticket)].id : 0;
}

void
leases_put (leases_t *self, const record_lease_t *record)
{
    timed_t *pool = self->timed.pool;
    uint32_t slot = timed_pool_find (&self->timed, record->id);
    if (slot)
        timed_untils_remove (&self->timed_untils, pool, slot);
    else
        slot = timed_pool_add (&self->timed, record->id);
    if (record->ticket && !pool [slot].ticket
        && !leases_find_ticket (self, record->ticket)) {
        pool [slot].ticket = record->ticket;
        timed_tickets_put (&self->tickets, pool, slot);
    }
    pool [slot].until = record->until;
    pool [slot].lease_ms = record->lease_ms;
    pool [slot].flags = record->flags & LEASE_DURABLE;
    word_copy (pool [slot].name, sizeof pool [slot].name, record->name);
    timed_untils_push (&self->timed_untils, pool, slot);
}

void
leases_remove (leases_t *self, uint64_t id)
{
    uint32_t slot = timed_pool_find (&self->timed, id);
    assert (slot);
    if (self->timed.pool [slot].ticket)
        timed_tickets_drop (&self->tickets, self->timed.pool, slot);
    timed_untils_remove (&self->timed_untils, self->timed.pool, slot);
    timed_pool_remove (&self->timed, slot);
}

void
leases_describe (const leases_t *self, const task_t *task, record_lease_t *record)
{
    const timed_t *lease = leases_find (self, task->id);
    *record = RECORD (LEASE, .id = task->id, .fence = task->fence);
    if (!lease)
        return;
    record->at = task->until;
    record->until = lease->until;
    record->lease_ms = lease->lease_ms;
    record->flags = lease->flags;
    record->ticket = lease->ticket;
    record->name = stint_bytes_of (lease->name);
}

//  ---------------------------------------------------------------------------------
//  Takes

static uint64_t
s_key (const leases_t *self, uint32_t session, uint64_t request)
{
    return stint_index_mix (stint_index_mix (self->salt ^ session) ^ request) | 1;
}

uint32_t
takes_find (const leases_t *self, uint32_t session, uint64_t request)
{
    return take_pool_find (&self->takes, s_key (self, session, request));
}

void
takes_add (leases_t *self, groups_t *groups, const take_t *take)
{
    take_t *pool = self->takes.pool;
    group_t *group = &groups->groups.pool [take->group];
    uint64_t key = s_key (self, take->session, take->request);
    uint32_t slot = take_pool_add (&self->takes, key);
    pool [slot] = *take;
    pool [slot].key = key;
    take_untils_push (&self->take_untils, pool, slot);
    take_list_append (&self->of_session [take->session], pool, slot);
    take_line_append (&group->takes, pool, slot);
    group->asked += take->count;
    groups_update (groups, take->group);
}

static void
s_leave_line (leases_t *self, groups_t *groups, uint32_t slot)
{
    take_t *take = &self->takes.pool [slot];
    group_t *group = &groups->groups.pool [take->group];
    if (!take->group)
        return;
    take_line_remove (&group->takes, self->takes.pool, slot);
    group->asked -= take->count;
    groups_update (groups, take->group);
    take->group = 0;
}

void
takes_withdraw (leases_t *self, groups_t *groups, uint32_t slot)
{
    s_leave_line (self, groups, slot);
    take_untils_remove (&self->take_untils, self->takes.pool, slot);
    self->takes.pool [slot].until = 0;
    take_untils_push (&self->take_untils, self->takes.pool, slot);
}

void
takes_remove (leases_t *self, groups_t *groups, uint32_t slot)
{
    take_t *pool = self->takes.pool;
    s_leave_line (self, groups, slot);
    take_untils_remove (&self->take_untils, pool, slot);
    take_list_remove (&self->of_session [pool [slot].session], pool, slot);
    take_pool_remove (&self->takes, slot);
}

void
takes_leave (leases_t *self, groups_t *groups, uint32_t session)
{
    while (self->of_session [session].head)
        takes_remove (self, groups, self->of_session [session].head);
}

void
takes_lose_group (leases_t *self, groups_t *groups, uint32_t group)
{
    const take_line_t *line = &groups->groups.pool [group].takes;
    while (line->head)
        takes_withdraw (self, groups, line->head);
}
