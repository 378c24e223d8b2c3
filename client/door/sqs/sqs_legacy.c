//  sqs_legacy: the records of queues that earlier releases kept in locks
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_legacy.h"

#include "client/shared/print/answer.h"

void
sqs_legacy_ask (sqs_call_t *call, sqs_heard_fn *heard)
{
    sqs_call_query (call, &(stint_query_t){.what = "locks", .name = call->queue.group},
                    heard, 0);
}

json_t *
sqs_legacy_record (const sqs_call_t *call, const sqs_heard_t *heard)
{
    stint_bytes_t value =
        answer_bytes (answer_first (heard->fields, FIELD_LOCKS), FIELD_VALUE);
    json_t *record = sqs_queue_parse (call->queue.name, value);
    json_object_del (record, "deleting");
    //  Any key with a right to the group can write the value, but only a manager the
    //  setting that came with every redrive policy
    if (call->found.attempts != SQS_ATTEMPTS)
        json_object_del (json_object_get (record, "attributes"), "RedrivePolicy");
    return record;
}

//  Begins a request about the lock. `owner` is the random number of the client's place.

static stint_client_t *
s_request (sqs_call_t *call, const char *operation, uint64_t owner, uint64_t token)
{
    stint_client_t *client = sqs_call_request (call, STP_LOCK);
    stint_client_text (client, 'o', operation);
    stint_client_name (client, 'n', call->queue.group);
    stint_client_value (client, 'w', owner);
    stint_client_value (client, 'i', token);
    return client;
}

static void
s_ignore (sqs_call_t *call, const sqs_heard_t *heard)
{
    (void) call;
    (void) heard;
}

static void
s_on_lock (sqs_call_t *call, const sqs_heard_t *heard)
{
    if (heard->status != STINT_OK)
        return;
    uint64_t token = heard->message->id;
    stint_client_entries (s_request (call, "put", heard->index, token),
                          &(stint_entry_t){true, "value", "", 0}, 1);
    sqs_call_ask (call, s_ignore, 0);
    s_request (call, "release", heard->index, token);
    sqs_call_ask (call, s_ignore, 0);
}

static void
s_on_value (sqs_call_t *call, const sqs_heard_t *heard)
{
    json_t *record = sqs_legacy_record (call, heard);
    if (!record)
        return;
    json_decref (record);
    size_t owner = (size_t) stint_dealer_random () | 1;
    stint_client_value (s_request (call, "take", owner, 0), 'x', 1);
    sqs_call_ask (call, s_on_lock, owner);
}

void
sqs_legacy_delete (sqs_call_t *call)
{
    sqs_legacy_ask (call, s_on_value);
}
