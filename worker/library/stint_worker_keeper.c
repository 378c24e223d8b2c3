//  stint_worker_keeper: the thread that takes care of a worker's connection
//  SPDX-License-Identifier: MPL-2.0
//
//  A lock protects the connection to the broker. While the caller of the library waits for
//  tasks, it handles the connection itself, so that receiving a task and sending its result
//  need no second thread. The keeper thread wakes when something is due on the connection,
//  or after TICK_MS. If the caller is waiting for tasks, the keeper sleeps again. If the
//  caller works, the keeper handles the connection. If the caller has not used the
//  connection for TICK_MS, the keeper waits for messages until the caller calls the library
//  again. Heartbeats therefore never stop, and cancellations are received even if a handler
//  runs for hours.

#include "worker/library/stint_worker_caller.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include "common/os/stint_clock.h"

#define TICK_MS 100    //  After this time, the caller counts as away
#define SLEEP_MS 1000  //  Longest sleep of the keeper
#define LOOK_MS 2      //  Longest wait of results in the slot

void
stint_keeper_ring (int descriptor)
{
    const uint64_t one = 1;
    ssize_t written = write (descriptor, &one, sizeof one);
    (void) written;  //  Fails only if the descriptor is already readable
}

void
stint_keeper_hush (int descriptor)
{
    uint64_t count;
    ssize_t taken = read (descriptor, &count, sizeof count);
    (void) taken;  //  Fails only if the descriptor is not readable
}

//  What the keeper thread knows about the caller.

typedef struct {
    uint64_t visits;  //  Value of the worker's `visits` at the last check
    int64_t tick;     //  When the caller counts as away if `visits` has not changed
    bool alone;       //  The caller is away, so the keeper waits for messages
} s_watch_t;

static void
s_look_for_caller (const stint_worker_t *self, s_watch_t *watch, int64_t now)
{
    if (self->waiting || self->visits != watch->visits)
        *watch = (s_watch_t){self->visits, now + TICK_MS, false};
    else if (now >= watch->tick)
        watch->alone = true;
}

//  Returns how many milliseconds the keeper may sleep. While the caller waits for tasks, it
//  handles everything that is due on the connection itself.

static int
s_span (const stint_worker_t *self, const s_watch_t *watch)
{
    int64_t now = stint_clock_ms ();
    int64_t until = stint_worker_connection_due (self->connection);
    if (self->waiting)
        until = until < now ? now + TICK_MS : until + 1;
    else if (!watch->alone)
        until = stint_clock_earlier (until, watch->tick);
    if (self->look_at && !self->waiting)
        until = stint_clock_earlier (until, self->look_at);
    until = stint_clock_earlier (until, now + SLEEP_MS);
    return until > now ? (int) (until - now) : 0;
}

//  Releases the lock, sleeps, and takes the lock again.

static void
s_sleep (stint_worker_t *self, const s_watch_t *watch)
{
    struct pollfd items [] = {
        {.fd = self->wake_fd, .events = POLLIN},
        {.fd = watch->alone ? stint_worker_connection_dealer_fd (self->connection) : -1,
         .events = POLLIN},
        {.fd = watch->alone ? stint_worker_connection_monitor_fd (self->connection) : -1,
         .events = POLLIN},
    };
    int span = s_span (self, watch);
    pthread_mutex_unlock (&self->lock);
    poll (items, 3, span);
    if (items [0].revents)
        stint_keeper_hush (self->wake_fd);
    pthread_mutex_lock (&self->lock);
}

//  Sends the results in self->slot. Results that have not waited long enough are put back.
//  If the caller has put new results into self->slot in the meantime, the new results are
//  sent.

static void
s_look_into_slot (stint_worker_t *self, int64_t now)
{
    if (!self->look_at || now < self->look_at)
        return;
    self->look_at = 0;
    stint_outbox_t *outbox = atomic_exchange (&self->slot, NULL);
    if (outbox && stint_clock_coarse_ms () - outbox->since < LOOK_MS) {
        self->look_at = now + LOOK_MS;
        outbox = atomic_exchange (&self->slot, outbox);
    }
    if (outbox)
        stint_worker_connection_send_results (self->connection, outbox);
}

static void
s_turn (stint_worker_t *self)
{
    stint_worker_connection_turn (self->connection, true);
    if (!self->told && stint_worker_connection_news (self->connection)->fresh) {
        self->told = true;
        stint_keeper_ring (self->news_fd);
    }
}

static void *
s_keep (void *argument)
{
    stint_worker_t *self = argument;
    pthread_mutex_lock (&self->lock);
    s_watch_t watch = {self->visits, 0, true};
    while (!self->leaving) {
        s_sleep (self, &watch);
        int64_t now = stint_clock_ms ();
        s_look_for_caller (self, &watch, now);
        if (self->waiting)
            continue;
        if (atomic_load (&self->stopped))
            stint_worker_connection_announce (self->connection);
        s_look_into_slot (self, now);
        if (watch.alone || now >= stint_worker_connection_due (self->connection))
            s_turn (self);
    }
    pthread_mutex_unlock (&self->lock);
    return NULL;
}

//  Creates the connection and starts the keeper. The new thread blocks all signals, so that
//  the caller's threads receive them.

int
stint_keeper_start (stint_worker_t *self)
{
    pthread_mutex_lock (&self->lock);
    sigset_t all;
    sigset_t before;
    sigfillset (&all);
    pthread_sigmask (SIG_SETMASK, &all, &before);
    int rc = pthread_create (&self->keeper, NULL, s_keep, self);
    pthread_sigmask (SIG_SETMASK, &before, NULL);
    if (rc == 0)
        self->connection =
            stint_worker_connection_new (&self->settings, self->name, self->capacity);
    pthread_mutex_unlock (&self->lock);
    return rc;
}

void
stint_keeper_stop (stint_worker_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->leaving = true;
    pthread_mutex_unlock (&self->lock);
    stint_keeper_ring (self->wake_fd);
    pthread_join (self->keeper, NULL);
}

void
stint_keeper_ask (stint_worker_t *self)
{
    pthread_mutex_lock (&self->lock);
    bool asked = self->look_at != 0;
    if (!asked)
        self->look_at = stint_clock_ms () + LOOK_MS;
    pthread_mutex_unlock (&self->lock);
    if (!asked)
        stint_keeper_ring (self->wake_fd);
}
