//  shuffle_program: runs the programs of users in a shuffle
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_program.h"

#include "common/os/stint_children.h"
#include "common/os/stint_process.h"
#include "common/os/stint_write.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define LITTLE ((size_t) 64 << 10)  //  Fewer bytes are not worth a wake-up
#define PAUSE_NS 200000             //  Time until there are probably more
#define ABOVE 20                    //  Least descriptor of an end before the program starts

//  Both ends get high numbers, so that dup2 in the new process overwrites none of them.

int
shuffle_pipe (int ends [2])
{
    int low [2];
    if (pipe2 (low, O_CLOEXEC) != 0)
        return errno;
    fcntl (low [0], F_SETPIPE_SZ,
           SHUFFLE_PIPE_SIZE);  //  May fail: the buffer is then smaller
    int why = 0;
    for (int end = 0; end < 2; end++) {
        ends [end] = fcntl (low [end], F_DUPFD_CLOEXEC, ABOVE);
        why = ends [end] < 0 ? errno : why;
        close (low [end]);
    }
    return why;
}

void
shuffle_pipe_pause (int file, size_t size)
{
    static const struct timespec pause = {0, PAUSE_NS};
    if (size > 0 && size < LITTLE && fcntl (file, F_GETPIPE_SZ) >= SHUFFLE_PIPE_SIZE)
        ppoll (NULL, 0, &pause, NULL);
}

//  LC_ALL would override LC_COLLATE, so its value moves to the other categories.

void
shuffle_program_order (void)
{
    static const char *const others [] = {"LANG",    "LC_CTYPE",    "LC_NUMERIC",
                                          "LC_TIME", "LC_MONETARY", "LC_MESSAGES"};
    const char *all = getenv ("LC_ALL");
    for (size_t at = 0; all && *all && at < sizeof others / sizeof *others; at++)
        setenv (others [at], all, 1);
    unsetenv ("LC_ALL");
    setenv ("LC_COLLATE", "C", 1);
}

int
shuffle_program_start (const char *shell, const shuffle_ends_t *ends, pid_t *process)
{
    char *words [] = {"/bin/sh", "-c", (char *) (uintptr_t) shell, NULL};
    const stint_process_options_t options = {
        .fds [STDIN_FILENO] = STINT_FD (ends->input),
        .fds [STDOUT_FILENO] = STINT_FD (ends->output),
        .fds [SHUFFLE_SIDE_FD] = STINT_FD (ends->side [0]),
        .fds [SHUFFLE_SIDE_FD + 1] = STINT_FD (ends->side [1]),
        .default_signals = {SIGPIPE}};
    return stint_process_spawn (words, &options, process);
}

int
shuffle_program_pipe (const char *shell, int *input, int *output, pid_t *process)
{
    int in [2] = {-1, -1};
    int out [2] = {-1, -1};
    int why = shuffle_pipe (in);
    if (why != 0)
        return why;
    why = shuffle_pipe (out);
    if (why == 0) {
        why = shuffle_program_start (shell, &(shuffle_ends_t){in [0], out [1], {-1, -1}},
                                     process);
        close (out [1]);
    }
    close (in [0]);
    *input = in [1];
    *output = out [0];
    return why;
}

int
shuffle_filter_start (shuffle_filter_t *self, const char *shell, shuffle_feed_t *feed)
{
    *self = (shuffle_filter_t){.feed = feed};
    int why = shuffle_program_pipe (shell, &self->input, &self->output, &self->process);
    if (why == 0)
        fcntl (self->input, F_SETFL, O_NONBLOCK);
    return why;
}

static void
s_close_input (shuffle_filter_t *self)
{
    stint_close (&self->input);
}

//  Reads the next bytes of the output, and closes it at its end or if the feed has stopped.

static void
s_read (shuffle_filter_t *self)
{
    size_t room;
    uint8_t *to = shuffle_feed_room (self->feed, &room);
    ssize_t size = read (self->output, to, room);
    if (size < 0 && errno == EINTR)
        return;
    self->stopped = size > 0 && !shuffle_feed_added (self->feed, (size_t) size);
    if (size <= 0 || self->stopped) {
        close (self->output);
        self->output = -1;
    }
}

bool
shuffle_filter_write (shuffle_filter_t *self, const uint8_t *bytes, size_t size)
{
    while (size > 0 && self->input >= 0 && !self->stopped) {
        struct pollfd ends [] = {{self->input, POLLOUT, 0}, {self->output, POLLIN, 0}};
        if (poll (ends, 2, -1) < 0)
            continue;
        if (ends [1].revents)
            s_read (self);
        if (!ends [0].revents)
            continue;
        ssize_t part = write (self->input, bytes, size);
        if (part < 0 && errno != EAGAIN && errno != EINTR)
            s_close_input (self);
        if (part > 0) {
            bytes += part;
            size -= (size_t) part;
        }
    }
    return self->input >= 0 && !self->stopped;
}

int
shuffle_filter_end (shuffle_filter_t *self)
{
    s_close_input (self);
    while (self->output >= 0)
        s_read (self);
    return stint_children_wait (self->process);
}
