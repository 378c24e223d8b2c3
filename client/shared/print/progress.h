//  progress: formats the progress display for a set of tasks
//  SPDX-License-Identifier: MPL-2.0
//
//      album  [##########------]  71 %  7 102/10 000  12 running  3 failed  812/s  ETA 4 s
//
//  The progress functions use neither a clock nor a terminal. The caller passes the time in
//  milliseconds of a monotonic clock, and the width of the terminal in characters, and gets
//  the line as text.

#ifndef CLIENT_PROGRESS_H
#define CLIENT_PROGRESS_H

#include "common/stint.h"

#define PROGRESS_LINE_SIZE 512    //  Size of the longest line, with the final null
#define PROGRESS_INTERVAL_MS 100  //  Shortest time between two lines
#define PROGRESS_MARKS 16         //  Marks for computing the rate

//  The progress of the tasks, which the caller fills in.

typedef struct {
    uint64_t pushed;   //  Tasks that the broker has accepted
    uint64_t ended;    //  Accepted tasks that have ended
    uint64_t failed;   //  Ended tasks that were not successful
    uint64_t running;  //  Tasks that workers are running
    uint64_t total;    //  Expected number of tasks; 0: unknown
    bool exact;        //  `total` is exact, not an estimate
    const char *note;  //  What the tasks wait for, as "retry in 4 s"; null: nothing
} progress_counts_t;

typedef struct {
    int64_t at;      //  Time of the mark
    uint64_t ended;  //  Number of tasks that had ended by then
} progress_mark_t;

typedef struct {
    const char *name;                        //  Name at the beginning of the line; borrowed
    int64_t started_at;                      //  Time of the start
    int64_t drawn_at;                        //  When the last line was due
    progress_mark_t marks [PROGRESS_MARKS];  //  Ring buffer with a mark every half second
    size_t mark_count;                       //  Number of marks so far
    bool drawn;                              //  At least one line was due
} progress_t;

//  Begins the display at the time `now`.
void progress_start (progress_t *self, const char *name, int64_t now);

//  Returns true if the progress line must be drawn again. After that, the line counts as
//  drawn.
bool progress_due (progress_t *self, int64_t now);

//  Returns the number of tasks that ended per second during the last few seconds. Call
//  progress_rate often, because it records the progress from which it computes the rate.
double progress_rate (progress_t *self, const progress_counts_t *counts, int64_t now);

//  Writes the current line, at most `width` characters long. Parts that do not fit are
//  omitted, the bar first. The line has no bar while the total number of tasks is unknown.
//  Returns `line`, which must have PROGRESS_LINE_SIZE bytes.
char *progress_line (progress_t *self, const progress_counts_t *counts, int64_t now,
                     size_t width, char *line);

//  Writes the final line, which has the total duration instead of the rate and the ETA.
char *progress_last_line (progress_t *self, const progress_counts_t *counts, int64_t now,
                          size_t width, char *line);

#endif
