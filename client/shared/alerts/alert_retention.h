//  alert_retention: reports groups whose ended tasks are evicted before their time
//  SPDX-License-Identifier: MPL-2.0

#ifndef ALERTS_ALERT_RETENTION_H
#define ALERTS_ALERT_RETENTION_H

#include "client/shared/alerts/alert.h"

#define ALERT_RETENTION "retention"  //  The kind of these alerts

//  Adds an alert if a limit cuts short a retention that a user has set. `group` is a row of
//  the query `groups`.
void alert_retention (alerts_t *self, stint_bytes_t group, const char *name);

#endif
