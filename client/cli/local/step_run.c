//  step_run: runs the command of a step once, and describes its failure
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/local/step_run.h"

#include <ctype.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>

#include "client/cli/call/command_call.h"
#include "client/cli/local/task_program.h"
#include "common/os/stint_children.h"
#include "common/os/stint_clock.h"
#include "common/os/stint_pidfd.h"
#include "common/os/stint_process.h"
#include "common/os/stint_write.h"
#include "common/proto/stint_reason.h"
#include "common/proto/stint_stp.h"
#include "common/text/stint_text.h"

#define READ_SIZE ((size_t) 64 << 10)
#define LOOK_MS 100      //  Interval of looks at the input and the time limit
#define ERROR_MAX 2600   //  Most bytes of standard error in a failure
#define PRINTED_MAX 800  //  Most bytes of standard output in it

enum {
    INPUT,
    OUTPUT,
    ERROR,
    ENDED,
    FILES
};

typedef struct {
    struct pollfd files [FILES];  //  Each is -1 after its end
    stint_writer_t error;         //  End of standard error
    int64_t until;                //  When the command gets its next signal; 0: never
    bool late;                    //  The time limit has passed
} s_child_t;

//  Appends the next bytes of a pipe and returns their number. Closes the pipe at its end.

static size_t
s_read (int *file, stint_writer_t *to)
{
    stint_writer_reserve (to, READ_SIZE);
    ssize_t got = read (*file, to->data + to->size, READ_SIZE);
    if (got == 0 || (got < 0 && errno != EINTR))
        stint_close (file);
    size_t size = got > 0 ? (size_t) got : 0;
    if (to->size <= STINT_PAYLOAD_MAX)
        to->size += size;
    return size;
}

static void
s_on_error (s_child_t *child)
{
    stint_writer_t *error = &child->error;
    size_t size = s_read (&child->files [ERROR].fd, error);
    stint_write (STDERR_FILENO, error->data + error->size - size, size);
    if (error->size <= ERROR_MAX)
        return;
    memmove (error->data, error->data + error->size - ERROR_MAX, ERROR_MAX);
    error->size = ERROR_MAX;
}

//  The step counts as running when its input has no writer any more. Before that, unread
//  input shows that the command is not held up by a wait in its pipeline.

static void
s_on_input (struct pollfd *input)
{
    int unread = 0;
    if (input->revents) {
        input->fd = -1;
        task_program_count (true);
    }
    else if (ioctl (input->fd, FIONREAD, &unread) == 0 && unread > 0)
        task_program_notify ();
}

//  Returns when the command has ended, and its output too.

static void
s_follow (step_run_t *self, s_child_t *child)
{
    struct pollfd *files = child->files;
    while (files [OUTPUT].fd >= 0 || files [ENDED].fd >= 0) {
        if (poll (files, FILES, child->until || files [INPUT].fd >= 0 ? LOOK_MS : -1) < 0)
            continue;
        if (files [INPUT].fd >= 0)
            s_on_input (&files [INPUT]);
        if (files [OUTPUT].revents)
            s_read (&files [OUTPUT].fd, &self->output);
        if (files [ERROR].revents)
            s_on_error (child);
        if (files [ENDED].revents)
            stint_close (&files [ENDED].fd);
        if (child->until && stint_clock_ms () >= child->until) {
            stint_children_signal (child->late ? SIGKILL : SIGTERM);
            child->until = stint_clock_ms () + (child->late ? 0 : STEP_GRACE_MS);
            child->late = true;
        }
    }
}

//  Reads the rest of standard error. A background process of the command may still have the
//  pipe, and would get SIGPIPE without a reader.

static void
s_drain (const step_run_t *self, s_child_t *child)
{
    pid_t pid;
    struct pollfd *error = &child->files [ERROR];
    for (int reads = 0; reads < 2 && poll (error, 1, 0) > 0; reads++)
        s_on_error (child);
    const stint_process_options_t reader = {
        .fds = {STINT_FD (error->fd), STINT_FD (STDERR_FILENO)},
        .close_from = 3,
        .mask = self->mask};
    if (error->fd >= 0)
        stint_process_spawn ((char *const []){(char []){"cat"}, NULL}, &reader, &pid);
}

//  Appends the end of an output to the failure. Returns false if it is empty or no text.

static bool
s_quote (step_run_t *self, const char *separator, const stint_writer_t *output, size_t most)
{
    stint_bytes_t text = stint_writer_bytes (output);
    //  Standard error was cut to this size while it was read
    if (text.size == ERROR_MAX)
        text = stint_text_tail (text, ERROR_MAX);
    while (text.size > 0 && isspace (text.data [text.size - 1]))
        text.size--;
    text = stint_text_tail (text, most);
    if (text.size == 0 || memchr (text.data, 0, text.size))
        return false;
    size_t size = strlen (self->failure);
    snprintf (self->failure + size, sizeof self->failure - size, "%s%.*s", separator,
              (int) text.size, (const char *) text.data);
    return true;
}

static int
s_finish (step_run_t *self, s_child_t *child, pid_t pid)
{
    child->files [ENDED] = (struct pollfd){.fd = pidfd_open (pid, 0), .events = POLLIN};
    child->until = self->limit_ms ? stint_clock_ms () + self->limit_ms : 0;
    task_program_count (child->files [INPUT].fd < 0);
    s_follow (self, child);
    int code = stint_children_wait (pid);
    task_program_count (true);
    if (child->late)
        stint_children_end (child->until - stint_clock_ms ());
    s_drain (self, child);
    if (child->late)
        snprintf (self->failure, sizeof self->failure, "time limit of %g s",
                  (double) self->limit_ms / 1000);
    else
        snprintf (self->failure, sizeof self->failure, "exit %d", code);
    bool both = s_quote (self, ": ", &child->error, ERROR_MAX);
    s_quote (self, both ? "\n" STINT_REASON_OUTPUT "\n" : ": ", &self->output,
             both ? PRINTED_MAX : ERROR_MAX);
    return child->late && code != 0 ? COMMAND_TIMEOUT : code;
}

static int
s_fail (step_run_t *self, int code, int error)
{
    int size = snprintf (self->failure, sizeof self->failure, "exit %d: stint: ", code);
    char *text = self->failure + size;
    snprintf (text, ERROR_MAX, "cannot run %s: %s", self->words [0], strerror (error));
    return command_fail (code, NULL, "%s", text);
}

int
step_run (step_run_t *self)
{
    pid_t pid;
    int output [2], errors [2];
    self->output.size = 0;
    if (pipe2 (output, O_CLOEXEC) != 0 || pipe2 (errors, O_CLOEXEC) != 0)
        return s_fail (self, COMMAND_FULL, errno);
    if (self->limit_ms)  //  No process of a late try may run beside the next one
        prctl (PR_SET_CHILD_SUBREAPER, 1);
    const stint_process_options_t options = {
        .fds = {self->input ? STINT_FD (-1) : STINT_FD_NULL, STINT_FD (output [1]),
                STINT_FD (errors [1])},
        .mask = self->mask};
    int error = stint_process_spawn (self->words, &options, &pid);
    close (output [1]);
    close (errors [1]);
    bool piped = self->input && lseek (STDIN_FILENO, 0, SEEK_CUR) < 0;
    s_child_t child = {.files = {{.fd = piped ? STDIN_FILENO : -1},
                                 {.fd = output [0], .events = POLLIN},
                                 {.fd = errors [0], .events = POLLIN}}};
    int code = error ? s_fail (self, stint_process_exec_code (error), error)
                     : s_finish (self, &child, pid);
    stint_close (&child.files [OUTPUT].fd);
    stint_close (&child.files [ERROR].fd);
    stint_writer_clear (&child.error);
    return code;
}
