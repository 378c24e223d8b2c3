//  crash_client: pushes tasks while brokers and workers are killed, and checks every result
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: crash_client ENDPOINT GROUP TASKS SEED PROGRESS ENDS [WINDOW [flush|on]]
//
//  All tasks belong to one batch, and at most WINDOW (8192) of them have no result. With
//  "flush" at most 64 of them are not accepted yet. With "on" it continues to push after
//  TASKS tasks until SIGTERM, to keep the system under load. The file PROGRESS has one
//  line, which is updated: the numbers of tasks pushed and accepted, and of results. A
//  crash_end_t is appended to ENDS for each result. Exits with 0 if each task has exactly
//  one correct result, else with 1 and an error message. Gives up if nothing was received
//  for $TEST_TIMEOUT.

#include "client/library/stint_client_key.h"
#include "tests/chaos/crash.h"

#include <fcntl.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#define CHUNK 64       //  Tasks pushed between two checks for results
#define FLUSH_MS 1000  //  Longest wait for acceptance without a check for results
#define AHEAD 65536    //  Additional entries in seen and numbers

typedef struct {
    stint_client_t *client;  //  Connection to the broker
    stint_batch_t *batch;    //  Batch of all tasks
    uint64_t tasks;          //  Minimum number of tasks
    bool on;                 //  Push further tasks until s_enough
    uint64_t seed;           //  Seed of the payloads
    uint64_t window;         //  Most tasks without a result
    bool flush;              //  Wait until each chunk is accepted
    uint64_t pushed;         //  Tasks passed to the library
    uint64_t taken;          //  Received results
    uint64_t room;           //  Size of the two arrays below
    uint8_t *seen;           //  By task index: 1 if the result was received
    uint8_t *numbers;        //  By place in the batch: 1 if the result was received
    FILE *ends;              //  File for results
    int progress;            //  Descriptor of the progress file
    int64_t told_at;         //  Time of the last update of the progress file
    int64_t heard_at;        //  Time of the last result
} s_client_t;

static volatile sig_atomic_t s_enough;  //  SIGTERM was received

static void
s_on_term (int number)
{
    (void) number;
    s_enough = 1;
}

//  Returns true if further tasks must be pushed.

static bool
s_has_more (const s_client_t *self)
{
    return self->pushed < self->tasks || (self->on && !s_enough);
}

static uint8_t *
s_grown (uint8_t *flags, uint64_t room, uint64_t added)
{
    uint8_t *grown = realloc (flags, room + added);
    if (grown)
        memset (grown + room, 0, added);
    else
        crash_fail ("no memory for the results of so many tasks");
    return grown;
}

static void
s_make_room (s_client_t *self)
{
    if (self->pushed + CHUNK <= self->room)
        return;
    uint64_t added = self->tasks > self->room ? self->tasks + CHUNK : AHEAD;
    self->seen = s_grown (self->seen, self->room, added);
    self->numbers = s_grown (self->numbers, self->room, added);
    self->room += added;
}

static int64_t
s_now (void)
{
    struct timespec now;
    clock_gettime (CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void
s_tell (s_client_t *self, int64_t now)
{
    char line [64];
    stint_progress_t progress;
    stint_batch_progress (self->batch, &progress);
    int size = snprintf (
        line, sizeof line, "%12llu %12llu %12llu\n", (unsigned long long) self->pushed,
        (unsigned long long) progress.pushed, (unsigned long long) self->taken);
    if (pwrite (self->progress, line, (size_t) size, 0) != size)
        crash_fail ("cannot write down the progress");
    self->told_at = now;
}

static void
s_push (s_client_t *self)
{
    uint8_t bytes [CRASH_PAYLOAD_MAX];
    s_make_room (self);
    for (int count = 0; count < CHUNK && s_has_more (self); count++) {
        size_t size = crash_payload (self->seed, self->pushed, bytes);
        stint_status_t status =
            stint_batch_push (self->batch, (stint_bytes_t){bytes, size});
        if (status != STINT_OK)
            crash_fail ("push of task %llu: %s: %s", (unsigned long long) self->pushed,
                        stint_strerror (status), stint_client_error (self->client));
        self->pushed++;
    }
}

//  Checks a result: its task was pushed and had no result before, and the data is correct.

static void
s_check (s_client_t *self, const stint_result_t *result)
{
    uint8_t payload [CRASH_PAYLOAD_MAX], right [CRASH_RESULT_MAX];
    uint64_t index;
    if (result->state != STINT_DONE)
        crash_fail ("task %llu is %s: %.*s", (unsigned long long) result->id,
                    stint_state_name (result->state), (int) result->result.size,
                    (const char *) result->result.data);
    if (result->result.size < 16 || result->number == 0 || result->number > self->pushed)
        crash_fail ("an unexpected result: task %llu, number %u, %zu bytes",
                    (unsigned long long) result->id, result->number, result->result.size);
    memcpy (&index, result->result.data, sizeof index);
    if (index >= self->pushed)
        crash_fail ("an unexpected result, of a task that nobody pushed");
    size_t size = crash_payload (self->seed, index, payload);
    size = crash_result ((stint_bytes_t){payload, size}, right);
    if (size != result->result.size || memcmp (right, result->result.data, size) != 0)
        crash_fail ("task %llu has a wrong result", (unsigned long long) index);
    if (self->seen [index] || self->numbers [result->number - 1])
        crash_fail ("task %llu has come twice", (unsigned long long) index);
    self->seen [index] = self->numbers [result->number - 1] = 1;
    crash_end_t end = {result->id, index, result->attempts};
    if (fwrite (&end, sizeof end, 1, self->ends) != 1)
        crash_fail ("cannot write down that a task has ended");
    self->taken++;
}

//  Processes the available results, or waits briefly for one if the window is full.

static void
s_pull (s_client_t *self)
{
    stint_result_t result;
    bool room = s_has_more (self) && self->pushed - self->taken < self->window;
    stint_status_t status = stint_batch_next (self->batch, room ? 0 : 100, &result);
    int64_t now = s_now ();
    while (status == STINT_OK) {
        s_check (self, &result);
        self->heard_at = now;
        //  The next call acknowledges the result, and the broker may then delete the task
        if (self->flush)
            s_tell (self, now);
        status = stint_batch_next (self->batch, 0, &result);
    }
    if (status == STINT_ERR_NOT_FOUND && self->taken < self->pushed)
        crash_fail ("%llu tasks are lost: the broker knows of no more",
                    (unsigned long long) (self->pushed - self->taken));
    if (status != STINT_ERR_PENDING && status != STINT_ERR_NOT_FOUND
        && status != STINT_ERR_TIMEOUT && status != STINT_ERR_UNREACHABLE)
        crash_fail ("next: %s: %s", stint_strerror (status),
                    stint_client_error (self->client));
    if (now - self->heard_at > patience_ms ())
        crash_fail ("no result for $TEST_TIMEOUT: %llu of %llu tasks have theirs, %s: %s",
                    (unsigned long long) self->taken, (unsigned long long) self->pushed,
                    stint_strerror (status), stint_client_error (self->client));
    if (self->flush || now - self->told_at >= 5)
        s_tell (self, now);
}

//  Waits until all pushed tasks are accepted. Fetches results meanwhile, because a full
//  store may get room only when they are deleted.

static void
s_flush (s_client_t *self)
{
    stint_status_t status;
    stint_client_set_timeout (self->client, FLUSH_MS);
    while ((status = stint_batch_flush (self->batch)) != STINT_OK) {
        if (status != STINT_ERR_FULL && status != STINT_ERR_TIMEOUT
            && status != STINT_ERR_UNREACHABLE)
            crash_fail ("flush: %s", stint_client_error (self->client));
        s_pull (self);
    }
    stint_client_set_timeout (self->client, patience_ms ());
}

static void
s_open (s_client_t *self, char **argv)
{
    self->tasks = crash_number (argv [3]);
    self->seed = crash_number (argv [4]);
    self->progress = open (argv [5], O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    self->ends = fopen (argv [6], "we");
    if (self->progress < 0 || !self->ends)
        crash_fail ("cannot open %s and %s", argv [5], argv [6]);
    self->client = stint_client_new (argv [1]);
    if (stint_client_set_key (self->client, getenv ("STINT_KEY_FILE")) != STINT_OK)
        crash_fail ("key: %s", stint_client_error (self->client));
    stint_client_set_timeout (self->client, patience_ms ());
    self->batch = stint_batch_open (self->client, argv [2], NULL);
    if (!self->batch)
        crash_fail ("batch: %s", stint_client_error (self->client));
    self->heard_at = s_now ();
}

int
main (int argc, char **argv)
{
    s_client_t self = {.window = 8192};
    if (argc < 7)
        crash_fail ("usage: crash_client ENDPOINT GROUP TASKS SEED PROGRESS ENDS [WINDOW "
                    "[flush|on]]");
    if (argc > 7)
        self.window = crash_number (argv [7]);
    self.flush = argc > 8 && strcmp (argv [8], "flush") == 0;
    self.on = argc > 8 && strcmp (argv [8], "on") == 0;
    signal (SIGTERM, s_on_term);
    s_open (&self, argv);
    while (s_has_more (&self) || self.taken < self.pushed) {
        if (s_has_more (&self) && self.pushed - self.taken < self.window)
            s_push (&self);
        if (self.flush)
            s_flush (&self);
        s_pull (&self);
    }
    stint_result_t result;
    if (stint_batch_next (self.batch, 200, &result) == STINT_OK)
        crash_fail ("a result more than there are tasks");
    s_tell (&self, s_now ());
    stint_batch_close (&self.batch);
    stint_client_destroy (&self.client);
    free (self.seen);
    free (self.numbers);
    return fclose (self.ends) == 0 ? 0 : 1;
}
