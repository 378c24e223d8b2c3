//  stint_client_list: pushes tasks that have unique keys with one message
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_CLIENT_LIST_H
#define STINT_CLIENT_LIST_H

#include "client/library/stint_client.h"
#include "common/proto/stint_wire.h"

//  Works like stint_client_push for all or none of `count` tasks, which must fit into one
//  message. Sets *id to the number of the first one. If several tasks are refused with
//  STINT_ERR_TAKEN, stint_client_holders tells why.
stint_status_t stint_client_push_list (stint_client_t *self, const char *group,
                                       const stint_item_t *tasks, uint32_t count,
                                       uint64_t *id);

//  Returns a reader at the first element of `holders` in the answer to that list; see
//  "Lists with unique keys" in PROTOCOL.md. It is valid until the next push of a list.
stint_reader_t stint_client_holders (const stint_client_t *self);

#endif
