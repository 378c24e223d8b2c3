//  stint_client_compat: what a client needs for older brokers
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_compat.h"

#include <string.h>

#include "client/library/stint_client_self.h"
#include "common/proto/stint_fields.h"
#include "common/proto/stint_task_options.h"
#include "common/text/stint_text.h"

#define RETRYING_MAX 100  //  Retrying tasks that are cancelled in one part

static uint64_t
s_number (stint_bytes_t map, const char *name)
{
    stint_reader_t reader = stint_reader_of (map);
    return stint_read_find (&reader, name) ? stint_read_number (&reader) : 0;
}

//  Moves a reader into the array with this name in a map. Returns its size, 0 without one.

static uint32_t
s_enter (stint_bytes_t map, const char *name, stint_reader_t *reader)
{
    *reader = stint_reader_of (map);
    return stint_read_find (reader, name) ? stint_read_array (reader) : 0;
}

//  ---------------------------------------------------------------------------------
//  The capabilities of a broker

#define CAPABILITY_NAME(constant, name, ...) name,

stint_status_t
stint_compat_can (stint_client_t *client, stint_capability_t capability, bool *can)
{
    static const char *const names [] = {STINT_CAPABILITIES (CAPABILITY_NAME)};
    stint_bytes_t ping;
    stint_reader_t list;
    stint_status_t status =
        stint_client_query (client, &(stint_query_t){.what = "ping"}, &ping);
    *can = false;
    if (status != STINT_OK)
        return status;
    //  This capability is older than the list
    *can = capability == STINT_CAN_META && s_number (ping, FIELD_META) == 1;
    for (uint32_t left = s_enter (ping, FIELD_CAPABILITIES, &list); left > 0; left--)
        *can |= stint_text_is (stint_read_bytes (&list), names [capability]);
    return STINT_OK;
}

bool
stint_compat_is_unknown (const stint_client_t *client)
{
    return client->cause == STINT_ERROR_UNKNOWN_COMMAND
           || client->cause == STINT_ERROR_UNKNOWN_OPERATION
           || client->cause == STINT_ERROR_UNKNOWN_OPTION;
}

//  Some brokers of 0.1.0 give every key all rights.

bool
stint_compat_checks_keys (stint_bytes_t ping)
{
    stint_reader_t reader = stint_reader_of (ping);
    return !stint_read_find (&reader, FIELD_VERSION)
           || !stint_text_is (stint_read_bytes (&reader), "0.1.0");
}

stint_status_t
stint_compat_selects_reasons (stint_client_t *client)
{
    stint_bytes_t answer;
    stint_query_t query = {.what = "failures", .limit = 1};
    stint_status_t status = stint_client_query (client, &query, &answer);
    return status == STINT_ERR_INVALID ? STINT_ERR_PROTOCOL : status;
}

bool
stint_compat_lists_retrying (stint_bytes_t groups)
{
    stint_reader_t list;
    return s_enter (groups, FIELD_GROUPS, &list) == 0
           || stint_read_find (&list, FIELD_RETRYING);
}

//  ---------------------------------------------------------------------------------
//  Selections

stint_status_t
stint_compat_cancel_retrying (stint_client_t *client, const stint_selection_t *selection,
                              uint64_t last, stint_changed_t *changed)
{
    stint_bytes_t answer;
    stint_query_t query = {.what = "tasks",
                           .group = selection->group,
                           .state = selection->state,
                           .after = selection->after,
                           .limit = RETRYING_MAX};
    stint_status_t status = stint_client_query (client, &query, &answer);
    if (status != STINT_OK)
        return status;
    uint64_t after = s_number (answer, FIELD_AFTER);
    *changed = (stint_changed_t){.after = after, .more = after > selection->after};
    uint64_t ids [RETRYING_MAX];
    size_t count = 0;
    stint_reader_t list;
    for (uint32_t left = s_enter (answer, FIELD_TASKS, &list);
         left > 0 && count < RETRYING_MAX; left--) {
        stint_bytes_t task = stint_read_skip (&list);
        if (s_number (task, FIELD_TASK) <= last
            && (!selection->batch || s_number (task, FIELD_BATCH) == selection->batch))
            ids [count++] = s_number (task, FIELD_TASK);
    }
    for (size_t at = 0; at < count; at++) {
        status = stint_client_cancel (client, ids [at]);
        if (status == STINT_OK)
            changed->count += client->answer->message.count;
        else if (status != STINT_ERR_NOT_FOUND)  //  The task may have ended since the query
            return status;
    }
    return STINT_OK;
}

//  ---------------------------------------------------------------------------------
//  Waits for a key

bool
stint_compat_is_replaced (stint_state_t state, stint_bytes_t result)
{
    size_t size = strlen (STINT_REPLACED_BY);
    return state == STINT_CANCELLED && result.size > size
           && memcmp (result.data, STINT_REPLACED_BY, size) == 0;
}

stint_status_t
stint_compat_wait_key (stint_client_t *client, const char *group, const char *key,
                       uint64_t *id, stint_result_t *result)
{
    const stint_query_t query = {.what = "key", .group = group};
    for (uint64_t replaced = 0;;) {
        stint_status_t status = stint_client_wait_key (client, group, key, *id, result);
        if (status != STINT_OK || result->id == replaced
            || !stint_compat_is_replaced (result->state, result->result))
            return status;
        replaced = result->id;
        stint_bytes_t task;
        status = stint_client_query_tasks (client, &query, 0, key, &task);
        if (status != STINT_OK)
            return status;
        *id = s_number (task, FIELD_TASK);
    }
}
