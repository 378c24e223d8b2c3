//  alert_group: finds alerts in the broker's description of a group
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_GROUP_H
#define CLIENT_ALERT_GROUP_H

#include "client/shared/alerts/alert_list.h"

//  Adds the alerts of a group, a row of the query `groups`. The broker has run for
//  uptime_ms. Some of them are provisional: see alerts_examine.
void alert_group (alerts_t *self, stint_bytes_t group, uint64_t uptime_ms);

//  Completes an alert of the kind `no_worker` or `needs` with the sentence of the broker in
//  the answer to the query `explain`, or marks it for deletion.
void alert_complete (alert_t *alert, stint_bytes_t map);

//  Asks the broker to explain why tasks of these groups wait. Completes the sentences of
//  alerts of the kinds `no_worker`, `needs`, `put_off`, `restarting` and `unanswered`, and
//  deletes those of the first two that are no longer, or not yet, true. Asks for the first
//  ALERT_EXAMINED of them; the others are kept unless their kind is `needs`.
stint_status_t alerts_examine (alerts_t *self, stint_client_t *client);

#endif
