//  Tests of tcp_peer: addresses of visitors, and the owner of a connection
//  SPDX-License-Identifier: MPL-2.0

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdio.h>

#include "client/shared/http/tcp_peer.h"

Test (tcp_peer, the_nearest_proxy_names_the_last_address)
{
    static const char *const lists [] = {"10.0.0.7", "1.2.3.4, 10.0.0.7", "x,10.0.0.7 ",
                                         "::1, ::ffff:10.0.0.7"};
    static const char *const others [] = {
        "", "unknown", "10.0.0.7, ", "10.0.0.7:80",
        "10.0.0.7, 1111111111111111111111111111111111111111111"};
    struct in6_addr wanted, address;
    inet_pton (AF_INET6, "::ffff:10.0.0.7", &wanted);
    for (size_t at = 0; at < sizeof lists / sizeof lists [0]; at++) {
        cr_expect (tcp_peer_forwarded (lists [at], &address), "%s", lists [at]);
        cr_expect (IN6_ARE_ADDR_EQUAL (&address, &wanted), "%s", lists [at]);
    }
    for (size_t at = 0; at < sizeof others / sizeof others [0]; at++)
        cr_expect_not (tcp_peer_forwarded (others [at], &address), "%s", others [at]);
    cr_expect_not (tcp_peer_forwarded (NULL, &address));
}

static tcp_peer_t
s_four (const char *address, uint16_t port)
{
    struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons (port)};
    inet_pton (AF_INET, address, &four.sin_addr);
    return tcp_peer_of ((struct sockaddr *) &four);
}

//  The lines are those of /proc/net/tcp on a little-endian machine, so the addresses are
//  written in the order of this machine.

static void
s_line (char *line, size_t size, unsigned state, unsigned user)
{
    uint32_t address = 0;
    inet_pton (AF_INET, "127.0.0.1", &address);
    snprintf (line, size,
              "  22: %08X:C350 %08X:1BCF %02X 00000000:00000000 02:000A7214 00000000  %u"
              "        0 40117 2 0000000000000000 20 4 30 10 -1",
              address, address, state, user);
}

Test (tcp_peer, a_connection_belongs_to_the_user_of_its_other_end)
{
    char line [200];
    uid_t user = 7;
    tcp_peer_t peer = s_four ("127.0.0.1", 50000), own = s_four ("127.0.0.1", 7119);
    s_line (line, sizeof line, 1, 1000);
    cr_assert (tcp_peer_is_owner (line, &peer, &own, &user));
    cr_expect_eq (user, 1000);
    cr_expect_not (tcp_peer_is_owner (line, &own, &peer, &user), "the end of stint-web");
    tcp_peer_t other = s_four ("127.0.0.1", 50001);
    cr_expect_not (tcp_peer_is_owner (line, &other, &own, &user));
    other = s_four ("127.0.0.2", 50000);
    cr_expect_not (tcp_peer_is_owner (line, &other, &own, &user));
    cr_expect_not (
        tcp_peer_is_owner ("  sl  local_address rem_address   st", &peer, &own, &user));
}

Test (tcp_peer, a_closed_connection_is_not_that_of_root)
{
    //  The kernel shows the user 0 for each socket that its process has closed
    char line [200];
    uid_t user;
    tcp_peer_t peer = s_four ("127.0.0.1", 50000), own = s_four ("127.0.0.1", 7119);
    for (unsigned state = 2; state < 12; state++) {
        s_line (line, sizeof line, state, 0);
        cr_expect_not (tcp_peer_is_owner (line, &peer, &own, &user), "state %u", state);
    }
}
