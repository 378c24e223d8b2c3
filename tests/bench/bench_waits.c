//  bench_waits: makes tasks that wait with two steps each, and sends messages to them
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: bench_waits serve       a worker of the group "orders", until it has no more
//  tasks
//         bench_waits send N      sends a message to each of the tasks 1 to N, one at a
//         time
//
//  Both use the broker in $STINT_BROKER. Started by bench_waits.sh.

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/library/stint_client_step.h"
#include "tests/bench/bench.h"
#include "worker/library/stint_worker.h"

#define IDLE_MS 3000

//  Records a step of 64 bytes, and lets a second one wait for a message.

static void
s_run (stint_client_t *client, stint_attempt_t *attempt)
{
    static const uint8_t receipt [64];
    stint_bytes_t result;
    stint_step_t step = {.task = stint_attempt_id (attempt),
                         .fence = stint_attempt_fence (attempt),
                         .name = "charge"};
    stint_status_t status = stint_client_begin_step (client, &step, &result);
    if (status == STINT_OK && !step.recorded)
        status =
            stint_client_end_step (client, &step, (stint_bytes_t){receipt, sizeof receipt});
    step.name = "boss";
    const stint_wait_t wait = {.message = "approval", .until_ms = -1};
    if (status == STINT_OK)
        status = stint_client_wait_step (client, &step, &wait, &result);
    if (status == STINT_OK)
        stint_attempt_done (&attempt, result);
    else if (status == STINT_ERR_PENDING)
        stint_attempt_fail (&attempt, STINT_LATER, 0, stint_bytes_of (""));
    else
        bench_fail ("step: %s", stint_client_error (client));
}

static void
s_serve (stint_client_t *client, const char *endpoint)
{
    stint_worker_t *worker = stint_worker_new (endpoint);
    stint_worker_serve (worker, "orders");
    for (stint_attempt_t *attempt; (attempt = stint_worker_next (worker, IDLE_MS));)
        s_run (client, attempt);
    stint_worker_destroy (&worker);
}

static void
s_send (stint_client_t *client, uint64_t count)
{
    double began = bench_seconds (CLOCK_MONOTONIC);
    for (uint64_t task = 1; task <= count; task++) {
        if (stint_client_send (client, task, "approval", stint_bytes_of ("yes"), NULL,
                               NULL))
            bench_fail ("message: %s", stint_client_error (client));
    }
    printf ("%.0f\n", (bench_seconds (CLOCK_MONOTONIC) - began) * 1e6 / (double) count);
}

int
main (int argc, char **argv)
{
    const char *endpoint = getenv ("STINT_BROKER");
    if (!endpoint || argc < 2 || argc != (strcmp (argv [1], "send") == 0 ? 3 : 2))
        bench_fail ("usage: STINT_BROKER=ENDPOINT bench_waits serve | send N");
    stint_client_t *client = stint_client_new (endpoint);
    stint_client_set_timeout (client, BENCH_PATIENCE_MS);
    if (argc == 2)
        s_serve (client, endpoint);
    else
        s_send (client, strtoull (argv [2], NULL, 10));
    stint_client_destroy (&client);
    return 0;
}
