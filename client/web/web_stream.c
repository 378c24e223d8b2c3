//  web_stream: event streams, which tell pages what has changed
//  SPDX-License-Identifier: MPL-2.0

#include <stdlib.h>
#include <string.h>

#include "client/web/web_reply.h"
#include "client/web/web_views.h"
#include "client/web/web_visit.h"
#include "common/containers/stint_memory.h"

//  Called by the library when it can send more. Suspends the connection if there is nothing
//  to send; web_stream_tell resumes it.

static ssize_t
s_read (void *argument, uint64_t position, char *buffer, size_t most)
{
    web_visit_t *visit = argument;
    web_server_t *server = visit->server;
    (void) position;
    if (!server->event)  //  See web_stream_end
        return MHD_CONTENT_READER_END_OF_STREAM;
    if (visit->sent == visit->event_size) {
        if (visit->serial == server->serial) {
            visit->suspended = true;
            MHD_suspend_connection (visit->connection);
            return 0;
        }
        free (visit->event);
        visit->event = stint_resize (NULL, server->event_size);
        memcpy (visit->event, server->event, server->event_size);
        visit->event_size = server->event_size;
        visit->serial = server->serial;
        visit->sent = 0;
    }
    size_t size = visit->event_size - visit->sent;
    size = size < most ? size : most;
    memcpy (buffer, visit->event + visit->sent, size);
    visit->sent += size;
    return (ssize_t) size;
}

enum MHD_Result
web_stream_begin (web_visit_t *visit)
{
    web_server_t *server = visit->server;
    if (server->stream_count >= WEB_STREAMS)
        return web_reply_fail (visit->connection, WEB_STATUS_GONE,
                               "too many pages are open", "close some of them");
    LIST_INSERT_HEAD (&server->streams, visit, link);
    visit->linked = true;
    server->stream_count++;
    if (server->stream_count == 1)  //  The last event may be from the day before
        web_stream_tell (server);
    return http_respond (
        visit->connection, WEB_STATUS_OK,
        api_protect (http_stream (visit->connection, s_read, visit), "text/event-stream"));
}

static void
s_resume (web_server_t *server)
{
    web_visit_t *visit;
    LIST_FOREACH (visit, &server->streams, link)
    {
        if (visit->suspended) {
            visit->suspended = false;
            MHD_resume_connection (visit->connection);
        }
    }
}

void
web_stream_tell (web_server_t *server)
{
    free (server->event);
    FILE *file = stint_open_text (&server->event, &server->event_size);
    fputs ("event: overview\ndata: ", file);
    web_board_print (server->settings.board, server->settings.may, server->now, file);
    fputs ("\n\n", file);
    fclose (file);
    server->serial++;
    server->event_at = server->now;
    s_resume (server);
}

void
web_stream_end (web_server_t *server)
{
    free (server->event);
    server->event = NULL;
    s_resume (server);
}
