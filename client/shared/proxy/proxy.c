//  proxy: a client and workers of the broker, on behalf of peers that speak HTTP
//  SPDX-License-Identifier: MPL-2.0

#include <poll.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/library/stint_client_key.h"
#include "client/shared/proxy/proxy_worker.h"
#include "common/containers/stint_index.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/proto/stint_note.h"
#include "common/proto/stint_task_options.h"

#define LEAVE_MS 1000  //  Longest wait for the broker at the end
#define PINGS 2        //  See proxy_worker.h

struct proxy {
    char *broker;                                //  Endpoint of the broker, or a list
    char *key_file;                              //  Key for the broker; null: none
    proxy_worker_t pattern;                      //  What all workers have in common
    int epoll;                                   //  Descriptors of client and workers
    proxy_worker_t *workers [PROXY_GROUPS_MAX];  //  Workers, one for each group
    uint32_t count;                              //  Number of workers
    proxy_waits_t refused;                       //  Waits without a worker
};

static uint64_t
s_mix (uint64_t number, const char *text)
{
    return stint_index_text ((const uint8_t *) text, strlen (text), number);
}

//  Returns a number that no other running server has, and that this one has again after a
//  restart: only one process can listen at an address in a network namespace.

static uint64_t
s_identity (const proxy_settings_t *settings, const stint_key_t *key)
{
    stint_clock_t clock = {0, 0};
    struct stat network;
    uint64_t boot = stint_clock_begin (&clock).boot;
    if (boot == 0 || stat ("/proc/self/ns/net", &network) != 0)
        return stint_dealer_random ();
    uint64_t place = stint_index_mix (boot) ^ network.st_ino;
    return s_mix (s_mix (place, settings->address), key->public_key);
}

proxy_t *
proxy_new (const proxy_settings_t *settings, char *problem, size_t size)
{
    stint_key_t key = {.role = STINT_ROLE_CLIENT};
    if (settings->key_file
        && stint_key_load (&key, settings->key_file, problem, size) != STINT_OK)
        return NULL;
    proxy_t *self = stint_make (1, sizeof *self);
    char host [32] = "";
    gethostname (host, sizeof host - 1);
    snprintf (self->pattern.name, sizeof self->pattern.name, "%s/%.16s/%d", host,
              settings->role, (int) getpid ());
    self->pattern.identity = s_identity (settings, &key);
    self->pattern.at_once = settings->at_once;
    self->broker = stint_copy (settings->broker);
    self->key_file = settings->key_file ? stint_copy (settings->key_file) : NULL;
    TAILQ_INIT (&self->refused);
    stint_client_t *client = self->pattern.client = stint_client_new (settings->broker);
    stint_client_set_key (client, settings->key_file);
    self->epoll = epoll_create1 (EPOLL_CLOEXEC);
    struct epoll_event event = {.events = EPOLLIN};
    if (epoll_ctl (self->epoll, EPOLL_CTL_ADD, stint_client_fd (client), &event) != 0) {
        snprintf (problem, size, "this process has no free file descriptor");
        proxy_destroy (&self);
    }
    return self;
}

//  Sends the ends of all workers until they are durable, or until the time is over.

static void
s_flush (proxy_t *self)
{
    struct pollfd item = {self->epoll, POLLIN, 0};
    for (int64_t until = stint_clock_ms () + LEAVE_MS; stint_clock_ms () < until;) {
        int64_t due = stint_clock_earlier (proxy_turn (self), until) - stint_clock_ms ();
        uint32_t ends = 0;
        for (uint32_t at = 0; at < self->count; at++)
            ends += self->workers [at]->end_count;
        if (ends == 0)
            return;
        poll (&item, 1, due > 0 ? (int) due : 0);
    }
}

void
proxy_destroy (proxy_t **self_p)
{
    proxy_t *self = *self_p;
    if (!self)
        return;
    while (!TAILQ_EMPTY (&self->refused))
        proxy_wait_remove (TAILQ_FIRST (&self->refused), &self->refused);
    for (uint32_t at = 0; at < self->count; at++) {
        proxy_worker_leave (self->workers [at]);
        self->workers [at]->due = 0;
    }
    stint_calls_drop (self->pattern.client);
    s_flush (self);
    while (self->count > 0)
        proxy_worker_destroy (&self->workers [--self->count]);
    stint_client_destroy (&self->pattern.client);
    if (self->epoll >= 0)
        close (self->epoll);
    free (self->broker);
    free (self->key_file);
    free (self);
    *self_p = NULL;
}

stint_client_t *
proxy_client (const proxy_t *self)
{
    return self->pattern.client;
}

int
proxy_fd (const proxy_t *self)
{
    return self->epoll;
}

bool
proxy_is_idle (const proxy_t *self)
{
    return self->count == 0;
}

int64_t
proxy_turn (proxy_t *self)
{
    struct epoll_event events [PROXY_GROUPS_MAX + 1];
    int count = self->count ? epoll_wait (self->epoll, events, PROXY_GROUPS_MAX + 1, 0) : 0;
    for (int at = 0; at < count; at++)
        if (events [at].data.ptr)
            ((proxy_worker_t *) events [at].data.ptr)->due = 0;
    int64_t now = stint_clock_ms ();
    for (uint32_t at = 0; at < self->count; at++)
        if (now >= self->workers [at]->due && !self->workers [at]->over)
            proxy_worker_turn (self->workers [at]);
    for (uint32_t at = self->count; at-- > 0;) {
        if (!self->workers [at]->over)
            continue;
        proxy_worker_destroy (&self->workers [at]);
        self->workers [at] = self->workers [--self->count];
    }
    proxy_wait_t *wait = TAILQ_FIRST (&self->refused);
    if (wait) {
        proxy_wait_tell (wait, STINT_ERR_FULL,
                         "this server has no room for a further group");
        proxy_wait_remove (wait, &self->refused);
    }
    int span = stint_client_process (self->pattern.client);
    int64_t due = !TAILQ_EMPTY (&self->refused) ? now : span < 0 ? INT64_MAX : now + span;
    for (uint32_t at = 0; at < self->count; at++)
        due = stint_clock_earlier (due, self->workers [at]->due);
    return due < now ? now : due;
}

//  ---------------------------------------------------------------------------------
//  Takes, keeps and ends

//  Returns the worker of a group, or null. Its next turn is due at once.

static proxy_worker_t *
s_find (proxy_t *self, const char *group)
{
    for (uint32_t at = 0; at < self->count; at++) {
        proxy_worker_t *worker = self->workers [at];
        if (!worker->over && strcmp (worker->group, group) == 0) {
            worker->due = 0;
            return worker;
        }
    }
    return NULL;
}

//  Returns the place for a new worker: a free one, or else that of the worker that has been
//  idle for the longest time. PROXY_GROUPS_MAX: there is none.

static uint32_t
s_place (const proxy_t *self)
{
    uint32_t place = self->count;
    for (uint32_t at = 0; self->count == PROXY_GROUPS_MAX && at < self->count; at++) {
        const proxy_worker_t *worker = self->workers [at];
        if (proxy_worker_is_idle (worker)
            && (place == self->count || worker->used_at < self->workers [place]->used_at))
            place = at;
    }
    return place;
}

//  Returns the worker of a group, which it creates if necessary. Returns null if there is
//  no room for it.

static proxy_worker_t *
s_worker (proxy_t *self, const char *group)
{
    assert (stint_wire_name_valid (stint_bytes_of (group)));
    proxy_worker_t *worker = s_find (self, group);
    uint32_t place = worker ? 0 : s_place (self);
    if (worker || place == PROXY_GROUPS_MAX)
        return worker;
    worker = proxy_worker_new (&self->pattern, self->broker, self->key_file);
    if (!worker)
        return NULL;
    snprintf (worker->group, sizeof worker->group, "%s", group);
    worker->identity = s_mix (worker->identity, group) | 1;
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = worker};
    if (epoll_ctl (self->epoll, EPOLL_CTL_ADD, worker->watch.epoll, &event) != 0) {
        proxy_worker_destroy (&worker);
        return NULL;
    }
    if (place < self->count)
        proxy_worker_destroy (&self->workers [place]);
    else
        self->count++;
    self->workers [place] = worker;
    return worker;
}

static proxy_wait_t *
s_add (proxy_t *self, const char *group, proxy_wait_t wish)
{
    proxy_worker_t *worker = s_worker (self, group);
    proxy_wait_t *wait = stint_make (1, sizeof *wait);
    *wait = wish;
    wait->worker = worker;
    proxy_waits_t *list = !worker                    ? &self->refused
                          : wait->kind == PROXY_TAKE ? &worker->takes
                                                     : &worker->asks;
    TAILQ_INSERT_TAIL (list, wait, link);
    if (worker && wait->hold_ms > worker->hold_ms)
        worker->hold_ms = wait->hold_ms;
    if (worker)
        wait->pings = worker->pings + PINGS + (worker->ping != 0);
    return wait;
}

proxy_wait_t *
proxy_take (proxy_t *self, const char *group, uint32_t count, int64_t hold_ms,
            int64_t until, proxy_fn *done, void *argument)
{
    assert (count > 0 && count <= PROXY_TAKE_MAX);
    int64_t least = stint_clock_ms () + STINT_TIMEOUT_MS;
    int64_t deadline = until + STINT_HEARTBEAT_MS;
    return s_add (self, group,
                  (proxy_wait_t){.kind = PROXY_TAKE,
                                 .count = count,
                                 .hold_ms = hold_ms,
                                 .until = until,
                                 .deadline = deadline > least ? deadline : least,
                                 .done = done,
                                 .argument = argument});
}

proxy_wait_t *
proxy_keep (proxy_t *self, proxy_attempt_t attempt, int64_t hold_ms, int64_t deadline,
            proxy_fn *done, void *argument)
{
    return s_add (self, attempt.group,
                  (proxy_wait_t){.kind = PROXY_KEEP,
                                 .item = {.id = attempt.id, .fence = attempt.fence},
                                 .hold_ms = hold_ms,
                                 .deadline = deadline,
                                 .done = done,
                                 .argument = argument});
}

proxy_wait_t *
proxy_end (proxy_t *self, proxy_attempt_t attempt, int verdict, int64_t delay_ms,
           stint_bytes_t body, int64_t deadline, proxy_fn *done, void *argument)
{
    assert (verdict >= 0 && verdict <= STINT_REFUSE && body.size <= STINT_PAYLOAD_MAX);
    assert (delay_ms >= 0 && delay_ms <= STINT_SPAN_MAX);
    if (verdict != 0 && body.size > STINT_ERROR_MAX)
        body.size = STINT_ERROR_MAX;
    uint8_t *copy = stint_resize (NULL, body.size + 1);
    if (body.size > 0)
        memcpy (copy, body.data, body.size);
    return s_add (self, attempt.group,
                  (proxy_wait_t){.kind = PROXY_END,
                                 .item = {.id = attempt.id,
                                          .fence = attempt.fence,
                                          .verdict = (uint32_t) verdict,
                                          .delay = (uint64_t) delay_ms,
                                          .body = {copy, body.size}},
                                 .deadline = deadline,
                                 .done = done,
                                 .argument = argument});
}

void
proxy_progress (proxy_t *self, proxy_attempt_t attempt, uint32_t done, const char *text)
{
    proxy_worker_t *worker = s_find (self, attempt.group);
    proxy_hold_t *hold =
        worker ? proxy_held_find (worker->held, attempt.id, attempt.fence) : NULL;
    if (!hold)
        return;
    free (hold->note);
    hold->note = stint_copy_part (text, stint_note_cut (stint_bytes_of (text)).size);
    hold->done = done < STINT_NOTE_DONE ? done : STINT_NOTE_DONE;
    hold->noted = worker->noted = true;
}

void
proxy_return (proxy_t *self, proxy_attempt_t attempt)
{
    proxy_worker_t *worker = s_find (self, attempt.group);
    proxy_hold_t *hold =
        worker ? proxy_held_find (worker->held, attempt.id, attempt.fence) : NULL;
    if (!hold)
        return;
    proxy_held_remove (worker->held, hold);
    proxy_worker_return (worker, attempt.id, attempt.fence);
}

void
proxy_leave (proxy_t *self, const char *group)
{
    proxy_worker_t *worker = s_find (self, group);
    if (worker)
        worker->leaving = true;
}

void
proxy_forget (proxy_wait_t **self_p)
{
    proxy_wait_t *self = *self_p;
    if (!self)
        return;
    self->done = NULL;
    if (self->worker)
        self->worker->due = 0;
    *self_p = NULL;
}
