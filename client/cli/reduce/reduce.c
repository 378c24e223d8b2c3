//  reduce: the state of a mapreduce, and the operations that its phases share
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/reduce/reduce.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"

void
reduce_prepare (reduce_t *self, uint32_t partitions)
{
    const command_call_t *call = self->call;
    bool names = self->terms.named;
    self->terms.partitions = partitions;
    self->work = reduce_work_new (&self->plan, partitions);
    self->output = reduce_output_new (names ? REDUCE_PRINT_NAME : REDUCE_PRINT_RESULT,
                                      partitions, call->json);
    self->trials [REDUCE_MAP] =
        calloc (self->plan.count + 1, sizeof *self->trials [REDUCE_MAP]);
    self->trials [REDUCE_REDUCE] =
        calloc (partitions, sizeof *self->trials [REDUCE_REDUCE]);
    assert (self->trials [REDUCE_MAP] && self->trials [REDUCE_REDUCE]);
}

void
reduce_choose (reduce_t *self)
{
    const char *location =
        self->plan.count > 0 ? reduce_work_location (self->work, 0) : NULL;
    if (self->chosen)
        return;
    self->chosen = true;
    if (self->terms.named || self->call->json || self->options->batch || !location
        || access (location, R_OK) != 0)
        return;
    snprintf (self->out, sizeof self->out, "%.*s",
              (int) (strrchr (location, '/') - location), location);
    self->terms.out = self->out;
    reduce_output_set (self->output, REDUCE_PRINT_FILE);
}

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
