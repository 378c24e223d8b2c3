//  api_visit: the state of a request: its calls of the broker, its timer and its end
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/api/api_visit.h"

#include <sys/epoll.h>

#include "client/web/api/api_reply.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"

const char *
api_header (const api_visit_t *self, const char *name)
{
    return MHD_lookup_connection_value (self->connection, MHD_HEADER_KIND, name);
}

void
api_visit_proved (api_visit_t *self, const stint_answer_t *answer)
{
    if (!self->denial && (self->admitted || self->answered || !self->suspended))
        return;
    if (self->denial && answer->status != STINT_ERR_DENIED)
        api_reply_denial (self);
    else if (answer->status == STINT_ERR_DENIED)
        api_fail (self, MHD_HTTP_UNAUTHORIZED,
                  "the broker does not know the key of this token, or has revoked it",
                  API_MAKE_TOKEN);
    else if (answer->status != STINT_OK)
        api_fail_answer (self, answer);
    api_visit_resume (self);
}

//  Ends all that the request waits for.

static void
s_let_go (api_visit_t *self)
{
    if (self->call || self->wait)
        self->caller->due = 0;
    stint_calls_forget (&self->call);
    if (self->wait)
        self->caller->due = 0;
    proxy_forget (&self->wait);
    self->timer = NULL;
    if (!self->watched)
        return;
    self->watched = false;
    epoll_ctl (self->api->hangups, EPOLL_CTL_DEL, self->socket, NULL);
}

void
api_visit_abandon (api_visit_t *self)
{
    //  A keep or an end may have reached the broker, too
    bool asked = self->call || (self->wait && self->wish.fence);
    s_let_go (self);
    self->abandoned = true;
    if (self->denial)
        api_reply_denial (self);
    stint_answer_t answer = {
        asked ? STINT_ERR_TIMEOUT : STINT_ERR_UNREACHABLE, NULL,
        "stint-web is stopping, or the peer has closed its side of the "
        "connection",
        ""};
    if (self->suspended && !self->answered && asked && self->failed)
        self->failed (self, &answer);
    if (self->suspended && !self->answered)
        api_fail_answer (self, &answer);
    api_visit_resume (self);
}

void
api_visit_destroy (api_visit_t **self_p)
{
    api_visit_t *self = *self_p;
    s_let_go (self);
    if (self->clear)
        self->clear (self);
    if (self->caller) {
        self->caller->used_at = stint_clock_coarse_ms ();
        if (--self->caller->visits == 0 && !self->caller->proved)
            self->caller->due = 0;
    }
    LIST_REMOVE (self, link);
    stint_writer_clear (&self->body);
    free (self->state);
    free (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  For the functions of the calls

void *
api_state (api_visit_t *self, size_t size)
{
    assert (!self->state);
    self->state = stint_make (1, size);
    return self->state;
}

proxy_t *
api_proxy (api_visit_t *self)
{
    self->caller->due = 0;
    return self->caller->proxy;
}

stint_client_t *
api_client (api_visit_t *self)
{
    return proxy_client (api_proxy (self));
}

int64_t
api_deadline (void)
{
    return stint_clock_ms () + API_CALL_MS;
}

void
api_on_answer (const stint_answer_t *answer, void *argument)
{
    api_visit_t *self = argument;
    self->call = NULL;
    self->cause = answer->status != STINT_OK && answer->message
                      ? stint_client_cause_of (answer->message)
                      : STINT_ERROR_NONE;
    if (answer->status == STINT_OK)
        self->next (self, answer->message);
    else
        (self->failed ? self->failed : api_fail_answer) (self, answer);
}

void
api_expect (api_visit_t *self, api_next_fn *next, api_failed_fn *failed)
{
    assert (!self->call);
    self->next = next;
    self->failed = failed;
}

void
api_ask (api_visit_t *self, int64_t deadline, api_next_fn *next, api_failed_fn *failed)
{
    api_expect (self, next, failed);
    self->call = stint_calls_ask (api_client (self), deadline, api_on_answer, self);
}

void
api_query (api_visit_t *self, stint_query_t query, api_next_fn *next, api_failed_fn *failed)
{
    stint_client_write_query (api_client (self), &query, 0, NULL);
    api_ask (self, api_deadline (), next, failed);
}

void
api_later (api_visit_t *self, int64_t span_ms, api_step_fn *timer)
{
    self->timer = timer;
    self->timer_at = stint_clock_ms () + span_ms;
    self->api->timer_at = stint_clock_earlier (self->api->timer_at, self->timer_at);
}

bool
api_watch (api_visit_t *self)
{
    const char *refusal = http_admit (self->connection, &self->caller->share, HTTP_WAITING);
    if (refusal) {
        api_fail (self, MHD_HTTP_SERVICE_UNAVAILABLE, refusal,
                  "send the request again later, or to another stint-web");
        return false;
    }
    self->socket = http_connection_fd (self->connection);
    struct epoll_event event = {.events = EPOLLRDHUP, .data.ptr = self};
    epoll_ctl (self->api->hangups, EPOLL_CTL_ADD, self->socket, &event);
    self->watched = true;
    return true;
}
