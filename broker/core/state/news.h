//  news: dead tasks and lost workers, for the broker's log
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_NEWS_H
#define BROKER_NEWS_H

#include "broker/core/journal/record.h"
#include "broker/core/state/state_limits.h"
#include "broker/core/state/task.h"
#include "common/proto/stint_reason.h"

#define NEWS_MAX 16    //  Most events kept for the log; further ones are counted
#define NEWS_META 600  //  Most bytes of metadata; a longer one loses its end

typedef struct {
    uint64_t task;   //  Dead task; 0: a worker was lost
    uint32_t group;  //  Slot of the group
    uint64_t count;  //  Attempts of the task, or tasks that the worker held
    char worker [STINT_GROUP_MAX
                 + 1];  //  Name of the lost worker, or of the last one with the task
    char reason [STINT_REASON_MAX + 1];  //  Line of the failure that tells the reason
    char meta [NEWS_META];  //  Metadata of the task, as stint_meta_tell writes it
    uint64_t further;       //  Later events for which there was no room
} news_t;

typedef struct {
    news_t list [NEWS_MAX];  //  Events, the oldest first
    uint32_t count;          //  Number of events
    uint32_t first;          //  Index of the first event that was not read
} newsroom_t;

//  news_dead notes that a record makes a task dead. news_lost notes that a worker
//  is silent or disconnected; it returns false for the sessions of clients, and for
//  sessions that the worker has replaced by a newer one.
void news_dead (core_t *self, const task_t *task, const record_failed_t *record);
bool news_lost (core_t *self, uint32_t session);

//  Returns the oldest event and removes it; null when there is no event. The event is valid
//  until the next call of the core.
const news_t *news_next (core_t *self);

#endif
