//  api: the turns of the callers, and the timers of the requests
//  SPDX-License-Identifier: MPL-2.0

#include <sys/epoll.h>
#include <unistd.h>

#include "client/web/api/api_visit.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/os/stint_require.h"

#define EVENTS 64  //  Most descriptors that one turn looks at

api_t *
api_new (const api_settings_t *settings)
{
    api_t *self = stint_make (1, sizeof *self);
    self->settings = *settings;
    self->timer_at = INT64_MAX;
    self->epoll = epoll_create1 (EPOLL_CLOEXEC);
    self->hangups = epoll_create1 (EPOLL_CLOEXEC);
    stint_require (self->epoll >= 0 && self->hangups >= 0, "epoll_create1");
    struct epoll_event event = {.events = EPOLLIN};
    int rc = epoll_ctl (self->epoll, EPOLL_CTL_ADD, self->hangups, &event);
    stint_require (rc == 0, "epoll_ctl");
    return self;
}

void
api_drain (api_t *self)
{
    api_caller_t *caller;
    LIST_FOREACH (caller, &self->callers, link)
    {
        proxy_drain (caller->proxy);
        caller->due = 0;
    }
}

bool
api_is_idle (const api_t *self)
{
    const api_caller_t *caller;
    LIST_FOREACH (caller, &self->callers, link)
    {
        if (!proxy_is_idle (caller->proxy))
            return false;
    }
    return true;
}

void
api_stop (api_t *self)
{
    api_visit_t *visit;
    LIST_FOREACH (visit, &self->visits, link)
    {
        api_visit_abandon (visit);
    }
}

void
api_destroy (api_t **self_p)
{
    api_t *self = *self_p;
    for (api_caller_t *caller = LIST_FIRST (&self->callers), *next; caller; caller = next) {
        next = LIST_NEXT (caller, link);
        api_caller_destroy (caller);
    }
    close (self->hangups);
    close (self->epoll);
    free (self);
    *self_p = NULL;
}

int
api_fd (const api_t *self)
{
    return self->epoll;
}

//  Gives up the requests whose peers have closed their connections. libmicrohttpd does not
//  notice that while a connection is suspended.

static void
s_notice_hangups (const api_t *self)
{
    struct epoll_event events [EVENTS];
    int count = epoll_wait (self->hangups, events, EVENTS, 0);
    for (int at = 0; at < count; at++)
        api_visit_abandon (events [at].data.ptr);
}

static void
s_run_timers (api_t *self, int64_t now)
{
    api_visit_t *visit;
    self->timer_at = INT64_MAX;
    LIST_FOREACH (visit, &self->visits, link)
    {
        api_step_fn *timer = visit->timer;
        if (timer && now >= visit->timer_at) {
            visit->timer = NULL;
            timer (visit);
        }
        else if (timer)
            self->timer_at = stint_clock_earlier (self->timer_at, visit->timer_at);
    }
}

int64_t
api_turn (api_t *self)
{
    struct epoll_event events [EVENTS];
    int count =
        LIST_EMPTY (&self->callers) ? 0 : epoll_wait (self->epoll, events, EVENTS, 0);
    for (int at = 0; at < count; at++) {
        if (events [at].data.ptr)
            ((api_caller_t *) events [at].data.ptr)->due = 0;
        else
            s_notice_hangups (self);
    }
    int64_t now = stint_clock_ms (), due = INT64_MAX;
    if (now >= self->timer_at)
        s_run_timers (self, now);
    for (api_caller_t *caller = LIST_FIRST (&self->callers), *next; caller; caller = next) {
        bool needed = now < caller->due || api_caller_turn (caller, now);
        next = LIST_NEXT (caller, link);
        if (needed)
            due = stint_clock_earlier (due, caller->due);
        else
            api_caller_destroy (caller);
    }
    due = self->resumed ? now : stint_clock_earlier (due, self->timer_at);
    self->resumed = false;
    return due;
}
