//  stint_systemd: tells systemd the state of this service
//  SPDX-License-Identifier: MPL-2.0

#include "common/os/stint_systemd.h"

#include "common/os/stint_write.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define MESSAGE_SIZE 512

//  Returns the time within which systemd expects signs of life from this process, in
//  microseconds; 0: never.

static uint64_t
s_patience (void)
{
    const char *span = getenv ("WATCHDOG_USEC");
    const char *process = getenv ("WATCHDOG_PID");
    if (!span || (process && strtoul (process, NULL, 10) != (unsigned long) getpid ()))
        return 0;
    return strtoull (span, NULL, 10);
}

//  Returns a timer that expires twice within the time that systemd waits, or -1.

static int
s_open_timer (void)
{
    uint64_t half = s_patience () / 2;
    struct timespec span = {.tv_sec = (time_t) (half / 1000000),
                            .tv_nsec = (long) (half % 1000000 * 1000)};
    const struct itimerspec when = {.it_interval = span, .it_value = span};
    int timer = half ? timerfd_create (CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK) : -1;
    if (timer >= 0)
        timerfd_settime (timer, 0, &when, NULL);
    return timer;
}

void
stint_systemd_start (stint_systemd_t *self)
{
    *self = (stint_systemd_t){.timer = -1};
    const char *path = getenv ("NOTIFY_SOCKET");
    //  "@" stands for the null with which an abstract address begins
    if (!path || (path [0] != '/' && path [0] != '@')
        || strlen (path) >= sizeof self->socket)
        return;
    memcpy (self->socket, path, strlen (path) + 1);
    self->timer = s_open_timer ();
}

void
stint_systemd_stop (stint_systemd_t *self)
{
    stint_close (&self->timer);
    *self = (stint_systemd_t){.timer = -1};
}

void
stint_systemd_forget (void)
{
    unsetenv ("NOTIFY_SOCKET");
    unsetenv ("WATCHDOG_USEC");
    unsetenv ("WATCHDOG_PID");
}

//  Sends a datagram without waiting. A failure is ignored: the service works without
//  systemd, and systemd restarts it if the signs of life are missing.

static void
s_send (const stint_systemd_t *self, const char *text)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t size = strlen (self->socket);
    int handle = size ? socket (AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0) : -1;
    if (handle < 0)
        return;
    memcpy (address.sun_path, self->socket, size);
    if (address.sun_path [0] == '@')
        address.sun_path [0] = 0;
    sendto (handle, text, strlen (text), MSG_NOSIGNAL, (struct sockaddr *) &address,
            (socklen_t) (offsetof (struct sockaddr_un, sun_path) + size));
    close (handle);
}

void
stint_systemd_tell (const stint_systemd_t *self, const char *state, const char *format, ...)
{
    char text [MESSAGE_SIZE];
    int size = snprintf (text, sizeof text, "%s%sSTATUS=", state, *state ? "\n" : "");
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (text + size, sizeof text - (size_t) size, format, arguments);
    va_end (arguments);
    for (char *next = text + size; *next; next++) {
        if ((unsigned char) *next < ' ' || *next == 0x7f)
            *next = ' ';
    }
    s_send (self, text);
}

void
stint_systemd_watch (const stint_systemd_t *self, bool on)
{
    char text [64];
    uint64_t span = s_patience ();
    snprintf (text, sizeof text, "WATCHDOG_USEC=%llu", on ? (unsigned long long) span : 0);
    if (span)
        s_send (self, text);
}

bool
stint_systemd_feed (const stint_systemd_t *self)
{
    uint64_t times;
    if (self->timer < 0 || read (self->timer, &times, sizeof times) != sizeof times)
        return false;
    s_send (self, "WATCHDOG=1");
    return true;
}
