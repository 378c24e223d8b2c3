//  web_ask: messages between the thread of the visitors and the thread of the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  The two threads share nothing but a mailbox for each direction. A message belongs to the
//  thread that has it, with everything in it. The thread of the broker sends each question
//  back with its answer, in the order of the questions, and a snapshot or a trouble message
//  after each look at the broker.

#ifndef CLIENT_WEB_ASK_H
#define CLIENT_WEB_ASK_H

#include "client/web/web_action.h"
#include "client/web/web_alerts.h"
#include "client/web/web_histogram.h"
#include "client/web/web_want.h"

#include <sys/queue.h>

typedef enum {
    WEB_ASK_VIEW,      //  A question of visitors; comes back with a body
    WEB_ASK_ACTION,    //  An action of a visitor; comes back with a body
    WEB_ASK_ATTEND,    //  To the broker's thread: how much is watched; comes back empty
    WEB_ASK_STOP,      //  To the broker's thread: end
    WEB_ASK_SNAPSHOT,  //  From the broker's thread: the broker has answered
    WEB_ASK_TROUBLE    //  From the broker's thread: there is no answer, or a refusal
} web_ask_kind_t;

typedef struct web_ask {
    STAILQ_ENTRY (web_ask) link;     //  Next message in the mailbox
    web_ask_kind_t kind;             //  Which of the members count
    web_want_t want;                 //  VIEW: what to show
    web_action_t action;             //  ACTION: what to do
    bool pages;                      //  ATTEND: a page is open
    bool metrics;                    //  ATTEND: somebody reads the metrics
    unsigned status;                 //  HTTP status of the answer; TROUBLE: that of a view
    char *body;                      //  Answer in JSON, allocated
    size_t size;                     //  Size of the answer in bytes
    int64_t took_ms;                 //  How long the broker took
    uint64_t changed;                //  ACTION: tasks, groups or workers that were changed
    web_snapshot_t *snapshot;        //  SNAPSHOT: what the broker has told
    web_alerts_t *alerts;            //  SNAPSHOT: what needs a person; null: as before
    web_histograms_t *histograms;    //  SNAPSHOT: durations; null: as before
    char problem [WEB_PROBLEM_MAX];  //  TROUBLE: why there is no snapshot
} web_ask_t;

//  Creates an empty message, or destroys it with all that it has. Aborts if memory runs
//  out.
web_ask_t *web_ask_new (web_ask_kind_t kind);
void web_ask_destroy (web_ask_t **self_p);

//  A mailbox: any thread puts messages in, and one thread takes them out.

typedef struct web_mail web_mail_t;

web_mail_t *web_mail_new (void);

//  Destroys the mailbox with its messages, and sets the caller's pointer to null.
void web_mail_destroy (web_mail_t **self_p);

//  Returns a descriptor that is readable while the mailbox has messages.
int web_mail_fd (const web_mail_t *self);

//  Puts a message in, and takes it from the caller.
void web_mail_put (web_mail_t *self, web_ask_t **ask_p);

//  Returns the oldest message, which then belongs to the caller, or null.
web_ask_t *web_mail_take (web_mail_t *self);

#endif
