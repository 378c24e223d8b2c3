//  stint_key_token: the secret of a key as one word, for peers that speak HTTP
//  SPDX-License-Identifier: MPL-2.0
//
//  A token is "stint_" and the secret key in hexadecimal digits. The public key follows
//  from the secret one, so a server can connect to the broker with the key of any token.
//  The broker then checks the rights, and the server needs no list of tokens.

#ifndef STINT_KEY_TOKEN_H
#define STINT_KEY_TOKEN_H

#include "common/net/stint_key.h"

#define STINT_KEY_TOKEN_SIZE 71  //  Bytes of a token, with its null

//  Writes the token of a key, or "" if the key has no secret.
void stint_key_token (const stint_key_t *self, char token [STINT_KEY_TOKEN_SIZE]);

//  Returns true if a text has the form of a token.
bool stint_key_is_token (const char *text);

//  Sets the secret and the public key from a text that has the form of a token.
void stint_key_from_token (stint_key_t *self, const char *token);

#endif
