//  door_watch: the thread that asks the broker which services have workers
//  SPDX-License-Identifier: MPL-2.0
//
//  It answers requests for the service mmi.service (ZeroMQ RFC 8), whose body is the name
//  of a service: 200 if a worker serves it, whether behind the door or not, else 404.
//  Without an answer of the broker, there is no answer. Between the requests it looks
//  whether the broker answers, and logs each change.

#ifndef CLIENT_DOOR_WATCH_H
#define CLIENT_DOOR_WATCH_H

#include "client/door/zguide/door_lane.h"

typedef struct door_watch door_watch_t;

//  Starts the thread. Each request comes back in `out`. Borrows both arguments. Returns
//  null, after an error message, if the key file cannot be used.
door_watch_t *door_watch_new (const door_settings_t *settings, door_mail_t *out);

//  Waits for the end of the thread, which takes up to a second, and sets the pointer to
//  null.
void door_watch_destroy (door_watch_t **self_p);

//  Returns the mailbox of the thread.
door_mail_t *door_watch_mail (const door_watch_t *self);

#endif
