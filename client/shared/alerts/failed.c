//  failed: finds out whether dead tasks of a group have failed for a reason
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
                               .state = line ? 0 : STINT_DEAD,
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
