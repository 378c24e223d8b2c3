//  query_put_off: finds the tasks of a group that their program puts off again and again
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/query_inside.h"

#include "broker/core/policy/scope.h"
#include "broker/core/query/fields_status.h"

#define LOOKS_MAX 256  //  Most tasks compared

query_put_off_t
query_put_off (const core_t *core, uint32_t group)
{
    const task_past_row_t *rows = core->past.rows.pool;
    query_put_off_t found = {.count = core->past.put_off [group].count};
    uint32_t row = core->past.put_off [group].head;
    uint32_t first = row;
    for (int looks = 0; row && looks < LOOKS_MAX; looks++) {
        if (rows [row].put_off > rows [first].put_off)
            first = row;
        row = rows [row].put_off_node.next;
    }
    if (!first)
        return found;
    uint64_t most = groups_settings (&core->groups, group).put_off_max;
    found.longest = rows [first].put_off;
    found.over = most > 0 && found.longest > most ? found.longest - most : 0;
    if (scope_task (core, core->asker, tasks_find (&core->tasks, rows [first].id)))
        found.task = rows [first].id;
    return found;
}

uint32_t
query_write_put_off (const query_put_off_t *found, stint_writer_t *out)
{
    if (out && found->count > 0) {
        QUERY_WRITE (FIELDS_OF_PUT_OFF)
    }
    return found->count > 0 ? QUERY_COUNT (FIELDS_OF_PUT_OFF) : 0;
}
