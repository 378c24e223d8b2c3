//  subscription: a worker's entry at one of its groups, and its circuit breaker there
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_SUBSCRIPTION_H
#define BROKER_SUBSCRIPTION_H

#include "common/containers/stint_list.h"
#include "common/proto/stint_note.h"
#include "common/proto/stint_stp.h"

//  The slot of a subscription (a worker's link to one of its groups) follows from the slot
//  of the worker's session.

typedef struct {
    stint_node_t node;  //  Link in the list of a group's waiting or held-back workers
    uint32_t group;     //  Slot of the group; 0: unused
    bool held_back;     //  The worker gets no tasks of the group: see breaker.h
} subscription_t;

STINT_LIST_DEFINE (subscriptions, subscription_t, node);

//  The slots of a worker count for its groups in equal parts. Each slot of a worker counts
//  as this many shares, a number that is divisible by any number of groups up to 16.

#define SUBSCRIPTION_SHARES 720720

//  The states of a circuit breaker, in the order in which it passes them.

typedef enum {
    BREAKER_CLOSED,  //  The worker gets tasks as usual
    BREAKER_OPEN,    //  The worker is held back for a time
    BREAKER_READY,   //  The hold is over: the worker gets one task as a trial
    BREAKER_TRIAL    //  The worker has its trial task, and no other until that ends
} breaker_state_t;

//  A circuit breaker. The circuit breaker for a subscription has the same slot as the
//  subscription.

typedef struct {
    uint8_t state;      //  State, a breaker_state_t
    uint8_t opened;     //  Times the breaker opened since the worker last did well
    uint16_t failing;   //  Failure rate of the worker, in parts of BREAKER_ALL
    int64_t until;      //  End of the hold while the breaker is open
    uint64_t trial;     //  Fence of the last trial
    uint64_t finished;  //  Tasks that had succeeded in the group when this worker last did
} breaker_t;

//  An event of a breaker that opened or closed, for the broker's log.

#define BREAKER_NEWS_MAX 32  //  Most events kept for the log; further ones are dropped

typedef struct {
    char worker [STINT_GROUP_MAX + 1];  //  Name of the worker
    uint32_t session;                   //  Session of the worker at that moment
    uint32_t group;                     //  Slot of the group
    int64_t hold_ms;                    //  How long the worker is held back; 0: no longer
    const char *why;                    //  Reason, as a text for people
} breaker_news_t;

typedef struct {
    breaker_t *pool;                         //  All breakers, by slot
    int64_t swept_at;                        //  Last sweep over breakers whose time is over
    uint32_t news_count;                     //  Number of events in `news`
    breaker_news_t news [BREAKER_NEWS_MAX];  //  Breakers that opened or closed, oldest
                                             //  first
} breakers_t;

//  Why a worker can run no task at present, as it says.

typedef struct {
    int64_t at;                      //  Since when; 0: it can run tasks
    char text [STINT_NOTE_MAX + 1];  //  The reason
} unable_t;

#endif
