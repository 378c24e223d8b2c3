//  crash_push: pushes tasks one at a time, and records which were accepted
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: crash_push ENDPOINT GROUP TASKS ACCEPTED
//
//  Waits up to a minute for each answer: while the broker is down, the library keeps the
//  push and repeats it later. The number of each accepted task is immediately appended to
//  the file ACCEPTED. Exits with 0 if all tasks were accepted.

#include "client/library/stint_client.h"
#include "tests/chaos/crash.h"

#include <fcntl.h>
#include <inttypes.h>

int
main (int argc, char **argv)
{
    if (argc != 5)
        crash_fail ("usage: crash_push ENDPOINT GROUP TASKS ACCEPTED");
    uint64_t tasks = crash_number (argv [3]);
    int file = open (argv [4], O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (file < 0)
        crash_fail ("cannot open %s", argv [4]);
    stint_client_t *client = stint_client_new (argv [1]);
    stint_client_set_timeout (client, patience_ms ());
    for (uint64_t index = 0; index < tasks; index++) {
        char text [32];
        uint64_t id;
        int size = snprintf (text, sizeof text, "%" PRIu64, index);
        stint_bytes_t payload = {(const uint8_t *) text, (size_t) size};
        stint_status_t status = stint_client_push (client, argv [2], payload, &id);
        if (status != STINT_OK)
            crash_fail ("push of task %" PRIu64 ": %s: %s", index, stint_strerror (status),
                        stint_client_error (client));
        size = snprintf (text, sizeof text, "%" PRIu64 "\n", id);
        if (write (file, text, (size_t) size) != size)
            crash_fail ("cannot write down that a task was accepted");
    }
    stint_client_destroy (&client);
    close (file);
    return 0;
}
