//  stint_client_watch: keeps the changing descriptors of a connection in an epoll set
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_watch.h"
#include "common/net/stint_socket.h"

#include <sys/epoll.h>

void
stint_dealer_unwatch (stint_watch_t *self)
{
    //  A descriptor that was closed has left the set by itself
    while (self->count > 0)
        epoll_ctl (self->epoll, EPOLL_CTL_DEL, self->files [--self->count], NULL);
}

static void
s_add (stint_watch_t *self, int file)
{
    struct epoll_event event = {.events = self->writes ? EPOLLIN | EPOLLOUT : EPOLLIN};
    if (epoll_ctl (self->epoll, EPOLL_CTL_ADD, file, &event) == 0)
        self->files [self->count++] = file;
}

int64_t
stint_dealer_watch (stint_dealer_t *dealer, stint_watch_t *self)
{
    int64_t due = stint_dealer_look (dealer);
    int direct = dealer->up ? stint_route_file (&dealer->route) : -1;
    int count = !dealer->socket ? 0 : dealer->up ? 1 : 2;
    bool writes = direct >= 0 && !stint_route_flush (&dealer->route);
    if (due < INT64_MAX && due > dealer->left_at)
        dealer->left_at = due;
    if (count == self->count && direct == self->direct && writes == self->writes
        && dealer->sockets == self->sockets && dealer->session == self->session)
        return due;
    stint_dealer_unwatch (self);
    self->direct = direct;
    self->writes = writes;
    self->sockets = dealer->sockets;
    self->session = dealer->session;
    if (count > 0)
        s_add (self, direct >= 0 ? direct : stint_socket_file (dealer->socket));
    if (count > 1)
        s_add (self, stint_socket_file (stint_monitor_socket (dealer->monitor)));
    return due;
}
