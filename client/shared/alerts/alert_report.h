//  alert_report: tells the history of the broker when alerts begin and end
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_REPORT_H
#define CLIENT_ALERT_REPORT_H

#include "client/shared/alerts/alert_list.h"

#define ALERT_REPORTS 20  //  Most changes that one call reports

//  A difference between the alerts and what the broker knows of them.

typedef struct {
    char key [ALERT_KEY_SIZE];  //  Key of the alert
    const alert_t *began;       //  The alert, if it has begun
    const alert_mark_t *ended;  //  Its mark, if it has ended
} alert_change_t;

//  Begins with zeros.

typedef struct {
    alert_change_t changes [ALERT_REPORTS];  //  Of the last call; only the keys are valid
    size_t count;                            //  Number of these changes
    int64_t quiet_until;  //  The broker has refused a report: none is sent before this time
} alert_report_t;

//  Finds the first ALERT_REPORTS differences. Returns their number.
size_t alerts_changes (const alerts_t *alerts, alert_change_t changes [ALERT_REPORTS]);

//  Call it after each successful alerts_read or alerts_end. Reports the differences that
//  two calls in a row have found, and removes the mark "seen" of an alert that has ended.
//  Does nothing for an older broker, and next to nothing for a key without the right.
void alerts_report (alert_report_t *self, const alerts_t *alerts, stint_client_t *client);

#endif
