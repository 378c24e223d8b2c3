//  step_answer: what commands in the program of a task do with the answers about its steps
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/step_answer.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/os/stint_exit.h"

#define PACE 1000  //  Bytes that at least a millisecond of the first time-out moves

void
step_answer_allow (const command_call_t *call, size_t size)
{
    stint_client_set_timeout (call->client, command_timeout (call) + (int) (size / PACE));
}

bool
step_answer_again (const command_call_t *call, stint_status_t status)
{
    if (status != STINT_ERR_TIMEOUT && status != STINT_ERR_UNREACHABLE
        && status != STINT_ERR_FULL)
        return false;
    command_notice (call, "waiting: %s", stint_client_error (call->client));
    stint_client_set_timeout (call->client, -1);
    return true;
}

int
step_answer_doubt (const stint_step_t *step)
{
    char hint [256];
    const char *name = step->name;
    uint64_t task = step->task;
    snprintf (hint, sizeof hint,
              "it has: stint retry %" PRIu64 " --step %s=RESULT      "
              "it has not: stint retry %" PRIu64 " --from %s",
              task, name, task, name);
    return command_fail (COMMAND_INPUT, hint,
                         "nobody knows whether the step \"%s\" has happened", name);
}

int
step_answer_fail (const command_call_t *call, const stint_step_t *step,
                  stint_status_t status)
{
    if (status == STINT_ERR_TAKEN)
        return step_answer_doubt (step);
    command_code (call, status);
    if (status == STINT_ERR_STALE || status == STINT_ERR_NOT_FOUND)
        return COMMAND_LOST;
    bool old = stint_client_cause (call->client) == STINT_ERROR_OLD_CLUSTER;
    return status == STINT_ERR_INVALID && !old ? COMMAND_USAGE : STINT_EXIT_LATER;
}
