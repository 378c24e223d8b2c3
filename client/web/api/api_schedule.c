//  api_schedule: sets, shows, pauses and removes schedules
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_zone.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/task_view.h"
#include "client/web/api/api_reply.h"

static void
s_set (api_visit_t *self)
{
    const char *const *texts = self->wish.texts;
    stint_client_t *client = api_client (self);
    char zone [STINT_ZONE_OFFSET_SIZE];
    stint_schedule_t schedule = {self->wish.name,
                                 texts [API_GROUP],
                                 texts [API_LINE],
                                 stint_client_zone_normalize (texts [API_ZONE], zone),
                                 texts [API_MISSED],
                                 *self->caller->token ? NULL : self->user,
                                 stint_writer_bytes (&self->body)};
    int64_t deadline;
    if (!schedule.group || !schedule.line)
        api_fail (self, MHD_HTTP_BAD_REQUEST,
                  "a schedule needs the parameters group and line",
                  "as in ?group=reports&line=0+7+*+*+mon-fri");
    else if (self->wish.line.terms.delay > 0)
        api_fail (self, MHD_HTTP_BAD_REQUEST, "the task of a schedule has no delay", NULL);
    else if (!api_set_terms (self, &self->wish.line)
             || stint_client_write_schedule (client, &schedule, STINT_NEXT_OPEN, &deadline)
                    != STINT_OK)
        api_fail (self, MHD_HTTP_BAD_REQUEST, stint_client_error (client), NULL);
    else
        api_ask (self, api_deadline (), api_reply_accepted, NULL);
}

//  The last word of the path is the operation in the protocol.

static void
s_change (api_visit_t *self)
{
    stint_client_t *client = api_client (self);
    stint_client_request (client, STP_SCHEDULE);
    stint_client_text (client, 'o', strrchr (self->wish.route->path, '/') + 1);
    stint_client_name (client, 'n', self->wish.name);
    api_ask (self, api_deadline (), api_reply_accepted, NULL);
}

static void
s_on_schedule (api_visit_t *self, stint_message_t *answer)
{
    api_text_t text;
    stint_bytes_t schedule = answer_first (answer->fields, FIELD_SCHEDULES);
    if (schedule.size == 0) {
        api_fail (self, MHD_HTTP_NOT_FOUND, "there is no schedule with this name", NULL);
        return;
    }
    stint_json_t json = {.file = api_text_open (&text)};
    json_packed (&json, NULL, schedule, task_view_schedule_names);
    putc ('\n', text.file);
    api_reply (self, MHD_HTTP_OK, api_response (&text, API_JSON));
}

static void
s_show (api_visit_t *self)
{
    api_query (self, (stint_query_t){.what = "schedules", .name = self->wish.name},
               s_on_schedule, NULL);
}

#define DURABLE                                                                            \
    {                                                                                      \
        {                                                                                  \
            204, NULL, "the change is durable"                                             \
        }                                                                                  \
    }

const api_route_t api_schedule_routes [] = {
    {"POST", "schedule/{schedule}",
     API_HAS (GROUP) | API_HAS (LINE) | API_HAS (ZONE) | API_HAS (MISSED)
         | API_HAS (OPTIONS),
     API_BYTES, "creates or changes a schedule, with the body as the payload of its tasks",
     DURABLE, s_set, true},
    {"GET",
     "schedule/{schedule}",
     0,
     NULL,
     "describes a schedule",
     {{200, API_JSON, "the schedule"}},
     s_show,
     false},
    {"POST", "schedule/{schedule}/pause", 0, NULL, "pauses a schedule", DURABLE, s_change,
     true},
    {"POST", "schedule/{schedule}/resume", 0, NULL, "resumes a schedule", DURABLE, s_change,
     true},
    {"POST", "schedule/{schedule}/remove", 0, NULL, "removes a schedule", DURABLE, s_change,
     true},
    {.method = NULL},
};
