//  group_wait: waits until a group has no unfinished task
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/group_wait.h"

#include <inttypes.h>
#include <poll.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/map_group.h"
#include "client/shared/print/answer.h"
#include "common/os/stint_clock.h"

#define LOOK_MS 200    //  Interval of the queries
#define STALL_MS 2000  //  After this time, explain why no task starts

static int
s_end (const command_call_t *call, const char *name, stint_bytes_t group, uint64_t open)
{
    char hint [STINT_GROUP_MAX + 48];
    uint64_t dead = answer_number (group, FIELD_DEAD);
    if (open > 0) {
        snprintf (hint, sizeof hint, "details: stint explain %s", name);
        return command_fail (COMMAND_TIMEOUT, hint,
                             "group \"%s\" still has %" PRIu64 " unfinished task%s", name,
                             open, open == 1 ? "" : "s");
    }
    if (call->json)
        printf ("{\"dead\":%" PRIu64 "}\n", dead);
    if (dead == 0)
        return COMMAND_OK;
    snprintf (hint, sizeof hint, "list them: stint ls --state dead %s", name);
    return command_fail (COMMAND_FAILED, hint, "group \"%s\" has %" PRIu64 " dead task%s",
                         name, dead, dead == 1 ? "" : "s");
}

//  Returns true if it has told the user that the group is paused or has no worker.

static bool
s_say_idle (const command_call_t *call, const char *name)
{
    map_group_t group = {.workers = 0};
    return map_group_ask (call->client, name, &group) == STINT_OK
           && map_group_say_idle (call, name, &group, NULL);
}

int
group_wait (command_call_t *call, const char *name)
{
    const stint_query_t query = {.what = "groups", .group = name};
    int64_t until = command_deadline (call, true), away = 0;
    int64_t tell_at = stint_clock_ms () + STALL_MS;
    for (;; poll (NULL, 0, LOOK_MS)) {
        stint_bytes_t map, group = {NULL, 0};
        stint_status_t status = stint_client_query (call->client, &query, &map);
        int64_t now = stint_clock_ms ();
        if (status != STINT_OK && now < until && command_patient (call, status, &away))
            continue;
        if (status != STINT_OK)
            return command_queried (call, &query, status);
        away = 0;
        stint_bytes_t groups = answer_elements (map, FIELD_GROUPS);
        answer_next (&groups, &group);
        uint64_t ready = answer_number (group, FIELD_READY);
        uint64_t open = ready + answer_number (group, FIELD_RUNNING)
                        + answer_number (group, FIELD_DELAYED)
                        + answer_number (group, FIELD_BLOCKED);
        if (open == 0 || now >= until)
            return s_end (call, name, group, open);
        if (ready > 0 && now >= tell_at)
            tell_at = s_say_idle (call, name) ? INT64_MAX : now + STALL_MS;
    }
}
