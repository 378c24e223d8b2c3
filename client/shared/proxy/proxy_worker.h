//  proxy_worker: the worker of a proxy for one group
//  SPDX-License-Identifier: MPL-2.0
//
//  A new worker first asks the broker for the tasks that its identity holds, and adopts
//  them. Its capacity is always the number of held tasks plus the tasks that open takes ask
//  for, so the broker sends a task only when a peer waits for it.
//
//  A take learns that there is no task from two pings in a row: the broker has then had a
//  whole turn to send one. A ping is an empty RESULT, because its answer also follows the
//  tasks that wait for the disk.

#ifndef CLIENT_PROXY_WORKER_H
#define CLIENT_PROXY_WORKER_H

#include "client/library/stint_client_connection.h"
#include "client/shared/proxy/proxy_held.h"
#include "client/shared/proxy/proxy_wait.h"

struct proxy_worker {
    char group [STINT_GROUP_MAX + 1];  //  Name of the group
    char name [STINT_GROUP_MAX + 1];   //  Name of the worker
    uint64_t identity;                 //  Number of the worker
    bool at_once;                      //  See proxy_settings_t
    stint_client_t *client;            //  Client of the proxy; borrowed
    stint_dealer_t dealer;             //  The connection
    stint_watch_t watch;               //  Its descriptors
    proxy_held_t *held;                //  Attempts that peers have
    proxy_waits_t asks;                //  Keeps and ends that were not looked at yet
    proxy_waits_t takes;               //  Takes that wait for tasks, oldest first
    proxy_waits_t ends;                //  Ends that are not durable yet, oldest first
    proxy_waits_t checks;              //  Ends of attempts that the worker does not hold
    uint32_t end_count;                //  Number of `ends`
    stint_packet_t *spare;       //  Messages with tasks that no peer has yet, oldest first
    stint_packet_t *last_spare;  //  The newest of these messages
    int64_t spare_until;         //  When their tasks return to the broker
    uint64_t bytes;              //  Size of the held tasks at the last READY
    stint_writer_t out;          //  The message that is being written
    stint_writer_t returns;      //  Elements of the next RETURN
    uint32_t return_count;       //  Number of these elements
    uint64_t requests;           //  Number of the last request
    uint64_t greeting;           //  Dealer's `greeting` at the last turn
    uint64_t query;              //  Request that asks for tasks to adopt; 0: none
    uint64_t after;              //  Tasks up to this number were adopted
    uint64_t ready;              //  Request of the last READY; 0: none is valid
    uint64_t ping;               //  Request of the unanswered ping; 0: none
    uint64_t pings;              //  Answered pings
    uint32_t capacity;           //  Capacity that the broker knows
    int64_t hold_ms;             //  How long adopted tasks are held
    int64_t noted_at;            //  When progress was last sent
    int64_t used_at;             //  When the worker last had something to do
    int64_t due;                 //  Time of the next turn; 0: at once
    bool adopted;                //  The worker knows all tasks that it holds
    bool noted;                  //  A held attempt has unsent progress
    bool pinging;                //  A take waits for pings
    bool draining;               //  The broker has told the worker to drain
    bool leaving;                //  See proxy_leave
    bool over;                   //  The worker is refused or idle, and has no waits
};

//  Creates a worker that connects in its first turn. `pattern` has the members up to
//  `client`. Returns null if the process has no free descriptor.
proxy_worker_t *proxy_worker_new (const proxy_worker_t *pattern, const char *broker,
                                  const char *key_file);

//  Frees a worker with its waits, and sets the pointer to null.
void proxy_worker_destroy (proxy_worker_t **self_p);

//  Does all that is due, and sets `due` and `over`.
void proxy_worker_turn (proxy_worker_t *self);

//  Returns true if the worker has neither attempts nor waits.
bool proxy_worker_is_idle (const proxy_worker_t *self);

//  Ends all held attempts so that their tasks are ready at their deadlines.
void proxy_worker_leave (proxy_worker_t *self);

//  Lets the next RETURN give an attempt back.
void proxy_worker_return (proxy_worker_t *self, uint64_t id, uint64_t fence);

#define PROXY_NOTE_MS 1000  //  Least time between two reports of progress

#endif
