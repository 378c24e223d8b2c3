//  recover: restores the core from the blocks of a store
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/recover.h"

#include "broker/core/journal/record_members.h"
#include "broker/core/policy/jump.h"
#include "broker/core/policy/memory_budget.h"
#include "broker/core/policy/memory_forecast.h"
#include "broker/core/policy/own_clock.h"
#include "broker/store/store_touch.h"
#include "common/os/stint_log.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#define S_MANY 100000                //  Tasks from which on memory is provided ahead
#define S_AHEAD ((size_t) 64 << 20)  //  Most bytes that are provided ahead
#define S_AHEAD_EACH 16             //  Bytes that are provided ahead for each existing task
#define S_PIECE ((size_t) 2 << 20)  //  Bytes that are provided at once: a large page
#define S_PIECES(address) (((address) + S_PIECE - 1) & ~(S_PIECE - 1))
#define LIVES_MAX (UINT64_C (1) << 23)  //  Most openings of a store since its last block
#define JUMP_WAIT_MS 10000              //  Longest wait for the wall clock

typedef struct {
    core_t *core;                //  The core to be restored
    const char *fault;           //  Error in a block
    uint64_t block;              //  Number of that block, or of the last one read
    uint64_t last;               //  Number of the engine's last block
    uint64_t epoch;              //  Epoch of the last block read
    bool torn;                   //  The damaged block is the last one and may be incomplete
    touch_t *touch;              //  Provides memory for the next tasks; null: there are few
    uintptr_t provided;          //  End of this memory
    memory_forecast_t forecast;  //  Memory of a store that is too large; else all zeros
} s_recovery_t;

//  Has memory provided for the next tasks, if there are many: clearing it takes as long as
//  applying the records.

static void
s_provide (s_recovery_t *self)
{
    uint64_t tasks = core_count_tasks (self->core);
    if (tasks < S_MANY)
        return;
    size_t ahead = tasks * S_AHEAD_EACH < S_AHEAD ? tasks * S_AHEAD_EACH : S_AHEAD;
    stint_bytes_t next = core_next_tasks (self->core, ahead);
    if (!self->touch)
        self->touch = touch_new ();
    if (self->provided < (uintptr_t) next.data)
        self->provided = S_PIECES ((uintptr_t) next.data);
    for (; self->provided + S_PIECE <= (uintptr_t) next.data + next.size;
         self->provided += S_PIECE)
        touch_write (self->touch,
                     (stint_bytes_t){(const uint8_t *) self->provided, S_PIECE});
}

//  Returns the provided memory that was not used to the system.

static void
s_return_rest (s_recovery_t *self)
{
    touch_destroy (&self->touch);
    uintptr_t rest = S_PIECES ((uintptr_t) core_next_tasks (self->core, 0).data);
    if (self->provided > rest)
        madvise ((void *) rest, self->provided - rest, MADV_DONTNEED);
}

static bool
s_on_block (uint64_t number, stint_bytes_t block, void *argument)
{
    s_recovery_t *self = argument;
    if (self->forecast.bytes > 0) {
        memory_forecast_add (&self->forecast, block);
        return true;
    }
    if (self->fault) {
        self->torn = false;
        return false;
    }
    s_provide (self);
    self->fault = core_replay (self->core, number, block);
    self->block = number;
    if (self->fault && strcmp (self->fault, MEMORY_FAULT) == 0) {
        self->forecast = memory_forecast_begin (self->core);
        memory_forecast_add (&self->forecast, block);
    }
    journal_header_t header;
    self->torn = self->fault && journal_check (block, &header);
    if (!self->fault && number == self->last && !journal_check (block, &header))
        self->epoch = header.epoch - record_none_of_broker (block);
    return true;
}

static int
s_broken (const char *directory, uint64_t block, const char *fault, char *error,
          size_t error_size)
{
    const char *advice = strcmp (fault, CORE_TOO_NEW) == 0
                             ? "run that version or a later one"
                         : strstr (fault, "limits/")
                             ? "raise that limit"
                             : "data.mdb is damaged, so restore a backup: see stint backup";
    snprintf (error, error_size, "store %s, block %llu: %s; nothing was changed; %s",
              directory, (unsigned long long) block, fault, advice);
    return STINT_PROGRAM_CONFIG;
}

static int
s_too_large (const s_recovery_t *self, const char *directory, char *error,
             size_t error_size)
{
    stint_words_t words = {.size = 0};
    memory_forecast_advise (&self->forecast, &words);
    snprintf (error, error_size,
              "store %s does not fit into memory; nothing was changed; %s", directory,
              words.text);
    return STINT_PROGRAM_CONFIG;
}

//  Compares the engine's metadata with the last block. The epoch, and the mark up to which
//  blocks are trimmed, are stored outside of the blocks, so no checksum protects them. The
//  last block is never trimmed.

static const char *
s_compare (const s_recovery_t *self, uint64_t epoch)
{
    if (self->block != self->last)
        return "it is the last block, but is marked as obsolete";
    if (epoch <= self->epoch || epoch - self->epoch > LIVES_MAX)
        return "the store and this block disagree about the number of restarts";
    return NULL;
}

int
recover_core (core_t *core, const store_engine_t *engine, store_t *store,
              const char *directory, stint_clock_t *clock, char *error, size_t error_size)
{
    s_recovery_t recovery = {.core = core, .last = engine->durable (store)};
    int rc = engine->replay (store, s_on_block, &recovery, error, error_size);
    s_return_rest (&recovery);
    if (rc < 0)
        return STINT_PROGRAM_FILE;
    if (recovery.forecast.bytes > 0)
        return s_too_large (&recovery, directory, error, error_size);
    if (recovery.fault && (!recovery.torn || engine->whole))
        return s_broken (directory, recovery.block, recovery.fault, error, error_size);
    if (recovery.fault) {
        engine->cut (store, recovery.block - 1);
        stint_log (STINT_LOG_WARNING, "store.tail_cut",
                   stint_field_number ("block", recovery.block),
                   stint_field_text ("fault", recovery.fault));
    }
    const char *fault =
        recovery.fault ? NULL : s_compare (&recovery, engine->epoch (store));
    if (fault)
        return s_broken (directory, recovery.last, fault, error, error_size);
    stint_clocks_t clocks = stint_clock_begin (clock);
    int64_t now = own_clock_resume (core, &clocks, engine->time ? engine->time (store) : 0);
    clock->offset = now - clocks.up;
    fault = core_recovered (core, now, engine->epoch (store));
    if (fault)
        return s_broken (directory, recovery.block, fault, error, error_size);
    own_clock_tell (core, now, &clocks);
    //  Return the memory of tasks that the replay has created and deleted again
    while (memory_budget_tell (core, now, 0))
        continue;
    return 0;
}

int64_t
recover_await_jump (const core_t *core, const stint_clock_t *clock, int64_t *wall)
{
    stint_clocks_t clocks;
    stint_clock_read (clock, &clocks);
    int64_t left = jump_earliest (core) - clocks.wall;
    if (left > 0 && left <= JUMP_WAIT_MS)
        poll (NULL, 0, (int) left);
    int64_t now = stint_clock_read (clock, &clocks);
    *wall = clocks.wall;
    return now;
}
