//  shuffle_join: runs a program that reads one or two sequences of merged lines
//  SPDX-License-Identifier: MPL-2.0
//
//  The program may read its two files in any order. The lines are therefore written to the
//  pipe that has room, and never block the other one.

#include "worker/data/shuffle/shuffle_join.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_children.h"
#include "common/os/stint_write.h"
#include "common/proto/stint_pack.h"
#include "worker/data/shuffle/shuffle_program.h"
#include "worker/data/source/data_exit.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PART ((size_t) 256 << 10)  //  Bytes of lines that are written at once

//  The lines of one side on their way to the program.

typedef struct {
    shuffle_merge_t *merge;  //  Merges the parts
    int file;                //  Write end of the pipe, or -1
    stint_writer_t lines;    //  Lines that were merged
    size_t at;               //  Bytes of them that were written
} s_side_t;

//  Replaces {1} and {2} by the paths of the pipes. Returns a new text, and sets *has_files
//  if there was a placeholder.

static char *
s_fill (const char *shell, bool *has_files)
{
    size_t size = 0;
    char *line = NULL;
    FILE *text = stint_open_text (&line, &size);
    *has_files = false;
    for (const char *at = shell; *at; at++) {
        if (strncmp (at, "{1}", 3) == 0 || strncmp (at, "{2}", 3) == 0) {
            fprintf (text, "/dev/fd/%d", SHUFFLE_SIDE_FD + at [1] - '1');
            *has_files = true;
            at += 2;
        }
        else
            fputc (*at, text);
    }
    fclose (text);
    return line;
}

//  Merges the next lines. Returns false if there are none.

static bool
s_merge (s_side_t *side)
{
    shuffle_line_t line;
    const uint8_t *bytes;
    side->at = side->lines.size = 0;
    while (side->lines.size < PART && (bytes = shuffle_merge_next (side->merge, &line)))
        stint_write_raw (&side->lines, (stint_bytes_t){bytes, line.size + 1});
    return side->lines.size > 0;
}

static void
s_close (s_side_t *side)
{
    stint_close (&side->file);
}

//  Writes to a pipe that has room. The pipe is closed behind the last line, or when the
//  program reads no more. Merges the next lines while the program is busy. Returns the
//  number of bytes.

static size_t
s_write (s_side_t *side)
{
    ssize_t size =
        write (side->file, side->lines.data + side->at, side->lines.size - side->at);
    if (size < 0 && errno != EAGAIN && errno != EINTR)
        s_close (side);
    if (size > 0)
        side->at += (size_t) size;
    if (side->at == side->lines.size && !s_merge (side))
        s_close (side);
    return size > 0 ? (size_t) size : 0;
}

//  Writes all lines. Returns 0, or the errno of a failed merge.

static int
s_write_all (s_side_t sides [SHUFFLE_SIDES])
{
    for (size_t at = 0; at < SHUFFLE_SIDES; at++) {
        if (!s_merge (&sides [at]))
            s_close (&sides [at]);
    }
    while (sides [0].file >= 0 || sides [1].file >= 0) {
        struct pollfd ends [SHUFFLE_SIDES] = {{sides [0].file, POLLOUT, 0},
                                              {sides [1].file, POLLOUT, 0}};
        if (poll (ends, SHUFFLE_SIDES, -1) < 0)
            continue;
        size_t size = 0;
        for (size_t at = 0; at < SHUFFLE_SIDES; at++) {
            if (ends [at].revents)
                size += s_write (&sides [at]);
        }
        if (sides [0].file >= 0 || sides [1].file >= 0)
            shuffle_pipe_pause (sides [sides [0].file < 0].file, size);
    }
    int why = shuffle_merge_failure (sides [0].merge);
    return why != 0 ? why : shuffle_merge_failure (sides [1].merge);
}

//  Starts the program with a pipe for each side. Without placeholders, the second side has
//  no pipe.

static int
s_start (const char *shell, bool has_files, int output, s_side_t sides [SHUFFLE_SIDES],
         pid_t *process)
{
    int ends [SHUFFLE_SIDES][2] = {{-1, -1}, {-1, -1}};
    int none = open ("/dev/null", O_RDONLY | O_CLOEXEC);
    int why = shuffle_pipe (ends [0]);
    if (why == 0 && has_files)
        why = shuffle_pipe (ends [1]);
    shuffle_ends_t given = {has_files ? none : ends [0][0], output, {-1, -1}};
    for (size_t at = 0; at < SHUFFLE_SIDES; at++) {
        given.side [at] = has_files ? ends [at][0] : -1;
        sides [at].file = ends [at][1];
        if (ends [at][1] >= 0)
            fcntl (ends [at][1], F_SETFL, O_NONBLOCK);
    }
    if (why == 0)
        why = shuffle_program_start (shell, &given, process);
    for (size_t at = 0; at < SHUFFLE_SIDES; at++) {
        stint_close (&ends [at][0]);
    }
    close (none);
    return why;
}

//  Returns the exit code of the reduction. DATA_LOST of a program means nothing to the
//  caller of this command.

static int
s_end (pid_t process, int why)
{
    if (why != 0)
        kill (process, SIGKILL);
    int code = stint_children_wait (process);
    if (why != 0)
        return data_fail (DATA_LATER, "reduce: temporary file: %s", strerror (why));
    if (code != DATA_OK)
        data_fail (DATA_OK, "reduce: the program has ended with exit code %d", code);
    return code == DATA_LOST ? 1 : code;
}

int
shuffle_join (const char *shell, const shuffle_fetch_t *fetch, int output)
{
    s_side_t sides [SHUFFLE_SIDES] = {{0}};
    bool has_files;
    pid_t process = 0;
    char *line = s_fill (shell, &has_files);
    int why = s_start (line, has_files, output, sides, &process);
    free (line);
    if (why != 0)
        return data_fail (DATA_LATER, "reduce: cannot start a program: %s", strerror (why));
    for (size_t at = 0; at < SHUFFLE_SIDES; at++) {
        const shuffle_side_t *side = &fetch->side [at];
        sides [at].merge = shuffle_merge_new (&side->key, side->parts, side->count);
    }
    int code = s_end (process, s_write_all (sides));
    for (size_t at = 0; at < SHUFFLE_SIDES; at++) {
        shuffle_merge_destroy (&sides [at].merge);
        stint_writer_clear (&sides [at].lines);
    }
    return code;
}
