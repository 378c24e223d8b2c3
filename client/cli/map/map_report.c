//  map_report: prints the progress and the failures of a map to standard error
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/map/map_report.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "client/shared/print/ending.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"

#define WIDTH 80        //  Assumed width of the terminal if it is unknown
#define ERROR_SIZE 128  //  Size of a saved error text
#define LABEL_MOST 40   //  Longest payload in the list, in characters
#define ERROR_MOST 100  //  Longest error in the list, in characters
#define ALIKE_MAX 3     //  Listed tasks with the same error
#define LINES_MOST 12   //  Last lines of an error that are printed below its first task
#define LINES_MAX 48    //  Lines of errors that are printed in all
#define LINE_SIZE 400   //  Size of such a line

typedef struct {
    uint64_t number;                  //  Place of the task in the map
    uint64_t id;                      //  Number by which the list names the task
    char label [REORDER_LABEL_SIZE];  //  First line of the payload
    uint32_t attempts;                //  Attempts of the task
    char error [ERROR_SIZE];          //  Most important line of the last error
    uint64_t alike;                   //  Unlisted tasks with the same error
    bool first;                       //  It is the first with this error
    char *text;                       //  Last lines of the first such error, or null
} failure_t;

struct map_report {
    bool progress;                        //  A progress display is wanted
    bool places;                          //  Tasks are named by their places
    bool shown;                           //  The progress display is on the terminal now
    progress_t line;                      //  State of the progress display
    failure_t failures [MAP_REPORT_MAX];  //  The first, but only a few per error
    size_t listed;                        //  Number of `failures`
    uint64_t alike;                       //  Unlisted tasks counted in `failures`
    uint64_t failed;                      //  All failed tasks
};

map_report_t *
map_report_new (const char *name, bool progress, int64_t now)
{
    map_report_t *self = stint_make (1, sizeof *self);
    const char *terminal = getenv ("TERM");
    self->progress =
        progress && isatty (STDERR_FILENO) && terminal && strcmp (terminal, "dumb") != 0;
    progress_start (&self->line, name, now);
    return self;
}

void
map_report_destroy (map_report_t **self_p)
{
    assert (self_p);
    for (size_t at = 0; *self_p && at < (*self_p)->listed; at++)
        free ((*self_p)->failures [at].text);
    free (*self_p);
    *self_p = NULL;
}

bool
map_report_progress (const map_report_t *self)
{
    return self->progress;
}

//  Returns the longest line in characters. The longest line is one character shorter than
//  the width of the terminal, because some terminals wrap a line as soon as it is full.

static size_t
s_width (void)
{
    struct winsize size;
    if (ioctl (STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1)
        return size.ws_col - 1U;

    return WIDTH - 1;
}

void
map_report_hide (map_report_t *self)
{
    if (!self || !self->shown)
        return;
    fputs ("\r\033[K", stderr);
    self->shown = false;
}

void
map_report_draw (map_report_t *self, const progress_counts_t *counts, int64_t now)
{
    if (!self->progress || !progress_due (&self->line, now))
        return;

    char line [PROGRESS_LINE_SIZE];
    progress_line (&self->line, counts, now, s_width (), line);
    fprintf (stderr, "\r%s\033[K", line);
    self->shown = true;
}

//  Returns how many listed tasks have an error, and sets *last to the last of them.

static int
s_count (map_report_t *self, const char *error, failure_t **last)
{
    int count = 0;
    for (size_t at = 0; at < self->listed; at++) {
        if (strcmp (self->failures [at].error, error) == 0) {
            *last = &self->failures [at];
            count++;
        }
    }
    return count;
}

//  Returns a copy of the last lines of a text, or null if it has only one line. The caller
//  frees it.

static char *
s_copy_lines (stint_bytes_t text)
{
    size_t size = 0;
    int lines = 1;
    if (text.size == 0 || !memchr (text.data, '\n', text.size))
        return NULL;
    while (size < text.size && size < (size_t) LINES_MOST * LINE_SIZE) {
        lines += text.data [text.size - size - 1] == '\n';
        if (lines > LINES_MOST)
            break;
        size++;
    }
    char *copy = stint_copy_part ((const char *) text.data + text.size - size, size);
    return copy;
}

void
map_report_failure (map_report_t *self, const reorder_task_t *task)
{
    char error [ERROR_SIZE];
    failure_t *last = NULL;
    if (task->state == STINT_CANCELLED && task->result.size == 0)
        snprintf (error, ERROR_SIZE, "cancelled");
    else
        text_error_line (task->result, ERROR_MOST, error, ERROR_SIZE);
    self->failed++;
    int alike = s_count (self, error, &last);
    if (alike == ALIKE_MAX) {
        last->alike++;
        self->alike++;
        return;
    }
    if (self->listed == MAP_REPORT_MAX)
        return;

    failure_t *failure = &self->failures [self->listed++];
    failure->number = task->number;
    failure->id = self->places ? task->number : task->id;
    failure->attempts = task->attempts;
    failure->first = alike == 0;
    failure->text = alike == 0 ? s_copy_lines (task->result) : NULL;
    memcpy (failure->error, error, sizeof error);
    text_first_line (stint_bytes_of (task->label), LABEL_MOST, failure->label,
                     sizeof failure->label);
}

void
map_report_use_places (map_report_t *self)
{
    self->places = true;
}

static int
s_compare (const void *one, const void *two)
{
    uint64_t first = ((const failure_t *) one)->number;
    uint64_t second = ((const failure_t *) two)->number;
    return (first > second) - (first < second);
}

//  Prints the last lines of an error, at most `most`. Returns how many it has printed.

static int
s_print_lines (const char *text, int most)
{
    int lines = 0;
    stint_bytes_t rest = stint_bytes_of (text ? text : "");
    for (; rest.size > 0 && lines < most; lines++) {
        char line [LINE_SIZE];
        fprintf (stderr, "           | %s\n", text_next_line (&rest, line, sizeof line));
    }
    return lines;
}

static void
s_list_failures (map_report_t *self, uint64_t pushed)
{
    char meaning [ENDING_SIZE];
    int lines = LINES_MAX;
    size_t count = self->listed;
    qsort (self->failures, count, sizeof self->failures [0], s_compare);
    size_t widest = 0;
    int digits = 0;
    for (size_t at = 0; at < count; at++) {
        size_t length = text_width (self->failures [at].label);
        widest = length > widest ? length : widest;
        int own = snprintf (NULL, 0, "%" PRIu64, self->failures [at].id);
        digits = own > digits ? own : digits;
    }
    fprintf (stderr, "stint: %" PRIu64 " of %" PRIu64 " tasks failed:\n", self->failed,
             pushed);
    for (size_t at = 0; at < count; at++) {
        const failure_t *failure = &self->failures [at];
        size_t blank = widest - text_width (failure->label);
        fprintf (stderr, "  %s %-*" PRIu64 "  %s%*s", self->places ? "input" : "task",
                 digits, failure->id, failure->label, (int) blank, "");
        fprintf (stderr, "  %" PRIu32 " attempt%s  %s\n", failure->attempts,
                 failure->attempts == 1 ? " " : "s", failure->error);
        lines -= s_print_lines (failure->text, lines);
        if (failure->first && *ending_explain (stint_bytes_of (failure->error), meaning))
            fprintf (stderr, "           %s\n", meaning);
        if (failure->alike > 0)
            fprintf (stderr, "           and %" PRIu64 " more with the same error\n",
                     failure->alike);
    }
    uint64_t others = self->failed - self->alike - count;
    if (others > 0)
        fprintf (stderr, "  and %" PRIu64 " more\n", others);
}

void
map_report_end (map_report_t *self, const progress_counts_t *counts, int64_t now)
{
    if (self->progress) {
        char line [PROGRESS_LINE_SIZE];
        progress_last_line (&self->line, counts, now, s_width (), line);
        fprintf (stderr, "\r%s\033[K\n", line);
        self->shown = false;
    }
    if (self->failed > 0)
        s_list_failures (self, counts->pushed);
}
