//  alert_marks: adds to alerts what people have said: seen, notes, maintenance
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_MARKS_H
#define CLIENT_ALERT_MARKS_H

#include "client/shared/alerts/alert_list.h"

#define ALERT_WORKER "worker:"  //  Begins `alert` of the maintenance of a worker
#define ALERT_SEEN_MS 14400000  //  Default duration of the mark "seen"

//  Why nothing can be marked if `marked` is false
#define ALERT_UNMARKED "the broker is too old to keep marks: upgrade it"

//  Replaces the marks of the list by those of the broker. A broker that is too old to have
//  any is no error: `marked` is false then.
stint_status_t alerts_read_marks (alerts_t *self, stint_client_t *client);

//  Replaces them by those in an answer to the query `marks`.
void alerts_take_marks (alerts_t *self, stint_bytes_t answer);

//  Returns the time of day at the broker, in ms since 1970.
int64_t alerts_now (const alerts_t *self);

//  Returns the mark of a kind with this key of an alert, or null.
const alert_mark_t *alerts_find_mark (const alerts_t *self, const char *kind,
                                      const char *key);

//  Sets `seen`, `maintenance` and `note` of all lines and parts, as they are at a time of
//  day.
void alerts_mark (alerts_t *self, int64_t now);

//  Removes a mark at the broker.
stint_status_t alert_mark_remove (stint_client_t *client, const alert_mark_t *mark);

//  Writes `seen by ann, until 09:00: "I restart it"`, or the like for the other kinds.
//  Returns `text`.
char *alert_mark_text (const alert_mark_t *mark, char text [ALERT_TEXT_SIZE]);

//  Writes a time of day in the local zone, with its date unless it is within half a day
//  from now. Returns `text`.
char *alert_moment (int64_t at, char text [32]);

#endif
