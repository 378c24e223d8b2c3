//  audit_news: logs dead tasks and lost workers
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/audit_news.h"

#include "broker/core/core.h"

#include "common/os/stint_log.h"

static void
s_tell (const core_t *core, const news_t *news)
{
    if (news->task)
        stint_log (STINT_LOG_WARNING, "task.dead",
                   stint_field_text ("group", core_group_name (core, news->group)),
                   stint_field_number ("id", news->task),
                   stint_field_number ("attempts", news->count),
                   stint_field_text ("worker", news->worker),
                   stint_field_text ("reason", news->reason),
                   news->meta [0] ? stint_field_text ("meta", news->meta)
                                  : stint_field_end ());
    else
        stint_log (STINT_LOG_WARNING, "worker.lost",
                   stint_field_text ("worker", news->worker),
                   stint_field_number ("tasks", news->count));
    if (news->further)
        stint_log (STINT_LOG_WARNING, "log.further",
                   stint_field_number ("events", news->further));
}

void
audit_news (core_t *core)
{
    const news_t *news;
    while ((news = news_next (core)))
        s_tell (core, news);
}
