//  test_failures: how often the reason of a real failure is the line that tells it
//  SPDX-License-Identifier: MPL-2.0
//
//  tests/unit/failures holds how real programs failed, and labels of the lines that tell
//  why; record.sh explains the format. The rules of stint_reason.c were written with the
//  failures of the first file. Each other file was recorded and labelled when the rules
//  were complete, and measured once: 94 of 105 were right, then 89 of 97. After the rules
//  were improved, 125 of 129 new failures were right.

#include "common/proto/stint_reason.h"
#include "worker/exec/verdict.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_MAX 65536
#define RIGHT_LEAST 95  //  Per cent

//  A failure as it was recorded.

typedef struct {
    char command [TEXT_MAX];  //  The command that failed
    char labels [4096];       //  Texts in the lines that tell why, one a line
    int code;                 //  Its exit status
    char output [TEXT_MAX];   //  What it wrote to standard output
    char error [TEXT_MAX];    //  What it wrote to standard error
} failure_t;

//  Returns true if the reason that stint shows has one of the labels, and prints it
//  otherwise.

static bool
s_is_right (failure_t *failure)
{
    char text [VERDICT_TEXT_MAX], reason [STINT_REASON_MAX + 1];
    verdict_end_t end = {.name = "program", .status = failure->code << 8};
    end.output = stint_bytes_of (failure->output);
    end.error = stint_bytes_of (failure->error);
    size_t size = verdict_text (&end, text);
    stint_reason_line ((stint_bytes_t){(const uint8_t *) text, size}, reason);
    char *rest = failure->labels;
    for (const char *label = strsep (&rest, "\n"); *label; label = strsep (&rest, "\n")) {
        if (strstr (reason, label))
            return true;
    }
    fprintf (stderr, "wrong line: %.100s\n  %s\n", failure->command, reason);
    return false;
}

static void
s_add (char *text, size_t size, const char *line)
{
    size_t used = strlen (text);
    snprintf (text + used, size - used, "%s", line);
}

//  Expects that RIGHT_LEAST per cent of the recorded failures have the right reason.

static void
s_expect_right (const char *path)
{
    static failure_t failure;
    static char line [TEXT_MAX];
    int count = 0, right = 0;
    FILE *file = fopen (path, "r");
    cr_assert (file, "%s", path);
    bool more = fgets (line, sizeof line, file) != NULL;
    while (more) {
        memset (&failure, 0, sizeof failure);
        s_add (failure.command, sizeof failure.command, line + 2);
        while ((more = fgets (line, sizeof line, file) != NULL) && *line != '$') {
            if (*line == '=')
                s_add (failure.labels, sizeof failure.labels, line + 2);
            else if (strncmp (line, "exit ", 5) == 0)
                failure.code = (int) strtol (line + 5, NULL, 10);
            else
                s_add (*line == 'o' ? failure.output : failure.error, TEXT_MAX, line + 2);
        }
        count++;
        right += s_is_right (&failure);
    }
    fclose (file);
    fprintf (stderr, "%s: %d of %d right\n", path, right, count);
    cr_assert_gt (count, 80);
    cr_assert_geq (right * 100, count * RIGHT_LEAST);
}

Test (failures, the_reason_tells_what_went_wrong)
{
    s_expect_right ("tests/unit/failures/first.txt");
    s_expect_right ("tests/unit/failures/second.txt");
    s_expect_right ("tests/unit/failures/third.txt");
    s_expect_right ("tests/unit/failures/fourth.txt");
}
