//  api_key: finds the task that a path names as GROUP/KEY, and then runs its route
//  SPDX-License-Identifier: MPL-2.0
//
//  A path such as show/GROUP/NAME can also name a batch, which takes precedence.

#include "client/shared/print/answer.h"
#include "client/web/api/api_reply.h"

static void
s_run_for_batch (api_visit_t *self)
{
    self->wish.task = 0;
    self->wish.route->run (self);
}

static void
s_on_batches (api_visit_t *self, stint_message_t *answer)
{
    if (answer_count (answer->fields, FIELD_BATCHES) > 0)
        s_run_for_batch (self);
    else
        self->wish.keyed->run (self);
}

static void
s_on_task (api_visit_t *self, stint_message_t *answer)
{
    api_wish_t *wish = &self->wish;
    stint_query_t batches = {.what = "batches", .group = wish->group, .name = wish->name};
    wish->task = answer_number (answer->fields, FIELD_TASK);
    if (!wish->task)
        api_fail (self, MHD_HTTP_BAD_GATEWAY, "the broker sent an invalid task", NULL);
    else if (wish->keyed == wish->route)
        wish->route->run (self);
    else
        api_query (self, batches, s_on_batches, NULL);
}

static void
s_on_no_task (api_visit_t *self, const stint_answer_t *answer)
{
    if (answer->message && self->wish.keyed != self->wish.route)
        s_run_for_batch (self);
    else if (self->cause == STINT_ERROR_UNKNOWN_OPERATION)
        api_fail (self, MHD_HTTP_BAD_GATEWAY,
                  "the broker is too old to find a task by its key",
                  "upgrade it, or use the id");
    else if (answer->status == STINT_ERR_NOT_FOUND)
        api_fail (
            self, MHD_HTTP_NOT_FOUND, "no task of the group has this unique key",
            "GROUP/KEY names a task that was pushed with unique=KEY, and is still kept");
    else
        api_fail_answer (self, answer);
}

bool
api_is_send (const api_route_t *route)
{
    return route->parameters & API_HAS (CREATE);
}

void
api_run_route (api_visit_t *self)
{
    const api_wish_t *wish = &self->wish;
    //  A message carries the key itself, and its task need not exist yet
    if (!wish->keyed || api_is_send (wish->route)) {
        wish->route->run (self);
        return;
    }
    const stint_query_t query = {.what = "key", .group = wish->group};
    stint_client_write_query (api_client (self), &query, 0, wish->key);
    api_ask (self, api_deadline (), s_on_task, s_on_no_task);
}
