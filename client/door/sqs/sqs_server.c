//  sqs_server: answers clients of Amazon SQS, in the loop of stint-door
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_server.h"

#include <limits.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "client/door/sqs/sqs_call.h"
#include "client/door/sqs/sqs_visit.h"
#include "client/shared/http/http_daemon.h"
#include "client/shared/http/tcp_listen.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/os/stint_exit.h"
#include "common/os/stint_require.h"

#define PROGRAM "stint-door"
#define CONNECTIONS 16384u               //  Most connections
#define HEADERS_MAX ((size_t) 16 << 10)  //  Memory of a connection, for its headers
#define SILENCE_S 300u                   //  Longest time without an octet
#define STRANGER_MS 30000  //  Time for the first accepted request of a connection

struct sqs_server {
    sqs_visits_t visits;            //  What the requests share
    struct MHD_Daemon *daemon;      //  The library's server
    int epoll;                      //  Descriptors of that server and of the service
    char *pem [2];                  //  Certificates and private key for TLS, or null
    char url [TCP_PEER_SIZE + 16];  //  Where the server listens
};

static void
s_on_connection (void *argument, struct MHD_Connection *connection, void **line_p,
                 enum MHD_ConnectionNotificationCode code)
{
    sqs_visits_t *visits = argument;
    sqs_line_t *line = *line_p;
    if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
        sqs_line_settle (line, visits);
        free (line);
        *line_p = NULL;
        return;
    }
    line = *line_p = stint_make (1, sizeof *line);
    line->fd = http_connection_fd (connection);
    line->peer = http_connection_peer (connection);
    line->deadline = stint_clock_ms () + STRANGER_MS;
    TAILQ_INSERT_TAIL (&visits->strangers, line, link);
}

//  Starts the library's server, which takes the socket.

static bool
s_start_daemon (sqs_server_t *self, int socket)
{
    sqs_visits_t *visits = &self->visits;
    self->daemon = http_daemon_start (&(http_daemon_settings_t){
        .socket = socket,
        .certificate = self->pem [0],
        .key = self->pem [1],
        .max_connections = CONNECTIONS,
        .header_bytes = HEADERS_MAX,
        .idle_timeout_s = SILENCE_S,
        .log_event = "sqs.http",
        .context = visits,
        .on_connection = s_on_connection,
        .on_target = sqs_visit_on_target,
        .on_request = sqs_visit_on_request,
        .on_end = sqs_visit_on_end,
    });
    if (!self->daemon) {
        fputs (PROGRAM ": the certificate or the key for TLS cannot be used\n", stderr);
        return false;
    }
    struct epoll_event event = {.events = EPOLLIN};
    self->epoll = epoll_create1 (EPOLL_CLOEXEC);
    stint_require (self->epoll >= 0, "epoll_create1");
    int rc = epoll_ctl (self->epoll, EPOLL_CTL_ADD, http_daemon_fd (self->daemon), &event)
             | epoll_ctl (self->epoll, EPOLL_CTL_ADD, visits->service.epoll, &event);
    stint_require (rc == 0, "epoll_ctl");
    return true;
}

//  Prepares all but the library's server. Returns an exit code, or STINT_PROGRAM_GO_ON.

static int
s_prepare (sqs_server_t *self, const sqs_settings_t *settings, int socket)
{
    char address [TCP_PEER_SIZE], problem [PATH_MAX + 256];
    tcp_peer_t own = tcp_listen_address (socket);
    snprintf (self->url, sizeof self->url, "%s://%s",
              settings->certificate ? "https" : "http", tcp_peer_print (&own, address));
    if (!sqs_service_start (&self->visits.service, settings, address, problem,
                            sizeof problem)) {
        fprintf (stderr, PROGRAM ": %s\n", problem);
        return STINT_PROGRAM_DENIED;
    }
    if (!tcp_peer_is_loopback (&own) && !settings->keys) {
        fprintf (stderr,
                 PROGRAM ": other machines can reach %s, so clients need keys: --sqs-keys "
                         "FOLDER\n",
                 address);
        return STINT_PROGRAM_USAGE;
    }
    if (!tcp_peer_is_loopback (&own) && !settings->certificate)
        fprintf (stderr,
                 PROGRAM ": %s is plain HTTP, which others on the network can read and "
                         "repeat:\n       use a proxy with TLS, or --tls-certificate and "
                         "--tls-key\n",
                 address);
    if (!settings->certificate)
        return STINT_PROGRAM_GO_ON;
    self->pem [0] = tcp_listen_pem (PROGRAM, settings->certificate);
    self->pem [1] = tcp_listen_pem (PROGRAM, settings->private_key);
    return self->pem [0] && self->pem [1] ? STINT_PROGRAM_GO_ON : STINT_PROGRAM_FILE;
}

sqs_server_t *
sqs_server_new (const sqs_settings_t *settings, int *code)
{
    int socket = tcp_listen (PROGRAM, "--listen-sqs", settings->listen);
    *code = STINT_PROGRAM_LISTEN;
    if (socket < 0)
        return NULL;
    sqs_server_t *self = stint_make (1, sizeof *self);
    self->epoll = -1;
    self->visits.salt = stint_dealer_random ();
    TAILQ_INIT (&self->visits.strangers);
    *code = s_prepare (self, settings, socket);
    if (*code != STINT_PROGRAM_GO_ON)
        close (socket);
    else if (!s_start_daemon (self, socket))
        *code = STINT_PROGRAM_FILE;
    if (*code != STINT_PROGRAM_GO_ON)
        sqs_server_destroy (&self);
    return self;
}

void
sqs_server_destroy (sqs_server_t **self_p)
{
    sqs_server_t *self = *self_p;
    if (!self)
        return;
    self->visits.stopped = true;
    sqs_service_stop (&self->visits.service);
    //  The library must not have suspended connections at its end
    sqs_calls_abort (&self->visits.service);
    if (self->daemon) {
        MHD_run (self->daemon);
        MHD_stop_daemon (self->daemon);
    }
    if (self->epoll >= 0)
        close (self->epoll);
    free (self->pem [0]);
    free (self->pem [1]);
    free (self);
    *self_p = NULL;
}

const char *
sqs_server_url (const sqs_server_t *self)
{
    return self->url;
}

int
sqs_server_listener (const sqs_server_t *self)
{
    return MHD_get_daemon_info (self->daemon, MHD_DAEMON_INFO_LISTEN_FD)->listen_fd;
}

int
sqs_server_fd (const sqs_server_t *self)
{
    return self->epoll;
}

//  Ends the connections that have had no accepted request in time, so that strangers cannot
//  use up the connections. Returns the next deadline.

static int64_t
s_end_strangers (sqs_visits_t *visits, int64_t now)
{
    sqs_line_t *line;
    while ((line = TAILQ_FIRST (&visits->strangers)) && now >= line->deadline) {
        sqs_line_settle (line, visits);
        shutdown (line->fd, SHUT_RDWR);
    }
    return line ? line->deadline : INT64_MAX;
}

int64_t
sqs_server_turn (sqs_server_t *self)
{
    sqs_visits_t *visits = &self->visits;
    MHD_run (self->daemon);
    visits->resumed = false;
    sqs_service_turn (&visits->service);
    int64_t due = sqs_calls_wake (&visits->service), now = stint_clock_ms ();
    due = stint_clock_earlier (due, s_end_strangers (visits, now));
    due = stint_clock_earlier (due,
                               visits->resumed ? now : sqs_service_due (&visits->service));
    return stint_clock_earlier (due, http_daemon_due (self->daemon, now));
}
