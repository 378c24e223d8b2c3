//  crash: tasks with verifiable results, and the files written by client and worker
//  SPDX-License-Identifier: MPL-2.0
//
//  Functions that the test programs of tests/e2e/e2e_crash.sh share. The size and
//  contents of a task's payload, its duration and its result are derived from a seed and
//  its index, so that any program can verify the result.

#ifndef TESTS_CRASH_H
#define TESTS_CRASH_H

#include "common/stint.h"
#include "tests/chaos/patience.h"

#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CRASH_FRAMED 66000  //  Size of a body that does not fit into a header
#define CRASH_PAYLOAD_MAX 75000
#define CRASH_RESULT_MAX 75000

//  An entry in the file of the workers: an attempt that has started. SIGKILL can end a
//  write at a page boundary, and a partial entry would misalign all later entries.

typedef struct {
    uint64_t id;       //  Task number assigned by the broker
    uint64_t fence;    //  Fence of the attempt
    uint64_t index;    //  Task index assigned by the test, from its payload
    uint64_t padding;  //  Keeps each entry within one page
} crash_start_t;

_Static_assert(4096 % sizeof (crash_start_t) == 0, "an entry would cross a page boundary");

//  An entry in the file of the client: a received result.

typedef struct {
    uint64_t id;        //  Task number assigned by the broker
    uint64_t index;     //  Task index assigned by the test
    uint64_t attempts;  //  Number of attempts reported by the broker
} crash_end_t;

//  Prints an error, and ends the process at once, even with open sockets.

static inline _Noreturn __attribute__ ((format (printf, 1, 2))) void
crash_fail (const char *format, ...)
{
    va_list arguments;
    va_start (arguments, format);
    fputs ("crash: WRONG: ", stderr);
    vfprintf (stderr, format, arguments);
    fputc ('\n', stderr);
    va_end (arguments);
    fflush (NULL);
    _exit (1);
}

//  Returns a pseudorandom number that depends only on the argument (splitmix64, Steele,
//  Lea and Flood 2014).

static inline uint64_t
crash_mix (uint64_t value)
{
    value += UINT64_C (0x9e3779b97f4a7c15);
    value = (value ^ value >> 30) * UINT64_C (0xbf58476d1ce4e5b9);
    value = (value ^ value >> 27) * UINT64_C (0x94d049bb133111eb);
    return value ^ value >> 31;
}

//  Fills a buffer with random bytes derived from a number.

static inline void
crash_fill (uint8_t *bytes, size_t size, uint64_t number)
{
    for (size_t at = 0; at < size; at += sizeof number) {
        number = crash_mix (number);
        memcpy (bytes + at, &number, size - at < sizeof number ? size - at : sizeof number);
    }
}

//  A seed with this bit makes all payloads large.
#define CRASH_LARGE (UINT64_C (1) << 40)

//  Writes the payload of a task, and returns its size. Most payloads are small. One
//  payload in a hundred has several pages of memory, and one in a thousand is so large
//  that it is sent in a message frame of its own.

static inline size_t
crash_payload (uint64_t seed, uint64_t index, uint8_t bytes [CRASH_PAYLOAD_MAX])
{
    uint64_t chance = crash_mix (seed ^ crash_mix (index));
    size_t size = 16 + (chance >> 8) % 256;
    if (chance % 100 == 0 || (seed & CRASH_LARGE))
        size = 4000 + (chance >> 8) % 5000;
    if (chance % 1000 == 0)
        size += CRASH_FRAMED;
    memcpy (bytes, &index, sizeof index);
    memcpy (bytes + 8, &seed, sizeof seed);
    crash_fill (bytes + 16, size - 16, chance);
    return size;
}

//  Writes the result for a payload, and returns its size: the index, a hash of the payload
//  (FNV-1a), and bytes derived from the hash.

static inline size_t
crash_result (stint_bytes_t payload, uint8_t bytes [CRASH_RESULT_MAX])
{
    uint64_t hash = UINT64_C (0xcbf29ce484222325);
    for (size_t at = 0; at < payload.size; at++)
        hash = (hash ^ payload.data [at]) * UINT64_C (0x100000001b3);
    size_t size = 16 + hash % 64;
    if (hash % 128 == 7)
        size = 4000 + hash % 5000;
    if (hash % 1024 == 7)
        size += CRASH_FRAMED;
    memcpy (bytes, payload.data, 8);
    memcpy (bytes + 8, &hash, sizeof hash);
    crash_fill (bytes + 16, size - 16, hash);
    return size;
}

//  Parses a number, and ends the process if the text is invalid.

static inline uint64_t
crash_number (const char *text)
{
    char *end;
    uint64_t number = strtoull (text, &end, 10);
    if (*text == 0 || *end)
        crash_fail ("'%s' is not a number", text);
    return number;
}

//  Counts one unit of work at the gate of kills.sh, if there is one, and waits while the
//  count is above the limit.

static inline void
crash_pass_gate (void)
{
    const char *gate = getenv ("KILLS_GATE");
    if (!gate)
        return;
    char path [256];
    struct stat count, limit;
    snprintf (path, sizeof path, "%s/count", gate);
    int file = open (path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (file < 0 || write (file, ".", 1) != 1)
        crash_fail ("cannot append to %s", path);
    snprintf (path, sizeof path, "%s/limit", gate);
    while (fstat (file, &count) == 0 && stat (path, &limit) == 0
           && count.st_size > limit.st_size)
        poll (NULL, 0, 5);
    close (file);
}

#endif
