//  must_alone: a failed assertion aborts the program; for programs without Criterion
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/must.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

void
must_fail (const char *file, int line, const char *format, ...)
{
    va_list arguments;
    va_start (arguments, format);
    fprintf (stderr, "%s:%d: ", file, line);
    vfprintf (stderr, format, arguments);
    fputc ('\n', stderr);
    va_end (arguments);
    abort ();
}
