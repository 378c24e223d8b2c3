//  door_outbox: sends replies to clients, also to those that read slowly
//  SPDX-License-Identifier: MPL-2.0
//
//  libzmq holds about a thousand messages for a client, and then takes no more. Clients
//  that send thousands of requests before they read a reply, such as mdclient2, need more.
//  So the outbox keeps replies, in their order, until their clients read, up to
//  DOOR_OUTBOX_MAX bytes.

#ifndef CLIENT_DOOR_OUTBOX_H
#define CLIENT_DOOR_OUTBOX_H

#include "client/door/zguide/door_request.h"

#define DOOR_OUTBOX_MAX ((size_t) 256 << 20)  //  Most bytes of replies that are kept

typedef struct door_outbox door_outbox_t;

//  Creates an outbox for these ROUTER sockets, which it borrows.
door_outbox_t *door_outbox_new (void *const routers [2]);

//  Destroys the outbox with its replies, and sets the pointer to null.
void door_outbox_destroy (door_outbox_t **self_p);

//  Sends the answer of a request, and takes the request.
void door_outbox_put (door_outbox_t *self, door_request_t **request_p);

//  Sends the replies that can be sent now. Returns when to call it again, or INT64_MAX.
int64_t door_outbox_turn (door_outbox_t *self, int64_t now);

#endif
