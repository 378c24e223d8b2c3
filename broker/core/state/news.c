//  news: dead tasks and lost workers, for the broker's log
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/news.h"

#include "broker/core/state/task_meta.h"
#include "common/proto/stint_meta.h"

//  Returns an empty entry for a new event, or null when the list of events is full.

static news_t *
s_add (core_t *self)
{
    newsroom_t *room = &self->news;
    if (room->first == room->count)
        room->first = room->count = 0;
    if (room->count == NEWS_MAX) {
        room->list [NEWS_MAX - 1].further++;
        return NULL;
    }
    news_t *news = &room->list [room->count++];
    *news = (news_t){.task = 0};
    return news;
}

void
news_dead (core_t *self, const task_t *task, const record_failed_t *record)
{
    news_t *news = s_add (self);
    if (!news)
        return;
    news->task = task->id;
    news->group = task->group;
    news->count = record->attempts;
    memcpy (news->worker, record->worker.data, record->worker.size);
    stint_reason_line (record->error, news->reason);
    //  Read the disk for one task at most, so that many failures do not stall the broker
    if (task_meta_is_near (self, task) || self->news.count == 1)
        stint_meta_tell (task_meta (self, task), news->meta, sizeof news->meta);
}

bool
news_lost (core_t *self, uint32_t session)
{
    const session_t *lost = row_session (self, session);
    uint32_t entry = lost->worker ? roster_find (&self->roster, lost->worker) : 0;
    if (!entry || self->roster.workers.pool [entry].session != session || lost->gone)
        return false;
    self->totals.lost_workers++;
    news_t *news = s_add (self);
    if (!news)
        return true;
    news->count = lost->held.count;
    memcpy (news->worker, lost->name, sizeof news->worker);
    return true;
}

const news_t *
news_next (core_t *self)
{
    newsroom_t *room = &self->news;
    return room->first < room->count ? &room->list [room->first++] : NULL;
}
