//  bench_beanstalkd: measures beanstalkd, with tasks in one tube and results in another
//  SPDX-License-Identifier: MPL-2.0
//
//  A consumer takes jobs in batches. It waits for the first job, and in the same pipeline
//  requests further jobs that are available immediately. If all requests were answered
//  with jobs, the next batch is twice as large. The deletion of one batch and the request
//  for the next batch are sent together. In the durable variant the log is synced at each
//  write (-f0).

#include "tests/bench/bench_server.h"
#include "tests/bench/bench_stream.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define JOB_MAX "1073741824"  //  Largest size of a job that beanstalkd allows
#define BATCH_MAX 256         //  Most jobs in a batch
#define DURABLE_WINDOW 512    //  A larger window would only delay the answers by seconds

//  A connection that takes jobs from one queue (tube) of beanstalkd.

typedef struct {
    bench_stream_t stream;         //  Connection to the server
    uint64_t numbers [BATCH_MAX];  //  Job ids of the current batch
    uint32_t count;                //  Number of jobs in the batch
    uint32_t asked;                //  Outstanding replies for this batch
    uint32_t besides;              //  Jobs requested in addition to the first
    uint32_t most;                 //  Most jobs of a batch
} taker_t;

typedef struct {
    bench_tally_t *tally;  //  Checks the results
    uint8_t *payload;      //  Payload of a task, without its number
    size_t size;           //  Size of the payload
    bench_stream_t tasks;  //  Connection for new tasks
    taker_t taker;         //  Consumer of the results
} side_t;

static void
s_add_put (bench_stream_t *stream, const void *data, size_t size)
{
    bench_stream_print (stream, "put 0 0 3600 %zu\r\n", size);
    bench_stream_add (stream, data, size);
    bench_stream_add (stream, "\r\n", 2);
}

//  ---------------------------------------------------------------------------------
//  Consuming jobs

static void
s_ask (taker_t *self)
{
    bench_stream_print (&self->stream, "reserve\r\n");
    for (uint32_t job = 0; job < self->besides; job++)
        bench_stream_print (&self->stream, "reserve-with-timeout 0\r\n");
    bench_stream_flush (&self->stream);
    self->asked = self->besides + 1;
    self->count = 0;
}

static void
s_begin (taker_t *self, const bench_t *bench, const char *tube)
{
    *self = (taker_t){.most = bench_stream_chunk (bench)};
    bench_stream_open (&self->stream, bench);
    bench_stream_print (&self->stream, "use results\r\nwatch %s\r\nignore default\r\n",
                        tube);
    s_ask (self);
}

//  Returns the next job of a batch. Null data means that the batch has ended, or that an
//  additional job was not available.

static stint_bytes_t
s_next (taker_t *self)
{
    while (self->asked > 0) {
        const char *text = (const char *) bench_stream_line (&self->stream).data;
        if (strncmp (text, "RESERVED ", 9) == 0) {
            char *rest;
            self->numbers [self->count++] = strtoull (text + 9, &rest, 10);
            size_t size = strtoul (rest, NULL, 10);
            self->asked--;
            return (stint_bytes_t){bench_stream_take (&self->stream, size + 2), size};
        }
        if (strcmp (text, "TIMED_OUT") == 0)
            self->asked--;
        else if (strncmp (text, "INSERTED ", 9) != 0 && strcmp (text, "DELETED") != 0
                 && strncmp (text, "WATCHING ", 9) != 0 && strncmp (text, "USING ", 6) != 0)
            bench_fail ("beanstalkd says %.100s", text);
    }
    return (stint_bytes_t){NULL, 0};
}

//  Deletes the jobs of a batch, and requests the next one.

static void
s_finish (taker_t *self)
{
    for (uint32_t job = 0; job < self->count; job++)
        bench_stream_print (&self->stream, "delete %llu\r\n",
                            (unsigned long long) self->numbers [job]);
    self->besides = self->count > self->besides ? self->besides * 2 + 1 : self->count;
    if (self->besides > self->most - 1)
        self->besides = self->most - 1;
    s_ask (self);
}

//  ---------------------------------------------------------------------------------
//  Client and worker

//  Checks the answers to new tasks that have arrived. The client does not wait for these
//  answers, but must detect errors.

static void
s_look_at_answers (bench_stream_t *stream)
{
    if (!bench_stream_read (stream))
        bench_fail ("beanstalkd has closed the connection");
    for (;;) {
        stint_bytes_t answers = bench_stream_peek (stream);
        if (memchr (answers.data, '\n', answers.size) == NULL)
            return;
        const char *text = (const char *) bench_stream_line (stream).data;
        if (strncmp (text, "INSERTED ", 9) != 0 && strncmp (text, "USING ", 6) != 0)
            bench_fail ("beanstalkd says %.100s", text);
    }
}

static void
s_push (void *argument, uint64_t first, uint32_t count)
{
    side_t *self = argument;
    for (uint64_t task = first; task < first + count; task++) {
        memcpy (self->payload, &task, sizeof task);
        s_add_put (&self->tasks, self->payload, self->size);
    }
    self->tally->pushed += count;
    bench_stream_flush (&self->tasks);
    s_look_at_answers (&self->tasks);
}

//  Waits for the first job of a batch. Also reads the answers to new tasks, because
//  beanstalkd stops accepting tasks if they are not read.

static void
s_wait (side_t *self)
{
    struct pollfd items [] = {{self->tasks.file, POLLIN, 0},
                              {self->taker.stream.file, POLLIN, 0}};
    while (bench_stream_peek (&self->taker.stream).size == 0) {
        if (poll (items, 2, BENCH_PATIENCE_MS) == 0)
            bench_fail ("%llu results are missing",
                        (unsigned long long) (self->tally->pushed - self->tally->taken));
        if (items [0].revents)
            s_look_at_answers (&self->tasks);
        if (items [1].revents)
            bench_stream_fill (&self->taker.stream);
    }
}

static uint32_t
s_pull (void *argument)
{
    side_t *self = argument;
    stint_bytes_t result;
    s_wait (self);
    while ((result = s_next (&self->taker)).data != NULL)
        bench_take (self->tally, result.data, result.size);
    uint32_t count = self->taker.count;
    s_finish (&self->taker);
    return count;
}

static void
s_open (const bench_t *bench, bench_tally_t *tally, bench_way_t *way)
{
    static side_t self;
    self.tally = tally;
    self.size = bench->payload;
    self.payload = bench_payload (bench->payload);
    bench_stream_open (&self.tasks, bench);
    bench_stream_print (&self.tasks, "use tasks\r\n");
    s_begin (&self.taker, bench, "results");
    self.tasks.tally = self.taker.stream.tally = tally;
    *way = (bench_way_t){s_push, s_pull, &self, bench_stream_chunk (bench),
                         bench->store ? DURABLE_WINDOW : 0};
}

static _Noreturn void
s_work (const bench_t *bench, uint32_t index)
{
    static taker_t self;
    s_begin (&self, bench, "tasks");
    for (;;) {
        stint_bytes_t payload;
        while ((payload = s_next (&self)).data != NULL) {
            uint64_t answer [2];
            bench_do (payload.data, payload.size, index, answer);
            s_add_put (&self.stream, answer, sizeof answer);
        }
        s_finish (&self);
    }
}

static void
s_serve (const bench_t *bench)
{
    char address [160], port [8];
    const char *words [20] = {"beanstalkd", "-z", JOB_MAX, "-l", address, "-p", port};
    size_t count = 7;
    snprintf (address, sizeof address, bench->port ? "127.0.0.1" : "unix:%s",
              bench->socket);
    snprintf (port, sizeof port, "%u", bench->port);
    if (bench->store) {
        words [count++] = "-b";
        words [count++] = bench->store;
        words [count++] = "-f0";
    }
    bench_become (bench, words);
}

const bench_peer_t bench_beanstalkd = {
    .name = "beanstalkd", .serve = s_serve, .work = s_work, .open = s_open};
