//  api_change: cancels, retries and deletes tasks
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/api/api_reply.h"
#include "common/text/stint_json.h"

typedef struct {
    stp_command_t command;  //  The change
    uint64_t above;         //  The broker has looked at the tasks up to this number
    uint64_t changed;       //  Tasks that were changed so far
} s_change_t;

static api_next_fn s_send;

static void
s_on_changed (api_visit_t *self, stint_message_t *answer)
{
    s_change_t *change = self->state;
    api_text_t text;
    change->changed += answer->count;
    change->above = answer->id;
    if (!self->wish.task && answer->state == 1) {
        s_send (self, answer);
        return;
    }
    stint_json_t json = stint_json_begin (api_text_open (&text));
    stint_json_number (&json, "changed", change->changed);
    stint_json_end_line (&json);
    api_reply (self, MHD_HTTP_OK, api_response (&text, API_JSON));
}

static void
s_send (api_visit_t *self, stint_message_t *answer)
{
    const s_change_t *change = self->state;
    stint_client_t *client = api_client (self);
    (void) answer;
    stint_client_request (client, change->command);
    stint_client_value (client, 'i', self->wish.task);
    stint_client_name (client, 'g', self->wish.task ? NULL : self->wish.group);
    stint_client_value (client, 'b', self->batch);
    stint_client_value (client, 'a', change->above);
    stint_client_name (client, 'n', self->wish.texts [API_FROM]);
    stint_client_value (client, 'w',
                        self->wish.texts [API_FROM] ? stint_dealer_random () : 0);
    //  Of many tasks, only the dead ones are retried, not those that somebody has cancelled
    if (!self->wish.task && change->command == STP_RETRY)
        stint_client_value (client, 'x', STINT_DEAD);
    api_ask (self, api_deadline (), s_on_changed, NULL);
}

static void
s_change (api_visit_t *self, stp_command_t command)
{
    s_change_t *change = api_state (self, sizeof *change);
    change->command = command;
    if (self->wish.texts [API_BATCH])
        api_find_batch (self, self->wish.texts [API_BATCH], s_send);
    else
        s_send (self, NULL);
}

static void
s_cancel (api_visit_t *self)
{
    s_change (self, STP_CANCEL);
}

static void
s_retry (api_visit_t *self)
{
    s_change (self, STP_RETRY);
}

static void
s_drop (api_visit_t *self)
{
    s_change (self, STP_DROP);
}

#define CHANGED                                                                            \
    {                                                                                      \
        {                                                                                  \
            200, API_JSON, "the field changed holds the number of affected tasks"          \
        }                                                                                  \
    }

const api_route_t api_change_routes [] = {
    {"POST", "cancel/{task}", 0, NULL, "cancels a task", CHANGED, s_cancel, true},
    {"POST", "retry/{task}", API_HAS (FROM), NULL, "retries a dead or cancelled task",
     CHANGED, s_retry, true},
    {"POST", "drop/{task}", 0, NULL, "deletes a task that has ended, with its result",
     CHANGED, s_drop, true},
    {"POST", "cancel-all/{group}", API_HAS (BATCH), NULL,
     "cancels all unfinished tasks of a group or batch", CHANGED, s_cancel, true},
    {"POST", "retry-all/{group}", API_HAS (BATCH), NULL,
     "retries all dead tasks of a group or batch", CHANGED, s_retry, true},
    {.method = NULL},
};
