//  door_lane: the thread that pushes the requests for one group as tasks
//  SPDX-License-Identifier: MPL-2.0
//
//  All requests for a group become tasks of one batch, so that the broker gets many of them
//  in a message, and sends their results as they come. While the broker does not answer,
//  the requests wait here, and the results at the broker. A request whose task was
//  cancelled or is dead comes back without an answer: the protocols of the guide have no
//  word for that.

#ifndef CLIENT_DOOR_LANE_H
#define CLIENT_DOOR_LANE_H

#include "client/door/zguide/door_request.h"

//  How to reach the broker, and how to push.

typedef struct {
    const char *broker;    //  Endpoint of the broker, or a list
    const char *key_file;  //  Key for the broker; null: none
    const char *groups;    //  Groups that peers may use, as "echo, etl-*"; null: all
    int64_t expires_ms;  //  Cancel a task that has not started this long after its push; 0:
                         //  never
} door_settings_t;

typedef struct door_lane door_lane_t;

//  Creates a client of the broker. Returns null, after an error message, if the key file
//  cannot be used.
struct stint_client *door_lane_client (const door_settings_t *settings);

//  Asks the broker for a number that describes a group, for example its "slots", and sets
//  it to 0 if there is no such group. Returns a status of the library.
stint_status_t door_lane_ask (struct stint_client *client, const char *group,
                              const char *name, uint64_t *number);

//  Starts the thread for a group. Each request comes back in `out`, with or without an
//  answer. Borrows the settings and `out`, and copies the name.
door_lane_t *door_lane_new (const door_settings_t *settings, const char *group,
                            door_mail_t *out);

//  Tells the thread to push the requests that it has, waits for its end, which takes up to
//  a second, and sets the pointer to null. The tasks continue.
void door_lane_destroy (door_lane_t **self_p);

//  Returns the mailbox of the thread.
door_mail_t *door_lane_mail (const door_lane_t *self);

#endif
