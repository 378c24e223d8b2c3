//  stint_client_member: a client that asks one member of a cluster instead of its leader
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_CLIENT_MEMBER_H
#define STINT_CLIENT_MEMBER_H

#include "client/library/stint_client_self.h"

//  Makes calls fail at once at a standby, with its own words in stint_client_error. Returns
//  false if the client has a list of brokers.
static inline bool
stint_client_pin (stint_client_t *self)
{
    self->dealer.pinned = self->dealer.brokers.count == 1;
    return self->dealer.pinned;
}

//  Returns the state of the standby at which the last call of a pinned client has failed.
static inline stint_standby_t
stint_client_standby (const stint_client_t *self)
{
    return self->dealer.standby;
}

//  Lets a standby answer the query `cluster`, and pass a handover on. Returns false if the
//  last call has not failed at standbys that have a leader.
static inline bool
stint_client_ask_any_member (stint_client_t *self)
{
    self->dealer.any_member = self->dealer.brokers.only_standbys [0] != '\0';
    return self->dealer.any_member;
}

#endif
