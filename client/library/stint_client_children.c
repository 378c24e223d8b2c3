//  stint_client_children: pushes the children of a step, and waits for their end
//  SPDX-License-Identifier: MPL-2.0

#include <assert.h>
#include <stdio.h>

#include "client/library/stint_client_batch.h"
#include "client/library/stint_client_key.h"
#include "client/library/stint_client_sets.h"
#include "client/library/stint_client_step_ask.h"
#include "client/library/stint_client_tasks.h"
#include "common/proto/stint_sum.h"

//  Pushes the payloads that the batch does not have yet, and seals it.

static stint_status_t
s_push_rest (stint_client_t *self, const char *name, stint_children_t *children)
{
    stint_status_t status = STINT_OK;
    stint_batch_t *batch = stint_batch_open (self, children->group, name);
    if (!batch)
        return stint_client_failure (self);
    stint_batch_leave_results (batch);
    stint_batch_go_on (batch);
    children->batch = batch->number;
    children->pushed = batch->was_sealed ? batch->pushed : children->count;
    for (uint64_t at = batch->pushed; at < children->pushed && status == STINT_OK; at++)
        status = stint_batch_push (batch, children->payloads [at]);
    if (status == STINT_OK && !batch->was_sealed)
        status = stint_batch_seal (batch);
    stint_batch_close (&batch);
    //  A push of the attempt before may have arrived late
    return status == STINT_ERR_TAKEN ? STINT_ERR_PENDING : status;
}

static stint_status_t
s_retry_failed (stint_client_t *self, const stint_children_t *children)
{
    stint_status_t status = STINT_OK;
    stint_changed_t changed = {.more = true};
    stint_selection_t all = {.group = children->group, .batch = children->batch};
    for (; changed.more && status == STINT_OK; all.after = changed.after)
        status = stint_client_change (self, STINT_CHANGE_RETRY, &all, &changed);
    return status;
}

stint_status_t
stint_client_run_children (stint_client_t *self, stint_step_t *step,
                           stint_children_t *children, stint_bytes_t *result)
{
    assert (children && children->group);
    char name [STINT_GROUP_MAX + 1];
    stint_step_request_t request = {
        .operation = "children",
        .group = children->group,
        .sum = stint_sum_children (children->payloads, children->count)};
    stint_status_t status = stint_step_look_up (self, step, &request, result);
    if (status != STINT_OK || step->recorded)
        return status;
    snprintf (name, sizeof name, "%.*s", (int) request.body.size,
              (const char *) request.body.data);
    status = s_push_rest (self, name, children);
    if (status == STINT_OK && request.state == STINT_READY)
        status = s_retry_failed (self, children);
    if (status != STINT_OK)
        return status;
    return stint_step_look_up (self, step, &(stint_step_request_t){.operation = "join"},
                               result);
}
