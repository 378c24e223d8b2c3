//  memory_budget: keeps the broker within its memory budget
//  SPDX-License-Identifier: MPL-2.0
//
//  The tables may use three quarters of the budget, less MEMORY_BASE for the program. The
//  rest is for buffers, connections and work that was accepted already. The cache of the
//  journal gets what the tables leave. The use is the footprint of the tables
//  (footprint.h), or more if the process is larger than this plan allows: then many or slow
//  connections, or gaps in the tables, take the difference. As the use rises:
//
//      MEMORY_NEAR      the query `status` reports it, which raises an alert
//      MEMORY_EVICTS    ended tasks are evicted (room.h)
//      tables_max       pushes are refused
//      an eighth more   other requests that add something are refused, by memory_for_t
//      a quarter more   a store is not opened; no broker writes such a store
//
//  Results, cancellations, deletions and queries are never refused.

#ifndef BROKER_MEMORY_BUDGET_H
#define BROKER_MEMORY_BUDGET_H

#include "broker/core/state/ranking.h"
#include "broker/core/state/state_limits.h"

#define MEMORY_BASE ((uint64_t) 16 << 20)   //  Memory of an idle broker, with a margin
#define MEMORY_LEAST ((uint64_t) 32 << 20)  //  Smallest budget
#define MEMORY_REVIEW_MS 4000               //  Time between two searches for unused memory

//  The fault of core_replay for a store that is too large.
#define MEMORY_FAULT "it needs more memory than limits/memory_budget allows"

typedef enum {
    MEMORY_AMPLE,
    MEMORY_NEAR,
    MEMORY_EVICTS
} memory_level_t;

//  What a request needs memory for. Only the end of tasks makes room, so the closer a
//  request brings a task to its end, the later it is refused.

typedef enum {
    MEMORY_FOR_PUSH,        //  New tasks
    MEMORY_FOR_FIRST_STEP,  //  The first step of a task, or a message
    MEMORY_FOR_NEXT_STEP,   //  A further step, or children
    MEMORY_FOR_REST         //  The result of a step; a lease, lock, batch or schedule
} memory_for_t;

//  Sets a budget in bytes, and the limits that follow from it. The limit of keys follows
//  only if it is 0.
void memory_budget_set (state_limits_t *limits, uint64_t budget);

//  Returns the budget under which tables of `bytes` bytes raise no alert.
uint64_t memory_budget_for (uint64_t bytes);

//  Tells the core how many bytes the process has in memory; 0: not measured now. Adjusts
//  the cache, and returns unused memory to the system. Call it in each turn, also on a
//  standby. Returns true when it should be called again soon.
bool memory_budget_tell (core_t *core, int64_t now, uint64_t resident);

//  Return the use in bytes, and how high it is.
uint64_t memory_budget_used (const core_t *core);
memory_level_t memory_budget_level (const core_t *core);

//  Returns true when ended tasks should be evicted.
bool memory_budget_evicts (const core_t *core);

//  Returns what takes the memory: tasks, or without a store their bytes.
ranking_by_t memory_budget_ranks_by (const core_t *core);

//  Returns true if a table whose old entries can be evicted, and that takes `bytes` bytes,
//  has more than its share of the budget.
bool memory_budget_is_crowded (const core_t *core, uint64_t bytes);

//  Returns true if a request may add something. memory_budget_has_tasks does so for
//  `count` tasks with `bytes` bytes of payloads.
bool memory_budget_has (const core_t *core, memory_for_t purpose);
bool memory_budget_has_tasks (const core_t *core, memory_for_t purpose, uint64_t count,
                              uint64_t bytes);

//  Returns true if a request may add a large row, such as a lock or a schedule.
bool memory_budget_has_row (const core_t *core, size_t size);

//  Returns how many bytes task records may take in memory, which they do without a store.
uint64_t memory_budget_for_records (const core_t *core);

//  Returns the most tasks that the broker can hold.
uint64_t memory_budget_tasks (const state_limits_t *limits);

//  Returns how many preferred words the broker distinguishes.
uint32_t memory_budget_words (const state_limits_t *limits);

//  Returns true if the tables are too large to continue a replay.
bool memory_budget_is_exceeded (const core_t *core);

#endif
