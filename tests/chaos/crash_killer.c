//  crash_killer: a worker that crashes on some of its tasks
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: crash_killer ENDPOINT GROUP CAPACITY
//
//  The handler simulates a bug: it calls abort if the payload is "kill", and otherwise
//  returns the payload.

#include "worker/library/stint_worker.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void
s_do (stint_attempt_t *attempt, void *argument)
{
    (void) argument;
    stint_bytes_t payload = stint_attempt_payload (attempt);
    if (payload.size == 4 && memcmp (payload.data, "kill", 4) == 0)
        abort ();
    stint_attempt_done (&attempt, payload);
}

int
main (int argc, char **argv)
{
    if (argc != 4) {
        fputs ("usage: crash_killer ENDPOINT GROUP CAPACITY\n", stderr);
        return 64;
    }
    stint_worker_t *worker = stint_worker_new (argv [1]);
    if (stint_worker_serve (worker, argv [2]) != STINT_OK)
        return 64;
    stint_worker_set_capacity (worker, (uint32_t) strtoul (argv [3], NULL, 10));
    stint_worker_run (worker, s_do, NULL);
    stint_worker_destroy (&worker);
    return 0;
}
