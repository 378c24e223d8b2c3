//  Tests of the notice about a group in which no task starts
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>

#include "client/cli/call/map_group.h"
#include "common/proto/stint_fields.h"
#include "common/proto/stint_pack.h"
#include "tests/support/fake_broker.h"

static void
s_explain (fake_t *fake, const char *gate)
{
    stint_wire_begin (&fake->out, STP_STATE);
    stint_wire_number (&fake->out, 'r', fake->last.request);
    stint_wire_field (&fake->out, 'f');
    stint_write_map (&fake->out, 1);
    stint_write_text (&fake->out, FIELD_GATES);
    stint_write_array (&fake->out, 1);
    stint_write_map (&fake->out, 1);
    stint_write_text (&fake->out, FIELD_GATE);
    stint_write_text (&fake->out, gate);
    fake_send_out (fake);
}

static void
s_script (fake_t *fake)
{
    fake_expect (fake, STP_QUERY);
    fake_greet (fake, 60000, 100);
    s_explain (fake, "full");
    fake_expect (fake, STP_QUERY);
    s_explain (fake, "no_worker");
}

Test (map_group, a_worker_that_has_resumed_between_two_queries_is_no_reason)
{
    fake_t fake;
    fake_start (&fake, s_script);
    command_call_t call = {.client = stint_client_new (fake.endpoint), .quiet = true};
    stint_client_set_timeout (call.client, 3600000);
    const map_group_t group = {.workers = 0};
    cr_assert_not (map_group_say_idle (&call, "mail", &group, "..."));
    cr_assert (map_group_say_idle (&call, "mail", &group, "..."));
    fake_join (&fake);
    stint_client_destroy (&call.client);
    fake_stop (&fake);
}
