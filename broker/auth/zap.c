//  zap: answers libzmq when it asks whether a peer may connect (ZAP, ZeroMQ RFC 27)
//  SPDX-License-Identifier: MPL-2.0

#include "broker/auth/zap.h"

#include "common/net/stint_key.h"
#include "common/net/stint_socket.h"
#include "common/os/stint_log.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <zmq.h>

#define ASKED 7  //  Frames of a CURVE request

void *
zap_new (void *context)
{
    void *socket = zmq_socket (context, ZMQ_REP);
    if (socket && zmq_bind (socket, "inproc://zeromq.zap.01") != 0) {
        int why = errno;
        zmq_close (socket);
        errno = why;
        return NULL;
    }
    return socket;
}

bool
zap_receive (void *socket, zap_request_t *request)
{
    int more = 1;
    size_t size = sizeof more;
    request->count = 0;
    memset (request->sizes, 0, sizeof request->sizes);
    while (more) {
        uint8_t rest [256];
        bool room = request->count < ZAP_FRAMES;
        uint8_t *bytes = room ? request->bytes [request->count] : rest;
        int got =
            zmq_recv (socket, bytes, sizeof rest, request->count > 0 ? 0 : ZMQ_DONTWAIT);
        if (got < 0)
            return false;
        if (room)
            request->sizes [request->count++] =
                (size_t) got < sizeof rest ? (size_t) got : sizeof rest;
        zmq_getsockopt (socket, ZMQ_RCVMORE, &more, &size);
    }
    return true;
}

static bool
s_is (const zap_request_t *request, size_t at, const char *text)
{
    return request->sizes [at] == strlen (text)
           && memcmp (request->bytes [at], text, request->sizes [at]) == 0;
}

const uint8_t *
zap_key (const zap_request_t *request)
{
    bool sound = request->count == ASKED && s_is (request, 0, "1.0")
                 && s_is (request, 2, ZAP_DOMAIN) && s_is (request, 5, "CURVE")
                 && request->sizes [6] == ZAP_KEY_SIZE;
    return sound ? request->bytes [6] : NULL;
}

bool
zap_needs_no_key (const zap_request_t *request)
{
    return request->count == ASKED - 1 && s_is (request, 0, "1.0")
           && s_is (request, 2, ZAP_DOMAIN) && s_is (request, 5, "NULL");
}

static void
s_send (void *socket, const char *text, int flags)
{
    int rc = stint_socket_send_bytes (socket, text, strlen (text), flags);
    assert (rc >= 0 || errno == EHOSTUNREACH);
    (void) rc;
}

static void
s_answer (void *socket, const zap_request_t *request, const char *code, const char *text,
          const char *user)
{
    s_send (socket, "1.0", ZMQ_SNDMORE);
    zmq_send (socket, request->bytes [1], request->sizes [1], ZMQ_SNDMORE);
    s_send (socket, code, ZMQ_SNDMORE);
    s_send (socket, text, ZMQ_SNDMORE);
    s_send (socket, user, ZMQ_SNDMORE);
    s_send (socket, "", 0);
}

void
zap_accept (void *socket, const zap_request_t *request, const char *user)
{
    s_answer (socket, request, "200", "OK", user);
}

void
zap_refuse (void *socket, const zap_request_t *request)
{
    const uint8_t *bytes = zap_key (request);
    const char *why = bytes ? "there is no such key" : "it is not a CURVE request";
    char key [STINT_KEY_SIZE] = "", print [STINT_KEY_PRINT_SIZE], address [64];
    if (bytes)
        zmq_z85_encode (key, bytes, ZAP_KEY_SIZE);
    snprintf (address, sizeof address, "%.*s", (int) request->sizes [3],
              (const char *) request->bytes [3]);
    stint_log (STINT_LOG_WARNING, "key.refused", stint_field_text ("why", why),
               stint_field_text ("print", stint_key_print (key, print)),
               stint_field_text ("address", address));
    s_answer (socket, request, "400", why, "");
}
