//  stint_hangup: SIGHUP, which a process gets when its terminal is closed
//  SPDX-License-Identifier: MPL-2.0
//
//  nohup(1) starts a program that ignores SIGHUP. Linux still reports a blocked signal
//  through signalfd(2) if the process ignores it, so a program must not wait for SIGHUP
//  then.

#ifndef STINT_HANGUP_H
#define STINT_HANGUP_H

#include <signal.h>

//  Adds SIGHUP to the signals that a program handles, unless the process ignores it.

static inline void
stint_hangup_add (sigset_t *signals)
{
    struct sigaction known;
    if (sigaction (SIGHUP, NULL, &known) == 0 && known.sa_handler != SIG_IGN)
        sigaddset (signals, SIGHUP);
}

#endif
