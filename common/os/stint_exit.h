//  stint_exit: exit codes of programs, and by which a program decides about its task
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_EXIT_H
#define STINT_EXIT_H

#include <stdbool.h>

//  Exit codes of stint-broker, stint-worker, stint-web and stint-door, numbered as in
//  sysexits.h. Those of stint are in client/cli/call/exit_codes.h.

enum {
    STINT_PROGRAM_GO_ON = -1,   //  Not an exit code: run the program
    STINT_PROGRAM_USAGE = 64,   //  A wrong option
    STINT_PROGRAM_LISTEN = 69,  //  An address cannot be used, or the broker not be reached
    STINT_PROGRAM_FILE = 74,    //  A file or the disk cannot be used
    STINT_PROGRAM_DENIED = 77,  //  The key cannot be used
    STINT_PROGRAM_CONFIG = 78   //  A wrong value in a file or in the environment
};

//  Exit statuses by which a program decides about its task.

#define STINT_EXIT_LATER 75  //  The attempt does not count: EX_TEMPFAIL of sysexits.h

//  Returns true for a status that says that no other attempt can succeed. These are the
//  codes of sysexits.h for a wrong task or a wrong setting, and 100 as in qmail.
static inline bool
stint_exit_is_final (int status)
{
    return (status >= 64 && status <= 66) || (status >= 76 && status <= 78)
           || status == 100;
}

#endif
