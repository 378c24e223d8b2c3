//  query_all: repeats a query until the broker has sent a whole list
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_QUERY_ALL_H
#define CLIENT_QUERY_ALL_H

#include "client/cli/call/command_call.h"
#include "common/proto/stint_pack.h"

//  Sends a query whose answer contains a list with the name `list`, and repeats it for the
//  next elements while the broker has more. Sets *map to the first answer, in which the
//  list has the elements of all answers. The map is stored in `writer`, which the caller
//  must clear. Returns the same exit codes as command_query.
int query_all (command_call_t *call, const stint_query_t *query, const char *list,
               stint_writer_t *writer, stint_bytes_t *map);

#endif
