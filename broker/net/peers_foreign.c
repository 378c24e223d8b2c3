//  peers_foreign: recognizes peers that speak another protocol, and logs what helps them
//  SPDX-License-Identifier: MPL-2.0
//
//  Without keys, the messages of such a peer reach the broker. With keys, libzmq refuses
//  the peer during the handshake, and reports only why.

#include "broker/net/peers_foreign.h"

#include <string.h>
#include <zmq.h>

#include "broker/net/libc.h"
#include "common/os/stint_log.h"

#define REPORTS "inproc://foreign"
#define LOOK_MAX 65536  //  Most reports that are read at a time

#define DOOR "stint-door lets programs of the ZeroMQ guide use this broker: man stint-door"
#define WEB "the page and the metrics of this broker are at stint-web: man stint-web"
#define KEY                                                                                \
    "a program of stint needs a key: stint key new; programs of the ZeroMQ guide need "    \
    "stint-door: man stint-door"

static bool
s_begins (stint_bytes_t frame, const char *text)
{
    size_t size = strlen (text);
    return frame.size >= size && memcmp (frame.data, text, size) == 0;
}

static bool
s_is (stint_bytes_t frame, const char *text)
{
    return frame.size == strlen (text) && s_begins (frame, text);
}

const char *
peers_foreign_guess (const stint_bytes_t *frames, size_t count, const char **hint)
{
    *hint = DOOR;
    for (size_t at = 0; at < count && at < 3; at++) {
        if (s_begins (frames [at], "MDPC0"))
            return "MDP, as a client";
        if (s_begins (frames [at], "MDPW0"))
            return "MDP, as a worker";
    }
    if (count == 1
        && (s_is (frames [0], "\1") || s_is (frames [0], "\2") || s_is (frames [0], "READY")
            || s_is (frames [0], "HEARTBEAT")))
        return "Paranoid Pirate, as a worker";
    if (count > 1 && frames [0].size == 0)
        return "plain requests of a REQ socket";
    *hint = "";
    return "another protocol";
}

static void
s_log (const char *speaks, const char *hint, size_t frames)
{
    stint_log (STINT_LOG_WARNING, "peer.foreign", stint_field_number ("frames", frames),
               stint_field_text ("speaks", speaks),
               *hint ? stint_field_text ("hint", hint) : stint_field_end ());
}

void
peers_foreign_log (const stint_bytes_t *frames, size_t count)
{
    const char *hint;
    const char *speaks = peers_foreign_guess (frames, count, &hint);
    s_log (speaks, hint, count);
}

//  ---------------------------------------------------------------------------------
//  Failed handshakes

void *
peers_foreign_watch (void *context, void *router)
{
    //  Without a reader, the first report would stop the socket of all peers
    void *watch = zmq_socket (context, ZMQ_PAIR);
    const int none = 0;
    if (!watch)
        return NULL;
    if (zmq_socket_monitor (router, REPORTS, ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL) != 0) {
        zmq_close (watch);
        return NULL;
    }
    //  With a limit, libzmq would stop serving all peers while many reports are unread
    zmq_setsockopt (watch, ZMQ_RCVHWM, &none, sizeof none);
    zmq_connect (watch, REPORTS);
    return watch;
}

void
peers_foreign_look (void *watch)
{
    uint8_t event [6];
    char endpoint [256];
    bool keyless = false;
    if (libc_browsers () > 0)
        s_log ("HTTP", WEB, 0);
    for (int count = 0; watch && count < LOOK_MAX; count++) {
        if (zmq_recv (watch, event, sizeof event, ZMQ_DONTWAIT) < (int) sizeof event)
            break;
        zmq_recv (watch, endpoint, sizeof endpoint, ZMQ_DONTWAIT);
        //  An event is a number of two bytes and a value of four
        int32_t value;
        memcpy (&value, event + 2, sizeof value);
        keyless = keyless || value == ZMQ_PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH;
    }
    if (keyless)
        s_log ("ZeroMQ without a key, or with one where none is needed", KEY, 0);
}
