//  api_result: the result of a task, its state, and its changes as a stream of events
//  SPDX-License-Identifier: MPL-2.0

#include <inttypes.h>

#include "client/library/stint_client_compat.h"
#include "client/shared/json/json.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/task_view.h"
#include "client/web/api/api_reply.h"
#include "common/containers/stint_index.h"
#include "common/os/stint_clock.h"

#define LOOK_MS 500  //  Time between two looks at a task that a stream follows

static void
s_add_headers (struct MHD_Response *response, const stint_item_t *outcome)
{
    api_add_number (response, "Stint-Task", outcome->id);
    if (outcome->verdict == 0)
        return;
    MHD_add_response_header (response, "Stint-State",
                             stint_state_name ((stint_state_t) outcome->verdict));
    api_add_number (response, "Stint-Attempts", outcome->attempts);
}

//  Answers that a task has not ended, or that its state is not known if that is 0.

static void
s_reply_open (api_visit_t *self, const stint_item_t *outcome)
{
    api_text_t text;
    char advice [80];
    snprintf (advice, sizeof advice, "no result yet: GET /api/result/%" PRIu64 "?wait=1m",
              outcome->id);
    stint_json_t json = stint_json_begin (api_text_open (&text));
    stint_json_number (&json, "task", outcome->id);
    stint_json_text (&json, "state", stint_state_name ((stint_state_t) outcome->verdict));
    stint_json_text (&json, "advice", advice);
    stint_json_end_line (&json);
    struct MHD_Response *response = api_response (&text, API_JSON);
    s_add_headers (response, outcome);
    api_reply (self, MHD_HTTP_ACCEPTED, response);
}

static struct MHD_Response *
s_failure (const stint_item_t *outcome)
{
    api_text_t text;
    stint_json_t json = stint_json_begin (api_text_open (&text));
    stint_json_bytes (&json, "error",
                      outcome->body.size > 0
                          ? outcome->body
                          : stint_bytes_of (outcome->verdict == STINT_DEAD
                                                ? "the task is dead"
                                                : "the task was cancelled"));
    char advice [80];
    snprintf (advice, sizeof advice, "to run the task again: POST /api/retry/%" PRIu64,
              outcome->id);
    stint_json_text (&json, "advice", advice);
    stint_json_number (&json, "task", outcome->id);
    stint_json_text (&json, "state", stint_state_name ((stint_state_t) outcome->verdict));
    stint_json_end_line (&json);
    return api_response (&text, API_JSON);
}

static void
s_on_outcome (api_visit_t *self, stint_message_t *answer)
{
    stint_item_t outcome;
    if (!stint_wire_next (answer, &outcome))
        outcome = (stint_item_t){.id = self->wish.task};
    if (outcome.verdict < STINT_DONE || outcome.verdict > STINT_CANCELLED) {
        s_reply_open (self, &outcome);
        return;
    }
    if (self->wish.keyed && !self->abandoned && outcome.id != self->replaced
        && stint_compat_is_replaced ((stint_state_t) outcome.verdict, outcome.body)) {
        self->replaced = outcome.id;
        api_run_route (self);
        return;
    }
    bool done = outcome.verdict == STINT_DONE;
    struct MHD_Response *response =
        done ? api_response_bytes (outcome.body) : s_failure (&outcome);
    s_add_headers (response, &outcome);
    api_reply (self,
               done                            ? MHD_HTTP_OK
               : outcome.verdict == STINT_DEAD ? MHD_HTTP_UNPROCESSABLE_CONTENT
                                               : MHD_HTTP_GONE,
               response);
}

//  After a push, the task exists whatever fails. An error would make the peer push again.

static void
s_on_failure (api_visit_t *self, const stint_answer_t *answer)
{
    if (strcmp (self->method, "POST") == 0)
        s_reply_open (self, &(stint_item_t){.id = self->wish.task});
    else
        api_fail_answer (self, answer);
}

//  Names the task in a request for its outcome. The broker then follows a key.

static void
s_name_task (api_visit_t *self)
{
    stint_client_t *client = api_client (self);
    stint_client_value (client, 'i', self->wish.task);
    stint_client_name (client, 'g', self->wish.keyed ? self->wish.group : NULL);
    stint_client_text (client, 'm', self->wish.keyed ? self->wish.key : NULL);
}

static void
s_read (api_visit_t *self)
{
    stint_client_request (api_client (self), STP_QUERY);
    stint_client_text (api_client (self), 'o', "result");
    s_name_task (self);
    api_ask (self, api_deadline (), s_on_outcome, s_on_failure);
}

static void
s_on_no_end (api_visit_t *self, const stint_answer_t *answer)
{
    //  After a short wait, the connection may not have been ready yet
    bool hasty = answer->status == STINT_ERR_UNREACHABLE
                 && self->wish.numbers [API_WAIT] < API_CALL_MS;
    if (!self->abandoned && (answer->status == STINT_ERR_PENDING || hasty))
        s_read (self);
    else
        s_on_failure (self, answer);
}

void
api_await_result (api_visit_t *self)
{
    if (stint_clock_ms () >= self->until) {
        s_read (self);
        return;
    }
    stint_client_request (api_client (self), STP_COLLECT);
    s_name_task (self);
    api_ask (self, self->until, s_on_outcome, s_on_no_end);
}

//  If the task of a key is done, the key may have passed to a successor since the lookup,
//  so the key is looked up again.

static void
s_on_task (api_visit_t *self, stint_message_t *answer)
{
    uint64_t *done = self->state ? self->state : api_state (self, sizeof *done);
    if (self->wish.keyed && *done != self->wish.task
        && answer_is (answer->fields, FIELD_STATE, "done")) {
        *done = self->wish.task;
        api_run_route (self);
        return;
    }
    api_text_t text;
    task_view_put_json (api_text_open (&text), answer->fields, (stint_bytes_t){NULL, 0},
                        (stint_bytes_t){NULL, 0});
    api_reply (self, MHD_HTTP_OK, api_response (&text, API_JSON));
}

static void
s_show (api_visit_t *self)
{
    api_query (self, (stint_query_t){.what = "task", .task = self->wish.task}, s_on_task,
               NULL);
}

void
api_fail_no_payload (api_visit_t *self, const char *why)
{
    char error [128];
    snprintf (error, sizeof error,
              "task %" PRIu64 " is done, and its payload was not kept: %s", self->wish.task,
              why);
    api_fail (self, MHD_HTTP_CONFLICT, error, NULL);
}

static void
s_on_payload (api_visit_t *self, stint_message_t *answer)
{
    stint_item_t item = {.id = 0};
    const uint64_t *size = self->state;
    if (stint_wire_next (answer, &item) && item.body.size == *size)
        api_reply (self, MHD_HTTP_OK, api_response_bytes (item.body));
    else
        api_fail_no_payload (self, "its record was deleted");
}

static void
s_on_payload_size (api_visit_t *self, stint_message_t *answer)
{
    uint64_t *size = api_state (self, sizeof *size);
    *size = answer_number (answer->fields, FIELD_PAYLOAD);
    if (task_view_has_payload (answer->fields))
        api_query (self, (stint_query_t){.what = "payload", .task = self->wish.task},
                   s_on_payload, NULL);
    else
        api_fail_no_payload (self, task_view_why_no_payload (answer->fields));
}

static void
s_payload (api_visit_t *self)
{
    api_query (self, (stint_query_t){.what = "task", .task = self->wish.task},
               s_on_payload_size, NULL);
}

//  ---------------------------------------------------------------------------------
//  Following a task

typedef struct {
    api_stream_t stream;  //  The stream
    uint64_t told;        //  Hash of the state in the last event
    int64_t told_at;      //  When the last part was sent
} s_follow_t;

static void s_look (api_visit_t *self);

static void
s_pause (api_visit_t *self)
{
    api_later (self, LOOK_MS, s_look);
}

static void
s_on_end (api_visit_t *self, stint_message_t *answer)
{
    stint_item_t outcome;
    bool ended = stint_wire_next (answer, &outcome) && outcome.verdict >= STINT_DONE
                 && outcome.verdict <= STINT_CANCELLED;
    FILE *file = api_stream_open (self);
    if (ended)
        api_print_outcome (file, &outcome, true);
    api_stream_send (self, ended ? NULL : s_pause);
}

static uint64_t
s_hash (stint_bytes_t task)
{
    static const char *const names [] = {FIELD_STATE, FIELD_ATTEMPTS, FIELD_PROGRESS,
                                         FIELD_NOTE};
    uint64_t hash = 1;
    for (size_t at = 0; at < sizeof names / sizeof names [0]; at++) {
        stint_bytes_t value = answer_value (task, names [at]);
        hash = stint_index_text (value.data, value.size, hash);
    }
    return hash;
}

static void
s_on_look (api_visit_t *self, stint_message_t *answer)
{
    s_follow_t *follow = self->state;
    stint_bytes_t task = answer->fields, none = {NULL, 0};
    int64_t now = stint_clock_ms ();
    uint64_t hash = s_hash (task);
    if (task_view_ended (task))
        api_query (self, (stint_query_t){.what = "result", .task = self->wish.task},
                   s_on_end, api_stream_fail);
    else if (hash == follow->told && now < follow->told_at + API_BEAT_MS)
        s_pause (self);
    else {
        FILE *file = api_stream_open (self);
        fputs (hash == follow->told ? ":\n" : "event: state\ndata: ", file);
        if (hash != follow->told)
            task_view_put_json (file, task, none, none);
        putc ('\n', file);
        follow->told = hash;
        follow->told_at = now;
        api_stream_send (self, s_pause);
    }
}

static void
s_look (api_visit_t *self)
{
    api_query (self, (stint_query_t){.what = "task", .task = self->wish.task}, s_on_look,
               api_stream_fail);
}

static void
s_follow (api_visit_t *self)
{
    s_follow_t *follow = api_state (self, sizeof *follow);
    follow->stream.events = true;
    if (api_watch (self))
        s_look (self);
}

void
api_print_outcome (FILE *file, const stint_item_t *outcome, bool event)
{
    if (event)
        fprintf (file, "event: end\nid: %" PRIu64 "\ndata: ", outcome->id);
    stint_json_t json = stint_json_begin (file);
    stint_json_number (&json, "task", outcome->id);
    if (outcome->number > 0)
        stint_json_number (&json, "number", outcome->number);
    stint_json_text (&json, "state", stint_state_name ((stint_state_t) outcome->verdict));
    stint_json_number (&json, "attempts", outcome->attempts);
    json_body (&json, outcome->verdict == STINT_DONE ? "result" : "error", outcome->body);
    stint_json_end_line (&json);
    fputs (event ? "\n" : "", file);
}

const api_route_t api_result_routes [] = {
    {"GET",
     "result/{task}",
     API_HAS (WAIT),
     NULL,
     "returns the result of a task; 422: the task is dead; 410: it was cancelled",
     {{200, API_BYTES, "the result"},
      {202, API_JSON, "the state of a task that has not ended"}},
     api_await_result,
     false},
    {"GET",
     "show/{task}",
     0,
     NULL,
     "describes a task, like stint show --json",
     {{200, API_JSON, "the task"}},
     s_show,
     false},
    {"GET",
     "payload/{task}",
     0,
     NULL,
     "returns the payload of a task; 409: the task is done, and its payload was not kept",
     {{200, API_BYTES, "the payload"}},
     s_payload,
     false},
    {"GET",
     "follow/{task}",
     0,
     NULL,
     "streams a state event whenever a task's state or progress changes, then an end event",
     {{200, API_EVENTS, "the events"}},
     s_follow,
     false},
    {.method = NULL},
};
