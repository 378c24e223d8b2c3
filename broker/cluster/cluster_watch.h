//  cluster_watch: has an epoll descriptor wait for input
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_CLUSTER_WATCH_H
#define BROKER_CLUSTER_WATCH_H

#include "common/os/stint_exit.h"
#include "common/os/stint_log.h"

#include <errno.h>
#include <sys/epoll.h>
#include <zmq.h>

//  Ends the broker with a message unless a call that allocates a kernel resource succeeded.
static inline void
cluster_require (bool succeeded, const char *call)
{
    if (succeeded)
        return;
    const char *why = zmq_strerror (errno);
    stint_log_fatal (
        STINT_PROGRAM_LISTEN, "cluster.failed", stint_field_text ("call", call),
        stint_field_text ("why", why),
        stint_field_text (
            "do",
            "check free memory, ulimit -n (LimitNOFILE) and fs.epoll.max_user_watches"));
}

//  Returns a new epoll descriptor.
static inline int
cluster_watch_new (void)
{
    int file = epoll_create1 (EPOLL_CLOEXEC);
    cluster_require (file >= 0, "epoll_create1");
    return file;
}

//  Adds another descriptor to it.
static inline void
cluster_watch (int poll, int file)
{
    struct epoll_event event = {.events = EPOLLIN};
    cluster_require (epoll_ctl (poll, EPOLL_CTL_ADD, file, &event) == 0, "epoll_ctl");
}

//  Adds a socket to it.
static inline void
cluster_watch_socket (int poll, void *socket)
{
    int file = -1;
    size_t size = sizeof file;
    zmq_getsockopt (socket, ZMQ_FD, &file, &size);
    cluster_watch (poll, file);
}

#endif
