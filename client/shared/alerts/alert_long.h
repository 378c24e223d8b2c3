//  alert_long: finds tasks that run, and locks that are held, far longer than usual
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_LONG_H
#define CLIENT_ALERT_LONG_H

#include "client/shared/alerts/alert_list.h"

//  Add a provisional alert for a row of the query `groups` or `locks`.
void alert_slow (alerts_t *self, stint_bytes_t group, const char *name);
void alert_lock (alerts_t *self, stint_bytes_t lock);

//  Complete such an alert with the answer to the query `task`, or with the row of a query
//  that names the lock; or mark it for deletion.
void alert_complete_slow (alert_t *alert, stint_bytes_t task);
void alert_complete_lock (alert_t *alert, stint_bytes_t lock);

//  Sends these queries for the first ALERT_EXAMINED of the provisional alerts, and marks
//  the others for deletion.
stint_status_t alerts_examine_long (alerts_t *self, stint_client_t *client);

#endif
