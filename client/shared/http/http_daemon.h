//  http_daemon: sets up libmicrohttpd for a server that runs in its program's event loop
//  SPDX-License-Identifier: MPL-2.0
//
//  The daemon has no thread. Its owner calls MHD_run when http_daemon_fd is readable or
//  http_daemon_due has come. Handlers may suspend connections, but the owner must resume
//  all of them before MHD_stop_daemon.

#ifndef CLIENT_HTTP_DAEMON_H
#define CLIENT_HTTP_DAEMON_H

#include <microhttpd.h>

#include "client/shared/http/tcp_peer.h"

//  Receives the target of a request before it is decoded. Returns the request's context.
typedef void *http_target_fn (void *context, const char *target,
                              struct MHD_Connection *connection);

typedef struct {
    int socket;                //  Listening socket, which the daemon takes
    char *certificate;         //  Certificates in PEM format, or null for plain HTTP
    char *key;                 //  Their private key, or null for plain HTTP
    unsigned max_connections;  //  Limit of simultaneous connections
    size_t header_bytes;       //  Memory of a connection, for its headers
    unsigned idle_timeout_s;   //  Longest time without an octet
    const char *log_event;     //  Name of the library's debug messages; a string literal

    void *context;                               //  First argument of the handlers
    MHD_NotifyConnectionCallback on_connection;  //  A connection was opened or closed
    http_target_fn *on_target;                   //  A request begins; may be null
    MHD_AccessHandlerCallback on_request;        //  Headers or a part of a body arrived
    MHD_RequestCompletedCallback on_end;         //  A request was answered or aborted
} http_daemon_settings_t;

//  Starts a daemon, which borrows the strings and the context until it is stopped. Returns
//  null if the library refuses, usually because of the certificate or the key.
struct MHD_Daemon *http_daemon_start (const http_daemon_settings_t *settings);

//  Returns the descriptor that is readable when the daemon has work.
int http_daemon_fd (struct MHD_Daemon *daemon);

//  Returns the time in ms at which the daemon must run even without input, or INT64_MAX.
int64_t http_daemon_due (struct MHD_Daemon *daemon, int64_t now);

//  Return the socket of a connection, and the address of its client.
int http_connection_fd (struct MHD_Connection *connection);
tcp_peer_t http_connection_peer (struct MHD_Connection *connection);

#endif
