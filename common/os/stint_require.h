//  stint_require: ends a program when a system call that it depends on has failed
//  SPDX-License-Identifier: MPL-2.0
//
//  Only for programs. The client and worker libraries report failures to their callers.

#ifndef STINT_REQUIRE_H
#define STINT_REQUIRE_H

#include "common/os/stint_log.h"

#include <errno.h>
#include <string.h>

#define STINT_PROGRAM_SYSTEM 71  //  Exit code: EX_OSERR of sysexits.h

//  Unless `succeeded` is true, logs the name of the call with errno, and exits.
static inline void
stint_require (bool succeeded, const char *call)
{
    if (succeeded)
        return;
    const char *advice = errno == EMFILE   ? "raise ulimit -n (LimitNOFILE)"
                         : errno == EAGAIN ? "raise ulimit -u (TasksMax)"
                         : errno == ENOSPC ? "raise fs.epoll.max_user_watches"
                                           : "check the process's limits and permissions";
    stint_log_fatal (STINT_PROGRAM_SYSTEM, "system.failed", stint_field_text ("call", call),
                     stint_field_text ("why", strerror (errno)),
                     stint_field_text ("do", advice));
}

#endif
