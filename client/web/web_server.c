//  web_server: answers visitors over HTTP
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/web_server.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "client/shared/http/http_daemon.h"
#include "client/web/web_visit.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"

#define HEADERS_MAX ((size_t) 32 << 10)  //  Memory of a connection, for its headers
#define SILENCE_S 30                     //  Longest time without an octet
#define TICK_MS 500                      //  Longest time between two turns
#define EVENT_MS 1500                    //  Longest time between two events

//  Makes room for another connection of an address that has too many: ends the one that has
//  been idle for the longest time. Others could otherwise get no connection.

static void
s_make_room (web_server_t *self, const tcp_peer_t *peer)
{
    uint32_t count = 0;
    web_line_t *line, *idle = NULL;
    LIST_FOREACH (line, &self->lines, link)
    {
        if (!IN6_ARE_ADDR_EQUAL (&line->peer.address, &peer->address))
            continue;
        count++;
        if (line->deadline < INT64_MAX && (!idle || line->deadline < idle->deadline))
            idle = line;
    }
    if (count < WEB_PEER_LINES || !idle)
        return;
    idle->deadline = INT64_MAX;
    shutdown (idle->fd, SHUT_RDWR);
}

//  Counts a connection, or forgets it. The library keeps the pointer for each connection.

static void
s_on_connection (void *argument, struct MHD_Connection *connection, void **line_p,
                 enum MHD_ConnectionNotificationCode code)
{
    web_server_t *self = argument;
    web_line_t *line = *line_p;
    if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
        LIST_REMOVE (line, link);
        free (line);
        *line_p = NULL;
        return;
    }
    line = stint_make (1, sizeof *line);
    *line_p = line;
    line->fd = http_connection_fd (connection);
    line->peer = http_connection_peer (connection);
    line->deadline = self->now + WEB_REQUEST_MS;
    s_make_room (self, &line->peer);
    LIST_INSERT_HEAD (&self->lines, line, link);
}

web_server_t *
web_server_new (const web_server_settings_t *settings)
{
    web_server_t *self = stint_make (1, sizeof *self);
    self->settings = *settings;
    self->now = stint_clock_ms ();
    struct sockaddr_storage own = {.ss_family = AF_UNSPEC};
    socklen_t size = sizeof own;
    getsockname (settings->socket, (struct sockaddr *) &own, &size);
    tcp_peer_t place = tcp_peer_of ((struct sockaddr *) &own);
    snprintf (self->cookie, sizeof self->cookie, "stint_web_%u", place.port);
    if (*settings->token)
        web_access_make_cookie (self->cookie, settings->token, self->value);
    http_daemon_settings_t http = {.socket = settings->socket,
                                   .certificate = settings->certificate,
                                   .key = settings->key,
                                   .max_connections = WEB_CONNECTIONS,
                                   .header_bytes = HEADERS_MAX,
                                   .idle_timeout_s = SILENCE_S,
                                   .log_event = "web.http",
                                   .context = self,
                                   .on_connection = s_on_connection,
                                   .on_request = web_visit_on_request,
                                   .on_end = web_visit_on_end};
    self->daemon = http_daemon_start (&http);
    if (!self->daemon) {
        free (self);
        return NULL;
    }
    char address [TCP_PEER_SIZE];
    api_settings_t api = settings->api;
    tcp_peer_print (&place, address);
    api.address = address;
    self->api = api_new (&api);
    return self;
}

void
web_server_destroy (web_server_t **self_p)
{
    web_server_t *self = *self_p;
    if (!self)
        return;
    //  The library must not have suspended connections at its end
    web_stream_end (self);
    web_share_clean (self, true);
    web_visit_on_snapshot (self);
    api_stop (self->api);
    MHD_run (self->daemon);
    api_stop (self->api);
    MHD_stop_daemon (self->daemon);
    api_destroy (&self->api);
    free (self);
    *self_p = NULL;
}

int
web_server_fd (const web_server_t *self)
{
    return http_daemon_fd (self->daemon);
}

int
web_server_api_fd (const web_server_t *self)
{
    return api_fd (self->api);
}

int
web_server_wait (const web_server_t *self)
{
    int most = LIST_EMPTY (&self->late) ? TICK_MS : TICK_MS / 10;
    int64_t now = stint_clock_ms ();
    int64_t due = stint_clock_earlier (self->api_due, http_daemon_due (self->daemon, now));
    due = stint_clock_earlier (due, now + most);
    return due > now ? (int) (due - now) : 0;
}

//  Ends connections that have not sent a whole request in time. A visitor who sends one
//  octet after another would otherwise keep a connection for ever.

static void
s_end_slow (web_server_t *self)
{
    web_line_t *line;
    LIST_FOREACH (line, &self->lines, link)
    {
        if (self->now >= line->deadline)
            shutdown (line->fd, SHUT_RDWR);
    }
}

void
web_server_turn (web_server_t *self)
{
    self->now = stint_clock_ms ();
    if (self->stream_count > 0 && self->now - self->event_at >= EVENT_MS)
        web_stream_tell (self);
    if (!LIST_EMPTY (&self->late) && self->now >= self->late_until)
        web_visit_on_snapshot (self);
    api_turn (self->api);
    MHD_run (self->daemon);
    self->api_due = api_turn (self->api);
    web_share_clean (self, false);
    s_end_slow (self);
    web_visit_attend (self);
}

void
web_server_take (web_server_t *self, web_ask_t *ask)
{
    self->now = stint_clock_ms ();
    if (ask->kind == WEB_ASK_VIEW || ask->kind == WEB_ASK_ACTION) {
        web_share_take (self, ask);
        return;
    }
    web_board_take (self->settings.board, ask);
    web_visit_on_snapshot (self);
    if (self->stream_count > 0)
        web_stream_tell (self);
}
