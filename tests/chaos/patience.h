//  patience: the limit that detects hangs in test programs
//  SPDX-License-Identifier: MPL-2.0

#ifndef TESTS_PATIENCE_H
#define TESTS_PATIENCE_H

#include <limits.h>
#include <stdlib.h>

//  Returns $TEST_TIMEOUT (tests/tools.sh) in milliseconds.

static inline int
patience_ms (void)
{
    const char *text = getenv ("TEST_TIMEOUT");
    long seconds = text ? strtol (text, NULL, 10) : 180;
    return seconds < INT_MAX / 1000 ? (int) seconds * 1000 : INT_MAX;
}

#endif
