//  must: assertions for tests that run in several programs
//  SPDX-License-Identifier: MPL-2.0
//
//  Criterion reports every assertion to another process, and libFuzzer and
//  ThreadSanitizer do not know Criterion. Code that these tests share therefore uses
//  `must`, which costs nothing on success. What happens after a failure depends on the
//  program: with Criterion one test fails (must_criterion.c), in other programs the
//  process aborts (must_alone.c).

#ifndef MUST_H
#define MUST_H

#define must(condition, ...)                                                               \
    do {                                                                                   \
        if (!(condition))                                                                  \
            must_fail (__FILE__, __LINE__, __VA_ARGS__);                                   \
    } while (0)

//  Fails the test with a message in the format of printf.
void must_fail (const char *file, int line, const char *format, ...)
    __attribute__ ((noreturn, format (printf, 3, 4)));

#endif
