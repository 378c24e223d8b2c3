//  share_server: serves the files of a worker by HTTP
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/share/share_server.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"
#include "worker/data/source/data_library.h"

#include <assert.h>
#include <inttypes.h>
#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define THREADS 4         //  Threads that answer requests
#define CONNECTIONS 1024  //  Limit of connections
#define SILENCE_S 60      //  Longest time without an octet
#define RANGE "bytes="    //  Beginning of a range in bytes

//  The functions of libmicrohttpd, without the prefix "MHD_".

typedef struct {
    struct MHD_Daemon *(*start_daemon) (unsigned flags, uint16_t port,
                                        MHD_AcceptPolicyCallback accept, void *accepts,
                                        MHD_AccessHandlerCallback answer, void *answers,
                                        ...);
    void (*stop_daemon) (struct MHD_Daemon *daemon);
    const char *(*lookup_connection_value) (struct MHD_Connection *connection,
                                            enum MHD_ValueKind kind, const char *name);
    enum MHD_Result (*queue_response) (struct MHD_Connection *connection, unsigned status,
                                       struct MHD_Response *response);
    struct MHD_Response *(*create_response_from_buffer) (size_t size, void *buffer,
                                                         enum MHD_ResponseMemoryMode mode);
    struct MHD_Response *(*create_response_from_fd_at_offset64) (uint64_t size, int file,
                                                                 uint64_t offset);
    enum MHD_Result (*add_response_header) (struct MHD_Response *response, const char *name,
                                            const char *value);
    void (*destroy_response) (struct MHD_Response *response);
} s_http_t;

struct share_server {
    const share_folder_t *folder;  //  Folder with the files
    s_http_t http;                 //  libmicrohttpd
    struct MHD_Daemon *daemon;     //  Its server
};

//  Loads libmicrohttpd, which only the server needs. Ends the program with an error message
//  if it is not installed.

static void
s_load (s_http_t *self)
{
    static const char *const names [] = {"MHD_start_daemon",
                                         "MHD_stop_daemon",
                                         "MHD_lookup_connection_value",
                                         "MHD_queue_response",
                                         "MHD_create_response_from_buffer",
                                         "MHD_create_response_from_fd_at_offset64",
                                         "MHD_add_response_header",
                                         "MHD_destroy_response"};
    static_assert (sizeof names / sizeof *names == sizeof *self / sizeof (void *),
                   "a name for each function");
    data_library_must (data_library_open ("libmicrohttpd.so.12", "libmicrohttpd12",
                                          "serving files", names,
                                          sizeof names / sizeof *names, self));
}

//  Reads a number. Returns false if there is none.

static bool
s_read_number (const char **at, uint64_t *number)
{
    const char *first = *at;
    *number = 0;
    for (; **at >= '0' && **at <= '9' && *at - first < 19; (*at)++)
        *number = *number * 10 + (uint64_t) (**at - '0');
    return *at > first;
}

unsigned
share_server_range (const char *value, uint64_t whole, uint64_t *from, uint64_t *size)
{
    uint64_t last;
    *from = 0;
    *size = whole;
    if (!value || strncmp (value, RANGE, sizeof RANGE - 1) != 0)
        return MHD_HTTP_OK;
    const char *at = value + sizeof RANGE - 1;
    uint64_t first;
    bool begins = s_read_number (&at, &first);
    bool dash = *at == '-';
    at += dash;
    bool ends = s_read_number (&at, &last);
    if (!dash || *at || !(begins || ends) || (begins && ends && last < first))
        return MHD_HTTP_OK;
    if (!ends)
        last = UINT64_MAX;
    if (!begins) {  //  The last bytes of the file
        first = last < whole ? whole - last : 0;
        last = last > 0 ? UINT64_MAX : 0;
    }
    if (first >= whole || (!begins && last == 0))
        return MHD_HTTP_RANGE_NOT_SATISFIABLE;
    *from = first;
    *size = (last < whole ? last + 1 : whole) - first;
    return MHD_HTTP_PARTIAL_CONTENT;
}

static enum MHD_Result
s_answer (const share_server_t *self, struct MHD_Connection *connection, unsigned status)
{
    struct MHD_Response *response =
        self->http.create_response_from_buffer (0, NULL, MHD_RESPMEM_PERSISTENT);
    enum MHD_Result result = self->http.queue_response (connection, status, response);
    self->http.destroy_response (response);
    return result;
}

//  Answers with a file, or a range of it. The kernel copies the file to the socket.

static enum MHD_Result
s_send (const share_server_t *self, struct MHD_Connection *connection, const char *name)
{
    uint64_t whole;
    uint64_t from;
    uint64_t size;
    int file = share_folder_file (self->folder, name, &whole);
    if (file < 0)
        return s_answer (self, connection, MHD_HTTP_NOT_FOUND);
    const char *range = self->http.lookup_connection_value (connection, MHD_HEADER_KIND,
                                                            MHD_HTTP_HEADER_RANGE);
    unsigned status = share_server_range (range, whole, &from, &size);
    if (status == MHD_HTTP_RANGE_NOT_SATISFIABLE)
        size = 0;
    struct MHD_Response *response =
        self->http.create_response_from_fd_at_offset64 (size, file, from);
    assert (response);
    char text [96];
    if (status == MHD_HTTP_PARTIAL_CONTENT)
        snprintf (text, sizeof text, "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64, from,
                  from + size - 1, whole);
    else
        snprintf (text, sizeof text, "bytes */%" PRIu64, whole);
    self->http.add_response_header (response, MHD_HTTP_HEADER_ACCEPT_RANGES, "bytes");
    if (status != MHD_HTTP_OK)
        self->http.add_response_header (response, MHD_HTTP_HEADER_CONTENT_RANGE, text);
    enum MHD_Result result = self->http.queue_response (connection, status, response);
    self->http.destroy_response (response);
    return result;
}

//  Returns the part of the address behind the secret, or null if the secret is wrong. The
//  time does not depend on the number of correct characters.

static const char *
s_behind_secret (const share_server_t *self, const char *address)
{
    if (strlen (address) < SHARE_SECRET + 2 || address [SHARE_SECRET + 1] != '/')
        return NULL;
    bool right = stint_text_same_secret (address + 1, self->folder->secret, SHARE_SECRET);
    return right ? address + SHARE_SECRET + 2 : NULL;
}

static enum MHD_Result
s_on_request (void *argument, struct MHD_Connection *connection, const char *address,
              const char *method, const char *version, const char *upload,
              size_t *upload_size, void **state)
{
    static int begun;
    const share_server_t *self = argument;
    (void) version;
    (void) upload;
    if (!*state) {  //  Only the headers have arrived
        *state = &begun;
        return MHD_YES;
    }
    if (*upload_size > 0) {
        *upload_size = 0;
        return MHD_YES;
    }
    const char *name = s_behind_secret (self, address);
    if (!name)
        return s_answer (self, connection, MHD_HTTP_NOT_FOUND);
    if (strcmp (method, MHD_HTTP_METHOD_DELETE) == 0)
        return s_answer (self, connection,
                         share_folder_drop (self->folder, name) ? MHD_HTTP_NO_CONTENT
                                                                : MHD_HTTP_NOT_FOUND);
    return strcmp (method, MHD_HTTP_METHOD_GET) == 0
                   || strcmp (method, MHD_HTTP_METHOD_HEAD) == 0
               ? s_send (self, connection, name)
               : s_answer (self, connection, MHD_HTTP_METHOD_NOT_ALLOWED);
}

share_server_t *
share_server_new (const share_folder_t *folder, int listener)
{
    share_server_t *self = stint_make (1, sizeof *self);
    self->folder = folder;
    s_load (&self->http);
    self->daemon = self->http.start_daemon (
        MHD_USE_EPOLL_INTERNAL_THREAD, 0, NULL, NULL, s_on_request, self,
        MHD_OPTION_LISTEN_SOCKET, listener, MHD_OPTION_THREAD_POOL_SIZE, THREADS,
        MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS, MHD_OPTION_CONNECTION_TIMEOUT, SILENCE_S,
        MHD_OPTION_END);
    if (!self->daemon)
        share_server_destroy (&self);
    return self;
}

void
share_server_destroy (share_server_t **self_p)
{
    assert (self_p);
    share_server_t *self = *self_p;
    if (!self)
        return;
    if (self->daemon)
        self->http.stop_daemon (self->daemon);
    free (self);
    *self_p = NULL;
}
