//  http_daemon: sets up libmicrohttpd for a server that runs in its program's event loop
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/http/http_daemon.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/os/stint_log.h"

static void
s_on_log (void *event, const char *format, va_list arguments)
{
    char text [256];
    vsnprintf (text, sizeof text, format, arguments);
    text [strcspn (text, "\n")] = 0;
    const stint_field_t fields [] = {stint_field_text ("text", text), stint_field_end ()};
    stint_log_fields (STINT_LOG_DEBUG, event, fields);
}

struct MHD_Daemon *
http_daemon_start (const http_daemon_settings_t *settings)
{
    void *context = settings->context;
    unsigned flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_ERROR_LOG;
    if (settings->key)
        flags |= MHD_USE_TLS;
    struct MHD_OptionItem plain [] = {{MHD_OPTION_END, 0, NULL}};
    struct MHD_OptionItem tls [] = {{MHD_OPTION_HTTPS_MEM_CERT, 0, settings->certificate},
                                    {MHD_OPTION_HTTPS_MEM_KEY, 0, settings->key},
                                    {MHD_OPTION_END, 0, NULL}};
    //  The logger comes first, so that it gets the errors of the other options
    // clang-format off
    return MHD_start_daemon (flags, 0, NULL, NULL, settings->on_request, context,
        MHD_OPTION_EXTERNAL_LOGGER, s_on_log, settings->log_event,
        MHD_OPTION_LISTEN_SOCKET, settings->socket,
        MHD_OPTION_CONNECTION_LIMIT, settings->max_connections,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, settings->header_bytes,
        MHD_OPTION_CONNECTION_TIMEOUT, settings->idle_timeout_s,
        MHD_OPTION_NOTIFY_CONNECTION, settings->on_connection, context,
        MHD_OPTION_URI_LOG_CALLBACK, settings->on_target, context,
        MHD_OPTION_NOTIFY_COMPLETED, settings->on_end, context,
        MHD_OPTION_ARRAY, settings->key ? tls : plain,
        MHD_OPTION_END);
    // clang-format on
}

int
http_daemon_fd (struct MHD_Daemon *daemon)
{
    return MHD_get_daemon_info (daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
}

int64_t
http_daemon_due (struct MHD_Daemon *daemon, int64_t now)
{
    MHD_UNSIGNED_LONG_LONG wait_ms;
    if (MHD_get_timeout (daemon, &wait_ms) != MHD_YES || wait_ms >= INT_MAX)
        return INT64_MAX;
    return now + (int64_t) wait_ms;
}

int
http_connection_fd (struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *property =
        MHD_get_connection_info (connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    return property->connect_fd;
}

tcp_peer_t
http_connection_peer (struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *property =
        MHD_get_connection_info (connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    return tcp_peer_of (property->client_addr);
}
