//  task: tasks, their table, and the legal transitions between their states
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/task.h"

#include "common/containers/stint_memory.h"

#define SPAN_BITS 16  //  Bits of a task number within one span
#define SPANS 4096    //  Number of span counters
#define RANGES (TASK_NUMBER_END >> TASK_RANGE_BITS)

//  Legal changes of a task's state: a row for each present state, a bit for each next
//  state. A successful task never changes again; a dead or cancelled one changes when it is
//  retried.

#define S(state) (1u << STINT_##state)

static const unsigned s_may [TASK_STATES] = {
    [0] = S (DELAYED) | S (READY) | S (RUNNING) | S (DONE) | S (DEAD) | S (CANCELLED)
          | S (BLOCKED),
    [STINT_DELAYED] = S (READY) | S (RUNNING) | S (CANCELLED) | S (BLOCKED),
    [STINT_READY] = S (RUNNING) | S (CANCELLED) | S (BLOCKED),
    [STINT_RUNNING] = S (RUNNING) | S (READY) | S (DELAYED) | S (DONE) | S (DEAD)
                      | S (CANCELLED) | S (BLOCKED),
    [STINT_BLOCKED] = S (READY) | S (DELAYED) | S (RUNNING) | S (CANCELLED),
    [STINT_DONE] = 0,
    [STINT_DEAD] = S (READY) | S (BLOCKED),
    [STINT_CANCELLED] = S (READY) | S (BLOCKED),
};

bool
task_may (uint8_t from, uint8_t to)
{
    assert (from < TASK_STATES && to < TASK_STATES);
    return (s_may [from] & 1u << to) != 0;
}

bool
task_ended (uint8_t state)
{
    return state >= STINT_DONE && state <= STINT_CANCELLED;
}

void
tasks_init (tasks_t *self, uint32_t capacity)
{
    *self = (tasks_t){0};
    task_pool_init (&self->tasks, capacity);
    stint_growing_init (&self->index, capacity, 0);
    self->spans = stint_make (SPANS, sizeof *self->spans);
    self->newest = stint_make (RANGES, sizeof *self->newest);
}

void
tasks_clear (tasks_t *self)
{
    task_pool_clear (&self->tasks);
    free (self->delays.slots);
    free (self->dues.slots);
    stint_growing_clear (&self->index);
    free (self->spans);
    free (self->newest);
}

//  Returns the range of a task number. All numbers behind the last range belong to it.

static uint64_t
s_range (uint64_t id)
{
    return id < TASK_NUMBER_END ? id >> TASK_RANGE_BITS : RANGES - 1;
}

static uint32_t *
s_span (const tasks_t *self, uint64_t id)
{
    return &self->spans [(id >> SPAN_BITS) % SPANS];
}

uint32_t
tasks_add (tasks_t *self, uint64_t id)
{
    uint32_t slot = task_pool_add (&self->tasks);
    task_t *pool = self->tasks.pool;
    pool [slot].id = id;
    task_index_put (&self->index, pool, slot);
    task_index_expect (&self->index, id + 16);
    ++*s_span (self, id);
    uint64_t *newest = &self->newest [s_range (id)];
    *newest = id > *newest ? id : *newest;
    return slot;
}

void
tasks_settle (tasks_t *self)
{
    task_index_settle (&self->index, self->tasks.pool);
}

void
tasks_remove (tasks_t *self, uint32_t slot)
{
    assert (!task_list_linked (self->tasks.pool, slot));
    assert (!task_members_linked (self->tasks.pool, slot));
    task_index_drop (&self->index, self->tasks.pool, slot);
    --*s_span (self, self->tasks.pool [slot].id);
    task_pool_remove (&self->tasks, slot);
}

void
tasks_expect_end (const tasks_t *self, uint32_t slot)
{
    const task_t *pool = self->tasks.pool;
    uint32_t later = pool [pool [slot].member.next].member.next;
    const task_t *last = &pool [pool [later].member.next];
    __builtin_prefetch (last, 1);
    __builtin_prefetch ((const char *) last + 64, 1);
    task_index_expect (&self->index, pool [later].id);
}

uint32_t
tasks_find_far (const tasks_t *self, uint64_t id)
{
    return task_index_find (&self->index, self->tasks.pool, id);
}

//  Skips the numbers behind the last task of each range, which are too many to look at.

static uint64_t
s_skip_ranges (const tasks_t *self, uint64_t id, uint64_t end)
{
    while (id < end && id > self->newest [s_range (id)]) {
        uint64_t next = s_range (id) + 1;
        id = next < RANGES ? next << TASK_RANGE_BITS : end;
    }
    return id;
}

uint64_t
tasks_skip (const tasks_t *self, uint64_t id, uint64_t end)
{
    id = s_skip_ranges (self, id, end);
    for (int count = 0; id < end && *s_span (self, id) == 0; count++) {
        if (count == SPANS)
            return end;
        id = ((id >> SPAN_BITS) + 1) << SPAN_BITS;
    }
    return id < end ? id : end;
}
