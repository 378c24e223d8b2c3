//  stint_client_marks: marks on alerts and groups, and the history of the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  A mark says that a person has seen an alert, keeps a note, or announces maintenance. The
//  broker keeps it until its end, also over restarts. All functions that change something
//  need the right to manage the group, or all groups if there is none. An older broker
//  answers all functions with STINT_ERR_INVALID.

#ifndef STINT_CLIENT_MARKS_H
#define STINT_CLIENT_MARKS_H

#include "stint_client.h"

//  A mark is identified by its kind, its alert and its group. Texts are UTF-8 without
//  control characters; all but the kind may be null. Times are milliseconds since 1970.

typedef struct {
    const char *kind;   //  "seen", "note" or "maintenance"
    const char *alert;  //  Key of the alert that was seen, or any name; at most 128 bytes
    const char *group;  //  Its group, which need not exist; null: the whole broker
    const char *text;   //  Text for people, at most 256 bytes
    const char *by;     //  Its author, at most 64 bytes; the name of an API key replaces it
    int64_t from;       //  Its beginning; 0: now
    int64_t until;      //  Its end, within a year; 0: after a day for "seen", 30 days for a
                        //  note, and an hour for maintenance
} stint_mark_t;

//  Sets a mark, or replaces it. STINT_ERR_INVALID: a member is not as described, or the
//  broker has 200 marks of this kind.
STINT_EXPORT stint_status_t stint_client_mark_set (stint_client_t *self,
                                                   const stint_mark_t *mark);

//  Removes a mark. STINT_ERR_NOT_FOUND: there is none.
STINT_EXPORT stint_status_t stint_client_mark_remove (stint_client_t *self,
                                                      const stint_mark_t *mark);

//  Report that the alert with a key has begun or ended. That is one event, however many
//  clients report it. In between, the broker has a mark of the kind "alert" with this text.
//  `group` and `text` may be null.
STINT_EXPORT stint_status_t stint_client_alert_began (stint_client_t *self,
                                                      const char *alert, const char *group,
                                                      const char *text);
STINT_EXPORT stint_status_t stint_client_alert_ended (stint_client_t *self,
                                                      const char *alert, const char *group);

//  Works like stint_client_query for "marks": of a group and the broker, or all for null.
STINT_EXPORT stint_status_t stint_client_marks (stint_client_t *self, const char *group,
                                                stint_bytes_t *state);

//  Works like stint_client_query for "events": at most `limit` events with numbers above
//  `after`, or the newest ones if `after` is 0. `group`, the name of a `worker` and `task`
//  select events, unless they are null or 0.
STINT_EXPORT stint_status_t stint_client_events (stint_client_t *self, const char *group,
                                                 const char *worker, uint64_t task,
                                                 uint64_t after, uint32_t limit,
                                                 stint_bytes_t *state);

#endif
