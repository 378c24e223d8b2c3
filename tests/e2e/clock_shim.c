//  clock_shim: gives a broker a clock that only the test moves, through LD_PRELOAD
//  SPDX-License-Identifier: MPL-2.0
//
//  The wall clock and the broker's own time are the modification time of $CLOCK_FILE. The
//  monotonic clock, which libzmq and the elections of a cluster use, remains real.

#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int
clock_gettime (clockid_t clock, struct timespec *now)
{
    if (clock != CLOCK_BOOTTIME && clock != CLOCK_REALTIME)
        return (int) syscall (SYS_clock_gettime, clock, now);
    const char *path = getenv ("CLOCK_FILE");
    struct stat file;
    if (!path || stat (path, &file) != 0)
        abort ();
    *now = file.st_mtim;
    return 0;
}
