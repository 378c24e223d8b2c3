//  Tests of stint_worker_units: attempts that a worker holds have different units
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client.h"
#include "client/library/stint_terms.h"
#include "tests/support/broker_scene.h"
#include "worker/library/stint_worker_meta.h"

#include <criterion/criterion.h>
#include <string.h>

//  Returns the only unit of an attempt, or -1 if it has none.

static int
s_gpu (stint_attempt_t *attempt)
{
    uint32_t number = 0;
    uint32_t count = stint_attempt_units (attempt, "gpu", &number, 1);
    cr_assert (count <= 1);
    return count ? (int) number : -1;
}

static stint_attempt_t *
s_next (stint_worker_t *worker, const char *needs)
{
    stint_attempt_t *attempt = stint_worker_next (worker, PATIENCE_MS);
    cr_assert (attempt);
    stint_bytes_t found = stint_attempt_needs (attempt);
    cr_assert (found.size == strlen (needs)
               && (found.size == 0 || memcmp (found.data, needs, found.size) == 0));
    return attempt;
}

Test (worker_units, each_attempt_has_its_own)
{
    scene_t scene;
    uint64_t id;
    scene_begin (&scene);
    stint_client_t *client = stint_client_new (scene.endpoint);
    stint_worker_t *worker = stint_worker_new (scene.endpoint);
    cr_assert_eq (stint_worker_serve (worker, "render"), STINT_OK);
    cr_assert_eq (stint_worker_set_offers (worker, "gpu=2"), STINT_OK);
    stint_worker_set_capacity (worker, 4);

    stint_client_set_terms (client, &(stint_terms_t){.needs = "gpu=1"});
    for (int count = 0; count < 3; count++)
        cr_assert_eq (stint_client_push (client, "render", stint_bytes_of ("x"), &id),
                      STINT_OK);
    stint_attempt_t *one = s_next (worker, "gpu=1");
    stint_attempt_t *two = s_next (worker, "gpu=1");
    cr_expect_eq (s_gpu (two), 0);
    cr_expect_eq (s_gpu (one), 1);
    cr_expect_eq (s_gpu (two), 0, "it stays the same");
    cr_expect_eq (stint_attempt_units (one, "ssd", NULL, 0), 0);
    stint_attempt_done (&two, stint_bytes_of (""));
    two = s_next (worker, "gpu=1");
    cr_expect_eq (s_gpu (two), 0);

    stint_client_set_terms (client, NULL);
    cr_assert_eq (stint_client_push (client, "render", stint_bytes_of ("x"), &id),
                  STINT_OK);
    stint_attempt_t *plain = s_next (worker, "");
    cr_expect_eq (s_gpu (plain), -1);
    stint_worker_destroy (&worker);
    stint_client_destroy (&client);
    scene_end (&scene);
}
