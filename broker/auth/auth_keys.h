//  auth_keys: the API keys of a folder and their rights, in memory
//  SPDX-License-Identifier: MPL-2.0
//
//  The file NAME.key has the key with that name. The right_t of a key keeps its address
//  while the broker runs, because connections refer to it: a new key pair with the same
//  name gets the same right_t, and when the file is deleted, the right_t refuses
//  everything.

#ifndef BROKER_AUTH_KEYS_H
#define BROKER_AUTH_KEYS_H

#include "broker/core/state/access.h"
#include "broker/core/state/right.h"

#define AUTH_KEYS_SIZE 32             //  Bytes of a public half
#define AUTH_KEYS_OWN "broker.key"    //  The broker's own key, which accepts no peer
#define AUTH_KEYS_NEXT "broker.next"  //  The key that is to replace it

#define AUTH_KEYS_ENDING ".key"       //  Ending of the files of keys
#define AUTH_KEYS_REVOKED ".revoked"  //  Ending of the files of revoked keys

typedef struct auth_keys auth_keys_t;

//  Removes the ending ".key" from a file name. Returns false when the file is not the key
//  of a peer.
bool auth_keys_name (const char *file, char name [RIGHT_NAME_MAX + 1]);

//  Creates an empty table for the keys in a folder.
auth_keys_t *auth_keys_new (const char *folder);
void auth_keys_destroy (auth_keys_t **self_p);

//  Reads the folder of keys and logs changes. Returns false, with one line in `error` and
//  nothing changed, when the folder cannot be read or other users may write to it.
bool auth_keys_read (auth_keys_t *self, char *error, size_t error_size);

//  Hears that a key was "let in", has "other rights" or a "new pair", or was "revoked".
//  `by` is the user who has done that, or empty.
typedef void (auth_keys_fn) (void *argument, const char *name, const right_t *right,
                             const char *what, const char *by);

//  Makes auth_keys_read call a function for each change.
void auth_keys_watch (auth_keys_t *self, auth_keys_fn *watch, void *argument);

//  Makes auth_keys_read refuse all keys that this table has as revoked, even if the folder
//  has their files. Borrows the table.
void auth_keys_heed (auth_keys_t *self, const access_t *access);

//  Returns the number of a key's public half, or 0 when the key is unknown.
uint32_t auth_keys_find (const auth_keys_t *self, const uint8_t *half);

//  Returns the rights for the number of a public half, or null. The public half of a
//  replaced key pair gets rights that refuse everything.
right_t *auth_keys_right (auth_keys_t *self, uint32_t number);

//  Returns the rights of the valid key that owns tasks under this name, or null.
const right_t *auth_keys_owner (const auth_keys_t *self, stint_bytes_t owner);

#endif
