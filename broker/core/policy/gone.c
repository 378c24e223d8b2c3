//  gone: deletes ended tasks, and remembers why, for users who miss a result
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/gone.h"

#include "broker/core/apply/apply.h"

#define NO_TASK "no such task: "
#define SETTING(NAME, setting) [GONE_FOR_##NAME] = setting,
#define EVICTED(NAME, setting)                                                             \
    [GONE_FOR_##NAME] =                                                                    \
        NO_TASK "it was evicted before its time, because " setting " was reached",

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
    *cut = (gone_cut_t){now, ended_at > cut->ended_at ? ended_at : cut->ended_at, cause,
                        false};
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
    core->tasks.guess = slot;
    apply_now (core, &RECORD (DROPPED, .id = task->id).head);
}

void
gone_refuse (const core_t *core, uint64_t id, const char *text, effects_t *out)
{
    static const char *const texts [GONE_CAUSES] = {
        [GONE_COLLECTED] = NO_TASK "its result was collected with those of its batch",
        [GONE_DROPPED] = NO_TASK "a client has deleted it, with its result or by a drop",
        [GONE_EXPIRED] = NO_TASK "it has expired after keep_results of its group",
        [GONE_EXPIRED_DEAD] =
            NO_TASK "it was dead, and has expired after keep_dead of its group",
        GONE_LIMITS (EVICTED)};
    //  A key that sees only its own tasks must not tell others from deleted ones
    bool may_know = !(out->asker && out->asker->own) && !tasks_find (&core->tasks, id);
    gone_t cause = may_know ? gone_ring_get (&core->gone, core->next_id, id) : GONE_UNKNOWN;
    effects_refuse (out, STINT_ERROR_NO_TASK, cause ? texts [cause] : text);
}

uint64_t
gone_kept_ms (const core_t *core, int64_t now, uint32_t group, bool dead)
{
    const gone_cut_t *cut = &row_group (core, group)->cuts [dead];
    int64_t kept = groups_retention (&core->groups, group, dead);
    if (cut->at && now - cut->ended_at < kept)
        kept = now - cut->ended_at;
    return kept > 0 ? (uint64_t) kept : 0;
}

bool
gone_is_cut (const core_t *core, int64_t now, uint32_t group, bool dead)
{
    return gone_kept_ms (core, now, group, dead)
           < (uint64_t) groups_retention (&core->groups, group, dead);
}

bool
gone_alerts (const core_t *core, int64_t now, uint32_t group, bool dead)
{
    const groups_t *groups = &core->groups;
    const gone_cut_t *cut = &row_group (core, group)->cuts [dead];
    bool is_set = groups_have_keep_results (groups, group)
                  || (dead && groups_have_keep_dead (groups, group));
    return is_set && !cut->is_outdated && now < cut->at + GONE_ALERT_MS
           && gone_is_cut (core, now, group, dead);
}
