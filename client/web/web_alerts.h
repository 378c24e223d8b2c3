//  web_alerts: what needs a person, for the page and for Prometheus
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_WEB_ALERTS_H
#define CLIENT_WEB_ALERTS_H

#include "client/shared/alerts/alert.h"
#include "common/proto/stint_stp.h"

//  All alerts of one kind that concern the same group.

typedef struct {
    const char *kind;                  //  Kind, as in alert_t
    char group [STINT_GROUP_MAX + 1];  //  Name of the group; "": it concerns no single one
    uint64_t tasks;                    //  Tasks concerned; at least 1 for each alert
} web_alert_t;

//  A maintenance window. One of a worker is listed again for each group whose alerts it
//  silences.

typedef struct {
    const char *of;                    //  "group", "worker" or "broker"
    char group [STINT_GROUP_MAX + 1];  //  Name of the group, or ""
    int64_t from;                      //  Beginning, by the monotonic clock, in ms
    int64_t until;                     //  End, likewise
} web_window_t;

typedef struct {
    char *json;             //  The first alerts, a list in JSON; see alert_print_json
    uint32_t count;         //  Number of all alerts; the list can be shorter
    uint32_t unseen;        //  Of these, alerts that are neither seen nor planned
    bool marked;            //  The broker is new enough to keep marks
    const char *clear;      //  What an empty list means; see alerts_all_clear
    web_alert_t *rows;      //  Alerts that no maintenance silences, by kind and group
    uint32_t rows_count;    //  Number of rows
    web_window_t *windows;  //  Maintenance windows
    size_t window_count;    //  Number of windows
} web_alerts_t;

//  Creates a copy of what is needed of a list of alerts. Aborts if memory runs out.
web_alerts_t *web_alerts_new (const alerts_t *alerts);
void web_alerts_destroy (web_alerts_t **self_p);

#endif
