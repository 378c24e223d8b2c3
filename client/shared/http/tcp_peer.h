//  tcp_peer: addresses of TCP, and the user behind a connection on this machine
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_TCP_PEER_H
#define CLIENT_TCP_PEER_H

#include <netinet/in.h>
#include <stdbool.h>
#include <sys/types.h>

#define TCP_PEER_SIZE 64  //  Size of an address as text, with its port

//  An address of TCP. IPv4 addresses are mapped into IPv6.

typedef struct {
    struct in6_addr address;  //  Address
    uint16_t port;            //  Port
} tcp_peer_t;

//  Converts an address of a socket, or writes it as text: "127.0.0.1:80" or "[::1]:80".
tcp_peer_t tcp_peer_of (const struct sockaddr *address);
const char *tcp_peer_print (const tcp_peer_t *self, char text [TCP_PEER_SIZE]);

//  Reads the last address of the header X-Forwarded-For, which is the one that the nearest
//  proxy has seen. Returns false if it is not an address. `list` may be null.
bool tcp_peer_forwarded (const char *list, struct in6_addr *address);

//  Returns true for 127.0.0.0/8 and ::1.
bool tcp_peer_is_loopback (const tcp_peer_t *self);

//  Reads a line of /proc/net/tcp or /proc/net/tcp6. Returns true and sets *user if it is
//  the socket of the other end of a connection: its own address is `peer`, and it is
//  connected to `own`. A socket that is being closed belongs to nobody: the kernel then
//  shows root.
bool tcp_peer_is_owner (const char *line, const tcp_peer_t *peer, const tcp_peer_t *own,
                        uid_t *user);

//  Finds the user whose process has the other end of a connection on this machine. Returns
//  false if it cannot be found.
bool tcp_peer_user (const tcp_peer_t *peer, const tcp_peer_t *own, uid_t *user);

#endif
