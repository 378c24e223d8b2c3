//  crash_sets: pushes a batch whose tasks depend on each other, and tasks that follow it
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: crash_sets ENDPOINT GROUP BATCH TASKS SEED
//
//  Repeats each call until the broker answers, because it is killed meanwhile. The
//  program first pushes the tasks that wait for the end of the batch. It then pushes the
//  tasks of the batch with the dependencies of crash_plan.h, and seals the batch. Prints
//  the numbers of the tasks that wait for the end of the batch.

#include "client/library/stint_client_sets.h"
#include "tests/chaos/crash_plan.h"

static void
s_check (const stint_client_t *client, const char *what, stint_status_t status)
{
    if (status != STINT_OK)
        crash_fail ("%s: %s: %s", what, stint_strerror (status),
                    stint_client_error (client));
}

//  Sets the dependencies of the task that is pushed next.

static void
s_set_terms (stint_client_t *client, const plan_t *plan)
{
    char order [16];
    int64_t after [PLAN_AFTER];
    stint_terms_t terms = {.after = after, .after_count = plan->count};
    for (size_t at = 0; at < plan->count; at++)
        after [at] = -(int64_t) plan->before [at];
    terms.when = plan->any ? "any" : "success";
    snprintf (order, sizeof order, "%u", plan->order);
    if (plan->order > 0)
        terms.order = order;
    if (plan->count == 0)
        terms.when = NULL;
    stint_client_set_terms (client, &terms);
}

int
main (int argc, char **argv)
{
    uint8_t bytes [CRASH_PAYLOAD_MAX];
    if (argc != 6)
        crash_fail ("usage: crash_sets ENDPOINT GROUP BATCH TASKS SEED");
    uint64_t tasks = crash_number (argv [4]);
    uint64_t seed = crash_number (argv [5]);
    stint_client_t *client = stint_client_new (argv [1]);
    stint_client_set_timeout (client, patience_ms ());
    stint_batch_t *batch = stint_batch_open (client, argv [2], argv [3]);
    if (batch)
        stint_batch_leave_results (batch);
    else
        crash_fail ("batch: %s", stint_client_error (client));

    for (size_t at = 0; at < PLAN_FOLLOWERS; at++) {
        uint64_t id;
        size_t size = crash_payload (seed, tasks + at, bytes);
        s_check (client, "what follows",
                 stint_batch_then (batch, plan_followers [at], argv [2],
                                   (stint_bytes_t){bytes, size}, &id));
        printf ("%llu\n", (unsigned long long) id);
    }
    for (uint64_t index = 0; index < tasks; index++) {
        plan_t plan = plan_of (seed, index);
        size_t size = crash_payload (seed, index, bytes);
        crash_pass_gate ();
        s_set_terms (client, &plan);
        s_check (client, "push", stint_batch_push (batch, (stint_bytes_t){bytes, size}));
    }
    s_check (client, "seal", stint_batch_seal (batch));
    stint_batch_close (&batch);
    stint_client_destroy (&client);
    return 0;
}
