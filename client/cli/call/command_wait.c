//  command_wait: waits for tasks, for room, for a lost broker, and for Ctrl-C
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/command_call.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <string.h>

#include "client/cli/call/map_group.h"
#include "client/library/stint_client_compat.h"
#include "client/library/stint_client_step.h"
#include "client/shared/alerts/alert_gate.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/os/stint_clock.h"
#include "common/proto/stint_need.h"
#include "common/proto/stint_stp.h"

#define PATIENCE_MS 60000  //  Shortest time that a command waits for a lost broker
#define AWAY_MS 200        //  Interval between two attempts to reach the broker
#define CHUNK_MS 1000      //  Longest call of the library: Ctrl-C is noticed after it
#define STALL_MS 2000      //  After this time, explain why a task has not started
#define BUSY_MS 30000      //  Time until the next such query if one had no answer
#define PACE 1000          //  Bytes that at least a millisecond of the default time moves
#define PAUSE_FIRST_MS 50  //  Pause before the second try; doubles each time
#define PAUSE_LAST_MS 1000

bool
command_patient (const command_call_t *call, stint_status_t status, int64_t *away)
{
    if ((status != STINT_ERR_TIMEOUT && status != STINT_ERR_UNREACHABLE)
        || command_local_ended (call))
        return false;

    int64_t now = stint_clock_ms ();
    if (*away == 0) {
        *away = now;
        const char *text = stint_client_error (call->client);
        command_notice (call, "%s; waiting for it to come back",
                        *text ? text : stint_strerror (status));
    }
    int64_t patience =
        command_timeout (call) > PATIENCE_MS ? command_timeout (call) : PATIENCE_MS;
    if (now - *away > patience)
        return false;

    poll (NULL, 0, AWAY_MS);
    return true;
}

int64_t
command_deadline (const command_call_t *call, bool forever)
{
    return forever && call->timeout_ms == 0 ? INT64_MAX
                                            : stint_clock_ms () + command_timeout (call);
}

//  Tells the user for which message a task waits. Returns false if there is none.

static bool
s_say_message (command_call_t *call, uint64_t id)
{
    char text [ALERT_TEXT_SIZE];
    char line [ALERT_TEXT_SIZE];
    stint_bytes_t map;
    stint_query_t query = {.what = "explain", .task = id};
    if (stint_client_query (call->client, &query, &map) != STINT_OK)
        return false;
    stint_bytes_t gate = answer_find (map, FIELD_GATES, FIELD_GATE, "message");
    if (!*answer_text (gate, FIELD_TEXT, text, sizeof text))
        return false;
    text_first_line (stint_bytes_of (text), sizeof text, line, sizeof line);
    command_notice (call, "task %" PRIu64 ": %s\n       send it: %s", id, line,
                    alert_gate_advice (gate, "", text));
    return true;
}

//  Tells the user if a task waits for a message or a function, or is ready and its group
//  has no workers. Returns the time of the next check, or 0 if no further check is
//  necessary.

static int64_t
s_look_at_wait (command_call_t *call, uint64_t id)
{
    char name [STINT_GROUP_MAX + 1];
    stint_bytes_t task;
    map_group_t group = {.workers = 0};
    stint_query_t query = {.what = "task", .task = id};
    int64_t again = stint_clock_ms () + STALL_MS;
    //  The answer may be queued behind a large result on a slow line. A result that arrives
    //  during a query is discarded and transferred again, so the next query comes late.
    if (stint_client_query (call->client, &query, &task) != STINT_OK)
        return stint_clock_ms () + BUSY_MS;
    char state [16];
    char needs [STINT_NEED_TEXT_MAX + 1];
    bool lists =
        strstr (answer_text (task, FIELD_NEEDS, needs, sizeof needs), STINT_NEED_PIECES);
    answer_text (task, FIELD_STATE, state, sizeof state);
    answer_text (task, FIELD_GROUP, name, sizeof name);
    bool message = answer_is (task, FIELD_WAITS, "message");
    bool tried = answer_count (task, FIELD_PAST) > 0;
    //  A task that lists files is deferred for as long as their server fails
    if (lists && tried && map_group_say_unread (call, task))
        return 0;
    if ((tried || strcmp (state, "blocked") == 0)
        && map_group_say_function (call, name, tried ? id : 0))
        return 0;
    if (strcmp (state, "running") == 0)
        return lists ? again : 0;
    if (message)
        return s_say_message (call, id) ? 0 : again;
    if (strcmp (state, "ready") != 0
        || map_group_ask (call->client, name, &group) != STINT_OK)
        return again;
    return map_group_say_idle (call, name, &group, NULL) ? 0 : again;
}

command_awaited_t
command_awaited (const char *word, uint64_t id)
{
    const char *slash = strchr (word, '/');
    command_awaited_t task = {.id = id, .key = slash ? slash + 1 : NULL};
    snprintf (task.group, sizeof task.group, "%.*s", (int) strcspn (word, "/"), word);
    return task;
}

//  Sets the number of a task that is named by its key to that of the key's present task.

static void
s_refresh (command_call_t *call, command_awaited_t *task)
{
    uint64_t id;
    if (task->key
        && stint_client_find_task (call->client, task->group, task->key, &id) == STINT_OK)
        task->id = id;
}

static int
s_wait (command_call_t *call, command_awaited_t *task, int64_t until,
        stint_result_t *result)
{
    int64_t away = 0;
    int64_t look_at = stint_clock_ms () + STALL_MS;

    //  The broker is silent while a task runs, so first check that there is a broker
    int64_t took_us;
    stint_client_set_timeout (call->client, command_timeout (call));
    stint_status_t status = stint_client_ping (call->client, &took_us);
    if (status != STINT_OK)
        return command_code (call, status);

    while (!command_interrupted ()) {
        int64_t left = until == INT64_MAX ? CHUNK_MS : until - stint_clock_ms ();
        left = left < 0 ? 0 : left;
        stint_client_set_timeout (call->client, left < CHUNK_MS ? (int) left : CHUNK_MS);
        status = task->key ? stint_compat_wait_key (call->client, task->group, task->key,
                                                    &task->id, result)
                           : stint_client_wait (call->client, task->id, result);
        if (status == STINT_OK)
            return COMMAND_OK;
        if (status == STINT_ERR_NOT_FOUND)
            return command_fail_no_task (call, task->id);
        if (status == STINT_ERR_PENDING)
            away = 0;
        else if (!command_patient (call, status, &away))
            return command_code (call, status);
        if (until != INT64_MAX && stint_clock_ms () >= until)
            return COMMAND_OPEN;
        if (away == 0 && look_at > 0 && stint_clock_ms () >= look_at) {
            s_refresh (call, task);
            look_at = s_look_at_wait (call, task->id);
        }
    }
    return COMMAND_INTERRUPTED;
}

int
command_wait_quietly (command_call_t *call, uint64_t id, int64_t until,
                      stint_result_t *result)
{
    return s_wait (call, &(command_awaited_t){.id = id}, until, result);
}

int
command_wait_for (command_call_t *call, command_awaited_t *task, int64_t until,
                  stint_result_t *result)
{
    int code = s_wait (call, task, until, result);
    if (code == COMMAND_OPEN || code == COMMAND_INTERRUPTED) {
        stint_client_set_timeout (call->client, CHUNK_MS);
        s_refresh (call, task);
    }
    if (code == COMMAND_INTERRUPTED)
        command_notice (call, "stopped; task %" PRIu64 " continues at the broker",
                        task->id);
    return code;
}

void
command_hold_interrupt (void)
{
    sigset_t signals;
    sigemptyset (&signals);
    sigaddset (&signals, SIGINT);
    sigprocmask (SIG_BLOCK, &signals, NULL);
}

bool
command_interrupted (void)
{
    sigset_t signals;
    return sigpending (&signals) == 0 && sigismember (&signals, SIGINT) == 1;
}

//  Returns true if there may be room later, without the help of a person.

static bool
s_may_wait (const command_call_t *call, stint_status_t status)
{
    stint_error_cause_t cause = stint_client_cause (call->client);
    return status == STINT_ERR_FULL && cause != STINT_ERROR_GROUP_DRAINING
           && cause != STINT_ERROR_STORE_MISSING;
}

stint_status_t
command_push_patiently (command_call_t *call, const char *group, stint_bytes_t payload,
                        uint64_t *id)
{
    stint_client_t *client = call->client;
    char span [TEXT_NUMBER_SIZE];
    int pause = PAUSE_FIRST_MS;
    int timeout = command_timeout (call);
    int more = call->timeout_ms ? 0 : (int) (payload.size / PACE);
    int64_t took_us;
    stint_status_t status = more ? stint_client_ping (client, &took_us) : STINT_OK;
    if (status != STINT_OK)
        return status;

    stint_client_set_timeout (client, timeout + more);
    int64_t until = stint_clock_ms () + timeout + more;
    while ((status = stint_client_push (client, group, payload, id)) != STINT_OK
           && s_may_wait (call, status) && stint_clock_ms () + pause < until
           && !command_interrupted ()) {
        if (pause == PAUSE_FIRST_MS && !call->json)
            command_notice (call,
                            "waiting for room in group \"%s\" for up to %s (--timeout): %s",
                            group, text_span (until - stint_clock_ms (), span),
                            stint_client_error (client));
        poll (NULL, 0, pause);
        pause = pause * 2 < PAUSE_LAST_MS ? pause * 2 : PAUSE_LAST_MS;
    }
    stint_client_set_timeout (client, timeout);
    return status;
}
