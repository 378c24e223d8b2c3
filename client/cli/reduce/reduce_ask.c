//  reduce_ask: runs a single command of a mapreduce at a worker, and waits for its end
//  SPDX-License-Identifier: MPL-2.0

#include <stdlib.h>

#include "client/cli/call/command_call.h"
#include "client/cli/reduce/reduce_inside.h"

int
reduce_ask (reduce_t *self, const char *const *words, size_t count)
{
    uint64_t id;
    stint_result_t result;
    stint_client_t *client = self->call->client;
    stint_bytes_t task = reduce_task_command (words, count, (stint_bytes_t){NULL, 0});
    stint_status_t status = stint_client_push (client, self->group, task, &id);
    free ((void *) (uintptr_t) task.data);
    if (status != STINT_OK)
        return command_pushed (self->call, self->group, status);
    int code = command_wait_quietly (self->call, id, INT64_MAX, &result);
    if (code == COMMAND_INTERRUPTED)
        stint_client_cancel (client, id);
    if (code != COMMAND_OK)
        return code;
    if (result.state != STINT_DONE)
        return command_print_result (self->call, &result);
    reduce_answer_read (&self->answer, result.result);
    return self->answer.whole ? COMMAND_OK : command_fail_workers (self->group);
}
