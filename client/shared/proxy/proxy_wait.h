//  proxy_wait: a take, a keep or an end that waits at a worker of the proxy
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_PROXY_WAIT_H
#define CLIENT_PROXY_WAIT_H

#include <sys/queue.h>

#include "client/shared/proxy/proxy.h"

typedef struct proxy_worker proxy_worker_t;

typedef enum {
    PROXY_TAKE,
    PROXY_KEEP,
    PROXY_END
} proxy_kind_t;

struct proxy_wait {
    TAILQ_ENTRY (proxy_wait) link;  //  One of the lists of the worker
    proxy_worker_t *worker;         //  The worker; null: the proxy has no room for one
    proxy_kind_t kind;              //  What the peer asks for
    proxy_fn *done;                 //  The caller's function; null: nobody waits
    void *argument;                 //  Its argument
    int64_t deadline;               //  When to give up without an answer of the broker
    int64_t hold_ms;                //  TAKE, KEEP: how long to hold the tasks
    int64_t until;                  //  TAKE: when to answer without tasks
    uint32_t count;                 //  TAKE: most tasks
    uint64_t pings;                 //  TAKE: answered pings that prove that there is none
    stint_item_t item;              //  KEEP, END: the attempt; END: its result, allocated
    uint64_t request;               //  END: number of its RESULT; 0: not sent
    bool stale;                     //  END: the broker has refused it
    stint_call_t *call;             //  END: query whether it repeats a recorded end
};

typedef TAILQ_HEAD (proxy_waits, proxy_wait) proxy_waits_t;

//  Runs the function of a wait, unless it has run or was forgotten. Without tasks,
//  proxy_wait_tell does the same; for STINT_ERR_NOT_FOUND, `error` may be null.
void proxy_wait_answer (proxy_wait_t *self, const proxy_answer_t *answer);
void proxy_wait_tell (proxy_wait_t *self, stint_status_t status, const char *error);

//  Removes a wait from its list, and frees it.
void proxy_wait_remove (proxy_wait_t *self, proxy_waits_t *list);

#endif
