//  stint_client_watch: keeps the changing descriptors of a connection in an epoll set
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_CLIENT_WATCH_H
#define STINT_CLIENT_WATCH_H

#include "client/library/stint_client_dealer.h"

//  Zeroed, apart from `epoll`, before the first call. The set has no other members.

typedef struct {
    int epoll;         //  The set; borrowed
    int files [2];     //  Descriptors in the set
    int count;         //  Number of these descriptors
    int direct;        //  Direct connection of the dealer when they were added; -1: none
    bool writes;       //  Messages waited then for room in that connection
    uint64_t sockets;  //  Dealer's `sockets` at that time
    uint64_t session;  //  Dealer's `session` at that time
} stint_watch_t;

//  Ends a turn of a connection that the program's own loop waits for: sends heartbeats,
//  connects if necessary, and makes the set readable for news. Returns when the next turn
//  is due; until then, silence counts against the broker.
int64_t stint_dealer_watch (stint_dealer_t *dealer, stint_watch_t *self);

//  Removes the descriptors from the set.
void stint_dealer_unwatch (stint_watch_t *self);

#endif
