//  told: compares the present alerts with those that people have been told of
//  SPDX-License-Identifier: MPL-2.0
//
//      told_take (&told, &alerts, now);              after each alerts_read
//      if (told_collect (&told, now, repeat) > 0)    something has changed
//          ...                                       tell people of each row with an event
//      told_confirm (&told, now);                    only if that has succeeded
//
//  A change that nobody was told of remains a change. So a message that could not be sent
//  is replaced by one about the present state, and nothing is lost or told twice.

#ifndef CLIENT_TOLD_H
#define CLIENT_TOLD_H

#include "client/shared/alerts/alert.h"

//  The change of an alert since people were last told of it.

typedef enum {
    TOLD_NOTHING,  //  No change
    TOLD_BEGAN,    //  Nobody knows of it yet
    TOLD_WORSE,    //  It has a higher severity, or ten times as many tasks
    TOLD_STILL,    //  It persists, and is due to be repeated
    TOLD_ENDED     //  It has ended, and people know that it had begun
} told_event_t;

typedef struct {
    alert_t alert;       //  The alert, as it was seen last
    int64_t seen;        //  When it was first in the list
    int64_t began;       //  When it began, as people were told
    int64_t missed;      //  When it ended; 0: it persists
    bool listed;         //  It was in the last list
    int severity;        //  Severity that people know of; -1: they do not know of the alert
    uint64_t count;      //  Number of tasks that people know of
    int64_t told;        //  When people were told
    bool hushed;         //  It was seen or explained by maintenance since people were told
    told_event_t event;  //  The change in the present message
    int said_severity;   //  Severity in the present message
    uint64_t said_count;  //  Number of tasks in the present message
} told_row_t;

typedef struct {
    told_row_t *rows;  //  Alerts, sorted by their ids
    size_t count;      //  Number of rows
    int64_t hold_ms;   //  Set by the caller: a change counts when it has lasted for so long
    int64_t repeat_ms;  //  Set by the caller: repeat persisting alerts at this interval; 0:
                        //  never
    int least;          //  Set by the caller: ignore alerts of a lower severity
} told_t;

//  Takes the alerts out of a list of alerts_read, and leaves the list empty. Alerts that
//  people know of remain as they were if the list does not show whether they have ended:
//  the broker is gone, or has just started and does not know them yet. What people know
//  about the beginning of an alert remains, too. A line that replaces others, because
//  their common cause has shown, is known if they were.
void told_take (told_t *self, alerts_t *alerts, int64_t now);

//  Sets the event of each row for a new message. Returns the number of rows with an event.
//  An alert that somebody has seen is told only if it gets worse or ends, and one that
//  maintenance explains only if it ends. Both are told when their mark has expired.
size_t told_collect (told_t *self, int64_t now);

//  Records that people have received the message.
void told_confirm (told_t *self, int64_t now);

//  Write what people know of to a file, and read it. `ahead` is the time of day in ms less
//  the time that the other functions get as `now`. told_load returns false if the file is
//  not valid; the rows before the mistake are kept.
void told_save (const told_t *self, FILE *file, int64_t ahead);
bool told_load (told_t *self, FILE *file, int64_t now, int64_t ahead);

//  Frees all rows.
void told_clear (told_t *self);

//  Returns "began", "worse", "still" or "ended".
const char *told_event_name (told_event_t event);

#endif
