//  stint_worker_link: the connection of a worker to its broker
//  SPDX-License-Identifier: MPL-2.0
//
//  Private to stint_worker. The line is the worker's connection to the broker, and owns the
//  DEALER socket. The line sends READY and heartbeats, detects a silent broker (Paranoid
//  Pirate), reconnects with back-off, claims the tasks that the worker holds, and sends
//  results until they are acknowledged. The line has no thread of its own: the thread that
//  holds the worker's lock uses it (see stint_worker_keeper.c). The caller's thread holds
//  the lock whenever it is not running a task, so that receiving a task and sending its
//  result need no other thread. libzmq allows a socket to move between threads if there is
//  a full memory fence, which the lock provides.

#ifndef STINT_WORKER_LINK_H
#define STINT_WORKER_LINK_H

#include "common/net/stint_monitor.h"
#include "worker/library/stint_worker_parcel.h"
#include "worker/library/stint_worker_peek.h"
#include "worker/library/stint_worker_word.h"

#define STINT_LINK_CONNECT_MS 10000  //  Longest wait for a connection
#define STINT_LINK_LINGER_MS 1000    //  Time for sending the last messages
#define STINT_LINK_FINISH_MS 5000    //  Longest wait for acknowledgements at the end

//  Settings of the line, which must exist as long as the line.

typedef struct {
    const char *endpoint;                  //  Endpoint of the broker, or a list of them
    const char *key_file;                  //  Key file of the worker; null: none
    char (*groups) [STINT_GROUP_MAX + 1];  //  Groups to serve
    uint32_t group_count;                  //  Number of groups, 1 to 16
    const char *offers;                    //  Offers of the worker; may be empty
    int64_t idle_ms;  //  Time without need after which to leave; 0: never
    uint64_t worker;  //  Random number of the worker; not 0
    uint64_t secret;  //  Random number that no other process knows
    int watch_fd;     //  An epoll descriptor that watches the sockets
} stint_link_settings_t;

//  News for the caller, who removes the messages and lists from it.

typedef struct {
    stint_parcel_t *first;  //  Received TASK messages, oldest first
    stint_parcel_t *last;   //  The newest received message
    stint_refs_t lost;      //  Attempts that the broker has taken away
    stint_peeks_t peeks;    //  Requests for the output of running programs
    uint64_t stale;         //  Number of refused results so far
    uint64_t wanted;        //  Slots that the tasks of the worker's groups need
    uint64_t slots;         //  Slots of all workers that serve the same groups
    bool connected;         //  The broker answers
    const char *broker;     //  Endpoint of the broker that answered last, or the list
    bool draining;          //  The broker has told the worker to drain
    bool denied;            //  The broker has never let the worker serve its groups
    char cause [STINT_CAUSE_MAX];  //  Why the broker does not answer
    char hint [STINT_HINT_MAX];    //  Remedy for `cause`
    bool fresh;                    //  News has arrived; the caller resets this
} stint_news_t;

typedef struct stint_line stint_line_t;

//  Creates a line and begins to connect. `name` is the name of the worker in lists, and
//  `capacity` the number of tasks to hold. Borrows the settings.
stint_line_t *stint_line_new (const stint_link_settings_t *settings, const char *name,
                              uint32_t capacity);

//  Sends BYE and the last messages, closes the line, and sets the caller's pointer to
//  null.
void stint_line_destroy (stint_line_t **self_p);

//  Processes received messages and everything that is due, without waiting. Checks the
//  monitor if `monitor` is true, which is necessary when its descriptor is readable. After
//  stint_line_turn, the descriptors become readable when something arrives. Do not send
//  anything between stint_line_turn and a wait for the descriptors, because sending can
//  reset them.
void stint_line_turn (stint_line_t *self, bool monitor);

//  Returns when the next turn is due, on the clock of stint_clock_ms.
int64_t stint_line_due (const stint_line_t *self);

//  Return the descriptors that become readable when something arrives, or -1 while the line
//  has no socket.
int stint_line_dealer_fd (const stint_line_t *self);
int stint_line_monitor_fd (const stint_line_t *self);

//  Returns the news for the caller.
stint_news_t *stint_line_news (stint_line_t *self);

//  Sends results. Takes ownership of the outbox, and seals it if necessary.
void stint_line_results (stint_line_t *self, stint_outbox_t *outbox);

//  Creates a frame for a result in the memory that the worker shares with the broker.
//  Returns false, without a frame, if the result must be sent in another way.
bool stint_line_fill (stint_line_t *self, zmq_msg_t *frame, stint_bytes_t result);

//  Returns tasks to the broker.
void stint_line_return (stint_line_t *self, const stint_refs_t *refs);

//  Sends a packed map as `f` of a PROGRESS without elements, if the broker knows the
//  worker.
void stint_line_usage (stint_line_t *self, stint_bytes_t fields);

//  Sends output of a program to the broker. `number` is the number of the attempt.
void stint_line_written (stint_line_t *self, const stint_peek_t *peek, uint32_t number,
                         uint64_t from, stint_bytes_t bytes);

//  Returns the list of progress reports, to which new reports can be added.
stint_words_t *stint_line_words (stint_line_t *self);

//  Records that there is a new progress report, which a later stint_line_turn sends.
//  Returns true if the next turn is due earlier because of the report.
bool stint_line_has_word (stint_line_t *self);

void stint_line_set_name (stint_line_t *self, const char *name);
void stint_line_set_capacity (stint_line_t *self, uint32_t capacity);

//  Tells the broker why the worker can run no task; "": it can. Copies the text, which has
//  at most STINT_NOTE_MAX bytes.
void stint_line_set_unable (stint_line_t *self, const char *why);

//  Stops receiving tasks. stint_line_finished returns true when all results were
//  acknowledged, or after STINT_LINK_FINISH_MS.
void stint_line_finish (stint_line_t *self);
bool stint_line_finished (const stint_line_t *self);

#endif
