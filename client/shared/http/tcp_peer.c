//  tcp_peer: addresses of TCP, and the user behind a connection on this machine
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/http/tcp_peer.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ESTABLISHED 1  //  State of a connected socket in /proc/net/tcp
#define WORD_SIZE 64   //  Size of an address in /proc/net/tcp6

tcp_peer_t
tcp_peer_of (const struct sockaddr *address)
{
    tcp_peer_t self = {.port = 0};
    if (address->sa_family == AF_INET6) {
        const struct sockaddr_in6 *six =
            (const struct sockaddr_in6 *) (const void *) address;
        self.address = six->sin6_addr;
        self.port = ntohs (six->sin6_port);
    }
    else if (address->sa_family == AF_INET) {
        const struct sockaddr_in *four =
            (const struct sockaddr_in *) (const void *) address;
        self.address.s6_addr [10] = self.address.s6_addr [11] = 0xff;
        memcpy (self.address.s6_addr + 12, &four->sin_addr, 4);
        self.port = ntohs (four->sin_port);
    }
    return self;
}

const char *
tcp_peer_print (const tcp_peer_t *self, char text [TCP_PEER_SIZE])
{
    char address [INET6_ADDRSTRLEN] = "";
    if (IN6_IS_ADDR_V4MAPPED (&self->address)) {
        inet_ntop (AF_INET, self->address.s6_addr + 12, address, sizeof address);
        snprintf (text, TCP_PEER_SIZE, "%s:%u", address, self->port);
    }
    else {
        inet_ntop (AF_INET6, &self->address, address, sizeof address);
        snprintf (text, TCP_PEER_SIZE, "[%s]:%u", address, self->port);
    }
    return text;
}

bool
tcp_peer_forwarded (const char *list, struct in6_addr *address)
{
    const char *comma = list ? strrchr (list, ',') : NULL;
    char word [INET6_ADDRSTRLEN];
    struct in6_addr six = IN6ADDR_ANY_INIT;
    if (!list)
        return false;
    const char *last = comma ? comma + 1 : list;
    last += strspn (last, " ");
    size_t size = strcspn (last, " ");
    if (size >= sizeof word)
        return false;
    memcpy (word, last, size);
    word [size] = 0;
    six.s6_addr [10] = six.s6_addr [11] = 0xff;
    if (inet_pton (AF_INET, word, six.s6_addr + 12) != 1
        && inet_pton (AF_INET6, word, &six) != 1)
        return false;
    *address = six;
    return true;
}

bool
tcp_peer_is_loopback (const tcp_peer_t *self)
{
    return IN6_IS_ADDR_LOOPBACK (&self->address)
           || (IN6_IS_ADDR_V4MAPPED (&self->address) && self->address.s6_addr [12] == 127);
}

//  Copies the next word of a line of /proc/net/tcp, and moves the line behind it.

static const char *
s_next_word (const char **line, char word [WORD_SIZE])
{
    *line += strspn (*line, " ");
    size_t size = strcspn (*line, " \n");
    snprintf (word, WORD_SIZE, "%.*s", size < WORD_SIZE ? (int) size : 0, *line);
    *line += size;
    return word;
}

//  Reads an address of /proc/net/tcp, as in 0100007F:1BCF. Each eight digits are 32 bits in
//  the order of this machine.

static bool
s_read_address (const char *word, tcp_peer_t *peer)
{
    size_t size = strspn (word, "0123456789ABCDEF");
    if ((size != 8 && size != 32) || word [size] != ':')
        return false;
    *peer = (tcp_peer_t){.port = (uint16_t) strtoul (word + size + 1, NULL, 16)};
    if (size == 8)
        peer->address.s6_addr [10] = peer->address.s6_addr [11] = 0xff;
    uint8_t *to = peer->address.s6_addr + (size == 8 ? 12 : 0);
    for (size_t at = 0; at < size; at += 8, to += 4) {
        char group [9] = "";
        memcpy (group, word + at, 8);
        uint32_t bits = (uint32_t) strtoul (group, NULL, 16);
        memcpy (to, &bits, sizeof bits);
    }
    return true;
}

static bool
s_is_same (const tcp_peer_t *one, const tcp_peer_t *other)
{
    return one->port == other->port
           && memcmp (&one->address, &other->address, sizeof one->address) == 0;
}

bool
tcp_peer_is_owner (const char *line, const tcp_peer_t *peer, const tcp_peer_t *own,
                   uid_t *user)
{
    char word [WORD_SIZE];
    tcp_peer_t local, remote;
    s_next_word (&line, word);  //  The number of the line
    if (!s_read_address (s_next_word (&line, word), &local) || !s_is_same (&local, peer)
        || !s_read_address (s_next_word (&line, word), &remote) || !s_is_same (&remote, own)
        || strtoul (s_next_word (&line, word), NULL, 16) != ESTABLISHED)
        return false;
    for (int skipped = 0; skipped < 3; skipped++)  //  Queues, timers and repetitions
        s_next_word (&line, word);
    char *end;
    *user = (uid_t) strtoul (s_next_word (&line, word), &end, 10);
    return *word && !*end;
}

//  Asks the kernel for the one socket, as sock_diag(7) describes. That takes microseconds,
//  and reading /proc/net/tcp milliseconds. Returns false if there is no such socket, or if
//  the kernel does not answer such questions.

static bool
s_ask_kernel (const tcp_peer_t *peer, const tcp_peer_t *own, uid_t *user)
{
    size_t skip = IN6_IS_ADDR_V4MAPPED (&peer->address) ? 12 : 0;
    struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } question = {{sizeof question, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0},
                  {.sdiag_family = skip ? AF_INET : AF_INET6,
                   .sdiag_protocol = IPPROTO_TCP,
                   .id = {.idiag_sport = htons (peer->port),
                          .idiag_dport = htons (own->port),
                          .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
    struct {
        struct nlmsghdr head;
        struct inet_diag_msg body;
    } answer;
    memcpy (question.body.id.idiag_src, peer->address.s6_addr + skip, 16 - skip);
    memcpy (question.body.id.idiag_dst, own->address.s6_addr + skip, 16 - skip);
    int kernel =
        socket (AF_NETLINK, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (kernel < 0)
        return false;
    bool found = write (kernel, &question, sizeof question) == sizeof question
                 && read (kernel, &answer, sizeof answer) == sizeof answer
                 && answer.head.nlmsg_type == SOCK_DIAG_BY_FAMILY
                 && answer.body.idiag_state == ESTABLISHED;
    close (kernel);
    if (found)
        *user = answer.body.idiag_uid;
    return found;
}

bool
tcp_peer_user (const tcp_peer_t *peer, const tcp_peer_t *own, uid_t *user)
{
    static const char *const files [] = {"/proc/net/tcp", "/proc/net/tcp6"};
    bool found = s_ask_kernel (peer, own, user);
    for (size_t at = 0; at < 2 && !found; at++) {
        char line [512];
        FILE *file = fopen (files [at], "re");
        while (file && !found && fgets (line, sizeof line, file))
            found = tcp_peer_is_owner (line, peer, own, user);
        if (file)
            fclose (file);
    }
    return found;
}
