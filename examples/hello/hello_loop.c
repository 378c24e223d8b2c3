//  hello_loop: pushes a task for each argument, and prints the results from its own loop
//  SPDX-License-Identifier: MPL-2.0
#include "stint_client_loop.h"
#include <poll.h>
#include <stdio.h>

typedef struct {
    stint_client_t *client;
    int open;  //  Tasks without a result
    int failed;
} hello_t;

static void
s_on_end (stint_status_t status, const stint_result_t *task, void *argument)
{
    hello_t *self = argument;
    if (status != STINT_OK)
        fprintf (stderr, "%s\n", stint_client_error (self->client));
    else
        fprintf (task->state == STINT_DONE ? stdout : stderr, "%.*s\n",
                 (int) task->result.size, (const char *) task->result.data);
    self->failed |= task->state != STINT_DONE;
    self->open--;
}

static void
s_on_push (stint_status_t status, const stint_result_t *task, void *argument)
{
    hello_t *self = argument;
    if (status == STINT_OK)
        stint_client_start_wait (self->client, task->id, s_on_end, self);
    else
        s_on_end (status, task, self);
}

int
main (int argc, char **argv)
{
    hello_t self = {stint_client_new ("ipc:///tmp/hello.sock"), argc - 1, 0};
    for (int at = 1; at < argc; at++)
        stint_client_start_push (self.client, "hello", stint_bytes_of (argv [at]),
                                 s_on_push, &self);
    struct pollfd item = {stint_client_fd (self.client), POLLIN, 0};
    for (int span = stint_client_process (self.client); self.open > 0;
         span = stint_client_process (self.client))
        poll (&item, 1, span);  //  A program adds its other descriptors here
    stint_client_destroy (&self.client);
    return self.failed;
}
