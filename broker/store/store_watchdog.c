//  store_watchdog: detects that the disk of a store does not respond
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_watchdog.h"

#include "broker/store/store_lmdb_space.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_exit.h"
#include "common/os/stint_log.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <unistd.h>

#define S_PROBES 3           //  Watched threads: two writers, and the allocator
#define S_SAMPLES 10         //  Samples within the limit, at least
#define S_PERIOD_MAX_MS 500  //  Longest time between two samples
#define S_ADVICE "check the device and its file system: dmesg, iostat -x"

//  The samples of one thread.

typedef struct {
    const watchdog_counter_t *counter;  //  Counter of the thread; null: none
    uint64_t value;                     //  Last sample
    uint64_t waited_ms;                 //  Duration of the current operation
} s_probe_t;

//  A call of space_allocate.

typedef struct {
    bool pending;   //  It was requested, and has not returned
    int file;       //  Descriptor of the file
    uint64_t from;  //  Start of the range
    uint64_t to;    //  End of the range
    int result;     //  0 or errno
} s_allocation_t;

struct watchdog {
    const char *directory;  //  Directory of the store
    uint64_t limit_ms;      //  Duration at which an operation is a stall
    uint64_t period_ms;     //  Time between two samples
    pthread_t sampler;      //  Thread that samples and logs
    pthread_t allocator;    //  Thread that allocates disk space
    int stop_fd;            //  eventfd that ends the sampler
    int status_fd;          //  Status of the broker's thread in /proc; -1: not available
    s_probe_t broker;       //  Samples of the broker's thread; used by the sampler
    watchdog_counter_t allocations;    //  Operations of the allocator
    atomic_uint_least64_t stalled_ms;  //  Duration of the stall; 0: none

    pthread_cond_t changed;       //  Signals a stall, or a change of `allocation` or `stop`
    pthread_mutex_t mutex;        //  Guards the next members
    s_probe_t probes [S_PROBES];  //  Samples of the watched threads
    s_allocation_t allocation;    //  Last allocation
    bool stop;                    //  The allocator has to end
};

//  ---------------------------------------------------------------------------
//  The sampler

//  Records a sample. Returns the duration of the operation if it is a stall, otherwise 0.

static uint64_t
s_sample (const watchdog_t *self, s_probe_t *probe, uint64_t value)
{
    bool waits = value % 2 == 1 && value == probe->value;
    probe->value = value;
    probe->waited_ms = waits ? probe->waited_ms + self->period_ms : 0;
    return probe->waited_ms >= self->limit_ms ? probe->waited_ms : 0;
}

//  Publishes a stall before logging it, because the log may be on the same disk.

static void
s_check_writers (watchdog_t *self)
{
    uint64_t longest_ms = 0;
    pthread_mutex_lock (&self->mutex);
    for (s_probe_t *probe = self->probes; probe < self->probes + S_PROBES; probe++) {
        uint64_t value = probe->counter ? atomic_load (probe->counter) : 0;
        uint64_t stalled_ms = s_sample (self, probe, value);
        longest_ms = stalled_ms > longest_ms ? stalled_ms : longest_ms;
    }
    uint64_t before_ms = atomic_exchange (&self->stalled_ms, longest_ms);
    pthread_mutex_unlock (&self->mutex);

    if (longest_ms && !before_ms) {
        pthread_cond_broadcast (&self->changed);
        stint_log (STINT_LOG_ERROR, "store.stalled",
                   stint_field_text ("store", self->directory),
                   stint_field_duration ("for", (int64_t) longest_ms),
                   stint_field_text ("why", "the disk does not respond"),
                   stint_field_text ("now", "this broker accepts and starts no tasks"),
                   stint_field_text ("do", S_ADVICE));
    }
    else if (before_ms && !longest_ms)
        stint_log (STINT_LOG_INFO, "store.responds",
                   stint_field_text ("store", self->directory),
                   stint_field_duration ("after", (int64_t) before_ms));
}

//  Returns an odd number that identifies the current uninterruptible sleep of the broker's
//  thread, or 0 if that thread is in another state.

static uint64_t
s_read_sleep (const watchdog_t *self)
{
    static const char name [] = "\nvoluntary_ctxt_switches:";
    char status [8192];
    ssize_t size = pread (self->status_fd, status, sizeof status - 1, 0);
    status [size > 0 ? size : 0] = '\0';
    const char *switches = strstr (status, name);
    if (!switches || !strstr (status, "\nState:\tD"))
        return 0;
    return 2 * strtoull (switches + sizeof name - 1, NULL, 10) + 1;
}

static void
s_check_broker (watchdog_t *self)
{
    uint64_t before_ms = self->broker.waited_ms;
    uint64_t blocked_ms = s_sample (self, &self->broker, s_read_sleep (self));
    if (blocked_ms && before_ms < self->limit_ms)
        stint_log (STINT_LOG_ERROR, "broker.blocked",
                   stint_field_text ("store", self->directory),
                   stint_field_duration ("for", (int64_t) blocked_ms),
                   stint_field_text ("why", "the main thread waits for a disk"),
                   stint_field_text ("now", "this broker answers no requests"),
                   stint_field_text ("do", S_ADVICE));
    else if (!blocked_ms && before_ms >= self->limit_ms)
        stint_log (STINT_LOG_INFO, "broker.unblocked",
                   stint_field_duration ("after", (int64_t) before_ms));
}

static void *
s_run_sampler (void *argument)
{
    watchdog_t *self = argument;
    struct pollfd stop = {self->stop_fd, POLLIN, 0};
    prctl (PR_SET_NAME, "stint-watchdog");
    while (poll (&stop, 1, (int) self->period_ms) <= 0) {
        s_check_writers (self);
        s_check_broker (self);
    }
    return NULL;
}

//  ---------------------------------------------------------------------------
//  The allocator

//  Waits for a request. Returns false when the allocator has to end.

static bool
s_await_request (watchdog_t *self, s_allocation_t *request)
{
    pthread_mutex_lock (&self->mutex);
    while (!self->allocation.pending && !self->stop)
        pthread_cond_wait (&self->changed, &self->mutex);
    *request = self->allocation;
    pthread_mutex_unlock (&self->mutex);
    return request->pending;
}

static void *
s_run_allocator (void *argument)
{
    watchdog_t *self = argument;
    prctl (PR_SET_NAME, "stint-store");
    for (s_allocation_t request; s_await_request (self, &request);) {
        atomic_fetch_add (&self->allocations, 1);
        int result = space_allocate (request.file, request.from, request.to);
        atomic_fetch_add (&self->allocations, 1);
        pthread_mutex_lock (&self->mutex);
        self->allocation = (s_allocation_t){.result = result};
        pthread_mutex_unlock (&self->mutex);
        pthread_cond_broadcast (&self->changed);
    }
    return NULL;
}

//  ---------------------------------------------------------------------------
//  The broker's thread

//  Starts both threads with all signals blocked. Returns 0 or errno.

static int
s_start (watchdog_t *self)
{
    sigset_t all, before;
    sigfillset (&all);
    pthread_sigmask (SIG_SETMASK, &all, &before);
    int rc = pthread_create (&self->sampler, NULL, s_run_sampler, self);
    if (rc == 0)
        rc = pthread_create (&self->allocator, NULL, s_run_allocator, self);
    pthread_sigmask (SIG_SETMASK, &before, NULL);
    return rc;
}

watchdog_t *
watchdog_new (const char *directory, int64_t limit_ms)
{
    if (!directory)
        return NULL;
    assert (limit_ms >= S_SAMPLES);
    watchdog_t *self = stint_make (1, sizeof *self);
    self->directory = directory;
    self->limit_ms = (uint64_t) limit_ms;
    self->period_ms = self->limit_ms / S_SAMPLES;
    if (self->period_ms > S_PERIOD_MAX_MS)
        self->period_ms = S_PERIOD_MAX_MS;
    self->probes [0].counter = &self->allocations;
    pthread_cond_init (&self->changed, NULL);
    pthread_mutex_init (&self->mutex, NULL);
    self->status_fd = open ("/proc/thread-self/status", O_RDONLY | O_CLOEXEC);
    self->stop_fd = eventfd (0, EFD_CLOEXEC);
    int rc = self->stop_fd < 0 ? errno : s_start (self);
    if (rc)
        stint_log_fatal (STINT_PROGRAM_CONFIG, "store.failed",
                         stint_field_text ("what", "the disk's watchdog cannot start"),
                         stint_field_text ("why", strerror (rc)),
                         stint_field_text ("do", "raise ulimit -n, -u and -v"));
    return self;
}

void
watchdog_destroy (watchdog_t **self_p)
{
    watchdog_t *self = *self_p;
    if (!self)
        return;
    pthread_mutex_lock (&self->mutex);
    self->stop = true;
    pthread_mutex_unlock (&self->mutex);
    pthread_cond_broadcast (&self->changed);
    pthread_join (self->allocator, NULL);
    eventfd_write (self->stop_fd, 1);
    pthread_join (self->sampler, NULL);

    close (self->stop_fd);
    if (self->status_fd >= 0)
        close (self->status_fd);
    pthread_cond_destroy (&self->changed);
    pthread_mutex_destroy (&self->mutex);
    free (self);
    *self_p = NULL;
}

static void
s_replace (watchdog_t *self, const watchdog_counter_t *old, const watchdog_counter_t *fresh)
{
    if (!self)
        return;
    pthread_mutex_lock (&self->mutex);
    size_t index = 0;
    while (index < S_PROBES && self->probes [index].counter != old)
        index++;
    assert (index < S_PROBES);
    self->probes [index] = (s_probe_t){.counter = fresh};
    pthread_mutex_unlock (&self->mutex);
}

void
watchdog_add (watchdog_t *self, const watchdog_counter_t *counter)
{
    s_replace (self, NULL, counter);
}

void
watchdog_remove (watchdog_t *self, const watchdog_counter_t *counter)
{
    s_replace (self, counter, NULL);
}

uint64_t
watchdog_stalled_ms (const watchdog_t *self)
{
    return self ? atomic_load (&self->stalled_ms) : 0;
}

//  Waits until the allocator is idle. Returns false if the disk is stalled. The caller
//  holds the mutex.

static bool
s_await_allocator (watchdog_t *self)
{
    while (self->allocation.pending && !watchdog_stalled_ms (self))
        pthread_cond_wait (&self->changed, &self->mutex);
    return !watchdog_stalled_ms (self);
}

int
watchdog_allocate (watchdog_t *self, int file, uint64_t from, uint64_t to)
{
    if (!self)
        return space_allocate (file, from, to);
    int result = ETIMEDOUT;
    pthread_mutex_lock (&self->mutex);
    if (s_await_allocator (self)) {
        self->allocation = (s_allocation_t){true, file, from, to, 0};
        pthread_cond_broadcast (&self->changed);
        if (s_await_allocator (self))
            result = self->allocation.result;
    }
    pthread_mutex_unlock (&self->mutex);
    return result;
}

void
watchdog_settle (watchdog_t *self)
{
    if (!self)
        return;
    pthread_mutex_lock (&self->mutex);
    while (self->allocation.pending)
        pthread_cond_wait (&self->changed, &self->mutex);
    pthread_mutex_unlock (&self->mutex);
}
