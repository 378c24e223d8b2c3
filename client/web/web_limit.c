//  web_limit: how many requests one address may send
//  SPDX-License-Identifier: MPL-2.0
//
//  This is the generic cell rate algorithm (ITU-T I.371): one number for each address is
//  enough, and no timer.

#include "client/web/web_limit.h"

#include <string.h>

#define REQUEST_US (1000000 / WEB_LIMIT_RATE)
#define BURST_US ((int64_t) WEB_LIMIT_BURST * REQUEST_US)
#define NETWORK_SIZE 8  //  Octets of an IPv6 address that name the network

//  Returns the place of an address, or the place that it takes over.

static size_t
s_find (const web_limit_t *self, const struct in6_addr *address)
{
    size_t least = 0;
    for (size_t at = 0; at < WEB_LIMIT_ADDRESSES; at++) {
        if (memcmp (&self->addresses [at], address, sizeof *address) == 0)
            return at;
        if (self->due [at] < self->due [least])
            least = at;
    }
    return least;
}

bool
web_limit_take (web_limit_t *self, const struct in6_addr *address, int64_t now)
{
    struct in6_addr key = *address;
    if (!IN6_IS_ADDR_V4MAPPED (&key))
        memset (key.s6_addr + NETWORK_SIZE, 0, sizeof key - NETWORK_SIZE);
    size_t at = s_find (self, &key);
    int64_t now_us = now * 1000;
    int64_t due = now_us;
    if (memcmp (&self->addresses [at], &key, sizeof key) == 0 && self->due [at] > now_us)
        due = self->due [at];
    if (due + REQUEST_US - now_us > BURST_US)
        return false;
    self->addresses [at] = key;
    self->due [at] = due + REQUEST_US;
    return true;
}
