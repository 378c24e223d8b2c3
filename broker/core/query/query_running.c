//  query_running: finds the task of each group that has run longest
//  SPDX-License-Identifier: MPL-2.0
//
//  A worker holds its tasks in the order of their starts, so the search needs only the
//  first tasks of each worker, and a start costs nothing. A group keeps the task that was
//  found, because that task remains the longest one as long as its attempt runs.

#include "broker/core/query/query_inside.h"

#include "broker/core/policy/scope.h"
#include "broker/core/query/fields_status.h"

#define LOOKS_FOR_GROUP 16  //  Tasks of a worker that are compared, for each of its groups

//  Returns the task that a group has kept, or null when its attempt has ended.

static const task_t *
s_kept (const core_t *core, const group_t *group)
{
    const task_t *task = row_task (core, group->longest);
    bool runs = task->id && task->state == STINT_RUNNING && task->holder;
    return runs && task->fence == group->longest_fence ? task : NULL;
}

static void
s_search_worker (core_t *core, const session_t *session)
{
    uint32_t looks = session->groups * LOOKS_FOR_GROUP;
    for (uint32_t slot = session->held.head; slot && looks > 0; looks--) {
        const task_t *task = row_task (core, slot);
        group_t *group = row_group (core, task->group);
        const task_t *kept = s_kept (core, group);
        if (!kept || task->until < kept->until) {
            group->longest = slot;
            group->longest_fence = task->fence;
        }
        slot = task->node.next;
    }
}

const task_t *
query_longest (core_t *core, uint32_t slot, bool *searched)
{
    const group_t *group = row_group (core, slot);
    const session_pool_t *sessions = &core->sessions.sessions;
    if (group->counts [STINT_RUNNING] == 0)
        return NULL;
    if (!*searched && !s_kept (core, group)) {
        for (uint32_t session = 1; session <= sessions->used; session++) {
            if (sessions->pool [session].used)
                s_search_worker (core, &sessions->pool [session]);
        }
        *searched = true;
    }
    return s_kept (core, group);
}

void
query_write_longest (core_t *core, const task_t *task, int64_t now)
{
    stint_writer_t *out = &core->state;
    const group_t *group = row_group (core, task->group);
    bool seen = scope_task (core, core->asker, group->longest);
    QUERY_WRITE (FIELDS_OF_LONGEST)
}
