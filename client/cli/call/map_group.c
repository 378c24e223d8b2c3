//  map_group: asks for the state of a map's group
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/map_group.h"

#include <inttypes.h>
#include <string.h>

#include "client/cli/call/app_worker.h"
#include "client/cli/call/command_call.h"
#include "client/library/stint_client_tasks.h"
#include "client/shared/alerts/alert_gate.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/code_error.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_cause.h"
#include "common/text/stint_text.h"

stint_status_t
map_group_ask (stint_client_t *client, const char *name, map_group_t *group)
{
    stint_query_t query = {.what = "groups", .group = name};
    stint_bytes_t map;
    group->max_tasks = 0;
    stint_status_t status = stint_client_query (client, &query, &map);
    if (status != STINT_OK)
        return status;

    stint_bytes_t row = answer_find (map, FIELD_GROUPS, FIELD_GROUP, name);
    if (row.size == 0)
        return STINT_OK;
    group->running = answer_number (row, FIELD_RUNNING);
    group->workers = answer_number (row, FIELD_WORKERS);
    group->slots = answer_number (row, FIELD_SLOTS);
    group->max_tasks = answer_number (row, FIELD_MAX_TASKS);
    group->paused = answer_number (row, FIELD_PAUSED) > 0;
    group->keep_ms = answer_number (row, FIELD_KEEP_RESULTS);
    return STINT_OK;
}

//  Copies why the connected workers of a group take no tasks: they pause, or drain. Returns
//  false if no worker is connected, or if the broker does not tell.

static bool
s_find_reason (stint_bytes_t map, char *reason, size_t size)
{
    char text [1040];
    stint_bytes_t gate = answer_find (map, FIELD_GATES, FIELD_GATE, "no_worker");
    if (gate.size > 0 && answer_number (gate, FIELD_CONNECTED) == 0)
        return false;
    stint_bytes_t gates = answer_elements (map, FIELD_GATES);
    if (gate.size == 0 && !answer_next (&gates, &gate))  //  The gate of a pool, or of needs
        return false;
    answer_text (gate, FIELD_TEXT, text, sizeof text);
    text_first_line (stint_bytes_of (text), size - 1, reason, size);
    return true;
}

//  Prints why a group has no worker that takes tasks. Returns false if it has one by now:
//  a worker that pauses takes a task from time to time, as a test.

static bool
s_say_unserved (const command_call_t *call, const char *name, const char *program)
{
    char reason [400];
    stint_query_t query = {.what = "explain", .group = name};
    stint_bytes_t map;
    bool answered = stint_client_query (call->client, &query, &map) == STINT_OK;
    if (answered && answer_find (map, FIELD_GATES, FIELD_GATE, "full").size > 0)
        return false;
    if (answered && s_find_reason (map, reason, sizeof reason)) {
        command_notice (call,
                        "group \"%s\" waits: %s\n"
                        "       workers: stint worker list",
                        name, reason);
        return true;
    }
    char worker [ALERT_TEXT_SIZE];
    if (!program && app_worker_is_needed (call->client, name, 0))
        alert_gate_app_worker ("", worker);
    else
        snprintf (worker, sizeof worker, "stint-worker %s --exec %s", name,
                  program ? program : "...");
    command_notice (call, "group \"%s\" waits: %s\n       start one: %s", name,
                    stint_cause_words (STINT_CAUSE_NO_WORKER), worker);
    return true;
}

bool
map_group_say_idle (const command_call_t *call, const char *name, const map_group_t *group,
                    const char *program)
{
    if (group->paused)
        command_notice (call,
                        "group \"%s\" %s\n"
                        "       details: stint status      resume: stint group resume %s",
                        name, stint_cause_words (STINT_CAUSE_PAUSED), name);
    return group->paused || (group->workers == 0 && s_say_unserved (call, name, program));
}

bool
map_group_say_function (const command_call_t *call, const char *name, uint64_t task)
{
    char text [512];
    char line [512];
    stint_query_t query = {.what = "explain", .task = task, .group = task ? NULL : name};
    stint_writer_t copy;
    stint_bytes_t map;
    if (code_error_explain (call->client, &query, &copy, &map) != STINT_OK)
        return false;
    stint_bytes_t gate = answer_find (map, FIELD_GATES, FIELD_GATE, "function");
    answer_text (gate, FIELD_TEXT, text, sizeof text);
    stint_writer_clear (&copy);
    if (!*text)
        return false;
    text_first_line (stint_bytes_of (text), sizeof line - 1, line, sizeof line);
    command_notice (call, "%s", line);
    return true;
}

bool
map_group_say_unread (const command_call_t *call, stint_bytes_t task)
{
    static const char mark [] = "exit 75: stint-data: ";
    const size_t size = sizeof mark - 1;
    char line [1024];
    stint_result_t last;
    uint64_t id = answer_number (task, FIELD_TASK);
    if (answer_number (task, FIELD_RESULT) <= size || answer_is (task, FIELD_STATE, "done")
        || stint_client_read (call->client, id, false, &last) != STINT_OK
        || last.result.size <= size || memcmp (last.result.data, mark, size) != 0)
        return false;
    text_first_line (stint_text_skip (last.result, size), sizeof line - 1, line,
                     sizeof line);
    command_notice (call, "task %" PRIu64 " is repeated until it can read its input: %s",
                    id, line);
    return true;
}

size_t
map_group_window (const map_group_t *group, int64_t wanted)
{
    uint64_t half = group->max_tasks > 1 ? group->max_tasks / 2 : 1;
    return (size_t) (group->max_tasks > 0 && half < (uint64_t) wanted ? half
                                                                      : (uint64_t) wanted);
}
