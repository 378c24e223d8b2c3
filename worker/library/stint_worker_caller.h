//  stint_worker_caller: the state of a worker, shared by the files that use its lock
//  SPDX-License-Identifier: MPL-2.0
//
//  This header is private to stint_worker, stint_worker_keeper and stint_worker_peek.

#ifndef STINT_WORKER_CALLER_H
#define STINT_WORKER_CALLER_H

#include "common/net/stint_pooled.h"
#include "common/proto/stint_portion.h"
#include "worker/library/stint_worker.h"
#include "worker/library/stint_worker_connection.h"

#include <pthread.h>

#define ATTEMPTS_CHUNK 64  //  Attempts allocated at a time

struct stint_attempt {
    stint_worker_t *worker;           //  The worker; null for a spare attempt
    stint_attempt_t *next;            //  Next attempt in the list `live` or `spare`
    stint_attempt_t *previous;        //  Previous attempt in the list `live`
    stint_parcel_t *parcel;           //  Received message with the payload and the group
    const stint_parcel_task_t *task;  //  The task in `parcel`
    bool cancelled;                   //  The broker would refuse the result
    stint_word_t *word;               //  Last progress report; null: none
    stint_portion_t *portion;         //  Units of the attempt; null: not requested yet
};

//  Attempts are allocated in chunks, which exist as long as the worker.

typedef struct stint_chunk {
    struct stint_chunk *next;                   //  The chunk allocated before this one
    stint_attempt_t attempts [ATTEMPTS_CHUNK];  //  Live or spare
} stint_chunk_t;

struct stint_worker {
    char name [STINT_GROUP_MAX + 1];                      //  Name of the worker
    char groups [STINT_GROUPS_MAX][STINT_GROUP_MAX + 1];  //  Groups to serve
    char offers [STINT_NEED_TEXT_MAX + 1];                //  Offers for tasks with needs
    stint_portions_t *portions;  //  Units of the offers; null: not requested yet, or none
    uint32_t capacity;           //  Limit of tasks to hold
    atomic_int stop_fd;          //  Readable after stint_worker_stop
    int poll_fd;                 //  Readable when there is news
    atomic_bool stopped;         //  stint_worker_stop was called
    atomic_int stopping;         //  Calls of stint_worker_stop that still use the worker

    //  The connection to the broker and the keeper thread
    stint_worker_settings_t settings;  //  The texts belong to the worker
    pthread_t keeper;                  //  Polls the connection while the caller works
    atomic_int wake_fd;                //  Event that wakes the keeper
    int news_fd;                       //  Event: the keeper has received news
    pthread_mutex_t lock;  //  Protects the connection and the members up to `told`
    stint_worker_connection_t *connection;  //  Null before the start
    uint64_t visits;  //  Number of times that the caller has used the connection
    bool waiting;     //  The caller waits for tasks and polls the connection
    bool leaving;     //  The keeper must end
    int64_t look_at;  //  When the keeper should check the slot; 0: never
    bool told;        //  The event of news_fd is set

    //  Used only by the caller's thread
    stint_parcel_t *first;     //  Received TASK messages; the first one is in use
    stint_parcel_t *last;      //  The newest received message
    uint64_t serial;           //  Number of received TASK messages
    int64_t looked_at;         //  When news were last fetched
    stint_refs_t lost;         //  Attempts that were lost before they began, sorted
    uint64_t lost_until;       //  Number of the last message that may contain lost attempts
    stint_peeks_t peeks;       //  Requests for the output of running programs
    stint_chunk_t *chunks;     //  All allocated attempts
    stint_attempt_t *spare;    //  Attempts for reuse
    stint_attempt_t *live;     //  Attempts that the caller holds
    stint_attempt_t *running;  //  Attempt whose handler is running
    stint_news_t news;         //  The last news, without messages and lists

    stint_pooled_t pooled;  //  Settings from a pool, which replace those of the caller
    bool invalid;           //  One of these settings is invalid, so the worker never starts
    int64_t begun;          //  Number of attempts that the caller has got
    int64_t measured_at;    //  When the memory was last measured; 0: never

    stint_outbox_slot_t slot;  //  Message of results that is being filled
    int64_t waits_since;       //  When the first result was put into `slot`; 0: none
    bool asked;                //  The keeper was asked to send the results in `slot`
    uint64_t request;          //  Number of the last RESULT message
    size_t header_bytes;       //  Size of the last RESULT header
};

//  ---------------------------------------------------------------------------------
//  The keeper thread

//  Start and end the keeper thread. stint_keeper_start also creates the connection to the
//  broker; stint_keeper_stop leaves it open. A start returns 0 or an errno.
int stint_keeper_start (stint_worker_t *self);
void stint_keeper_stop (stint_worker_t *self);

//  Makes the keeper thread check self->slot for unsent results after a moment.
void stint_keeper_ask (stint_worker_t *self);

//  Set and clear an eventfd. Any thread may call these functions.
void stint_keeper_ring (int descriptor);
void stint_keeper_hush (int descriptor);

#endif
