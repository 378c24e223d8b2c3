//  soak_handler: a worker that takes a fixed time for each task, and returns its payload
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: soak_handler ENDPOINT GROUP CAPACITY MILLISECONDS
//
//  Each task takes a fixed time, so the number of tasks that several such workers can run
//  per second is known, and does not depend on the CPU.

#include "tests/chaos/soak.h"
#include "worker/library/stint_worker.h"

#include <poll.h>

int
main (int argc, char **argv)
{
    if (argc != 5)
        soak_fail ("usage: soak_handler ENDPOINT GROUP CAPACITY MILLISECONDS");
    int milliseconds = (int) soak_number (argv [4]);
    stint_worker_t *worker = stint_worker_new (argv [1]);
    if (stint_worker_serve (worker, argv [2]) != STINT_OK)
        soak_fail ("cannot serve %s", argv [2]);
    stint_worker_set_capacity (worker, (uint32_t) soak_number (argv [3]));
    stint_attempt_t *attempt;
    while ((attempt = stint_worker_next (worker, -1)) != NULL) {
        poll (NULL, 0, milliseconds);
        stint_attempt_done (&attempt, stint_attempt_payload (attempt));
    }
    stint_worker_destroy (&worker);
    return 0;
}
