//  chaos_check: checks the histories in a directory
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: chaos_check DIRECTORY
//
//  Prints the counts of judge.h in one line of NAME=NUMBER, which a shell can evaluate.
//  Exits with 1 if a task was lost, duplicated or unexpected.

#include "tests/chaos/crash.h"
#include "tests/chaos/judge.h"

#define NUMBER(name) printf (#name "=%llu ", (unsigned long long) found.name)

int
main (int argc, char **argv)
{
    if (argc != 2)
        crash_fail ("usage: chaos_check DIRECTORY");
    size_t count;
    history_line_t *lines = history_read (argv [1], &count);
    judge_t found = judge_lines (lines, count);
    free (lines);
    NUMBER (attempted);
    NUMBER (acknowledged);
    NUMBER (refused);
    NUMBER (unknown);
    NUMBER (recovered);
    NUMBER (executions);
    NUMBER (again);
    NUMBER (recorded);
    NUMBER (dead);
    NUMBER (lost);
    NUMBER (duplicated);
    NUMBER (unexpected);
    putchar ('\n');
    return judge_valid (&found) ? 0 : 1;
}
