//  alert_table: reports the tables of the broker that refuse requests for lack of room
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_TABLE_H
#define CLIENT_ALERT_TABLE_H

#include "client/shared/alerts/alert_list.h"

//  Adds the alert for an element of `full_tables` in the answer to `status`. The alerts of
//  all groups must be in the list already.
void alert_table (alerts_t *self, stint_bytes_t table);

#endif
