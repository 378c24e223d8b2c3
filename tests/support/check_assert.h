//  check_assert: a short expansion of Criterion's assertions, for the runner in check.c
//  SPDX-License-Identifier: MPL-2.0
//
//  Each of Criterion's assertions expands to the code that formats and sends its message,
//  which is a third of the time to compile the unit tests. With this header, an assertion
//  calls a function instead. The Makefile precompiles it for the unit tests, which do not
//  include it and behave the same without it.

#ifndef CHECK_ASSERT_H
#define CHECK_ASSERT_H

#include <criterion/criterion.h>

//  Reports a failed assertion with the test's own message, or else with Criterion's, which
//  it frees. The first character of the format is skipped: a format must not be empty.
void check_report (const char *file, int line, char *standard, const char *format, ...)
    __attribute__ ((format (printf, 4, 5)));

#define CHECK_MESSAGES(kind, values, ...)                                                  \
    cr_translate_assert_msg (kind, "" CR_IDENTITY values), " " __VA_ARGS__

#undef cr_assert_impl
#define cr_assert_impl(on_failure, condition, unused, ...)                                 \
    do {                                                                                   \
        if (!(condition)) {                                                                \
            check_report (__FILE__, __LINE__, CHECK_MESSAGES (__VA_ARGS__));               \
            on_failure ();                                                                 \
        }                                                                                  \
    } while (0)

#endif
