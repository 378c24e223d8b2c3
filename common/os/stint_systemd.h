//  stint_systemd: tells systemd the state of this service
//  SPDX-License-Identifier: MPL-2.0
//
//  A unit with Type=notify names a socket in $NOTIFY_SOCKET. A service sends datagrams to
//  it: that it is ready, a line for `systemctl status`, and signs of life (sd_notify(3)).
//  Without $NOTIFY_SOCKET all functions do nothing.

#ifndef STINT_SYSTEMD_H
#define STINT_SYSTEMD_H

#include <stdbool.h>

typedef struct {
    char socket [108];  //  Path of systemd's socket; "" when there is none
    int timer;          //  Readable when systemd waits for a sign of life; -1: never
} stint_systemd_t;

//  Reads the environment, and starts the timer if the unit sets WatchdogSec=.
void stint_systemd_start (stint_systemd_t *self);

//  Closes the timer.
void stint_systemd_stop (stint_systemd_t *self);

//  Removes systemd's variables from the environment, so that no child process can report in
//  the name of this service.
void stint_systemd_forget (void);

//  Sends a state, such as "READY=1" or "", and a formatted line for `systemctl status`, in
//  which control characters become blanks.
void stint_systemd_tell (const stint_systemd_t *self, const char *state, const char *format,
                         ...) __attribute__ ((format (printf, 3, 4)));

//  Switches systemd's watchdog off, for work that the main loop cannot interrupt, or on
//  again.
void stint_systemd_watch (const stint_systemd_t *self, bool on);

//  Sends a sign of life if the timer has expired. Returns true in this case.
bool stint_systemd_feed (const stint_systemd_t *self);

#endif
