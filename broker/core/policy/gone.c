//  gone: deletes ended tasks, and remembers why, for users who miss a result
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/gone.h"

#include "broker/core/apply/apply.h"

#define SETTING(NAME, setting) [GONE_FOR_##NAME] = setting,

const char *
gone_setting (gone_t cause)
{
    static const char *const settings [GONE_CAUSES] = {GONE_LIMITS (SETTING)};
    return gone_is_eviction (cause) ? settings [cause] : "";
}

static void
s_note_eviction (core_t *core, int64_t now, const task_t *task, gone_t cause)
{
    group_t *group = row_group (core, task->group);
    bool is_surplus = cause == GONE_FOR_MAX_DEAD;
    group->forgotten += is_surplus;
    core->totals.forgotten += is_surplus;
    group->evicted += !is_surplus;
    core->totals.evicted += !is_surplus;
    if (core_kept_until (core, task) <= now)
        return;
    gone_cut_t *cut = &group->cuts [task->state == STINT_DEAD];
    int64_t ended_at = core_ended_at (core, task);
    *cut = (gone_cut_t){now, ended_at > cut->ended_at ? ended_at : cut->ended_at, cause};
}

static void
s_count (gone_counts_t *counts, gone_t cause)
{
    if (gone_is_eviction (cause)) {
        counts->evicted++;
        counts->limit = cause;
    }
    else if (cause == GONE_DROPPED)
        counts->dropped++;
    else
        counts->expired++;
}

void
gone_delete (core_t *core, int64_t now, uint32_t slot, gone_t cause)
{
    const task_t *task = row_task (core, slot);
    if (gone_is_eviction (cause))
        s_note_eviction (core, now, task, cause);
    if (task->batch)
        s_count (&row_batch (core, task->batch)->gone, cause);
    gone_ring_put (&core->gone, core->next_id, task->id, cause);
    apply_now (core, &RECORD (DROPPED, .id = task->id).head);
}
