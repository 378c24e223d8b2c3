//  stint_client_loop: the public calls that do not block
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_calls.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

//  The function and the task of a started call.

typedef struct {
    stint_client_fn *done;  //  The caller's function
    void *argument;         //  Its argument
    uint64_t id;            //  Task of the call; 0: the answer names it
} s_wish_t;

static s_wish_t *
s_wish (stint_client_fn *done, void *argument, uint64_t id)
{
    assert (done);
    s_wish_t *wish = stint_make (1, sizeof *wish);
    *wish = (s_wish_t){done, argument, id};
    return wish;
}

static void
s_on_answer (const stint_answer_t *answer, void *argument)
{
    s_wish_t wish = *(s_wish_t *) argument;
    free (argument);
    stint_message_t *message = answer->message;
    stint_status_t status = answer->status;
    stint_result_t result = {.id = wish.id};
    stint_item_t item;
    assert (message || (status != STINT_OK && status != STINT_ERR_TAKEN));
    if (!wish.id && (status == STINT_OK || status == STINT_ERR_TAKEN))
        result = (stint_result_t){.id = message->id, .result = message->fields};
    else if (message && stint_text_is (message->error, "ended"))
        status = STINT_ERR_NOT_FOUND;
    else if (status == STINT_OK && message->command == STP_OUTCOME) {
        if (stint_wire_next (message, &item) && item.id == wish.id)
            result = (stint_result_t){item.id, item.number, item.attempts,
                                      (stint_state_t) item.verdict, item.body};
        else
            status = STINT_ERR_PROTOCOL;
    }
    wish.done (status, &result, wish.argument);
}

void
stint_client_start_push (stint_client_t *self, const char *group, stint_bytes_t payload,
                         stint_client_fn *done, void *argument)
{
    assert (group);
    int64_t deadline = stint_client_begin (self, self->timeout_ms);
    stint_item_t task = stint_client_item (self, payload);
    stint_calls_push (self, group, 0, &task, 1, deadline, s_on_answer,
                      s_wish (done, argument, 0));
}

static void
s_start_for_task (stint_client_t *self, stp_command_t command, s_wish_t *wish)
{
    int64_t deadline = stint_client_request (self, command);
    stint_write_number (stint_client_field (self, 'i'), wish->id);
    stint_calls_ask (self, deadline, s_on_answer, wish);
}

void
stint_client_start_wait (stint_client_t *self, uint64_t id, stint_client_fn *done,
                         void *argument)
{
    s_start_for_task (self, STP_COLLECT, s_wish (done, argument, id));
}

void
stint_client_start_cancel (stint_client_t *self, uint64_t id, stint_client_fn *done,
                           void *argument)
{
    s_start_for_task (self, STP_CANCEL, s_wish (done, argument, id));
}

void
stint_client_start_query (stint_client_t *self, const stint_query_t *query,
                          stint_client_fn *done, void *argument)
{
    int64_t deadline = stint_client_write_query (self, query, 0, NULL);
    stint_calls_ask (self, deadline, s_on_answer, s_wish (done, argument, 0));
}
