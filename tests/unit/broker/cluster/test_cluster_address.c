//  test_cluster_address: where clients reach a broker of a cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_address.h"

#include <criterion/criterion.h>

//  Checks which of two endpoints clients are sent to, for a broker with the address `own`.

static void
s_check (const char *first, const char *second, const char *own, const char *expected)
{
    char endpoint [CLUSTER_ADDRESS_SIZE];
    const char *endpoints [] = {first, second};
    cluster_address_for_clients (endpoints, 2, own, endpoint);
    cr_expect_str_eq (endpoint, expected);
}

Test (cluster_address, clients_are_sent_to_a_tcp_endpoint)
{
    s_check ("ipc:///run/stint", "tcp://a:5570", "tcp://a:5571", "tcp://a:5570");
    s_check ("tcp://10.0.0.1:1", "tcp://a:5570", "tcp://a:5571", "tcp://10.0.0.1:1");
}

Test (cluster_address, wildcard_gets_the_host_that_the_other_brokers_use)
{
    s_check ("ipc:///run/stint", "tcp://*:5570", "tcp://a:5571", "tcp://a:5570");
    s_check ("tcp://0.0.0.0:5570", "ipc:///x", "tcp://[::1]:5571", "tcp://[::1]:5570");
    s_check ("tcp://[::]:5570", "ipc:///x", "tcp://a:5571", "tcp://a:5570");
}

Test (cluster_address, socket_is_named_only_on_one_machine)
{
    s_check ("ipc:///run/stint", "ipc:///x", "ipc:///run/link", "ipc:///run/stint");
    s_check ("ipc:///run/stint", "tcp://*:5570", "ipc:///run/link", "ipc:///run/stint");
    s_check ("ipc:///run/stint", "ipc:///x", "tcp://a:5571", "");
}
