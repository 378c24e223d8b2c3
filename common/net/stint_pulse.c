//  stint_pulse: detects bytes that arrive on a connection before their message is complete
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_pulse.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOOKS 4  //  Checks per interval; the one after our own heartbeat is ignored

void
stint_pulse_start (stint_pulse_t *self)
{
    *self = (stint_pulse_t){.file = -1, .watch = -1};
}

void
stint_pulse_end (stint_pulse_t *self)
{
    if (self->watch >= 0)
        close (self->watch);
    stint_pulse_start (self);
}

void
stint_pulse_begin (stint_pulse_t *self, int file)
{
    struct stat known;
    stint_pulse_end (self);
    if (fstat (file, &known) != 0)
        return;
    self->file = file;
    self->node = known.st_ino;
}

int64_t
stint_pulse_due (const stint_pulse_t *self, const stint_peer_t *peer)
{
    int64_t late_at = peer->heard_at + peer->heartbeat_ms;
    int64_t next_at = self->looked_at + peer->heartbeat_ms / LOOKS;
    return self->file < 0 ? INT64_MAX : late_at > next_at ? late_at : next_at;
}

//  Returns true if bytes have arrived or left since the last call, even if libzmq has
//  already read them. The epoll descriptor is edge-triggered and the connection nearly
//  always writable, so each transfer causes a new event. The first call creates the epoll
//  descriptor.

static bool
s_has_moved (stint_pulse_t *self)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLET};
    bool known = self->watch >= 0;
    if (!known) {
        self->watch = epoll_create1 (EPOLL_CLOEXEC);
        epoll_ctl (self->watch, EPOLL_CTL_ADD, self->file, &event);
    }
    return epoll_wait (self->watch, &event, 1, 0) == 1 && known;
}

void
stint_pulse_look (stint_pulse_t *self, stint_peer_t *peer, int64_t now)
{
    if (now < stint_pulse_due (self, peer))
        return;
    struct stat known;
    struct tcp_info info;
    socklen_t size = sizeof info;
    int64_t heard_at = 0;
    if (fstat (self->file, &known) != 0 || known.st_ino != self->node)
        stint_pulse_end (self);
    else if (getsockopt (self->file, IPPROTO_TCP, TCP_INFO, &info, &size) == 0)
        heard_at = now - info.tcpi_last_data_recv;
    else if (s_has_moved (self) && peer->sent_at < self->looked_at)
        heard_at = now;
    if (heard_at > peer->heard_at)
        stint_peer_heard (peer, heard_at);
    self->looked_at = now;
}
