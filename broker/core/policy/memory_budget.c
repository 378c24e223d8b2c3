//  memory_budget: keeps the broker within its memory budget
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/memory_budget.h"

#include "broker/core/state/footprint.h"

#define PUSHED_BYTES 768  //  Bytes of a task with all three keys and a kind of its own
#define STEP_SHARE 24     //  Part of tables_max between two memory_for_t: 1/24
#define CACHE_SHARE 24    //  Part of tables_max that the cache has beyond it: 1/24
#define CACHE_STEPS 256   //  Steps in which the cache shrinks
#define PASTS_SHARE 12    //  Part of tables_max for failed attempts: 1/12
#define OLD_SHARE 8       //  Part of tables_max for old batches, and for producers: 1/8
#define WORDS_SHARE 16    //  Part of tables_max for preferred words: 1/16
#define RECORDS_SHARE 16  //  Part of tables_max for task records without a store: 1/16
#define RECORDS_MAX ((uint64_t) 64 << 20)  //  Most bytes of these
#define PATIENCE 3  //  Reviews after which the size of the process causes evictions

static uint64_t
s_above (uint64_t value, uint64_t least)
{
    return value > least ? value - least : 0;
}

static uint64_t
s_min (uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

void
memory_budget_set (state_limits_t *limits, uint64_t budget)
{
    assert (budget >= MEMORY_LEAST);
    uint64_t tables = budget / 4 * 3 - MEMORY_BASE;
    uint64_t keys = s_min (tables / RESERVED_KEY_BYTES, STINT_INDEX_SLOT);
    limits->budget = budget;
    limits->tables_max = tables;
    limits->pasts =
        (uint32_t) s_min (limits->pasts, tables / PASTS_SHARE / sizeof (task_past_row_t));
    limits->keys = limits->keys ? limits->keys : (uint32_t) keys;
}

//  Returns the room that evictions keep free below a limit, which suffices for any push.

static uint64_t
s_margin (uint64_t tables_max)
{
    uint64_t push = (uint64_t) STINT_LIST_MAX * PUSHED_BYTES;
    return s_min (tables_max / 32 > push ? tables_max / 32 : push, tables_max / 2);
}

static uint64_t
s_evicts_at (uint64_t tables_max)
{
    return tables_max - s_margin (tables_max);
}

static uint64_t
s_near_at (uint64_t tables_max)
{
    return s_evicts_at (tables_max) / 8 * 7;
}

uint64_t
memory_budget_for (uint64_t bytes)
{
    uint64_t budget = MEMORY_LEAST;
    while (s_near_at (budget / 4 * 3 - MEMORY_BASE) < bytes)
        budget += budget >> 30 >= 16 ? (uint64_t) 1 << 30 : MEMORY_BASE;
    return budget;
}

//  ---------------------------------------------------------------------------------
//  The use

//  Returns true if there is no store, so that the journal in memory is no cache.

static bool
s_is_ephemeral (const core_t *core)
{
    return core->limits.memory_max == UINT64_MAX;
}

//  Returns the bytes that only deletions can free.

static uint64_t
s_needed (const core_t *core)
{
    return footprint_of (core)
           + (s_is_ephemeral (core) ? journal_totals (core->journal).live : 0);
}

uint64_t
memory_budget_used (const core_t *core)
{
    uint64_t needed = s_needed (core);
    return needed > core->memory.measured ? needed : core->memory.measured;
}

memory_level_t
memory_budget_level (const core_t *core)
{
    uint64_t used = memory_budget_used (core), most = core->limits.tables_max;
    if (most == 0 || used < s_near_at (most))
        return MEMORY_AMPLE;
    return used < s_evicts_at (most) - most / CACHE_STEPS ? MEMORY_NEAR : MEMORY_EVICTS;
}

bool
memory_budget_evicts (const core_t *core)
{
    uint64_t most = core->limits.tables_max;
    return most > 0 && s_needed (core) > s_above (s_evicts_at (most), core->memory.surplus);
}

ranking_by_t
memory_budget_ranks_by (const core_t *core)
{
    return s_is_ephemeral (core) ? RANKING_BYTES : RANKING_TASKS;
}

uint64_t
memory_budget_for_records (const core_t *core)
{
    uint64_t most = core->limits.tables_max;
    if (!s_is_ephemeral (core) || most == 0)
        return UINT64_MAX;
    return memory_budget_level (core) == MEMORY_AMPLE
               ? s_min (most / RECORDS_SHARE, RECORDS_MAX)
               : 0;
}

uint64_t
memory_budget_tasks (const state_limits_t *limits)
{
    uint64_t fit = limits->tables_max / FOOTPRINT_TASK;
    return fit > 0 && fit < limits->tasks ? fit : limits->tasks;
}

uint32_t
memory_budget_words (const state_limits_t *limits)
{
    uint64_t words = limits->tables_max / WORDS_SHARE / sizeof (prefer_word_t);
    return (uint32_t) (limits->budget ? s_min (words, PREFER_WORDS_MAX) : PREFER_WORDS_MAX);
}

bool
memory_budget_is_crowded (const core_t *core, uint64_t bytes)
{
    return core->limits.tables_max > 0 && bytes > core->limits.tables_max / OLD_SHARE;
}

bool
memory_budget_has_tasks (const core_t *core, memory_for_t purpose, uint64_t count,
                         uint64_t bytes)
{
    uint64_t most = core->limits.tables_max;
    uint64_t more = count * PUSHED_BYTES + (s_is_ephemeral (core) ? bytes : 0);
    return most == 0
           || memory_budget_used (core) + s_min (more, s_margin (most))
                  <= most + purpose * (most / STEP_SHARE);
}

bool
memory_budget_has (const core_t *core, memory_for_t purpose)
{
    return memory_budget_has_tasks (core, purpose, 0, 0);
}

bool
memory_budget_has_row (const core_t *core, size_t size)
{
    return memory_budget_has_tasks (core, MEMORY_FOR_REST, size / PUSHED_BYTES, 0);
}

//  Tasks that become ready fill the table of preferences, and no request can be refused
//  for that. So it does not count here, and its words have a share of their own.

bool
memory_budget_is_exceeded (const core_t *core)
{
    uint64_t most = core->limits.tables_max;
    return most > 0 && footprint_durable (core) > most + most / 4;
}

//  ---------------------------------------------------------------------------------
//  Each turn

//  A process that stays too large although its tables are not, and
//  not only for the moment in which a slow peer is disconnected, evicts as many bytes as it
//  has too much. The next review sees whether that has helped.

static void
s_judge_size (core_t *core)
{
    memory_use_t *use = &core->memory;
    uint64_t evicts_at = s_evicts_at (core->limits.tables_max);
    uint64_t excess = core->limits.tables_max ? s_above (use->measured, evicts_at) : 0;
    use->excesses = excess > 0 ? use->excesses + 1 : 0;
    use->surplus =
        use->excesses > PATIENCE ? s_above (evicts_at, s_needed (core)) + excess : 0;
}

static void
s_fit_cache (core_t *core)
{
    uint64_t most = core->limits.tables_max;
    uint64_t room = s_above (most + most / CACHE_SHARE, memory_budget_used (core));
    room = s_min (room - room % (most / CACHE_STEPS + 1), core->limits.memory_max);
    if (room != core->memory.cache)
        journal_set_memory (core->journal, room);
    core->memory.cache = room;
}

//  The process may have seven eighths of the budget when the tables are at their limit. The
//  last eighth is for the kernel, which needs buffers for the disk and for sockets.

bool
memory_budget_tell (core_t *core, int64_t now, uint64_t resident)
{
    memory_use_t *use = &core->memory;
    uint64_t cache = s_is_ephemeral (core) ? 0 : journal_totals (core->journal).memory;
    if (resident > 0)
        use->measured = s_above (resident, cache + MEMORY_BASE + core->limits.budget / 8);
    bool due = now < use->reviewed_at || now >= use->reviewed_at + MEMORY_REVIEW_MS;
    //  The peak of a recovery will not come again
    bool urgent = use->reviewed_at == 0
                  || (resident > 0 && core->limits.tables_max > 0
                      && use->measured > s_near_at (core->limits.tables_max));
    if (due || (urgent && !use->trimming)) {
        footprint_review (core, urgent);
        use->trimming = true;
    }
    if (due) {
        use->reviewed_at = now;
        s_judge_size (core);
    }
    if (core->limits.tables_max > 0 && !s_is_ephemeral (core))
        s_fit_cache (core);
    use->trimming = use->trimming && footprint_trim (core);
    return use->trimming;
}
