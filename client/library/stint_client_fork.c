//  stint_client_fork: a client that was copied by fork (), or that threads share
//  SPDX-License-Identifier: MPL-2.0
//
//  A child process has a copy of its parent's client. libzmq cannot use a socket of the
//  parent there, and waits forever. With the same producer, a push of the child would count
//  as a repetition of the parent's push, and its task would be lost. The copy therefore
//  gets a connection and a producer of its own. The connection of the parent is not closed,
//  only forgotten.

#include "client/library/stint_client_pending.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/os/stint_clock.h"

//  An open batch remains with the parent. In the child, the client only reports that.

static void
s_retire (stint_dealer_t *dealer)
{
    dealer->invalid = true;
    snprintf (
        dealer->cause, sizeof dealer->cause,
        "this client is a copy that fork () has made while a batch was open; create a "
        "new client in this process");
}

//  The kernel clears the page of the mark in each child. Without the mark, each call of the
//  client would have to ask the kernel for the number of the process.

void
stint_client_set_mark (stint_client_t *self)
{
    size_t page = (size_t) sysconf (_SC_PAGESIZE);
    void *mark =
        mmap (NULL, page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    self->mark = mark == MAP_FAILED ? NULL : mark;
    if (self->mark && madvise (mark, page, MADV_WIPEONFORK) != 0)
        stint_client_free_mark (self);
    if (self->mark)
        *self->mark = 1;
}

void
stint_client_free_mark (stint_client_t *self)
{
    if (self->mark)
        munmap ((void *) (uintptr_t) self->mark, (size_t) sysconf (_SC_PAGESIZE));
    self->mark = NULL;
}

void
stint_client_guard (stint_client_t *self)
{
    pthread_mutexattr_t kind;
    pthread_mutexattr_init (&kind);
    pthread_mutexattr_settype (&kind, PTHREAD_MUTEX_RECURSIVE);
    pthread_mutexattr_setrobust (&kind, PTHREAD_MUTEX_ROBUST);
    pthread_mutex_init (&self->guard, &kind);
    pthread_mutexattr_destroy (&kind);
}

void
stint_client_own (stint_client_t *self)
{
    if (self->mark && *self->mark)
        return;
    pid_t process = getpid ();
    stint_dealer_t *dealer = &self->dealer;
    if (self->process == process)
        return;
    self->process = process;
    if (self->mark)
        *self->mark = 1;
    stint_client_guard (self);
    dealer->context = NULL;
    dealer->socket = NULL;
    dealer->monitor = NULL;
    dealer->route.shm = (stint_shm_link_t){0};
    stint_route_reset (&dealer->route);
    stint_direct_destroy (&dealer->route.plain);
    dealer->up = false;
    dealer->heard = false;
    dealer->retry_at = 0;
    if (self->batch)
        s_retire (dealer);
    stint_calls_drop (self);
    stint_pushes_stop (&self->pushes, dealer);
    stint_pushes_start (&self->pushes, stint_clock_ms ());
    free (self->locks);
    self->locks = NULL;
}
