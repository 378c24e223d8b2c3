//  Tests of clients and workers that are created without an endpoint
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client.h"
#include "client/library/stint_client_key.h"
#include "tests/support/check.h"
#include "worker/library/stint_worker.h"
#include "worker/library/stint_worker_key.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

Test (default_broker, a_null_endpoint_takes_broker_and_key_from_the_environment)
{
    char endpoint [256], key [256];
    int64_t took_us;
    snprintf (endpoint, sizeof endpoint, "ipc://%s/default.sock", check_folder ());
    snprintf (key, sizeof key, "%s/missing.key", check_folder ());
    setenv ("STINT_BROKER", endpoint, 1);
    setenv ("STINT_KEY_FILE", key, 1);

    stint_client_t *client = stint_client_new (NULL);
    cr_assert_str_eq (stint_client_broker (client), endpoint);
    cr_assert_neq (stint_client_ping (client, &took_us), STINT_OK);
    cr_assert (strstr (stint_client_error (client), "missing.key"));
    stint_client_destroy (&client);

    stint_worker_t *worker = stint_worker_new (NULL);
    cr_assert_str_eq (stint_worker_broker (worker), endpoint);
    stint_worker_destroy (&worker);
}
