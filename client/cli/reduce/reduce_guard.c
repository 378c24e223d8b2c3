//  reduce_guard: cleans up after a mapreduce that was killed
//  SPDX-License-Identifier: MPL-2.0
//
//  Each message to the guard is a line. The first one is "NUMBER SUM NAME" of the batch,
//  and each other one is a folder. An empty line tells that mapreduce ends by itself.

#include "client/cli/reduce/reduce_guard.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/reduce/reduce.h"
#include "client/library/stint_client_sets.h"
#include "client/library/stint_client_tasks.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_children.h"
#include "common/os/stint_process.h"

#define PUT_OFF_MS (REDUCE_GUARD_KEEP_MS / 4)  //  Interval for putting off the deletion

struct reduce_guard {
    int pipe;       //  Its end tells the guard that mapreduce has ended
    pid_t process;  //  The guard
};

//  ---------------------------------------------------------------------------------
//  Functions of the guard process

//  The messages so far.

typedef struct {
    char *text;   //  Complete and incomplete lines, with a null at the end
    size_t size;  //  Number of bytes
} s_told_t;

//  Waits for messages. Returns false when the pipe has ended.

static bool
s_listen (s_told_t *told)
{
    char part [4096];
    ssize_t size = read (STDIN_FILENO, part, sizeof part);
    if (size < 0 && errno == EINTR)
        return true;
    if (size <= 0)
        return false;
    told->text = stint_resize (told->text, told->size + (size_t) size + 1);
    memcpy (told->text + told->size, part, (size_t) size);
    told->size += (size_t) size;
    told->text [told->size] = '\0';
    return true;
}

//  Takes over the messages so far. Sets *name to the name of the batch. Returns false if
//  there is nothing to clean up.

static bool
s_learn (reduce_t *run, const s_told_t *told, char *name, size_t room)
{
    char *rest = told->text;
    for (char *end; rest && (end = strchr (rest, '\n')); rest = end + 1) {
        if (end == rest)
            return false;
        if (rest > told->text) {
            reduce_remember (run, (stint_bytes_t){(uint8_t *) rest, (size_t) (end - rest)});
            continue;
        }
        run->number = strtoull (rest, &rest, 10);
        run->terms.sum = (uint32_t) strtoul (rest, &rest, 16);
        snprintf (name, room, "%.*s", (int) (end - rest - 1), rest + 1);
    }
    return run->number > 0;
}

//  Connects to the broker with the options of the command.

static bool
s_connect (reduce_t *run)
{
    return run->call->client || command_connect (run->call) == COMMAND_OK;
}

//  Cancels the tasks of the run and deletes its files. Tasks that are still on their way to
//  the broker find a sealed batch. If the broker is away, the guard waits for it as long as
//  the command would.

static void
s_clean (reduce_t *run, const char *name)
{
    const stint_set_t change = {.seal = true};
    const stint_selection_t selection = {.group = run->group, .batch = run->number};
    int64_t away = 0;
    stint_client_t *client = run->call->client;
    while (command_patient (
        run->call, stint_client_set_batch (client, run->group, name, &change, NULL), &away))
        continue;
    stint_client_change_all (client, STINT_CHANGE_CANCEL, &selection, NULL);
    if (reduce_clean (run))
        reduce_clean_later (run, REDUCE_AGAIN_MS);
    stint_client_destroy (&run->call->client);
}

static void
s_guard (reduce_t *run)
{
    char name [128] = "";
    s_told_t told = {.size = 0};
    struct pollfd item = {.fd = STDIN_FILENO, .events = POLLIN};
    signal (SIGINT, SIG_IGN);
    signal (SIGTERM, SIG_IGN);
    signal (SIGHUP, SIG_IGN);
    for (bool more = true; more;) {
        int ready = poll (&item, 1, PUT_OFF_MS);
        if (ready > 0)
            more = s_listen (&told);
        else if (ready == 0 && s_learn (run, &told, name, sizeof name) && s_connect (run)) {
            reduce_clean_later (run, REDUCE_GUARD_KEEP_MS);
            stint_client_destroy (&run->call->client);
        }
    }
    if (s_learn (run, &told, name, sizeof name) && !run->options->batch && s_connect (run))
        s_clean (run, name);
    _exit (0);
}

//  ---------------------------------------------------------------------------------
//  Functions of the command

reduce_guard_t *
reduce_guard_new (struct reduce *run)
{
    int ends [2];
    if (pipe2 (ends, O_CLOEXEC) != 0)
        return NULL;
    //  The guard leaves the terminal, and closes all files of the command: their readers
    //  wait for the end, and others for locks. Its standard input has the messages
    const stint_process_options_t guard = {
        .fds = {STINT_FD (ends [0]), STINT_FD_NULL, STINT_FD_NULL},
        .close_from = STDERR_FILENO + 1,
        .new_session = true};
    fflush (NULL);
    pid_t process = stint_process_fork (&guard);
    if (process == 0)
        s_guard (run);
    close (ends [0]);
    if (process < 0) {
        close (ends [1]);
        return NULL;
    }
    reduce_guard_t *self = stint_make (1, sizeof *self);
    *self = (reduce_guard_t){ends [1], process};
    return self;
}

void
reduce_guard_tell_batch (reduce_guard_t *self, const struct reduce *run)
{
    if (self)
        dprintf (self->pipe, "%" PRIu64 " %08" PRIx32 " %s\n", run->number, run->terms.sum,
                 stint_batch_name (run->batch));
}

void
reduce_guard_add_folder (struct reduce *run, stint_bytes_t folder)
{
    const char *added = reduce_remember (run, folder);
    if (added && run->guard)
        dprintf (run->guard->pipe, "%s\n", added);
}

void
reduce_guard_destroy (reduce_guard_t **self_p)
{
    assert (self_p);
    reduce_guard_t *self = *self_p;
    if (!self)
        return;
    dprintf (self->pipe, "\n");
    close (self->pipe);
    stint_children_wait (self->process);
    free (self);
    *self_p = NULL;
}
