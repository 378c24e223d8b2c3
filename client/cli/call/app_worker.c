//  app_worker: finds out whether waiting tasks need the worker of an app
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/app_worker.h"

#include "client/shared/print/answer.h"

bool
app_worker_is_needed (stint_client_t *client, const char *group, uint64_t task)
{
    const stint_query_t one = {.what = "task", .task = task};
    const stint_query_t first = {
        .what = "tasks", .group = group, .state = STINT_READY, .limit = 1};
    stint_bytes_t row;
    if (stint_client_query (client, task ? &one : &first, &row) != STINT_OK)
        return false;
    if (!task) {
        stint_bytes_t rows = answer_elements (row, FIELD_TASKS);
        if (!answer_next (&rows, &row))
            return false;
    }
    return answer_bytes (row, FIELD_FUNCTION).size > 0;
}
