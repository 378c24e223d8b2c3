//  data_feed: runs a program with the records of a piece as its standard input
//  SPDX-License-Identifier: MPL-2.0
//
//  Three processes work together. This one starts the other two and waits for them: the
//  program, and the reader, which writes the records into the program's input.
//
//  The end of its input must tell the program that it has read the whole piece. This
//  process therefore keeps the pipe open until the reader has succeeded. If the reader
//  fails, the program is ended before the pipe is closed, so it never takes a part of a
//  piece for the whole. The kernel kills the reader and the program if this process is
//  killed.

#include "common/config/stint_option.h"
#include "common/os/stint_process.h"
#include "worker/data/data_command.h"
#include "worker/data/pieces/data_records.h"
#include "worker/data/source/data_source.h"
#include "worker/data/source/data_under.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define GRACE_S 5  //  Time between SIGTERM and SIGKILL after a read error
#define VERSION "STINT_META_STINT_VERSION"  //  "stint.version" of the task
#define UNSTARTED                                                                          \
    "unstarted\n"  //  Tells stint-worker that there is no program: progress_lines.h

typedef struct {
    stint_piece_t piece;  //  The piece; its location is `path` if that is not ""
    char path [40];       //  Names the file that data_under_check has opened
    char named [STINT_PIECE_LOCATION_MAX + 1];  //  The location as the piece names it
    char **words;                               //  The program and its arguments
    int input [2];                              //  Pipe to the program
    pid_t program;                              //  Process of the program; 0: it has ended
    pid_t reader;                               //  Process of the reader; 0: it has ended
    bool leads;  //  This process leads its group, which gets signals as a whole
    int status;  //  Exit status of the program
    int code;    //  Exit code of the reader, if it has failed
} s_feed_t;

//  Signals that this process waits for. The last ones ask the program to end.

static const int s_signals [] = {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGQUIT};

#define SIGNALS (sizeof s_signals / sizeof *s_signals)

//  ---------------------------------------------------------------------------------
//  The reader

//  Writes an error message that names the location of the piece, and not the path that was
//  opened instead.

static int
s_fail_read (const s_feed_t *self, data_exit_t code, const char *fault)
{
    const char *found = *self->path ? strstr (fault, self->path) : NULL;
    if (!found)
        return data_fail (code, "%s", fault);
    return data_fail (code, "%.*s%s%s", (int) (found - fault), fault, self->named,
                      found + strlen (self->path));
}

static int
s_read (const s_feed_t *self, int output)
{
    char fault [DATA_FAULT_SIZE] = "";
    data_exit_t code = data_records_write (&self->piece, output, fault);
    return code == DATA_OK ? DATA_OK : s_fail_read (self, code, fault);
}

//  ---------------------------------------------------------------------------------
//  Starting processes

//  Becomes the program. If there is no such program, stint-worker is told by a line on the
//  progress descriptor, so that it waits instead of blaming the task.

static void
s_become (const s_feed_t *self)
{
    const char *progress = getenv ("STINT_PROGRESS_FD");
    stint_piece_t piece = self->piece;
    piece.location = stint_bytes_of (self->named);
    data_variables_set (&piece);
    execvp (self->words [0], self->words);
    int error = errno;
    data_fail (DATA_USAGE, "cannot start %s: %s", self->words [0], strerror (error));
    if (progress && strcmp (progress, "3") == 0
        && write (3, UNSTARTED, strlen (UNSTARTED)) < 0)
        error = errno;
    _exit (stint_process_exec_code (error));
}

//  Starts both processes. The reader ignores signals for the group: a program that finishes
//  its piece after SIGTERM needs the rest of the piece.

static bool
s_start (s_feed_t *self, const sigset_t *before)
{
    if (pipe2 (self->input, O_CLOEXEC) != 0)
        return false;
    const stint_process_options_t reader = {.death_signal = SIGKILL};
    const stint_process_options_t program = {.fds [STDIN_FILENO] =
                                                 STINT_FD (self->input [0]),
                                             .mask = before,
                                             .default_signals = {SIGPIPE},
                                             .death_signal = SIGKILL};
    self->program = stint_process_fork (&program);
    if (self->program == 0)
        s_become (self);
    self->reader = self->program > 0 ? stint_process_fork (&reader) : -1;
    if (self->reader == 0) {
        for (size_t at = 1; at < SIGNALS; at++)
            signal (s_signals [at], SIG_IGN);
        close (self->input [0]);
        _exit (s_read (self, self->input [1]));
    }
    close (self->input [0]);
    return self->reader > 0;
}

//  ---------------------------------------------------------------------------------
//  Waiting for both processes

//  Asks the program to end after a read error. In a group of its own, all processes that
//  the program has started are asked too.

static void
s_end_program (const s_feed_t *self, int number)
{
    if (self->program <= 0)
        return;
    if (self->leads && number != SIGKILL)
        kill (0, number);
    else
        kill (self->program, number);
}

static void
s_on_ended (s_feed_t *self, pid_t pid, int status)
{
    if (pid == self->program) {
        self->program = 0;
        self->status = status;
        if (self->reader > 0)
            kill (self->reader, SIGKILL);
    }
    if (pid != self->reader)
        return;
    self->reader = 0;
    if (self->program == 0)
        return;  //  The program did not need the rest
    if (WIFEXITED (status) && WEXITSTATUS (status) == DATA_OK) {
        close (self->input [1]);
        return;
    }
    self->code = WIFEXITED (status) ? WEXITSTATUS (status)
                                    : data_fail (DATA_LATER, "%s: signal %d ended reading",
                                                 self->named, WTERMSIG (status));
    s_end_program (self, SIGTERM);
}

//  Waits until both processes have ended. Passes signals on to the program, unless the
//  whole group gets them anyway.

static void
s_wait (s_feed_t *self, const sigset_t *signals)
{
    while (self->program > 0 || self->reader > 0) {
        int status;
        pid_t pid;
        struct timespec grace = {GRACE_S, 0};
        int number =
            self->code ? sigtimedwait (signals, NULL, &grace) : sigwaitinfo (signals, NULL);
        if (number < 0 && errno == EAGAIN)
            s_end_program (self, SIGKILL);
        if (number > 0 && number != SIGCHLD && !self->leads && !self->code)
            s_end_program (self, number);
        while ((pid = waitpid (-1, &status, WNOHANG)) > 0)
            s_on_ended (self, pid, status);
    }
}

//  Ends this process as the program has ended.

static int
s_end_alike (int status)
{
    if (WIFEXITED (status))
        return WEXITSTATUS (status);
    int number = WTERMSIG (status);
    sigset_t one;
    sigemptyset (&one);
    sigaddset (&one, number);
    setrlimit (RLIMIT_CORE, &(struct rlimit){0, 0});
    signal (number, SIG_DFL);
    raise (number);
    sigprocmask (SIG_UNBLOCK, &one, NULL);
    return 128 + number;
}

static int
s_run (s_feed_t *self)
{
    sigset_t signals;
    sigset_t before;
    sigemptyset (&signals);
    for (size_t at = 0; at < SIGNALS; at++)
        sigaddset (&signals, s_signals [at]);
    sigprocmask (SIG_BLOCK, &signals, &before);
    self->leads = getpgrp () == getpid ();
    if (!s_start (self, &before)) {
        int error = errno;
        s_end_program (self, SIGKILL);
        return data_fail (DATA_LATER, "cannot start a process: %s", strerror (error));
    }
    s_wait (self, &signals);
    return self->code ? self->code : s_end_alike (self->status);
}

//  ---------------------------------------------------------------------------------
//  The command

//  Finds the program behind the piece: "-- PROGRAM ARG..." or "--shell LINE". Without one,
//  the records are written to standard output.

static const char *
s_read_program (s_feed_t *self, int count, char **words, char *shell [4])
{
    self->words = NULL;
    if (count == 0)
        return NULL;
    if (strcmp (words [0], "--shell") == 0 && count == 2) {
        shell [0] = "/bin/sh";
        shell [1] = "-c";
        shell [2] = words [1];
        self->words = shell;
        return NULL;
    }
    if (strcmp (words [0], "--") != 0 || count == 1)
        return "the piece must be followed by -- PROGRAM ARG... or --shell LINE";
    self->words = words + 1;  //  The words of main end in a null
    return NULL;
}

//  Reads the version of the file, if the metadata of the task names it. The variable is not
//  for programs, which may read other pieces.

static void
s_read_version (stint_piece_t *piece)
{
    stint_piece_version_t version;
    const char *text = getenv (VERSION);
    if (text && piece->version.change == 0
        && stint_piece_read_version (stint_bytes_of (text), &version))
        piece->version = version;
    unsetenv (VERSION);
}

static int
s_on_feed (int count, char **words)
{
    char *roots [DATA_UNDER_MAX];
    char *shell [4] = {NULL};
    char fault [DATA_FAULT_SIZE];
    char shown [STINT_OPTION_SHOWN_MAX];
    int file;
    data_under_t under;
    int taken;
    s_feed_t self = {.input = {-1, -1}};
    if (data_help (&data_feed, count, words))
        return DATA_OK;
    const char *wrong = data_under_read (&under, roots, count, words, &taken);
    if (!wrong && taken == count)
        wrong = "name a piece, as in: '0+* lines /data/x'";
    if (!wrong)
        wrong = s_read_program (&self, count - taken - 1, words + taken + 1, shell);
    if (wrong)
        return data_fail (DATA_USAGE, "feed: %s", wrong);
    wrong = stint_piece_read (stint_bytes_of (words [taken]), &self.piece);
    if (wrong)
        return data_fail (DATA_USAGE, "feed: \"%s\" is not a piece: %s",
                          stint_option_shown (words [taken], strlen (words [taken]), shown),
                          wrong);
    s_read_version (&self.piece);
    memcpy (self.named, self.piece.location.data, self.piece.location.size);
    data_exit_t code = data_under_check (&under, self.named, &file, fault);
    if (code != DATA_OK)
        return data_fail (code, "%s", fault);
    if (file >= 0) {
        snprintf (self.path, sizeof self.path, "/proc/self/fd/%d", file);
        self.piece.location = stint_bytes_of (self.path);
    }
    return self.words ? s_run (&self) : s_read (&self, STDOUT_FILENO);
}

const data_command_t data_feed = {"feed", "[--under ROOT]... PIECE [-- PROGRAM ARG...]",
                                  "run a program with a piece as its input",
                                  "'0+* lines /data/log' -- wc -l", s_on_feed};
