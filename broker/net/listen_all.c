//  listen_all: binds all endpoints at which a broker serves its clients and workers
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/listen_all.h"
#include "broker/net/peers_foreign.h"
#include "common/net/stint_socket.h"
#include "common/os/stint_exit.h"
#include "common/os/stint_log.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

//  Binds to the tcp endpoints, or to all others.

static int
s_bind (listen_all_t *self, const listen_options_t *options, bool tcp, char *error,
        size_t error_size)
{
    int code = 0;
    for (size_t index = 0; index < options->count && !code; index++) {
        const char *endpoint = options->endpoints [index];
        self->bound [index].group = options->group;
        self->bound [index].shares = true;
        if (listen_is_tcp (endpoint) == tcp)
            code = listen_bind (self->router, endpoint, options->seed, &self->bound [index],
                                error, error_size);
    }
    return code;
}

//  Requires keys for tcp, unless the options allow none. Returns 0, or an exit code.

static int
s_guard (listen_all_t *self, const listen_options_t *options, char *error,
         size_t error_size)
{
    bool tcp = false;
    for (size_t index = 0; index < options->count; index++) {
        tcp |= listen_is_tcp (options->endpoints [index]);
        if (options->insecure && !listen_is_local (options->endpoints [index])) {
            snprintf (
                error, error_size,
                "cannot listen on %s: --insecure is for the loopback only: 127.0.0.1, "
                "[::1]",
                options->endpoints [index]);
            return STINT_PROGRAM_CONFIG;
        }
    }
    if (!tcp || options->insecure)
        return 0;
    self->auth = auth_new (self->context, options->keys, error, error_size);
    return self->auth ? 0 : STINT_PROGRAM_CONFIG;
}

//  Also listens with the key that is to replace the broker's own one, at an endpoint of its
//  own: libzmq takes the key of a server when it binds an endpoint.

static int
s_bind_next (listen_all_t *self, const listen_options_t *options, char *error,
             size_t error_size)
{
    const stint_key_t *next = self->auth ? auth_next_key (self->auth) : NULL;
    if (!next || !listen_use_key (self->router, next))
        return 0;
    listen_bound_t *bound = &self->bound [self->count++];
    bound->shares = true;
    int code =
        listen_bind (self->router, next->listen, options->seed, bound, error, error_size);
    if (!code)
        stint_log (STINT_LOG_INFO, "broker.next_key",
                   stint_field_text ("endpoint", bound->endpoint));
    return code;
}

//  libzmq's limit of 1023 sockets does not apply to peers; only the limit of open files
//  does (host.h). Endpoints with a key are bound last, because the key applies to all later
//  ones.

int
listen_all_start (listen_all_t *self, const listen_options_t *options, char *error,
                  size_t error_size)
{
    *self = (listen_all_t){.context = listen_context (), .count = options->count};
    self->router = self->context ? listen_socket (self->context, options->seed) : NULL;
    self->bound = calloc (options->count + 1, sizeof *self->bound);
    assert (self->bound);
    if (!self->router) {
        snprintf (error, error_size, "cannot make a socket: %s", zmq_strerror (errno));
        return STINT_PROGRAM_LISTEN;
    }
    self->foreign = peers_foreign_watch (self->context, self->router);
    int code = s_guard (self, options, error, error_size);
    if (!code)
        code = s_bind (self, options, false, error, error_size);
    if (!code && self->auth && !listen_use_key (self->router, auth_key (self->auth))) {
        snprintf (error, error_size, "this libzmq cannot check keys for tcp: %s",
                  zmq_strerror (errno));
        code = STINT_PROGRAM_LISTEN;
    }
    if (!code)
        code = s_bind (self, options, true, error, error_size);
    return code ? code : s_bind_next (self, options, error, error_size);
}

int
listen_all_find (const listen_all_t *self, uid_t user, pid_t process, uint64_t token)
{
    int file = -1;
    for (size_t index = 0; index < self->count && file < 0; index++) {
        listen_memory_t *memory = self->bound [index].memory;
        file = memory ? listen_memory_find (memory, user, process, token) : -1;
    }
    return file;
}

void
listen_all_stop (listen_all_t *self)
{
    for (size_t index = 0; index < self->count; index++)
        listen_remove_file (&self->bound [index]);
    if (self->foreign) {
        zmq_socket_monitor (self->router, NULL, 0);
        zmq_close (self->foreign);
    }
    if (self->router)
        zmq_close (self->router);
    auth_destroy (&self->auth);
    if (self->context)
        zmq_ctx_term (self->context);
    for (size_t index = 0; index < self->count; index++)
        listen_end (&self->bound [index]);
    free (self->bound);
    *self = (listen_all_t){0};
}

int
listen_all_asked_fd (const listen_all_t *self)
{
    return self->auth ? stint_socket_file (auth_socket (self->auth)) : -1;
}

bool
listen_all_is_asked (const listen_all_t *self)
{
    return self->auth && (stint_socket_events (auth_socket (self->auth)) & ZMQ_POLLIN);
}

void
listen_all_admit (listen_all_t *self)
{
    uint32_t entered = auth_answer (self->auth);
    for (size_t index = 0; index < self->count && entered; index++)
        listen_note_entered (&self->bound [index], entered);
}
