//  door_clients: the clients of the door, and the services that they use
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_DOOR_CLIENTS_H
#define CLIENT_DOOR_CLIENTS_H

#include "client/door/zguide/door_lane.h"
#include "client/door/zguide/door_socket.h"
#include "client/door/zguide/door_speech.h"

#define DOOR_SERVICES_MAX 256  //  Most services that clients use at the same time

//  Most bytes of requests in the mailbox of a service, whose thread has as many again. More
//  are dropped: clients of the guide repeat a request without an answer.
#define DOOR_WAITING_MAX ((size_t) 32 << 20)

typedef struct door_clients door_clients_t;

//  Creates the object for these ROUTER sockets. Requests that name no service go to the
//  group `pirates`. Borrows all arguments. Returns null, after an error message, if the key
//  file cannot be used.
door_clients_t *door_clients_new (const door_settings_t *settings, const char *pirates,
                                  void *const routers [2]);

//  Pushes the requests that still wait, if the broker answers, and sets the pointer to
//  null.
void door_clients_destroy (door_clients_t **self_p);

//  Processes a request of a client.
void door_clients_hear (door_clients_t *self, int64_t now, int side,
                        const door_message_t *message, const door_speech_t *speech);

//  Returns the descriptor that is readable when there are replies.
int door_clients_fd (const door_clients_t *self);

//  Sends the replies. Returns when it has to be called again, at the latest.
int64_t door_clients_turn (door_clients_t *self, int64_t now);

#endif
