//  web_keeper: the thread that talks to the broker, for all visitors
//  SPDX-License-Identifier: MPL-2.0
//
//  The thread has the only connection to the broker, and one request at a time. It looks at
//  the broker again and again, and answers the questions of visitors in between. The time
//  until the next look grows with the time that the broker usually needs for one, so that
//  a broker with many groups spends no more on being watched than one with few.

#ifndef CLIENT_WEB_KEEPER_H
#define CLIENT_WEB_KEEPER_H

#include "client/library/stint_client.h"
#include "client/web/web_ask.h"

typedef struct web_keeper web_keeper_t;

//  Starts the thread, which takes the client and destroys it. Messages for the visitors go
//  into `out`, which must live as long as the thread. If `looks` is false, the thread only
//  answers questions, and connects to the broker when the first one comes.
//  With `reports`, it tells the broker when alerts begin and end.
web_keeper_t *web_keeper_new (stint_client_t *client, web_mail_t *out, bool looks,
                              bool reports);

//  Returns the mailbox for questions, which the keeper owns.
web_mail_t *web_keeper_mail (web_keeper_t *self);

//  Ends the thread and frees the keeper. If the thread waits for the broker and does not
//  end within WEB_KEEPER_GRACE_MS, returns false and frees nothing: the process then has to
//  end with _exit.
bool web_keeper_destroy (web_keeper_t **self_p);

#define WEB_KEEPER_GRACE_MS 200

//  Returns how long to wait, in milliseconds, before a question to the broker is repeated
//  whose answer took `took_ms`: at least `least_ms`, and at most WEB_KEEPER_LONGEST_MS.
//  `usual_ms` begins at 0 and remembers how long the answers take. One late answer, as from
//  a broker that stood still, hardly counts; only several in a row show a lot of work.
int64_t web_keeper_wait (int64_t *usual_ms, int64_t took_ms, int64_t least_ms);

#define WEB_KEEPER_LONGEST_MS 30000

#endif
