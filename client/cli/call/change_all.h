//  change_all: cancels, retries or deletes all tasks of a selection
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_CHANGE_ALL_H
#define CLIENT_CHANGE_ALL_H

#include "client/library/stint_client_tasks.h"

//  Changes all tasks of a selection up to the task number `last`, and adds their number
//  to *count. Returns a status of the library.
stint_status_t change_all (stint_client_t *client, stint_change_t change,
                           stint_selection_t selection, uint64_t last, uint64_t *count);

//  Do the same, and sends one request like stint_client_change. Unless `from` is null, the
//  change is a retry, and the tasks forget this step and all later ones.
stint_status_t change_all_from (stint_client_t *client, stint_change_t change,
                                stint_selection_t selection, const char *from,
                                uint64_t last, uint64_t *count);
stint_status_t change_one (stint_client_t *client, stint_change_t change,
                           const stint_selection_t *selection, const char *from,
                           stint_changed_t *changed);

#endif
