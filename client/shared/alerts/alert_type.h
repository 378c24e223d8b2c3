//  alert_type: what an alert consists of
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_TYPE_H
#define CLIENT_ALERT_TYPE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ALERT_WAIT_MS 30000  //  Tasks may wait so long for a worker without an alert
#define ALERT_KEY_SIZE 129   //  Size of the key of an alert, with its final null
#define ALERT_ACTIONS 4      //  Most actions of an alert

enum {
    ALERT_STOPPED,  //  Somebody stopped it on purpose
    ALERT_WAITS,    //  Work waits
    ALERT_FAILS     //  Work fails, or is refused
};

//  Something that a person can do about an alert.

typedef struct {
    const char *name;   //  "retry", "drop", ...: see alert_action.c; "": only for a shell
    const char *label;  //  Words for a button: "show the input"
    char *command;      //  The same for a shell. The user replaces words in capitals
} alert_action_t;

//  A mark that a person has set at the broker: see stint_client_marks.h.

typedef struct {
    char kind [16];               //  "seen", "note", "maintenance" or "alert"; "": no mark
    char alert [ALERT_KEY_SIZE];  //  Key of an alert; maintenance: "worker:NAME"; or ""
    char group [65];              //  The group; "": none
    char by [65];                 //  The person
    char text [257];              //  Words of this person
    int64_t from;                 //  Beginning, in ms since 1970
    int64_t until;                //  End, in ms since 1970
} alert_mark_t;

typedef struct alert alert_t;

struct alert {
    char *id;          //  "dead:mail:1a2b3c4d": the kind, the subject, and for some a hash
    const char *kind;  //  "dead", "no_worker", ...: all are in alert_kind
    int severity;      //  ALERT_FAILS, ALERT_WAITS or ALERT_STOPPED
    char *subject;     //  Name of the group, schedule, batch, worker, lock or broker
    char *group;       //  The group that it concerns; "": none, or several
    char *worker;      //  The worker that it concerns; "": none, or several
    char *reason;    //  dead: as in the query `failures`; paused: from the user; full: the
                     //  setting; or ""
    char *example;   //  dead: an error in full, if `reason` has no names and numbers; or ""
    uint64_t count;  //  Tasks concerned; 0: none, or unknown
    uint64_t task;   //  Number of the last of these tasks; 0: unknown
    uint64_t number;  //  Number of the batch or worker, token of the lock, or advised value
                      //  of the setting; 0: none of these
    uint64_t since_ms;   //  How long ago it began; 0: unknown
    uint64_t growth;     //  Tasks a minute by which `count` has grown; 0: it does not grow
    uint64_t waiters;    //  Other tasks and clients that wait because of it
    char *text;          //  A sentence with names and numbers
    char *advice;        //  A command that helps, quoted for a shell; may be "". The user
                         //  replaces words in capitals
    const char *action;  //  "retry", "resume", "drain", or "": what `advice` does
    alert_action_t actions [ALERT_ACTIONS];  //  All that can help, the best first
    size_t action_count;                     //  Number of actions
    char *cause;     //  Id of the line of which it is, or would be, a part; or ""
    alert_t *parts;  //  Alerts with this cause, the most urgent first; they have no parts
    size_t part_count;   //  Number of parts
    bool extra;          //  Other alerts say the same, so alerts_single leaves it out
    alert_mark_t *seen;  //  Somebody takes care of it; null: nobody
    alert_mark_t *maintenance;  //  Maintenance that explains and silences it; null: none
    alert_mark_t *note;         //  Note on its group; null: none
    uint32_t urgency;           //  The higher, the earlier in the list; see alert_order.c
    uint32_t turn;              //  0: among the first of its kind; see alert_order.c
};

#endif
