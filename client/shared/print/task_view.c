//  task_view: prints what stint ls and stint show have in common
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/task_view.h"

#include <inttypes.h>
#include <stdio.h>

#include "client/shared/json/json.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_task_options.h"

bool
task_view_has_payload (stint_bytes_t task)
{
    return !answer_is (task, "state", "done");
}

bool
task_view_ended (stint_bytes_t task)
{
    return answer_is (task, "state", "done") || answer_is (task, "state", "dead")
           || answer_is (task, "state", "cancelled");
}

#define NUMBER(name, bit, unit, ...) {#name, STINT_JSON_##unit (name)},
#define NO_ROW(...)

void
task_view_put_json (FILE *file, stint_bytes_t task, stint_bytes_t error,
                    stint_bytes_t steps)
{
    //  The first element makes json_entries omit the payload size. For tasks that have
    //  a payload, begin at the second element
    static const json_name_t names [] = {{"payload", NULL},
                                         {"pushed", "pushed_ms"},
                                         {"ended", "ended_ms"},
                                         {"until", "until_ms"},
                                         {"prefers_until", "prefers_until_ms"},
                                         {"noted", "noted_ms"},
                                         {"began", "began_ms"},
                                         {"ran", "ran_ms"},
                                         {"usual", "usual_ms"},
                                         {"recorded", "recorded_ms"},
                                         STINT_TASK_OPTIONS (NUMBER, NO_ROW, NO_ROW)  //
                                         {NULL, NULL}};
    stint_json_t json = stint_json_begin (file);
    json_entries (&json, task, names + task_view_has_payload (task));
    if (error.size > 0)
        json_body (&json, "error", error);
    if (steps.size > 0) {
        stint_json_array (&json, "steps");
        for (stint_bytes_t step; answer_next (&steps, &step);)
            json_packed (&json, NULL, step, names);
        stint_json_array_end (&json);
    }
    stint_json_end_line (&json);
}

void
task_view_put_batch (stint_json_t *json, stint_bytes_t batch)
{
    static const json_name_t names [] = {{"max_failures", NULL},
                                         {"opened", "opened_ms"},
                                         {"quiet", "quiet_ms"},
                                         {"paused_at", "paused_at_ms"},
                                         {NULL, NULL}};
    bool limited = answer_number (batch, "max_failures") != TASK_VIEW_UNLIMITED;
    json_entries (json, batch, limited ? names + 1 : names);
}

const json_name_t task_view_schedule_names [] = {
    {"push", NULL}, {"next", "next_ms"}, {"ran", "ran_ms"}, {NULL, NULL}};

char *
task_view_percent (stint_bytes_t task, char *line)
{
    uint64_t thousandths = answer_number (task, "progress");
    if (!answer_has_number (task, "progress"))
        snprintf (line, TEXT_NUMBER_SIZE, "-");
    else if (thousandths % 10)
        snprintf (line, TEXT_NUMBER_SIZE, "%" PRIu64 ".%" PRIu64 " %%", thousandths / 10,
                  thousandths % 10);
    else
        snprintf (line, TEXT_NUMBER_SIZE, "%" PRIu64 " %%", thousandths / 10);
    return line;
}
