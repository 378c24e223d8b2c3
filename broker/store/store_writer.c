//  store_writer: a thread that commits all waiting blocks at once
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_writer.h"
#include "common/os/stint_require.h"

#include <assert.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define S_LAG_MAX 256    //  Trimmed blocks at which idle time is used to delete them
#define S_ROOM_FIRST 16  //  First capacity of a queue
#define S_PAGE 4096      //  Block sizes are rounded up to this many bytes
#define S_RETRY_MS 200   //  Time between two attempts to commit without space

typedef struct {
    stint_bytes_t *blocks;  //  Blocks with consecutive numbers
    size_t count;           //  Number of blocks
    size_t room;            //  Capacity of `blocks`
} s_queue_t;

struct writer {
    writer_options_t options;  //  The given options
    pthread_t thread;          //  The writer's thread
    int wake_fd;               //  eventfd that wakes the thread
    int notify_fd;             //  eventfd that notifies the broker
    int timer_fd;              //  Expires when a sync is due; -1: no interval
    int check_fd;              //  Expires when the files are to be checked; -1: never
    uint64_t appended;         //  Last block appended; used by the broker's thread

    atomic_uint_least64_t durable;  //  Last block committed
    atomic_bool failed;             //  A callback has failed; never reset
    atomic_uint_least64_t waiting;  //  Bytes appended but not committed, in whole pages
    atomic_bool stuck;              //  The engine has no space for the appended blocks
    atomic_bool hurry;              //  Delete all trimmed blocks as soon as possible
    atomic_bool urgent;             //  The appended blocks do not wait for others
    watchdog_counter_t operations;  //  Odd while a callback may run

    pthread_cond_t progress;  //  Signals that durable, failed or stuck may have changed
    pthread_mutex_t mutex;    //  Guards the next three members
    s_queue_t handed;         //  Blocks for the next commit
    uint64_t trim_to;         //  Last trimmed block, for the next commit
    bool stop;                //  Commit all blocks, then end

    //  Used by the writer's thread
    s_queue_t taken;   //  Blocks of the current commit
    uint64_t trimmed;  //  Last trimmed block at the last commit
    uint64_t deleted;  //  Blocks up to here are deleted
    bool check_due;    //  The files are checked in this turn
    bool frees;        //  The last commit has deleted blocks
    bool unsynced;     //  There was a commit since the last sync; the timer runs
};

//  Adds one to the counter of an eventfd.

static void
s_ring (int fd)
{
    uint64_t one = 1;
    ssize_t count = write (fd, &one, sizeof one);
    stint_require (count == sizeof one, "write");
}

//  Resets the counter of an eventfd or timer. Returns false when it was zero.

static bool
s_hear (int fd)
{
    uint64_t count;
    return read (fd, &count, sizeof count) == sizeof count;
}

//  ---------------------------------------------------------------------------
//  The thread

//  Returns true when idle time should be used to delete blocks up to `trim_to`, or for the
//  commit after a deletion, which makes the space free.

static bool
s_lags (const writer_t *self, uint64_t trim_to)
{
    if (atomic_load (&self->hurry))
        return trim_to > self->deleted || self->frees;
    return trim_to - self->deleted > S_LAG_MAX;
}

//  Waits for something to do, and then for more blocks, if there is time.

static void
s_wait (writer_t *self)
{
    if (atomic_load (&self->stuck)) {
        poll (NULL, 0, S_RETRY_MS);
        return;
    }
    bool lags = s_lags (self, self->trimmed);
    struct pollfd fds [] = {{self->wake_fd, POLLIN, 0},
                            {self->timer_fd, POLLIN, 0},
                            {self->check_fd, POLLIN, 0}};
    int ready = poll (fds, 3, lags || self->taken.count > 0 ? 0 : -1);
    stint_require (ready >= 0 || errno == EINTR, "poll");
    self->check_due = fds [2].revents && s_hear (self->check_fd);
    if (fds [0].revents)
        s_hear (self->wake_fd);
    if (self->options.gather_ms > 0 && !lags && !atomic_load (&self->urgent)
        && !atomic_load (&self->hurry)) {
        poll (fds, 1, (int) self->options.gather_ms);
        s_hear (self->wake_fd);
    }
}

//  Takes all appended blocks, unless blocks of the previous commit are left. Returns true
//  when the writer has to stop.

static bool
s_take (writer_t *self, uint64_t *trim_to)
{
    pthread_mutex_lock (&self->mutex);
    if (self->taken.count == 0) {
        s_queue_t empty = self->taken;
        self->taken = self->handed;
        self->handed = empty;
        atomic_store (&self->urgent, false);
    }
    *trim_to = self->trim_to;
    bool stop = self->stop;
    pthread_mutex_unlock (&self->mutex);
    return stop;
}

//  Returns about how many bytes a block takes in an engine with pages.

static uint64_t
s_weight (stint_bytes_t block)
{
    return (block.size / S_PAGE + 1) * S_PAGE;
}

//  Commits the taken blocks. Returns how many blocks were committed.

static size_t
s_commit (writer_t *self, uint64_t trim_to)
{
    uint64_t last = atomic_load (&self->durable), most = last + self->taken.count;
    trim_to = trim_to < most ? trim_to : most;
    writer_commit_t commit = {.number = last + 1,
                              .blocks = self->taken.blocks,
                              .count = self->taken.count,
                              .trim_to = trim_to,
                              .deleted = self->deleted};
    if (!self->options.commit (self->options.engine, &commit)) {
        atomic_store (&self->failed, true);
        return 0;
    }
    if (!commit.full || commit.count > 0)
        self->trimmed = trim_to < last + commit.count ? trim_to : last + commit.count;
    self->frees = commit.deleted > self->deleted;
    self->deleted = commit.deleted;
    for (size_t index = 0; index < commit.count; index++)
        atomic_fetch_sub (&self->waiting, s_weight (self->taken.blocks [index]));
    self->taken.count -= commit.count;
    if (self->taken.count > 0)
        memmove (self->taken.blocks, self->taken.blocks + commit.count,
                 self->taken.count * sizeof *self->taken.blocks);
    atomic_store (&self->stuck, commit.full && commit.count == 0);
    atomic_store (&self->durable, last + commit.count);
    return commit.count;
}

//  Syncs the store to the disk when the timer has expired. The first commit after a sync
//  starts the timer again.

static void
s_sync_when_due (writer_t *self, bool committed)
{
    if (self->unsynced && s_hear (self->timer_fd)) {
        self->unsynced = false;
        if (!self->options.sync (self->options.engine))
            atomic_store (&self->failed, true);
    }
    else if (!self->unsynced && committed) {
        int64_t ms = self->options.interval_ms;
        struct itimerspec when = {
            .it_value = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000}};
        int rc = timerfd_settime (self->timer_fd, 0, &when, NULL);
        stint_require (rc == 0, "timerfd_settime");
        self->unsynced = true;
    }
}

static void *
s_run (void *argument)
{
    writer_t *self = argument;
    bool running = true;
    prctl (PR_SET_NAME, "stint-store");
    while (running && !writer_failed (self)) {
        uint64_t trim_to;
        s_wait (self);
        bool left = self->taken.count > 0;
        bool was_stuck = writer_stuck (self);
        bool stop = s_take (self, &trim_to);
        bool due = self->taken.count > 0 || was_stuck || s_lags (self, trim_to)
                   || (stop && trim_to != self->trimmed);
        atomic_fetch_add (&self->operations, 1);
        size_t count = due ? s_commit (self, trim_to) : 0;
        if (self->timer_fd >= 0 && !writer_failed (self))
            s_sync_when_due (self, due);
        if (self->check_due && !writer_failed (self)
            && !self->options.check (self->options.engine))
            atomic_store (&self->failed, true);
        self->check_due = false;
        atomic_fetch_add (&self->operations, 1);
        bool told = count > 0 && self->options.gather_ms == 0;
        if (told || writer_failed (self) || writer_stuck (self) != was_stuck)
            s_ring (self->notify_fd);
        pthread_mutex_lock (&self->mutex);
        pthread_cond_broadcast (&self->progress);
        pthread_mutex_unlock (&self->mutex);
        left |= self->taken.count > 0;
        if (left)
            s_ring (self->wake_fd);  //  Others may wait behind the blocks that were left
        running = !stop || (left && !writer_stuck (self));
    }
    return NULL;
}

//  ---------------------------------------------------------------------------
//  The broker's thread

//  Starts the thread with all signals blocked, so that it never handles one.

static void
s_start (writer_t *self)
{
    sigset_t all, before;
    sigfillset (&all);
    sigdelset (&all, SIGBUS);  //  Raised by the thread itself, for a truncated file
    pthread_sigmask (SIG_SETMASK, &all, &before);
    errno = pthread_create (&self->thread, NULL, s_run, self);
    stint_require (errno == 0, "pthread_create");
    pthread_sigmask (SIG_SETMASK, &before, NULL);
}

writer_t *
writer_new (const writer_options_t *options)
{
    writer_t *self = calloc (1, sizeof *self);
    assert (self);
    self->options = *options;
    self->appended = options->durable;
    self->trim_to = self->trimmed = options->trimmed;
    self->deleted = options->deleted;
    atomic_init (&self->durable, options->durable);
    atomic_init (&self->failed, false);
    atomic_init (&self->stuck, false);
    atomic_init (&self->waiting, 0);
    atomic_init (&self->hurry, false);
    atomic_init (&self->urgent, false);
    atomic_init (&self->operations, 0);
    pthread_cond_init (&self->progress, NULL);
    pthread_mutex_init (&self->mutex, NULL);

    self->wake_fd = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
    self->notify_fd =
        options->notify_fd ? options->notify_fd : eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
    self->timer_fd = -1;
    stint_require (self->wake_fd >= 0 && self->notify_fd >= 0, "eventfd");
    if (options->interval_ms > 0) {
        self->timer_fd = timerfd_create (CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
        stint_require (self->timer_fd >= 0, "timerfd_create");
    }
    self->check_fd =
        options->check ? timerfd_create (CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK) : -1;
    stint_require (!options->check || self->check_fd >= 0, "timerfd_create");
    if (options->check)
        timerfd_settime (self->check_fd, 0, &(struct itimerspec){{1, 0}, {1, 0}}, NULL);
    watchdog_add (options->watchdog, &self->operations);
    s_start (self);
    return self;
}

void
writer_destroy (writer_t **self_p)
{
    writer_t *self = *self_p;
    if (!self)
        return;

    pthread_mutex_lock (&self->mutex);
    self->stop = true;
    atomic_store (&self->urgent, true);
    pthread_mutex_unlock (&self->mutex);
    s_ring (self->wake_fd);
    pthread_join (self->thread, NULL);
    watchdog_remove (self->options.watchdog, &self->operations);

    close (self->wake_fd);
    if (!self->options.notify_fd)
        close (self->notify_fd);
    if (self->timer_fd >= 0)
        close (self->timer_fd);
    if (self->check_fd >= 0)
        close (self->check_fd);
    pthread_cond_destroy (&self->progress);
    pthread_mutex_destroy (&self->mutex);
    free (self->handed.blocks);
    free (self->taken.blocks);
    free (self);
    *self_p = NULL;
}

void
writer_cut (writer_t *self, uint64_t number)
{
    assert (number <= self->appended && !writer_busy (self));
    self->appended = number;
    atomic_store (&self->durable, number);
}

void
writer_append (writer_t *self, uint64_t number, stint_bytes_t block)
{
    assert (number == self->appended + 1);
    self->appended = number;
    atomic_fetch_add (&self->waiting, s_weight (block));

    pthread_mutex_lock (&self->mutex);
    s_queue_t *queue = &self->handed;
    if (queue->count == queue->room) {
        queue->room = queue->room ? queue->room * 2 : S_ROOM_FIRST;
        queue->blocks = realloc (queue->blocks, queue->room * sizeof *queue->blocks);
        assert (queue->blocks);
    }
    queue->blocks [queue->count++] = block;
    bool first = queue->count == 1, gathers = self->options.gather_ms > 0;
    bool enough = gathers && writer_waiting (self) >= self->options.gather_bytes
                  && !atomic_exchange (&self->urgent, true);
    pthread_mutex_unlock (&self->mutex);
    if (first || enough || !gathers)
        s_ring (self->wake_fd);
}

void
writer_await (writer_t *self, uint64_t number)
{
    pthread_mutex_lock (&self->mutex);
    if (writer_durable (self) < number && !atomic_exchange (&self->urgent, true))
        s_ring (self->wake_fd);
    while (writer_durable (self) < number && !writer_failed (self) && !writer_stuck (self))
        pthread_cond_wait (&self->progress, &self->mutex);
    pthread_mutex_unlock (&self->mutex);
}

void
writer_trim (writer_t *self, uint64_t number)
{
    pthread_mutex_lock (&self->mutex);
    if (self->trim_to < number)
        self->trim_to = number;
    pthread_mutex_unlock (&self->mutex);
    if (self->options.gather_ms == 0 || atomic_load (&self->hurry))
        s_ring (self->wake_fd);
}

uint64_t
writer_durable (const writer_t *self)
{
    return atomic_load (&self->durable);
}

bool
writer_busy (const writer_t *self)
{
    return writer_durable (self) < self->appended && !writer_failed (self);
}

uint64_t
writer_waiting (const writer_t *self)
{
    return atomic_load (&self->waiting);
}

bool
writer_stuck (const writer_t *self)
{
    return atomic_load (&self->stuck);
}

void
writer_hurry (writer_t *self, bool hurry)
{
    if (atomic_exchange (&self->hurry, hurry) != hurry && hurry)
        s_ring (self->wake_fd);
}

bool
writer_hurries (const writer_t *self)
{
    return atomic_load (&self->hurry);
}

bool
writer_failed (const writer_t *self)
{
    return atomic_load (&self->failed);
}

int
writer_notify_fd (const writer_t *self)
{
    return self->notify_fd;
}

void
writer_acknowledge (writer_t *self)
{
    s_hear (self->notify_fd);
}
