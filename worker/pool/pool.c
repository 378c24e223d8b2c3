//  pool: starts as many worker processes as the backlog needs, within limits
//  SPDX-License-Identifier: MPL-2.0

#include "worker/pool/pool.h"
#include "common/containers/stint_memory.h"
#include "common/net/stint_peer.h"
#include "common/os/stint_children.h"
#include "common/os/stint_require.h"
#include "common/os/stint_write.h"
#include "common/proto/stint_reason.h"
#include "common/text/stint_units.h"
#include "worker/exec/orphans.h"
#include "worker/pool/member.h"
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define LIVED_MS 2000          //  A worker that ends earlier has failed
#define RESTART_FIRST_MS 1000  //  First pause after a failure; doubles each time
#define RESTART_LAST_MS 60000  //  Longest pause after failures
#define EVENTS_A_TURN 64       //  Limit of events per epoll_wait
#define ORPHANS_MS 20          //  Interval for searching for processes of killed workers
#define SAID_SIZE 4096  //  Bytes of a launch command's last messages that tell its failure

//  After a worker has left, the numbers in the broker's heartbeats may be this old.
#define OLD_MS ((int64_t) 2 * STINT_HEARTBEAT_MS)

//  Time for launched workers to reconnect to a restarted broker: more than the longest
//  back-off with its jitter.
#define BACK_MS (STINT_RECONNECT_MAX * 5 / 4)

//  A place for a worker of the pool. A launched worker occupies its place while its
//  launch command is running, and then as long as the broker knows the worker.

typedef struct {
    bool taken;       //  The place is occupied
    pid_t pid;        //  Process of the worker or its launch command; 0: none
    int ended;        //  Pidfd of `pid`
    int life;         //  The pool's end of the pipe to the worker
    int said;         //  File with the messages of a launch command; -1: none
    off_t passed;     //  Bytes of these messages that were passed on
    int64_t started;  //  When the worker was started
    bool came;        //  The broker has known the worker
    bool late;        //  The worker did not connect in time
} member_t;

struct pool {
    pool_settings_t settings;  //  As given
    member_t *members;         //  Places for workers
    grow_view_t view;          //  Demand for workers
    grow_pace_t pace;          //  State for limiting the growth
    uint64_t slots;            //  Slots of all workers, from the last turn
    uint32_t there;            //  Launched workers that the broker knows
    bool blind;                //  The broker has not said which launched workers exist
    int64_t back_until;        //  Until then, a missing launched worker may reconnect
    bool doubted;              //  The last launch has failed: launch one worker at a time
    int epoll;                 //  Watches the pidfds
    bool stopping;             //  Start no more workers
    int64_t orphans_at;        //  When to search for programs of killed workers
    int64_t old_until;         //  Until then, the broker's numbers may be outdated
    int64_t restart_at;        //  Start no worker before this time
    int64_t restart_ms;        //  Length of the last pause; 0: no recent failure
    int64_t now;               //  Time of the last turn
    char trouble [STINT_REASON_MAX + 1];  //  Why the last launch has failed; "": it has not
};

static void
s_say (const pool_t *self, const char *format, ...)
{
    if (!self->settings.report)
        return;
    va_list arguments;
    va_start (arguments, format);
    fputs ("stint-worker: pool: ", self->settings.report);
    vfprintf (self->settings.report, format, arguments);
    fputc ('\n', self->settings.report);
    fflush (self->settings.report);
    va_end (arguments);
}

static bool
s_launches (const pool_t *self)
{
    return self->settings.launch != NULL;
}

pool_t *
pool_new (const pool_settings_t *settings)
{
    const grow_limits_t *limits = &settings->limits;
    assert (limits->most >= 1 && limits->most <= POOL_MAX);
    assert (limits->least <= limits->most && limits->slots >= 1);
    pool_t *self = stint_make (1, sizeof (pool_t));
    self->settings = *settings;
    self->blind = settings->launch != NULL;
    self->members = stint_make (limits->most, sizeof (member_t));
    self->orphans_at = POOL_NEVER;
    if (!s_launches (self))
        prctl (PR_SET_CHILD_SUBREAPER, 1);
    self->epoll = epoll_create1 (EPOLL_CLOEXEC);
    stint_require (self->epoll >= 0, "epoll_create1");
    return self;
}

//  Kills a child process that is not a worker of the pool: a program of a killed worker,
//  or a process that such a program has left. Processes that launch commands have left are
//  children of a pool that is process 1 of a container. They may continue.

static bool
s_end_orphan (pid_t pid, const void *argument)
{
    const pool_t *self = argument;
    for (uint32_t index = 0; index < self->settings.limits.most; index++) {
        if (self->members [index].pid == pid)
            return false;
    }
    return waitpid (pid, NULL, WNOHANG) == pid
           || (!s_launches (self) && kill (pid, SIGKILL) == 0);
}

//  Ends a worker when the pool is destroyed. Launched workers and their launch commands
//  continue, but a launch command is ended if its worker has not connected yet.

static void
s_drop (const pool_t *self, member_t *member)
{
    if (s_launches (self) && !member->came)
        kill (-member->pid, SIGTERM);
    if (!s_launches (self)) {
        kill (member->pid, SIGKILL);
        stint_children_wait (member->pid);
    }
    close (member->ended);
    close (member->life);
    stint_close (&member->said);
}

void
pool_destroy (pool_t **self_p)
{
    pool_t *self = *self_p;
    if (!self)
        return;
    for (uint32_t index = 0; index < self->settings.limits.most; index++) {
        if (self->members [index].pid)
            s_drop (self, &self->members [index]);
        self->members [index].pid = 0;
    }
    if (!s_launches (self))
        orphans_end_all ();
    close (self->epoll);
    free (self->members);
    free (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  Starting workers

//  Passes on what a launch command has written to its standard error. It writes into a
//  file, because it may outlive the pool, and a pipe would end it then.

static void
s_pass_said (const pool_t *self, member_t *member)
{
    char part [SAID_SIZE];
    ssize_t size;
    off_t before = member->passed;
    if (member->said < 0)
        return;
    while ((size = pread (member->said, part, sizeof part, member->passed)) > 0) {
        member->passed += size;
        if (self->settings.report)
            fwrite (part, 1, (size_t) size, self->settings.report);
    }
    if (member->passed == before)
        return;
    if (self->settings.report)
        fflush (self->settings.report);
    if (before > SAID_SIZE)  //  Frees memory
        fallocate (member->said, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
                   before - SAID_SIZE);
}

//  Starts the worker with this number, which becomes a part of the worker's name.

static int
s_spawn (const pool_t *self, uint32_t number, int life, int said, pid_t *pid)
{
    const pool_settings_t *settings = &self->settings;
    char *const *words =
        number <= settings->limits.least ? settings->standing : settings->argv;
    size_t count = 0;
    while (words [count])
        count++;
    char **argv = stint_make (count + 1, sizeof (char *));
    memcpy (argv, words, count * sizeof (char *));
    char *name =
        settings->name ? stint_format ("%s/%u", argv [settings->name], number) : NULL;
    if (name)
        argv [settings->name] = name;
    int error = s_launches (self)
                    ? member_launch (settings->launch, argv, name ? name : "", said, pid)
                    : member_start (settings->path, argv, number - 1, life, pid);
    free (name);
    free (argv);
    return error;
}

//  Begins a pause in which no worker is started. The pause doubles with each failure,
//  until there was no failure for a while.

static void
s_hold (pool_t *self)
{
    if (self->now - self->restart_at > RESTART_LAST_MS)
        self->restart_ms = 0;
    self->restart_ms = self->restart_ms ? 2 * self->restart_ms : RESTART_FIRST_MS;
    if (self->restart_ms > RESTART_LAST_MS)
        self->restart_ms = RESTART_LAST_MS;
    self->restart_at = self->now + self->restart_ms;
}

//  Starts one worker in the first free place. Returns 0 or an errno.

static int
s_start (pool_t *self)
{
    uint32_t index = 0;
    while (self->members [index].taken)
        index++;
    member_t *member = &self->members [index];
    int ends [2];
    if (pipe2 (ends, O_CLOEXEC) != 0)
        return errno;
    pid_t pid = 0;
    int said = s_launches (self) ? memfd_create ("launch", MFD_CLOEXEC) : -1;
    int error = s_spawn (self, index + 1, ends [1], said, &pid);
    close (ends [1]);
    int ended = error ? -1 : pidfd_open (pid, 0);
    if (!error && ended < 0) {
        error = errno;
        kill (pid, SIGKILL);
        waitpid (pid, NULL, 0);
    }
    if (error) {
        close (ends [0]);
        close (said);
        return error;
    }
    *member = (member_t){.taken = true,
                         .pid = pid,
                         .ended = ended,
                         .life = ends [0],
                         .said = said,
                         .started = self->now};
    self->view.members++;
    struct epoll_event event = {.events = EPOLLIN, .data = {.u64 = index}};
    stint_require (epoll_ctl (self->epoll, EPOLL_CTL_ADD, ended, &event) == 0, "epoll_ctl");
    return 0;
}

//  Returns how many workers may be started, regardless of the demand. After a failed
//  launch, workers are launched one at a time until one has connected.

static uint32_t
s_room (const pool_t *self)
{
    if (self->stopping || self->blind
        || (self->doubted && self->view.members > self->there))
        return 0;
    return self->doubted ? 1 : POOL_MAX;
}

static void
s_grow (pool_t *self)
{
    uint32_t more = grow_by (&self->settings.limits, &self->view, &self->pace, self->now);
    uint32_t room = s_room (self);
    more = more < room ? more : room;
    if (self->now < self->restart_at || self->now < self->old_until || !more)
        return;
    uint32_t before = self->view.members;
    int error = 0;
    while (self->view.members < before + more && !error)
        error = s_start (self);
    if (self->view.members > before)
        s_say (self, "%u -> %u workers (tasks ask for %llu slot%s)", before,
               self->view.members, (unsigned long long) self->view.wanted,
               self->view.wanted == 1 ? "" : "s");
    if (!error)
        return;
    char text [STINT_UNITS_SIZE];
    s_hold (self);
    s_say (self, "cannot start %s: %s; trying again in %s",
           s_launches (self) ? "/bin/sh" : self->settings.path, strerrordesc_np (error),
           stint_units_format_duration (self->restart_ms, text));
}

//  ---------------------------------------------------------------------------------
//  Ended workers

//  Reports a failure, and starts no worker for a while.

static void
s_pause (pool_t *self, const char *what)
{
    char text [STINT_UNITS_SIZE];
    if (self->now >= self->restart_at)
        s_hold (self);
    s_say (self, "%s; the next one starts in %s", what,
           stint_units_format_duration (self->restart_ms, text));
}

//  Handles a worker that has failed. If the worker has worked for a while, it is replaced
//  immediately; otherwise it is replaced after a pause that becomes longer with each
//  failure.

static void
s_on_unasked_end (pool_t *self, const member_t *member, const char *how)
{
    char what [128];
    if (self->now - member->started >= LIVED_MS) {
        self->restart_ms = 0;
        s_say (self, "worker %d ended, %s", (int) member->pid, how);
        return;
    }
    snprintf (what, sizeof what, "worker %d ended at once, %s", (int) member->pid, how);
    s_pause (self, what);
}

//  Notes why a launch has failed: how it ended, and the line of its messages that tells the
//  reason.

static void
s_note_trouble (pool_t *self, const member_t *member, const char *how)
{
    char text [SAID_SIZE + 128];
    size_t size = (size_t) snprintf (text, sizeof text - SAID_SIZE, "%s: ", how);
    off_t from = member->passed > SAID_SIZE ? member->passed - SAID_SIZE : 0;
    ssize_t more =
        member->said < 0 ? 0 : pread (member->said, text + size, SAID_SIZE, from);
    size = more > 0 ? size + (size_t) more : size - 2;
    stint_reason_line ((stint_bytes_t){(uint8_t *) text, size}, self->trouble);
}

static void
s_on_failed_launch (pool_t *self, const member_t *member, const char *how)
{
    char what [256];
    snprintf (what, sizeof what, "%s/%u %s", self->settings.argv [self->settings.name],
              (unsigned) (member - self->members) + 1, how);
    self->doubted = true;
    s_pause (self, what);
}

static void
s_leave (pool_t *self, member_t *member)
{
    member->taken = false;
    self->view.members--;
}

//  Handles the end of a launch command. A launch command may end before its worker, or
//  together with it. The exit code of the command matters only if the worker has not
//  connected.

static void
s_on_launched (pool_t *self, member_t *member, bool well, const char *how)
{
    char what [128];
    if (member->came || (well && !member->late))
        return;
    s_leave (self, member);
    snprintf (what, sizeof what, "could not be launched, %s", how);
    if (member->late || self->stopping)
        return;
    s_note_trouble (self, member, how);
    s_on_failed_launch (self, member, what);
}

//  Handles the end of a process. Returns true if the process was a worker that was told to
//  drain.

static bool
s_on_ended (pool_t *self, member_t *member)
{
    int status = 0;
    char how [64];
    if (waitpid (member->pid, &status, WNOHANG) != member->pid)
        return false;
    close (member->ended);
    close (member->life);
    bool well = WIFEXITED (status) && WEXITSTATUS (status) == 0;
    const char *name = WIFSIGNALED (status) ? sigdescr_np (WTERMSIG (status)) : NULL;
    if (WIFSIGNALED (status))
        snprintf (how, sizeof how, "signal %d (%s)", WTERMSIG (status),
                  name ? name : "unknown");
    else
        snprintf (how, sizeof how, "exit %d", WEXITSTATUS (status));
    s_pass_said (self, member);
    self->orphans_at = self->now;
    if (s_launches (self))
        s_on_launched (self, member, well, how);
    else {
        s_leave (self, member);
        if (!well && !self->stopping)
            s_on_unasked_end (self, member, how);
    }
    stint_close (&member->said);
    member->pid = 0;
    return well && !s_launches (self);
}

static void
s_hear (pool_t *self)
{
    struct epoll_event events [EVENTS_A_TURN];
    int count = epoll_wait (self->epoll, events, EVENTS_A_TURN, 0);
    uint32_t drained = 0;
    for (int index = 0; index < count; index++)
        drained += s_on_ended (self, &self->members [events [index].data.u64]);
    if (drained)
        self->old_until = self->now + OLD_MS;
    if (drained && !self->stopping)
        s_say (self, "%u -> %u workers (drained)", self->view.members + drained,
               self->view.members);
}

//  Gives up a launched worker that has not connected in time.

static void
s_give_up (pool_t *self, member_t *member)
{
    char span [STINT_UNITS_SIZE];
    char what [64];
    snprintf (what, sizeof what, "has not connected within %s",
              stint_units_format_duration (self->settings.launch_ms, span));
    s_note_trouble (self, member, what);
    s_on_failed_launch (self, member, what);
    member->late = true;
    if (member->pid)
        kill (-member->pid, SIGTERM);
    else
        s_leave (self, member);
}

//  Handles a connected launched worker. An earlier pool with the same name may have
//  launched it.

static void
s_see (pool_t *self, member_t *member)
{
    if (!member->taken) {
        *member = (member_t){.taken = true, .said = -1, .started = self->now};
        self->view.members++;
    }
    member->came = true;
    self->doubted = false;
    *self->trouble = 0;
}

//  Handles a launched worker that the broker does not know. Returns true if the worker was
//  connected before, so that it has left the broker.

static bool
s_miss (pool_t *self, member_t *member)
{
    if (!member->came && !member->late
        && self->now - member->started >= self->settings.launch_ms)
        s_give_up (self, member);
    if (!member->came || member->pid)
        return false;
    s_leave (self, member);
    return true;
}

void
pool_see (pool_t *self, const bool *there, int64_t now)
{
    uint32_t left = 0;
    self->now = now;
    self->blind = !there;
    if (self->blind && self->view.members > 0)
        self->back_until = now + BACK_MS;
    self->there = 0;
    for (uint32_t index = 0; there && index < self->settings.limits.most; index++) {
        member_t *member = &self->members [index];
        self->there += there [index];
        if (there [index])
            s_see (self, member);
        else if (member->taken && now >= self->back_until)
            left += s_miss (self, member);
    }
    if (left && !self->stopping)
        s_say (self, "%u -> %u workers (left)", self->view.members + left,
               self->view.members);
}

//  When the broker reports a new number of slots, it includes the slots of all workers of
//  this pool that have connected. The remaining slots belong to other workers. Launched
//  workers can take long to connect, so only connected workers are subtracted.

void
pool_turn (pool_t *self, uint64_t wanted, uint64_t slots, int64_t now)
{
    self->now = now;
    for (uint32_t index = 0; s_launches (self) && index < self->settings.limits.most;
         index++) {
        if (self->members [index].pid)
            s_pass_said (self, &self->members [index]);
    }
    s_hear (self);
    if (self->orphans_at <= now)
        self->orphans_at =
            orphans_each (getpid (), s_end_orphan, self) ? now + ORPHANS_MS : POOL_NEVER;
    uint32_t there = s_launches (self) ? self->there : self->view.members;
    uint64_t own = (uint64_t) there * self->settings.limits.slots;
    if (slots != self->slots || wanted != self->view.wanted)
        self->old_until = now;
    if (slots != self->slots || s_launches (self))
        self->view.others = slots > own ? slots - own : 0;
    self->slots = slots;
    self->view.wanted = wanted;
    s_grow (self);
}

int
pool_fd (const pool_t *self)
{
    return self->epoll;
}

//  More workers may be started after the current second, or after a pause.

int64_t
pool_deadline (const pool_t *self)
{
    if (self->orphans_at != POOL_NEVER || s_room (self) == 0
        || grow_target (&self->settings.limits, &self->view) <= self->view.members)
        return self->orphans_at;
    int64_t deadline = self->pace.since + GROW_PACE_MS;
    if (deadline < self->old_until)
        deadline = self->old_until;
    return deadline > self->restart_at ? deadline : self->restart_at;
}

void
pool_stop (pool_t *self)
{
    self->stopping = true;
    for (uint32_t index = 0; index < self->settings.limits.most; index++) {
        if (self->members [index].pid && !s_launches (self))
            kill (self->members [index].pid, SIGTERM);
    }
}

const char *
pool_trouble (const pool_t *self)
{
    return self->trouble;
}

uint32_t
pool_members (const pool_t *self)
{
    return self->view.members;
}

bool
pool_finished (const pool_t *self)
{
    return self->stopping && self->view.members == 0 && self->orphans_at == POOL_NEVER;
}
