//  stint_zmtp: connects to the local socket of a broker as a DEALER, without libzmq
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_zmtp.h"
#include "common/net/stint_probe.h"
#include "common/os/stint_clock.h"

#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define GREETING 64   //  Bytes of a greeting
#define VERSION 10    //  Offset of the major version in a greeting
#define MECHANISM 12  //  Offset of the name of the mechanism in a greeting
#define COMMAND 4     //  Flags of a command with a size of one byte

//  The start of the command READY, up to the value of its first property
#define READY "\5READY\13Socket-Type\0\0\0\6"

//  Sends the greeting and READY together. A new socket has room for both.

static bool
s_introduce (int file)
{
    static const char ready [] = READY "DEALER";
    uint8_t bytes [GREETING + 2 + sizeof ready - 1] = {0xff,
                                                       [VERSION - 1] = 0x7f,
                                                       3,
                                                       0,
                                                       'N',
                                                       'U',
                                                       'L',
                                                       'L',
                                                       [GREETING] = COMMAND,
                                                       sizeof ready - 1};
    memcpy (bytes + GREETING + 2, ready, sizeof ready - 1);
    return send (file, bytes, sizeof bytes, MSG_NOSIGNAL) == (ssize_t) sizeof bytes;
}

//  Reads exactly `size` bytes, so that messages after the handshake stay in the socket.

static bool
s_read (int file, uint8_t *bytes, size_t size, int64_t deadline)
{
    struct pollfd item = {file, POLLIN, 0};
    while (size > 0) {
        int64_t left_ms = deadline - stint_clock_ms ();
        if (poll (&item, 1, left_ms > 0 ? (int) left_ms : 0) != 1)
            return false;
        ssize_t got = read (file, bytes, size);
        if (got <= 0)
            return false;
        bytes += got;
        size -= (size_t) got;
    }
    return true;
}

//  Returns true if the peer answers with the greeting and the READY of a ROUTER. A broker
//  that refuses the user sends the command ERROR instead.

static bool
s_is_accepted (int file, int64_t deadline)
{
    static const char ready [] = READY "ROUTER";
    uint8_t head [GREETING + 2];
    uint8_t command [UINT8_MAX] = {0};
    return s_read (file, head, sizeof head, deadline) && head [0] == 0xff
           && head [VERSION] >= 3 && memcmp (head + MECHANISM, "NULL", sizeof "NULL") == 0
           && head [GREETING] == COMMAND
           && s_read (file, command, head [GREETING + 1], deadline)
           && memcmp (command, ready, sizeof ready - 1) == 0;
}

stint_direct_t *
stint_zmtp_connect (const char *endpoint, int wait_ms)
{
    int file = stint_probe_open_local (endpoint);
    if (file < 0)
        return NULL;
    if (s_introduce (file) && s_is_accepted (file, stint_clock_ms () + wait_ms))
        return stint_direct_new_zmtp (file);
    close (file);
    return NULL;
}
