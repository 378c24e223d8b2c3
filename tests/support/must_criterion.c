//  must_criterion: a failed assertion fails the current Criterion test
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/must.h"

#include <criterion/criterion.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

void
must_fail (const char *file, int line, const char *format, ...)
{
    char text [512];
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (text, sizeof text, format, arguments);
    va_end (arguments);
    //  A failure in a teardown function is only printed, and the test passes unless the
    //  process crashes
    cr_expect_fail ("%s:%d: %s", file, line, text);
    abort ();
}
