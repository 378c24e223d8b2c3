//  stint_client_marks: marks on alerts and groups, and the history of the broker
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_marks.h"
#include "client/library/stint_client_self.h"

#include <assert.h>
#include <string.h>

static stint_status_t
s_ask (stint_client_t *self, const char *operation, const stint_mark_t *mark)
{
    assert (mark);
    int64_t deadline = stint_client_request (self, STP_MARK);
    if (mark->from < 0 || mark->until < 0)
        return stint_client_fail (self, STINT_ERR_INVALID, "a mark has a time before 1970");
    if (mark->by && strlen (mark->by) > STINT_GROUP_MAX)
        return stint_client_fail (self, STINT_ERR_INVALID,
                                  "the user of a mark has more than %d bytes",
                                  STINT_GROUP_MAX);
    const stint_entry_t entries [] = {
        {mark->kind != NULL, "kind", mark->kind, 0},
        {mark->alert != NULL, "alert", mark->alert, 0},
        {mark->from > 0, "from", NULL, (uint64_t) mark->from},
        {mark->until > 0, "until", NULL, (uint64_t) mark->until},
    };
    stint_client_text (self, 'o', operation);
    stint_client_name (self, 'g', mark->group && *mark->group ? mark->group : NULL);
    stint_client_text (self, 'n', mark->by);
    stint_client_text (self, 'm', mark->text);
    stint_client_entries (self, entries, sizeof entries / sizeof *entries);
    return stint_client_ask (self, STP_ACCEPTED, deadline);
}

stint_status_t
stint_client_mark_set (stint_client_t *self, const stint_mark_t *mark)
{
    return s_ask (self, "set", mark);
}

stint_status_t
stint_client_mark_remove (stint_client_t *self, const stint_mark_t *mark)
{
    return s_ask (self, "remove", mark);
}

stint_status_t
stint_client_alert_began (stint_client_t *self, const char *alert, const char *group,
                          const char *text)
{
    return s_ask (self, "began",
                  &(stint_mark_t){.alert = alert, .group = group, .text = text});
}

stint_status_t
stint_client_alert_ended (stint_client_t *self, const char *alert, const char *group)
{
    return s_ask (self, "ended", &(stint_mark_t){.alert = alert, .group = group});
}

stint_status_t
stint_client_marks (stint_client_t *self, const char *group, stint_bytes_t *state)
{
    return stint_client_query (self, &(stint_query_t){.what = "marks", .group = group},
                               state);
}

stint_status_t
stint_client_events (stint_client_t *self, const char *group, const char *worker,
                     uint64_t task, uint64_t after, uint32_t limit, stint_bytes_t *state)
{
    const stint_query_t query = {"events",     group,          worker,
                                 .task = task, .after = after, .limit = limit};
    return stint_client_query (self, &query, state);
}
