//  alert_row: finds alerts in the broker's descriptions of schedules, batches and workers
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_ROW_H
#define CLIENT_ALERT_ROW_H

#include "client/shared/alerts/alert_list.h"

//  Add the alerts of a row of the query `schedules`, `batches` or `workers`.
void alert_schedule (alerts_t *self, stint_bytes_t row);
void alert_batch (alerts_t *self, stint_bytes_t row);
void alert_worker (alerts_t *self, stint_bytes_t row);

#endif
