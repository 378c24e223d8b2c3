//  arc4random: functions for Debian's expat and libstdc++ that glibc lacks before 2.36
//  SPDX-License-Identifier: MPL-2.0

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

//  Strict C11 keeps glibc from declaring these, and they must not be exported.
__attribute__ ((visibility ("hidden"))) void arc4random_buf (void *buffer, size_t size);
__attribute__ ((visibility ("hidden"))) uint32_t arc4random (void);

void
arc4random_buf (void *buffer, size_t size)
{
    for (size_t filled = 0; filled < size;) {
        ssize_t count = getrandom ((char *) buffer + filled, size - filled, 0);
        if (count < 0 && errno != EINTR)
            abort ();
        filled += count > 0 ? (size_t) count : 0;
    }
}

uint32_t
arc4random (void)
{
    uint32_t number;
    arc4random_buf (&number, sizeof number);
    return number;
}
