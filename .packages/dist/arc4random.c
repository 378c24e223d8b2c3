//  arc4random: arc4random_buf for Debian's expat, because glibc lacks it before version 2.36
//  SPDX-License-Identifier: MPL-2.0

#include <errno.h>
#include <stdlib.h>
#include <sys/random.h>

__attribute__ ((visibility ("hidden"))) void stint_arc4random_buf (void *buffer, size_t size);

//  Fills a buffer with random bytes. expat salts its hash tables with them.

void
stint_arc4random_buf (void *buffer, size_t size)
{
    for (size_t filled = 0; filled < size;) {
        ssize_t count = getrandom ((char *) buffer + filled, size - filled, 0);
        if (count < 0 && errno != EINTR)
            abort ();
        filled += count > 0 ? (size_t) count : 0;
    }
}
