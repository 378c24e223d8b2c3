//  token: recognizes a push that the same access key has sent before, through any gateway
//  SPDX-License-Identifier: MPL-2.0
//
//  A token is a name that a client gives to a whole push. The broker remembers which tasks
//  the push has created, also when they are deleted. A token is a reservation in the table
//  of reserved keys (reserved_key.h), whose text begins with RESERVED_TOKEN and a hash of
//  the access key's name. So no unique key and no token of another access key can take its
//  place.

#ifndef BROKER_TOKEN_H
#define BROKER_TOKEN_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

//  The token of a push. All zeros: the push has none.

typedef struct {
    char text [TERMS_TEXT_MAX + 1];  //  Text in the table of unique keys
    uint64_t span_ms;                //  How long the token lasts
    uint64_t sum;                    //  Checksum of the request, chosen by the client
    bool from_end;                   //  The time counts from the end of the last task
} token_t;

//  Reads the token from the terms of a push, if they have one. Returns null, or an error
//  message.
const char *token_read (token_t *self, const right_t *asker, stint_bytes_t terms);

//  Returns the first task of the push that has a token in a group; 0 if there is none, or
//  the token is over.
uint64_t token_find (const core_t *core, int64_t now, uint32_t group, const token_t *self);

//  Records the token for the `count` tasks of a push that was just applied. The table of
//  unique keys must have room.
void token_keep (core_t *core, const token_t *self, const record_pushed_t *push,
                 uint32_t count);

//  Extends a reservation that is due, given its record, if it is a token that lasts longer
//  because of its tasks. Returns false if the reservation is over.
bool token_renew (core_t *core, int64_t now, record_token_t *record);

//  Returns the form in which the unique key of a message is stored, which differs for each
//  access key. The bytes lie in `self`.
stint_bytes_t token_of_message (token_t *self, const right_t *asker, stint_bytes_t unique);

//  Answers the QUERY `token`.
void token_query (core_t *core, int64_t now, const stint_message_t *message,
                  effects_t *out);

#endif
