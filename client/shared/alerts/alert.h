//  alert: finds out what needs a person, such as dead tasks and groups without workers
//  SPDX-License-Identifier: MPL-2.0
//
//      alerts_t alerts = {.late_ms = 0};
//      if (alerts_read (&alerts, client) == STINT_OK)
//          for (size_t at = 0; at < alerts.count; at++)
//              puts (alerts.list [at].text);
//      alerts_clear (&alerts);
//
//  The list has one line for each cause. Alerts that follow from this cause are the `parts`
//  of the line. An alert has the same `id` as long as the same thing persists, so that a
//  caller can compare two lists. A state that ends by itself within seconds, such as the
//  restart of a worker, is no alert if the broker reports its age.
//
//  All texts are valid UTF-8 without control characters, except `reason`. They may contain
//  text of users, so a page must escape them.

#ifndef CLIENT_ALERT_H
#define CLIENT_ALERT_H

#include <stdio.h>

#include "client/library/stint_client.h"
#include "client/shared/alerts/alert_type.h"

#define ALERT_SETTLED_MS 90000  //  After so long, a broker knows all alerts again
#define ALERT_EXAMINED 1000     //  Most groups that the broker is asked to explain

typedef struct {
    alert_t *list;        //  The lines, the most urgent one first; see alerts_sort
    size_t count;         //  Number of lines
    size_t indexed;       //  While the list is built: alerts that alerts_of_group finds
    alert_mark_t *marks;  //  Marks as the broker listed them last; alerts_begin keeps them
    size_t mark_count;    //  Number of marks
    bool marked;          //  The broker is new enough to keep marks
    int64_t ahead_ms;     //  Time of day at the broker, less that of stint_clock_ms
    bool disk;            //  A push was refused because the broker's disk is full
    bool young;          //  The broker has started a moment ago: some alerts may be missing
    bool hides;          //  The key may not see all tasks of the broker
    const char *unread;  //  What the broker has too many of to look at all: "batches";
                         //  null: nothing
    uint64_t late_ms;    //  Set by the caller: an alert for each group whose first task has
                         //  been ready for so long; 0: none
    const char *options;  //  Set by the caller: options that each advised command gets,
                          //  such as " -b tcp://a:5570"; borrowed; null: none
} alerts_t;

//  Replaces the list by the present alerts of the broker. Nothing needs a person only if
//  the list is empty and `unread` is null. Sends a query for each thousand of groups,
//  workers, schedules, batches and locks, at most 10 of each, and one for each of up to
//  ALERT_EXAMINED groups whose tasks wait without a known reason. On failure, returns the
//  status, and the list has only an alert of the kind `broker_gone`.
stint_status_t alerts_read (alerts_t *self, stint_client_t *client);

//  For a caller that reads the groups anyway, the parts of alerts_read: alerts_begin
//  empties the list, alerts_take_status adds what a page of the query `status` shows, and
//  alerts_end sends the other queries and sorts the list. The page must have passed
//  stint_pack_valid.
void alerts_begin (alerts_t *self);
void alerts_take_status (alerts_t *self, stint_bytes_t page);
stint_status_t alerts_end (alerts_t *self, stint_client_t *client);

//  Adds alerts if the store in an answer to `status` is stalled, full or nearly full.
void alert_store (alerts_t *self, stint_bytes_t store);

//  Returns what an empty list means: that nothing needs a person, or what was not looked
//  at.
const char *alerts_all_clear (const alerts_t *self);

//  Returns the alerts as programs get them: one for each group, worker and so on, also if
//  it is a part of a line. The caller frees the array, whose last element is null.
const alert_t **alerts_single (const alerts_t *self);

//  Frees the memory of the list, and leaves it empty.
void alerts_clear (alerts_t *self);

//  Returns a word for a severity: "stopped", "waits" or "FAILS".
const char *alert_word (int severity);

//  Writes an alert as a JSON object, with the names of alert_t; `since` stands for
//  since_ms.
void alert_print_json (FILE *file, const alert_t *alert);

#endif
