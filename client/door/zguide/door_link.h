//  door_link: the tasks of one group that the door has taken from the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker gives the door as many tasks as workers of the group are behind it. If the
//  tasks are short, it gives some more, so that a worker need not wait for the way to the
//  broker and back. Tasks that wait here although they were expected to be short return to
//  the broker, where other workers may get them.

#ifndef CLIENT_DOOR_LINK_H
#define CLIENT_DOOR_LINK_H

#include "client/door/zguide/door_lane.h"
#include "common/containers/stint_list.h"
#include "common/proto/stint_stp.h"
#include "worker/library/stint_worker.h"

typedef struct {
    char group [STINT_GROUP_MAX + 1];  //  Name of the group
    stint_worker_t *worker;            //  Worker of the broker; null: there is none yet
    int fd;                            //  Readable when `worker` has news
    stint_list_t idle;                 //  Workers behind the door without a task
    uint32_t count;                    //  All workers behind the door
    uint32_t busy;                     //  Number of workers with a task
    stint_attempt_t **attempts;        //  Tasks that no worker has got yet, oldest first
    uint32_t attempt_count;            //  Number of these tasks
    uint32_t spare;                    //  Tasks that the door may have beyond its workers
    uint32_t spent;     //  Workers that still work for tasks that were cancelled
    int64_t mean_us;    //  Mean time that a task takes; 0: unknown
    int64_t handed_at;  //  When a worker got the last task
    bool denied;        //  The log says that the key may not serve the group
} door_link_t;

//  Sets the number of workers behind the door, and connects if necessary.
void door_link_resize (door_link_t *self, const door_settings_t *settings, uint32_t count);

//  Notes how long a worker has needed for a task.
void door_link_learn (door_link_t *self, int64_t took_ms);

//  Returns the next task, or null. The caller must end the attempt.
stint_attempt_t *door_link_next (door_link_t *self);

//  Returns an attempt that no worker has seen. It will be the next one again.
void door_link_put_back (door_link_t *self, stint_attempt_t *attempt);

//  Takes new tasks from the broker, and returns tasks for which there is no worker. Returns
//  true if the workers have to leave, because the broker drains the door.
bool door_link_turn (door_link_t *self, int64_t now);

//  Returns all tasks to the broker and disconnects, which takes up to five seconds if the
//  broker does not answer.
void door_link_close (door_link_t *self);

#endif
