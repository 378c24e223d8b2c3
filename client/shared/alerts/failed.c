//  failed: retries or deletes the dead tasks of a group that have failed for one reason
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/failed.h"

#include "client/shared/print/answer.h"
#include "client/shared/print/pages.h"

//  Asks for rows of a group until one is found: a reason in the query `failures`, or a dead
//  task that has failed with this line in the query `tasks`.

static stint_status_t
s_find (stint_client_t *client, const char *group, const char *reason, bool line)
{
    pages_t pages = {.client = client,
                     .query = {.what = line ? "tasks" : "failures",
                               .group = group,
                               .limit = line ? 1 : 1000},
                     .reason = line ? reason : NULL};
    for (stint_bytes_t row; pages_row (&pages, &row);) {
        if (line || answer_is (row, FIELD_REASON, reason))
            return STINT_OK;
    }
    return pages.status == STINT_OK ? STINT_ERR_NOT_FOUND : pages.status;
}

stint_status_t
failed_find (stint_client_t *client, const char *group, const char *reason)
{
    stint_status_t status = s_find (client, group, reason, false);
    return status == STINT_ERR_NOT_FOUND ? s_find (client, group, reason, true) : status;
}

stint_status_t
failed_change (stint_client_t *client, stint_change_t change,
               const stint_selection_t *selection, const char *reason, uint64_t *count)
{
    stint_bytes_t map;
    stint_changed_t changed = {.more = true};
    stint_selection_t next = *selection;
    stint_query_t query = {.what = "tasks", .group = selection->group, .limit = 1};
    stint_status_t status = failed_find (client, selection->group, reason);
    if (status == STINT_OK)
        status = stint_client_query (client, &query, &map);
    //  Tasks that are pushed and die from now on are not changed
    uint64_t last = status == STINT_OK ? answer_number (map, FIELD_LAST) : 0;
    while (status == STINT_OK && changed.more && next.after < last) {
        status = stint_client_change_failed (client, change, &next, reason, &changed);
        *count += status == STINT_OK ? changed.count : 0;
        next.after = changed.after;
    }
    return status;
}
