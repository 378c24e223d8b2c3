//  jump: lets the numbers of a store jump above all that copies of it have given out
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/jump.h"

#include "broker/core/apply/apply.h"

#define WALL_END ((int64_t) 1 << 42)  //  The clock has no numbers from this time on
#define ID_SHIFT 11                   //  A millisecond owns 2^11 numbers of tasks
#define FENCE_SHIFT 21                //  A millisecond owns 2^21 fences
#define START_SHIFT 24                //  A start skips 2^24 fences
#define RUN_SHIFT 16                  //  A running broker gets 2^16 fences a millisecond
#define ID_SKIP ((uint64_t) 1 << 43)  //  Numbers that are skipped without the clock
#define FENCE_END ((uint64_t) 1 << 63)

int64_t
jump_earliest (const core_t *core)
{
    uint64_t batch = core->batches.next_id;
    uint64_t ids = (core->next_id > batch ? core->next_id : batch) >> ID_SHIFT;
    uint64_t fences = core_fence (core, core->attempts) >> FENCE_SHIFT;
    return (int64_t) (ids > fences ? ids : fences) + 1;
}

//  Returns where a number jumps to from `used`: to `by_clock` if that is far enough. Until
//  their first jump, copies of a store are not known to stay behind the clock. Without the
//  clock, a jump takes at most an eighth of what is left below `end`; a clock that is wrong
//  but runs still separates the jumps of two copies.

static uint64_t
s_target (const core_t *core, uint64_t used, uint64_t by_clock, uint64_t skip, uint64_t end)
{
    uint64_t left = used < end ? end - used : 0;
    skip = left / 16 < skip ? left / 16 + 1 : skip;
    bool ahead = by_clock > used + (core->jump.fence ? 0 : skip);
    return ahead ? by_clock : used + skip + by_clock % skip;
}

static void
s_write (core_t *core, const jump_t *jump, uint64_t first_id)
{
    record_jump_t record = RECORD (JUMP, .fence = jump->fence, .first_id = first_id);
    record.epoch = jump->epoch;
    record.at = jump->at;
    apply_now (core, &record.head);
}

void
jump_numbers (core_t *core, int64_t now, int64_t wall)
{
    uint64_t first_id = life_first_id (core);
    uint64_t time = wall > 0 && wall < WALL_END ? (uint64_t) wall : 0;
    uint64_t fence = core_fence (core, core->attempts);
    //  The random part makes it unlikely to hit a task of a copy that is ahead of the clock
    uint64_t id = time << ID_SHIFT | stint_index_mix (core->chance) >> (64 - ID_SHIFT);
    uint64_t *batch = &core->batches.next_id;
    core->next_id = s_target (core, core->next_id, id, ID_SKIP, TASK_NUMBER_END);
    *batch = s_target (core, *batch, id, ID_SKIP, TASK_NUMBER_END);
    core->fence_base = s_target (core, fence, time << FENCE_SHIFT, CORE_JUMP_MIN,
                                 fence < FENCE_END ? FENCE_END : UINT64_MAX);
    core->attempts = 0;
    //  The skipped ids must not inherit the causes of earlier ones
    gone_ring_clear (&core->gone);
    gone_ring_init (&core->gone, core->gone.ids);
    core->doubted_id = core->next_id;
    journal_mark (core->journal, now, core->next_id, *batch);
    s_write (core, &(jump_t){.fence = core->fence_base, .epoch = core->epoch, .at = now},
             first_id);
}

uint64_t
jump_fence_base (const core_t *core)
{
    const jump_t *jump = &core->jump;
    if (!jump->fence)
        return core->epoch << CORE_EPOCH_SHIFT;
    uint64_t starts = core->epoch - jump->epoch;
    int64_t ran_ms = core->replayed_until > jump->at ? core->replayed_until - jump->at : 0;
    return jump->fence + (starts << START_SHIFT) + ((uint64_t) ran_ms << RUN_SHIFT);
}

void
jump_keep (core_t *core, uint64_t number)
{
    if (core->jump.kept.block && core->jump.kept.block <= number)
        s_write (core, &core->jump, core->life.first_id);
}
