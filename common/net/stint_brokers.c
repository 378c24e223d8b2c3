//  stint_brokers: a list of brokers, and the order in which a peer tries them
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_brokers.h"

#include "common/containers/stint_memory.h"
#include "common/net/stint_peer.h"
#include "common/text/stint_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE_TWICE 6  //  Most times that the wait for a connection doubles

//  ---------------------------------------------------------------------------------
//  The list

void
stint_brokers_start (stint_brokers_t *self, const char *list)
{
    *self = (stint_brokers_t){.text = stint_copy (list)};
    self->count = stint_endpoint_split (self->text, self->items);
    self->given = self->count;
}

void
stint_brokers_stop (stint_brokers_t *self)
{
    free (self->text);
    *self = (stint_brokers_t){.text = NULL};
}

const char *
stint_brokers_fault (const stint_brokers_t *self, const char **item)
{
    return stint_endpoint_list_fault (self->items, self->count, item);
}

//  ---------------------------------------------------------------------------------
//  The order

const char *
stint_brokers_endpoint (const stint_brokers_t *self)
{
    return self->items [self->at];
}

const char *
stint_brokers_last (const stint_brokers_t *self)
{
    return self->items [self->served];
}

uint32_t
stint_brokers_tried (const stint_brokers_t *self)
{
    uint32_t tried = self->tried | 1u << self->at;
    return self->failed > 0 ? self->count : (uint32_t) __builtin_popcount (tried);
}

int64_t
stint_brokers_patience (const stint_brokers_t *self, int64_t most)
{
    uint32_t timeouts = self->timeouts [self->at];
    uint32_t doublings = timeouts < self->failed ? timeouts : self->failed;
    int64_t patience = STINT_CONNECT_MS << doublings;
    return self->count > 1 && patience < most ? patience : most;
}

void
stint_brokers_time_out (stint_brokers_t *self)
{
    if (self->timeouts [self->at] < PATIENCE_TWICE)
        self->timeouts [self->at]++;
}

void
stint_brokers_serve (stint_brokers_t *self)
{
    memset (self->timeouts, 0, sizeof self->timeouts);
    self->served = self->at;
    self->leader = self->tried = self->refused = self->failed = 0;
    self->standby = false;
    self->named [0] = self->only_standbys [0] = '\0';
}

void
stint_brokers_hurry (stint_brokers_t *self)
{
    if (self->failed > STINT_ELECTION_WAITS)
        self->failed = STINT_ELECTION_WAITS;
}

int64_t
stint_brokers_next (stint_brokers_t *self, uint64_t chance)
{
    self->tried |= 1u << self->at;
    uint32_t next = self->leader ? self->leader - 1 : self->at;
    for (uint32_t count = 0; count < self->given; count++) {
        self->at = (next + count) % self->given;
        if (!(self->tried & 1u << self->at))
            return 0;
    }
    if (self->count > self->given && !(self->tried & 1u << self->given)) {
        self->at = self->given;
        return 0;
    }
    self->at = self->leader ? self->leader - 1 : self->served;
    if (self->standby)
        stint_brokers_hurry (self);
    self->only_standbys [0] = '\0';
    if (self->named [0])
        snprintf (self->only_standbys, sizeof self->only_standbys,
                  "only standbys answer; their leader %s cannot be reached", self->named);
    self->leader = self->tried = 0;
    self->standby = false;
    self->named [0] = '\0';
    return stint_peer_backoff (self->failed++, chance);
}

bool
stint_brokers_refuse (stint_brokers_t *self)
{
    self->refused |= 1u << self->at;
    if (self->refused != (1u << self->count) - 1)
        return false;
    self->refused = self->tried = 0;
    return true;
}

//  ---------------------------------------------------------------------------------
//  Standbys

//  Returns true for an endpoint that no other machine can pretend to be.

static bool
s_is_here (const char *endpoint)
{
    if (strncmp (endpoint, "tcp://127.", 10) == 0)
        return endpoint [6 + strspn (endpoint + 6, "0123456789.")] == ':';  //  No name
    return strncmp (endpoint, "ipc://", 6) == 0
           || strncmp (endpoint, "tcp://localhost:", 16) == 0
           || strncmp (endpoint, "tcp://[::1]:", 12) == 0;
}

//  Adds the leader that the broker in use has named. Without a key, a peer only uses its
//  own machine, and must not be led away from it. Returns false if the peer must not
//  connect there.

static bool
s_learn (stint_brokers_t *self, const char *leader)
{
    const char *present = stint_brokers_endpoint (self);
    if (!stint_endpoint_is_valid (leader) || s_is_here (present) != s_is_here (leader))
        return false;
    bool second = self->items [self->given] == self->learned [0];
    if (self->count == self->given || strcmp (self->items [self->given], leader) != 0) {
        memcpy (self->learned [second], leader, strlen (leader) + 1);
        self->items [self->given] = self->learned [second];
    }
    self->count = self->given + 1;
    return true;
}

bool
stint_brokers_bye (stint_brokers_t *self, const stint_message_t *message, char *cause,
                   size_t cause_size, char *hint, size_t hint_size)
{
    if (!stint_text_is (message->operation, "standby"))
        return false;
    self->standby = true;
    self->leader = 0;
    for (uint32_t index = 0; index < self->given; index++) {
        if (stint_text_is (message->name, self->items [index]))
            self->leader = index + 1;
    }
    char text [3 * STINT_ENDPOINT_MAX];
    bool named = message->name.size > 0;
    stint_text_copy_line (text, sizeof text, named ? message->name : message->text);
    snprintf (cause, cause_size, "%s is a standby%s%s", stint_brokers_endpoint (self),
              named      ? "; the leader is "
              : text [0] ? ": "
                         : "",
              text);
    bool known = !named || self->leader || s_learn (self, text);
    if (named && known)
        stint_text_copy_line (self->named, sizeof self->named, message->name);
    snprintf (hint, hint_size, "%s",
              !known ? "name all brokers of the cluster, separated by commas, in --broker"
                     : "");
    return true;
}
