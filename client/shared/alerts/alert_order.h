//  alert_order: sorts alerts by their urgency
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_ORDER_H
#define CLIENT_ALERT_ORDER_H

#include "client/shared/alerts/alert_list.h"

#define ALERT_TURN 5  //  Alerts of one kind that go before those of other kinds

//  Returns true if nobody has to look at an alert: somebody has seen it, or maintenance
//  explains it.
bool alert_is_quiet (const alert_t *self);

//  Returns a negative number if the first alert goes before the second one.
int alert_compare (const alert_t *one, const alert_t *other);

//  Returns the average growth in a minute of something that began so long ago. A shorter
//  time counts as a minute, because a single task is no trend.
uint64_t alert_growth (uint64_t count, uint64_t since_ms);

//  Deletes the alerts with the severity ALERT_NONE, and sorts the lines and their parts.
void alerts_sort (alerts_t *self);

#endif
