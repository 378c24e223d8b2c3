//  remote_link: requests to web servers, over connections that are kept
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_link.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/stint.h"
#include "common/text/stint_text.h"
#include "worker/data/source/data_library.h"
#include "worker/data/source/remote_curl.h"

#include <assert.h>
#include <ctype.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#define BUFFER_SIZE (256L << 10)  //  Most bytes that libcurl reads from a socket at once
#define SILENCE_LEAST_MS 1000     //  Shortest limit for a machine that is silent
#define BRIEF_MS 2000             //  Limit for a stall of a brief request

struct remote_link {
    remote_curl_t curl;            //  libcurl
    CURLM *multi;                  //  Keeps the connections
    CURL *easy;                    //  The request
    struct curl_slist *headers;    //  Headers of the request
    remote_answer_t answer;        //  Answer to it
    bool running;                  //  The request is in `multi`
    bool begun;                    //  Bytes of the body have arrived
    bool reads;                    //  The connection is not used for uploads
    bool paused;                   //  libcurl keeps bytes until there is room
    CURLcode result;               //  How the request has ended
    char error [CURL_ERROR_SIZE];  //  libcurl's message
    uint8_t *target;               //  Memory of the reader for the next bytes
    size_t room;                   //  Bytes that fit there
    size_t got;                    //  Bytes that were written there
    uint8_t *rest;                 //  A part that did not fit
    size_t rest_size;              //  Its size
    size_t rest_room;              //  Allocated bytes
    size_t rest_at;                //  Bytes of it that were read
    int file;                      //  File with the body of the request
    uint64_t file_from;            //  First byte of the body there
    uint64_t file_at;              //  Next byte to send
    uint64_t file_end;             //  End of the body
    int64_t usual_ms;              //  Limit for a stall
    int64_t stall_ms;              //  Limit for a stall of this request
    int64_t waited_ms;             //  Time that the link has waited since it last checked
    uint64_t moved;                //  Bytes that were sent or received since then
};

//  ---------------------------------------------------------------------------------
//  Callbacks of libcurl

//  Takes bytes of the answer: into the buffer of the reader, or else aside. When both are
//  in use, libcurl keeps the bytes and stops reading.

static size_t
s_on_body (char *bytes, size_t one, size_t size, void *argument)
{
    remote_link_t *self = argument;
    (void) one;
    self->begun = true;
    if (size <= self->room - self->got && self->rest_size == 0) {
        memcpy (self->target + self->got, bytes, size);
        self->got += size;
    }
    else if (self->rest_size == 0) {
        self->rest = stint_renew (self->rest, &self->rest_room, size);
        memcpy (self->rest, bytes, size);
        self->rest_size = size;
        self->rest_at = 0;
    }
    else {
        self->paused = true;
        return CURL_WRITEFUNC_PAUSE;
    }
    self->moved += size;
    return size;
}

static void
s_read_header (remote_answer_t *answer, const char *line)
{
    const char *value;
    if ((value = stint_text_header (line, "ETag"))) {
        snprintf (answer->version, sizeof answer->version, "%s", value);
        answer->strong = *value == '"' && strlen (value) < sizeof answer->version;
    }
    else if ((value = stint_text_header (line, "Last-Modified")) && !answer->version [0])
        snprintf (answer->version, sizeof answer->version, "%s", value);
    else if ((value = stint_text_header (line, "x-amz-bucket-region")))
        snprintf (answer->region, sizeof answer->region, "%s", value);
    else if ((value = stint_text_header (line, "WWW-Authenticate")))
        answer->kerberos |= strncasecmp (value, "Negotiate", 9) == 0;
    else if ((value = stint_text_header (line, "Content-Range"))) {
        const char *total = strchr (value, '/');
        if (strncasecmp (value, "bytes ", 6) == 0 && isdigit ((unsigned char) value [6]))
            answer->first = strtoll (value + 6, NULL, 10);
        if (total && isdigit ((unsigned char) total [1]))
            answer->total = strtoll (total + 1, NULL, 10);
    }
}

//  Reads one line of the headers. Several answers can precede the one to the request: "200
//  Connection established" of a proxy, 100, 103, or 417 before libcurl sends the request
//  again. Each begins with a status, so the last one remains. Headers behind the body do
//  not describe the file.

static size_t
s_on_header (char *bytes, size_t one, size_t size, void *argument)
{
    remote_link_t *self = argument;
    char line [512];
    size_t length = size < sizeof line ? size : sizeof line - 1;
    (void) one;
    memcpy (line, bytes, length);
    while (length > 0 && (line [length - 1] == '\r' || line [length - 1] == '\n'))
        length--;
    line [length] = '\0';
    self->moved += size;
    if (self->begun)
        return size;
    if (strncmp (line, "HTTP/", 5) == 0) {
        const char *status = strchr (line, ' ');
        self->answer = (remote_answer_t){.size = -1, .first = -1, .total = -1};
        self->answer.status = status ? (int) strtol (status, NULL, 10) : 0;
    }
    else
        s_read_header (&self->answer, line);
    return size;
}

//  Gives libcurl the next bytes of the body of the request.

static size_t
s_on_send (char *bytes, size_t one, size_t room, void *argument)
{
    remote_link_t *self = argument;
    uint64_t left = self->file_end - self->file_at;
    ssize_t size = 0;
    (void) one;
    if (left > 0)
        size = pread (self->file, bytes, left < room ? (size_t) left : room,
                      (off_t) self->file_at);
    if (size < 0 || (size == 0 && left > 0))
        return CURL_READFUNC_ABORT;
    self->file_at += (uint64_t) size;
    self->moved += (uint64_t) size;
    return (size_t) size;
}

//  libcurl sends the body again if a kept connection was closed meanwhile.

static int
s_on_seek (void *argument, curl_off_t offset, int origin)
{
    remote_link_t *self = argument;
    if (origin != SEEK_SET)
        return CURL_SEEKFUNC_CANTSEEK;
    self->file_at = self->file_from + (uint64_t) offset;
    return CURL_SEEKFUNC_OK;
}

//  Returns how long the machine of a server may be silent. This is shorter than the limit
//  for a stall: even if a server is busy, its kernel accepts connections and answers
//  probes.

static int
s_silence_ms (const remote_link_t *self)
{
    int64_t third = self->usual_ms / 3;
    return (int) (third > SILENCE_LEAST_MS ? third : SILENCE_LEAST_MS);
}

//  Keeps a connection, which may be logged in, from the programs that this process starts,
//  and lets the kernel probe the other machine.

static int
s_on_socket (void *argument, curl_socket_t file, curlsocktype purpose)
{
    const remote_link_t *self = argument;
    const int silence_ms = s_silence_ms (self);
    const int second = 1;
    const int probes = silence_ms > 2000 ? silence_ms / 1000 - 1 : 1;
    (void) purpose;
    setsockopt (file, SOL_SOCKET, SO_KEEPALIVE, &second, sizeof second);
    setsockopt (file, IPPROTO_TCP, TCP_KEEPIDLE, &second, sizeof second);
    setsockopt (file, IPPROTO_TCP, TCP_KEEPINTVL, &second, sizeof second);
    setsockopt (file, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
    //  This limit would also break an upload to a server that takes no bytes for a while
    if (self->reads)
        setsockopt (file, IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms, sizeof silence_ms);
    return fcntl (file, F_SETFD, FD_CLOEXEC) == 0 ? CURL_SOCKOPT_OK : CURL_SOCKOPT_ERROR;
}

//  ---------------------------------------------------------------------------------
//  The loop

//  Ends the request. libcurl closes its connection unless the whole answer was read.

static void
s_stop (remote_link_t *self)
{
    if (self->running)
        self->curl.multi_remove_handle (self->multi, self->easy);
    self->running = false;
}

//  Lets libcurl read and write what is possible now.

static void
s_step (remote_link_t *self)
{
    int running = 0;
    int left = 0;
    if (self->paused && self->rest_size == 0) {
        self->paused = false;
        self->curl.easy_pause (self->easy, CURLPAUSE_CONT);
        //  libcurl must copy bytes that find no room, so it reads no more in this step.
        if (self->got > 0)
            return;
    }
    self->curl.multi_perform (self->multi, &running);
    for (CURLMsg *note; (note = self->curl.multi_info_read (self->multi, &left));) {
        if (note->msg == CURLMSG_DONE) {
            self->result = note->data.result;
            s_stop (self);
        }
    }
}

//  Waits for the server. Ends the request if the server stalls.

static void
s_wait (remote_link_t *self)
{
    int64_t since = stint_clock_ms ();
    self->curl.multi_poll (self->multi, NULL, 0, (int) (self->stall_ms - self->waited_ms),
                           NULL);
    self->waited_ms += stint_clock_ms () - since;
    if (self->waited_ms < self->stall_ms)
        return;
    if (self->moved < (uint64_t) self->stall_ms) {
        snprintf (self->error, sizeof self->error, "the server has stalled for %d s",
                  (int) (self->waited_ms / 1000));
        self->result = CURLE_OPERATION_TIMEDOUT;
        s_stop (self);
    }
    self->waited_ms = 0;
    self->moved = 0;
}

//  ---------------------------------------------------------------------------------
//  Requests

remote_link_t *
remote_link_new (int64_t stall_ms)
{
    remote_link_t *self = stint_make (1, sizeof *self);
    data_library_must (remote_curl_open (&self->curl, "reading files at servers"));
    self->multi = self->curl.multi_init ();
    assert (self->multi);
    self->usual_ms = stall_ms;
    return self;
}

void
remote_link_destroy (remote_link_t **self_p)
{
    remote_link_t *self = *self_p;
    if (!self)
        return;
    s_stop (self);
    if (self->easy)
        self->curl.easy_cleanup (self->easy);
    self->curl.multi_cleanup (self->multi);
    self->curl.slist_free_all (self->headers);
    free (self->rest);
    free (self);
    *self_p = NULL;
}

static void
s_add_header (remote_link_t *self, const char *header)
{
    self->headers = self->curl.slist_append (self->headers, header);
    assert (self->headers);
}

//  Signs the request with the key of the worker (AWS Signature, version 4). The signature
//  does not cover the body: the file would have to be read twice.

static void
s_sign (remote_link_t *self, const remote_key_t *key)
{
    char text [sizeof key->token + 64];
    if (!key->name [0])
        return;
    snprintf (text, sizeof text, "aws:amz:%s:s3", key->region);
    self->curl.easy_setopt (self->easy, CURLOPT_AWS_SIGV4, text);
    self->curl.easy_setopt (self->easy, CURLOPT_USERNAME, key->name);
    self->curl.easy_setopt (self->easy, CURLOPT_PASSWORD, key->secret);
    s_add_header (self, "x-amz-content-sha256: UNSIGNED-PAYLOAD");
    snprintf (text, sizeof text, "x-amz-security-token: %s", key->token);
    if (key->token [0])
        s_add_header (self, text);
}

//  Names the file with the authorities that may sign the certificates of servers. For S3,
//  the variable of Amazon's tools comes first.

static void
s_set_authorities (remote_link_t *self, const remote_request_t *request)
{
    const char *path = request->key ? getenv ("AWS_CA_BUNDLE") : NULL;
    path = path && *path ? path : remote_curl_authorities ();
    if (path)
        self->curl.easy_setopt (self->easy, CURLOPT_CAINFO, path);
}

//  Sets the method and the body.

static void
s_set_body (remote_link_t *self, const remote_request_t *request)
{
    CURL *easy = self->easy;
    self->file = request->file;
    self->file_from = self->file_at = request->from;
    self->file_end = request->from + request->size;
    if (strcmp (request->method, "PUT") == 0) {
        self->curl.easy_setopt (easy, CURLOPT_UPLOAD, 1L);
        self->curl.easy_setopt (easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t) request->size);
        self->curl.easy_setopt (easy, CURLOPT_UPLOAD_BUFFERSIZE, BUFFER_SIZE);
        return;
    }
    if (strcmp (request->method, "POST") == 0) {
        self->curl.easy_setopt (easy, CURLOPT_POSTFIELDS,
                                request->text ? request->text : "");
    }
    self->curl.easy_setopt (easy, CURLOPT_CUSTOMREQUEST, request->method);
}

static void
s_set (remote_link_t *self, const remote_request_t *request)
{
    //  A new handle knows no password of the last host. The connections are in `multi`.
    if (self->easy)
        self->curl.easy_cleanup (self->easy);
    self->curl.slist_free_all (self->headers);
    self->headers = NULL;
    CURL *easy = self->easy = self->curl.easy_init ();
    assert (easy);
    self->reads = strcmp (request->method, "GET") == 0 && !request->key;
    self->curl.easy_setopt (easy, CURLOPT_URL, request->url);
    self->curl.easy_setopt (easy, CURLOPT_PATH_AS_IS, 1L);
    self->curl.easy_setopt (easy, CURLOPT_PROTOCOLS_STR, "http,https");
    self->curl.easy_setopt (easy, CURLOPT_HTTP_VERSION, (long) CURL_HTTP_VERSION_1_1);
    self->curl.easy_setopt (
        easy, CURLOPT_NETRC,
        (long) (request->netrc ? CURL_NETRC_OPTIONAL : CURL_NETRC_IGNORED));
    self->curl.easy_setopt (easy, CURLOPT_USERAGENT, "stint/" STINT_VERSION);
    self->curl.easy_setopt (easy, CURLOPT_CONNECTTIMEOUT_MS, (long) s_silence_ms (self));
    self->curl.easy_setopt (easy, CURLOPT_BUFFERSIZE, BUFFER_SIZE);
    self->curl.easy_setopt (easy, CURLOPT_NOSIGNAL, 1L);
    self->curl.easy_setopt (easy, CURLOPT_ERRORBUFFER, self->error);
    self->curl.easy_setopt (easy, CURLOPT_SOCKOPTFUNCTION, s_on_socket);
    self->curl.easy_setopt (easy, CURLOPT_SOCKOPTDATA, self);
    self->curl.easy_setopt (easy, CURLOPT_WRITEFUNCTION, s_on_body);
    self->curl.easy_setopt (easy, CURLOPT_WRITEDATA, self);
    self->curl.easy_setopt (easy, CURLOPT_HEADERFUNCTION, s_on_header);
    self->curl.easy_setopt (easy, CURLOPT_HEADERDATA, self);
    self->curl.easy_setopt (easy, CURLOPT_READFUNCTION, s_on_send);
    self->curl.easy_setopt (easy, CURLOPT_READDATA, self);
    self->curl.easy_setopt (easy, CURLOPT_SEEKFUNCTION, s_on_seek);
    self->curl.easy_setopt (easy, CURLOPT_SEEKDATA, self);
    s_set_authorities (self, request);
    s_set_body (self, request);
    for (int at = 0; at < REMOTE_HEADERS; at++) {
        if (request->headers [at])
            s_add_header (self, request->headers [at]);
    }
    if (request->key)
        s_sign (self, request->key);
    self->curl.easy_setopt (easy, CURLOPT_HTTPHEADER, self->headers);
}

//  Returns what a proxy has answered when it was asked to connect to the server, or 0.

static int
s_proxy_status (const remote_link_t *self)
{
    long status = 0;
    self->curl.easy_getinfo (self->easy, CURLINFO_HTTP_CONNECTCODE, &status);
    return (int) status;
}

//  Completes the answer, of which libcurl has read the headers. Returns false if there is
//  none: what a proxy has said before is no answer of the server.

static bool
s_complete_answer (remote_link_t *self)
{
    curl_off_t value = 0;
    if (!self->begun && self->result != CURLE_OK) {
        const int proxy = s_proxy_status (self);
        if (proxy >= 300)
            snprintf (self->error, sizeof self->error,
                      "the proxy does not connect to the server (HTTP status %d): see "
                      "https_proxy and no_proxy",
                      proxy);
        self->answer = (remote_answer_t){.size = -1, .first = -1, .total = -1};
        return false;
    }
    if (self->curl.easy_getinfo (self->easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &value)
        == 0)
        self->answer.size = value;
    if (self->curl.easy_getinfo (self->easy, CURLINFO_RETRY_AFTER, &value) == 0)
        self->answer.retry_ms = value * 1000;
    return true;
}

bool
remote_link_send (remote_link_t *self, const remote_request_t *request)
{
    //  The connection is kept if only the end of the last answer has not been noticed.
    if (self->running && !self->paused && self->rest_size == 0) {
        self->room = self->got = 0;
        s_step (self);
    }
    s_stop (self);
    s_set (self, request);
    self->answer = (remote_answer_t){.size = -1, .first = -1, .total = -1};
    self->begun = self->paused = false;
    self->room = self->got = self->rest_size = 0;
    self->stall_ms = self->usual_ms * (request->slow ? 10 : 1);
    if (request->brief && self->stall_ms > BRIEF_MS)
        self->stall_ms = BRIEF_MS;
    self->waited_ms = 0;
    self->moved = 0;
    self->error [0] = '\0';
    self->result = CURLE_OK;
    self->curl.multi_add_handle (self->multi, self->easy);
    self->running = true;
    s_step (self);
    while (self->running && !self->begun) {
        s_wait (self);
        if (self->running)
            s_step (self);
    }
    return s_complete_answer (self);
}

const remote_answer_t *
remote_link_answer (const remote_link_t *self)
{
    return &self->answer;
}

//  Reads bytes that did not fit before.

static size_t
s_read_rest (remote_link_t *self, uint8_t *bytes, size_t room)
{
    size_t size = self->rest_size - self->rest_at;
    size = size < room ? size : room;
    memcpy (bytes, self->rest + self->rest_at, size);
    self->rest_at += size;
    if (self->rest_at == self->rest_size)
        self->rest_size = 0;
    return size;
}

ssize_t
remote_link_read (remote_link_t *self, uint8_t *bytes, size_t room)
{
    self->target = bytes;
    self->room = room;
    self->got = 0;
    while (self->got == 0) {
        if (self->rest_size > 0) {
            self->got = s_read_rest (self, bytes, room);
            break;
        }
        if (!self->running)
            break;
        s_step (self);
        if (self->got == 0 && self->rest_size == 0 && self->running)
            s_wait (self);
    }
    ssize_t size = (ssize_t) self->got;
    self->room = self->got = 0;
    return size > 0 || self->result == CURLE_OK ? size : -1;
}

const char *
remote_link_target (const remote_link_t *self)
{
    char *target = NULL;
    self->curl.easy_getinfo (self->easy, CURLINFO_REDIRECT_URL, &target);
    return target;
}

const char *
remote_link_reason (const remote_link_t *self, bool *final)
{
    CURLcode code = self->result;
    const int proxy = s_proxy_status (self);
    *final = code == CURLE_URL_MALFORMAT || code == CURLE_UNSUPPORTED_PROTOCOL
             || code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE
             || code == CURLE_ABORTED_BY_CALLBACK || (proxy >= 400 && proxy < 500);
    if (code == CURLE_OK)
        return "the server ended its answer too early";
    return self->error [0] ? self->error : self->curl.easy_strerror (code);
}
