//  stint_brokers: a list of brokers, and the order in which a peer tries them
//  SPDX-License-Identifier: MPL-2.0
//
//  A list has up to seven endpoints, separated by commas: one for each broker of a cluster.
//  A peer (a client or a worker) is connected to one broker of the list at a time. When
//  that broker fails, the peer tries each other broker once without a pause. If no broker
//  serves it, the peer waits, and begins again with the broker that served it last, or with
//  the leader that a standby has named.
//
//  A leader that is not on the list is tried after the others, so that a peer finds it that
//  knows only one broker, or the members of an earlier time. A peer with a key only talks
//  to brokers with the broker key in its file. A peer without one does not leave its
//  machine.

#ifndef STINT_BROKERS_H
#define STINT_BROKERS_H

#include "common/net/stint_endpoint.h"
#include "common/proto/stint_wire.h"

typedef struct {
    char *text;  //  The endpoints, each with a null
    const char
        *items [STINT_BROKERS_MAX + 1];  //  Endpoints; the last one is beyond the limit
    uint32_t count;                      //  Number of endpoints, at least 1
    uint32_t given;  //  Number of endpoints without that of a learned leader
    char learned [2]
                 [STINT_ENDPOINT_MAX + 1];  //  The last two of these leaders; the peer may
                                            //  still use the address of the other one
    uint32_t at;                            //  Index of the broker in use
    uint32_t served;                        //  Index of the broker that served last
    uint32_t leader;   //  Index of the leader that a standby has named, plus 1; 0: none
    uint32_t tried;    //  A bit for each broker that has failed since the last wait
    uint32_t refused;  //  A bit for each broker that refuses this peer for good
    uint32_t failed;   //  Waits since a broker last served
    bool standby;      //  A standby has answered since the last wait
    char named [STINT_ENDPOINT_MAX + 1];  //  The leader of that standby, if it may be tried
    char only_standbys [STINT_ENDPOINT_MAX
                        + 64];  //  For people: the last round has only reached standbys,
                                //  and not their leader; or ""
    uint8_t timeouts [STINT_BROKERS_MAX + 1];  //  Of each broker, since one last served
} stint_brokers_t;

//  Splits a list of endpoints and copies it, without checking the endpoints. A comma in the
//  path of an ipc endpoint belongs to the path, unless another endpoint follows it.
void stint_brokers_start (stint_brokers_t *self, const char *list);
void stint_brokers_stop (stint_brokers_t *self);

//  Returns null if all endpoints are valid. If an endpoint is invalid, sets *item to the
//  first invalid endpoint, and returns what is wrong with it, as in "is not an endpoint".
const char *stint_brokers_fault (const stint_brokers_t *self, const char **item);

//  Return the endpoint of the broker in use, and of the broker that last served this peer.
const char *stint_brokers_endpoint (const stint_brokers_t *self);
const char *stint_brokers_last (const stint_brokers_t *self);

//  Returns how many brokers the peer has tried since a broker last served it.
uint32_t stint_brokers_tried (const stint_brokers_t *self);

//  Returns how many milliseconds to wait for a connection before the next broker is tried:
//  a second, doubled after each time-out of this broker, but no more often than the
//  back-off, and at most `most`. With a single broker the wait is always `most`. Refusals
//  do not count, or a worker would wait for a vanished broker after an election, while the
//  new leader gives its tasks away.
int64_t stint_brokers_patience (const stint_brokers_t *self, int64_t most);

//  Records that this wait has expired for the broker in use.
void stint_brokers_time_out (stint_brokers_t *self);

//  Records that the broker in use serves this peer.
void stint_brokers_serve (stint_brokers_t *self);

//  Turns to the next broker after the one in use has failed. Returns how many milliseconds
//  to wait before connecting: 0, or, after all brokers were tried, the back-off of
//  stint_peer_backoff. While standbys answer, the cluster will soon have a new leader, so
//  the back-off stays below a second.
int64_t stint_brokers_next (stint_brokers_t *self, uint64_t chance);

//  Keeps the next wait below a second. A worker that holds tasks calls this, because a
//  restarted broker waits only three heartbeats before it gives them to others.
void stint_brokers_hurry (stint_brokers_t *self);

//  Records that the broker in use refuses this peer for good, for example because of its
//  key. Returns true if all brokers of the list refuse this peer.
bool stint_brokers_refuse (stint_brokers_t *self);

//  Processes BYE, the message with which a broker ends a connection. Returns false if the
//  broker is not a standby. For a standby, writes a sentence about it into `cause`, and a
//  remedy or "" into `hint`. If BYE names a leader that is on the list, stint_brokers_next
//  turns to this leader. Adds another one to the list if this peer may connect to it.
bool stint_brokers_bye (stint_brokers_t *self, const stint_message_t *message, char *cause,
                        size_t cause_size, char *hint, size_t hint_size);

#endif
