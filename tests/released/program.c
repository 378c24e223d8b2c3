//  program: a client and a worker, compiled with the headers of a release
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: program GROUP
//
//  Pushes a task, runs it, and prints its result and the number of its priority. Functions
//  with the structs of the release get them between bytes that are not zero, which a
//  library with larger structs would read.

#include "stint_client.h"
#include "stint_worker.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void
s_set_terms (stint_client_t *client)
{
    struct {
        char before [64];
        stint_terms_t terms;
        char after [256];
    } self;
    memset (&self, 7, sizeof self);
    self.terms = (stint_terms_t){.priority = 9, .key = "released"};
    stint_client_set_terms (client, &self.terms);
}

int
main (int argc, char **argv)
{
    const char *endpoint = getenv ("STINT_BROKER");
    uint64_t id = 0;
    stint_result_t result;
    if (argc != 2 || !endpoint)
        return 64;
    stint_client_t *client = stint_client_new (endpoint);
    s_set_terms (client);
    stint_status_t status =
        stint_client_push (client, argv [1], stint_bytes_of ("hello"), &id);
    stint_worker_t *worker = stint_worker_new (endpoint);
    stint_worker_serve (worker, argv [1]);
    stint_attempt_t *attempt = status == STINT_OK ? stint_worker_next (worker, -1) : NULL;
    if (attempt)
        stint_attempt_done (&attempt, stint_attempt_payload (attempt));
    stint_worker_destroy (&worker);
    if (status == STINT_OK)
        status = stint_client_wait (client, id, &result);
    if (status == STINT_OK)
        printf ("%.*s\n", (int) result.result.size, (const char *) result.result.data);
    else
        printf ("%s\n", stint_client_error (client));
    stint_client_destroy (&client);
    return status != STINT_OK;
}
