//  query_failures: writes dead tasks, grouped by the reason of their failure, for QUERY
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/query_inside.h"

#include "broker/core/policy/permission.h"
#include "broker/core/policy/room.h"
#include "broker/core/policy/scope.h"
#include "broker/core/query/fields_status.h"

//  Returns how long ago a dead task has ended.

static uint64_t
s_ago (const core_t *core, uint32_t task, int64_t now)
{
    return query_span (room_ended_at (core, row_task (core, task)), now);
}

static void
s_reason (core_t *core, const reason_t *reason, int64_t now)
{
    stint_writer_t *out = &core->state;
    stint_write_map (out, QUERY_COUNT (FIELDS_OF_FAILURE));
    QUERY_WRITE (FIELDS_OF_FAILURE)
}

//  Lists reasons in the order of their slots, beginning after slot `a`. A reason is omitted
//  if it belongs to a group in which the asker may not see the tasks of other keys.

void
query_failures (core_t *core, uint32_t group, const stint_message_t *message, int64_t now)
{
    const reason_pool_t *reasons = &core->reasons.reasons;
    bool hides = false;
    stint_write_map (&core->state, 4);
    query_rows_t rows =
        query_open (&core->state, "failures", message->after, reasons->used);
    rows.limit = query_limit (message->count, QUERY_ROWS_MAX);
    for (uint32_t slot; (slot = query_next (&rows));) {
        const reason_t *reason = &reasons->pool [slot];
        if (!reason->key || (group && reason->group != group))
            continue;
        if (!permission_sees (core, reason->group)
            || !scope_group (core, core->asker, reason->group)) {
            hides = true;
            continue;
        }
        s_reason (core, reason, now);
        rows.count++;
    }
    stint_write_array_close (rows.out, rows.where, rows.count);
    query_number (rows.out, "hides", hides);
    query_number (rows.out, "after", rows.slot);
    query_number (rows.out, "last", rows.last);
}
