//  failed: finds out whether dead tasks of a group have failed for a reason
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_FAILED_H
#define CLIENT_FAILED_H

#include "client/library/stint_client_tasks.h"

//  Returns STINT_OK if a dead task of the group has exactly this reason, which is a text
//  from the query `failures` or the line of an error. STINT_ERR_NOT_FOUND: no dead task has
//  it, or there is no such group. STINT_ERR_INVALID: the broker is too old to know reasons.
stint_status_t failed_find (stint_client_t *client, const char *group, const char *reason);

#endif
