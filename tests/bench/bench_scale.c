//  bench_scale: measures the throughput of a running broker while many other tasks wait
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: bench_scale --socket PATH --server PID [--backlog TASKS] [--workers N]
//                     [--window TASKS] [--seconds S]
//         bench_scale --socket PATH --answer
//
//  The program first pushes a backlog of tasks while no workers run. It then starts the
//  workers, pushes a new task for each result, so that the backlog keeps its size, and
//  measures the throughput. At the end all results are collected and checked. Prints one
//  line of JSON. With --answer, the program only waits until the broker answers, for at
//  most a minute.

#include "client/library/stint_client.h"
#include "client/shared/print/answer.h"
#include "tests/bench/bench_server.h"

#include <errno.h>
#include <getopt.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define ANSWER_MS 60000  //  Longest wait for a recovering broker
#define WARM_UP 0.2      //  Seconds without a backlog
#define SETTLE 1.0       //  Seconds with a backlog, until its writes have completed

typedef struct {
    bench_t bench;     //  General parameters
    uint32_t backlog;  //  Tasks that wait in the group
    bool answer;       //  Only wait for the broker
} s_options_t;

//  Waits until the broker answers. Tries the socket directly first, because a client
//  would wait longer after each failed attempt.

static void
s_await_answer (const bench_t *bench)
{
    int64_t took_us;
    double start = bench_seconds (CLOCK_MONOTONIC);
    while (!bench_listens (bench, 0)) {
        if (bench_seconds (CLOCK_MONOTONIC) - start > ANSWER_MS / 1000.0)
            bench_fail ("the broker does not listen");
        poll (NULL, 0, 1);
    }
    stint_client_t *client = stint_client_new (bench->endpoint);
    stint_client_set_timeout (client, ANSWER_MS);
    if (stint_client_ping (client, &took_us) != STINT_OK)
        bench_fail ("ping: %s", stint_client_error (client));
    stint_client_destroy (&client);
}

//  Returns how many tasks of the last opened batch are done, according to the broker. The
//  workers take tasks from the backlog and do not wait for the client. The number of
//  results that the client has received may therefore be lower.

static uint64_t
s_done (stint_client_t *client)
{
    stint_query_t query = {.what = "batches"};
    stint_bytes_t state;
    uint64_t last = 0, done = 0;
    if (stint_client_query (client, &query, &state) != STINT_OK)
        bench_fail ("batches: %s", stint_client_error (client));
    stint_bytes_t elements = answer_elements (state, "batches");
    for (uint32_t left = answer_count (state, "batches"); left > 0; left--) {
        stint_bytes_t batch = answer_take (&elements);
        if (answer_number (batch, "batch") <= last)
            continue;
        last = answer_number (batch, "batch");
        done = answer_number (batch, "done");
    }
    return done;
}

//  Keeps the number of unfinished tasks at the size of the window, for at least the given
//  time and until each worker has returned a result.

static void
s_flow (bench_tally_t *tally, const bench_way_t *way, const s_options_t *options,
        double seconds)
{
    uint32_t window = options->backlog + options->bench.window;
    double start = bench_seconds (CLOCK_MONOTONIC);
    while (bench_seconds (CLOCK_MONOTONIC) - start < seconds
           || !bench_all_have_answered (tally, options->bench.workers))
        bench_carry (tally, way, window);
}

//  Starts the worker processes, which wait until a pipe is closed. This function must be
//  called before the program uses ZeroMQ, because afterwards it cannot fork usable child
//  processes.

static void
s_start_workers (const bench_t *bench, pid_t *workers, int start [2])
{
    char none;
    if (pipe (start) != 0)
        bench_fail ("no pipe: %s", strerror (errno));
    for (uint32_t index = 0; index < bench->workers; index++) {
        if ((workers [index] = bench_fork ()) != 0)
            continue;
        close (start [1]);
        while (read (start [0], &none, 1) == -1 && errno == EINTR)
            ;
        bench->peer->work (bench, index);
    }
}

static void
s_measure (const s_options_t *options)
{
    static bench_tally_t tally;
    static bench_way_t way;
    const bench_t *bench = &options->bench;
    pid_t workers [BENCH_WORKERS_MAX] = {0};
    int ends [2];
    s_start_workers (bench, workers, ends);
    bench_tally_init (&tally, bench->payload);
    bench->peer->open (bench, &tally, &way);
    double start = bench_seconds (CLOCK_MONOTONIC);
    while (tally.pushed < options->backlog)
        way.push (way.self, tally.pushed, way.chunk);
    double fill = bench_seconds (CLOCK_MONOTONIC) - start;
    close (ends [1]);
    s_flow (&tally, &way, options, options->backlog ? SETTLE : WARM_UP);

    stint_client_t *looker = stint_client_new (bench->endpoint);
    stint_client_set_timeout (looker, BENCH_PATIENCE_MS);
    uint64_t before = s_done (looker), taken = tally.taken;
    double used = bench_server_cpu (bench);
    start = bench_seconds (CLOCK_MONOTONIC);
    s_flow (&tally, &way, options, bench->seconds);
    double tasks = (double) (s_done (looker) - before);
    double passed = bench_seconds (CLOCK_MONOTONIC) - start;
    printf ("{\"backlog\":%u,\"workers\":%u,\"rate\":%.0f,\"taken\":%.0f,"
            "\"cpu\":%.3f,\"fill\":%.3f}\n",
            options->backlog, bench->workers, tasks / passed,
            (double) (tally.taken - taken) / passed,
            (bench_server_cpu (bench) - used) * 1e6 / tasks, fill);
    stint_client_destroy (&looker);
    bench_collect (&tally, &way);
    for (uint32_t index = 0; index < bench->workers; index++) {
        kill (workers [index], SIGKILL);
        while (waitpid (workers [index], NULL, 0) == -1 && errno == EINTR)
            ;
    }
}

static void
s_read_option (s_options_t *options, int option, const char *text)
{
    uint32_t number = (uint32_t) strtoul (text, NULL, 10);
    switch (option) {
        case 'l':
            options->bench.socket = text;
            break;
        case 'i':
            options->bench.servers [0] = (pid_t) number;
            break;
        case 'k':
            options->backlog = number;
            break;
        case 'n':
            options->bench.workers = number;
            break;
        case 'w':
            options->bench.window = number;
            break;
        case 't':
            options->bench.seconds = strtod (text, NULL);
            break;
        case 'a':
            options->answer = true;
            break;
        default:
            exit (64);
    }
}

int
main (int argc, char **argv)
{
    static const struct option names [] = {{"socket", required_argument, NULL, 'l'},
                                           {"server", required_argument, NULL, 'i'},
                                           {"backlog", required_argument, NULL, 'k'},
                                           {"workers", required_argument, NULL, 'n'},
                                           {"window", required_argument, NULL, 'w'},
                                           {"seconds", required_argument, NULL, 't'},
                                           {"answer", no_argument, NULL, 'a'},
                                           {NULL, 0, NULL, 0}};
    s_options_t options = {.bench = {.peer = &bench_stint,
                                     .payload = 64,
                                     .window = 4096,
                                     .workers = 2,
                                     .seconds = 1,
                                     .nodes = 1}};
    bench_t *bench = &options.bench;
    int option;
    while ((option = getopt_long (argc, argv, "", names, NULL)) != -1)
        s_read_option (&options, option, optarg ? optarg : "");
    if (!bench->socket || (!options.answer && bench->servers [0] <= 0)
        || bench->workers == 0 || bench->workers > BENCH_WORKERS_MAX || bench->window < 256
        || options.backlog > BENCH_TASKS_MAX / 2 || bench->seconds <= 0) {
        fputs (
            "bench_scale: --socket and --server are needed, and numbers that make sense\n",
            stderr);
        return 64;
    }
    snprintf (bench->endpoint, sizeof bench->endpoint, "ipc://%s", bench->socket);
    if (options.answer)
        s_await_answer (bench);
    else
        s_measure (&options);
    fflush (stdout);
    _exit (0);
}
