//  auth: decides which tcp peers may connect: the API keys of a folder, and their rights
//  SPDX-License-Identifier: MPL-2.0
//
//  With CURVE, a peer proves that it has the secret half of a key. libzmq then asks the
//  broker whether it knows that key (ZAP, ZeroMQ RFC 27), and adds the answer to each
//  message of the connection. The keys are kept in memory; CZMQ's zauth would read the
//  folder for each connection. The broker answers libzmq in its own main loop, so it cannot
//  serve without checking keys. The folder of keys is read again when it changes.
//
//  A local peer needs no key. It may name one in the metadata of its connection, without a
//  proof, and then has only the rights of this key.

#ifndef BROKER_AUTH_H
#define BROKER_AUTH_H

#include "broker/auth/auth_keys.h"
#include "common/net/stint_key.h"

#include <zmq.h>

typedef struct auth auth_t;

//  Reads the keys of a folder and prepares to answer the requests of sockets in this libzmq
//  context. Sockets with keys must be bound after auth_new. Returns null with one line in
//  `error` when the folder has no key for the broker, or other users may write to it.
auth_t *auth_new (void *context, const char *folder, char *error, size_t error_size);

//  Creates an object for a broker without keys for tcp, which only serves auth_named and
//  auth_fd. The folder may be missing.
auth_t *auth_new_local (const char *folder);

//  Destroys the object, and sets the caller's pointer to null. Call auth_destroy before the
//  libzmq context ends.
void auth_destroy (auth_t **self_p);

//  Returns the broker's own key.
const stint_key_t *auth_key (const auth_t *self);

//  Returns the key that is to replace the broker's own one, or null. Until then, clients
//  can use either of them, at different endpoints.
const stint_key_t *auth_next_key (const auth_t *self);

//  auth_socket returns the socket that is readable when a peer asks to connect. auth_fd
//  returns the descriptor that is readable when the folder of keys has changed; -1 when the
//  system cannot watch the folder.
void *auth_socket (const auth_t *self);
int auth_fd (const auth_t *self);

//  Answers requests of peers that want to connect, up to a limit. Returns how many peers
//  were accepted.
uint32_t auth_answer (auth_t *self);

//  Reads the folder of keys again and logs changes. A key whose file was deleted is refused
//  from then on, also on open connections. When a key file is damaged, the broker keeps the
//  key that it has read before. Does nothing for a null object.
void auth_reload (auth_t *self);

//  Lets a function hear of each later change of a key. Does nothing for a null object.
void auth_watch (auth_t *self, auth_keys_fn *watch, void *argument);

//  Refuses the keys that the brokers of a cluster have revoked. Returns true when this
//  table has changed since the last call: then call auth_reload. Borrows the table.
bool auth_heed (auth_t *self, const access_t *access);

//  Returns the rights of the key with which the sender of a message has connected; null
//  without a key. The argument is the first frame after the routing id. The returned rights
//  are valid as long as the auth_t.
right_t *auth_right (const auth_t *self, zmq_msg_t *frame);

//  Returns the rights of the key that the sender of a message has named; null if it has
//  named none. The rights for an unknown key refuse everything.
right_t *auth_named (auth_t *self, zmq_msg_t *frame);

//  Finds a key by the owner of its tasks, for core_set_keys. The argument is an auth_t, or
//  null.
right_find_fn auth_owner;

#endif
