//  stint_client_calls: starts calls that do not block, and runs them in an event loop
//  SPDX-License-Identifier: MPL-2.0
//
//  Implements stint_client_calls.h and, on top of it, the public stint_client_loop.h.

#include "client/library/stint_client_calls.h"

#include <limits.h>
#include <sys/epoll.h>

#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/text/stint_text.h"

#define WARM_MS 10000  //  How long the connection is kept up after the last call
#define RETRY_MS 1000  //  Longest back-off while a call is open
#define NO_FILE_MS 10  //  Time between two turns if there is no descriptor to wait for

static stint_packet_t *
s_packet (stint_client_t *client)
{
    stint_packet_t *packet = stint_dealer_packet (&client->dealer);
    stint_packet_add (packet, (stint_bytes_t){NULL, 0}, (stint_bytes_t){NULL, 0});
    return packet;
}

stint_call_t *
stint_calls_ask (stint_client_t *client, int64_t deadline, stint_answer_fn *done,
                 void *argument)
{
    assert (client->request != 0 && client->request == client->requests);
    return stint_calls_add (client, s_packet (client), 0, deadline, done, argument);
}

//  Writes the tasks of a push, or the list of another request. Large payloads become frames
//  of the packet.

static stint_status_t
s_write_tasks (stint_client_t *client, stint_packet_t *packet, const stint_item_t *tasks,
               uint32_t count)
{
    stint_write_array (stint_client_field (client, 't'), count);
    for (uint32_t index = 0; index < count; index++) {
        stint_item_t task = tasks [index];
        if (task.body.size > STINT_PAYLOAD_MAX)
            return stint_client_too_large (client, task.body.size);
        bool apart = stint_dealer_add (&client->dealer, packet, task.body);
        task.frame = apart ? packet->count - 1 : 0;
        stint_wire_put (&client->out, client->out.data [STINT_CALLS_COMMAND_AT], &task);
        if (client->out.size > STINT_HEADER_MAX || packet->count > STINT_FRAMES_MAX)
            return stint_client_fail (client, STINT_ERR_INVALID,
                                      "%u such tasks do not fit into one push", count);
    }
    return client->refused;
}

stint_call_t *
stint_calls_ask_with (stint_client_t *client, stint_bytes_t body, int64_t deadline,
                      stint_answer_fn *done, void *argument)
{
    return stint_calls_ask_about (client, &(stint_item_t){.body = body}, 1, deadline, done,
                                  argument);
}

stint_call_t *
stint_calls_ask_about (stint_client_t *client, const stint_item_t *items, uint32_t count,
                       int64_t deadline, stint_answer_fn *done, void *argument)
{
    stint_packet_t *packet = s_packet (client);
    client->refused = s_write_tasks (client, packet, items, count);
    return stint_calls_add (client, packet, 0, deadline, done, argument);
}

void
stint_calls_begin_push (stint_client_t *client, const char *group, uint64_t batch)
{
    assert (group);
    stint_client_begin (client, -1);
    stint_wire_begin (&client->out, STP_PUSH);
    stint_client_value (client, 'p', UINT64_MAX);
    assert (client->out.size == STINT_CALLS_PRODUCER_AT + 8);
    stint_client_value (client, 's', UINT64_MAX);
    assert (client->out.size == STINT_CALLS_SEQUENCE_AT + 8);
    stint_client_value (client, 'r', stint_client_number (client));
    stint_client_name (client, 'g', group);
    stint_client_value (client, 'b', batch);
}

void
stint_calls_token (stint_client_t *client, const char *name, uint64_t span_ms,
                   bool from_end, uint64_t sum)
{
    stint_writer_t *out = stint_client_field (client, 'q');
    stint_write_map (out, 1);
    stint_write_text (out, "token");
    stint_write_array (out, 4);
    stint_write_text (out, name);
    stint_write_number (out, span_ms);
    stint_write_number (out, from_end);
    stint_write_number (out, sum);
}

stint_call_t *
stint_calls_end_push (stint_client_t *client, const stint_item_t *tasks, uint32_t count,
                      int64_t deadline, stint_answer_fn *done, void *argument)
{
    assert (count > 0 && count <= STINT_LIST_MAX);
    stint_packet_t *packet = s_packet (client);
    client->refused = s_write_tasks (client, packet, tasks, count);
    return stint_calls_add (client, packet, count, deadline, done, argument);
}

stint_call_t *
stint_calls_push (stint_client_t *client, const char *group, uint64_t batch,
                  const stint_item_t *tasks, uint32_t count, int64_t deadline,
                  stint_answer_fn *done, void *argument)
{
    stint_calls_begin_push (client, group, batch);
    return stint_calls_end_push (client, tasks, count, deadline, done, argument);
}

//  ---------------------------------------------------------------------------------
//  The program's loop

int
stint_client_fd (stint_client_t *self)
{
    stint_client_own (self);
    stint_watch_t *watch = &stint_calls_of (self)->watch;
    if (watch->epoll < 0)
        *watch = (stint_watch_t){.epoll = epoll_create1 (EPOLL_CLOEXEC)};
    return watch->epoll;
}

//  Exchanges messages, and ends the calls that have no chance of an answer.

static void
s_exchange (stint_client_t *client, int64_t now)
{
    stint_calls_t *self = client->calls;
    if (!TAILQ_EMPTY (&self->open)) {
        self->warm_until = now + WARM_MS;
        stint_dealer_hurry (&client->dealer, now + RETRY_MS);
    }
    stint_dealer_excuse (&client->dealer, now);
    stint_client_turn (client, now);
    stint_status_t status = stint_client_hopeless (client);
    client->refused = STINT_OK;
    if (status != STINT_OK) {
        stint_calls_end_all (self, status);
        self->warm_until = now;
    }
    stint_calls_expire (self, now);
}

int
stint_client_process (stint_client_t *self)
{
    stint_client_own (self);
    stint_calls_t *calls = stint_calls_of (self);
    int64_t now = stint_clock_ms (), due = INT64_MAX;
    self->dealer.route.lazy = true;
    if (!TAILQ_EMPTY (&calls->open) || now < calls->warm_until)
        s_exchange (self, now);
    self->dealer.route.lazy = false;  //  The functions may make calls that block
    stint_calls_deliver (self);
    self->dealer.route.lazy = true;
    bool watched = stint_client_fd (self) >= 0;
    if (!TAILQ_EMPTY (&calls->open) || now < calls->warm_until) {
        stint_calls_send (self);
        due = stint_dealer_watch (&self->dealer, &calls->watch);
        due = stint_clock_earlier (due, watched ? calls->deadline : now + NO_FILE_MS);
    }
    else
        stint_dealer_unwatch (&calls->watch);
    self->dealer.route.lazy = false;
    if (!TAILQ_EMPTY (&calls->ended) || (self->dealer.invalid && calls->cursor))
        return 0;
    if (due == INT64_MAX)
        return -1;
    return due <= now ? 0 : due - now < INT_MAX ? (int) (due - now) : INT_MAX;
}

//  ---------------------------------------------------------------------------------
//  The public calls

//  The function and the task of a started call.

typedef struct {
    stint_client_fn *done;  //  The caller's function
    void *argument;         //  Its argument
    uint64_t id;            //  Task of the call; 0: the answer names it
} s_callback_t;

static s_callback_t *
s_callback_new (stint_client_fn *done, void *argument, uint64_t id)
{
    assert (done);
    s_callback_t *callback = stint_make (1, sizeof *callback);
    *callback = (s_callback_t){done, argument, id};
    return callback;
}

static void
s_on_answer (const stint_answer_t *answer, void *argument)
{
    s_callback_t callback = *(s_callback_t *) argument;
    free (argument);
    stint_message_t *message = answer->message;
    stint_status_t status = answer->status;
    stint_result_t result = {.id = callback.id};
    stint_item_t item;
    assert (message || (status != STINT_OK && status != STINT_ERR_TAKEN));
    if (!callback.id && (status == STINT_OK || status == STINT_ERR_TAKEN))
        result = (stint_result_t){.id = message->id, .result = message->fields};
    else if (message && stint_text_is (message->error, "ended"))
        status = STINT_ERR_NOT_FOUND;
    else if (status == STINT_OK && message->command == STP_OUTCOME) {
        if (stint_wire_next (message, &item) && item.id == callback.id)
            result = (stint_result_t){item.id, item.number, item.attempts,
                                      (stint_state_t) item.verdict, item.body};
        else
            status = STINT_ERR_PROTOCOL;
    }
    callback.done (status, &result, callback.argument);
}

void
stint_client_start_push (stint_client_t *self, const char *group, stint_bytes_t payload,
                         stint_client_fn *done, void *argument)
{
    assert (group);
    int64_t deadline = stint_client_begin (self, self->timeout_ms);
    stint_item_t task = stint_client_item (self, payload);
    stint_calls_push (self, group, 0, &task, 1, deadline, s_on_answer,
                      s_callback_new (done, argument, 0));
}

static void
s_start_for_task (stint_client_t *self, stp_command_t command, s_callback_t *callback)
{
    int64_t deadline = stint_client_request (self, command);
    stint_write_number (stint_client_field (self, 'i'), callback->id);
    stint_calls_ask (self, deadline, s_on_answer, callback);
}

void
stint_client_start_wait (stint_client_t *self, uint64_t id, stint_client_fn *done,
                         void *argument)
{
    s_start_for_task (self, STP_COLLECT, s_callback_new (done, argument, id));
}

void
stint_client_start_cancel (stint_client_t *self, uint64_t id, stint_client_fn *done,
                           void *argument)
{
    s_start_for_task (self, STP_CANCEL, s_callback_new (done, argument, id));
}

void
stint_client_start_query (stint_client_t *self, const stint_query_t *query,
                          stint_client_fn *done, void *argument)
{
    int64_t deadline = stint_client_write_query (self, query, 0, NULL);
    stint_calls_ask (self, deadline, s_on_answer, s_callback_new (done, argument, 0));
}
