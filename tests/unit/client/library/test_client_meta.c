//  test_client_meta: metadata from the client to the worker, and what an older broker gets
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_meta.h"
#include "client/library/stint_client_sets.h"
#include "tests/support/broker_scene.h"
#include "tests/support/fake_broker.h"
#include "worker/library/stint_worker_meta.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#define TRACE "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

static scene_t s_scene;
static stint_client_t *s_client;
static stint_worker_t *s_worker;

static void
s_begin (void)
{
    unsetenv ("TRACEPARENT");
    unsetenv ("TRACESTATE");
    scene_begin (&s_scene);
    s_client = stint_client_new (s_scene.endpoint);
    stint_client_set_timeout (s_client, PATIENCE_MS);
    s_worker = stint_worker_new (s_scene.endpoint);
    cr_assert_eq (stint_worker_serve (s_worker, "bread"), STINT_OK);
}

static void
s_end (void)
{
    stint_worker_destroy (&s_worker);
    stint_client_destroy (&s_client);
    scene_end (&s_scene);
}

TestSuite (client_meta, .init = s_begin, .fini = s_end);

static void
s_ok (stint_status_t status)
{
    cr_assert_eq (status, STINT_OK, "%s: %s", stint_strerror (status),
                  stint_client_error (s_client));
}

static void
s_set (const char *name, const char *value)
{
    s_ok (stint_client_set_meta (s_client, &(stint_meta_t){name, value}, 1));
}

//  Takes the next task and ends it. Expects it to have this value, or none.

static void
s_expect (const char *name, const char *value)
{
    stint_attempt_t *attempt = stint_worker_next (s_worker, PATIENCE_MS);
    cr_assert (attempt);
    stint_bytes_t found = stint_attempt_meta (attempt, name);
    if (!value)
        cr_assert_null (found.data);
    else {
        cr_assert_eq (found.size, strlen (value));
        cr_assert (memcmp (found.data, value, found.size) == 0);
    }
    stint_attempt_done (&attempt, (stint_bytes_t){NULL, 0});
}

static void
s_push (void)
{
    uint64_t id;
    s_ok (stint_client_push (s_client, "bread", stint_bytes_of ("flour"), &id));
}

Test (client_meta, a_worker_gets_it_whatever_other_terms_there_are)
{
    s_set ("shop", "ann");
    s_push ();
    s_expect ("shop", "ann");
    stint_client_set_terms (s_client, &(stint_terms_t){.key = "bob"});
    s_push ();
    s_expect ("shop", "ann");
    s_set ("shop", "carol");  //  After the terms, which have only a key
    s_push ();
    s_expect ("shop", "carol");
    stint_client_set_terms (s_client, &(stint_terms_t){.priority = 7, .order = "cart"});
    s_push ();
    s_expect ("shop", "carol");
    s_ok (stint_client_set_meta (s_client, NULL, 0));
    s_push ();
    s_expect ("shop", NULL);
}

Test (client_meta, tasks_of_a_batch_and_the_task_after_it_have_it)
{
    uint64_t id;
    s_set ("shop", "ann");
    stint_batch_t *batch = stint_batch_open (s_client, "bread", "cart");
    cr_assert (batch);
    s_ok (stint_batch_then (batch, "any", "bread", stint_bytes_of ("last"), &id));
    s_ok (stint_batch_push (batch, stint_bytes_of ("first")));
    s_ok (stint_batch_flush (batch));
    s_expect ("shop", "ann");
    s_ok (stint_batch_seal (batch));
    s_expect ("shop", "ann");
    stint_batch_close (&batch);
}

Test (client_meta, what_is_invalid_changes_nothing)
{
    s_set ("shop", "ann");
    cr_assert_eq (stint_client_set_meta (s_client, &(stint_meta_t){"a b", "x"}, 1),
                  STINT_ERR_INVALID);
    cr_assert_eq (stint_client_set_meta (s_client, &(stint_meta_t){"a", "x\ny"}, 1),
                  STINT_ERR_INVALID);
    cr_assert (strstr (stint_client_error (s_client), "control characters"));
    s_push ();
    s_expect ("shop", "ann");
}

Test (client_meta, the_trace_of_the_process_is_added)
{
    s_set ("shop", "ann");
    setenv ("TRACEPARENT", "nonsense", 1);
    s_ok (stint_client_take_trace (s_client));
    s_push ();
    s_expect ("traceparent", NULL);
    setenv ("TRACEPARENT", TRACE, 1);
    setenv ("TRACESTATE", "a=1", 1);
    s_ok (stint_client_take_trace (s_client));
    s_push ();
    s_expect ("traceparent", TRACE);
    s_push ();
    s_expect ("tracestate", "a=1");
    s_push ();
    s_expect ("shop", "ann");
}

Test (client_meta, a_trace_that_was_given_is_kept)
{
    s_set ("traceparent", "mine");
    setenv ("TRACEPARENT", TRACE, 1);
    s_ok (stint_client_take_trace (s_client));
    s_push ();
    s_expect ("traceparent", "mine");
}

//  A broker that knows no metadata does not mention it in its answer to a ping. It would
//  refuse the task.

static void
s_script_older (fake_t *fake)
{
    stint_item_t item;
    fake_expect (fake, STP_QUERY);
    fake_greet (fake, 1000, 3);
    fake_pong (fake);
    fake_expect (fake, STP_PUSH);
    fake_assert (stint_wire_next (&fake->last, &item) && item.terms.size == 0);
    fake_accept (fake, fake->last.request, 41, 1);
}

Test (client_meta, an_older_broker_gets_no_trace)
{
    fake_t fake;
    fake_start (&fake, s_script_older);
    setenv ("TRACEPARENT", TRACE, 1);
    stint_client_t *client = stint_client_new (fake.endpoint);
    stint_client_set_timeout (client, PATIENCE_MS);
    uint64_t id;
    cr_assert_eq (stint_client_take_trace (client), STINT_OK);
    cr_assert_eq (stint_client_push (client, "bread", stint_bytes_of ("x"), &id), STINT_OK);
    fake_join (&fake);
    stint_client_destroy (&client);
    fake_stop (&fake);
}
