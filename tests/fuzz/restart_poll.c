//  restart_poll: replaces poll(2) in the fuzzers with one that continues after a signal
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker reads its signals from a signalfd, so its calls of libzmq never fail with
//  EINTR. libFuzzer detects hangs with a handler for SIGALRM, which would make them fail in
//  the middle of a message.

//  libzmq must see the function, which the build would hide.
#pragma GCC visibility push(default)

#include <errno.h>
#include <poll.h>
#include <stddef.h>
#include <time.h>

#define THOUSAND 1000L

int
poll (struct pollfd *fds, nfds_t nfds, int timeout)
{
    struct timespec limit = {timeout / THOUSAND, timeout % THOUSAND * THOUSAND * THOUSAND};
    int ready;
    do
        ready = ppoll (fds, nfds, timeout < 0 ? NULL : &limit, NULL);
    while (ready < 0 && errno == EINTR);
    return ready;
}
