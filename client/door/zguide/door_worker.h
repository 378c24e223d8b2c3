//  door_worker: the workers behind the door, and the tasks that they have
//  SPDX-License-Identifier: MPL-2.0
//
//  For each group, one stint_worker_t has as many tasks as workers are behind the door, and
//  each of them gets one task at a time. They compete with all other workers of the group.
//
//  Workers of the guide have one thread, and are silent while they work. So only an idle
//  worker is lost when it is silent. A worker with a task is lost when its connection ends,
//  which libzmq notices at once if its process has died, or when the task reaches its time
//  limit. Its task then fails, and another worker gets it, as often as max_attempts of the
//  group allows.
//
//  Workers of the guide expect the liveness of stint_peer.h, and pirate workers also its
//  heartbeat interval.
//
//  A worker gets a random number as the address of the client, and must return it. It
//  cannot answer a task that it does not have, or no longer has.

#ifndef CLIENT_DOOR_WORKER_H
#define CLIENT_DOOR_WORKER_H

#include "client/door/zguide/door_lane.h"
#include "client/door/zguide/door_socket.h"
#include "client/door/zguide/door_speech.h"

#define DOOR_WORKERS_MAX 65536u  //  Most workers behind the door
#define DOOR_GROUPS_MAX 256      //  Most groups with workers behind the door

typedef struct door_workers door_workers_t;

//  Settings and sockets of the workers. Everything is borrowed.

typedef struct {
    const door_settings_t *broker;  //  How to reach the broker
    const char *pirates;            //  Group of the pirate workers
    int64_t heartbeat_ms;           //  Interval of the heartbeats of MDP workers
    uint64_t seed;                  //  Random number
    void *routers [2];              //  The sockets of the door
} door_workers_settings_t;

//  Copies the settings.
door_workers_t *door_workers_new (const door_workers_settings_t *settings);

//  Tells all MDP workers to connect again, returns their tasks to the broker, and sets the
//  pointer to null.
void door_workers_destroy (door_workers_t **self_p);

//  Returns true if the sender of a message on this socket is known as a pirate worker.
bool door_workers_pirate (const door_workers_t *self, int side, stint_bytes_t id);

//  Processes a message of a worker. `now` is a monotonic time in milliseconds.
void door_workers_hear (door_workers_t *self, int64_t now, int side,
                        door_message_t *message, const door_speech_t *speech);

//  Processes the end of a connection, whose descriptor was `fd`.
void door_workers_end (door_workers_t *self, int64_t now, int fd);

//  Takes tasks from the broker, hands them out, and sends heartbeats. Returns when it has
//  to be called again, at the latest.
int64_t door_workers_turn (door_workers_t *self, int64_t now);

//  Fills in the descriptors that are readable when there are tasks. Returns their number,
//  at most DOOR_GROUPS_MAX.
size_t door_workers_items (const door_workers_t *self, zmq_pollitem_t *items);

#endif
