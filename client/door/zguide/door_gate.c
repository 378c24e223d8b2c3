//  door_gate: which users may connect to the door, and what libzmq learns of their names
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_gate.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "client/shared/http/tcp_peer.h"
#include "common/os/stint_log.h"

#define FILES_MAX 1048576  //  Descriptors below this number can be connections
#define GREETING 64        //  Bytes that a peer sends first (ZMTP 3.0, ZeroMQ RFC 23)

//  Static, because functions of the C library have no argument for the state of this file.
static atomic_bool s_everyone;
static atomic_int s_spared = -1;

//  For each connection, how many bytes of the greeting are missing, plus 1; 0: its
//  handshake was read.
static atomic_uchar s_missing [FILES_MAX];

void
door_gate_open (bool everyone)
{
    atomic_store (&s_everyone, everyone);
}

void
door_gate_spare (int listener)
{
    atomic_store (&s_spared, listener);
}

//  ---------------------------------------------------------------------------------
//  Users

//  Finds the user whose process has made a connection. Returns false if it cannot be found.

static bool
s_find_user (int connection, const struct sockaddr *own, uid_t *user)
{
    struct ucred process;
    socklen_t size = sizeof process;
    if (own->sa_family == AF_UNIX) {
        bool known = getsockopt (connection, SOL_SOCKET, SO_PEERCRED, &process, &size) == 0;
        *user = known ? process.uid : 0;
        return known;
    }
    struct sockaddr_storage address = {.ss_family = AF_UNSPEC};
    size = sizeof address;
    if (getpeername (connection, (struct sockaddr *) &address, &size) != 0)
        return false;
    const tcp_peer_t peer = tcp_peer_of ((struct sockaddr *) &address);
    const tcp_peer_t here = tcp_peer_of (own);
    return tcp_peer_user (&peer, &here, user);
}

//  Returns true if the other end of a new connection may use the door.

static bool
s_may_enter (int listener, int connection)
{
    struct sockaddr_storage place = {.ss_family = AF_UNSPEC}, own = place;
    socklen_t place_size = sizeof place, own_size = sizeof own;
    uid_t user = 0;
    if (atomic_load (&s_everyone))
        return true;
    if (getsockname (listener, (struct sockaddr *) &place, &place_size) != 0
        || getsockname (connection, (struct sockaddr *) &own, &own_size) != 0)
        return false;
    const tcp_peer_t at = tcp_peer_of ((struct sockaddr *) &place);
    if (place.ss_family != AF_UNIX && !tcp_peer_is_loopback (&at))
        return true;
    bool known = s_find_user (connection, (struct sockaddr *) &own, &user);
    if (known && (user == 0 || user == geteuid ()))
        return true;
    stint_log (STINT_LOG_WARNING, "peer.refused",
               known ? stint_field_number ("user", user)
                     : stint_field_text ("user", "unknown"),
               stint_field_text ("hint", "--all-users serves all users of this machine"));
    return false;
}

//  libzmq handles ECONNABORTED, a connection that was given up.

static int
s_accept (int file, struct sockaddr *address, socklen_t *size, int flags)
{
    int accepted = (int) syscall (SYS_accept4, file, address, size, flags);
    bool spared = file == atomic_load (&s_spared);
    if (accepted >= 0 && !spared && !s_may_enter (file, accepted)) {
        close (accepted);
        errno = ECONNABORTED;
        return -1;
    }
    if (accepted >= 0 && accepted < FILES_MAX)
        atomic_store (&s_missing [accepted], spared ? 0 : GREETING + 1);
    return accepted;
}

//  ---------------------------------------------------------------------------------
//  Routing ids

//  Renames the property "Identity" of the command READY, which follows the greeting. libzmq
//  ignores properties that it does not know. The first octet is 4 for a short command, and
//  the second one is its size.

static void
s_hide_id (uint8_t *bytes, size_t size)
{
    static const char ready [] = "\5READY", name [] = "\10Identity";
    if (size < 2 + sizeof ready || bytes [0] != 4
        || memcmp (bytes + 2, ready, sizeof ready - 1) != 0)
        return;
    size_t end = 2 + (size_t) bytes [1];
    uint8_t *found = memmem (bytes, end < size ? end : size, name, sizeof name - 1);
    if (found)
        memcpy (found + 1, "Unheeded", 8);
}

static void
s_read (int file, uint8_t *bytes, size_t size)
{
    unsigned missing = atomic_load (&s_missing [file]);
    if (missing == 1)
        s_hide_id (bytes, size);
    atomic_store (&s_missing [file], (unsigned char) (missing > size ? missing - size : 0));
}

//  ---------------------------------------------------------------------------------
//  The functions of the C library. They are weak, because programs that test the door have
//  others with these names.

#define REPLACES(name) __asm__(name) __attribute__ ((weak, visibility ("default")))

int door_gate_accept (int file, struct sockaddr *address, socklen_t *size)
    REPLACES ("accept");
int door_gate_accept4 (int file, struct sockaddr *address, socklen_t *size, int flags)
    REPLACES ("accept4");
ssize_t door_gate_recv (int file, void *bytes, size_t size, int flags) REPLACES ("recv");

int
door_gate_accept (int file, struct sockaddr *address, socklen_t *size)
{
    return s_accept (file, address, size, 0);
}

int
door_gate_accept4 (int file, struct sockaddr *address, socklen_t *size, int flags)
{
    return s_accept (file, address, size, flags);
}

ssize_t
door_gate_recv (int file, void *bytes, size_t size, int flags)
{
    ssize_t got = syscall (SYS_recvfrom, file, bytes, size, flags, NULL, NULL);
    if (got > 0 && file < FILES_MAX && atomic_load (&s_missing [file]))
        s_read (file, bytes, (size_t) got);
    return got;
}
